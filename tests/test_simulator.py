"""The plain simulator with which the benchmarks compare the hunt."""

import pytest

from benchmarks.recall.drivers import build_simulator
from benchmarks.recall.faults import read_faults
from benchmarks.recall.simulator import simulate, simulate_fault
from benchmarks.tools import ROOT
from tests.support.toolchains import require


@pytest.mark.parametrize(
    ("seconds", "outcomes"), [(2, []), (6, ["persists"]), (20, ["persists", "passes"])]
)
def test_a_finding_counts_only_if_its_walk_passes_without_the_fault(monkeypatch, seconds, outcomes):
    def one_walk_a_second(simulator, *, seed, first, fault="", walks=100, seconds=100):
        failing = (3, 7) if fault else (3,)
        for count in range(1, int(min(walks, seconds)) + 1):
            walk = first + count - 1
            if walk in failing:
                return {"walks": count, "cpu_seconds": count, "finding": {"walk": walk}}
        return {"walks": count, "cpu_seconds": count, "finding": None}

    monkeypatch.setattr("benchmarks.recall.simulator.simulate", one_walk_a_second)
    result = simulate_fault("simulator", "fault", seed=0, seconds=seconds)
    assert [finding["without_fault"] for finding in result["findings"]] == outcomes
    assert result["found"] == ("passes" in outcomes)


@pytest.mark.release
def test_the_simulator_finds_faults_in_repeatable_walks(tmp_path, monkeypatch):
    require(["go", "mod", "download"], ROOT / "benchmarks/peers/etcd_simulator")
    # The suite's own cache folder would make Go compile its standard library again.
    monkeypatch.delenv("XDG_CACHE_HOME", raising=False)
    simulator = str(build_simulator(read_faults("tuning"), tmp_path))
    assert simulate(simulator, walks=1000, seconds=600)["finding"] is None
    for fault, violated in [
        ("two-changes", "no_panic"),
        ("idle-follower", "recovers"),
        ("figure-8", "state_machine_safety"),
    ]:
        finding = simulate(simulator, fault, walks=1000, seconds=600)["finding"]
        assert finding["property"] == violated
        assert simulate(simulator, fault, first=finding["walk"], walks=1)["finding"] == finding

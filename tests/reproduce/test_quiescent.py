"""Counterexamples whose faults need no race."""

import pytest

from splitbrain.reproduce.counterexample import restore
from splitbrain.reproduce.selection import reproducible
from splitbrain.runs.quiescent import find_violation, racing_steps
from splitbrain.traces.formats.schedule import read
from tests.reproduce.samples import bug

SENTINEL = "redis-sentinel --nodes 1 --set quorum=1 --set replicas=1"


@pytest.fixture
def search(command, tmp_path):
    def run(arguments):
        path = tmp_path / "found.trace"
        assert command("check", *arguments.split(), "--engine=reference", "--out", path) in (12, 13)
        return restore(read(path))

    return run


def races(example):
    return racing_steps(example.system, example.states)


@pytest.mark.release
@pytest.mark.parametrize(
    "arguments",
    [
        pytest.param(
            f"{SENTINEL} --crashes 0 --partitions 1 --requests 1"
            " --property acknowledged_writes_survive",
            marks=pytest.mark.ci,
        ),
        f"{SENTINEL} --crashes sentinel=1 --partitions 1 --property writes_can_resume",
    ],
)
def test_a_racing_trace_is_replaced(arguments, search, command):
    shortest, calm = search(arguments), search(f"{arguments} --quiescent-faults")
    assert races(shortest) and not races(calm)
    assert "shortest" not in command.out
    assert reproducible(shortest.trace).steps == calm.trace.steps


def test_a_violation_that_needs_a_race_is_still_reported(search, command):
    assert races(search(f"{SENTINEL} --crashes redis=1 --partitions 1 --quiescent-faults"))
    assert "no counterexample with quiescent faults" in command.err


def test_inputs_may_follow_each_other_directly():
    example, _ = bug("redis-sentinel/empty-master")
    run, _ = find_violation(example.system, example.plan.properties[0])
    assert [action.name for action, _ in run[1:]] == ["write", "crash", "restart"]
    assert find_violation(example.system, example.plan.properties[0], limit=2) is None


def test_a_step_property():
    example, _ = bug("etcd/rejoining-member-forces-election")
    run, _ = find_violation(example.system, example.plan.properties[0])
    assert run[-1][0].note == "higher term"


def test_premature_timeouts_are_excluded():
    trace = bug("etcd/force-new-cluster-left-on")[0].trace
    assert (trace.knobs["timers"], reproducible(trace).knobs["timers"]) == ("free", "detector")


def test_a_trace_that_cannot_be_staged_is_not_offered(search):
    lost = search(
        f"{SENTINEL} --set persistence=aof-everysec --crashes redis=1 --restarts 1 --requests 1"
        " --property acknowledged_writes_survive"
    )
    assert reproducible(lost.trace) is None
    assert reproducible(bug("raft/vote-without-log")[0].trace) is None

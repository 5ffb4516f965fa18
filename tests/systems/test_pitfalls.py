"""Documented causes of outages that the models omit, each beside a sound deployment like it."""

from pathlib import Path

import pytest

from tests.support.systems import audited, write
from tests.systems.pitfalls import CASES, fabric_kafka
from tests.tiers.markers import marked


def findings(folder, files):
    clusters = audited(write(folder, files))
    assert clusters and not any(cluster.problems for cluster in clusters), clusters[0].problems
    found = (d for cluster in clusters for check in cluster.checks for d in check.spec.diagnostics)
    return [f"{d.severity}: {d.message}" for d in found]


@pytest.mark.release
@pytest.mark.parametrize(
    "expected",
    marked(
        CASES,
        ci=[
            "warning: cluster.initial_master_nodes lists only this node",
            "warning: election-timeout differs between nodes (1000, 5000)",
            "warning: the inter-broker listener is localhost",
        ],
    ),
)
def test_only_the_harmful_deployment_has_the_finding(tmp_path, expected):
    harmful, sound = CASES[expected]
    assert any(text.startswith(expected) for text in findings(tmp_path / "a", harmful))
    message = expected.partition(": ")[2]
    assert not any(message in text for text in findings(tmp_path / "b", sound))


@pytest.mark.parametrize(("directory", "lost"), [("/opt/data", True), ("/var/lib/kafka/a", False)])
def test_hyperledgers_start_script_applies_the_variables(tmp_path, directory, lost):
    found = findings(tmp_path, fabric_kafka(directory))
    assert any("restart" in text for text in found) == lost, found


def test_restart_all_includes_the_sentinels():
    (prepared,) = audited(Path(__file__).parent / "redis/contract/recommended-5")
    (check,) = prepared.checks
    searches = [
        s
        for s in check.rules.scenarios(next(check.cases()))
        if s.scenario == "restart-all" and not s.real_size
    ]
    everyone = "sentinel1=1,sentinel2=1,sentinel3=1,redis1=1,redis2=1,redis3=1"
    assert {(s.faults["crashes"], s.faults["restarts"]) for s in searches} == {(everyone, everyone)}

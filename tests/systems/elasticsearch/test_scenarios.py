"""Data nodes, rollouts, failed disks and partial partitions in the failure table."""

import pytest

from splitbrain.configuration.scenarios import one_each
from splitbrain.failures.evaluation import Evaluator, Policy
from splitbrain.failures.searcher import Searcher
from splitbrain.systems.elasticsearch.names import INITIAL, MINIMUM, SEEDS
from tests.systems.elasticsearch.reading import check_of, compose, eck, zone

MASTER, DATA = {"node.roles": "master"}, {"node.roles": "master,data"}
ZEN = {SEEDS: "", INITIAL: "", "discovery.zen.ping.unicast.hosts": "a,b,c", MINIMUM: "2"}
ONE_DATA_NODE = {
    "compose": compose(MASTER, DATA),
    "zen": compose(ZEN | {"node.data": "false"}, {"node.data": "true"}, "elasticsearch:6.8.23"),
    "operator": eck({"count": 3, "config": MASTER}, {"count": 1, "config": {"node.roles": "data"}}),
    "_cat/nodes": "".join(
        f"10.0.0.{number} 30 60 2 0.1 0.2 0.3 {row} n{number}\n"
        for number, row in enumerate(("mr *", "mr -", "mr -", "hs -", "r -"))
    ),
}


def violations(check, row, **changes):
    values = check.complete(check.values | changes)
    cells = Evaluator(check, Searcher(), Policy()).evaluate(values, [row]).cells
    assert "undetermined" not in {cell.verdict for cell in cells}
    return {cell.question: cell.finding.rule.partition("/")[2] for cell in cells if cell.finding}


@pytest.mark.parametrize("text", ONE_DATA_NODE.values(), ids=ONE_DATA_NODE)
def test_writes_stop_with_the_only_data_node(text):
    check = check_of(text)
    assert violations(check, "node-down")["availability"] == "no-shard-copy"
    assert "availability" not in violations(check, "node-down", shard_copies=2)


def test_cluster_without_a_data_node_accepts_no_document():
    assert violations(check_of(compose(MASTER)), "startup") == {"availability": "no-shard-copy"}


def test_data_nodes_in_other_files_are_an_assumption():
    spec = check_of(f"node.roles: [master]\n{SEEDS}: [a, b, c]\n{INITIAL}: [a, b, c]\n").spec
    assert "shard_copies" not in spec.parameters
    assert any("copies of each shard" in text for text in spec.assumptions)
    assert not any("copies of each shard" in text for text in check_of(compose()).spec.assumptions)


@pytest.mark.parametrize(("hosts", "crashes"), [("1,2", 1), ("3,4,5", one_each((1, 2)))])
def test_a_host_keeps_its_minority_or_majority_among_three_nodes(hosts, crashes):
    check = check_of(eck({"count": 5}))
    searches = check.rules.scenarios(check.complete(check.values | {"hosts": hosts}))
    search = next(search for search in searches if search.scenario == "host-down")
    assert (search.parameters["nodes"], search.faults["crashes"]) == (3, crashes)


def test_data_nodes_in_one_zone_fail_together():
    masters = [zone(name, 1) | {"config": MASTER} for name in "abc"]
    together, apart = (
        check_of(
            eck(*masters, *(zone(name, 1) | {"config": {"node.roles": "data"}} for name in names))
        )
        for names in ("aa", "ab")
    )
    assert violations(together, "host-down") == {"availability": "no-shard-copy"}
    assert violations(apart, "host-down") == {}


@pytest.mark.parametrize(
    ("values", "gate"),
    [
        ("opensearchJavaOpts: -Xmx1g", "started"),
        ("opensearchJavaOpts: x\nreadinessProbe: {httpGet: {path: /_cluster/health}}", "rejoined"),
        (
            "opensearchJavaOpts: x\nreadinessProbe: {httpGet: {path: /_cluster/health?local=true}}",
            "started",
        ),
        ("esJavaOpts: -Xmx1g", "rejoined"),
    ],
)
def test_gate_of_a_chart(values, gate):
    assert check_of(values.replace("path: ", "path: '").replace("}}", "'}}")).values["gate"] == gate


@pytest.mark.parametrize(("release", "checks_disk"), [("7.8.1", False), ("7.9.0", True)])
def test_cluster_outlives_a_read_only_disk(release, checks_disk):
    check = check_of(compose(image=f"elasticsearch:{release}"))
    assert check.complete(check.values)["disk_health_check"] is checks_disk
    assert violations(check, "disk-stall") == {}


def test_two_voters_do_not_outlive_a_read_only_disk():
    assert violations(check_of(compose()), "disk-stall", nodes=2) == {"availability": "no-quorum"}


@pytest.mark.release
def test_rollout_without_volumes_needs_the_gate():
    check = check_of(eck({"count": 3}))
    lost = {"ephemeral": "all", "ephemeral_copies": 2}
    assert violations(check, "rolling-restart", **lost) == {}
    assert {*violations(check, "rolling-restart", gate="started", **lost)} >= {
        "data-loss",
        "availability",
    }


@pytest.mark.release
def test_only_zen_is_stuck_in_a_star_of_five():
    zen = check_of(compose(ZEN, image="elasticsearch:6.8.23"))
    assert "availability" not in violations(zen, "partial-partition")
    assert "availability" in violations(zen, "partial-partition", nodes=5, minimum_master_nodes=3)
    assert violations(check_of(compose()), "partial-partition", nodes=5) == {}

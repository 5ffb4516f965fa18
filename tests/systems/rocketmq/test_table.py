"""Each deciding setting changes the failure table, and reduced instances keep its verdicts."""

from functools import partial
from itertools import product

import pytest
from attrs import evolve

from splitbrain.failures.evaluation import Evaluator, Policy
from splitbrain.failures.searcher import Searcher
from tests.systems.rocketmq.deployments import (
    CONTROLLED,
    CONTROLLER,
    SLAVE,
    SYNC,
    checks,
    compose,
    member,
)

AUTO = "enableAutoInSyncReplicas=true"
DEGRADES = f"{AUTO}|enableSlaveActingMaster=true"
PARTIAL = "allAckInSyncStateSet=false"
TMPFS = {"tmpfs": ["/home/rocketmq/store"]}
MEMBERS = [member(number) for number in range(3)]


def pair(settings="", **options):
    return compose(f"{SYNC}|{settings}", SLAVE, **options)


def controlled(settings="", second="", controller="", **options):
    broker = f"{CONTROLLED}|{settings}"
    return compose(broker, f"{broker}|{second}", controller=f"{CONTROLLER}|{controller}", **options)


def placed(*hosts):
    roles = SYNC, SLAVE, f"{SLAVE}|brokerId=2"
    return compose(*(f"{role}|brokerIP1={host}" for role, host in zip(roles, hosts, strict=True)))


def cells(check, rows, **values):
    evaluator = Evaluator(check, Searcher(), Policy())
    return evaluator.evaluate(check.complete(check.values | values), rows).cells


@pytest.mark.release
@pytest.mark.parametrize(
    ("safe", "unsafe", "cell", "rule"),
    [
        pytest.param(
            pair(),
            pair("brokerRole=ASYNC_MASTER"),
            "node-down data-loss",
            "async-master",
            marks=pytest.mark.ci,
        ),
        (pair(), pair("inSyncReplicas=1"), "node-down data-loss", "single-copy"),
        (
            pair("inSyncReplicas=1", version="4.9.8"),
            pair("inSyncReplicas=1"),
            "node-down data-loss",
            "single-copy",
        ),
        (pair(AUTO), pair(DEGRADES), "node-down data-loss", "single-copy"),
        (
            pair("enableSlaveActingMaster=true"),
            pair(DEGRADES),
            "node-down data-loss",
            "single-copy",
        ),
        (
            pair(f"{DEGRADES}|minInSyncReplicas=2"),
            pair(DEGRADES),
            "node-down data-loss",
            "single-copy",
        ),
        (pair(), pair("duplicationEnable=true"), "node-down data-loss", "single-copy"),
        (pair("flushDiskType=SYNC_FLUSH"), pair(), "power-loss data-loss", "not-flushed"),
        (
            compose("", SLAVE),
            compose("transientStorePoolEnable=true", SLAVE),
            "restart data-loss",
            "not-flushed",
        ),
        (pair(), pair(**TMPFS), "restart data-loss", "ephemeral-store"),
        (pair(), compose(SYNC), "startup availability", "never-writable"),
        (pair(), compose(SYNC, "brokerId=1"), "startup split-brain", "several-masters"),
        pytest.param(
            placed("x", "y", "y"),
            placed("x", "x", "y"),
            "host-down data-loss",
            "shared-host",
            marks=pytest.mark.ci,
        ),
        (controlled(), controlled(PARTIAL), "partition split-brain", "partial-ack"),
        (
            controlled(f"{PARTIAL}|inSyncReplicas=2"),
            controlled(PARTIAL),
            "restart data-loss",
            "partial-ack",
        ),
        (
            controlled(),
            controlled(controller="enableElectUncleanMaster=true"),
            "restart data-loss",
            "unclean-election",
        ),
        (controlled(), controlled(version="5.1.0"), "restart data-loss", "fixed-bug"),
        (controlled(), controlled(**TMPFS), "restart data-loss", "ephemeral-store"),
        (
            controlled(),
            controlled("minInSyncReplicas=2"),
            "node-down availability",
            "too-few-replicas",
        ),
        (controlled(), controlled("minInSyncReplicas=3"), "startup availability", "never-writable"),
        (
            controlled(),
            controlled(second="asyncLearner=true"),
            "node-down availability",
            "too-few-replicas",
        ),
        (compose(*MEMBERS), compose(*MEMBERS, **TMPFS), "restart split-brain", "ephemeral-store"),
        (compose(*MEMBERS), compose(*MEMBERS, version="4.7.1"), "partition data-loss", "fixed-bug"),
        (
            compose(*MEMBERS),
            compose(*MEMBERS[:2], member(2, [2])),
            "startup split-brain",
            "peer-lists",
        ),
    ],
)
def test_one_change_violates_a_cell(tmp_path, safe, unsafe, cell, rule):
    scenario, question = cell.split()
    before, after = (
        next(
            c
            for c in cells(checks(tmp_path / name, files)[0], [scenario])
            if c.question == question
        )
        for name, files in (("safe", safe), ("unsafe", unsafe))
    )
    assert (before.verdict, after.verdict) == ("holds", "violated")
    assert after.finding.rule == f"rocketmq/{rule}"


@pytest.mark.parametrize("files", [pair(), controlled(), compose(*MEMBERS)])
def test_master_with_a_full_disk_is_not_replaced(tmp_path, files):
    *safety, available = cells(checks(tmp_path, files)[0], ["disk-stall"])
    assert {cell.verdict for cell in safety} == {"holds"}
    assert (available.status, available.finding.rule) == ("known limit", "rocketmq/stalled-disk")


def test_orderly_stop_writes_the_buffer_out(tmp_path):
    (check,) = checks(tmp_path, compose("transientStorePoolEnable=true", SLAVE))
    assert {cell.verdict for cell in cells(check, ["rolling-restart"])} == {"holds"}


def test_dledger_is_asked_while_a_partition_lasts(tmp_path):
    (check,) = checks(tmp_path, compose(*MEMBERS))
    assert cells(check, ["partial-partition"])[2].status == "holds"
    assert cells(check, ["partial-partition"], nodes=5)[2].status == "undetermined"
    assert cells(check, ["partition"], nodes=4)[2].status == "warning"


@pytest.mark.parametrize(("version", "warned"), [("4.7.1", True), ("4.8.0", False)])
def test_old_dledger_has_an_unstable_leader(tmp_path, version, warned):
    (check,) = checks(tmp_path, compose(*MEMBERS, version=version))
    advisory = [
        s for s in check.rules.scenarios(next(check.cases())) if getattr(s, "advisory", False)
    ]
    check = evolve(
        check,
        rules=evolve(
            check.rules,
            scenarios=lambda values: [
                evolve(s, parameters={**s.parameters, "version": values["version"]})
                for s in advisory
            ],
        ),
    )
    parts = Evaluator(check, Searcher(), Policy()).evaluate(next(check.cases())).parts
    assert [(p.severity, p.finding.rule) for p in parts] == [
        ("warning", "cluster/unstable-leader")
    ] * warned


@pytest.mark.release
def test_three_dledger_members_survive_crashes_and_a_partition(tmp_path):
    rows = ("startup", "node-down", "restart", "partition", "restart-all")
    assert {cell.verdict for cell in cells(*checks(tmp_path, compose(*MEMBERS)), rows)} == {"holds"}


def instances():
    for copies, down in product(range(1, 6), (2, 3)):
        yield (
            pair(),
            ("startup", "node-down", "host-down"),
            {"in_sync_replicas": copies, "per_host": down},
        )
    for minimum, unclean in product(range(1, 5), (False, True)):
        yield (
            controlled(),
            ("node-down",),
            {"min_in_sync_replicas": minimum, "unclean_election": unclean},
        )
    for copies in range(1, 5):
        yield controlled(PARTIAL), ("node-down", "partition"), {"in_sync_replicas": copies}
    yield compose(*MEMBERS), ("restart",), {"ephemeral": True}
    yield compose(*MEMBERS), ("host-down",), {"per_host": 2}


@pytest.mark.release
@pytest.mark.parametrize(("files", "rows", "values"), list(instances()))
def test_reduced_instance_has_the_verdicts_of_four_brokers(tmp_path, files, rows, values):
    reduced = checks(tmp_path, files)[0]
    scenarios = partial(reduced.rules.scenarios, largest=4)
    real = evolve(reduced, rules=evolve(reduced.rules, scenarios=scenarios))
    small, large = (
        [c.status for c in cells(check, rows, nodes=4, **values)] for check in (reduced, real)
    )
    assert small == large and "undetermined" not in large

"""Every warning declares the cells that cannot hold beside it, or why there are none."""

import re

import pytest
import yaml
from attrs import evolve

from splitbrain.audit.rules import RULES
from splitbrain.configuration.diagnostics import Diagnostic, Place
from splitbrain.configuration.rules.assumptions import DENIALS, FORGETS, denial_of, denied_questions
from splitbrain.configuration.rules.checking import _declared
from splitbrain.configuration.scenarios import DEFAULT_ROWS, QUESTIONS
from splitbrain.failures.cells import Cell
from splitbrain.failures.preparation import prepare
from splitbrain.failures.table import _withdrawn
from tests.support.places import ROOT
from tests.support.systems import SYSTEMS, audited, judged, write
from tests.systems.kafka.deployments import kraft
from tests.systems.redis_releases import NEWER, findings_of, redis

#: These rules are errors, or explain a counterexample.
NEVER_WARN = """
    cluster/availability cluster/check-failed cluster/data-loss cluster/split-brain
    cluster/undetermined cluster/unstable-leader cluster/vacuous cluster/violated
    consul/constrained-election consul/no-bootstrap consul/pre-vote consul/quorum-lost
    consul/rollout-outruns-autopilot consul/several-bootstraps consul/stalled-leader
    elasticsearch/ephemeral-shards elasticsearch/lost-update elasticsearch/minimum-too-low
    elasticsearch/no-shard-copy elasticsearch/old-election etcd/constrained-election
    etcd/inconsistent-index etcd/member-removed-on-stop etcd/missing-members etcd/nothing-to-join
    etcd/pre-vote etcd/separate-clusters eureka/above-threshold eureka/not-forwarded
    eureka/same-hostname eureka/self-preservation eureka/stale-data health/data-offline
    health/members-disagree health/no-leader health/no-quorum health/no-replica health/not-initiated
    health/several-leaders health/split-brain health/stalled health/too-few-replicas
    health/writes-blocked input/chart input/contradiction input/declaration input/invalid
    input/limit input/misspelt-setting input/unknown kafka/last-replica-standing
    kafka/leader-without-followers kafka/min-isr-one kafka/min-isr-too-high kafka/old-release
    kafka/shared-host kafka/unclean-election kraft/ephemeral-storage kraft/no-majority
    kraft/no-pre-vote kraft/partial-partition kraft/voters-differ mongodb/arbiter-flapping
    mongodb/initiated-separately mongodb/no-primary mongodb/no-sync-source
    mongodb/protocol-version-0 mongodb/unjournaled-writes mongodb/weak-write-concern
    mongodb/write-concern-stalls redis/asynchronous-replication redis/cluster-disk-error
    redis/cluster-majority redis/cluster-minority redis/cluster-no-failover redis/empty-restart
    redis/isolated-master redis/min-replicas redis/no-replica redis/replica-priority
    redis/sentinel-isolated redis/shared-host redis/stalled-failover redis/two-masters
    redis/unsynced-writes redis/unwatched-master rocketmq/async-master rocketmq/earlier-term
    rocketmq/fixed-bug rocketmq/never-writable rocketmq/no-failover rocketmq/not-flushed
    rocketmq/partial-ack rocketmq/peer-lists rocketmq/several-masters rocketmq/shared-host
    rocketmq/shrunken-set rocketmq/single-copy rocketmq/stalled-disk rocketmq/too-few-replicas
    rocketmq/unclean-election storage/read-only zookeeper/force-sync zookeeper/no-quorum
"""
DECLARED = [*DENIALS, *(rule for system in SYSTEMS for rule in system.denials)]
PLACE = Place("file", 1)


def test_every_rule_is_declared_or_never_warns():
    rules = {*RULES, *(rule for system in SYSTEMS for rule in system.rules)}
    assert sorted(rules) == sorted([*DECLARED, *NEVER_WARN.split()])


def test_every_warning_in_the_source_is_declared():
    source = "".join(path.read_text("utf-8") for path in (ROOT / "deployments").rglob("*.py"))
    rules = set(re.findall(r'"([a-z]+/[\w-]+)",[^()]{0,200}?"warning"', source))
    assert len(rules) > 50
    assert rules - set(DECLARED) == set()


def test_an_undeclared_warning_of_a_shipped_system_contradicts_every_cell():
    for system in SYSTEMS:
        (warning,) = _declared(system, [Diagnostic("new/rule", "warning", PLACE, "")])
        assert denied_questions(warning) == QUESTIONS


def with_plugin_warning(rule, denies):
    (row,) = audited(ROOT / "tests/systems/etcd/contract/recommended-3")
    warning = Diagnostic(rule, "warning", PLACE, "", denies=denies)
    system = evolve(row.target.system, findings=lambda cluster: [warning])
    return prepare(evolve(row.target, system=system))


@pytest.mark.parametrize(
    ("rule", "denies", "columns"),
    [
        ("ledger/own", None, QUESTIONS),
        ("network/own", None, QUESTIONS),
        ("network/wrong-port", (), ()),
        ("ledger/own", ("data-loss",), ("data-loss",)),
    ],
)
def test_the_warning_of_a_plugin_contradicts_what_it_declares_or_else_every_cell(
    rule, denies, columns
):
    (warning,) = findings_of([with_plugin_warning(rule, denies)], rule)
    assert denied_questions(warning) == columns


def undetermined(cells):
    return {(cell.scenario, cell.question) for cell in cells if cell.verdict == "undetermined"}


def test_only_the_contradicted_cells_are_undetermined():
    table = [Cell(row, question, "holds") for row in DEFAULT_ROWS for question in QUESTIONS]
    cells = undetermined(_withdrawn(table, "a warning", FORGETS))
    assert cells == {(row, q) for row in ("restart", "rolling-restart") for q in QUESTIONS}


def test_a_lagging_member_contradicts_the_failover_until_it_is_accepted(command, tmp_path):
    line = "10.0.0.{0}:2379, {0}2345678, 3.6.9, 20 kB, {1}, false, 2, {2}, {2}, \n"
    members = [(1, "true", 900_000), (2, "false", 900_000), (3, "false", 7)]
    listed = "{0}2345678, started, e{0}, http://10.0.0.{0}:2380, http://10.0.0.{0}:2379, false\n"
    write(tmp_path, {"out.txt": "".join(t.format(*m) for t in (listed, line) for m in members)})
    assert ("node-down", "availability") in undetermined(judged(*audited(tmp_path)).tables[0].cells)
    entry = 'accepted = [{ finding = "health/replica-behind", reason = "It is new." }]'
    assert command("audit", write(tmp_path, {"splitbrain.toml": entry}), "--jobs", 1) == 0


def three(service):
    lines = (f"  n{n}: {{{service.replace('#', str(n))}}}\n" for n in (1, 2, 3))
    return {"compose.yml": "services:\n" + "".join(lines)}


SERVERS = " ".join(f"server.{n}=n{n}:2888:3888;2181" for n in (1, 2, 3))
NO_ID = f'image: zookeeper, environment: {{ZOO_SERVERS: "{SERVERS}"}}, volumes: ["v#:/data"]'
KRAFT = "controller.quorum.voters=1@k1:9093\ndefault.replication.factor=2\nlog.dirs=/data\n"
ONE_CONTROLLER = {
    "k1/server.properties": f"{KRAFT}node.id=1\nprocess.roles=broker,controller\n",
    "k2/server.properties": f"{KRAFT}node.id=2\nprocess.roles=broker\n",
}


@pytest.mark.parametrize(
    ("files", "rule", "cell"),
    [
        (redis(mount="./s/s.conf:/s/s.conf"), "redis/state-file", "restart split-brain"),
        (redis(own="./r:/r:ro"), "redis/state-file", "rolling-restart data-loss"),
        (redis(host="a"), "redis/sentinel-address", "node-down availability"),
        (redis(replica="redis:7.0"), NEWER, "node-down data-loss"),
        (redis(master="redis:7.0"), "settings/nodes-differ", "rolling-restart data-loss"),
        (three('image: "redis:7.#", command: --cluster-enabled yes'), NEWER, "node-down data-loss"),
        (three(NO_ID), "zookeeper/myid", "startup availability"),
        (ONE_CONTROLLER, "kraft/one-controller", "node-down availability"),
    ],
)
def test_a_warning_contradicts_the_cell_in_which_the_real_system_fails(tmp_path, files, rule, cell):
    (row,) = audited(write(tmp_path, files))
    warnings = row.checks[0].spec.diagnostics
    assert {d.rule for d in warnings if denial_of(d).covers(*cell.split())} == {rule}


@pytest.mark.parametrize(
    ("master", "replica", "fails"),
    [
        ("redis:7.4.7", "redis:7.2.11", True),
        ("redis:7.2.11", "redis:7.4.7", False),
        ("redis:8.8.0", "redis:8.6.2", True),
        ("redis:6.2", "redis:5.0", False),
        ("redis:7", "redis:7.2", True),
        ("redis", "redis:7.4", True),
        ("redis:7.4.7", "valkey/valkey:9.1.0", True),
        ("valkey/valkey:9.1.0", "redis:7.2.11", False),
    ],
)
def test_the_snapshot_version_decides_also_without_sentinels(tmp_path, master, replica, fails):
    rows = audited(write(tmp_path, redis(master, replica, host="a", mount="")))
    assert bool(findings_of(rows, NEWER)) == fails
    assert [judged(row).exit_code for row in rows] == ([20] if fails else [])


def kafka(count=1, version="4.1.0", **variables):
    """Brokers whose internal topics work on one broker, but for these variables."""
    works = {OFFSETS: 1, f"{TRANSACTIONS}_REPLICATION_FACTOR": 1, f"{TRANSACTIONS}_MIN_ISR": 1}
    services = kraft(*["broker,controller"] * count, version=version)
    for service in services.values():
        given = service["environment"] | works | {"KAFKA_DEFAULT_REPLICATION_FACTOR": 1} | variables
        service["environment"] = {name: value for name, value in given.items() if value is not None}
    return {"compose.yml": yaml.dump({"services": services})}


def alone(image, **variables):
    return {
        "compose.yml": yaml.dump({"services": {"n": {"image": image, "environment": variables}}})
    }


OFFSETS = "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR"
TRANSACTIONS = "KAFKA_TRANSACTION_STATE_LOG"
MANUAL = {"KAFKA_DEFAULT_REPLICATION_FACTOR": 3, "KAFKA_AUTO_CREATE_TOPICS_ENABLE": "false"}
ONLY_NODE = {"discovery.type": "single-node"}
ONE_MASTER = "cluster.name: c\ndiscovery.seed_hosts: [a]\ncluster.initial_master_nodes: [a]\n"


@pytest.mark.parametrize(
    ("files", "rule"),
    [
        (kafka(), ""),
        (kafka(**{OFFSETS: None}), "kafka/too-few-brokers"),
        (kafka(**{OFFSETS: "many"}), "input/unchecked-rule"),
        (kafka(**{f"{TRANSACTIONS}_REPLICATION_FACTOR": None}), "kafka/too-few-brokers"),
        (kafka(**MANUAL), "writes/too-few-replicas"),
        (alone("zookeeper:3.9.4", ZOO_MY_ID=1), ""),
        (alone("zookeeper:3.9.4", ZOO_MY_ID=2), "zookeeper/standalone"),
        (alone("elasticsearch:8.15.0", **ONLY_NODE), ""),
        (
            alone("elasticsearch:8.15.0", **ONLY_NODE, **{"discovery.seed_hosts": "other"}),
            "elasticsearch/separate-bootstrap",
        ),
        (
            {
                "a/elasticsearch.yml": f"{ONE_MASTER}node.name: a\n",
                "b/elasticsearch.yml": f"{ONE_MASTER}node.name: b\nnode.roles: [data]\n",
            },
            "elasticsearch/no-quorum",
        ),
    ],
)
def test_a_warning_about_availability_decides_a_node_that_is_not_searched(tmp_path, files, rule):
    (row,) = audited(write(tmp_path, files))
    judgement = judged(row)
    assert all(check.spec.single for check in row.checks)
    assert judgement.verdict == ("undetermined" if rule else "holds")
    assert rule in judgement.tables[0].answer


ZEN = "discovery.zen.minimum_master_nodes: 2\ndiscovery.zen.ping.unicast.hosts: [a, b, c]\n"
BROKER = "b:\n    image: app\n    environment:\n      KAFKA_ZOOKEEPER_CONNECT: n1:2181"
SMALL_RECORDS = yaml.dump(
    {"services": {f"k{n}": {"environment": {"KAFKA_MESSAGE_MAX_BYTES": n << 20}} for n in (1, 2)}}
)
CONNECT = "bootstrap.servers=k1:9092\noffset.storage.replication.factor=1\n"
LONE_PEER = """\
eureka.server.enable-self-preservation: true
eureka.client.service-url.west: http://b:8761/eureka/
"""
ENSEMBLE = three(NO_ID.replace("{ZOO_SERVERS", "{ZOO_MY_ID: #, ZOO_SERVERS"))["compose.yml"]


@pytest.mark.parametrize(
    ("files", "rule", "scenario"),
    [
        (kafka(3, "3.6.0", **{f"{TRANSACTIONS}_MIN_ISR": 2}), "kafka/internal-topics", "startup"),
        ({"elasticsearch.yml": f"{ZEN}node.master: yes\n"}, "elasticsearch/version", "startup"),
        (
            {"elasticsearch.yml": f"{ZEN}node.local: false\nnode.attr.rack: a\n"},
            "elasticsearch/version",
            "startup",
        ),
        (kafka(2) | {"compose.override.yml": SMALL_RECORDS}, "settings/nodes-differ", "node-down"),
        (
            kafka(3, "3.6.0", **{OFFSETS: 3}) | {"connect.properties": CONNECT},
            "kafka/internal-topics",
            "startup",
        ),
        ({"application.yml": LONE_PEER}, "eureka/missing-peer", "startup"),
        (
            {"elasticsearch.yml": f"{ZEN}index.number_of_replicas: 0\n"},
            "elasticsearch/unsafe-setting",
            "node-down",
        ),
        ({"compose.yml": f"{ENSEMBLE}  {BROKER}\n"}, "zookeeper/one-server-used", "node-down"),
    ],
)
def test_a_warning_that_stops_writes_contradicts_availability(tmp_path, files, rule, scenario):
    warnings = findings_of(audited(write(tmp_path, files)), rule)
    assert any(denial_of(warning).covers(scenario, "availability") for warning in warnings)

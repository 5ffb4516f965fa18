"""The present damage in the output of running clusters.

`output/` has replies of etcd 3.4.23, Consul 1.7.3, ZooKeeper 3.8.0 (without most metrics), MongoDB
8.0.23, Redis 7.0.15, OpenSearch 2.19.1 and Kafka 4, after the fault in each file's name. Most files
are a stream of several replies.
"""

import io
import json

import pytest

from splitbrain.configuration.formats.replies import split_replies
from splitbrain.configuration.sources import Source
from splitbrain.errors import ConfigurationError
from tests.support.systems import audited, configured, inventory, judged, write
from tests.systems.replies import OUTPUT, real

FORMATS = ("simple", "table", "json", "fields")
DOWN, LEADER, OFFLINE = "health/member-down", "health/no-leader", "health/data-offline"
BLOCKED, REPLICAS = "health/writes-blocked", "health/too-few-replicas"
TWO_DOWN = "3 of 5 voters working: http://127.53.0.4:42379 did not answer"
#: The first finding, a part of its message, and the cluster that is searched in its place.
DAMAGED = {
    **{f"etcd-two-down-{form}": (DOWN, TWO_DOWN, {"nodes": 2}) for form in FORMATS},
    **{f"etcd-nospace-{form}": (BLOCKED, "NOSPACE", {}) for form in FORMATS},
    "etcd-alarm-list": (BLOCKED, "NOSPACE", {}),
    "etcd-no-leader": (LEADER, "no member is the leader", {}),
    "etcd-no-quorum-health": ("health/no-quorum", "needs 3 of the 5", {}),
    "etcd-one-down-health": (DOWN, "127.53.0.5", {"nodes": 4}),
    "etcd-one-down-stdout": (DOWN, "4 of 5 voters", {"nodes": 4}),
    **{
        f"consul-one-down-{form}": (DOWN, "c3 has the status failed", {"nodes": 2})
        for form in ("table", "json", "members")
    },
    **{f"consul-no-leader-{form}": (LEADER, "no server", {}) for form in ("table", "json")},
    "zookeeper-one-down": (DOWN, "2 of 3 voters", {"nodes": 2}),
    "zookeeper-one-down-srvr": (DOWN, "2 of 3 voters", {"nodes": 2}),
    "zookeeper-no-leader": (LEADER, "no server", {}),
    "mongodb-one-down": (DOWN, "127.53.0.3:47017 is not reachable", {"nodes": 2}),
    "mongodb-no-primary": (LEADER, "primary", {}),
    **{
        f"sentinel-two-down-{form}": (
            DOWN,
            "127.53.0.3:46379 is down",
            {"replicas": 1, "nodes": 2, "phantoms": 1},
        )
        for form in ("raw", "json", "3")
    },
    "sentinel-replicas-down": (DOWN, "0 of 2 replicas", {"replicas": 0}),
    "sentinel-master-down": (LEADER, "the master of shop is down", {}),
    "sentinel-min-replicas": (REPLICAS, "min-replicas-to-write is 1", {}),
    "cluster-slots-failed-nodes": (OFFLINE, "127.53.0.4:47000 has failed", {}),
    "cluster-slots-failed-shards": (OFFLINE, "127.53.0.4:47000 has failed", {}),
    "cluster-slots-failed-info": (OFFLINE, "5461 slots", {}),
    "opensearch-one-down": (DOWN, "2 of 3 voters", {"nodes": 3, "retired": "2"}),
    "opensearch-red": (OFFLINE, "red", {}),
    "opensearch-read-only": (BLOCKED, "cluster.blocks.read_only", {}),
    "opensearch-no-master": (LEADER, "no node is the master", {}),
    "opensearch-no-master-local": (LEADER, "no node is the master", {}),
    "kafka-one-down": (DOWN, "broker 4 is not in the ISR of keys-0", {"nodes": 2}),
    "kafka-below-min-isr": (REPLICAS, "an ISR of 1", {}),
    "kafka-no-leader": (OFFLINE, "keys-0 has no leader", {}),
    "kraft-one-down": (DOWN, "2 of 3 voters working: controller 3", {"nodes": 2}),
    "kraft-one-down-status": (DOWN, "2 of 3 voters", {"nodes": 2}),
}
HEALTHY = sorted({path.stem for path in OUTPUT.iterdir()} - DAMAGED.keys())


def row_of(folder, text):
    (row,) = audited(write(folder, {"out.txt": text}) / "out.txt")
    assert not row.problems
    return row


def findings(check):
    return [*check.spec.health.errors, *check.spec.health.losses]


def availability(judgement):
    cells = judgement.tables[0].cells
    return {cell.scenario: cell.label for cell in cells if cell.question == "availability"}


@pytest.mark.parametrize("name", DAMAGED)
def test_real_damage_is_found(name):
    rule, phrase, changes = DAMAGED[name]
    (row,) = audited(OUTPUT / f"{name}.txt")
    first = findings(row.checks[0])[0]
    assert first.rule == rule and phrase in first.message
    assert changes.items() <= row.checks[0].spec.health.changes.items()


@pytest.mark.parametrize("name", HEALTHY)
def test_a_healthy_cluster_has_no_damage(name):
    (row,) = audited(OUTPUT / f"{name}.txt")
    assert "healthy" in name and row.checks and not any(c.spec.health for c in row.checks)


def test_documents_and_lines_keep_their_locations():
    text = 'a\n{"b":\n 1}[{"c": 2}]d\n\nNo leader{"e": 3}\n{"f": '
    parts = [(p.place.line, p.unlocated()) for p in split_replies(Source("f", text))]
    assert parts == [
        *((1, "a"), (2, {"b": "1"}), (3, [{"c": "2"}]), (3, "d"), (4, "")),
        *((5, "No leader"), (5, {"e": "3"}), (6, '{"f":')),
    ]


def test_a_reply_belongs_to_the_only_cluster_beside_it(tmp_path):
    peers, _, rest = real("consul-one-down-table").partition("Node  Address")
    members, _, autopilot = f"Node  Address{rest}".partition("Cleanup")
    files = {"peers.txt": peers, "members.txt": members, "autopilot.txt": f"Cleanup{autopilot}"}
    (row,) = audited(write(tmp_path, {f"consul/{name}": text for name, text in files.items()}))
    assert row.checks[0].values["min_quorum"] == 3 and row.checks[0].spec.health.losses


def test_a_reply_without_members_gives_no_verdict(tmp_path):
    (row,) = audited(write(tmp_path, {"out": "CleanupDeadServers = true\n"}) / "out")
    assert "does not list the cluster's members" in row.problems[0].message


@pytest.mark.parametrize(
    ("name", "text"),
    [
        (
            "notes.txt",
            "How we set up redis\nPORT=7000\nNODES=6\n" + real("cluster-healthy"),
        ),
        ("redis.json", '{"name": "x", "flags": "s_down,", "slots": 3, "appendonly": true}'),
        ("etcd.json", '{"alarms": [{"alarm": "disk"}]}'),
        ("elasticsearch.json", '{"cluster_name": "a", "status": "red", "error": "none"}'),
    ],
)
def test_other_texts_are_no_replies(tmp_path, name, text):
    found = inventory(write(tmp_path, {name: text})).found
    assert not found.nodes and all(problem.rule != "input/invalid" for problem in found.problems)


@pytest.mark.parametrize(
    ("model", "name", "line"),
    [
        ("etcd", "etcd-healthy", "Error: context deadline exceeded"),
        ("consul", "consul-healthy-table", "Error retrieving members: connection refused"),
        ("redis-sentinel", "sentinel-healthy", "NOAUTH Authentication required."),
        ("kafka", "kafka-healthy", "\tTopic: keys\tPartition: 1\tLeader: 2"),
    ],
)
def test_a_failed_command_gives_no_verdict(tmp_path, model, name, line):
    text = f"{real(name)}{line}\n"
    with pytest.raises(ConfigurationError, match=f"out:{len(text.splitlines())}: "):
        configured(model, write(tmp_path, {"out": text}) / "out")


def test_some_etcd_endpoints_are_no_outage(tmp_path):
    lines = real("etcd-two-down-simple").splitlines(keepends=True)
    text = "".join([*lines[:5], *(line for line in lines[-3:] if ".2:" not in line)])
    assert not row_of(tmp_path, text).checks[0].spec.health.outages


def test_a_single_node_that_refuses_writes_is_violated(tmp_path):
    text = real("etcd-healthy").splitlines()[0] + "\nmemberID:1 alarm:CORRUPT \n"
    judgement = judged(row_of(tmp_path, text))
    assert judgement.exit_code == 12 and "CORRUPT" in judgement.reason


def test_a_consul_server_counts_only_while_it_votes(tmp_path):
    lines = real("consul-one-down-table").splitlines(keepends=True)
    text = "".join(line.replace("true ", "false") if "c3 " in line else line for line in lines)
    assert not row_of(tmp_path, text).checks[0].spec.health


def test_kafka_damage_stays_with_its_topic_and_depends_on_acks(tmp_path):
    text = real("kafka-healthy").replace("keys", "logs") + real("kafka-below-min-isr")
    checks = row_of(tmp_path, text).checks
    assert [(c.spec.subject, bool(c.spec.health)) for c in checks] == [
        ("topic logs", False),
        ("topic keys", True),
    ]
    health = configured("kafka", tmp_path / "out.txt", acks=1).checks[1].spec.health
    assert not health.outages and health.changes["nodes"] == 1


@pytest.mark.parametrize(
    ("members", "w", "rule", "nodes"),
    [
        ([{}, {"arbiterOnly": True}, {}], "majority", REPLICAS, None),
        ([{}, {"arbiterOnly": True}, {}], "1", DOWN, 2),
        ([{}, {}, {}, {"votes": 0, "priority": 0}], "majority", DOWN, None),
        ([{}] * 5, "majority", DOWN, 4),
        ([{}] * 5, "4", DOWN, 2),
    ],
)
def test_the_role_of_the_last_mongodb_member_decides(tmp_path, members, w, rule, nodes):
    listed = [{"_id": n, "host": f"db{n}:1", **member} for n, member in enumerate(members)]
    states = ["PRIMARY", *["SECONDARY"] * (len(members) - 2), "RECOVERING"]
    status = [{"name": f"db{n}:1", "stateStr": state} for n, state in enumerate(states)]
    documents = ({"_id": "rs0", "members": listed}, {"set": "rs0", "members": status})
    write(tmp_path, {"out.txt": "\n".join(map(json.dumps, documents))})
    (check,) = configured("mongodb", tmp_path / "out.txt", w=w).checks
    assert (findings(check)[0].rule, check.spec.health.changes.get("nodes")) == (rule, nodes)


def test_a_node_that_the_reply_to_nodes_lacks_is_down(tmp_path):
    settings = {"discovery": {"seed_hosts": ["192.0.2.1", "192.0.2.2", "192.0.2.3"]}}
    node = {"version": "8.15.0", "roles": ["master", "data"], "settings": settings}
    nodes = {"cluster_name": "shop", "nodes": {name: {"name": name, **node} for name in "ab"}}
    yellow = {"cluster_name": "shop", "status": "yellow", "number_of_nodes": 2}
    (check,) = row_of(tmp_path, json.dumps(nodes) + json.dumps(yellow)).checks
    assert [finding.message for finding in findings(check)] == [
        "the output shows 2 of 3 voters working",
        "a replica shard is unassigned, so the status is yellow",
    ]


def test_replicas_belong_to_their_own_master(tmp_path):
    masters, rest = real("sentinel-two-down-json").split("\n", 1)
    other = masters.replace("shop", "cart").replace("127.53.0.1", "127.53.1.1")
    rows = audited(write(tmp_path, {"out": f"{masters}\n{other}\n{rest}"}) / "out")
    replicas = {c.spec.name: c.spec.health.changes.get("replicas") for r in rows for c in r.checks}
    assert replicas == {"shop": 1, "cart": None}


@pytest.mark.parametrize("field", ["slave-priority", "replica-priority"])
def test_replicas_with_priority_zero_cannot_take_over(tmp_path, field):
    text = real("sentinel-healthy").replace('"slave-priority":"100"', f'"{field}":"0"')
    assert row_of(tmp_path, text).checks[0].spec.health.changes == {"replica_priority": "100,0,0"}


def test_a_setting_that_config_get_did_not_ask_for_is_unknown(tmp_path):
    masters = real("sentinel-healthy").splitlines()[0]
    text = f"{masters}\nappendonly\nyes\nsave\n\nreplica-priority\n100\n"
    write(tmp_path, {"out": text})
    with pytest.raises(ConfigurationError, match="CONFIG GET min-replicas-to-write appendfsync"):
        configured("redis-sentinel", tmp_path / "out")
    given = {"min_replicas_to_write": 0, "appendfsync": "always"}
    assert configured("redis-sentinel", tmp_path / "out", **given).checks[0].values["save"] is False


def test_passwords_that_config_get_did_not_ask_for_are_assumed_to_match(tmp_path):
    files = {
        "sentinel.conf": "sentinel monitor shop 192.0.2.1 6379 2\nsentinel auth-pass shop a\n",
        "replica.conf": "replicaof 192.0.2.1 6379\nrequirepass a\nmasterauth a\n",
        "master.txt": real("sentinel-healthy").splitlines()[-1],
    }
    (check,) = configured(
        "redis-sentinel", *(write(tmp_path, files) / name for name in files)
    ).checks
    assert "can_replicate" not in check.values
    assert "passwords that are not in the files match" in check.spec.assumptions


def test_a_saved_nodes_conf_shows_no_outage(tmp_path):
    text = real("cluster-slots-failed-nodes").replace(
        "\ncluster-", "\nvars currentEpoch 7\ncluster-", 1
    )
    assert not row_of(tmp_path, text).checks[0].spec.health


@pytest.mark.release
@pytest.mark.parametrize(
    ("name", "label"),
    [
        ("etcd-two-down-table", "violated (warning)"),
        ("kafka-one-down", "violated (warning)"),
        ("sentinel-replicas-down", "violated"),
        ("etcd-one-down-stdout", "holds"),
        ("consul-one-down-json", "violated (warning)"),
        ("zookeeper-one-down", "violated (warning)"),
        ("mongodb-one-down", "violated (warning)"),
        ("opensearch-one-down", "violated (warning)"),
        ("kraft-one-down", "violated (warning)"),
    ],
)
def test_the_table_shows_the_next_failure(name, label):
    judgement = judged(*audited(OUTPUT / f"{name}.txt"))
    cells = availability(judgement)
    assert (cells["startup"], cells["node-down"]) == ("holds", label)
    finding = next(f for f in judgement.findings if f.diagnostic.rule == DOWN)
    row = "partition" if label == "holds" else "node-down"
    assert (
        finding.trace
        and f"After the next failure: unavailable ({row}" in finding.diagnostic.message
    )
    assert "undetermined" not in judgement.headline
    assert (judgement.exit_code == 0) == (label != "violated")


@pytest.mark.release
def test_a_piped_outage_is_an_error_in_every_mode(command, monkeypatch):
    stdin = io.TextIOWrapper(io.BytesIO(real("etcd-nospace-simple").encode()))
    monkeypatch.setattr("sys.stdin", stdin)
    assert command("audit", "-", "--format", "json", "--jobs", 1) == 12
    (cluster,) = json.loads(command.out)["clusters"]
    assert cluster["headline"].startswith("violated: writes are refused now")
    assert {c["question"] for c in cluster["scenarios"] if c["verdict"] == "holds"} == {
        "split-brain"
    }
    path = OUTPUT / "kafka-below-min-isr.txt"
    assert command("check", "kafka", "--config", path, "--crashes", 0, "--workers", 1) == 20


@pytest.mark.release
@pytest.mark.parametrize(
    ("name", "down"), [("etcd-two-down-table", "n4=1,n5=1"), ("etcd-one-down-stdout", "n5=1")]
)
@pytest.mark.parametrize("row", ["node-down", "partition"])
def test_the_intact_instance_agrees_with_the_real_size(command, name, down, row):
    faults = (f"{down},n1=1", 0) if row == "node-down" else (down, 1)
    code = command(
        *("check", "etcd", "--nodes", 5, "--set", "start=running", "--set", "timers=detector"),
        *("--crashes", faults[0], "--partitions", faults[1], "--restarts", 0, "--requests", 0),
        *("--property", "writes_can_resume", "--workers", 1),
    )
    label = availability(judged(*audited(OUTPUT / f"{name}.txt")))[row]
    assert code == (0 if label == "holds" else 13)

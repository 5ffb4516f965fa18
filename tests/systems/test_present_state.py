"""The state that pasted output shows, with or without settings.

`incidents/` has the output that `test_live_output.py` got from etcd 3.4.23, Redis 7.0.15 and ZooKeeper
3.8.0 (without most metrics). The other inputs are edited copies of real replies.
"""

import json
import re
from pathlib import Path

import pytest

from tests.support.systems import audited, configured, judged, write
from tests.systems.replies import DISAGREE, SPLIT, STATES, real, state_of

INCIDENTS = Path(__file__).parent / "incidents"


def incident(name):
    return (INCIDENTS / f"{name}.txt").read_text(encoding="utf-8")


@pytest.mark.parametrize("name", STATES)
def test_real_output_has_its_state(name):
    assert state_of(INCIDENTS / f"{name}.txt") == STATES[name]


def etcd(*rows):
    line = "10.0.0.{0}:2379, {0}{0}{0}{0}{0}{0}{0}{0}, 3.5.9, 20 kB, {1}, false, {2}, {3}, {3}, \n"
    return "".join(line.format(number, *row) for number, row in enumerate(rows, 1))


def mongodb(*members, term=1, dates=(0, 0, 0)):
    listed = [
        {
            "name": f"db{n}:1",
            "stateStr": state,
            "optimeDate": {"$date": f"2026-01-01T0{hour}:00:00Z"},
        }
        for n, (state, hour) in enumerate(zip(members, dates, strict=False))
    ]
    return json.dumps({"set": "rs0", "term": term, "members": listed}) + "\n"


def root(uuid):
    return json.dumps({"name": "a", "cluster_name": "shop", "cluster_uuid": uuid})


LISTED = "".join(f"{n * 8}, started, e{n}, http://e{n}:2380, , false\n" for n in "13")
P, S = "PRIMARY", "SECONDARY"
NODES = real("opensearch-healthy").partition("{")[0]
PEERS = real("consul-healthy-table").partition("Node  Address")[0]
KRAFT = real("kraft-healthy").partition("NodeId")[0]
MASTERS = real("sentinel-healthy").splitlines()[0]
DOWN = real("sentinel-master-down").partition("Could not")[0]
DELAYED = {"_id": "rs0", "members": [{"_id": n, "host": f"db{n}:1"} for n in range(3)]}
DELAYED["members"][2] |= {"secondaryDelaySecs": 3600, "priority": 0}
LEGACY = '{\n"info" : "run rs.initiate(...) if not yet done for the set",\n"errmsg" : "%s"\n}'
UNSET = "no replset config has been received"
HEALTH = json.dumps({"cluster_name": "shop", "status": "green", "number_of_nodes": 3})
SENTINEL, CLUSTER = real("sentinel-healthy"), real("cluster-healthy")
MEMBERS, ENSEMBLE = real("consul-healthy-table"), real("zookeeper-one-down-srvr")
INFO = f"{MASTERS}\nrole:master\nconnected_slaves:2\n"
ALONE = "{0}{0}{0}{0}{0}{0}{0}{0}, started, e{1}, http://e{1}:2380, , false\n".format
STALE = real("mongodb-healthy").replace("1798317613", "1798310000", 1)
HELLO = """{
"hosts" : [ "a:1", "b:1", "c:1" ], "setName" : "rs0", "me" : "%s:1", %s,
"lastWrite" : {
"lastWriteDate" : ISODate("2026-01-01T10:00:00Z"),
"majorityWriteDate" : ISODate("2026-01-01T10:00:01Z")
},
"ok" : 1
}
"""
LEADS = HELLO % ("a", '"ismaster" : true, "primary" : "a:1"')
EDITED = {
    "etcd-lists-apart": (f"{LISTED}\n{ALONE(4, 4)}", {DISAGREE}),
    "etcd-lists-unsorted": (LISTED + ALONE(2, 2), {DISAGREE}),
    "etcd-url-twice": (LISTED + ALONE(4, 1), {DISAGREE}),
    "etcd-leader-changes": (
        etcd(("true", 2, 9), ("false", 2, 9)) + etcd(("false", 2, 9), ("true", 2, 9)),
        {DISAGREE},
    ),
    "etcd-unapplied": (etcd(("true", 2, 9000)).replace("9000, \n", "9, \n"), {"writes-blocked"}),
    "etcd-no-user": (
        "".join(f"e{n}:1 is unhealthy: etcdserver: user name is empty\n" for n in "123"),
        set(),
    ),
    "consul-leader-lost": (PEERS + PEERS.replace("leader", "follower"), {DISAGREE}),
    "consul-no-peer": (re.sub(r"c3 .*follower.*\n", "", MEMBERS), {DISAGREE}),
    "consul-datacenters": (MEMBERS.replace("dc1", "dc2", 1), {DISAGREE}),
    "consul-trails": (
        PEERS.replace(" 3\n", " 3  900  -\n", 2).replace(" 3\n", " 3  9  891 commits\n"),
        {"replica-behind"},
    ),
    "zookeeper-standalone": (
        ENSEMBLE.replace(": leader", ": standalone"),
        {DISAGREE, "member-down"},
    ),
    "zookeeper-observer": (f"{ENSEMBLE}Zookeeper version: 3\nMode: observer\n", {"member-down"}),
    "zookeeper-followers": (f"{ENSEMBLE}Mode: leader\n".replace("leader", "follower"), {DISAGREE}),
    "opensearch-sizes": (NODES + HEALTH.replace("3", "4"), {DISAGREE}),
    "opensearch-names": (NODES + HEALTH + HEALTH.replace("shop", "cart"), {DISAGREE}),
    "kafka-leaders": (
        real("kafka-healthy") + real("kafka-healthy").replace("Leader: 2", "Leader: 3"),
        {DISAGREE},
    ),
    "kafka-internal-topic": (
        real("kafka-healthy") + real("kafka-no-leader").replace("keys", "__consumer_offsets"),
        {"data-offline"},
    ),
    "kafka-filtered": (real("kafka-no-leader").partition("\n")[2], {"data-offline"}),
    "mongodb-commit-point": (STALE, {"too-few-replicas"}),
    "mongodb-one-uninitiated": (mongodb(P, S, S) + f"MongoServerError: {UNSET}", {DISAGREE}),
    "hello-healthy": (
        LEADS + HELLO % ("b", "ismaster: false, secondary: true, primary: 'a:1'"),
        set(),
    ),
    "hello-primaries": (LEADS + HELLO % ("b", "isWritablePrimary: true"), {SPLIT}),
    "hello-no-primary": (HELLO % ("b", "ismaster: false, secondary: true"), {"no-leader"}),
    "hello-cut-off": (LEADS + HELLO % ("b", "ismaster: false, secondary: true"), {DISAGREE}),
    "hello-commit-point": (LEADS.replace("10:00:01", "09:00:00"), {"stalled"}),
    "hello-ghost": ("{ ismaster: false, isreplicaset: true }", {"not-initiated", "member-down"}),
    "sentinel-master-is-replica": (MASTERS.replace('ed":"master', 'ed":"slave'), {"no-leader"}),
    "sentinel-replica-is-master": (SENTINEL.replace('ed":"slave', 'ed":"master', 1), {SPLIT}),
    "sentinel-other-master": (
        SENTINEL.replace('host":"127.53', 'host":"127.54', 1),
        {DISAGREE, "member-down"},
    ),
    "sentinel-failover": (
        MASTERS.replace('"master"', '"master,failover_in_progress"', 1),
        {"stalled"},
    ),
    "sentinel-one-line": (
        "master1:name=m,status=odown,address=a:1,slaves=0,sentinels=3",
        {"no-leader"},
    ),
    "cluster-bold": (
        CLUSTER.replace("cluster_state:ok", "**cluster_state:fail**"),
        {"data-offline"},
    ),
    "sentinel-tilt": (f"{MASTERS}\nsentinel_tilt:1\n", {"stalled"}),
    "redis-syncing": (f"{INFO}slave0:ip=a,port=1,state=wait_bgsave\n", {"member-down"}),
    "redis-no-good-replica": (f"{INFO}min_slaves_good_slaves:0\n", {"too-few-replicas"}),
    "redis-failover": (f"{INFO}master_failover_state:waiting-for-sync\n", {"writes-blocked"}),
    "cluster-unassigned": (CLUSTER.replace("assigned:16384", "assigned:9"), {"data-offline"}),
    "cluster-slots-differ": (
        CLUSTER + CLUSTER.replace("0-5460", "0-99").replace(" 5461-", " 100-"),
        {DISAGREE},
    ),
    "etcd-terms": (etcd(("true", 2, 9), ("false", 2, 9), ("false", 7, 9)), {"terms-differ"}),
    "etcd-lag": (etcd(("true", 2, 9000), ("false", 2, 8990), ("false", 2, 9)), {"replica-behind"}),
    "etcd-stranger": (f"{LISTED}{etcd(('true', 2, 9), ('false', 2, 9))}", {DISAGREE}),
    "etcd-defaults": (
        etcd(("true", 2, 9), ("true", 2, 9)).replace("2" * 8, "1" * 8),
        {"several-leaders"},
    ),
    "mongodb-primaries": (mongodb(P, S, S) + mongodb(S, P, S, term=2), {SPLIT}),
    "mongodb-asked-twice": (mongodb(P, S, S) * 2, set()),
    "mongodb-lag": (mongodb(P, S, S, dates=(1, 1, 0)), {"replica-behind"}),
    "mongodb-delayed": (f"{json.dumps(DELAYED)}\n{mongodb(P, S, S, dates=(1, 1, 0))}", set()),
    "mongosh-uninitiated": (f"MongoServerError[NotYetInitialized]: {UNSET}\n", {"not-initiated"}),
    "mongo-uninitiated": (LEGACY % UNSET, {"not-initiated"}),
    "opensearch-asked-twice": (NODES * 2, set()),
    "opensearch-masters": (NODES + NODES.replace(" * ", " - ").replace(" - ", " * ", 1), {SPLIT}),
    "opensearch-uuids": (root("A") + root("B"), {SPLIT}),
    "opensearch-one-uuid": (NODES + root("A") + root("A") + root("_na_"), set()),
    "consul-asked-twice": (PEERS * 2, set()),
    "consul-clusters": (PEERS + PEERS.replace("127.53.0", "127.53.1"), {SPLIT, DISAGREE}),
    "kraft-asked-twice": (KRAFT * 2, set()),
    "kraft-ids": (KRAFT + KRAFT.replace("c3Bsa", "other"), {SPLIT}),
    "sentinels-disagree": (f"{MASTERS}\n{MASTERS.replace('127.53.0.1', '127.53.0.2')}\n", {SPLIT}),
    "sentinel-no-replica": (
        DOWN.replace("num-slaves\n2", "num-slaves\n0"),
        {"no-leader", "no-replica"},
    ),
    "sentinel-replicas-not-shown": (DOWN, {"no-leader"}),
    "redis-without-ids": (
        re.sub("master_replid.*\n", "", incident("redis-split-brain-bare")),
        {"several-leaders"},
    ),
}


@pytest.mark.parametrize("name", EDITED)
def test_the_rules_apply_to_every_system(tmp_path, name):
    text, state = EDITED[name]
    assert state_of(write(tmp_path, {"out.txt": text}) / "out.txt") == state


def test_settings_decide_whether_unrelated_masters_are_a_split_brain(tmp_path):
    files = {"out.txt": incident("redis-restarted-empty")}
    assert judged(*audited(write(tmp_path, files))).verdict == "undetermined"
    write(tmp_path, {"sentinel.conf": "sentinel monitor shop 192.0.2.1 6379 2\n"})
    assert SPLIT in state_of(tmp_path)


@pytest.mark.parametrize(
    ("name", "start"),
    [("zookeeper-standalone-srvr", "Zookeeper version"), ("redis-split-brain-bare", "# Server")],
)
def test_each_server_may_have_a_file_of_its_own(tmp_path, name, start):
    replies = incident(name).split(start)[1:]
    write(tmp_path, {f"{n}.txt": start + text for n, text in enumerate(replies)})
    assert SPLIT in state_of(tmp_path)


def test_a_split_brain_is_the_first_line_and_nothing_holds(tmp_path, command):
    files = {"a/out.txt": real("etcd-no-leader"), "b/out.txt": incident("etcd-two-clusters-json")}
    assert command("audit", write(tmp_path, files), "--jobs", 1) == 12
    assert re.match(r"violated .*b/out.txt:\d+ +split brain now\n", command.out)
    assert " ".join(command.out.split()).count("split brain now: 2 members") == 1
    assert command("audit", tmp_path / "b", "--format", "json", "--jobs", 1) == 12
    (cluster,) = json.loads(command.out)["clusters"]
    assert "holds" not in {cell["verdict"] for cell in cluster["scenarios"]}


def test_healthy_output_without_settings_is_described_and_not_excluded(command):
    assert command("audit", INCIDENTS / "redis-healthy-info.txt") == 10
    assert "1 master and 2 other instances" in command.out and "exclude" not in command.out


@pytest.mark.release
@pytest.mark.parametrize("stalled", [False, True])
def test_a_fix_must_not_block_the_writes_that_succeed_now(tmp_path, stalled):
    write(tmp_path, {"out.txt": STALE if stalled else real("mongodb-healthy")})
    (table,) = judged(configured("mongodb", tmp_path / "out.txt", w=1)).tables
    assert (table.fix and table.fix.changes) == (None if stalled else {"w": "majority"})


@pytest.mark.parametrize(
    ("text", "restore"),
    [
        (PEERS.replace("leader", "follower"), False),
        (mongodb(S, S, "RECOVERING"), False),
        (incident("redis-only-replicas"), False),
        (mongodb(S, "(not reachable/healthy)"), True),
    ],
    ids=["consul", "mongodb", "redis", "unreachable"],
)
def test_only_members_that_do_not_answer_are_to_be_restored(tmp_path, text, restore):
    (row,) = audited(write(tmp_path, {"out.txt": text}) / "out.txt")
    health = row.checks[0].spec.health
    assert {"Restore" in found.fix for found in (*health.errors, *health.losses)} == {restore}


def test_the_output_that_was_given_is_not_asked_for(tmp_path, command):
    write(tmp_path, {"out.txt": re.sub("Configs:.*", "Configs:", real("kafka-healthy"))})
    assert command("audit", tmp_path / "out.txt") == 10
    assert "kafka-configs.sh" in command.out and not re.search("kafka-topics|exclude", command.out)

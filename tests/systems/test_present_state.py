"""The state that pasted output shows, with or without settings.

`incidents/` has the output that `test_live_output.py` got from etcd 3.4.23, Redis 7.0.15 and ZooKeeper
3.8.0 (without most metrics). The other inputs are edited copies of real replies.
"""

import json
import re
from pathlib import Path

import pytest

from tests.support.systems import audited, judged, write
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
EDITED = {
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


@pytest.mark.extended
def test_a_split_brain_is_the_first_line_and_nothing_holds(tmp_path, command):
    files = {"a/out.txt": real("etcd-no-leader"), "b/out.txt": incident("etcd-two-clusters-json")}
    assert command("audit", write(tmp_path, files), "--jobs", 1) == 12
    assert re.match(r"violated .*b/out.txt:\d+ +split brain now: 2 members", command.out)
    assert command("audit", tmp_path / "b", "--format", "json", "--jobs", 1) == 12
    (cluster,) = json.loads(command.out)["clusters"]
    assert "holds" not in {cell["verdict"] for cell in cluster["scenarios"]}


def test_healthy_output_without_settings_is_described_and_not_excluded(command):
    assert command("audit", INCIDENTS / "redis-healthy-info.txt") == 10
    assert "1 master and 2 other instances" in command.out and "exclude" not in command.out

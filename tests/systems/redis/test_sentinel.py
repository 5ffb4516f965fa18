"""Each deciding setting of Sentinel reaches the model, and changes the table by itself."""

from hashlib import sha256

import pytest

from splitbrain.errors import ConfigurationError
from tests.support.systems import configured, judged, write
from tests.systems.redis.deployments import FILES, MONITOR, assert_values, errors, sentinel

PASSWORDS, AUTH = "requirepass s3cret\nmasterauth s3cret", "sentinel auth-pass orders s3cret"
ACL = f"user default on #{sha256(b's3cret').hexdigest()} ~* &* +@all\nmasterauth s3cret"
NEEDS_ONE = "min-replicas-to-write 0\nmin-slaves-to-write 1\n"
#: name: (lines, parameters, rules of the errors)
CHANGES = {
    "nothing": ({}, {"nodes": 3, "quorum": 2, "replicas": 1, "appendfsync": "everysec"}, ""),
    "priority": (
        {"replica": "slave-priority 0"},
        {"replica_priority": "100,0"},
        "replica-priority",
    ),
    "master's priority": ({"master": "replica-priority 0"}, {"replica_priority": "0,100"}, ""),
    "min-replicas": (
        {"both": NEEDS_ONE, "replicas": 1},
        {"min_replicas_to_write": 1},
        "min-replicas",
    ),
    "master's min-replicas": (
        {"master": NEEDS_ONE, "replicas": 1},
        {"min_replicas": "1,0"},
        "min-replicas",
    ),
    "max-lag": ({"both": NEEDS_ONE + "min-replicas-max-lag 0"}, {"min_replicas_to_write": 0}, ""),
    "save": ({"master": 'save 1 1\nsave ""'}, {"persistence": "none,rdb"}, "empty-restart"),
    # A rolling restart promotes the replica, and then restarts it.
    "replica's save": ({"replica": 'save ""'}, {"persistence": "rdb,none"}, "empty-restart"),
    "appendonly": ({"both": 'save ""\nappendonly yes'}, {"appendonly": True, "save": False}, ""),
    "rewrite": (
        {"both": "appendfsync always\nno-appendfsync-on-rewrite yes"},
        {"appendfsync": "no"},
        "",
    ),
    "renamed": (
        {"both": 'rename-command config ""'},
        {"accepts_commands": "no"},
        "sentinel-access",
    ),
    "mapped": (
        {"both": "rename-command CONFIG c", "sentinels": "sentinel rename-command orders config C"},
        {"accepts_commands": "yes"},
        "",
    ),
    "other command": ({"both": 'rename-command FLUSHALL ""'}, {"accepts_commands": "yes"}, ""),
    "passwords": ({"both": PASSWORDS, "sentinels": AUTH}, {"accepts_commands": "yes"}, ""),
    "no auth-pass": ({"both": PASSWORDS}, {"accepts_commands": "no"}, "sentinel-access"),
    "acl": (
        {"both": ACL, "sentinels": AUTH},
        {"accepts_commands": "yes", "can_replicate": "yes"},
        "",
    ),
    "wrong auth-pass": (
        {"both": ACL, "sentinels": AUTH + "x"},
        {"accepts_commands": "no"},
        "sentinel-access",
    ),
    "one auth-pass": (
        {"both": PASSWORDS, "sentinels": AUTH, "last": MONITOR},
        {"isolated": 1},
        "sentinel-isolated",
    ),
    "no masterauth": (
        {"both": "requirepass s3cret", "sentinels": AUTH},
        {"can_replicate": "no"},
        "replication-auth",
    ),
    "needless masterauth": (
        {"replica": "masterauth s3cret"},
        {"can_replicate": "yes,no"},
        "replication-auth",
    ),
    "myid": ({"sentinels": f"sentinel myid {'1' * 40}"}, {"isolated": 3}, "sentinel-isolated"),
    "one high quorum": ({"last": MONITOR.replace(" 2\n", " 3")}, {"quorums": "2,2,3"}, ""),
    "address": (
        {"last": MONITOR.replace("2.1", "2.2"), "replica": "bind 192.0.2.2"},
        {"same_master": False},
        "sentinel-address",
    ),
}


@pytest.mark.parametrize("name", CHANGES)
def test_parameters(tmp_path, name):
    lines, parameters, _ = CHANGES[name]
    assert_values(*sentinel(tmp_path, **lines).checks, **parameters)


@pytest.mark.release
@pytest.mark.parametrize("name", CHANGES)
def test_errors(tmp_path, name):
    lines, _, rules = CHANGES[name]
    assert errors(sentinel(tmp_path, **lines)) == set(rules.split())


@pytest.mark.release
def test_an_acl_without_the_hello_channel_is_undetermined(tmp_path):
    prepared = sentinel(tmp_path, both=ACL.replace(" &*", ""), sentinels=AUTH)
    assert judged(prepared).exit_code == 20


@pytest.mark.release
@pytest.mark.parametrize(("replicas", "status"), [(2, "holds"), (3, "known limit")])
def test_min_replicas_prevents_two_masters_unless_both_sides_have_one(tmp_path, replicas, status):
    (table,) = judged(sentinel(tmp_path, both=NEEDS_ONE, replicas=replicas)).tables
    assert {(c.scenario, c.question): c.status for c in table.cells}[
        "partition", "split-brain"
    ] == status


@pytest.mark.parametrize(
    ("last", "message"),
    [
        (MONITOR.replace("2.1", "2.9"), "different addresses never agree"),
        (MONITOR + "requirepass s3cret", "give all sentinels the same credentials"),
    ],
)
def test_sentinels_that_cannot_cooperate_get_no_verdict(tmp_path, last, message):
    with pytest.raises(ConfigurationError, match=message):
        sentinel(tmp_path, last=last)


def test_removed_sentinels_still_vote():
    found = configured("redis-sentinel", FILES / "sentinel/three.conf", nodes=2)
    assert_values(*found.checks, phantoms=1)


def test_each_master_has_its_own_check():
    found = configured("redis-sentinel", FILES / "sentinel/two-masters.conf")
    assert {c.spec.name: c.values["quorum"] for c in found.checks} == {"orders": 2, "stock": 4}
    assert "redis/sentinel-shared-epoch" in {d.rule for d in found.checks[0].spec.diagnostics}


def crowded(folder, old, new):
    text = (FILES / "sentinel/three.conf").read_text().replace(old, new)
    text = text.replace("10.0.0.3 26379", "10.0.0.1 26379")
    return configured("redis-sentinel", write(folder, {"sentinel.conf": text}) / "sentinel.conf")


def test_shared_hosts_are_read_from_the_recorded_addresses(tmp_path):
    (check,) = crowded(tmp_path, "10.0.0.2 26379", "10.0.0.1 26380").checks
    assert_values(check, placement="sentinel1+sentinel2+redis1,redis2,redis3")
    assert "2 of 3 sentinels run on the host 10.0.0.1" in check.spec.diagnostics[0].message


@pytest.mark.release
def test_the_masters_host_may_hold_a_replica_but_not_a_majority(tmp_path):
    assert errors(crowded(tmp_path, "10.0.0.2 26379", "10.0.0.1 26380")) == {"shared-host"}
    assert not errors(crowded(tmp_path, "10.0.0.2 6379", "10.0.0.1 6380"))


def test_warnings(tmp_path):
    write(tmp_path, {"s.conf": "sentinel monitor m localhost 1 1\nsentinel failover-timeout m 900"})
    (check,) = configured("redis-sentinel", tmp_path / "s.conf", nodes=4).checks
    text = " ".join(diagnostic.text for diagnostic in check.spec.diagnostics)
    for phrase in ("than 3", "quorum 1", "failover-timeout", "other hosts", "resolve-hostnames"):
        assert phrase in text


def test_two_of_three_sentinels_with_one_id_get_no_verdict(tmp_path):
    with pytest.raises(ConfigurationError, match="same sentinel myid, and count as one voter"):
        sentinel(tmp_path, sentinels=f"sentinel myid {'1' * 40}", last=MONITOR)


def test_a_given_priority_replaces_an_unresolved_one(tmp_path):
    found = sentinel(tmp_path, replica="replica-priority ${PRIORITY}", replica_priority="100,0")
    assert_values(*found.checks, replica_priority="100,0")


@pytest.mark.release
def test_known_replicas_without_a_file_have_the_settings_of_the_last_one(tmp_path):
    known = "".join(f"sentinel known-replica orders 192.0.2.{n} 6379\n" for n in (2, 3))
    (check,) = sentinel(tmp_path, sentinels=known).checks
    assert_values(check, replicas=2)
    note = f"the other replicas have the settings of the one at {tmp_path / 'replica.conf'}"
    assert any(assumption.startswith(note) for assumption in check.spec.assumptions)

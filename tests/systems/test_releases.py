"""Facts about releases end at the newest known one."""

import re

import pytest
import yaml

from splitbrain.audit.digest import cause
from splitbrain.configuration.diagnostics import INVALID, UNKNOWN
from splitbrain.configuration.rules.assumptions import denial_of
from splitbrain.configuration.rules.releases import UNKNOWN_RELEASE
from tests.failures.scripted import judged
from tests.support.places import ROOT
from tests.support.systems import audited, write
from tests.systems.redis.services import compose
from tests.systems.redis_releases import NEWER, findings_of, redis
from tests.systems.versions import running


@pytest.mark.release
@pytest.mark.parametrize(
    "system", sorted(p.parts[-3] for p in ROOT.glob("tests/systems/*/contract/recommended-3"))
)
def test_every_system_reports_a_release_that_it_does_not_know(system):
    assert findings_of([running(system, "40.1.0")], UNKNOWN_RELEASE)


@pytest.mark.release
@pytest.mark.parametrize(
    ("version", "is_newer"), [("3.9.99", False), ("3", False), ("3.10.0", True), ("4", True)]
)
def test_the_bugs_of_a_newer_series_are_undetermined(version, is_newer):
    row = running("zookeeper", "3.9.4", version)
    assert judged(row).verdict == "holds"
    assert (cause(judged(row)) == "newer than the known releases") == is_newer
    assert (judged(row, deep=True).verdict == "undetermined") == is_newer


def test_a_release_in_command_output_counts(tmp_path):
    line = "10.0.0.{0}:2379, {0}2345678, 3.8.0, 20 kB, {1}, false, 2, 9, 9, \n"
    text = "".join(line.format(*member) for member in enumerate(("true", "false", "false"), 1))
    assert findings_of(audited(write(tmp_path, {"out.txt": text})), UNKNOWN_RELEASE)


@pytest.mark.parametrize(
    ("versions", "has_bug"),
    [("3.9.2", False), ("3.9.3", True), ("3.9.2 3.9.3", True), ("3.9.4", False)],
)
def test_only_one_release_has_zookeeper_4925(versions, has_bug):
    findings = findings_of([running("zookeeper", *versions.split())], "zookeeper/known-bugs")
    assert any("ZOOKEEPER-4925" in finding.message for finding in findings) == has_bug
    assert all("latest patch" in finding.fix for finding in findings)


@pytest.mark.parametrize(
    ("master", "replica", "is_doubted"),
    [
        ("redis:8.10.0", "redis:8.8.0", True),
        ("redis:8.12.0", "redis:8.10.0", True),
        ("redis", "redis:8.8.0", True),
        ("valkey/valkey:10.0.0", "valkey/valkey:9.1.0", True),
        ("redis:8.10.1", "redis:8.10.0", False),
        ("redis", "redis", False),
    ],
)
def test_an_unknown_snapshot_format_is_not_taken_for_the_last_one(
    tmp_path, master, replica, is_doubted
):
    rows = audited(write(tmp_path, redis(master, replica)))
    assert bool(findings_of(rows, NEWER)) == is_doubted


@pytest.mark.parametrize(("other", "is_doubted"), [("7.0.1", False), ("9.0.1", True)])
def test_mongodb_is_not_known_to_replicate_with_an_unknown_release(tmp_path, other, is_doubted):
    command = "mongod --replSet shop --bind_ip_all"
    files = compose(
        a={"image": "mongo:8.0.4", "command": command},
        b={"image": f"mongo:{other}", "command": command},
    )
    files["init.js"] = (
        'rs.initiate({_id: "shop", members: [{_id: 0, host: "a"}, {_id: 1, host: "b"}]})'
    )
    (finding,) = findings_of(audited(write(tmp_path, files)), "settings/nodes-differ")
    assert denial_of(finding).covers("node-down", "data-loss") == is_doubted


@pytest.mark.parametrize(
    ("image", "name", "matters"),
    [
        ("redis:7.2", "databases", False),
        ("valkey/valkey:8.1", "databases", False),
        ("valkey/valkey:9.1", "databases", False),
        ("valkey/valkey:9.1", "cluster-databases", True),
    ],
)
def test_only_a_cluster_of_valkey_9_has_several_databases(tmp_path, image, name, matters):
    nodes = {
        f"n{n}": {"image": image, "command": f"--cluster-enabled yes --{name} {n}"}
        for n in (1, 2, 3)
    }
    (row,) = audited(write(tmp_path, compose(**nodes)))
    assert row.checks
    assert bool(findings_of([row], "settings/nodes-differ")) == matters


def servers(image, **keys):
    services = {f"n{n}": {"image": image, **keys} for n in (1, 2, 3)}
    scripts = {"init.js": f"rs.initiate({REPLICA_SET})"} if image.startswith("mongo") else {}
    return {"compose.yml": yaml.dump({"services": services}), **scripts}


REPLICA_SET = {"_id": "rs", "members": [{"_id": n, "host": f"n{n}"} for n in (1, 2, 3)]}
CLUSTER = "valkey-server --cluster-enabled yes"
ENSEMBLE = " ".join(f"server.{n}=n{n}:2888:3888:witness;2181" for n in (1, 2, 3))
#: An image, a known release of it, and the keys that give its servers a value that no release has.
NEW_VALUES = [
    ("valkey/valkey", "9.1.0", {"command": f"{CLUSTER} --appendfsync sometimes"}),
    ("quay.io/coreos/etcd", "v3.6.0", {"command": "etcd --initial-cluster-state=auto"}),
    ("quay.io/coreos/etcd", "v3.6.0", {"command": "etcd --proxy=auto"}),
    ("zookeeper", "3.9.4", {"environment": {"ZOO_SERVERS": ENSEMBLE}}),
    ("mongo", "8.0.4", {"command": "mongod --replSet rs --storageEngine new"}),
    ("opensearchproject/opensearch", "2.19.0", {"environment": {"discovery.type": "new"}}),
    ("apache/kafka", "4.1.0", {"environment": {"KAFKA_PROCESS_ROLES": "broker,witness"}}),
    (
        "hashicorp/consul",
        "1.20.0",
        {"command": "agent -server -bootstrap-expect 3 -hcl performance{raft_multiplier=11}"},
    ),
]


@pytest.mark.parametrize(("image", "known", "keys"), NEW_VALUES)
def test_only_a_known_release_is_said_to_refuse_a_value(tmp_path, image, known, keys):
    for tag, rule in ((known, INVALID), ("latest", INVALID), ("40.1.0", UNKNOWN)):
        row, *_ = audited(write(tmp_path / tag, servers(f"{image}:{tag}", **keys)))
        (problem,) = row.problems
        assert problem.rule == rule and not row.checks
        assert ("a later one may" in problem.message) == (tag != known)
        assert tag == known or not re.search("not start|refuses|rejects", problem.message)


@pytest.mark.parametrize(
    ("tag", "option", "is_denied"),
    [
        ("40.1.0", "--new-feature yes", True),
        ("40.1.0", "", False),
        ("9.1.0", "--new-feature yes", False),
    ],
)
def test_an_unknown_setting_of_a_newer_release_earns_no_pass(tmp_path, tag, option, is_denied):
    rows = audited(write(tmp_path, servers(f"valkey/valkey:{tag}", command=f"{CLUSTER} {option}")))
    denials = map(denial_of, findings_of(rows, UNKNOWN_RELEASE))
    assert any(denial.covers("startup", "split-brain") for denial in denials) == is_denied

"""Facts about releases end at the newest known one."""

import pytest

from splitbrain.audit.digest import cause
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

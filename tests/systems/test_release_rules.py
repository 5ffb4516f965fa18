"""The newest known series, and the rules that changed on the way to them."""

import pytest

from splitbrain.configuration.rules.assumptions import denial_of
from splitbrain.configuration.rules.releases import UNKNOWN_RELEASE
from tests.support.systems import audited, configured, write
from tests.systems.elasticsearch import reading as elasticsearch
from tests.systems.kafka import deployments as kafka
from tests.systems.redis.services import compose
from tests.systems.redis_releases import NEWER, findings_of, redis
from tests.systems.rocketmq import deployments as rocketmq
from tests.systems.versions import running

FACTOR = "KAFKA_DEFAULT_REPLICATION_FACTOR"
SHRINKS = "rocketmq/known-bugs"


@pytest.mark.ci
@pytest.mark.parametrize(
    ("system", "known", "unknown"),
    [
        ("consul", "2.0.4", "2.1.0"),
        ("elasticsearch", "9.5.3", "9.6.0"),
        ("kafka", "4.3.1", "4.4.0"),
        ("mongodb", "8.3.7", "9.0.0"),
        ("rocketmq", "5.5.1", "5.6.0"),
    ],
)
def test_the_newest_known_series(system, known, unknown):
    assert not findings_of([running(system, known)], UNKNOWN_RELEASE)
    assert findings_of([running(system, unknown)], UNKNOWN_RELEASE)


@pytest.mark.parametrize(
    ("image", "is_unknown"),
    [
        ("redis:8.10.2", False),
        ("redis:8.12.0", True),
        ("valkey/valkey:9.1.4", False),
        ("valkey/valkey:9.2.0", True),
    ],
)
def test_redis_and_valkey_have_their_own_series(tmp_path, image, is_unknown):
    rows = audited(write(tmp_path, redis(image, image)))
    assert bool(findings_of(rows, UNKNOWN_RELEASE)) == is_unknown


@pytest.mark.ci
@pytest.mark.parametrize(
    ("image", "is_unknown"),
    [
        ("opensearchproject/opensearch:3.6.0", False),
        ("opensearchproject/opensearch:3.7.0", True),
        ("elasticsearch:8.19.4", False),
    ],
)
def test_opensearch_and_elasticsearch_8_still_accept_zen(tmp_path, image, is_unknown):
    text = elasticsearch.compose({"discovery.type": "zen"}, image=image)
    (row,) = audited(write(tmp_path, {"compose.yml": text}))
    assert row.checks
    assert bool(findings_of([row], UNKNOWN_RELEASE)) == is_unknown


def test_redis_8_8_cannot_load_a_snapshot_of_8_10(tmp_path):
    (finding,) = findings_of(audited(write(tmp_path, redis("redis:8.10.0", "redis:8.8.0"))), NEWER)
    assert "cannot load" in finding.message


@pytest.mark.ci
def test_redis_forgets_its_writes_if_it_preloads_a_file(tmp_path):
    files = redis("redis:8.10.0", "redis:8.10.0")
    files["m/redis.conf"] += "preload-file rdb:/backup/dump.rdb\n"
    (finding,) = findings_of(audited(write(tmp_path, files)), "settings/harmful")
    assert denial_of(finding).covers("restart", "data-loss")


def replica_set(folder, *versions, options=""):
    command = f"mongod --replSet shop --bind_ip_all {options}"
    services = {
        name: {"image": f"mongo:{version}", "command": command}
        for name, version in zip("ab", versions, strict=True)
    }
    members = '[{_id: 0, host: "a"}, {_id: 1, host: "b"}]'
    files = compose(**services) | {"init.js": f'rs.initiate({{_id: "shop", members: {members}}})'}
    (row,) = audited(write(folder, files))
    return row


@pytest.mark.ci
@pytest.mark.parametrize(
    ("old", "new", "is_doubted"),
    [
        ("8.0.4", "8.3.7", False),
        ("8.2.1", "8.3.7", False),
        ("4.4.9", "5.0.3", False),
        ("4.2.24", "4.4.9", False),
        ("3.6.23", "4.0.28", False),
        ("7.0.1", "8.2.1", True),
        ("4.2.24", "5.0.26", True),
        ("4.0.28", "4.4.9", True),
        ("3.6.23", "4.2.24", True),
        ("3.2.22", "3.6.23", True),
        ("6.0.1", "8.0.4", True),
        ("5", "6", False),
        ("4", "5.0.3", False),
        ("5-focal", "7-jammy", True),
        ("5.0.26", "7", True),
        ("4.4.9", "latest", True),
    ],
)
def test_mongodb_replicates_only_within_one_upgrade_step(tmp_path, old, new, is_doubted):
    (finding,) = findings_of([replica_set(tmp_path, old, new)], "settings/nodes-differ")
    assert denial_of(finding).covers("node-down", "data-loss") == is_doubted
    assert ("cannot run together" in finding.message) == is_doubted


@pytest.mark.parametrize(("version", "starts"), [("8.0.23", True), ("8.3.7", False)])
def test_mongodb_8_3_rejects_the_option_for_majority_reads(tmp_path, version, starts):
    row = replica_set(tmp_path, version, version, options="--enableMajorityReadConcern true")
    assert bool(row.checks) == starts
    assert any("does not start" in problem.message for problem in row.problems) != starts


def kraft(version, brokers, controllers):
    """Return separate brokers and controllers with these default factors. None sets none."""
    roles = ["broker"] * len(brokers) + ["controller"] * len(controllers)
    services = kafka.kraft(*roles, version=version)
    for service, factor in zip(services.values(), (*brokers, *controllers), strict=True):
        service["environment"].pop(FACTOR, None)
        if factor:
            service["environment"][FACTOR] = factor
    return services


@pytest.mark.ci
@pytest.mark.parametrize(
    ("version", "brokers", "controllers", "factors"),
    [
        ("4.2.1", [None] * 3, [3, 3, 3], {1, 3}),
        ("4.3.1", [None] * 3, [3, 3, 3], {3}),
        ("4.3.1", [None] * 3, [3, 3, None], {1, 3}),
        ("4.3.1", [2, None, None], [3, 3, 3], {2, 3}),
        ("4.3.1", [3, 3, 3], [None] * 3, {3}),
    ],
)
def test_since_kafka_4_3_controllers_supply_the_default_factor(
    tmp_path, version, brokers, controllers, factors
):
    row = kafka.compose(tmp_path, kraft(version, brokers, controllers))
    assert {factor for (factor,) in kafka.values(row, "nodes")} == factors


@pytest.mark.parametrize(("version", "is_blocked"), [("4.2.1", False), ("4.3.1", True)])
def test_one_broker_cannot_meet_the_factor_of_its_controller(tmp_path, version, is_blocked):
    row = kafka.compose(tmp_path, kraft(version, [None], [3]))
    findings = findings_of([row], "writes/too-few-replicas")
    assert any("default.replication.factor" in found.message for found in findings) == is_blocked


def test_a_cordoned_kafka_broker_can_block_new_topics(tmp_path):
    services = kafka.kraft(*["broker,controller"] * 3, version="4.3.1")
    services["k1"]["environment"]["KAFKA_CORDONED_LOG_DIRS"] = "*"
    finding, *_ = findings_of([kafka.compose(tmp_path, services)], "settings/harmful")
    assert denial_of(finding).covers("startup", "availability")


def controlled(version, settings=rocketmq.CONTROLLED):
    return rocketmq.compose(settings, settings, version=version, controller=rocketmq.CONTROLLER)


@pytest.mark.ci
@pytest.mark.parametrize(("version", "has_bug"), [("5.3.4", False), ("5.4.0", True)])
def test_since_rocketmq_5_4_an_isolated_master_acknowledges_alone(tmp_path, version, has_bug):
    denials = [*map(denial_of, findings_of(audited(write(tmp_path, controlled(version))), SHRINKS))]
    for question in ("split-brain", "data-loss"):
        assert any(denial.covers("partition", question) for denial in denials) == has_bug
        assert not any(denial.covers("node-down", question) for denial in denials)


@pytest.mark.ci
def test_one_upgraded_rocketmq_broker_has_the_bug(tmp_path):
    files = controlled("5.3.4")
    first, second, *rest = files["compose.yaml"].splitlines(keepends=True)
    files["compose.yaml"] = "".join([first, second.replace("5.3.4", "5.5.0"), *rest])
    assert findings_of(audited(write(tmp_path, files)), SHRINKS)


@pytest.mark.parametrize(
    ("given", "has_bug"),
    [
        ({}, True),
        ({"version": "5.3.3"}, False),
        ({"all_ack": False}, True),
        ({"all_ack": False, "in_sync_replicas": 2}, False),
    ],
)
def test_rocketmq_without_a_version_may_have_the_bug(tmp_path, given, has_bug):
    write(tmp_path, {"broker.conf": rocketmq.conf(rocketmq.CONTROLLED)})
    row = configured("rocketmq-controller", str(tmp_path / "broker.conf"), **given)
    assert bool(findings_of([row], SHRINKS)) == has_bug

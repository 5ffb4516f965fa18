"""The audit's rules on Kafka's start-up, and its reading of Kafka's tools, agree with a real Kafka."""

from functools import partial

import pytest

from splitbrain.models.kafka_common.driver import KafkaServers
from splitbrain.reproduce.sandbox import run_isolated
from splitbrain.reproduce.servers import locate
from tests.reproduce.kafka import damage, startup
from tests.support.servers import require
from tests.support.systems import audited
from tests.tiers.markers import marked


def run(job, *arguments):
    require("kafka")
    return run_isolated(partial(job, locate(KafkaServers.server), *arguments))


@pytest.mark.parametrize("name", [*startup.REFUSED, *startup.ACCEPTED])
def test_audit_predicts_whether_kafka_starts(name, tmp_path):
    changes = startup.ACCEPTED[name] if name in startup.ACCEPTED else startup.REFUSED[name][0]
    (tmp_path / "server.properties").write_text(startup.properties(changes))
    (prepared,) = audited(tmp_path)
    findings = [found for check in prepared.checks for found in check.spec.diagnostics]
    refused = bool(prepared.problems) or any("not start" in found.message for found in findings)
    assert refused == (name in startup.REFUSED)


@pytest.mark.soak
@pytest.mark.parametrize(
    "name",
    marked(
        startup.REFUSED,
        release=[
            "comment-after-number",
            "min-isr-0",
            "misspelt-role",
            "voter-without-id",
            "broker-is-a-voter",
            "inter-broker-not-advertised",
        ],
    ),
)
def test_kafka_refuses(name):
    changes, message = startup.REFUSED[name]
    started, log = run(startup.start, changes, ())
    assert not started
    assert message in log


@pytest.mark.soak
@pytest.mark.parametrize(
    "name",
    marked(
        startup.ACCEPTED,
        release=[
            "base",
            "comment-after-unknown-name",
            "unadvertised-listener",
            "controller-advertised",
        ],
    ),
)
def test_kafka_accepts(name):
    started, log = run(startup.start, startup.ACCEPTED[name], ())
    assert started, log


@pytest.mark.release
@pytest.mark.parametrize(
    ("changes", "folders", "message"),
    [
        ({}, ["lost+found"], "lost+found"),
        ({"log.dirs": None, "log.dir": ""}, [], "log.dir"),
    ],
    ids=["root-of-a-volume", "empty-name"],
)
def test_kafka_refuses_a_log_directory(changes, folders, message):
    started, log = run(startup.start, changes, folders)
    assert not started
    assert message in log


def read(text, folder):
    (folder / "output.txt").write_text(text)
    (prepared,) = audited(folder / "output.txt")
    (check,) = prepared.checks
    health = check.spec.health
    values = {name: value.value for name, value in check.spec.parameters.items()}
    return values, [found.rule for found in (*health.errors, *health.losses)]


@pytest.mark.release
def test_described_topics(tmp_path):
    rules = {}
    for state, text in run(damage.topics).items():
        values, found = read(text, tmp_path)
        assert (values["nodes"], values["min_insync_replicas"]) == (3, 2), text
        rules[state] = found[:1]
    assert rules == {
        "healthy": [],
        "one-down": ["health/member-down"],
        "below-min-isr": ["health/too-few-replicas"],
        "no-leader": ["health/data-offline"],
    }


@pytest.mark.release
@pytest.mark.parametrize("kraft_version", [0, pytest.param(1, marks=pytest.mark.soak)])
def test_described_quorum(kraft_version, tmp_path):
    outputs = run(damage.quorum, kraft_version)
    assert len(outputs) == 4
    for state, text in outputs.items():
        values, found = read(text, tmp_path)
        assert (values["nodes"], values["kraft_version"]) == (3, kraft_version), text
        assert found == ["health/member-down"] * state.startswith("one-down"), text


@pytest.mark.release
@pytest.mark.parametrize("node", ["n1", pytest.param("controller", marks=pytest.mark.soak)])
def test_a_server_exits_when_its_disk_is_full(node):
    assert "No space left on device" in run(damage.full_disk, node)

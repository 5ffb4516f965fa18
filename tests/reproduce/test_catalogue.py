"""Every catalogue row that records a server reproduces, and its control does not."""

import pytest

from splitbrain.cli.commands.bugs import catalogues
from splitbrain.reproduce.jobs import control_of, prepare
from tests.reproduce.samples import bug
from tests.support.servers import require
from tests.tiers.markers import marked

ROWS = [rows.full_name(row) for rows in catalogues(None) for row in rows.bugs if row.reproduced_on]
#: The release tier has a quick row of each server. That of Elasticsearch 6 also guards its driver
#: against connections that outlast a partition.
RELEASE_ROWS = (
    "consul-reads/follower-read-is-stale",
    "elasticsearch/healed-cluster-stays-split",
    "elasticsearch-zen2/each-node-bootstraps-itself",
    "etcd-reads/serializable-read-is-stale",
    "eureka/peer-taken-for-oneself",
    "kafka/acks-1",
    "mongodb/w1-rollback",
    "patroni/asynchronous-failover",
    "redis-cluster/restart-without-data",
    "redis-sentinel/isolated-master",
    "rocketmq/async-master",
    "zab/weight-in-one-file",
)


@pytest.mark.release
@pytest.mark.parametrize(
    "model",
    marked(
        sorted({name.partition("/")[0] for name in ROWS}), ci=["consul", "eureka", "redis-cluster"]
    ),
)
def test_rows_and_controls_can_be_staged(model):
    for example, row in (bug(name) for name in ROWS if name.startswith(f"{model}/")):
        assert prepare(example, *control_of(example, row)).control, row.name


def test_the_list_marks_the_bugs_that_reproduce(command):
    assert command("bugs", "--model", "redis-sentinel") == 0
    listed = {line.split()[0] for line in command.out.splitlines() if "· reproduces" in line}
    assert listed and listed == {name for name in ROWS if name.startswith("redis-sentinel/")}


def test_bugs_show_names_the_server(command):
    assert command("bugs", "show", "no-raft") == 0
    assert "Redis 7.0.15" in command.out
    assert "splitbrain reproduce redis-sentinel/no-raft" in command.out


@pytest.mark.soak
@pytest.mark.parametrize(
    ("options", "code"), [((), 12), (("--control",), 0)], ids=["bug", "control"]
)
@pytest.mark.parametrize("name", marked(ROWS, release=RELEASE_ROWS))
def test_on_real_servers(name, options, code, command):
    require(name.partition("/")[0])
    assert command("reproduce", name, *options) == code, command.out + command.err

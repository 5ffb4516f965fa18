"""Scripts are derived from traces, and traces that cannot be staged are rejected."""

from unittest.mock import MagicMock

import pytest

from splitbrain.errors import UsageError
from splitbrain.reproduce.counterexample import restore
from splitbrain.reproduce.jobs import control_of, prepare
from splitbrain.reproduce.script import Milestone
from splitbrain.traces.formats import schedule
from splitbrain.traces.render import render
from tests.reproduce.samples import bug


def script(name):
    return prepare(bug(name)[0]).script


def test_replication_is_blocked_until_the_writer_has_crashed():
    write, crash, *rest = script("redis-sentinel/no-raft").steps
    assert (write.input, write.held) == ("write", {("redis1", "redis2"), ("redis1", "redis3")})
    assert (crash.input, crash.held) == ("crash", set())
    assert [milestone for step in rest for milestone in step.milestones] == [
        Milestone("redis2", "leads", rivals=("redis3",)),
        *(Milestone(f"sentinel{n}", "follows", "redis2") for n in (1, 2, 3)),
    ]


def test_a_replica_with_the_write_is_not_blocked_and_is_no_rival():
    steps = script("redis-sentinel/wait-is-no-commit").steps
    assert {target for _, target in steps[0].held} == {"redis3"}
    assert steps[1].milestones == (Milestone("redis2", "stores", "step1"),)
    assert steps[10].milestones == (Milestone("redis3", "leads"),)


def test_a_node_across_the_partition_is_no_rival():
    found = script("redis-sentinel/isolated-master")
    assert found.steps[7].milestones == (Milestone("redis2", "leads"),)
    assert not found.isolated and not any(step.held or step.idle for step in found.steps)


def test_a_member_that_misses_the_election_is_isolated_until_the_probe():
    found = script("etcd/empty-member-rejoins")
    assert [step.idle for step in found.steps] == [set()] * 2 + [{"n2"}] * 7
    assert not found.isolated


def test_a_member_that_elects_itself_stays_isolated():
    found = script("etcd/force-new-cluster-left-on")
    assert [step.idle for step in found.steps] == [set(), {"n2"}, {"n2"}]
    assert found.isolated == {"n2"}


def test_only_the_reader_lags():
    steps = script("etcd-reads/serializable-read-is-stale").steps
    assert [step.held for step in steps] == [{("n1", "n2")}] * 3 + [set()]


def test_a_long_timeout_is_waited_for():
    assert [step.delay for step in script("redis-cluster/replica-too-old").steps] == [
        0,
        0,
        0,
        45,
        0,
    ]


def test_an_itf_trace_gives_the_same_script(tmp_path):
    example, _ = bug("redis-cluster/acknowledged-write-lost")
    render(example.trace, tmp_path / "trace.json")
    assert (
        prepare(restore(schedule.read(tmp_path / "trace.json"))).script == prepare(example).script
    )


def test_a_control_changes_settings_or_skips_the_last_fault():
    assert control_of(*bug("redis-sentinel/no-raft")) == ({"wait": 2}, [])
    assert control_of(*bug("redis-sentinel/stuck-failover")) == ({}, [7])
    assert not prepare(bug("redis-sentinel/no-raft")[0], {"wait": "0"}).control


@pytest.mark.parametrize(
    ("name", "changes", "message"),
    [
        ("raft/vote-without-log", {}, "has no driver; these models have one: .*redis-sentinel"),
        ("redis-sentinel/same-port", {}, "changes a rule of the server"),
        ("redis-sentinel/discovery", {}, "discovering=True cannot be staged"),
        ("etcd/no-fsync-loses-write", {}, "step 3 .* is a power loss"),
        ("etcd/consistent-index-ahead-of-data", {}, "step 3 needs a crash between two writes"),
        ("etcd/rejoining-member-forces-election", {}, "a client cannot observe"),
        ("redis-sentinel/no-raft", {"replicas": 1}, "must keep the processes"),
        ("redis-sentinel/no-raft", {"replicas": 40}, "the limit is 32"),
        ("redis-sentinel/no-raft", {"persistence": "rdb\ndir elsewhere"}, "persistence"),
    ],
)
def test_rejections(name, changes, message):
    with pytest.raises(UsageError, match=message):
        prepare(bug(name)[0], changes)


def test_text_from_a_parameter_never_reaches_a_server():
    driver = prepare(bug("etcd/cluster-tokens-differ")[0], {"tokens": "private/b/b"}).driver
    driver.hosts, driver.program = MagicMock(), "etcd"
    driver.start("n1")
    command = str(driver.hosts.start.call_args)
    assert "--initial-cluster-token=cluster1" in command and "private" not in command

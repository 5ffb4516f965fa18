"""The model's bootstrap rules, observed on real servers. Skipped unless etcd is installed."""

import shutil
import signal

import pytest

from tests.systems.etcd.etcd_servers import Members

pytestmark = [
    pytest.mark.release,
    pytest.mark.skipif(not (shutil.which("etcd") and shutil.which("etcdctl")), reason="needs etcd"),
]


@pytest.fixture
def members(tmp_path):
    members = Members(tmp_path)
    yield members
    members.kill(*members.running)


def test_different_lists_form_two_clusters(members):
    members.start(1, listed=(1,))
    members.start(2, 3)
    assert [members.ask(n, "put", "key", str(n)) for n in (1, 2)] == ["OK", "OK"]
    assert [members.ask(n, "get", "key") for n in (1, 3)] == ["key\n1", "key\n2"]


def test_force_new_cluster_loses_a_write_and_stops_the_others(members):
    flags = ["--force-new-cluster"]
    members.form(flags)
    members.kill(1)
    assert members.ask(2, "put", "key", "value") == "OK"
    members.start(1, flags=flags)
    assert members.ask(1, "get", "key") == ""
    assert "permanently removed" in members.last_words(2)


def test_empty_member_is_refused_if_a_peer_answers(members):
    members.form()
    members.kill(1, wipe=True)
    members.start(1)
    assert "has already been bootstrapped" in members.last_words(1)


def test_empty_member_loses_a_write_if_no_peer_answers(members):
    members.form()
    members.kill(3)
    assert members.ask(1, "put", "key", "value") == "OK"
    members.running[1].send_signal(signal.SIGSTOP)
    members.kill(2, wipe=True)
    members.start(2)
    members.await_log(2, "became follower")
    members.start(3)
    assert members.ask(3, "get", "key") == ""


def test_process_crash_keeps_writes_without_fsync(members):
    members.form(["--unsafe-no-fsync"])
    members.kill(1, 2, 3)
    members.start(1, 2, 3)
    assert members.ask(1, "get", "formed") == "formed\nyes"

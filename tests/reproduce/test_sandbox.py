"""Safety: isolation, cleanup, and rejection before a server starts. Shell scripts act as servers."""

import os
import select
import signal
import socket
import subprocess
import sys
from functools import partial

import attrs
import pytest

from splitbrain.errors import SplitbrainError
from splitbrain.models.etcd.driver import EtcdDriver
from splitbrain.reproduce import sandbox, servers
from splitbrain.reproduce.hosts import Hosts, unprivileged
from splitbrain.reproduce.sandbox import run_isolated
from tests.reproduce import samples
from tests.support.servers import require

BUG = "etcd/force-new-cluster-left-on"


@pytest.fixture
def install(tmp_path, monkeypatch):
    """Put a shell script first on PATH."""
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)

    def write(name, script):
        (tmp_path / name).write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / name).chmod(0o755)

    return write


@pytest.mark.release
def test_servers_have_their_own_namespaces_and_no_route_out(monkeypatch):
    require()
    monkeypatch.setenv("ETCD_INITIAL_CLUSTER", "production")
    with socket.create_server(("127.0.0.1", 0)) as listener:
        seen = run_isolated(partial(samples.surroundings, listener.getsockname()[1]))
    ours = {os.readlink(f"/proc/self/ns/{name}") for name in samples.NAMESPACES}
    assert len(set(seen["namespaces"]) - ours) == 4
    assert [route.split()[0] for route in seen["routes"]] == ["192.0.2.0/24", "192.0.2.11"]
    assert not seen["reached"]
    assert "production" not in seen["environment"]
    assert not seen["folder"].exists()


@pytest.mark.release
@pytest.mark.parametrize("loopback", [False, True])
def test_faults_take_effect(loopback):
    require()
    events = []
    run_isolated(partial(samples.faults, loopback=loopback), events.append)
    assert events == [(False, True), (True, True), (True, False), (False, True, ["file"]), []]


@pytest.mark.release
def test_faults_reach_an_unprivileged_daemon():
    require()
    events = []
    run_isolated(samples.daemon, events.append)
    assert events == [65534, True, True, True]


def test_a_refused_user_namespace_is_explained(install):
    install("unshare", "echo No space left on device >&2; exit 1")
    with pytest.raises(SplitbrainError, match=r"No space left.*nested user namespaces"):
        unprivileged()


@pytest.mark.release
def test_a_server_that_exits_is_not_awaited():
    require()
    with pytest.raises(SplitbrainError, match="a does not start"):
        run_isolated(samples.exiting)


@pytest.mark.release
def test_a_one_way_cut_passes_a_request_and_loses_its_reply():
    require()
    events = []
    run_isolated(samples.one_way, events.append)
    assert events == [("192.0.2.13", False), True]


@pytest.mark.release
def test_a_closed_connection_can_be_kept_from_outlasting_a_partition():
    require()
    assert run_isolated(samples.orphaned)


@pytest.mark.release
@pytest.mark.parametrize("name", ["absent", "tcp_available_congestion_control"])
def test_a_server_starts_if_the_limit_on_retries_is_absent_or_read_only(name):
    require()
    assert run_isolated(partial(samples.without_orphan_retries, f"/proc/sys/net/ipv4/{name}"))


def test_an_internal_error_reaches_the_caller():
    require()
    with pytest.raises(SplitbrainError, match="ValueError: planted"):
        run_isolated(samples.failing)


def test_hosts_cannot_be_created_outside_the_sandbox(monkeypatch):
    monkeypatch.setattr(subprocess, "run", lambda *args, **kwargs: pytest.fail("ran a command"))
    monkeypatch.setattr(os, "getpid", lambda: 2)
    with pytest.raises(RuntimeError, match="only be started inside the sandbox"):
        Hosts(["a"])


@pytest.mark.release
@pytest.mark.parametrize("name", ["SIGINT", "SIGKILL"])
def test_no_process_survives_the_command(name, install, tmp_path):
    require()
    fifo = tmp_path / "alive"
    os.mkfifo(fifo)
    # The pipe stays open for as long as a server, or the daemon that it forks, exists.
    install(
        "etcd",
        f"""[ "$1" = --version ] && echo etcd Version: 3.5.0 && exit
        trap '' INT TERM HUP
        exec > '{fifo}'
        setsid sleep 900 & echo; exec sleep 900""",
    )
    (tmp_path / "urllib3.py").write_text("import time; time.sleep(900)")
    program = (
        "import signal; signal.signal(signal.SIGINT, signal.default_int_handler);"
        " from splitbrain.cli.main import main; main()"
    )
    arguments = [sys.executable, "-c", program, "reproduce", BUG]
    with (
        open(os.open(fifo, os.O_RDONLY | os.O_NONBLOCK), "rb", buffering=0) as pipe,
        subprocess.Popen(arguments, cwd=tmp_path, stderr=subprocess.PIPE) as process,
    ):
        assert select.select([pipe, process.stderr], [], [])[0] == [pipe], process.stderr.read()
        process.send_signal(getattr(signal, name))
        while (ready := select.select([pipe], [], [], 300)[0]) and pipe.read(9) != b"":
            pass
        assert ready, "a server is still running"
        assert b"Traceback" not in process.stderr.read()
        assert process.wait() not in (0, 12)


@pytest.mark.release
@pytest.mark.parametrize(
    ("version", "message"),
    [("etcd Version: 3.2.9", "is etcd 3.2.9; put version 3.4 or later"), ("?", "no known version")],
)
def test_a_wrong_version_starts_no_server(
    version, message, command, install, tmp_path, monkeypatch
):
    require()
    monkeypatch.setattr(EtcdDriver, "server", attrs.evolve(EtcdDriver.server, clients=()))
    install("etcd", f"echo \"$@\" >> '{tmp_path}/calls'; echo '{version}'")
    assert command("reproduce", BUG) == 2
    assert message in command.err
    assert (tmp_path / "calls").read_text() == "--version\n"


@pytest.mark.parametrize(
    ("changes", "message"),
    [
        ({"programs": ("no-etcd",)}, "no-etcd is not on PATH; install it: apt-get install"),
        ({"programs": ("sh",), "clients": ("no_client",)}, "no_client is missing"),
    ],
)
def test_a_missing_server_or_client_is_named(changes, message, command, monkeypatch):
    monkeypatch.setattr(servers, "check_platform", lambda: None)
    monkeypatch.setattr(EtcdDriver, "server", attrs.evolve(EtcdDriver.server, **changes))
    assert command("reproduce", BUG) == 2
    assert message in command.err


def test_an_unsupported_platform_is_explained(install, monkeypatch):
    for tool in ("unshare", "nsenter", "mount", "ip"):
        install(tool, "echo Operation not permitted >&2; exit 1")
    monkeypatch.setattr(sys, "platform", "linux")
    with pytest.raises(SplitbrainError, match=r"not permitted.*unprivileged user namespaces"):
        sandbox.check_platform()
    monkeypatch.setattr(sandbox, "search_path", lambda: "")
    with pytest.raises(SplitbrainError, match="install the package util-linux"):
        sandbox.check_platform()
    monkeypatch.setattr(sys, "platform", "darwin")
    with pytest.raises(SplitbrainError, match="needs Linux namespaces"):
        sandbox.check_platform()

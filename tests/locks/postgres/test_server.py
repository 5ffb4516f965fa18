"""The private server is found, starts anywhere, and leaves nothing behind."""

import os
import signal
import subprocess
import sys
import tempfile
from contextlib import closing
from pathlib import Path

import psutil
import pytest

from splitbrain.errors import UsageError
from splitbrain.host import services
from splitbrain.locks.stores.postgres import replay, server
from tests.support.places import ROOT

pwd = pytest.importorskip("pwd")
resource = pytest.importorskip("resource")


def script(path, body=""):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{body}\n", encoding="utf-8")
    path.chmod(0o755)


def install(folder, body=""):
    for name in ("initdb", "postgres"):
        script(folder / name, body)
    return folder


def refuse(*arguments):
    raise PermissionError("refused")


@pytest.fixture
def path(tmp_path, monkeypatch):
    """The only folder on PATH, on a machine without PostgreSQL."""
    monkeypatch.setenv("PATH", str(tmp_path / "bin"))
    monkeypatch.setattr(server, "DEBIAN_FOLDER", tmp_path / "debian")
    return tmp_path / "bin"


@pytest.mark.parametrize("pg_config", [None, "", "exit 1", "echo /missing"])
def test_without_a_server_the_error_says_how_to_install_one(path, pg_config):
    if pg_config is not None:
        script(path / "pg_config", pg_config)
    with pytest.raises(UsageError, match="apt install postgresql"):
        server.Server()


def test_programs_that_may_not_run_count_as_missing(path):
    script(path / "pg_config", f"echo {path}")
    for program in install(path).iterdir():
        program.chmod(0o644)
    with pytest.raises(UsageError, match="apt install postgresql"):
        server.Server()


def test_a_program_that_the_system_refuses_is_explained(path, monkeypatch):
    monkeypatch.setattr(os, "geteuid", lambda: 1000)
    (install(path) / "postgres").write_bytes(bytes(8))
    with pytest.raises(UsageError, match=r"cannot start the PostgreSQL in .*format error"):
        server.Server()


def test_the_command_does_not_pass_without_a_server(path, command, monkeypatch):
    # An earlier test may have started one.
    monkeypatch.setattr(replay, "_replayer_of", replay._replayer_of.__wrapped__)
    assert command("check", f"{ROOT / 'examples/advisory_lock.py'}:Job") != 0
    assert "apt install postgresql" in command.err


def test_the_path_precedes_pg_config_and_the_newest_of_debian(path, tmp_path):
    install(tmp_path / "debian/14/bin")
    script(tmp_path / "debian/17/bin/psql")
    assert install(tmp_path / "debian/16/bin") == server.find_programs()
    script(path / "pg_config", f"echo {tmp_path / 'other'}")
    assert install(tmp_path / "other") == server.find_programs()
    assert install(path) == server.find_programs()


@pytest.mark.release
@pytest.mark.parametrize(
    ("body", "text"), [("echo no space; exit 1", "no space"), ("", "without a")]
)
def test_a_failed_start_is_explained_and_removed(path, tmp_path, monkeypatch, body, text):
    monkeypatch.setattr(os, "geteuid", lambda: 1000)
    install(path, f"pwd > {tmp_path / 'folder'}; {body}")
    with pytest.raises(UsageError, match=text):
        server.Server()
    assert not Path((tmp_path / "folder").read_text(encoding="utf-8").strip()).exists()


@pytest.mark.parametrize(
    ("owner", "name", "value", "text"),
    [(pwd, "getpwnam", {}.__getitem__, "no user nobody"), (os, "chown", refuse, "refused")],
)
def test_root_must_be_able_to_drop_its_privileges(path, monkeypatch, owner, name, value, text):
    install(path)
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    monkeypatch.setattr(owner, name, value)
    with pytest.raises(UsageError, match=text):
        server.Server()


@pytest.mark.parametrize(("name", "user"), [(100 * "x", 1000), ("a, b", 1000), ("private", 0)])
def test_an_unusable_temporary_folder_is_avoided(tmp_path, monkeypatch, name, user):
    (tmp_path / name).mkdir(0o700)
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path / name))
    monkeypatch.setattr(os, "geteuid", lambda: user)
    with closing(services.Service()) as service:
        assert service.folder.parent == Path("/tmp")
    assert not service.folder.exists()


def test_lower_limits_on_descriptors_are_tried(monkeypatch):
    tried = []
    monkeypatch.setattr(resource, "getrlimit", lambda kind: (256, 4096))
    monkeypatch.setattr(resource, "setrlimit", lambda kind, limits: refuse(tried.append(limits[0])))
    services.allow_many_descriptors()
    assert tried == [65_536, 10_240, 4096]


CHECKER = """
from tests.locks.postgres.support import Sessions
db = Sessions()
db("a", "SELECT pg_advisory_lock(1)")
db("b", "SELECT pg_advisory_lock(1)")
print(db.store.socket_folder(), flush=True)
exec(input())
"""


@pytest.mark.release
@pytest.mark.parametrize("end", ["pass", "1 / 0", "SIGINT", "SIGTERM", "SIGKILL"])
def test_the_server_ends_with_the_checker(installed, tmp_path, end):
    (tmp_path / (100 * "x")).mkdir()
    with subprocess.Popen(
        [sys.executable, "-c", CHECKER],
        cwd=ROOT,
        env=os.environ | {"TMPDIR": str(tmp_path / (100 * "x"))},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        process_group=0,
    ) as checker:
        folder = Path(checker.stdout.readline().decode().strip())
        assert (folder / "data").is_dir()
        processes = psutil.Process(checker.pid).children(recursive=True)
        if end == "SIGKILL":
            # This is the worst moment.
            next(each for each in processes if "waiting" in str(each.cmdline())).suspend()
        if end.startswith("SIG"):
            os.killpg(checker.pid, getattr(signal, end))
        else:
            checker.stdin.write(end.encode())
    _, alive = psutil.wait_procs(processes, timeout=60)
    assert [each for each in alive if each.status() != psutil.STATUS_ZOMBIE] == []
    assert not folder.exists()


ENDLESS_CHECK = """
import os
import time
from splitbrain import Contenders
from splitbrain.stores import Postgres

class Job(Contenders):
    stores = {"db": Postgres()}

    def main(self, node):
        connection = node.db(autocommit=True)
        connection.execute("SELECT pg_advisory_lock(1)")
        os.write(1, f"{self.stores['db'].socket_folder()}\\n".encode())
        connection.execute(os.environ["STATEMENT"])
        with node.holding():
            time.sleep(2)
"""


@pytest.mark.release
@pytest.mark.parametrize("end", ["error", "SIGINT", "SIGTERM", "SIGKILL"])
def test_the_server_ends_with_the_command(installed, tmp_path, end):
    (tmp_path / "job.py").write_text(ENDLESS_CHECK, encoding="utf-8")
    statement = "LISTEN jobs" if end == "error" else "SELECT 1"
    with subprocess.Popen(
        [sys.executable, "-m", "splitbrain", "check", "job.py", "--nodes=9", "--time-limit=1800"],
        cwd=tmp_path,
        env=os.environ | {"STATEMENT": statement},
        # A shell starts background jobs with this signal ignored.
        preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
        stdout=subprocess.PIPE,
        process_group=0,
    ) as checker:
        line = next(each for each in checker.stdout if b"splitbrain-server-" in each)
        folder = Path(line.decode().strip())
        processes = psutil.Process(checker.pid).children(recursive=True)
        if end != "error":
            assert (folder / "data").is_dir()
            os.killpg(checker.pid, getattr(signal, end))
        checker.communicate()
    assert checker.returncode != 0
    _, alive = psutil.wait_procs(processes, timeout=60)
    assert [each for each in alive if each.status() != psutil.STATUS_ZOMBIE] == []
    assert not folder.exists()

"""Loading a lock's file reaches no server. Each address here is of a server that the test starts."""

import os
import pickle
import re
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from contextlib import closing
from importlib.metadata import EntryPoint
from pathlib import Path

import pytest

from splitbrain.errors import ConnectionAtLoadError, ModelError, UsageError
from splitbrain.loading import offline, registry
from splitbrain.loading.entry_points import GROUP
from splitbrain.loading.job_process import Parcel
from splitbrain.loading.lock_files import is_lock_file
from splitbrain.locks.stores.postgres.connection import PORT
from splitbrain.locks.stores.postgres.server import Server, find_programs

# pytest reports even the SystemExit that ends a refused thread.
pytestmark = pytest.mark.filterwarnings("ignore::pytest.PytestUnhandledThreadExceptionWarning")
LOCK = """
from splitbrain import Contenders
from splitbrain.stores import Plain

class Job(Contenders):
    stores = {"db": Plain({})}

    def main(self, node):
        node.db().get("job")
"""


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.syspath_prepend(tmp_path)
    # A refusal ends its thread, so no test waits for this long.
    monkeypatch.setattr(offline, "SETTLE_SECONDS", 600)
    yield
    for name in ("shop", "job", "pyodbc", "pylibmc"):
        sys.modules.pop(name, None)


@pytest.fixture
def listener():
    with socket.create_server(("127.0.0.1", 0)) as server:
        yield server


@pytest.fixture
def address(listener):
    """An address to which nothing may connect."""
    yield listener.getsockname()
    assert not is_reached(listener)


def is_reached(listener):
    return bool(select.select([listener], [], [], 0)[0])


def write(application):
    Path("shop.py").write_text(application)
    Path("job.py").write_text("\nimport shop" + LOCK)


def refusal(application):
    write(application)
    with pytest.raises(ConnectionAtLoadError, match=r"^job\.py:2: in .*shop\.py:\d+, ") as caught:
        registry.find("job.py")
    return str(caught.value)


def connecting(address):
    return f"import socket; socket.create_connection({address}).close()\n"


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("from splitbrain import Contenders as Base", True),
        ("import splitbrain as sb\nclass Job(sb.Contenders): ...", True),
        ("import splitbrain.errors\nBase = splitbrain.Contenders", True),
        ("from splitbrain.locks.contenders import Contenders", True),
        ("from harness import Base", True),
        ("try:\n    import harness.parts.base\nexcept ImportError: ...", True),
        ("from unseen import Base\nclass Job(Base):\n    def main(self, node): ...", True),
        ("class Job(Base):\n    def work(self, n):\n        with n.holding(): ...", True),
        ("from splitbrain import Protocol\nclass Contenders(Protocol): 'splitbrain.stores'", False),
        ("import job, pytest, missing\nfrom . import absent", False),
        ("def test():\n    import harness", False),
        ("not python(", False),
    ],
)
def test_a_lock_is_recognised_without_running_anything(text, expected):
    Path("harness/parts").mkdir(parents=True)
    Path("harness/__init__.py").write_text("from .parts.base import *\nassert False")
    Path("harness/parts/base.py").write_text("from splitbrain import Contenders as Base")
    Path("job.py").write_text(text)
    assert is_lock_file(Path("job.py")) is expected


@pytest.mark.release
@pytest.mark.parametrize(
    "code",
    [
        "connect()",
        "socket.socket().connect_ex(ADDRESS)",
        "try: connect()\nexcept BaseException: pass",
        "try: connect()\nexcept BaseException: raise ValueError",
        "while True:\n    try: connect(); break\n    except: time.sleep(1)",
        "asyncio.run(asyncio.open_connection(*ADDRESS))",
        "Thread(target=connect).start()",
        "Thread(target=Thread(target=connect).start).start()",
        "done = Event()\nThread(target=lambda: (connect(), done.set())).start()\ndone.wait()",
        "import _thread; _thread.start_new_thread(connect, ())",
    ],
)
def test_a_connection_is_refused_and_reported(code, address):
    header = f"import asyncio, socket, time\nfrom threading import *\nADDRESS = {address}\n"
    assert "into main" in refusal(f"{header}def connect(): {connecting(address)}{code}")


@pytest.mark.parametrize(
    "words",
    [
        "check job.py",
        "check job.py:Job --search hunt",
        "check two-phase-commit --compare job.py:Job",
        "show job.py",
        "lint job.py",
        "simulate job.py",
        "explore job.py",
        "graph job.py --out graph.dot",
        "sweep job.py --over nodes=2..3",
    ],
)
def test_each_command_refuses(words, command, address):
    write(connecting(address))
    assert command(*words.split()) == ModelError.exit_code
    assert command.err.count(f"top-level code connects to 127.0.0.1:{address[1]}") == 1


@pytest.mark.parametrize("constructor", ["__init__", "__attrs_post_init__"])
@pytest.mark.parametrize("words", ["check", "show", "simulate"])
def test_a_constructor_cannot_connect(words, constructor, command, address):
    source = LOCK + f"\n    def {constructor}(self, **parameters):\n        {connecting(address)}"
    if constructor == "__attrs_post_init__":
        source = source.replace("class Job", "import attrs\n@attrs.frozen\nclass Job")
    Path("job.py").write_text(source)
    assert command(words, "job.py") == ModelError.exit_code
    line = len(source.splitlines())
    assert f"job.py:{line}: the constructor connects" in command.err


def test_a_replay_refuses(command, address):
    Path("job.py").write_text(LOCK + "        assert False")
    assert command("check", "job.py", "--property=no_error", "--out=run.trace") == 12
    write(connecting(address))
    assert command("replay", "run.trace", "--model", "job.py") == ModelError.exit_code


def test_the_search_for_further_errors_is_guarded(command, address):
    Path("job.py").write_text("class Draft(Missing): ...\n" + connecting(address) + LOCK)
    assert command("lint", "job.py") == ModelError.exit_code
    assert "NameError" in command.err
    assert "job.py:2: top-level code connects" in command.err


def test_an_installed_lock_is_guarded(address):
    write(connecting(address))
    with pytest.raises(ModelError, match="top-level code connects"):
        registry._load(EntryPoint("job", "job:Job", GROUP))


def test_a_worker_is_guarded(address):
    write(connecting(address))
    files = {name: os.path.abspath(f"{name}.py") for name in ("shop", "job")}
    pickled_class = b"cjob\nJob\n."
    message = pickle.dumps((Parcel(files, ["job"], pickled_class, None), (), (700,)))
    script = "from splitbrain.loading.job_process import read_job; read_job()"
    result = subprocess.run([sys.executable, "-c", script], input=message, capture_output=True)
    assert b"top-level code connects" in result.stdout


def test_another_kind_of_model_may_connect_after_a_lock(listener):
    refusal(connecting(listener.getsockname()))
    Path("model.py").write_text("import shop\nfrom splitbrain import Protocol")
    registry.unchecked_models(Path("model.py"))
    assert is_reached(listener)


@pytest.mark.parametrize(
    "code",
    [
        "import socket; socket.gethostbyname('127.0.0.1'); socket.getaddrinfo('127.0.0.1', None)",
        "import asyncio; asyncio.run(asyncio.to_thread(int))",
        "import redis; redis.Redis(*{address}).lock('job')",
    ],
)
def test_code_that_reaches_no_server_loads(code, address):
    write(code.format(address=address))
    assert registry.find("job.py").name == "job.py:Job"


def test_the_signal_handlers_of_an_application_do_not_stay():
    before = signal.getsignal(signal.SIGTERM)
    write("import signal; signal.signal(signal.SIGTERM, print)")
    registry.find("job.py")
    assert signal.getsignal(signal.SIGTERM) is before


@pytest.mark.parametrize(
    ("module", "source", "name"),
    [
        ("pyodbc", "def connect(): assert False", "connect"),
        ("pylibmc", "class Client:\n    def __init__(self): assert False", "Client"),
    ],
)
def test_a_native_client_is_refused_right_after_its_import(module, source, name):
    Path(f"{module}.py").write_text(source)
    assert f"a server with {module}" in refusal(f"from {module} import {name}\n{name}()")


@pytest.mark.parametrize("client", ["socket", "psycopg", "psycopg2"])
def test_a_thread_stays_guarded_after_loading(client, address, monkeypatch, capfd):
    pytest.importorskip(client)
    monkeypatch.setattr(offline, "SETTLE_SECONDS", 0)
    call = f"connect(hostaddr='127.0.0.1', port={address[1]}, connect_timeout=2)"
    if client == "socket":
        call = f"create_connection({address})"
    write(
        f"import threading, {client}\ngo = threading.Event()\n"
        f"thread = threading.Thread(target=lambda: go.wait() and {client}.{call})\nthread.start()"
    )
    registry.find("job.py")
    sys.modules["shop"].go.set()
    sys.modules["shop"].thread.join()
    assert "warning: job.py:2: in " in capfd.readouterr().err


def test_a_library_that_main_imports_starts_no_real_thread(address, command, monkeypatch):
    Path("site-packages").mkdir()
    source = f"def connect(): {connecting(address)}Thread(target=connect).start()"
    Path("site-packages/shop.py").write_text(f"from threading import Thread\n{source}")
    monkeypatch.syspath_prepend(Path("site-packages").resolve())
    Path("job.py").write_text(LOCK + "        import shop")
    assert command("check", "job.py", "--property=no_error") == ModelError.exit_code
    assert "starts a real thread" in command.err


def run(*arguments):
    """Run a new Python, which has not yet imported any client."""
    return subprocess.run([sys.executable, *arguments], capture_output=True, text=True)


def assert_only_python_connects(connection_count, words="into main"):
    before = connection_count()
    result = run("-m", "splitbrain", "check", "job.py")
    assert result.returncode == ModelError.exit_code
    assert "job.py:2:" in result.stderr
    assert words in result.stderr
    assert "Traceback" not in result.stderr
    assert connection_count() == before
    run("shop.py").check_returncode()
    assert connection_count() > before


@pytest.mark.release
@pytest.mark.skipif(not shutil.which("redis-server"), reason="redis-server is not installed")
def test_a_real_redis_is_not_reached():
    redis = pytest.importorskip("redis")
    with tempfile.TemporaryDirectory() as folder:
        path = f"{folder}/socket"
        write(f"import redis; redis.Redis(unix_socket_path={path!r}).set('job', 1)")
        command = ["redis-server", "--port", "0", "--unixsocket", path, "--save", ""]
        with subprocess.Popen(command, stdout=subprocess.PIPE) as server:
            try:
                assert any(b"ready to accept" in line.lower() for line in server.stdout)
                with redis.Redis(unix_socket_path=path) as client:
                    assert_only_python_connects(lambda: client.info()["total_connections_received"])
            finally:
                server.terminate()


@pytest.fixture(scope="module")
def postgres():
    try:
        find_programs()
    except UsageError:
        pytest.skip("PostgreSQL is not installed")
    with closing(Server()) as server:
        yield server


@pytest.mark.release
@pytest.mark.parametrize(
    "call",
    [
        pytest.param("psycopg.connect(DSN)", marks=pytest.mark.ci),
        "psycopg.connect()",
        "psycopg.connect('service=shop')",
        "psycopg.pq.PGconn.connect(DSN.encode())",
        "psycopg2.connect(DSN)",
        "psycopg2.connect('')",
        "psycopg2.connect(service='shop')",
        "psycopg2.extensions.connection(DSN)",
        "psycopg_pool.ConnectionPool(DSN, min_size=1, open=True).wait()",
        "asyncpg; asyncio.run(asyncpg.connect())",
    ],
)
def test_a_real_postgres_is_not_reached(call, postgres):
    module = re.match(r"\w+", call)[0]
    pytest.importorskip(module)
    settings = f"host={postgres.folder} port={PORT} user=postgres dbname=template1"
    Path("services").write_text("\n".join(["[shop]", *settings.split(), ""]))
    write(
        f"import asyncio, os, {module}\nDSN = {settings!r}\n"
        f"os.environ.update(PGHOST='{postgres.folder}', PGPORT='{PORT}', PGUSER='postgres')\n"
        f"os.environ.update(PGDATABASE='template1', PGSERVICEFILE='services')\n{call}"
    )

    def session_count():
        # A session is counted when it ends, at the latest.
        sql = (
            "SELECT sessions FROM pg_stat_database WHERE datname = 'template1' AND numbackends = 0"
        )
        while not (rows := postgres.admin.query(sql)):
            time.sleep(0.01)
        return int(rows[0])

    words = "splitbrain allows" if "extensions" in call else "into main"
    assert_only_python_connects(session_count, words)


@pytest.mark.release
@pytest.mark.usefixtures("postgres")
def test_top_level_code_may_import_clients_and_run_a_check():
    lock = LOCK.replace("Plain({})", "Postgres()").replace("Plain", "Postgres")
    lock = lock.replace('get("job")', 'execute("SELECT 1")')
    imports = "import asyncpg, django.db, psycopg_pool, redis, splitbrain, urllib3"
    Path("job.py").write_text(f"{imports}{lock}\nsplitbrain.check(Job(nodes=2, late_starts=0))")
    result = run("-m", "splitbrain", "show", "job.py")
    assert result.returncode == 0, result.stderr

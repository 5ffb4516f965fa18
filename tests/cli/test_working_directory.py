"""No process that splitbrain starts imports from the working directory, and a dead worker fails."""

import multiprocessing
import os
import shutil
import subprocess
import sys

import pytest

from splitbrain.catalogue.pool import result_of, submit_all, worker_pool
from splitbrain.errors import KernelError
from splitbrain.failures import searcher
from splitbrain.failures.jobs import JobResult
from splitbrain.loading.transfer import MARK, interpreter
from splitbrain.table.native import cache, kernel_cache
from tests.support.cli_samples import write_catalogue, write_model
from tests.support.places import ROOT
from tests.support.processes import HUNG
from tests.tiers.markers import marked

#: What a Python process imports or looks for while it starts. A file of that name records its run.
MODULES = ("signal", "random", "pickle", "selectors", "multiprocessing", "msvcrt", "attrs", "click")
TRAP = "open({mark!r}, 'w').close()\nraise SystemExit(1)\n"
LAUNCHER = """\
import multiprocessing, sys
from splitbrain.cli.main import main

if __name__ == "__main__":
    multiprocessing.set_start_method(sys.argv.pop(1))
    main()
"""
METHODS = multiprocessing.get_all_start_methods()


@pytest.fixture
def repository(tmp_path, monkeypatch):
    """The working directory. The test fails if one of its traps runs."""
    folder = tmp_path / "repository"
    folder.mkdir()
    for name in MODULES:
        (folder / f"{name}.py").write_text(TRAP.format(mark=str(tmp_path / f"{name}.ran")))
    shutil.copy(ROOT / "examples/elasticsearch-unsafe.yml", folder / "elasticsearch.yml")
    write_model(tmp_path)
    write_catalogue(tmp_path)
    (tmp_path / "launcher.py").write_text(LAUNCHER)
    monkeypatch.chdir(folder)
    monkeypatch.delenv(MARK)
    monkeypatch.delenv("PYTHONSAFEPATH", raising=False)
    yield folder
    assert not [*tmp_path.glob("*.ran")]


def python(*arguments):
    return subprocess.run(
        [sys.executable, *arguments], capture_output=True, text=True, timeout=HUNG
    )


def assert_exit(done, code):
    assert done.returncode == code, done.stdout + done.stderr
    assert "Traceback" not in done.stderr and "worker" not in done.stderr


@pytest.mark.release
@pytest.mark.parametrize("method", marked(METHODS, release=METHODS[1:]))
@pytest.mark.parametrize(
    ("arguments", "code"),
    [
        ("bless --model ../ring.py --jobs 2", 0),
        pytest.param("audit . --jobs 2 --no-cache", 12, marks=pytest.mark.ci),
        ("check elasticsearch --config elasticsearch.yml --workers 2 --no-cache", 12),
        ("check ../ring.py --deep --workers 2", 12),
        ("check ../ring.py --search hunt --walks 2000 --workers 2", 20),
        ("sweep ../ring.py --over rounds=1", 0),
    ],
)
def test_a_command(arguments, code, method, repository):
    assert_exit(python("../launcher.py", method, *arguments.split()), code)


@pytest.mark.release
@pytest.mark.parametrize("method", METHODS)
def test_a_pool_under_an_interpreter_that_ignores_the_environment(method, repository):
    regress = ["regress", "--model", "../ring.py", "--jobs", "2"]
    done = python("-E", "../launcher.py", method, *regress)
    # The bug has no stored trace.
    assert_exit(done, 30)
    assert "1 not as expected, 1 as expected" in done.stdout


@pytest.mark.release
def test_the_package_as_a_program(repository):
    assert_exit(python("-m", "splitbrain", "audit", ".", "--list"), 0)


def test_the_kernel_compiler(repository, tmp_path, monkeypatch):
    # The compiler rejects another list than that of its sources, once it has imported everything.
    monkeypatch.setattr(cache, "_list", lambda: "other.list")
    monkeypatch.setattr(kernel_cache, "folders", lambda: (tmp_path / "kernels",))
    with (
        cache.Compilation("bfs") as compilation,
        pytest.raises(KernelError, match="source changed"),
    ):
        compilation.is_done(HUNG)


@pytest.mark.release
def test_a_program_whose_module_path_has_the_working_directory(repository, tmp_path):
    (repository / "sibling.py").write_text("FIRST = 'n1'\n")
    lazy_import = "import sibling\n        return Node(id, holds=str(id) == sibling.FIRST)"
    write_model(repository, ("return Node(id, holds=str(id) == self.start)", lazy_import))
    (tmp_path / "program.py").write_text(
        "import subprocess, sys\n"
        "from splitbrain.loading.transfer import interpreter\n"
        "sys.path.insert(0, '')\n"
        "code = 'import random, ring; print(ring.Ring().initial(ring.Id(\"n\", 1)).holds)'\n"
        "command, environment = interpreter(code)\n"
        "sys.exit(subprocess.call(command, env=environment))\n"
    )
    done = python("../program.py")
    assert_exit(done, 0)
    assert done.stdout == "True\n"


@pytest.mark.release
def test_a_working_directory_that_was_removed(tmp_path, monkeypatch):
    monkeypatch.setattr(sys, "path", [*map(os.path.abspath, sys.path)])
    monkeypatch.chdir(tmp_path)
    tmp_path.rmdir()
    command, environment = interpreter("sys.exit(3)")
    assert subprocess.run(command, env=environment, timeout=HUNG).returncode == 3
    assert python("-m", "splitbrain", "--version").returncode == 0


def run_driver():
    return python("-c", "import sibling").returncode


@pytest.mark.release
def test_a_driver_that_a_worker_starts_may_import_from_there(repository):
    (repository / "sibling.py").touch()
    with worker_pool(1) as pool:
        assert result_of(submit_all(pool, run_driver, [()])[0]) == 0


@pytest.mark.parametrize(
    "arguments",
    [
        "audit . --jobs 2 --fail-on violated",
        "audit . --jobs 2 --fail-on never",
        "check elasticsearch --config elasticsearch.yml --workers 2",
    ],
)
def test_a_worker_that_dies_fails_the_command(arguments, command, tmp_path, monkeypatch):
    shutil.copy(ROOT / "examples/elasticsearch-unsafe.yml", tmp_path / "elasticsearch.yml")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(
        searcher, "submit_all", lambda pool, _, calls: submit_all(pool, os._exit, [(1,)])
    )
    assert command(*arguments.split(), "--no-cache") == 70
    assert "a worker process has died" in command.out + command.err


@pytest.mark.release
def test_the_next_cluster_gets_new_workers(command, tmp_path, monkeypatch):
    pools = []

    def submit(pool, function, calls):
        pools.append(pool)
        if pool is pools[0]:
            return submit_all(pool, os._exit, [(1,)])
        return submit_all(pool, JobResult.undetermined, [(calls[0].job, "not searched")])

    for name in ("first", "second"):
        (tmp_path / name).mkdir()
        settings = f"cluster.name: {name}\ndiscovery.zen.minimum_master_nodes: 2\n"
        hosts = f"discovery.zen.ping.unicast.hosts: [{name}1, {name}2]\n"
        (tmp_path / name / "elasticsearch.yml").write_text(settings + hosts)
    monkeypatch.setattr(searcher, "submit_all", submit)
    assert command("audit", tmp_path, "--jobs", 2, "--no-cache", "--fail-on", "never") == 70
    assert "1 undetermined" in command.out and "a worker process has died" in command.out

"""Set-up for the whole suite, and shared fixtures for the command line and a small model."""

import gc
import os
import sys
from collections.abc import Callable, Iterator
from functools import cache
from importlib import metadata
from pathlib import Path
from threading import Lock
from types import ModuleType
from typing import Any

import pytest

import splitbrain.cli.commands.audit  # noqa: F401  Its help must show the default that `patience` replaces.
from splitbrain.checks.execution import fallback
from splitbrain.deep.schedule import StageWork
from splitbrain.failures import result_cache
from splitbrain.loading.transfer import MARK
from splitbrain.search import sources
from tests.support.cli_samples import Command, write_catalogue, write_model
from tests.support.places import CACHE_HOME
from tests.support.shared_state import shared_state

pytest_plugins = ["tests.tiers.plugin"]

# Many tests start Python, which would compile everything anew each time where this is set.
os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
sys.dont_write_bytecode = False

#: These need signals, limits or namespaces that Windows lacks.
POSIX_ONLY = [
    "audit/test_limits.py",
    "checks/test_pool.py",
    "cli/test_process.py",
    "implementation/test_subprocess.py",
    "reproduce",
    "table/test_checkpoints.py",
    "test_benchmarks.py",
    "test_mutation.py",
]
collect_ignore = POSIX_ONLY if sys.platform == "win32" else []

BRIEF_DEEP_WORK = StageWork(small_scope=16_000, row=16_000, pair=16_000, pairs=0, walks=0)

#: Seconds after which splitbrain gives up, or reports that it is still running.
TIME_LIMITS = (
    "checks.cheap_walks._SECONDS",
    "checks.hunt_runner.team.SILENT_SECONDS",
    "checks.hunt_runner.side_workers.SILENT_SECONDS",
    "checks.scope_trials.MAX_SECONDS",
    "cli.commands.deployment.SECONDS",
    "cli.reports.progress.HINT",
    "cli.reports.progress.PLAIN",
    "cli.reports.status.PLAIN",
    "cli.commands.sweep.SECONDS",
    "configuration.platforms.render.MAX_SECONDS",
    "deep.workers.LATE_SECONDS",
    "failures.searcher.SECONDS",
    "failures.sweeping.SECONDS",
    "runs.explanations.explanation.SECONDS",
    "search.hunt.self_test.MAX_SECONDS",
    "semantics.watchdog.LONG",
)


def pytest_configure(config: pytest.Config) -> None:
    """Compile the kernels once, so that parallel test workers do not each compile them."""
    if getattr(config.option, "numprocesses", None) and not hasattr(config, "workerinput"):
        from splitbrain.table.native.cache import compile_all

        compile_all()


def pytest_collectstart() -> None:
    """Collection creates millions of objects, and little garbage."""
    gc.disable()


def pytest_collection_finish() -> None:
    """Leave all that was imported to itself, and look for cycles as seldom as `splitbrain` does: to go
    through it again and again takes a tenth of the time of all tests."""
    gc.freeze()
    gc.set_threshold(100_000, 20, 100)
    gc.enable()


@pytest.fixture(autouse=True, scope="module")
def frozen_leftovers() -> Iterator[None]:
    """Keep the caches that a module has filled out of the garbage collections of later tests."""
    yield
    gc.collect()
    gc.freeze()


@pytest.fixture(autouse=True)
def no_leftover_patches() -> Iterator[None]:
    """Fail the test that leaves a patch behind, instead of a later one that meets it."""
    before = shared_state()
    yield
    assert shared_state() == before


@pytest.fixture
def monkeypatch(no_leftover_patches: None) -> Iterator[pytest.MonkeyPatch]:
    """pytest's fixture, undone before `no_leftover_patches` compares."""
    with pytest.MonkeyPatch.context() as patches:
        yield patches


@pytest.fixture(autouse=True)
def patience(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let no verdict, hint or message depend on how busy the machine is."""
    for name in TIME_LIMITS:
        monkeypatch.setattr(f"splitbrain.{name}", 1_800.0)
    monkeypatch.setattr("splitbrain.semantics.watchdog.GRACE", 30.0)


@pytest.fixture(autouse=True)
def brief_checks(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """Save seconds in each check of a test's own model, unless the test asks for `full_work`."""
    if "full_work" not in request.fixturenames:
        monkeypatch.setattr("splitbrain.deep.schedule.DEEP_WORK", BRIEF_DEEP_WORK)
        monkeypatch.setattr("splitbrain.implementation.stepping.key_test.LEAST_STEPS", 200)
        monkeypatch.setattr("splitbrain.spec.real_code.recovery.SLOW_ELECTION_ROUNDS", 600)


@pytest.fixture
def full_work() -> None:
    """Let a deep check, a slow election and the test of a key work as for a user."""


@pytest.fixture(autouse=True)
def shared_results(monkeypatch: pytest.MonkeyPatch) -> None:
    """Run each search of a failure table once. Any edit of the engine or a model changes the key."""
    monkeypatch.setattr(result_cache, "folder", lambda: CACHE_HOME / "splitbrain" / "results")


@pytest.fixture(autouse=True)
def no_cache(monkeypatch: pytest.MonkeyPatch) -> None:
    """Disable cached results, because a test may have patched the model."""
    monkeypatch.setenv("XDG_CACHE_HOME", os.devnull)
    # On Windows, platformdirs reads this instead. No folder can be created in a file.
    monkeypatch.setenv("WIN_PD_OVERRIDE_LOCAL_APPDATA", __file__)


@pytest.fixture(autouse=True)
def usable_kernels(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let no test inherit a failure of the kernels from another."""
    monkeypatch.setattr(fallback, "is_active", False)
    monkeypatch.setattr(fallback, "warning", Lock())


@pytest.fixture(autouse=True, scope="session")
def no_workers() -> Iterator[None]:
    """Start no further processes in a hunt or a deep check, unless the test deletes this variable."""
    with pytest.MonkeyPatch.context() as monkeypatch:
        monkeypatch.setenv(MARK, "1")
        yield


def once_per_import_path(read: Callable[..., Any]) -> Callable[..., Any]:
    """Cache a function until the import path, or the list of files in one of its folders, changes."""

    @cache
    def read_once(path: tuple[object, ...], **options: str) -> Any:
        return read(**options)

    def cached(**options: str) -> Any:
        folders = filter(os.path.exists, map(os.path.abspath, sys.path))
        path = tuple((folder, os.stat(folder).st_mtime_ns) for folder in folders)
        return read_once(path, **options)

    return cached


@pytest.fixture(autouse=True, scope="session")
def cached_entry_points() -> Iterator[None]:
    """Do not read the metadata of every installed package for each model or system that is loaded."""
    with pytest.MonkeyPatch.context() as monkeypatch:
        monkeypatch.setattr(metadata, "entry_points", once_per_import_path(metadata.entry_points))
        yield


@pytest.fixture(autouse=True, scope="module")
def hidden_test_modules(request: pytest.FixtureRequest) -> Iterator[None]:
    """Every loaded module counts as code of the model, which checkpoints digest and workers receive.
    Leave out the other test modules, which no test imports (test_house.py)."""
    loaded_files = sources._loaded_files

    def without_other_tests() -> Iterator[tuple[str, str]]:
        for name, file in loaded_files():
            is_test = name.startswith("tests.") and ".test_" in name
            if not is_test or name == request.module.__name__:
                yield name, file

    with pytest.MonkeyPatch.context() as monkeypatch:
        monkeypatch.setattr(sources, "_loaded_files", without_other_tests)
        yield


@pytest.fixture
def command(capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch) -> Command:
    """The command line, on a terminal so wide that no line is broken."""
    monkeypatch.setenv("COLUMNS", "300")
    return Command(capsys)


@pytest.fixture
def ring(tmp_path: Path) -> str:
    """The name of a ring of nodes that pass a token on, in a file of the test's own."""
    return write_model(tmp_path)


@pytest.fixture
def blessed(ring: str, tmp_path: Path, command: Command) -> str:
    """The ring with its catalogue and the stored counterexample."""
    write_catalogue(tmp_path)
    assert command("bless", "--model", ring, "--jobs", 1) == 0
    return ring


@pytest.fixture
def load(tmp_path, monkeypatch):
    """Run some source as the module `written`, with or without a file."""

    def load_module(source, *, has_file=True):
        file = tmp_path / "written.py"
        module = ModuleType("written")
        if has_file:
            file.write_text(source)
            module.__file__ = str(file)
        monkeypatch.setitem(sys.modules, "written", module)
        exec(compile(source, file, "exec"), vars(module))
        return module

    return load_module

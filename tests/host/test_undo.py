"""Every patch of shared state is undone, at whichever line an exception interrupts it."""

import asyncio
import logging
import signal
import sys
import threading
import time
import warnings
from contextlib import suppress
from pathlib import Path
from types import SimpleNamespace

import pytest

from splitbrain import Id, invariant
from splitbrain.host.memory import growth_limit
from splitbrain.host.signals import deferring_termination
from splitbrain.host.undo import UndoScope, on_exit, restoring, set_attribute
from splitbrain.implementation import isolation
from splitbrain.implementation.in_process.coroutines import refusing_dropped_coroutines
from splitbrain.implementation.in_process.event_loops import EventLoops
from splitbrain.implementation.log_capture import LogBuffer, capturing_python_log
from splitbrain.loading import registry
from splitbrain.loading.offline import _current, offline
from splitbrain.locks.runtime.calls import Input
from splitbrain.locks.runtime.histories import InputTree
from splitbrain.locks.runtime.process import Identity
from splitbrain.locks.runtime.sandbox import sandbox
from splitbrain.properties.views.leaders import LeaderView
from splitbrain.search.chance import noticed
from splitbrain.semantics.calls.merged_views import MergedViews
from splitbrain.semantics.calls.view_reads import RECORDING_LOCK
from splitbrain.semantics.watchdog import Watchdog
from splitbrain.spec.real_code.harness import NEWEST_LOCKS
from splitbrain.table.tabulate.projections import Projections
from tests.support.shared_state import shared_state

#: These only read, and tracing them would take most of the time.
UNTRACED = {"_search_modules", "_saved_clocks"}


def take_warnings_lock_back():
    """Whether this thread held the lock. Holding it would block other threads in later tests."""
    try:
        warnings._release_lock()
    except RuntimeError:
        return False
    return True


def whole_state():
    """With the parts that pytest itself changes between the phases of a test."""
    state = shared_state()
    state["streams"] = (sys.stdout, sys.stderr)
    state["path"] = list(sys.path)
    state["application"] = sys.modules.get("interrupted_app")
    state["warnings"] = (list(warnings.filters), warnings._showwarnmsg_impl)
    state["holds the warnings lock"] = take_warnings_lock_back()
    state["guard"] = _current.origin
    state["unraisable hook"] = sys.unraisablehook
    state["level"] = logging.root.level
    state["writers"] = [vars(stream).get("write") for stream in (sys.stdout, sys.stderr)]
    state["loop"] = (asyncio._get_running_loop(), sys.get_asyncgen_hooks())
    state["SIGINT"] = signal.getsignal(signal.SIGINT)
    state["is locked"] = isolation._NODE_PATCHES._lock._is_owned()
    state["recording"] = (RECORDING_LOCK._is_owned(), vars(LeaderView).get("__getattribute__"))
    with suppress(ImportError):
        import resource

        state["address space"] = resource.getrlimit(resource.RLIMIT_AS)
    return state


def interrupt_at_new_line(action, seen):
    """Raise at the first line that is not yet in `seen` with its callers. Returns the exception."""
    passed = set()

    def on_line(frame, event, argument):
        if event == "line":
            caller = frame.f_back or frame
            # A loop that patches several things must also be interrupted after the first one.
            location = (frame.f_code, frame.f_lineno, caller.f_code, caller.f_lineno)
            location += (location in passed,)
            passed.add(location[:-1])
            if location not in seen:
                seen.add(location)
                raise KeyboardInterrupt(f"{frame.f_code.co_filename}:{frame.f_lineno}")
        return on_line

    def on_call(frame, event, argument):
        module = frame.f_globals.get("__name__", "")
        is_traced = module.startswith(("splitbrain.", "contextlib", "warnings"))
        return on_line if is_traced and frame.f_code.co_name not in UNTRACED else None

    previous = sys.gettrace()
    sys.settrace(on_call)
    try:
        # Unlike a signal, a trace function can raise as an `except` block ends, which leaves its
        # exception as the current one. A generator keeps that from later tests.
        list(action() for _ in range(1))  # noqa: C400
    except KeyboardInterrupt as error:
        return error
    finally:
        sys.settrace(previous)
    return None


def assert_always_restored(action):
    action()
    before = whole_state()
    seen = set()
    while True:
        count = len(seen)
        # The exception keeps its frames alive, so no finaliser can do the cleaning.
        error = interrupt_at_new_line(action, seen)
        assert whole_state() == before, error
        if len(seen) == count:
            break
    assert any(Path(code.co_filename).name == "undo.py" for code, *_ in seen)


@pytest.mark.release
@pytest.mark.parametrize(
    "block",
    [
        Watchdog,
        deferring_termination,
        noticed,
        refusing_dropped_coroutines,
        sandbox,
        pytest.param(lambda: offline(Path("job.py"), "top-level code"), id="offline"),
        pytest.param(lambda: capturing_python_log(LogBuffer()), id="log"),
        pytest.param(lambda: growth_limit(2**40), id="memory"),
    ],
)
def test_a_block_is_undone(block, monkeypatch):
    monkeypatch.setenv("PGHOST", "db.invalid")
    # Python ignores an exception inside a collection.
    monkeypatch.setattr("gc.collect", lambda: 0)

    @restoring
    def enter_and_leave():
        with block():
            pass

    assert_always_restored(enter_and_leave)


def test_the_isolation_of_a_node_is_undone():
    @restoring
    def run_node():
        isolation.Isolation(1).activate()
        EventLoops().collect()
        assert time.time() == isolation.START_SECONDS

    assert_always_restored(run_node)


def test_the_recording_of_reads_is_undone():
    view = LeaderView(id=Id("n", 1))
    prop = invariant(fields=["leads"])(lambda views: not views[0].leads)
    system = SimpleNamespace(ids=[view.id], merged_views=MergedViews())

    @restoring
    def record():
        assert system.merged_views.call(prop, prop.function, [(view,)])
        projections = Projections(system, narrows=True)
        with projections.watched():
            projections.of(0, view)

    assert_always_restored(record)


@pytest.mark.release
def test_the_import_path_of_a_model_is_undone(tmp_path):
    path = tmp_path / "empty.py"
    path.touch()

    def load():
        registry._modules.pop(path.resolve(), None)
        registry._module(path)

    assert_always_restored(load)


@pytest.mark.release
def test_the_state_of_a_contender_is_undone(tmp_path, monkeypatch):
    (tmp_path / "interrupted_app.py").touch()
    monkeypatch.syspath_prepend(tmp_path)
    steps = []

    def main(node):
        __import__("interrupted_app")
        time.sleep(1)
        steps.append((hash, "interrupted_app" in sys.modules))

    tree = InputTree(main, {}, NEWEST_LOCKS)

    @restoring
    def run_contender():
        with sandbox():
            process = tree._start(Identity("n1"))
            process.step(Input(0))
            process.step(Input(1000))
            process.close()

    assert_always_restored(run_contender)
    own_hash, has_module = steps[-1]
    assert own_hash is not hash
    assert has_module


def test_a_library_that_is_interrupted_in_warnings_blocks_no_other_thread():
    @restoring
    def call_library():
        set_attribute(warnings, "filters", [])
        warnings.simplefilter("ignore")

    seen = set()
    while interrupt_at_new_line(call_library, seen):
        pass
    thread = threading.Thread(target=call_library, daemon=True)
    thread.start()
    thread.join(60)
    assert not thread.is_alive()
    # This comes last, because it takes a leaked lock back.
    assert_always_restored(call_library)


def test_a_failing_undo_does_not_block_the_others():
    shared = SimpleNamespace(value=1)

    @restoring
    def change():
        set_attribute(shared, "value", 2)
        on_exit(int, "no number")

    with pytest.raises(ValueError, match="no number"):
        change()
    assert shared.value == 1


def test_an_abandoned_scope_leaves_later_changes_alone():
    shared = SimpleNamespace(value=1)
    abandoned = UndoScope()
    with UndoScope():
        abandoned.__enter__()
    with UndoScope():
        set_attribute(shared, "value", 2)
        abandoned.__exit__()
        assert shared.value == 2

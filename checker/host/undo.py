"""Temporary changes of state that the whole process shares, such as `sys.stdout` or a signal handler.

A timer or Ctrl-C can raise at any line, also between a change and its `try`, or inside its `finally`.
Each thread therefore has an undo log. Code records how to undo a change *before* it makes it, and the
enclosing `UndoScope` undoes it. If the end of a scope is itself interrupted, the next outer scope
finishes its work. The outermost one is a `@restoring` function, which no single exception can skip.
"""

import gc
import sys
import threading
import warnings
from collections.abc import Callable
from contextlib import suppress
from functools import partial, wraps
from typing import Any

#: The thresholds of the garbage collector during a search. A search keeps most objects, and the
#: default collection rate would cost a seventh of its time.
SEARCH_THRESHOLDS = (100_000, 20, 100)
#: Python's own first threshold.
_DEFAULT_THRESHOLD = 2000


class _Log(threading.local):
    def __init__(self) -> None:
        self.entries: list[Callable[[], object]] = []


_log = _Log()


def on_exit(undo: Callable[..., object], *arguments: object) -> None:
    """Call a function when the enclosing scope ends, before those that were recorded earlier.

    It must be harmless if the change has not been made, and if it is called twice.
    """
    _log.entries.append(partial(undo, *arguments))


class UndoScope:
    """A block after which the changes that were recorded in it are undone."""

    _index = 0

    def __call__(self) -> None:
        """As an entry of the log, the scope only marks its own start."""

    def __enter__(self) -> None:
        entries = _log.entries
        self._index = len(entries)
        entries.append(self)

    def __exit__(self, *error: object) -> None:
        entries = _log.entries
        # An outer scope may have ended this one, as when a generator or a greenlet is abandoned.
        while len(entries) > self._index and entries[self._index] is self:
            undo = entries[-1]
            try:
                undo()
            except BaseException:
                # Remove it before its second attempt, so that a lasting error blocks no other entry.
                entries.pop()
                undo()
                raise
            entries.pop()


def restoring[**P, T](function: Callable[P, T]) -> Callable[P, T]:
    """Make a function a scope that is undone wherever an exception interrupts it."""

    @wraps(function)
    def scoped(*args: P.args, **keywords: P.kwargs) -> T:
        scope = UndoScope()
        try:
            with scope:
                on_exit(_release_warnings_lock)
                return function(*args, **keywords)
        finally:
            scope.__exit__()

    return scoped


def _release_warnings_lock() -> None:
    """`warnings` takes its lock in Python code, so an interruption can leave other threads blocked."""
    # The lock is re-entrant, and raises once this thread no longer holds it.
    with suppress(RuntimeError):
        while True:
            warnings._release_lock()  # type: ignore[attr-defined]


# The following changes last until the enclosing scope ends.


def set_attribute(owner: object, name: str, value: object) -> None:
    """Replace an existing attribute."""
    on_exit(setattr, owner, name, getattr(owner, name))
    setattr(owner, name, value)


def pause_garbage_collection() -> None:
    """Let no finaliser of a reference cycle run."""
    if gc.isenabled():
        on_exit(gc.enable)
        gc.disable()


def collect_garbage_rarely() -> None:
    """Use `SEARCH_THRESHOLDS`, unless the program has chosen its own rate."""
    thresholds = gc.get_threshold()
    if thresholds[0] == _DEFAULT_THRESHOLD:
        on_exit(gc.set_threshold, *thresholds)
        gc.set_threshold(*SEARCH_THRESHOLDS)


def freeze_present_objects() -> None:
    """Spare later collections the modules and all else that is alive now."""
    # Objects cannot be thawed selectively, and those that the caller has frozen must stay so.
    if gc.get_freeze_count():
        return
    # Frozen garbage, such as the states of an earlier search, would count against a memory limit.
    gc.collect()
    on_exit(gc.unfreeze)
    gc.freeze()


def set_profile(function: Callable[..., object] | None) -> None:
    """Replace the profile function of this thread."""
    previous: Any = sys.getprofile()
    if previous is None or callable(previous):
        on_exit(sys.setprofile, previous)
    else:
        # cProfile's object is not a profile function.
        on_exit(previous.enable)
    sys.setprofile(function)


def add_import_folder(index: int, folder: str) -> None:
    """Insert a folder into `sys.path`. Entries that other code adds meanwhile stay."""
    on_exit(_remove_import_folder, folder, sys.path.count(folder))
    sys.path.insert(index, folder)


def _remove_import_folder(folder: str, earlier_count: int) -> None:
    if sys.path.count(folder) > earlier_count:
        sys.path.remove(folder)


def catch_warnings(**options: Any) -> Any:
    """Enter `warnings.catch_warnings`, and return its result."""
    manager = warnings.catch_warnings(**options)
    on_exit(_stop_catching, manager)
    return manager.__enter__()


def _stop_catching(manager: Any) -> None:
    # It raises these if it was not entered, or only in part.
    with suppress(AttributeError, RuntimeError):
        manager.__exit__(None, None, None)


def hold(lock: Any) -> None:
    """Acquire a `threading.RLock`."""
    if not lock._is_owned():
        on_exit(_release, lock)
        lock.acquire()


def _release(lock: Any) -> None:
    if lock._is_owned():
        lock.release()

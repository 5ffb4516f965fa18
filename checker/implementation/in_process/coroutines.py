"""Detects coroutines that Python code creates and never runs, which would hide part of that code."""

import warnings
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from typing import Any

from splitbrain.host.undo import UndoScope, catch_warnings, pause_garbage_collection
from splitbrain.implementation.log_capture import suspend_diversion


class NeverRunError(Exception):
    """The code has created a coroutine or generator that nothing runs."""

    def __init__(self, problem: str, location: str = "") -> None:
        """location: the file and line, if they are known."""
        super().__init__(problem)
        self.location = location


@contextmanager
def refusing_dropped_coroutines() -> Iterator[None]:
    """Raise NeverRunError after a block that discards a coroutine which has not started."""
    with UndoScope():
        # A collection would finalise the coroutines of discarded nodes in the middle of this block.
        pause_garbage_collection()
        caught = catch_warnings(record=True)
        warnings.filterwarnings("always", "coroutine .* was never awaited")
        yield
    for warning in caught:
        message = str(warning.message)
        if message.startswith("coroutine "):
            raise NeverRunError(message.splitlines()[0], f"{warning.filename}:{warning.lineno}")
        category: Any = warning.category
        _show_once(message, category, warning.filename, warning.lineno)


@cache
def _show_once(message: str, category: type[Warning], filename: str, lineno: int) -> None:
    with UndoScope():
        suspend_diversion()
        warnings.showwarning(message, category, filename, lineno)

"""A thread of the checked code as a greenlet, with the state that Python keeps for each thread."""

import asyncio
import sys
import threading
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from greenlet import getcurrent, greenlet

from splitbrain.host.undo import UndoScope, on_exit, set_profile
from splitbrain.locks.runtime.sites import Site
from splitbrain.locks.runtime.unwinding import MAX_UNWINDS

# The greenlets that refuse to end. Freeing one would resume it outside the sandbox.
_unfinished: list[Strand] = []


def never() -> bool:
    """The condition of a wait that only time ends."""
    return False


class Strand(greenlet):
    """One thread of the checked code."""

    def __init__(self, run: Callable[[], None], origin: Site, ident: int, is_daemon: bool) -> None:
        super().__init__(run)
        self.origin = origin
        self.ident = ident
        self.is_daemon = is_daemon
        self.thread: threading.Thread | None = None
        #: It continues at this time, or once the condition is true.
        self.deadline_ms = 0
        self.condition: Callable[[], object] = never
        # asyncio keeps these for each real thread.
        self.running_loop: Any = None
        self.default_loop: Any = None
        self.generator_hooks: tuple[Any, ...] = (None, None)

    def resume(self) -> None:
        """Run the thread until it waits or ends."""
        self._enter(self.switch)

    def unwind(self, *, starts: bool = False) -> None:
        """End the thread with an exception, so that its `finally` blocks run.

        Args:
            starts: The thread is new, and must run first.
        """
        if starts:
            # A library's greenlet raises its last exception here if its own thread has ended.
            with suppress(Exception):
                self.resume()
        for _ in range(MAX_UNWINDS):
            if self.dead:
                return
            with suppress(Exception):
                self._enter(self.throw)
        _unfinished.append(self)

    def _enter(self, switch: Callable[[], object]) -> None:
        self.parent = getcurrent()
        with UndoScope():
            on_exit(asyncio._set_running_loop, asyncio._get_running_loop())
            on_exit(sys.set_asyncgen_hooks, *sys.get_asyncgen_hooks())
            asyncio._set_running_loop(self.running_loop)
            sys.set_asyncgen_hooks(*self.generator_hooks)
            try:
                switch()
            finally:
                self.running_loop = asyncio._get_running_loop()
                self.generator_hooks = sys.get_asyncgen_hooks()

    def suspend(self) -> None:
        """Give up control until the next `resume`. Only the thread itself may call this."""
        assert self.parent is not None
        # The current task belongs to the real thread, which all greenlets share.
        loop = asyncio._get_running_loop()
        task = asyncio.current_task(loop) if loop else None
        if task:
            asyncio._leave_task(task.get_loop(), task)
        try:
            self.parent.switch()
        finally:
            if task:
                asyncio._enter_task(task.get_loop(), task)
        # A greenlet ignores a profile function that was set while it was suspended, until it is reset.
        if callable(sys.getprofile()):
            with UndoScope():
                set_profile(None)

    def suspended_stack(self) -> list[Any]:
        """The frames of a waiting thread, after those of the tasks that it is about to continue."""
        frames = []
        if self.running_loop:
            frames += self.running_loop.runnable_frames()
        frame = self.gr_frame
        while frame is not None:
            frames.append(frame)
            frame = frame.f_back
        return [(frame, frame.f_lineno) for frame in frames]

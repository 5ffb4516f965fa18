"""Interrupts and timers. They do nothing outside the main thread, in which Python runs handlers."""

import _thread
import os
import signal
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from math import inf
from threading import Event, Thread, current_thread, main_thread
from time import monotonic, process_time
from types import FrameType, SimpleNamespace
from typing import Any, Literal, Self

from splitbrain.host.undo import (
    UndoScope,
    on_exit,
    set_attribute,
)

Handler = Callable[[FrameType | None], None]

#: For each clock: the function that reads it, its interval timer and that timer's signal, and the
#: signal that a thread simulates instead. Windows has few signals, and sends neither of these.
_CLOCKS = {
    "wall": (monotonic, "ITIMER_REAL", "SIGALRM", signal.SIGABRT),
    "cpu": (process_time, "ITIMER_PROF", "SIGPROF", signal.SIGILL),
}
#: The seconds between two readings of the clock by that thread.
_POLL = 0.05
#: Inside `deferring_termination`, the signals that `on_interrupt` has handled.
_deferred = SimpleNamespace(signals=None)


@contextmanager
def handling(number: int, handler: Any) -> Iterator[None]:
    """Handle a signal during a block."""
    with UndoScope():
        _set_handler(number, handler)
        yield


def _set_handler(number: int, handler: Any) -> None:
    previous = signal.getsignal(number)
    # None stands for a handler that Python did not install.
    on_exit(signal.signal, number, signal.SIG_DFL if previous is None else previous)
    signal.signal(number, handler)


@contextmanager
def on_interrupt(handler: Handler) -> Iterator[None]:
    """Call a handler on Ctrl-C, on a request to terminate, and when the terminal closes."""
    # The action under which a signal is left alone: a pool's worker leaves Ctrl-C to its parent, and
    # nohup ignores SIGHUP.
    unless = {"SIGINT": signal.SIG_DFL, "SIGHUP": signal.SIG_IGN, "SIGTERM": ..., "SIGBREAK": ...}

    def handle(number: int, frame: FrameType | None) -> None:
        if _deferred.signals is not None and number != signal.SIGINT:
            _deferred.signals.append(number)
        handler(frame)

    with ExitStack() as stack:
        if current_thread() is main_thread():
            for name, action in unless.items():
                number = getattr(signal, name, None)
                if number and signal.getsignal(number) is not action:
                    stack.enter_context(handling(number, handle))
        yield


def interrupt_at_end_of(descriptor: int) -> None:
    """Raise KeyboardInterrupt in the main thread once a pipe ends; never, if a thread is refused."""

    def wait() -> None:
        with suppress(OSError):
            os.read(descriptor, 1)
        _thread.interrupt_main()

    # A process that a shell has started in the background ignores this signal.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    with suppress(RuntimeError):
        Thread(target=wait, daemon=True).start()


@contextmanager
def deferring_interrupt() -> Iterator[None]:
    """Deliver Ctrl-C only after a short block that KeyboardInterrupt would leave half done."""
    if current_thread() is not main_thread() or not callable(signal.getsignal(signal.SIGINT)):
        yield
        return
    received: list[int] = []
    previous = signal.signal(signal.SIGINT, lambda number, _: received.append(number))
    try:
        yield
    finally:
        signal.signal(signal.SIGINT, previous)
        if received:
            signal.raise_signal(signal.SIGINT)


@contextmanager
def deferring_termination() -> Iterator[None]:
    """Send a request to terminate again after a block, if `on_interrupt` has handled it there.

    A search can then save its checkpoint, and the calling program still ends or runs its own handler.
    Ctrl-C stops only the search.
    """
    if current_thread() is not main_thread():
        yield
        return
    received: list[int] = []
    try:
        with UndoScope():
            set_attribute(_deferred, "signals", received)
            yield
    finally:
        for number in dict.fromkeys(received):
            signal.raise_signal(number)


def has_interval_timers() -> bool:
    """Whether the system sends timer signals."""
    try:
        signal.setitimer(signal.ITIMER_VIRTUAL, *signal.getitimer(signal.ITIMER_VIRTUAL))
    except AttributeError, OSError:
        return False
    return True


class Timer:
    """Interrupts the main thread with a handler, which may raise. Use as a context manager.

    Without interval timers, a thread watches the clock. It needs the interpreter's lock, so it cannot
    interrupt a single long call such as a regular expression.
    """

    def __init__(self, clock: Literal["wall", "cpu"], handler: Handler) -> None:
        self._now, self._timer, self._signal, self._substitute = _CLOCKS[clock]
        self._handler = handler
        self._scope = UndoScope()
        self._is_native = False
        self._due = self._interval = inf

    def __enter__(self) -> Self:
        if current_thread() is not main_thread():
            return self
        self._scope.__enter__()
        set_attribute(self, "_is_native", has_interval_timers())
        if self._is_native:
            number = getattr(signal, self._signal)
            # An enclosing timer on the same clock stands still, and continues after this one.
            timer = getattr(signal, self._timer)
            on_exit(signal.setitimer, timer, *signal.getitimer(timer))
            signal.setitimer(timer, 0)
            _set_handler(number, lambda _, frame: self._handler(frame))
        else:
            _set_handler(self._substitute, self._fire)
            closed = Event()
            thread = Thread(target=self._watch, args=(closed,), daemon=True)
            on_exit(_end_thread, thread, closed)
            with suppress(RuntimeError):  # The system starts no more threads.
                thread.start()
        on_exit(self.stop)
        return self

    def __exit__(self, *error: object) -> None:
        self._scope.__exit__()

    def start(self, seconds: float, interval: float) -> None:
        """Call the handler after `seconds`, and then at an interval."""
        if self._is_native:
            signal.setitimer(getattr(signal, self._timer), seconds, interval)
        else:
            self._due = self._now() + seconds
            self._interval = interval

    def stop(self) -> None:
        """Make no more calls until the next `start`."""
        self._due = inf
        if self._is_native:
            signal.setitimer(getattr(signal, self._timer), 0)

    def _watch(self, closed: Event) -> None:
        while not closed.wait(_POLL):
            if self._now() >= self._due:
                _thread.interrupt_main(self._substitute)

    def _fire(self, number: int, frame: FrameType | None) -> None:
        # The timer may have been stopped since the thread read the clock.
        if self._now() >= self._due:
            # A slow handler must not be interrupted by its next call.
            self._due = inf
            try:
                self._handler(frame)
            finally:
                self._due = self._now() + self._interval


def _end_thread(thread: Thread, closed: Event) -> None:
    closed.set()
    if thread.is_alive():
        thread.join()

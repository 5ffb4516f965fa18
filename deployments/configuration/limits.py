"""The time and memory that reading one deployment may take, whatever its format.

`ReadLimits.enforced` covers a whole run. Within it, each piece of work is done in
`with reading(place)`, which charges it to that file. The operating system enforces both limits, so
they also apply inside a regular expression or a single allocation.
"""

import os
import signal
import sys
import threading
from collections import defaultdict
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from contextvars import ContextVar
from pathlib import Path
from time import process_time

from attrs import define, field

from splitbrain.configuration.diagnostics import Diagnostic, Place

RULE = "input/limit"
#: The default deadline and the shortest one, in CPU seconds: a busy machine changes no result.
READ_SECONDS, MIN_SECONDS = 30.0, 5.0
BYTES = 1_000_000_000
#: The timer repeats at this interval, because Python ignores an exception in a finaliser.
_REPEAT = 0.1
_STATM = Path("/proc/self/statm")


class LimitExceeded(BaseException):
    """Reading a deployment was stopped. It is no `Exception`, so that no interpreter handles it."""

    def __init__(self, place: Place, problem: str, fix: str) -> None:
        message = f"reading this deployment {problem}, so it was not checked"
        self.diagnostic = Diagnostic(RULE, "error", place, message, fix)
        super().__init__(str(self.diagnostic))


@define
class ReadLimits:
    """The limits of each deployment, and the time that each file has used."""

    seconds: float = READ_SECONDS
    memory: int = BYTES
    _spent: dict[str, float] = field(factory=lambda: defaultdict(float), init=False)
    _current: Place | None = field(default=None, init=False)
    _timed: bool = field(default=False, init=False)

    @classmethod
    def of(cls, time_limit: float | None) -> "ReadLimits":
        """Return the limits for a value of `--time-limit`."""
        return cls(READ_SECONDS if time_limit is None else min(max(time_limit, MIN_SECONDS), 1e6))

    @contextmanager
    def enforced(self) -> Iterator[None]:
        """Apply the limits to each `reading` in the block. Every file starts with its full time."""
        self._spent.clear()
        self._current = None
        self._timed = (
            sys.platform != "win32" and threading.current_thread() is threading.main_thread()
        )
        with ExitStack() as stack:
            stack.callback(_ACTIVE.reset, _ACTIVE.set(self))
            if self._timed:
                previous = signal.signal(signal.SIGPROF, self._expire)
                stack.callback(signal.signal, signal.SIGPROF, previous or signal.SIG_DFL)
                stack.callback(self._set_timer, 0)
            yield

    @contextmanager
    def charge(self, place: Place) -> Iterator[None]:
        """Charge a block to a file, unless it is part of the work on another."""
        if self._current:
            yield
            return
        begun = process_time()
        try:
            with _address_space(self.memory):
                self._current = place
                self._set_timer(max(self.seconds - self._spent[place.file], _REPEAT))
                try:
                    yield
                finally:
                    self._current = None
                    self._set_timer(0)
                    self._spent[place.file] += process_time() - begun
        except MemoryError:
            problem = f"needs more memory than is available (at most {self.memory // 10**6:,} MB)"
            raise LimitExceeded(place, problem, "Check the files that it generates.") from None

    def _set_timer(self, seconds: float) -> None:
        if self._timed:
            signal.setitimer(signal.ITIMER_PROF, seconds, _REPEAT if seconds else 0)

    def _expire(self, *_: object) -> None:
        if self._current:
            problem = f"takes more than {self.seconds:g} CPU seconds"
            fix = "Raise --time-limit, or check the files that it generates."
            raise LimitExceeded(self._current, problem, fix)


_ACTIVE: ContextVar[ReadLimits | None] = ContextVar("limits", default=None)


@contextmanager
def reading(place: Place) -> Iterator[None]:
    """Charge a block to the deployment at `place`. Raises LimitExceeded."""
    limits = _ACTIVE.get()
    with limits.charge(place) if limits else ExitStack():
        yield


@contextmanager
def _address_space(extra: int) -> Iterator[None]:
    """Let the process grow by at most `extra` bytes. Only Linux enforces this."""
    if sys.platform != "linux" or not _STATM.exists():
        yield
        return
    import resource

    soft, hard = resource.getrlimit(resource.RLIMIT_AS)
    wanted = int(_STATM.read_bytes().split()[0]) * os.sysconf("SC_PAGE_SIZE") + extra
    limit = wanted if soft == resource.RLIM_INFINITY else min(wanted, soft)
    try:
        resource.setrlimit(resource.RLIMIT_AS, (limit, hard))
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_AS, (soft, hard))

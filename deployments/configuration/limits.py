"""The time and memory that reading one deployment may take, whatever its format.

`ReadLimits.enforced` covers a whole run. Within it, each piece of work is done in
`with reading(place)`, which charges it to that file. Linux enforces both limits, so they also apply
inside a regular expression or a single allocation. See `splitbrain.host` for other systems.
"""

from collections import defaultdict
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from contextvars import ContextVar
from time import process_time

from attrs import define, field

from splitbrain.configuration.diagnostics import Diagnostic, Place
from splitbrain.host.memory import growth_limit
from splitbrain.host.signals import Timer

RULE = "input/limit"
#: The default deadline and the shortest one, in CPU seconds: a busy machine changes no result.
READ_SECONDS = 30.0
MIN_SECONDS = 5.0
BYTES = 1_000_000_000
#: The timer repeats at this interval, because Python ignores an exception in a finaliser.
_REPEAT = 0.1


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
    _timer: Timer = field(init=False)
    #: The last exception that has ended the work on a deployment, and its place.
    _raised: tuple[Exception, Place] | None = field(default=None, init=False)

    def __attrs_post_init__(self) -> None:
        self._timer = Timer("cpu", self._expire)

    @classmethod
    def of(cls, time_limit: float | None) -> ReadLimits:
        """Return the limits for a value of `--time-limit`."""
        return cls(READ_SECONDS if time_limit is None else min(max(time_limit, MIN_SECONDS), 1e6))

    @contextmanager
    def enforced(self) -> Iterator[None]:
        """Apply the limits to each `reading` in the block. Every file starts with its full time."""
        self._spent.clear()
        self._current = None
        with self._timer, ExitStack() as stack:
            stack.callback(_ACTIVE.reset, _ACTIVE.set(self))
            yield

    @contextmanager
    def charge(self, place: Place) -> Iterator[None]:
        """Charge a block to a file, unless it is part of the work on another."""
        if self._current:
            yield
            return
        begun = process_time()
        try:
            with growth_limit(self.memory):
                self._current = place
                self._timer.start(max(self.seconds - self._spent[place.file], _REPEAT), _REPEAT)
                try:
                    yield
                finally:
                    self._current = None
                    self._timer.stop()
                    self._spent[place.file] += process_time() - begun
        except MemoryError:
            problem = f"needs more memory than is available (at most {self.memory // 10**6:,} MB)"
            raise LimitExceeded(place, problem, "Check the files that it generates.") from None
        except Exception as error:
            self._raised = error, place
            raise

    def place_of(self, error: Exception) -> Place | None:
        """Return the deployment whose reading has raised an exception, if it was only one."""
        return self._raised[1] if self._raised and self._raised[0] is error else None

    def _expire(self, *_: object) -> None:
        if self._current:
            problem = f"takes more than {self.seconds:g} CPU seconds"
            fix = "Raise the limit with `audit --time-limit`, or check the files that it generates."
            raise LimitExceeded(self._current, problem, fix)


_ACTIVE: ContextVar[ReadLimits | None] = ContextVar("limits", default=None)


@contextmanager
def reading(place: Place) -> Iterator[None]:
    """Charge a block to the deployment at `place`. Raises LimitExceeded."""
    limits = _ACTIVE.get()
    with limits.charge(place) if limits else ExitStack():
        yield

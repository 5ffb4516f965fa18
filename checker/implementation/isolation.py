"""Gives Python code under test its own clock and random numbers, and refuses threads.

While a node runs, the functions of `time` and `random` are replaced in every module that has imported
them. Outside the node's thread, a replacement calls the real function.
"""

import random
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import lru_cache, partial
from types import ModuleType
from typing import Any, NamedTuple

#: The time at which every clock starts.
START_SECONDS = 1_000_000.0


class Clock:
    """The clock of one node. It stands still unless it is advanced, and is part of the node's state."""

    def __init__(self) -> None:
        self.now = START_SECONDS

    def advance(self, seconds: float) -> None:
        """Move the clock forward, usually past a deadline."""
        if seconds < 0:
            raise ValueError(f"a clock cannot advance by {seconds} seconds")
        # Without rounding, the order of the additions would make different states.
        self.now = round(self.now + seconds, 9)


class Isolation:
    """The fake clock and random number generator of one node. Both survive its crashes."""

    def __init__(self, seed: int, varies_draws: bool = False) -> None:
        """varies_draws: whether the generator continues, instead of restarting at each event."""
        self.clock = Clock()
        #: Whether the code has used a function of `random`.
        self.has_drawn = False
        #: Whether the code has tried to start a thread, even if it caught the resulting error.
        self.has_started_thread = False
        self._seed = seed
        self._varies_draws = varies_draws
        # Seeding is slow and most events draw nothing, so the generator is created on first use.
        self._generator: random.Random | None = None

    def next_event(self) -> None:
        """Prepare for the node's next input."""
        if not self._varies_draws:
            self._generator = None

    def generator(self) -> random.Random:
        """The generator behind the functions of `random`."""
        if self._generator is None:
            self.has_drawn = True
            self._generator = random.Random(self._seed)
        return self._generator

    def state(self) -> tuple[Any, ...]:
        """Everything here that later events depend on. It belongs in the node's state key."""
        if self._varies_draws and self._generator is not None:
            return self.clock.now, repr(self._generator.getstate())
        return (self.clock.now,)

    @contextmanager
    def observing(self) -> Iterator[None]:
        """A block whose draws do not affect later events.

        A walk calls views and guards after every input, but a replay only after the last one.
        """
        generator = self._generator
        if self._varies_draws:
            self._generator = None
        try:
            yield
        finally:
            self._generator = generator

    @contextmanager
    def active(self) -> Iterator[None]:
        """Apply the replacements to this thread."""
        bindings = _current_bindings()
        for namespace, name, real in bindings:
            namespace[name] = _REPLACEMENTS[id(real)]
        _current.isolation = self
        threading.Thread.start = _start_thread  # type: ignore[method-assign,assignment]
        try:
            yield
        finally:
            threading.Thread.start = _real_start_thread  # type: ignore[method-assign]
            _current.isolation = None
            for namespace, name, real in bindings:
                namespace[name] = real


class _Current(threading.local):
    """The isolation of the node that this thread is running, if any."""

    isolation: Isolation | None = None


_current = _Current()
_real_start_thread = threading.Thread.start


def _start_thread(thread: threading.Thread) -> None:
    if _current.isolation is None:
        return _real_start_thread(thread)
    _current.isolation.has_started_thread = True
    raise RuntimeError("splitbrain does not explore threads")


class _Fake(NamedTuple):
    """A function of the standard library, and its substitute, which takes the `Isolation` first."""

    real: Callable[..., Any]
    substitute: Callable[..., Any]


def _now_seconds(isolation: Isolation, *clock_id: int) -> float:
    return isolation.clock.now


def _now_nanoseconds(isolation: Isolation, *clock_id: int) -> int:
    return round(isolation.clock.now * 1e9)


def _sleep(isolation: Isolation, seconds: float) -> None:
    isolation.clock.advance(seconds)


def _draw(method: str, isolation: Isolation, /, *args: Any, **keywords: Any) -> Any:
    return getattr(isolation.generator(), method)(*args, **keywords)


def _fakes() -> Iterator[_Fake]:
    for name in ("time", "monotonic", "perf_counter", "clock_gettime"):
        # Windows has no clock_gettime.
        if hasattr(time, name):
            yield _Fake(getattr(time, name), _now_seconds)
            yield _Fake(getattr(time, f"{name}_ns"), _now_nanoseconds)
    yield _Fake(time.sleep, _sleep)
    for name in random.__all__:
        member = getattr(random, name)
        if not isinstance(member, type):
            yield _Fake(member, partial(_draw, name))


class _Replacement:
    """Stands in for one real function. The code may keep it, and call it outside a node."""

    def __init__(self, index: int) -> None:
        # A state key reads all attributes. With a reference to the real function, it would include
        # the state of the global generator.
        self._index = index

    def __getattr__(self, name: str) -> Any:
        if name not in ("__name__", "__qualname__", "__self__"):
            raise AttributeError(name)
        return getattr(_FAKES[self._index].real, name)

    def __call__(self, *args: Any, **keywords: Any) -> Any:
        fake = _FAKES[self._index]
        isolation = _current.isolation
        if isolation is None:
            return fake.real(*args, **keywords)
        return fake.substitute(isolation, *args, **keywords)


_FAKES = list(_fakes())
#: The replacement of each real function, by the `id()` of that function.
_REPLACEMENTS = {id(fake.real): _Replacement(index) for index, fake in enumerate(_FAKES)}


class _Binding(NamedTuple):
    """A global variable that holds a real function, as after `from time import monotonic`."""

    namespace: dict[str, Any]
    name: str
    real: Callable[..., Any]


def _current_bindings() -> list[_Binding]:
    newest_module = next(reversed(sys.modules.values()))
    bindings = _find_bindings(len(sys.modules), id(newest_module))
    # A variable may have been assigned since the search, for example by a mock.
    return [each for each in bindings if each.namespace.get(each.name) is each.real]


@lru_cache(maxsize=1)
def _find_bindings(module_count: int, newest_module_id: int) -> list[_Binding]:
    """Search all modules. The arguments are only the cache key, which changes with each import."""
    skipped = {*sys.stdlib_module_names, "splitbrain"} - {"time", "random", "sched"}
    bindings = []
    for module_name, module in list(sys.modules.items()):
        package = module_name.partition(".")[0]
        if package in skipped or type(module) is not ModuleType:
            continue
        namespace = vars(module)
        for name, value in list(namespace.items()):
            if id(value) in _REPLACEMENTS:
                bindings.append(_Binding(namespace, name, value))
    return bindings

"""Gives Python code under test its own clock and random numbers, and refuses threads.

While a node runs, the functions of `time` and `random` are replaced in every module that has imported
them. Outside the node's thread, a replacement calls the real function. `splitbrain.locks` passes its
further substitutes to the same `Patches`.
"""

import inspect
import random
import sys
import threading
import time
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import contextmanager
from functools import partial
from types import ClassMethodDescriptorType, FunctionType, ModuleType
from typing import Any, NamedTuple

from splitbrain.host.methods import set_method
from splitbrain.host.undo import hold, on_exit, set_attribute

#: The time at which every clock starts.
START_SECONDS = 1_000_000.0


class Clock:
    """The clock of one node. It stands still unless it is advanced, and is part of the node's state."""

    def __init__(self) -> None:
        self.now = START_SECONDS

    def advance(self, seconds: float) -> None:
        """Move the clock forward, usually past a deadline.

        Args:
            seconds: The duration, which must not be negative.
        """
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

    def wall_seconds(self) -> float:
        """The result of `time.time`."""
        return self.clock.now

    def monotonic_seconds(self) -> float:
        """The result of `time.monotonic`."""
        return self.clock.now

    def sleep(self, seconds: float) -> None:
        """The effect of `time.sleep`."""
        self.clock.advance(seconds)

    def activate(self) -> None:
        """Apply the replacements to this thread, until the enclosing `UndoScope` ends."""
        _NODE_PATCHES.apply()
        set_current(self)


class _Current(threading.local):
    """The isolation of the node that this thread is running, if any."""

    isolation: Isolation | None = None


_current = _Current()


def current() -> Isolation | None:
    """The isolation whose substitutes this thread uses, if any."""
    return _current.isolation


def set_current(isolation: Isolation | None) -> None:
    """Choose the isolation that the substitutes receive, until the enclosing `UndoScope` ends."""
    set_attribute(_current, "isolation", isolation)


def _refuse_thread(isolation: Isolation, thread: threading.Thread) -> None:
    isolation.has_started_thread = True
    raise RuntimeError("splitbrain does not explore threads")


class _Fake(NamedTuple):
    """A function of the standard library, and its substitute, which takes the `Isolation` first."""

    real: Callable[..., Any]
    substitute: Callable[..., Any]


def _now_seconds(function: str, isolation: Isolation, clock_id: int | None = None) -> float:
    if function == "time" or (clock_id is not None and clock_id == time.CLOCK_REALTIME):
        return isolation.wall_seconds()
    return isolation.monotonic_seconds()


def _now_nanoseconds(function: str, isolation: Isolation, *clock_id: int) -> int:
    return round(_now_seconds(function, isolation, *clock_id) * 1e9)


def _sleep(isolation: Isolation, seconds: float) -> None:
    isolation.sleep(seconds)


def _draw(method: str, isolation: Isolation, /, *args: Any, **keywords: Any) -> Any:
    return getattr(isolation.generator(), method)(*args, **keywords)


def _fakes() -> Iterator[_Fake]:
    for name in ("time", "monotonic", "perf_counter", "clock_gettime"):
        # Windows has no clock_gettime.
        if hasattr(time, name):
            yield _Fake(getattr(time, name), partial(_now_seconds, name))
            yield _Fake(getattr(time, f"{name}_ns"), partial(_now_nanoseconds, name))
    yield _Fake(time.sleep, _sleep)
    for name in random.__all__:
        member = getattr(random, name)
        if not isinstance(member, type):
            yield _Fake(member, partial(_draw, name))


class _Replacement:
    """Stands in for one real function or class. The code may keep it, and call it outside a node."""

    def __init__(self, index: int) -> None:
        # A state key reads all attributes. With a reference to the real function, it would include
        # the state of the global generator.
        self._index = index

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_") and name not in ("__name__", "__qualname__", "__self__"):
            raise AttributeError(name)
        return getattr(_FAKES[self._index].real, name)

    # Annotations use these three, as in `socket.socket | None`.

    def __or__(self, other: Any) -> Any:
        return _FAKES[self._index].real | other

    def __ror__(self, other: Any) -> Any:
        return other | _FAKES[self._index].real

    def __getitem__(self, parameters: object) -> _Replacement:
        return self

    # `__getitem__` alone would make it an endless sequence.
    __iter__ = None

    def __instancecheck__(self, instance: object) -> bool:
        return isinstance(
            instance, tuple(each for each in _FAKES[self._index] if type(each) is type)
        )

    def __mro_entries__(self, bases: object) -> tuple[Any, ...]:
        return (_FAKES[self._index].real,)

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


class _Attribute(NamedTuple):
    """An attribute of a class or function, with its own value and the one with replacements."""

    owner: Any
    name: str
    real: Any
    replaced: Any


class Patches:
    """The replacements for `time` and `random`, and further ones.

    Every substitute takes the current `Isolation`, and then the arguments of the real function.
    """

    def __init__(
        self,
        functions: Callable[[], Mapping[Any, Callable[..., Any]]],
        methods: Callable[[], Mapping[tuple[type, str], Callable[..., Any]]],
        standard_modules: Collection[str] = (),
        covers_definitions: bool = False,
    ) -> None:
        """
        Args:
            functions: Returns the substitute of each function, and is called again after an import.
            methods: Likewise, for each class and method name.
            standard_modules: The further parts of the standard library in which functions are
                replaced.
            covers_definitions: Also replace clocks in default arguments and class attributes.
        """
        self._covers_definitions = covers_definitions
        #: The size of each module's namespace when it was searched, and the clocks that it has saved.
        self._definitions: dict[ModuleType, tuple[int, list[_Attribute]]] = {}
        self._attributes: list[_Attribute] = []
        self._functions = functions
        self._method_substitutes = methods
        self._methods: dict[tuple[type, str], Any] = {}
        patched = {"time", "random", "sched", *standard_modules}
        self._skipped = {*sys.stdlib_module_names, "splitbrain"} - patched
        self._replacements = dict(_REPLACEMENTS)
        self._bindings: list[_Binding] = []
        #: The number of modules and the id of the newest, when the bindings were found.
        self._modules_key = (0, 0)
        self._replaced_bindings: list[_Binding] = []
        self._replaced_methods: list[tuple[type, str, Any]] = []
        # The patches are global, so only one thread at a time may apply them.
        self._lock = threading.RLock()

    def apply(self) -> None:
        """Use the replacements until the enclosing `UndoScope` ends."""
        hold(self._lock)
        on_exit(self._undo)
        self._apply()

    def suspend(self) -> None:
        """After `apply`, use the real functions until the enclosing `UndoScope` ends."""
        on_exit(self._apply_again)
        self._undo()

    def _apply_again(self) -> None:
        # A replacement that an interruption has left must not be saved as the real method.
        self._undo()
        self._apply()

    def _apply(self) -> None:
        modules_key = (len(sys.modules), id(next(reversed(sys.modules.values()))))
        if modules_key != self._modules_key:
            self._search_modules()
            self._modules_key = modules_key
        for binding in self._bindings:
            namespace, name, real = binding
            # A variable may have been assigned since the search, for example by a mock.
            if namespace.get(name) is real:
                self._replaced_bindings.append(binding)
                namespace[name] = self._replacements[id(real)]
        for (owner, name), method in self._methods.items():
            self._replaced_methods.append((owner, name, vars(owner).get(name)))
            set_method(owner, name, method)
        for attribute in self._attributes:
            setattr(attribute.owner, attribute.name, attribute.replaced)

    def _undo(self) -> None:
        for namespace, name, real in self._replaced_bindings:
            namespace[name] = real
        self._replaced_bindings.clear()
        for attribute in self._attributes:
            setattr(attribute.owner, attribute.name, attribute.real)
        for owner, name, method in self._replaced_methods:
            set_method(owner, name, method)
        self._replaced_methods.clear()

    def _search_modules(self) -> None:
        for real, substitute in self._functions().items():
            if id(real) not in self._replacements:
                _FAKES.append(_Fake(real, substitute))
                self._replacements[id(real)] = _Replacement(len(_FAKES) - 1)
        for (owner, name), substitute in self._method_substitutes().items():
            if (owner, name) not in self._methods:
                self._methods[owner, name] = _replacement_method(owner, name, substitute)
        self._bindings = []
        self._attributes = []
        for module_name, module in list(sys.modules.items()):
            package = module_name.partition(".")[0]
            if package in self._skipped or type(module) is not ModuleType:
                continue
            namespace = vars(module)
            for name, value in list(namespace.items()):
                if id(value) in self._replacements:
                    self._bindings.append(_Binding(namespace, name, value))
            if self._covers_definitions:
                size, attributes = self._definitions.get(module, (0, []))
                if size != len(namespace):
                    attributes = list(_saved_clocks(module))
                    self._definitions[module] = (len(namespace), attributes)
                self._attributes += attributes


def _saved_clocks(module: ModuleType) -> Iterator[_Attribute]:
    """The attributes of a module's classes and functions that hold a function of `time` or `random`."""
    members = list(vars(module).values())
    for cls in [each for each in members if issubclass(type(each), type)]:
        if vars(cls).get("__module__") != module.__name__:
            continue
        for name, value in vars(cls).items():
            member = value.__func__ if type(value) in (staticmethod, classmethod) else value
            members.append(member)
            if id(member) in _REPLACEMENTS:
                yield _Attribute(cls, name, value, _replaced(member))
    for function in members:
        if type(function) is not FunctionType:
            continue
        defaults = function.__defaults__ or ()
        if any(id(value) in _REPLACEMENTS for value in defaults):
            yield _Attribute(function, "__defaults__", defaults, tuple(map(_replaced, defaults)))
        keywords = function.__kwdefaults__ or {}
        if any(id(value) in _REPLACEMENTS for value in keywords.values()):
            replaced = {name: _replaced(value) for name, value in keywords.items()}
            yield _Attribute(function, "__kwdefaults__", keywords, replaced)


def _replaced(value: object) -> object:
    return _REPLACEMENTS.get(id(value), value)


def _replacement_method(owner: type, name: str, substitute: Callable[..., Any]) -> Any:
    real = inspect.getattr_static(owner, name)
    is_class_method = isinstance(real, ClassMethodDescriptorType | classmethod)
    if isinstance(real, classmethod):
        real = real.__func__

    def method(*args: Any, **keywords: Any) -> Any:
        isolation = _current.isolation
        if isolation is None:
            return real(*args, **keywords)
        return substitute(isolation, *args, **keywords)

    return classmethod(method) if is_class_method else method


_NODE_PATCHES = Patches(dict, lambda: {(threading.Thread, "start"): _refuse_thread})

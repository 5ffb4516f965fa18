"""Replaces the sets in a repeated call by stand-ins, which iterate in the `Order` of that call.

Rewritten code passes the value of each expression through `watched` or `constant`. Built-in code is not
rewritten, but it gets its sets from such values, and returns them in such values or in an iterator.
"""

import sys
from collections import deque
from collections.abc import Callable, Collection, Iterable, Iterator
from contextlib import suppress
from contextvars import ContextVar
from copy import copy
from enum import Enum
from functools import partial, wraps
from operator import is_
from types import GeneratorType, MappingProxyType, MethodType
from typing import Any

from splitbrain.checks.watch.caches import CACHE, Caches, cached_properties
from splitbrain.checks.watch.orders import Order
from splitbrain.host.undo import on_exit
from splitbrain.search.memo import Memo
from splitbrain.spec.frozen_dict import FrozenDict
from splitbrain.spec.ownership import BY_LOCATION, Owner
from splitbrain.spec.values import Id, value_type

#: The most values whose copies are kept from one call to the next.
MAX_COPIES = 200_000
#: Built-in code reads their parts.
_COLLECTIONS = (set, list, deque, MappingProxyType, partial)

#: What replaces the instances of a class. None leaves them as they are.
type Replacer = Callable[[Any], Any] | None


class Inactive:
    """Replaces nothing. Another thread may run rewritten code, and a closure may outlive the calls."""

    def __init__(self) -> None:
        #: For `watched` and for `constant`.
        self.replacers = Memo[type, Replacer](lambda cls: None)
        self.copiers = self.replacers

    @property
    def order(self) -> Order | None:
        return None


INACTIVE = Inactive()
STAND_INS: ContextVar[Inactive] = ContextVar("stand_ins", default=INACTIVE)


def watched(value: Any) -> Any:
    """The stand-in of a value that the call has computed, and whose parts have passed here before."""
    replace = STAND_INS.get().replacers[type(value)]
    return value if replace is None else replace(value)


def constant(value: Any) -> Any:
    """The stand-in of a value that may be older than the call."""
    replace = STAND_INS.get().copiers[type(value)]
    return value if replace is None else replace(value)


class StandIns(Inactive):
    """Makes the stand-ins, until the enclosing undo scope ends."""

    def __init__(self, value_classes: Collection[type], caches: Caches) -> None:
        self.replacers = Memo[type, Replacer](self._replacer)
        self.copiers = Memo[type, Replacer](self._copier)
        self._value_classes = {*value_classes, FrozenDict}
        #: By `id()`: a value, which keeps that id in use, and its copy.
        self._copies: dict[int, tuple[Any, Any]] = {}
        self._sets: dict[int, tuple[Any, Any]] = {}
        self._caches = caches
        self._patched: list[tuple[type, str]] = []
        #: Each collection that has got a stand-in, with the key, the old value and the new one.
        self._replaced: list[tuple[Any, Any, Any, Any]] = []
        on_exit(self._restore)

    @property
    def order(self) -> Order | None:
        return self._caches.order

    def _restore(self) -> None:
        for collection, key, old, new in reversed(self._replaced):
            with suppress(LookupError):
                if collection[key] is new:
                    collection[key] = old
        for cls, name in self._patched:
            if name in vars(cls):
                delattr(cls, name)

    def release_values(self) -> None:
        """Between two calls, free the values of earlier ones."""
        self._sets.clear()
        if len(self._copies) > MAX_COPIES:
            self._copies.clear()

    def _replacer(self, cls: type) -> Replacer:
        if cls in _STAND_IN_CLASSES:
            return self._set
        if cls is type:
            return self._class
        if cls is CACHE:
            return lambda cached: _returning(constant, self._caches.bypassing(cached))
        if cls is MethodType:
            return self._method
        is_built_in = cls.__module__ in ("builtins", "itertools")
        if is_built_in and issubclass(cls, Iterator) and cls is not GeneratorType:
            return partial(_Items, watched)
        self._examine_class(cls)
        is_object = cls.__dictoffset__ and not issubclass(cls, type)
        is_library = Owner.LIBRARY in (BY_LOCATION.owner(str(x.__module__)) for x in cls.__mro__)
        if is_object and is_library:
            return lambda value: self._with_stand_ins(self._caches.meet(value))
        return self._caches.meet if cached_properties(cls) else None

    def _with_stand_ins(self, instance: Any) -> Any:
        """The compiled code of a library may keep a set in an object, and read it from there."""
        attributes = object.__getattribute__(instance, "__dict__")
        self._replace_in(
            attributes, [x for x in attributes if type(attributes[x]) in _STAND_IN_CLASSES]
        )
        return instance

    def _replace_in(self, collection: Any, keys: Iterable[Any]) -> None:
        """A mutable collection is not copied, because the code may change it under another name."""
        for key in keys:
            old = collection[key]
            if (new := self._part(old)) is not old:
                self._replaced.append((collection, key, old, new))
                collection[key] = new

    def _method(self, method: MethodType) -> Any:
        if type(method.__func__) is CACHE:
            return MethodType(watched(method.__func__), method.__self__)
        return method

    def _class(self, cls: type) -> type:
        self.replacers[cls]  # Its class methods may have caches.
        return _STAND_IN_CLASSES.get(cls, cls)  # type: ignore[no-any-return]

    def _set(self, plain: Any) -> Any:
        """A set has one stand-in, so `is` and mutation keep their meaning."""
        if id(plain) not in self._sets:
            self._sets[id(plain)] = plain, _STAND_IN_CLASSES[type(plain)](plain)
        stand_in = self._sets[id(plain)][1]
        if type(plain) is set:
            stand_in.original = plain
            _assign(stand_in, plain)
        return stand_in

    def _examine_class(self, cls: Any) -> None:
        """Let a subclass of a set follow the order, and find the caches that run without a name."""
        for plain in _STAND_IN_CLASSES:
            for name in ("__iter__", "pop"):
                if getattr(cls, name, None) is getattr(plain, name, ...):
                    self._patched.append((cls, name))
                    setattr(cls, name, getattr(_STAND_IN_CLASSES[plain], name))
        for base in cls.__mro__:
            self._caches.suspect(vars(base).values())

    def _copier(self, cls: type) -> Replacer:
        replace = self.replacers[cls]
        is_value = cls in self._value_classes or issubclass(cls, tuple) or cls is frozenset
        is_atom = issubclass(cls, Id | str | int | Enum)
        if (is_value and not is_atom) or cls in _COLLECTIONS or issubclass(cls, dict):
            return (lambda value: watched(self._copied(value))) if replace else self._copied
        return None if issubclass(cls, Iterator) else replace

    def _copied(self, value: Any) -> Any:
        """An equal value in which no plain set has an order. It shares all other parts."""
        known = self._copies.get(id(value))
        if known is None:
            # A list may contain itself.
            self._copies[id(value)] = value, value
            made = self._copy(value)
            if type(value) is set and made is value:
                del self._copies[id(value)]
                return self._set(value)
            self._copies[id(made)] = made, made
            known = self._copies[id(value)] = value, made
        return known[1]

    def _part(self, value: Any) -> Any:
        """Unlike an expression, a part may stay a plain set if it has no order."""
        return self._copied(value) if type(value) is frozenset else constant(value)

    def _copy(self, value: Any) -> Any:
        cls: Any = type(value)
        if cls in _STAND_IN_CLASSES:
            members = [*map(self._part, value)]
            is_kept = (cls is set or len(members) < 2) and all(map(is_, members, value))
            return value if is_kept else _STAND_IN_CLASSES[cls](members)
        if issubclass(cls, dict):
            if "__name__" in value:
                return value  # The whole process shares the variables of a module.
            self._replace_in(value, [*value])
            keys = [*map(self._part, value)]
            return value if all(map(is_, keys, value)) else _with_keys(value, keys)
        if cls in (list, deque):
            self._replace_in(value, range(len(value)))
            return value
        if cls is MappingProxyType:
            return self._rebuilt(
                value, [*value.items()], lambda items: MappingProxyType(dict(items))
            )
        if cls is partial:
            parts: list[Any] = [value.func, *value.args]
            return self._rebuilt(value, parts, lambda x: partial(x[0], *x[1:], **value.keywords))
        _, parts_of, build = value_type(cls)
        return self._rebuilt(value, [*parts_of(value)], build) if parts_of else value

    def _rebuilt(self, value: Any, parts: list[Any], build: Callable[[list[Any]], Any]) -> Any:
        copies = [*map(self._part, parts)]
        return value if all(map(is_, copies, parts)) else build(copies)


def _with_keys(mapping: Any, keys: list[Any]) -> Any:
    other = copy(mapping)
    other.clear()
    for key, value in zip(keys, mapping.values(), strict=True):
        other[key] = value
    return other


def _returning(replace: Callable[[Any], Any], function: Any) -> Callable[..., Any]:
    return wraps(function)(lambda *args, **keywords: replace(function(*args, **keywords)))


class _Items(map):  # type: ignore[type-arg]
    """The items of a built-in iterator, which may be sets that built-in code has made."""


class _StandInClass(type):
    """Makes a stand-in's class accept all that the plain class accepts."""

    def __instancecheck__(cls, value: Any) -> bool:
        return cls.__subclasscheck__(type(value))

    def __subclasscheck__(cls, other: type) -> bool:
        return type.__subclasscheck__(vars(cls).get("stands_for", cls), other)


def _iterate(self: Any) -> Iterator[Any]:
    plain: Any = set if isinstance(self, set) else frozenset
    members = [*plain.__iter__(self)]
    order = STAND_INS.get().order
    if order is None or len(members) < 2:
        return iter(members)
    reader = sys._getframe(1)
    # Interning and comparing values does not depend on the order.
    if reader.f_globals.get("__name__") == Id.__module__:
        return iter(members)
    order.readers.add((reader.f_code.co_name, reader.f_lasti))
    return iter(order.arranged(members))


class _FrozenSet(frozenset[Any], metaclass=_StandInClass):
    __slots__ = ()
    stands_for = frozenset
    __class__ = property(lambda self: frozenset)
    __iter__ = _iterate

    def __repr__(self) -> str:
        return f"frozenset({{{', '.join(map(repr, self))}}})" if self else "frozenset()"


class _Set(set[Any], metaclass=_StandInClass):
    stands_for = set
    __class__ = property(lambda self: set)
    __iter__ = _iterate
    #: The plain set that other code may hold, and that gets every change.
    original: set[Any] | None = None

    def __repr__(self) -> str:
        return f"{{{', '.join(map(repr, self))}}}" if self else "set()"

    def __reduce__(self) -> tuple[Any, ...]:
        # A copy must not write to the original.
        return type(self), ([*set.__iter__(self)],)

    def pop(self) -> Any:
        for member in self:
            self.remove(member)
            return member
        return set.pop(self)


def _assign(target: set[Any], source: set[Any]) -> None:
    if target != source:
        set.clear(target)
        set.update(target, source)


def _closed(method: Callable[..., Any]) -> Callable[..., Any]:
    """A method of a set that returns stand-ins, and passes each change on to the original."""

    @wraps(method)
    def call(self: Any, *arguments: Any) -> Any:
        result = method(self, *arguments)
        if (original := getattr(self, "original", None)) is not None:
            _assign(original, self)
        return watched(result)

    return call


_STAND_IN_CLASSES: dict[Any, Any] = {frozenset: _FrozenSet, set: _Set}
for _plain, _cls in _STAND_IN_CLASSES.items():
    _cls.__name__ = _plain.__name__
    for _name in vars(_plain).keys() - {*vars(_cls), *dir(Collection)}:
        setattr(_cls, _name, _closed(getattr(_plain, _name)))

"""Digests of Python objects, including everything that they refer to. They serve as state keys.

A pickle would not do: it omits what `__getstate__` hides, fails on closures, and depends on the order
of sets.
"""

import copyreg
import logging
import re
import threading
import weakref
from collections import deque
from collections.abc import Callable, Collection, Iterable
from enum import Enum
from functools import cache
from hashlib import blake2b
from types import BuiltinFunctionType, CellType, FunctionType, MethodType, ModuleType
from typing import Any, NamedTuple

_ATOMS = frozenset({type(None), bool, int, float, complex, str, bytes})
_LOCKS = (type(threading.Lock()), type(threading.RLock()))
#: Py_TPFLAGS_HEAPTYPE, which every class that is written in Python has.
_HEAP_TYPE = 1 << 9


class OpaqueError(Exception):
    """An object whose state cannot be read.

    Attributes:
        path: The attributes that lead to it, innermost first.
    """

    def __init__(self, cls: type) -> None:
        self.cls = cls
        self.path: list[str] = []


class Fingerprint:
    """Writes objects as a list of tokens, in which equal states are equal.

    The order of a dictionary is state, and so is which mutable objects are identical. The order of a
    set is not. Classes and modules count by name: their variables are not read.
    """

    def __init__(self, ignore: Collection[str] = (), outside: Iterable[Any] = ()) -> None:
        """
        Args:
            ignore: Names of attributes to skip.
            outside: Objects whose content is not state.
        """
        self._ignore = frozenset(ignore)
        self.tokens: list[Any] = []
        #: The number of each object by its `id()`. It is kept alive, so that the id stays its own.
        self._seen = {id(value): (number, value) for number, value in enumerate(outside)}

    def digest(self, value: Any) -> str:
        """The digest of this value and all earlier ones. Raises OpaqueError."""
        self._add(value)
        return blake2b(ascii(self.tokens).encode(), digest_size=16).hexdigest()

    def _add(self, value: Any) -> None:
        cls: Any = type(value)
        if cls in _ATOMS:
            self.tokens.append(value)
            return
        if id(value) in self._seen:
            number, _ = self._seen[id(value)]
            self.tokens.append(("same as", number))
            return
        encoding = _encoding(cls)
        self.tokens.append(encoding.tag)
        # The object is registered before its content is written, which ends cycles.
        self._seen[id(value)] = (len(self._seen), value)
        seen_count = len(self._seen)
        encoding.write(self, value)
        if encoding.is_value:
            # Whether two equal values are one object makes no difference, so this one is forgotten.
            entry = self._seen.pop(id(value))
            if len(self._seen) >= seen_count:
                # Objects inside it have later numbers. A placeholder keeps those from being reused.
                self._seen[-seen_count] = entry

    def _items(self, items: Collection[Any]) -> None:
        self.tokens.append(len(items))
        for item in items:
            # Most items are atoms, for which a call would be most of the cost.
            if type(item) in _ATOMS:
                self.tokens.append(item)
            else:
                self._add(item)

    def _pairs(self, pairs: dict[Any, Any]) -> None:
        self._items([*pairs, *pairs.values(), getattr(pairs, "default_factory", None)])

    def _members(self, members: Collection[Any]) -> None:
        """Write each member of a set on its own, so that none depends on the order of iteration."""
        outer_tokens = self.tokens
        outer_seen = self._seen
        member_texts = []
        for member in members:
            self.tokens = []
            if type(member) not in _ATOMS:
                self._seen = dict(outer_seen)
            self._add(member)
            member_texts.append(ascii(self.tokens))
        self.tokens = outer_tokens
        self._seen = outer_seen
        self.tokens.append(sorted(member_texts))

    def _attributes(self, value: Any) -> None:
        found = getattr(value, "__dict__", {})
        if slots := slot_names(value.__class__):
            found = found | {name: getattr(value, name) for name in slots if hasattr(value, name)}
        names, tag = _state_attributes(tuple(found), self._ignore)
        tokens = self.tokens
        tokens.append(tag)
        for name in names:
            attribute = found[name]
            if type(attribute) in _ATOMS:
                tokens.append(attribute)
                continue
            try:
                self._add(attribute)
            except OpaqueError as error:
                error.path.append(name)
                raise

    def _function(self, function: FunctionType) -> None:
        code = function.__code__
        self.tokens.append((code.co_filename, code.co_qualname, code.co_firstlineno, hash(code)))
        self._items([function.__closure__, function.__defaults__, function.__kwdefaults__])

    def _cell(self, cell: CellType) -> None:
        try:
            content = [cell.cell_contents]
        except ValueError:
            content = []
        self._items(content)

    def _reduced(self, value: Any) -> None:
        """An instance of a class written in C, as pickle would store it."""
        try:
            reduce = copyreg.dispatch_table.get(type(value))
            parts = reduce(value) if reduce else value.__reduce_ex__(4)
        except Exception as error:
            raise OpaqueError(type(value)) from error
        if isinstance(parts, str):
            parts = (parts,)
        # The constructor, its arguments and the state are followed by iterators of items and pairs.
        contents = [list(iterator or ()) for iterator in parts[3:5]]
        self._items([*parts[:3], *contents])


Writer = Callable[[Fingerprint, Any], None]
#: The parts that represent an object of each class, instead of its attributes.
_PARTS: tuple[tuple[Any, Callable[[Any], list[Any]]], ...] = (
    (type, lambda cls: [cls.__module__, cls.__qualname__]),
    (ModuleType, lambda module: [module.__name__]),
    (Enum, lambda member: [member._name_ or member._value_]),
    (MethodType, lambda method: [method.__func__, method.__self__]),
    (BuiltinFunctionType, lambda function: [function.__qualname__, function.__self__]),
    (weakref.ref, lambda reference: [reference()]),
    (logging.Logger, lambda logger: [logger.name]),
    (_LOCKS, lambda lock: [repr(lock).split()[0]]),
)
#: How to write the content of each built-in class.
_CONTENTS: dict[type, Writer] = {
    tuple: Fingerprint._items,
    list: Fingerprint._items,
    bytearray: Fingerprint._items,
    deque: lambda self, items: self._items([items.maxlen, *items]),
    set: Fingerprint._members,
    frozenset: Fingerprint._members,
    FunctionType: Fingerprint._function,
    CellType: Fingerprint._cell,
}


class _Encoding(NamedTuple):
    """How the instances of one class are written."""

    #: The token that names the class.
    tag: tuple[str]
    write: Writer
    #: Whether the identity of an instance is irrelevant, as that of a tuple is.
    is_value: bool


@cache
def _encoding(cls: Any) -> _Encoding:
    tag = (f"{cls.__module__}.{cls.__qualname__}",)
    for special_class, parts_of in _PARTS:
        if issubclass(cls, special_class):
            return _Encoding(tag, _parts_writer(parts_of), is_value=cls not in _LOCKS)
    hashes_by_content = cls.__hash__ not in (None, object.__hash__)
    return _Encoding(tag, _instance_writer(cls), is_value=hashes_by_content)


def _parts_writer(parts_of: Callable[[Any], list[Any]]) -> Writer:
    return lambda self, value: self._items(parts_of(value))


def _instance_writer(cls: type) -> Writer:
    """An instance consists of the content of its built-in base class, and of its attributes."""
    native_base = next(filter(_is_native, cls.__mro__))
    if native_base is object:
        return Fingerprint._attributes
    known_content = Fingerprint._pairs if issubclass(cls, dict) else _CONTENTS.get(native_base)
    has_attributes = cls.__dictoffset__ or slot_names(cls)
    if known_content and not has_attributes:
        return known_content
    write_content = known_content or Fingerprint._reduced

    def write(self: Fingerprint, value: Any) -> None:
        write_content(self, value)
        self._attributes(value)

    return write


def _is_native(cls: type) -> bool:
    """Whether a class is written in C, and so may have state that is not an attribute."""
    constructor = vars(cls).get("__new__")
    return not cls.__flags__ & _HEAP_TYPE or isinstance(constructor, BuiltinFunctionType)


@cache
def slot_names(cls: type) -> list[str]:
    """The attributes that the `__slots__` of a class and its bases declare."""
    return copyreg._slotnames(cls)  # type: ignore[attr-defined,no-any-return]


@cache
def _state_attributes(
    names: tuple[str, ...], ignore: frozenset[str]
) -> tuple[list[str], tuple[str]]:
    """The sorted names of the attributes that are state, and one token for all these names."""
    kept = []
    for name in sorted(names):
        # Python stores the private attribute `__x` as `_Class__x`.
        name_in_source = re.sub(r"^_[^_]\w*?__", "__", name)
        if name not in ignore and name_in_source not in ignore:
            kept.append(name)
    digest = blake2b(ascii(kept).encode(), digest_size=8).hexdigest()
    return kept, (digest,)

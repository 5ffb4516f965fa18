"""What the fields of a model hold, and which texts it knows. It is read only for a suspicious site."""

import ast
import linecache
import re
import sys
from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from enum import Enum
from functools import cached_property
from types import NoneType
from typing import Any, Literal, TypeVar, get_args, get_origin, get_type_hints

import attrs

from splitbrain.search.sources import model_files
from splitbrain.semantics.system import System
from splitbrain.spec.frozen_dict import FrozenDict
from splitbrain.spec.properties import Property
from splitbrain.spec.values import Id, is_record, value_type

#: The levels of an annotation that are read. An alias may refer to itself.
_ANNOTATION_DEPTH = 8


class KnownValues:
    """The states, messages and views of some systems of one model, and the code of that model."""

    def __init__(self, systems: Sequence[System], properties: Sequence[Property]) -> None:
        self._systems = systems
        self._properties = properties
        #: Whether every text in a state comes from the Python code of the model, or from a parameter.
        self.has_all_code = systems[0].subject.is_pure

    def is_record(self, value: Any) -> bool:
        cls = type(value)
        is_known = any(cls in system.model_cache.value.classes for system in self._systems)
        return (is_known and is_record(cls)) or (attrs.has(cls) and is_record(cls))

    @cached_property
    def _contents(self) -> dict[tuple[type, str], dict[int, Any]]:
        """For each class and field, its values and their parts by `id()`."""
        contents: dict[tuple[type, str], dict[int, Any]] = defaultdict(dict)
        tables = [system.model_cache.value for system in self._systems]
        waiting = [((object, ""), table[at]) for table in tables for at in range(len(table))]
        while waiting:
            field, value = waiting.pop()
            if id(value) in contents[field]:
                continue
            contents[field][id(value)] = value
            cls = type(value)
            if parts_of := value_type(cls).parts:
                names = _field_names(cls)
                fields = [(cls, name) for name in names] or [field] * len(value)
                waiting += zip(fields, parts_of(value), strict=False)
        return contents

    @cached_property
    def fields(self) -> dict[str, set[type]]:
        """By its name, the classes that a field may hold at any depth. `object` stands for all."""
        fields = defaultdict(set)
        for (cls, name), values in self._contents.items():
            if name:
                fields[name] |= {*map(type, values.values()), *_declared(cls, name)}
        return fields

    def mixes(self, first: type, second: type, names: Collection[str], *, otherwise: bool) -> bool:
        """Whether a field with one of these names may hold values of both classes.

        Args:
            otherwise: If those fields hold neither, consider all fields.
        """

        def held(classes: set[type]) -> int:
            return sum(any(issubclass(cls, each) for each in classes) for cls in (first, second))

        counts = [held(self.fields[name]) for name in names if name in self.fields]
        if otherwise and not any(counts):
            counts = [*map(held, self.fields.values())]
        return 2 in counts

    def is_from_state(self, text: str) -> bool:
        """Whether a state has this text in any case, and no parameter of the model has it."""
        parameters = (attrs.astuple(system.protocol, recurse=False) for system in self._systems)
        is_given = any(text in _texts_in(each) for each in parameters)
        return not is_given and text.lower() in map(str.lower, self._state_texts)

    def has_text(self, text: str, like: str = "") -> bool:
        """Whether a value has had this text, or the code has it outside comparisons or can build it.

        Args:
            like: A text with which it was compared. If the code has changed its case, no case counts.
        """
        if text in self._state_texts or not re.search(r"[A-Za-z]", text):
            return True
        texts = self._state_texts | self._code_texts
        if like and like not in self._state_texts:
            return text.lower() in map(str.lower, texts)
        if text.isalpha():
            return text in texts
        return _words(text) <= _words(" ".join(texts))

    @cached_property
    def _state_texts(self) -> set[str]:
        values = (value for each in self._contents.values() for value in each.values())
        return {*_texts_in([value for value in values if isinstance(value, str | Enum | Id)])} | {
            cls.__name__ for cls, _ in self._contents
        }

    @cached_property
    def _code_texts(self) -> set[str]:
        texts = set[str]()
        model = type(self._systems[0].protocol)
        for module, file in model_files(model, self._properties).items():
            variables = vars(sys.modules[module])
            texts.update(_texts_in([variables[name] for name in variables if name[:2] != "__"]))
            with suppress(SyntaxError, ValueError):
                texts.update(_uncompared_texts(ast.parse("".join(linecache.getlines(file)))))
        return texts


def _field_names(cls: Any) -> Sequence[str]:
    if issubclass(cls, Id):
        return ("",) * len(Id._fields)
    return (
        [field.name for field in attrs.fields(cls)]
        if is_record(cls)
        else getattr(cls, "_fields", ())
    )


def _declared(cls: type, name: str) -> Iterator[type]:
    try:
        yield from _classes_in(get_type_hints(cls).get(name, Any), _ANNOTATION_DEPTH)
    except Exception:
        # The annotation has a name that exists only for type checkers.
        yield object


def _classes_in(hint: Any, depth: int) -> Iterator[type]:
    hint = getattr(hint, "__value__", hint)
    origin = get_origin(hint) or hint
    if origin is Literal:
        yield from map(type, get_args(hint))
        return
    if origin is Any or isinstance(origin, TypeVar):
        yield object
    elif isinstance(origin, type) or origin is None:
        yield origin or NoneType
    for part in get_args(hint) if depth else ():
        yield from _classes_in(part, depth - 1)


def _texts_in(value: Any, depth: int = 4) -> Iterator[str]:
    """The strings in some data, with the names of its ids, classes and members of enums."""
    cls = value if issubclass(type(value), type) else type(value)
    if issubclass(cls, Enum):
        for name, member in cls.__members__.items():
            yield from (name, name.lower(), str(member), str(member.value))
    elif cls is value:
        yield cls.__name__
    elif issubclass(cls, str | Id):
        yield str(value)
    elif depth and issubclass(cls, tuple | list | set | frozenset | dict | FrozenDict):
        for part in value.items() if issubclass(cls, dict | FrozenDict) else value:
            yield from _texts_in(part, depth - 1)


def _uncompared_texts(tree: ast.AST) -> Iterator[str]:
    """The strings in some code, except docstrings and those that it only compares."""
    skipped = set[ast.AST]()
    for node in ast.walk(tree):
        match node:
            case ast.Compare(left, _, others):
                sides = [left, *others]
                skipped.update(sides, *(getattr(side, "elts", ()) for side in sides))
            case ast.Expr(value) | ast.MatchValue(value):
                skipped.add(value)
            case ast.Call(ast.Attribute(attr="count" | "get"), [sought, *_]):
                skipped.add(sought)
            case ast.Constant(str(text)) if node not in skipped:
                yield text


def _words(text: str) -> set[str]:
    return set(re.findall(r"[A-Za-z]+", text))

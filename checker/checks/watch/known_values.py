"""What the fields of a model hold, and which texts it knows. It is read only for a suspicious site."""

import ast
import linecache
import re
from annotationlib import ForwardRef
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from enum import Enum
from functools import cached_property, lru_cache
from itertools import chain, repeat
from types import ModuleType
from typing import Any, TypeVar, get_origin, get_type_hints, is_protocol, is_typeddict

import attrs

from splitbrain.semantics.system import System
from splitbrain.spec.frozen_dict import FrozenDict
from splitbrain.spec.inspection.annotations import parts_of
from splitbrain.spec.values import Id, is_record, value_type


class KnownValues:
    """The states, messages and views of some systems of one model, and the code of that model."""

    def __init__(self, systems: Sequence[System], modules: Sequence[ModuleType]) -> None:
        self._systems = systems
        self._modules = modules
        #: Whether every text in a state comes from the Python code of the model, or from a parameter.
        self.has_all_code = systems[0].subject.is_pure

    def is_record(self, value: Any) -> bool:
        # A dataclass in a state has been adopted by attrs.
        return attrs.has(type(value)) and is_record(type(value))

    @cached_property
    def _contents(self) -> dict[tuple[type, str], dict[int, Any]]:
        """For each class and field, its values and their parts by `id()`."""
        contents: dict[tuple[type, str], dict[int, Any]] = defaultdict(dict)
        tables = [system.model_cache.value for system in self._systems]
        waiting: list[Any] = [
            ((object, ""), table[at]) for table in tables for at in range(len(table))
        ]
        while waiting:
            field, value = waiting.pop()
            if id(value) in contents[field]:
                continue
            contents[field][id(value)] = value
            cls: Any = type(value)
            if parts := value_type(cls).parts:
                fields = chain([(cls, name) for name in _field_names(cls)], repeat(field))
                waiting += zip(fields, parts(value), strict=False)
        return contents

    def fields(self, names: Collection[str] | None = None) -> list[set[type]]:
        """For each field with one of these names, or for all, the classes that it may hold."""
        return [each for name, each in self._field_classes if names is None or name in names]

    @cached_property
    def _field_classes(self) -> list[tuple[str, set[type]]]:
        """They include the classes of all parts. `object` stands for any class."""
        return [
            (name, {*map(type, values.values()), *_declared(cls, name)})
            for (cls, name), values in self._contents.items()
            if name
        ]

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
        if text in self._code_texts or not _words(text):
            return True
        texts = self.texts
        if like and like not in self._state_texts:
            return text.lower() in map(str.lower, texts)
        return text in texts if text.isalpha() else _words(text) <= _words(" ".join(texts))

    @cached_property
    def texts(self) -> set[str]:
        """Those of the values and of the code."""
        return self._code_texts | self._state_texts

    @cached_property
    def _state_texts(self) -> set[str]:
        values = (value for each in self._contents.values() for value in each.values())
        return {*_texts_in([value for value in values if isinstance(value, str | Enum | Id)])} | {
            cls.__name__ for cls, _ in self._contents
        }

    @cached_property
    def _code_texts(self) -> set[str]:
        """Those in the constants and in the source of the model's modules."""
        texts = set[str]()
        for variables in map(vars, self._modules):
            texts.update(_texts_in([variables[name] for name in variables if name[:2] != "__"]))
            texts |= _uncompared_texts("".join(linecache.getlines(variables.get("__file__") or "")))
        return texts


def is_held(fields: Iterable[set[type]], *values: Any) -> bool:
    """Whether one of these fields may hold all these values."""
    return any(all(issubclass(type(x), (*classes,)) for x in values) for classes in fields)


def _field_names(cls: Any) -> Sequence[str]:
    if is_record(cls):
        return [field.name for field in attrs.fields(cls)]
    # The parts of an id are no values of their own.
    return ("",) * len(Id._fields) if issubclass(cls, Id) else getattr(cls, "_fields", ())


def _declared(cls: type, name: str) -> Iterator[type]:
    try:
        hint = get_type_hints(cls).get(name, Any)
    except Exception:
        # The annotation has a name that exists only for type checkers.
        hint = Any
    for part in parts_of(hint):
        origin = get_origin(part) or part
        if origin is Any or isinstance(origin, TypeVar | ForwardRef):
            yield object
        elif origin is None or isinstance(origin, int | str | Enum):
            yield type(origin)  # It is a value of a Literal.
        elif isinstance(origin, type) and not (is_protocol(origin) or is_typeddict(origin)):
            yield origin


def _texts_in(value: Any, depth: int = 4) -> Iterator[str]:
    """The strings in some data, with the names of its ids, classes and members of enums."""
    cls = value if issubclass(type(value), type) else type(value)
    if issubclass(cls, Enum):
        for name, member in cls.__members__.items():
            yield from (name, name.lower(), name.capitalize(), str(member), str(member.value))
    elif cls is value:
        yield cls.__name__
    elif issubclass(cls, str | Id):
        yield str(value)
    elif depth and issubclass(cls, tuple | list | set | frozenset | dict | FrozenDict):
        for part in value.items() if issubclass(cls, dict | FrozenDict) else value:
            yield from _texts_in(part, depth - 1)


@lru_cache(maxsize=64)
def _uncompared_texts(source: str) -> frozenset[str]:
    """The strings in some code, except docstrings and those that it only compares."""
    texts = set()
    skipped = set[ast.AST]()
    with suppress(SyntaxError):
        for node in ast.walk(ast.parse(source)):
            match node:
                case ast.Compare(left, _, others):
                    sides = [left, *others]
                    skipped.update(sides, *(getattr(side, "elts", ()) for side in sides))
                case ast.Expr(value) | ast.MatchValue(value):
                    skipped.add(value)
                case ast.Call(ast.Attribute(attr="count" | "get"), [sought, *_]):
                    skipped.add(sought)
                case ast.Constant(str(text)) if node not in skipped:
                    texts.add(text)
    return frozenset(texts)


def _words(text: str) -> set[str]:
    return set(re.findall(r"[A-Za-z]+", text))

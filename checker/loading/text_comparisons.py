"""Finds text that an expression compares with an enum or an id, at any depth of two values.

Text may also stand beside such values on purpose, as in `{n.vote or "none" for n in nodes}`. It is
therefore a mistake only if it spells one of them, or if the user has written it just to compare it.
"""

import ast
import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Set
from enum import Enum
from itertools import product
from operator import attrgetter
from typing import Any

import attrs

from splitbrain.loading.literal_comparisons import ADVICE
from splitbrain.spec.inspection.annotations import own_annotations, parts_of
from splitbrain.spec.values import Id

_Pair = tuple[Enum | Id, str]
#: The values that neither are nor contain text, an enum or an id.
_PLAIN = frozenset({int, bool, float, type(None)})


@attrs.frozen
class TextCheck:
    """Its methods raise TypeError if comparing their arguments would show such a mistake."""

    #: See `compared_literals`.
    literals: frozenset[str]
    #: See `names_beside_text`.
    mixed_enums: frozenset[str]

    def values(self, left: Any, right: Any) -> None:
        """Test the parts that `==` or an operator of sets would compare."""
        if type(left) not in _PLAIN and type(right) not in _PLAIN:
            self._refuse_mistakes(_compared_parts(left, right))

    def members(self, left: Iterable[Any], right: Iterable[Any]) -> None:
        """Test each member of one collection with each of another."""
        self._refuse_mistakes(_compared_members(left, right))

    def searched(self, items: Collection[Any], container: Any) -> Any:
        """Test a container in which these items are sought, and return what to use in its place."""
        if isinstance(container, Iterator):
            return self._tested_lazily(items, container)
        if is_container(container):
            self.members(items, container)
        return container

    def conversion(self, value: Any, form: str, literal: Any) -> None:
        """Test text that is compared with the `name`, the `value` or the `str` of a value."""
        if not isinstance(value, Enum):
            return
        convert = str if form == "str" else attrgetter(form)
        results = [convert(member) for member in type(value)]
        texts = filter(_is_text, literal if is_container(literal) else [literal])
        for text in sorted(texts):
            meant = spelled_member(text, type(value))
            if meant is not None and text not in results:
                raise TypeError(f"the {form} of {meant!r} is {convert(meant)!r}, and not {text!r}")

    def _tested_lazily(self, items: Collection[Any], members: Iterator[Any]) -> Iterator[Any]:
        """An iterator can be read only once, and may raise beyond the member that is sought."""
        for member in members:
            self.members(items, [member])
            yield member

    def _refuse_mistakes(self, pairs: Iterable[_Pair]) -> None:
        messages = [_message(*pair) for pair in pairs if self._is_mistake(*pair)]
        if messages:
            # The message must not depend on the order of a set.
            raise TypeError(min(messages))

    def _is_mistake(self, symbol: Enum | Id, text: str) -> bool:
        if isinstance(symbol, Id):
            return _is_printed_id(text, symbol)
        return self._is_meant_as_member(text, type(symbol))

    def _is_meant_as_member(self, text: str, enum: type[Enum]) -> bool:
        members = enum.__members__
        if any(isinstance(member, str) and member == text for member in members.values()):
            return False
        if spelled_member(text, enum) is not None:
            return True
        # A field of the type `str` may hold a StrEnum as well as any other text.
        may_be_text = issubclass(enum, str) or enum.__name__ in self.mixed_enums
        return text in self.literals and not may_be_text


def spelled_member(text: str, enum: type[Enum]) -> Enum | None:
    """The member whose name, value or printed form is this text, in any case."""
    for name, member in enum.__members__.items():
        spellings = name, f"{enum.__name__}.{name}", str(member), str(member.value)
        if text.casefold() in map(str.casefold, spellings):
            return member
    return None


def is_container(value: Any) -> bool:
    """Whether `in` compares an item with the members of this value."""
    return isinstance(value, Collection) and not isinstance(value, str | bytes | range)


def compared_literals(tree: ast.AST) -> frozenset[str]:
    """The strings in an expression, except those that stand in for a missing value."""
    strings = set[str]()
    defaults: list[ast.expr] = []
    for node in ast.walk(tree):
        match node:
            case ast.Constant(str(text)):
                strings.add(text)
            case ast.BoolOp(values=choices):
                defaults += choices
            case ast.IfExp(body=first, orelse=second):
                defaults += [first, second]
            case ast.Call(ast.Name("getattr" | "next") | ast.Attribute(attr="get"), [_, *_, last]):
                defaults.append(last)
            case ast.keyword("default", value):
                defaults.append(value)
    return frozenset(strings - {each.value for each in defaults if isinstance(each, ast.Constant)})


def names_beside_text(classes: Iterable[type]) -> frozenset[str]:
    """The names in those annotations of fields that also allow text, as `Role | str` does."""
    names = set[str]()
    for cls in classes:
        for annotation in _annotations(cls):
            words = set(re.findall(r"\w+", str([*parts_of(annotation)])))
            if words & {"str", "Literal"}:
                names |= words
    return frozenset(names)


def _annotations(cls: type) -> Iterator[Any]:
    for base in cls.__mro__:
        yield from own_annotations(base).values()


def _is_printed_id(text: str, id: Id) -> bool:
    # The ids of real code equal their names.
    if id == str(id):  # type: ignore[comparison-overlap]
        return False
    return text.rstrip("0123456789") == id.kind if id.number else text == id.kind


def _compared_parts(left: Any, right: Any) -> Iterator[_Pair]:
    """Each enum or id in one value, with the text that has its place in the other."""
    if isinstance(left, Enum | Id):
        if _is_text(right):
            yield left, right
    elif isinstance(right, Enum | Id):
        if _is_text(left):
            yield right, left
    elif isinstance(left, tuple | list) and isinstance(right, tuple | list):
        for items in zip(left, right, strict=False):
            yield from _compared_parts(*items)
    elif isinstance(left, Set) and isinstance(right, Set):
        yield from _compared_members(left, right)
    elif isinstance(left, Mapping) and isinstance(right, Mapping):
        yield from _compared_members(left, right)
        for key in left.keys() & right.keys():
            yield from _compared_parts(left[key], right[key])


def _compared_members(left: Iterable[Any], right: Iterable[Any]) -> Iterator[_Pair]:
    for members in product(_members(left), _members(right)):
        yield from _compared_parts(*members)


def _members(collection: Iterable[Any]) -> list[Any]:
    return [member for member in collection if type(member) not in _PLAIN]


def _is_text(value: Any) -> bool:
    return isinstance(value, str) and not isinstance(value, Enum)


def _message(symbol: Enum | Id, text: str) -> str:
    kind = "an id" if isinstance(symbol, Id) else "an enum"
    return f"{symbol!r} is {kind}, and {text!r} is text, so they differ: {ADVICE[kind]}"

"""The sites at which Python compares two values: operators, lookups, searches and patterns."""

import ast
import sys
from collections.abc import Collection, Iterator, Mapping, Set
from contextlib import suppress
from functools import cached_property
from itertools import product
from types import FrameType
from typing import Any

from splitbrain.checks.watch.known_values import KnownValues
from splitbrain.checks.watch.mismatches import Written, are_equal, mistake
from splitbrain.checks.watch.sites import (
    Caller,
    Evidence,
    Site,
    Source,
    is_literal,
    plain_members,
)
from splitbrain.spec.values import Id

#: The most members of a collection that are compared, and the most pairs that a site keeps.
MAX_MEMBERS = 32
MAX_PAIRS = 256
#: The key of all pairs of a site, unless each member of a literal collection has its own.
_WHOLE = ""


class Comparison(Site):
    """It is closed by two values that are equal, or that differ as values of one kind do.

    `left` gets the first operand. Each of the other taps gets the second operand of one operation.
    """

    def __init__(
        self, source: Source, node: ast.expr, left: ast.expr, right: ast.expr, whole: ast.expr
    ) -> None:
        """whole: the `and` or `or` of which it is an operand, or else the node itself."""
        super().__init__(source, node)
        self._whole = whole
        self._has_literal_members = is_literal(right) and hasattr(right, "elts")
        self._sides = left, right

    def reset(self, evidence: Evidence | None) -> None:
        super().reset(evidence)
        #: The keys of `_seen` whose values have made sense.
        self._cleared: set[str] = set()
        self._callers: set[Caller] = set()
        self._missed: list[Any] = []

    def equals(self, right: Any) -> Any:
        if self.is_open:
            left = self._left
            if _is_set(left) and _is_set(right) and left != right:
                self._compare_members(left, right)
            elif isinstance(left, Mapping) and isinstance(right, Mapping) and left != right:
                self._compare_members(left.items(), right.items())
            else:
                self._compare(left, right)
        return right

    def overlaps(self, right: Any) -> Any:
        if self.is_open:
            if _is_set(self._left) and _is_set(right):
                self._compare_members(self._left, right)
            else:
                self.is_open = False
        return right

    def contains(self, collection: Any) -> Any:
        if not self.is_open:
            return collection
        item = self._left
        if isinstance(collection, Iterator):
            return self._compared_lazily([item], collection)
        if self._has_literal_members:
            members = plain_members(collection)
            for member in members:
                self._compare(item, member, repr(member))
            self._note_missed(item, collection)
            self.is_open = bool(self._missed) or len(self._cleared) < len(members)
        elif type(item) is str and type(collection) is str:
            if (at := collection.lower().find(item.lower())) >= 0:
                self._compare(item, item if item in collection else collection[at : at + len(item)])
        else:
            self._search(item, collection)
        return collection

    def is_key(self, key: Any) -> Any:
        if self.is_open:
            self._search(key, self._left if isinstance(self._left, Mapping) else None)
        return key

    def is_sought(self, sought: Any) -> Any:
        if not self.is_open:
            return sought
        if not _is_set(self._left):
            self._search(sought, self._left)
        elif isinstance(sought, Iterator):
            return self._compared_lazily(self._left, sought)
        elif _is_collection(sought):
            self._compare_members(self._left, sought)
        return sought

    def _search(self, item: Any, collection: Any) -> None:
        if not _is_collection(collection):
            self.is_open = False
            return
        self._note_missed(item, collection)
        if not self._missed:
            self._compare_members([item], collection)

    def _note_missed(self, item: Any, collection: Any) -> None:
        """A set or a dict does not find an equal member that has another hash."""
        with suppress(Exception):
            if item in collection:
                self.is_open = False
            elif len(collection) <= MAX_MEMBERS and item in plain_members(collection):
                self._missed = [item]

    def _compared_lazily(self, items: Collection[Any], members: Iterator[Any]) -> Iterator[Any]:
        """An iterator can be read only once, and may raise beyond the member that is sought."""
        for member in members:
            self._compare_members(items, [member])
            yield member

    def _compare_members(self, left: Collection[Any], right: Collection[Any]) -> None:
        for pair in product(*(plain_members(each)[:MAX_MEMBERS] for each in (left, right))):
            if not self.is_open:
                return
            self._compare(*pair)

    def _compare(self, left: Any, right: Any, key: str = _WHOLE) -> None:
        if left is None or right is None or key in self._cleared:
            return
        is_atom = type(left) is Id or not isinstance(left, str | tuple | list)
        if (is_atom and type(left) is type(right)) or are_equal(left, right):
            self._cleared.add(key)
            self._seen.pop(key, None)
            self.is_open = key != _WHOLE
            return
        self._callers.add(self._evidence.caller)
        pairs = self._seen.setdefault(key, {})
        # A pair of further classes is always kept, because it may clear the site.
        identity = id if len(pairs) < MAX_PAIRS else type
        pairs[identity(left), identity(right)] = left, right

    def problem(self, known: KnownValues) -> str:
        for item in self._missed:
            return (
                f"does not find {item!r}, because the equal member has another hash: convert the value"
                " with str() or bytes()"
            )
        for pairs in self._seen.values():
            if why := mistake(pairs.values(), lambda: self._as_written, known, self._callers):
                return f"tests nothing: {why}"
        return ""

    @cached_property
    def _as_written(self) -> Written:
        sides = [*map(self._written, self._sides)]
        return Written.of(self._written(self.node), self._written(self._whole), sides)


class Pattern(Comparison):
    """A value in a `case`. Its `probe` is an alternative that sees the subject, but never fits."""

    def __init__(self, source: Source, node: ast.expr) -> None:
        super().__init__(source, node, node, node, node)
        self.probe = _Probe(self)

    @cached_property
    def text(self) -> str:
        return f"case {ast.unparse(self.node)}"

    def fits(self, subject: Any, frame: FrameType) -> None:
        # The `__eq__` of the subject may have passed the comparison on, from another frame.
        with suppress(LookupError, AttributeError):
            self.left(subject)
            self.equals(_value_of(self.node, frame))


def _value_of(node: ast.expr, frame: FrameType) -> Any:
    """A pattern has a literal or a dotted name."""
    if isinstance(node, ast.Attribute):
        return getattr(_value_of(node.value, frame), node.attr)
    if isinstance(node, ast.Name):
        return (frame.f_locals if node.id in frame.f_locals else frame.f_globals)[node.id]
    return ast.literal_eval(node)


class _Probe:
    __hash__ = object.__hash__

    def __init__(self, site: Pattern) -> None:
        self._site = site

    def __eq__(self, subject: object) -> bool:
        if self._site.is_open:
            self._site.fits(subject, sys._getframe(1))
        return False


def _is_set(value: Any) -> bool:
    return type(value) is not int and isinstance(value, Set)


def _is_collection(value: Any) -> bool:
    return isinstance(value, Collection) and not isinstance(value, str | bytes | range)

"""The places in a user's code at which values are watched, and the two that are statements.

A site is a constant of rewritten code, and its taps run very often. It is *open* while it may still be
a mistake. The first value that makes sense there closes it.
"""

import ast
import re
from collections.abc import Collection, Mapping
from enum import Enum, auto
from functools import cached_property
from os.path import basename
from types import CodeType
from typing import Any, NamedTuple

from splitbrain.checks.watch.known_values import KnownValues
from splitbrain.checks.watch.stand_ins import INACTIVE, STAND_INS
from splitbrain.host.undo import on_exit
from splitbrain.loading.findings import DISCARDED_COPY


class Caller(Enum):
    """On whose behalf a function runs."""

    #: A property, in a call that has returned True.
    TRUE_PROPERTY = auto()
    #: Any other function of values that the search knows.
    MODEL = auto()
    #: An adapter, whose objects may hold anything, and of whose steps only a few are repeated.
    REAL_CODE = auto()


class Source(NamedTuple):
    file: str
    text: str


class Evidence:
    """The sites that are watched until the enclosing undo scope ends."""

    def __init__(self) -> None:
        self.caller = Caller.MODEL
        #: For each, the name of its function. A guard in a lambda has that of its class.
        self._sites: dict[Site, str] = {}
        on_exit(self._close)

    def add_sites(self, code: CodeType, *, is_users: bool) -> None:
        """Begin to watch the sites among the constants of some code."""
        for site in code.co_consts:
            # A library may compare what it likes, but its helper can lose an explanation too.
            if isinstance(site, Site) and (is_users or site.loses_explanation):
                self._sites[site] = re.sub(r"(^|\.)<\w+>", "", code.co_qualname)
                site.reset(self)

    def _close(self) -> None:
        for site in self._sites:
            site.reset(None)

    def mistakes(self, known: KnownValues) -> list[str]:
        """The location, problem and fix of each, in the order of their lines."""
        found: dict[tuple[str, int], str] = {}
        for site, function in self._sites.items():
            if site.is_open and (problem := site.problem(known)):
                line = basename(site.source.file), site.node.lineno
                found.setdefault(line, f"{function or 'lambda'}: `{site.text}` {problem}")
        return [f"{file}:{line}: {text}" for (file, line), text in sorted(found.items())]


class Site:
    """An expression, with what the calls have shown about it."""

    is_open = False
    loses_explanation = False
    _evidence: Any = None
    _left: Any = None

    def __init__(self, source: Source, node: ast.expr) -> None:
        self.source = source
        #: Only its position is valid, because the taps are inserted into it.
        self.node = node

    def reset(self, evidence: Evidence | None) -> None:
        """Forget all values. The site is open if there is evidence to collect."""
        self.is_open = evidence is not None
        self._evidence = evidence
        self._left = None
        #: The values that may show a mistake, in a form that the subclass chooses.
        self._seen: dict[Any, Any] = {}

    def problem(self, known: KnownValues) -> str:
        """What is wrong and how to mend it, or ""."""
        return next(iter(self._seen.values()), "")

    def left(self, value: Any) -> Any:
        if self.is_open:
            self._left = value
        return value

    @cached_property
    def text(self) -> str:
        return ast.unparse(self._written(self.node))

    def _written(self, node: ast.expr) -> ast.expr:
        """An expression as it is without taps."""
        text = ast.get_source_segment(self.source.text, node)
        return ast.parse(f"({text})", mode="eval").body


def is_literal(node: ast.expr) -> bool:
    """Whether it is a constant, a member such as `Role.LEADER`, or a collection of these."""
    match node:
        case ast.Constant() | ast.UnaryOp(operand=ast.Constant()) | ast.Dict([]):
            return True
        case ast.Tuple(items) | ast.List(items) | ast.Set(items):
            return all(map(is_literal, items))
        case ast.Attribute(ast.Name(owner), name):
            return owner[0].isupper() and name.isupper()
    return False


class Statement(Site):
    """A call whose result is discarded. It is closed by any result but a changed copy."""

    _argument: Any = None

    def argument(self, value: Any) -> Any:
        """The first argument. `left` gets the receiver of a method, or else that argument too."""
        if self.is_open:
            self._argument = value
        return value

    def discards(self, result: Any) -> Any:
        if self.is_open:
            given = self._left, self._argument
            self._argument = None
            # A call on a mutable object has an effect.
            if result is None or type(self._left).__hash__ is None:
                self.is_open = False
            elif any(type(each) is type(result) and (each == result) is False for each in given):
                self._seen[0] = result
        return result

    def problem(self, known: KnownValues) -> str:
        for result in self._seen.values():
            if known.is_record(result) or isinstance(result, frozenset | tuple):
                return DISCARDED_COPY
        return ""


class Unpacking(Site):
    """What a loop takes apart into several variables. A key of two letters would pass for a pair."""

    def iterates(self, items: Any) -> Any:
        if self.is_open and not isinstance(items, Mapping):
            self.is_open = False
        elif self.is_open and any(isinstance(key, str) for key in items):
            self._seen[0] = "yields its keys, which are no pairs: write .items()"
        return items


def plain_members(collection: Collection[Any]) -> list[Any]:
    """The members of a collection. Reading them does not count as a use of their order."""
    token = STAND_INS.set(INACTIVE)
    try:
        return [*collection]
    finally:
        STAND_INS.reset(token)

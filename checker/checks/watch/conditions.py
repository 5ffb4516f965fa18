"""The sites at which Python takes a value for true or false."""

import ast
from collections.abc import Iterator
from enum import Enum, Flag
from inspect import isroutine
from types import NoneType
from typing import Any

from splitbrain.checks.watch.known_values import KnownValues
from splitbrain.checks.watch.sites import Caller, Site, Source, is_literal
from splitbrain.spec.values import Id

_WHOLE_COMPARISON = "write a whole comparison, as in `x == a or x == b` or `x in (a, b)`"
_EXPLANATION = 'an explanation, write `all(...) or "reason"`, or return it'
_TEXT_AS_CONDITION = f"text is always true. If it is {_EXPLANATION}; otherwise {_WHOLE_COMPARISON}"
_SWITCH = "a literal truth value decides it: remove that operand"


class Condition(Site):
    """An expression that Python takes for true or false. It is closed by a false value."""

    def __init__(
        self, source: Source, node: ast.expr, *, decides: bool = True, is_variable: bool = False
    ) -> None:
        """`left` gets the owner of an attribute.

        Args:
            decides: Whether the test of the whole condition ends if this one is true.
        """
        super().__init__(source, node)
        self._is_variable = is_variable
        self._decides = decides
        self._is_read = isinstance(node, ast.Name | ast.Attribute | ast.Subscript)
        self._name = getattr(node, "attr", None) or getattr(node, "id", "")
        if isinstance(node, ast.Lambda):
            self._name = "<lambda>"
        self._has_items = False
        self._is_field = isinstance(node, ast.Attribute)

    def tests(self, value: Any) -> Any:
        if self.is_open:
            is_data = isinstance(value, int | str | NoneType | Enum) or type(value) in (tuple, list)
            if is_data and not value:
                self.is_open = False
            else:
                self._seen[type(value), self._evidence.caller] = value
        return value

    def tests_items(self, items: Any) -> Any:
        """The argument of `all` or `any`."""
        self._has_items = True
        if self.is_open and isinstance(items, Iterator):
            return map(self.tests, items)
        if self.is_open and type(items) in (tuple, list):
            for item in items:
                self.tests(item)
        return items

    def problem(self, known: KnownValues) -> str:
        for (cls, caller), value in self._seen.items():
            why = self._why_never_false(value)
            if not why and caller is Caller.TRUE_PROPERTY and cls is not bool:
                why = self._why_no_verdict(value, known)
            if why:
                return f"is always true, so it tests nothing: {why}"
        return ""

    def _why_never_false(self, value: Any) -> str:
        """Only a function or a member that the expression names counts. A variable may be None too."""
        if isroutine(value) and value.__name__ == self._name and self._is_definition(value):
            return why_uncalled(value)
        if isinstance(self.node, ast.Tuple):
            return "a tuple is no truth value: remove its parentheses"
        if isroutine(value) and self._has_items:
            return why_uncalled(value)
        if isinstance(value, Iterator) and not self._is_read:
            return "it is no truth value: put it into all() or any()"
        if isinstance(value, Enum) and value.name == self._name:
            return _WHOLE_COMPARISON
        return ""

    def _is_definition(self, function: Any) -> bool:
        """Whether its name stands for it by a `def`, and not as a callback that may be missing."""
        if not self._is_field:
            file = getattr(getattr(function, "__code__", None), "co_filename", "")
            return file == self.source.file and not self._is_variable
        # A base class may declare an optional method as None.
        members = [vars(base).get(self._name, ...) for base in type(self._left).__mro__]
        return any(map(isroutine, members)) and not any(each is None for each in members)

    def _why_no_verdict(self, value: Any, known: KnownValues) -> str:
        has_verdicts = any(cls is bool for cls, _ in self._seen)
        if isinstance(value, Enum) and isinstance(value, str):
            return _WHOLE_COMPARISON if has_verdicts else ""
        if isinstance(value, str) and (has_verdicts or (" " in value and not self._is_read)):
            return f"{value!r} counts as true. If it is {_EXPLANATION}"
        if type(value) in (tuple, list) and type(value[0]) is bool and not self._is_read:
            return "it is no truth value: put it into all() or any()"
        is_symbol = isinstance(value, Id | Enum) and not isinstance(value, Flag | int)
        if is_symbol and self._is_field and self._decides:
            classes = set[type]().union(*known.fields([self._name]))
            if classes and all(issubclass(each, Id | Enum) for each in classes):
                return "compare it with a value"
        return ""


def why_uncalled(function: Any) -> str:
    """The problem of a function that is used in place of its result."""
    name = function.__name__
    if name == "<lambda>":
        return "a lambda is never called: write only its body"
    return f"`{name}` is never called: write {name}()"


class Alternative(Site):
    """A constant after `or`. It is a default after a value, but decides the whole after a test."""

    def __init__(self, source: Source, node: ast.expr, *, is_condition: bool) -> None:
        super().__init__(source, node)
        self._is_condition = is_condition

    def follows(self, value: Any) -> Any:
        if self.is_open:
            if self._left is False:
                self._seen[0] = value
            else:
                self.is_open = False
        return value

    def problem(self, known: KnownValues) -> str:
        value = self._seen.get(0)
        if isinstance(value, str):
            # Other text may be a switch from the environment, or the explanation that is returned.
            is_operand = self._is_condition and known.is_from_state(value)
        else:
            # True and 1 are switches.
            is_number = isinstance(value, int) and value not in (0, 1)
            is_operand = is_number or isinstance(value, Enum | Id)
        if not is_operand:
            return ""
        return f"after `or` is always true, so it tests nothing: {_WHOLE_COMPARISON}"


class FixedCondition(Site):
    """An `and` or `or` that `why_fixed` refuses. The operand that decides it need not be reached."""

    def __init__(self, source: Source, node: ast.expr, why: str) -> None:
        super().__init__(source, node)
        self._why = why
        self.loses_explanation = why == _TEXT_AS_CONDITION

    def is_reached(self, value: Any) -> Any:
        # Outside a property, `False and` disables some code on purpose.
        if self.is_open and (self._why != _SWITCH or self._evidence.caller is Caller.TRUE_PROPERTY):
            self._seen[0] = f"tests nothing: {self._why}"
        return value


def why_fixed(node: ast.BoolOp, *, is_condition: bool) -> str:
    """Why its literals decide an `and` or an `or`, or ""."""
    is_or = isinstance(node.op, ast.Or)
    excluded: dict[str, str] = {}
    for operand in node.values:
        is_tested = is_condition or operand is not node.values[-1]
        match operand:
            case ast.Constant(bool(value)):
                if value is is_or:
                    return _SWITCH
            case ast.JoinedStr(value) | ast.Constant(str(value)) if is_tested and value:
                return _TEXT_AS_CONDITION
            case ast.Constant(value) if is_tested and value:
                return f"`{value!r}` is always true: {_WHOLE_COMPARISON}"
            case ast.Compare(left, [ast.NotEq() | ast.IsNot()], [right]) if is_or:
                subject, other = ast.unparse(left), ast.unparse(right)
                if is_literal(right) and excluded.setdefault(subject, other) != other:
                    return f"it is always true: write `{subject} not in (...)`"
    return ""

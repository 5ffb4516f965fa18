"""Finds the conditions of an expression that a constant decides, as in `n.term == 1 or 2`.

Python takes any value for true or false, so such a condition says something else than it seems to, and
an invariant with it may be unable to fail. A constant is legitimate as a *value*:

    (n.vote or "none") == m.vote                a default
    len(leaders) <= 1 or "two leaders"          the explanation that an invariant returns
    n.term > 0 if n.leads else True             the result for one case
    any(True for n in nodes if n.leads)         the filter is the condition
"""

import ast
from collections.abc import Collection, Iterator
from enum import Enum, Flag
from typing import Any

import attrs

from splitbrain.spec.values import Id, is_record

Comprehension = ast.ListComp | ast.SetComp | ast.DictComp | ast.GeneratorExp

#: The built-in functions that return True or False.
_TESTS = ("all", "any", "bool", "isinstance", "hasattr")
#: The built-in functions that return an iterator, which is true even if it has no items.
_ITERATORS = ("enumerate", "filter", "iter", "map", "reversed", "zip")


class ConstantConditions:
    """Examines one expression. Each of its methods for a part yields that part's problems, as text."""

    def __init__(
        self,
        nodes: str,
        variables: Collection[str],
        views: Collection[str],
        true_paths: Collection[str],
    ) -> None:
        """Name the variables whose values may depend on the state.

        Args:
            nodes: The variable that has the views.
            variables: The variables that the expression binds.
            views: Those of the variables that always hold a view.
            true_paths: The attributes of a view that are true in every state; see `always_true`.
        """
        self._nodes = nodes
        self._variables = {nodes, *variables}
        self._views = views
        self._true_paths = true_paths

    def problems(self, tree: ast.expr) -> Iterator[str]:
        """The problems of an invariant, each with its fix."""
        yield from self._result(tree)
        returned = [*_returned_parts(tree)]
        # In the idiom `test and a or b`, `a` is a value.
        choices = [each for node in ast.walk(tree) for each in _alternatives(node)]
        for node in ast.walk(tree):
            match node:
                case ast.UnaryOp(ast.Not(), test) | ast.IfExp(test):
                    yield from self._condition(test)
                case ast.comprehension(ifs=tests) | ast.Call(ast.Name("bool"), tests):
                    for test in tests:
                        yield from self._condition(test)
                case ast.Call(ast.Name("filter"), [ast.Lambda(body=test), _]):
                    yield from self._condition(test)
                case ast.Call(ast.Name("all" | "any" as function), [items]):
                    yield from self._items(items, is_all=function == "all")
                case ast.BoolOp(values=[*_, last]):
                    yield from self._tautology(node)
                    yield from self._leading(node)
                    if last not in returned:
                        yield from self._last(node, is_choice=node in choices)

    def _result(self, node: ast.expr) -> Iterator[str]:
        """What the invariant returns. A string is an explanation there, and so counts as false."""
        match node:
            case ast.BoolOp(ast.Or(), [*tests, last]):
                for test in tests:
                    yield from self._condition(test, allowed=[False])
                if not _is_text(last) and _truth(last) is not False:
                    yield from self._result(last)
            case ast.BoolOp(ast.And(), [*_, last]):
                # `_leading` examines the others.
                if _truth(last) is not True:
                    yield from self._result(last)
            case ast.IfExp(_, body, orelse):
                values = [False if _is_text(each) else _truth(each) for each in (body, orelse)]
                if values[0] is not None and values[0] == values[1]:
                    yield _constant_text(node)
                for branch, value in zip((body, orelse), values, strict=True):
                    if value is None:
                        yield from self._result(branch)
            case _:
                yield from self._condition(node)

    def _condition(self, node: ast.expr, allowed: Collection[bool] = ()) -> Iterator[str]:
        """A part of which only the truth matters. It may be one of the allowed literals."""
        if _truth(node) in allowed:
            return
        if problem := self._fixed_truth(node):
            yield problem
            return
        match node:
            case ast.BoolOp(ast.And(), [*_, last]):
                # `_leading` examines the others.
                yield from self._condition(last, allowed=[True])
            case ast.BoolOp(ast.Or(), operands):
                for operand in operands:
                    yield from self._condition(operand, allowed=[False])
            case ast.BinOp(left, ast.BitOr() | ast.BitAnd(), right):
                # In `n.flags & 2`, the constant is a mask.
                if is_test(left) or is_test(right):
                    yield from self._condition(left)
                    yield from self._condition(right)
            case ast.IfExp(_, body, orelse):
                yield from self._condition(body, allowed=[True, False])
                yield from self._condition(orelse, allowed={True, False} - {_truth(body)})
            case ast.NamedExpr(_, value):
                yield from self._condition(value)

    def _tautology(self, node: ast.BoolOp) -> Iterator[str]:
        """Every value differs from one of two constants, as in `x != 1 or x != 2`."""
        constants: dict[str, str] = {}
        for operand in _alternatives(node) and node.values:
            match operand:
                case ast.Compare(left, [ast.NotEq() | ast.IsNot()], [right]):
                    subject = ast.unparse(left)
                    constant = ast.unparse(right)
                    if (
                        self._is_constant(right)
                        and constants.setdefault(subject, constant) != constant
                    ):
                        yield f"`{ast.unparse(node)}` is always true: write `{subject} not in (...)`"

    def _is_constant(self, node: ast.expr) -> bool:
        names = {each.id for each in ast.walk(node) if isinstance(each, ast.Name)}
        return names.isdisjoint(self._variables)

    def _leading(self, node: ast.BoolOp) -> Iterator[str]:
        """All operands but the last, even where the value of the whole is counted or compared."""
        for operand in node.values[:-1]:
            if isinstance(node.op, ast.Or):
                if _truth(operand) is not False and (problem := self._fixed_truth(operand)):
                    yield problem
            elif not isinstance(operand, ast.NamedExpr):
                # `(terms := [...]) and ...` only names a value.
                yield from self._condition(operand, allowed=[True])

    def _last(self, node: ast.BoolOp, *, is_choice: bool) -> Iterator[str]:
        """The last operand of such a value. After a test, a constant is no default."""
        *_, previous, last = node.values
        neutral = isinstance(node.op, ast.And)
        if _truth(last) is neutral or (is_choice and neutral):
            return
        if (is_test(previous) or _truth(last) is not None) and (problem := self._fixed_truth(last)):
            yield problem

    def _items(self, items: ast.expr, *, is_all: bool) -> Iterator[str]:
        """The argument of all() or any()."""
        match items:
            case ast.GeneratorExp(item) | ast.ListComp(item) | ast.SetComp(item):
                if isinstance(item, ast.ListComp):
                    yield _loop_text(item)
                # As in `any(True for ... if test)`, which asks whether there is such an item.
                is_decisive = isinstance(item, ast.Constant) and bool(item.value) != is_all
                if self._has_all_nodes(items) or not is_decisive:
                    yield from self._condition(item)
            case ast.List(conditions) | ast.Tuple(conditions) | ast.Set(conditions):
                for condition in conditions:
                    yield from self._condition(condition)
            case ast.Call(ast.Name("map"), [ast.Lambda(body=condition), *_]):
                yield from self._condition(condition)
            case ast.Name(self._nodes):
                yield f"each view in `{self._nodes}` counts as true: test one of its fields"

    def _fixed_truth(self, node: ast.expr) -> str:
        """The problem of a part that has the same truth in every state, or ""."""
        if _is_text(node):
            return (
                f"the text `{ast.unparse(node)}` is used as a condition, so it tests nothing: compare"
                ' it with something, or put an explanation last, as in `all(...) or "reason"`'
            )
        match node:
            case ast.GeneratorExp():
                return _loop_text(node)
            case ast.Call(ast.Name(function)) if function in _ITERATORS:
                return _loop_text(node)
            case ast.ListComp() | ast.SetComp() | ast.DictComp() if self._has_all_nodes(node):
                return _loop_text(node)
            case ast.Lambda():
                return "a lambda is never called, so it tests nothing: write only its body"
            case ast.Tuple(items) | ast.List(items) | ast.Set(items) | ast.Dict(items):
                if any(each and not isinstance(each, ast.Starred) for each in items):
                    return (
                        f"`{ast.unparse(node)}` is not empty, so it is always true and tests nothing:"
                        " join conditions with `and` or `or`, or test a value with `in`"
                    )
            case ast.Name(name) if name == self._nodes or name in self._views:
                return f"`{name}` is always true, so it tests nothing: test a field of a view"
            case ast.Attribute():
                owner, _, path = ast.unparse(node).partition(".")
                is_view = owner in self._views or owner.startswith(f"{self._nodes}[")
                if is_view and path in self._true_paths:
                    return f"`{ast.unparse(node)}` is always true, so it tests nothing: compare it"
        return _constant_text(node) if self._is_constant(node) else ""

    def _has_all_nodes(self, node: Comprehension) -> bool:
        """Whether a comprehension has an item for each node, so that it is never empty."""
        return all(
            ast.unparse(loop.iter) == self._nodes and not loop.ifs for loop in node.generators
        )


def always_true(view: Any) -> set[str]:
    """The paths to ids and enum members, such as `role.LEADER`, where the field cannot be None."""
    paths = set()
    for field in attrs.fields(type(view)) if is_record(type(view)) else ():
        value = getattr(view, field.name)
        kind = type(value)
        # With postponed evaluation, an annotation is a string.
        if field.type not in (kind, kind.__name__):
            continue
        if kind is Id:
            paths.add(field.name)
        elif isinstance(value, Enum) and not isinstance(value, Flag) and all(type(value)):
            paths |= {field.name, *(f"{field.name}.{each}" for each in ("name", *kind.__members__))}
    return paths


def _constant_text(node: ast.expr) -> str:
    return (
        f"`{ast.unparse(node)}` is used as a condition, but is the same in every state, so it tests"
        " nothing: remove it, or write a whole comparison, as in `x == a or x == b` or `x in (a, b)`"
    )


def _loop_text(node: ast.expr) -> str:
    return f"`{ast.unparse(node)}` is no truth value: put it into all() or any()"


def _alternatives(node: ast.AST) -> list[ast.expr]:
    """The operands of an `or`, except the last."""
    return node.values[:-1] if isinstance(node, ast.BoolOp) and isinstance(node.op, ast.Or) else []


def _returned_parts(node: ast.expr) -> Iterator[ast.expr]:
    """The parts whose value can become that of the whole, whether it is true or false."""
    yield node
    match node:
        case ast.BoolOp(values=[*_, last]):
            yield from _returned_parts(last)
        case ast.IfExp(_, body, orelse):
            yield from _returned_parts(body)
            yield from _returned_parts(orelse)


def _truth(node: ast.expr) -> bool | None:
    """The value of the literal True or False; None for anything else."""
    return node.value if isinstance(node, ast.Constant) and isinstance(node.value, bool) else None


def is_test(node: ast.expr) -> bool:
    """Whether its form shows that it is meant to be True or False."""
    match node:
        case ast.Compare() | ast.UnaryOp(ast.Not()):
            return True
        case ast.Call(ast.Name(function)):
            return function in _TESTS
        case ast.BoolOp(values=[*_, last]):
            return is_test(last)
    return False


def _is_text(node: ast.expr) -> bool:
    """Whether it is a string literal, or is built from one with `+`, `%` or `format`."""
    match node:
        case ast.Constant(str()) | ast.JoinedStr():
            return True
        case ast.BinOp(left, ast.Add(), right):
            return _is_text(left) or _is_text(right)
        case ast.BinOp(template, ast.Mod()) | ast.Call(ast.Attribute(template, "format")):
            return _is_text(template)
    return False

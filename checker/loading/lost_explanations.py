"""Finds the explanations and other constants that keep a condition of a property from being false.

A property fails by returning a string. Inside `all`, `if` or `and`, that string is only a true value,
as in `all(ok or "reason" for ...)`. So is the constant in `n.term == 1 or 2`, wherever it stands.
"""

import ast
import inspect
import sys
from collections.abc import Iterator
from contextlib import suppress
from enum import Enum
from itertools import pairwise
from types import FunctionType
from typing import Any

from splitbrain.loading.constant_conditions import is_test
from splitbrain.loading.findings import LintFinding, finding_at
from splitbrain.loading.source import closure_of, own_nodes, reachable, returned, tree_of, value_of
from splitbrain.spec.ownership import BY_LOCATION, Owner, ownership_of
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Protocol

#: How many variables and calls are followed from one condition.
_MAX_DEPTH = 4
_BUILT_INS = (dict, list, set, str, tuple)
#: The classes of values that cannot change, apart from text.
_CONSTANTS = (int, float, Enum, tuple, frozenset)
#: The contexts in which a true value usually means a problem.
_FINDS_PROBLEMS = ("inside any()", "after `if`")


def lost_explanations(model: type[Protocol], prop: Property) -> Iterator[LintFinding]:
    """The conditions in a property, and in the functions that it calls, that cannot be false."""
    for function, tree in functions_of(model, prop):
        for constant in _true_alternatives(model, function, tree):
            text = (
                f"`or {ast.unparse(constant)}` is always true, so this condition of {prop.name} cannot"
                " fail: write a whole comparison, as in `x == a or x == b` or `x in (a, b)`"
            )
            yield finding_at(function, constant, "property", text)
        for condition, context in _conditions(tree):
            if _is_explained(list(_results(model, function, condition)), context):
                text = (
                    f"an explanation {context} counts as true, so this condition of {prop.name}"
                    ' cannot fail: write `all(...) or "reason"`, or return the explanation directly'
                )
                yield finding_at(function, condition, "property", text)


def functions_of(model: type[Protocol], prop: Property) -> Iterator[tuple[Any, ast.AST]]:
    """A property's function, its helpers and the methods of views that they use, with their trees."""
    start = inspect.unwrap(prop.function)
    if not isinstance(start, FunctionType) or not _is_examined(start):
        return
    members = [
        _member(model, function, node)
        for function, tree in reachable(model, start)
        if _is_examined(function)
        for node in ast.walk(tree)
        if isinstance(node, ast.Attribute)
    ]
    members = [each.fget if isinstance(each, property) else each for each in members]
    for function, tree in reachable(model, start, *filter(inspect.isfunction, members)):
        if _is_examined(function):
            yield function, tree


def _true_alternatives(model: type[Protocol], function: Any, tree: ast.AST) -> Iterator[ast.expr]:
    """The true constants that `or` joins to a test. After a value, a constant is a default."""
    variables = {each.arg for each in ast.walk(tree) if isinstance(each, ast.arg)}
    names = [each for each in ast.walk(tree) if isinstance(each, ast.Name)]
    variables |= {each.id for each in names if isinstance(each.ctx, ast.Store)}

    def constant(node: ast.AST) -> Any:
        if any(isinstance(each, ast.Name) and each.id in variables for each in ast.walk(node)):
            return None
        with suppress(ValueError, TypeError):
            return ast.literal_eval(ast.unparse(node))
        value = value_of(model, function, node)
        # A named truth value is a switch, which turns a condition off on purpose.
        return None if isinstance(value, bool) else value

    for node in ast.walk(tree):
        if not (isinstance(node, ast.BoolOp) and isinstance(node.op, ast.Or)):
            continue
        for test, operand in pairwise(node.values):
            value = constant(operand) if is_test(test) else None
            if not (isinstance(value, _CONSTANTS) and value):
                continue
            # A member of a StrEnum may be an explanation, unless the test names another member.
            compared = (
                constant(each) for each in ast.walk(test) if isinstance(each, ast.Attribute)
            )
            if not isinstance(value, str) or type(value) in map(type, compared):
                yield operand


def _is_examined(definition: Any) -> bool:
    """A helper in a library loses an explanation as well as one in the user's file."""
    return BY_LOCATION.owner(definition.__module__ or "") in (Owner.USER, Owner.LIBRARY)


def _conditions(tree: ast.AST) -> Iterator[tuple[ast.expr, str]]:
    """The expressions of which only the truth matters, each with its context."""
    for node in ast.walk(tree):
        match node:
            case ast.Call(ast.Name("all" | "any" as name), [argument]):
                for item in _items(tree, argument):
                    yield item, f"inside {name}()"
            case ast.BoolOp(ast.And(), [*operands, _]):
                yield from _unsaved(operands, "before `and`")
            case ast.UnaryOp(ast.Not(), operand):
                yield from _unsaved([operand], "after `not`")
            case ast.If(test) | ast.IfExp(test) | ast.comprehension(ifs=[test]):
                yield from _unsaved([test], "after `if`")


def _unsaved(operands: list[ast.expr], context: str) -> list[tuple[ast.expr, str]]:
    """The explanation in a variable can still be returned afterwards."""
    return [(each, context) for each in operands if isinstance(each, ast.Call | ast.BoolOp)]


def _items(tree: ast.AST, collection: ast.expr) -> list[ast.expr]:
    match _assigned_value(tree, collection) or collection:
        case ast.GeneratorExp(ast.Call(ast.Name(name)), [loop]) if _is_named(loop.target, name):
            # It calls each function of a list.
            return [_call_of(function) for function in _items(tree, loop.iter)]
        case ast.GeneratorExp(item) | ast.ListComp(item) | ast.SetComp(item):
            return [item]
        case ast.List(items) | ast.Tuple(items):
            calls = [each for each in ast.walk(tree) if isinstance(each, ast.Call) and each.args]
            append = f"{ast.unparse(collection)}.append"
            return [*items, *(call.args[0] for call in calls if ast.unparse(call.func) == append)]
        case ast.Call(ast.Name("map"), [function, *_]):
            return [_call_of(function)]
    return []


def _is_named(node: ast.expr, name: str) -> bool:
    return isinstance(node, ast.Name) and node.id == name


def _call_of(function: ast.expr) -> ast.expr:
    return ast.copy_location(ast.Call(function, [], []), function)


def _assigned_value(tree: ast.AST, node: ast.expr) -> ast.expr | None:
    """The value of a local variable that is assigned exactly once."""
    if not isinstance(node, ast.Name):
        return None
    uses = [each for each in ast.walk(tree) if isinstance(each, ast.Name) and each.id == node.id]
    stores = [each for each in uses if isinstance(each.ctx, ast.Store)]
    for statement in own_nodes(tree):
        if isinstance(statement, ast.Assign) and statement.targets == stores:
            return statement.value
    return None


def _results(
    model: type[Protocol], function: Any, node: ast.expr, depth: int = 0
) -> Iterator[ast.expr]:
    """The expressions whose value an expression can have."""
    branches: list[ast.expr] = []
    if isinstance(node, ast.BoolOp) and isinstance(node.op, ast.Or):
        # In a helper, `node.name or "unknown"` is a default. An explanation has several words.
        is_word = " " not in ast.unparse(node.values[-1])
        is_default = depth and is_word and isinstance(node.values[0], ast.Attribute | ast.Subscript)
        # Its other operands are its value only if they are true.
        branches = [] if is_default else [ast.Constant(True), node.values[-1]]
    elif isinstance(node, ast.BoolOp):
        branches = node.values[-1:]
    elif isinstance(node, ast.Tuple) and len(node.elts) == 2:
        # As in an `assert` with parentheses.
        branches = node.elts
    elif isinstance(node, ast.Name) and type(text := value_of(model, function, node)) is str:
        branches = [ast.Constant(text)]
    elif isinstance(node, ast.IfExp):
        branches = [node.body, node.orelse]
    elif value := _assigned_value(tree_of(function), node):
        branches = [value]
    elif isinstance(node, ast.Call):
        function, branches = _returns_of(model, function, node.func)
    elif isinstance(getter := _member(model, function, node), property):
        function = getter.fget
        branches = _returned_by(function)
    if not branches or depth > _MAX_DEPTH:
        yield node
        return
    for branch in branches:
        yield from _results(model, function, branch, depth + 1)


def _returns_of(model: type[Protocol], caller: Any, name: ast.expr) -> tuple[Any, list[ast.expr]]:
    """The expressions that a callee returns, and the function in which their names are resolved."""
    if isinstance(name, ast.Lambda):
        return caller, [name.body]
    for inner in ast.walk(tree_of(caller)):
        if isinstance(inner, ast.FunctionDef) and inner.name == ast.unparse(name):
            return caller, list(returned(inner))
    callee = value_of(model, caller, name) or _member(model, caller, name)
    return callee, _returned_by(callee)


def _returned_by(function: object) -> list[ast.expr]:
    tree = tree_of(function) if isinstance(function, FunctionType) else None
    if isinstance(tree, ast.Lambda):
        return [tree.body]
    return list(returned(tree)) if tree else []


def _member(model: type[Protocol], function: Any, node: ast.expr) -> Any:
    """What `view.name` finds, if one of the user's classes and no built-in one has that name."""
    if not isinstance(node, ast.Attribute) or any(hasattr(cls, node.attr) for cls in _BUILT_INS):
        return None
    namespaces = [function.__globals__]
    for base in filter(_is_examined, model.__mro__):
        namespaces.append(getattr(sys.modules.get(base.__module__), "__dict__", {}))
        # Inside a test, only the methods lead to the classes of the states.
        namespaces += [closure_of(each) for each in vars(base).values() if inspect.isfunction(each)]
    classes = {each for names in namespaces for each in names.values() if type(each) is type}
    ownership = ownership_of(model)
    owners = [cls for cls in classes if node.attr in vars(cls) and _is_examined(cls)]
    # A library's class must not make the name of the user's ambiguous.
    owners = [cls for cls in owners if ownership.is_users(cls.__module__)] or owners
    return vars(owners[0])[node.attr] if len(owners) == 1 else None


def _is_explained(results: list[ast.expr], context: str) -> bool:
    """Whether these are the results of a verdict with an explanation, and not of a name or label."""
    constants = [each.value for each in results if isinstance(each, ast.Constant)]
    # With `False`, `None` or "" for the other case, the text is meant to be true.
    if not all(constants):
        return False
    # A function that finds problems may also return a text for one, and a comparison for another.
    compares = any(isinstance(each, ast.Compare) for each in results)
    has_verdict = True in constants or (compares and context not in _FINDS_PROBLEMS)
    return has_verdict and any(map(_is_text, results))


def _is_text(node: ast.expr) -> bool:
    match node:
        case ast.Constant(str()) | ast.JoinedStr():
            return True
        case ast.BinOp(left, ast.Add() | ast.Mod(), right):
            return _is_text(left) or _is_text(right)
        case ast.Call(ast.Attribute(template, "format")):
            return _is_text(template)
    return False

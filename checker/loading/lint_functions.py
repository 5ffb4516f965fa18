"""Finds the functions of a model that return no valid result, or change their arguments."""

import ast
import dataclasses
import inspect
from collections.abc import Iterator, Sequence
from typing import Any

import attrs

from splitbrain.errors import is_engine
from splitbrain.loading.findings import DISCARDED_COPY, LintFinding, finding_at, finding_in
from splitbrain.loading.source import own_nodes, reachable, returned, tree_of, value_of
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Handler, Protocol, Send, to

_OUTCOME = (
    "return Outcome(state, sends), Outcome(s) to ignore the event, or () if it is not enabled"
)
_COPY = "return a copy, made with attrs.evolve or dataclasses.replace"
_COPIERS = (attrs.evolve, dataclasses.replace)
#: The methods of mutable collections, and what replaces each.
_MUTATORS = {
    "add": "{} | {{item}}",
    "append": "(*{}, item)",
    "discard": "{} - {{item}}",
    "extend": "(*{}, *items)",
    "remove": "{} - {{item}}",
    "set": "{} | {{key: value}}",
    "update": "{} | other",
}


def function_errors(protocol: type[Protocol], table: Sequence[Handler]) -> Iterator[LintFinding]:
    """The errors in the handlers, the properties and `initial`."""
    for handler in table:
        method = getattr(protocol, handler.name)
        if tree := _own_tree(method):
            yield from _missing_returns(method, _OUTCOME)
            yield from _wrong_results(protocol, method, tree)
            yield from _mutations(method, tree)
            yield from _discarded_copies(protocol, method)
            yield from _mixed_sends(protocol, method, tree)
    yield from _missing_returns(protocol.initial, "return the local state")
    listed = protocol.properties if isinstance(protocol.properties, tuple | list) else ()
    for prop in listed:
        if type(prop) is Property:
            yield from _missing_returns(inspect.unwrap(prop.function), "return True or False")
        elif inspect.isfunction(prop):
            text = f"{prop.__name__} is listed as a property: decorate it, as with @invariant"
            yield finding_in(protocol, "properties", "property", text)


def _own_tree(function: Any) -> ast.FunctionDef | None:
    tree = tree_of(function)
    is_own = isinstance(tree, ast.FunctionDef) and not is_engine(function.__module__)
    return tree if is_own else None


def _missing_returns(function: Any, remedy: str) -> Iterator[LintFinding]:
    tree = _own_tree(function)
    if tree is None or inspect.isgeneratorfunction(function):
        return
    if _can_complete(tree.body):
        text = f"{tree.name} can end without a return: {remedy}"
        yield finding_at(function, tree.body[-1], "return", text)
    for node in own_nodes(tree):
        match node:
            case ast.Return(None | ast.Constant(None)):
                yield finding_at(function, node, "return", f"{tree.name} returns None: {remedy}")


def _can_complete(block: Sequence[ast.stmt]) -> bool:
    """Whether control can pass the end of a block. In doubt, it cannot."""
    match block[-1] if block else None:
        case ast.Return() | ast.Raise() | ast.Assert() | ast.While(ast.Constant()):
            return False
        case ast.Expr(ast.Call(ast.Name("assert_never") | ast.Attribute(attr="assert_never"))):
            return False
        case ast.If(body=body, orelse=orelse):
            return _can_complete(body) or _can_complete(orelse)
        case ast.For(orelse=body) | ast.While(orelse=body) | ast.With(body=body):
            return _can_complete(body)
        case ast.Try(body=body, orelse=orelse):
            return _can_complete(orelse or body)
        case ast.Match(cases=cases):
            return any(_can_complete(case.body) for case in cases)
    return True


def _wrong_results(
    protocol: type[Protocol], method: Any, tree: ast.FunctionDef
) -> Iterator[LintFinding]:
    """Local states and sends that are returned outside an Outcome."""
    state = [argument.arg for argument in tree.args.args[1:2]]
    for result in returned(tree):
        for each in getattr(result, "elts", [result]):
            callee = _callee(protocol, method, each)
            if callee in _COPIERS and each.args:
                each = each.args[0]
            if ast.unparse(each) in state or callee in (Send, to):
                text = f"{tree.name} returns no Outcome: write Outcome(state, sends)"
                yield finding_at(method, result, "return", text)


def _discarded_copies(protocol: type[Protocol], method: Any) -> Iterator[LintFinding]:
    for function, tree in reachable(protocol, method):
        # A copy may be made only for the exception of a validator.
        attempts = [node.body for node in own_nodes(tree) if isinstance(node, ast.Try)]
        for node in (each for each in own_nodes(tree) if isinstance(each, ast.Expr)):
            if _callee(protocol, function, node.value) in _COPIERS and [node] not in attempts:
                yield finding_at(function, node, "mutation", f"this call {DISCARDED_COPY}")


def _mixed_sends(
    protocol: type[Protocol], method: Any, tree: ast.FunctionDef
) -> Iterator[LintFinding]:
    for node in own_nodes(tree):
        match node:
            case ast.BinOp(ast.List() | ast.ListComp(), ast.Add(), other) | ast.BinOp(
                other, ast.Add(), ast.List() | ast.ListComp()
            ) if _callee(protocol, method, other) is to:
                text = f"{tree.name} adds a list to the tuple of to(): write [to(...), Send(...)]"
                yield finding_at(method, node, "outcome", text)


def _callee(protocol: type[Protocol], method: Any, node: ast.AST) -> Any:
    return value_of(protocol, method, node.func) if isinstance(node, ast.Call) else None


def _mutations(method: Any, tree: ast.FunctionDef) -> Iterator[LintFinding]:
    """Statements that change a field of an argument in place."""
    arguments = {argument.arg for argument in tree.args.args[1:]}
    for node in own_nodes(tree):
        match node:
            case ast.Attribute(ctx=ast.Store()):
                field = node
                replacement = "..."
            case ast.Subscript(ast.Attribute() as field, ctx=ast.Store()):
                replacement = _MUTATORS["set"]
            case ast.Expr(ast.Call(ast.Attribute(ast.Attribute() as field, name))) if (
                name in _MUTATORS
            ):
                replacement = _MUTATORS[name]
            case _:
                continue
        if ast.unparse(field.value) in arguments:
            path = ast.unparse(field)
            remedy = f"{_COPY}, with {field.attr}={replacement.format(path)}"
            yield finding_at(
                method, node, "mutation", f"{tree.name} cannot change {path}: {remedy}"
            )

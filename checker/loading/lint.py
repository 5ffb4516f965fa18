"""Finds likely mistakes in the source of a model."""

import ast
import inspect
from collections.abc import Iterator
from functools import cache
from itertools import chain
from types import FunctionType
from typing import Any

from splitbrain.errors import is_engine
from splitbrain.loading.conditions import conjuncts, joined_lambda, needing_whole_runs
from splitbrain.loading.findings import LintFinding, finding_at, finding_in
from splitbrain.loading.ignored_settings import setting_findings
from splitbrain.loading.lint_functions import function_errors
from splitbrain.loading.lint_values import value_errors
from splitbrain.loading.source import names_used, reachable, tree_of, value_of
from splitbrain.loading.unlisted import unlisted
from splitbrain.spec.claims.default_properties import default_properties
from splitbrain.spec.claims.views import classes_in
from splitbrain.spec.components import components
from splitbrain.spec.inspection.annotations import signature_of
from splitbrain.spec.parameters import parameters_of
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Handler, Outcome, Protocol, Send, handlers, to
from splitbrain.spec.roles import belongs, named
from splitbrain.spec.subject import subject_class


def lint(protocol: type[Protocol]) -> tuple[LintFinding, ...]:
    """The findings for a model, in line order."""
    table = handlers(protocol)
    found = chain(
        _bounds(protocol, table),
        _forgotten(protocol, table),
        _untaken(protocol, table),
        _undecorated(protocol),
        setting_findings(protocol),
        unreceived(protocol, table),
        errors_in(protocol, table),
        _without_role(protocol, table),
        _unlisted_properties(protocol),
    )
    return tuple(sorted(dict.fromkeys(found), key=lambda each: (each.file, each.line, each.text)))


def errors_in(protocol: type[Protocol], table: tuple[Handler, ...]) -> Iterator[LintFinding]:
    """The mistakes in values and functions that end a check which reaches them."""
    if not subject_class(protocol).has_plain_states:
        return
    messages = [handler.message for handler in table if handler.message]
    methods = [getattr(protocol, handler.name) for handler in table]
    for function, tree in reachable(protocol, *methods):
        messages += [message for message, _ in _sent(protocol, function, tree)]
    yield from value_errors(protocol, messages, methods)
    yield from function_errors(protocol, table)


# -- bounds ----------------------------------------------------------------------------------


def _bounds(protocol: type[Protocol], table: tuple[Handler, ...]) -> Iterator[LintFinding]:
    """Bounds of the scope that are written as guards or in handlers, instead of as limits."""
    if needing_whole_runs(_checked_properties(protocol)):
        # A limit would leave them without a verdict.
        return
    # Rules of the algorithm also read `nodes`.
    bounds = {parameter.name for parameter in parameters_of(protocol) if parameter.bounds} - {
        "nodes"
    }
    for handler in table:
        if handler.kind == "request":
            # Progress properties ignore client requests.
            continue
        function = getattr(protocol, handler.name)
        for reached, tree in reachable(protocol, function):
            for condition in _refusals(tree):
                for parameter in _compared(protocol, reached, condition) & bounds:
                    text = f"{handler.name} does nothing beyond the bound {parameter}"
                    yield finding_at(reached, condition, "bound", f"{text}: {_remedy(handler)}")
        if handler.when is None or (guard := tree_of(handler.when)) is None:
            continue
        for part in conjuncts(guard.body) if isinstance(guard, ast.Lambda) else [guard]:
            remedy = _remedy(handler, part)
            for parameter in _compared(protocol, handler.when, part) & bounds:
                text = f"when stops {handler.name} at the bound {parameter}"
                yield finding_at(handler.when, guard, "bound", f"{text}: {remedy}")
            for field in _counted(tree_of(function)) & _capped(part):
                text = f"the guard (when) of {handler.name} bounds the counter {field}"
                yield finding_at(handler.when, guard, "bound", f"{text}: {remedy}")


def _checked_properties(protocol: type[Protocol]) -> list[Property]:
    """The default properties and the author's own, but not the optional ones of a shipped base."""
    try:
        model = protocol()
        found = [*default_properties(model), *(p for p in model.properties if not p.is_shipped)]
    except Exception:
        # It has a required parameter, or a mistake that another rule reports.
        found = [*protocol.properties] if isinstance(protocol.properties, tuple | list) else []
    return [prop for prop in found if isinstance(prop, Property)]


def _remedy(handler: Handler, part_of_guard: ast.AST | None = None) -> str:
    if handler.kind not in ("timeout", "poll", "meet"):
        return "bound the triggering timeout or poll with limit="
    change = "move it into the limit= of the decorator"
    if isinstance(part_of_guard, ast.expr) and joined_lambda(handler.when, handler.limit):
        change = (
            f"remove it there and write it as limit={joined_lambda(handler.limit, part_of_guard)}"
        )
    return f"if this is a bound and not a rule, {change}"


@cache
def _refusals(tree: ast.AST) -> tuple[ast.expr, ...]:
    """The conditions on which a function returns (): the event is not enabled."""
    found = []
    for node in ast.walk(tree):
        match node:
            case ast.If(test=test, body=[ast.Return(value=ast.Tuple(elts=[]) | ast.List(elts=[]))]):
                found.append(test)
            case ast.Return(value=ast.IfExp(test=test, body=body, orelse=other)):
                if any(
                    isinstance(end, ast.Tuple | ast.List) and not end.elts for end in (body, other)
                ):
                    found.append(test)
    return tuple(found)


def _compared(protocol: type[Protocol], function: Any, condition: ast.AST) -> set[str]:
    """The parameters with which a condition, or a method that it calls, compares a field."""
    trees = [condition]
    for part in ast.walk(condition):
        called = value_of(protocol, function, part.func) if isinstance(part, ast.Call) else None
        if isinstance(called, FunctionType) and (tree := tree_of(called)) is not None:
            trees.append(tree)
    comparisons = [
        part for tree in trees for part in ast.walk(tree) if isinstance(part, ast.Compare)
    ]
    return {
        parameter
        for comparison in comparisons
        for parameter in _attributes(comparison, "self")
        if _attributes(comparison, "s")
    }


def _attributes(tree: ast.AST, owner: str) -> set[str]:
    """The attributes of the variable of this name."""
    return {
        part.attr
        for part in ast.walk(tree)
        if isinstance(part, ast.Attribute)
        and isinstance(part.value, ast.Name)
        and part.value.id == owner
    }


def _counted(tree: ast.AST) -> set[str]:
    """The fields that a handler raises by a number, as in `evolve(s, term=s.term + 1)`."""
    return {
        part.arg
        for part in ast.walk(tree)
        if isinstance(part, ast.keyword)
        and part.arg is not None
        and isinstance(part.value, ast.BinOp)
        and isinstance(part.value.op, ast.Add)
        and part.arg in _attributes(part.value, "s")
    }


def _capped(guard: ast.AST) -> set[str]:
    """The fields that must be below a number."""
    return {
        part.left.attr
        for part in ast.walk(guard)
        if isinstance(part, ast.Compare)
        and isinstance(part.left, ast.Attribute)
        and isinstance(part.ops[0], ast.Lt | ast.LtE)
        and isinstance(part.comparators[0], ast.Constant | ast.Name)
    }


# -- participants of a step ---------------------------------------------------------------


def _forgotten(protocol: type[Protocol], table: tuple[Handler, ...]) -> Iterator[LintFinding]:
    """Changes to a component or peer that no outcome returns."""
    for handler in table:
        function = getattr(protocol, handler.name)
        tree = tree_of(function)
        taken = {share.name for share in handler.shares}
        if handler.kind == "meet" and not handler.reply:
            taken.add(tuple(signature_of(function).parameters)[2])
        if tree is None or not taken:
            continue
        given = {part.arg for part in ast.walk(tree) if isinstance(part, ast.keyword)}
        names = [part for part in ast.walk(tree) if isinstance(part, ast.Name)]
        for name in names:
            if isinstance(name.ctx, ast.Store) and name.id in taken - given:
                text = f"{handler.name} changes {name.id} but returns it in no outcome"
                remedy = f"write Outcome(..., {name.id}={name.id})"
                yield finding_at(function, name, "outcome", f"{text}: {remedy}")


def _untaken(protocol: type[Protocol], table: tuple[Handler, ...]) -> Iterator[LintFinding]:
    """Components that no handler takes."""
    taken = {share.name for handler in table for share in handler.shares}
    for component in components(protocol):
        if component.name not in taken:
            function = getattr(protocol, component.name)
            text = f"no handler takes the component {component.name}: name it in a signature"
            yield LintFinding(
                inspect.getfile(function), function.__code__.co_firstlineno, "component", text
            )


# -- handlers --------------------------------------------------------------------------------


def _undecorated(protocol: type[Protocol]) -> Iterator[LintFinding]:
    """Unused methods that return outcomes, and so probably lack a decorator."""
    decorated = {handler.name for handler in handlers(protocol)}
    own = [cls for cls in protocol.__mro__ if not is_engine(cls.__module__) and cls is not object]
    named = {name for cls in own for name in names_used(cls)}
    for cls in own:
        above = cls.__mro__[1:]
        for name, function in vars(cls).items():
            # An override is called through its base class.
            if (
                not isinstance(function, FunctionType)
                or name in decorated | named
                or any(name in vars(base) for base in above)
            ):
                continue
            tree = tree_of(function)
            if tree is not None and _makes_outcome(protocol, function):
                text = f"{name} looks like a handler, but is never called"
                remedy = (
                    "write @upon(Message), @timeout(), @poll(...), @meet() or @request() above it"
                    " (for the crash of a peer, @upon(Suspect))"
                )
                yield finding_at(function, tree, "handler", f"{text}: {remedy}")


def _makes_outcome(protocol: type[Protocol], function: Any) -> bool:
    return any(
        isinstance(part, ast.Call) and value_of(protocol, reached, part.func) is Outcome
        for reached, tree in reachable(protocol, function)
        for part in ast.walk(tree)
    )


# -- messages --------------------------------------------------------------------------------


def unreceived(protocol: type[Protocol], table: tuple[Handler, ...]) -> Iterator[LintFinding]:
    """Messages that are sent and that no method handles."""
    received = {handler.message for handler in table}
    for function, tree in reachable(protocol, *(getattr(protocol, h.name) for h in table)):
        for message, node in _sent(protocol, function, tree):
            if message not in received:
                text = f"{message.__name__} is sent, but has no handler"
                remedy = f"add a method with @upon({message.__name__})"
                yield finding_at(function, node, "message", f"{text}: {remedy}")


def _sent(protocol: type[Protocol], function: Any, tree: ast.AST) -> Iterator[tuple[type, ast.AST]]:
    """The classes of messages that a function gives to `Send` or `to`."""
    made = {
        target.id: node.value
        for node in ast.walk(tree)
        if isinstance(node, ast.Assign)
        for target in node.targets
        if isinstance(target, ast.Name)
    }
    for node in ast.walk(tree):
        if isinstance(node, ast.Call) and value_of(protocol, function, node.func) in (Send, to):
            given = [
                *node.args[1:2],
                *(word.value for word in node.keywords if word.arg == "message"),
            ]
            listed = [
                each for message in given if isinstance(message, ast.List) for each in message.elts
            ]
            for message in (*given, *listed):
                if isinstance(message, ast.Name):
                    message = made.get(message.id, message)
                if isinstance(message, ast.Call):
                    kind = value_of(protocol, function, message.func)
                    if isinstance(kind, type):
                        yield kind, node


# -- roles -----------------------------------------------------------------------------------


def _without_role(protocol: type[Protocol], table: tuple[Handler, ...]) -> Iterator[LintFinding]:
    """Handlers for a role that no annotation of `initial` or of a component names."""
    begins = classes_in(protocol.initial)
    shared = [classes_in(getattr(protocol, each.name)) for each in components(protocol)]
    if not all(shared):
        return
    for handler in table:
        if any(belongs(cls, handler.roles) for classes in shared for cls in classes):
            continue
        if begins and handler.roles and not any(belongs(cls, handler.roles) for cls in begins):
            function = getattr(protocol, handler.name)
            tree = tree_of(function)
            if tree is not None:
                text = f"{handler.name} handles a {named(handler.roles)}, but no node has that role"
                remedy = f"initial returns a {named(begins)}"
                yield finding_at(function, tree, "role", f"{text}: {remedy}")


# -- properties ------------------------------------------------------------------------------


def _unlisted_properties(protocol: type[Protocol]) -> Iterator[LintFinding]:
    """Properties that no check would evaluate."""
    if not isinstance(protocol.properties, tuple | list):
        return
    for name, prop in unlisted(protocol).items():
        text = f"{name} is never checked: add it to `properties`"
        function = inspect.unwrap(prop.function)
        if type(prop) is Property and (tree := tree_of(function)):
            yield finding_at(function, tree, "property", text)
        else:
            yield finding_in(protocol, "properties", "property", text)

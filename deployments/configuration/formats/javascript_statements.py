"""Scopes and control flow for constant propagation through JavaScript."""

from abc import ABC, abstractmethod
from collections import ChainMap
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from attrs import define, field, frozen

from splitbrain.configuration.diagnostics import Place, UnknownValueError
from splitbrain.configuration.formats.javascript_syntax import (
    CONSTANTS,
    FUNCTIONS,
    WRAPPERS,
    Syntax,
    children,
    fields,
    text_of,
)
from splitbrain.configuration.formats.javascript_values import (
    GAP,
    Unknown,
    Value,
    doubt_of,
)
from splitbrain.configuration.sources import Source

MAX_STEPS = 200_000
MAX_ITERATIONS = 64


@frozen(eq=False)
class Function:
    node: Syntax
    scope: ChainMap[str, Value]


class Jump(Exception):
    """A break, continue, return, throw or quit()."""

    def __init__(self, kind: str, value: Value) -> None:
        self.kind = kind
        self.value = value


@define
class Statements(ABC):
    source: Source
    scope: ChainMap[str, Value] = field(factory=ChainMap)
    #: The variables of the current function, to which `var` adds.
    locals: Any = None
    uncalled: dict[Function, None] = field(factory=dict)
    #: Each assignment so far, as (object, None) or (variables, name).
    changes: list[tuple[Any, str | None]] = field(factory=list)
    #: The conditions of the enclosing branches, and those of jumps that may have been taken.
    conditions: list[Unknown] = field(factory=list)
    jumps: list[Unknown] = field(factory=list)
    steps: int = 0

    @abstractmethod
    def assign(self, node: Syntax, value: Value) -> Value:
        """Store a value in a variable, a property or a pattern."""

    def place(self, node: Syntax) -> Place:
        return self.source.place(node.start_point[0] + 1, node.start_point[1] + 1)

    def visit(self, node: Syntax) -> Value:
        if node is None:
            return Value(self.source.place())
        self.steps += 1
        if self.steps > MAX_STEPS:
            raise UnknownValueError(self.place(node), "the script is too long to analyse")
        result: Any = None
        if node.type in CONSTANTS:
            result = CONSTANTS[node.type]
        elif node.type in WRAPPERS:
            for child in children(node):
                result = self.visit(child)
        elif node.type in FUNCTIONS:
            result = Function(node, self.scope)
            self.uncalled[result] = None
        else:
            result = getattr(self, f"on_{node.type}", self.unsupported)(node)
        return result if isinstance(result, Value) else Value(self.place(node), result)

    def unsupported(self, node: Syntax) -> Unknown:
        for child in children(node):
            with self.branch(Unknown.INPUT):
                self.spoil(self.visit(child))
        return Unknown.INPUT

    def spoil(self, value: Value) -> None:
        """Forget the content of an object that may be changed unseen."""
        if isinstance(value.data, list | dict):
            parts = [*value.elements, *value.entries.values()]
            value.data = Unknown.INPUT
            for part in parts:
                self.spoil(part)

    @contextmanager
    def branch(self, doubt: Unknown) -> Iterator[None]:
        """Analyse code that may not run. Its assignments are unknown afterwards."""
        start = len(self.changes)
        self.conditions.append(doubt)
        try:
            yield
        except Jump as jump:
            if jump.kind not in ("throw", "quit"):
                self.jumps.append(doubt)
        self.conditions.pop()
        self.forget(start, doubt)

    def forget(self, start: int, doubt: Unknown) -> None:
        for target, name in self.changes[start:]:
            if name is None:
                target.data = doubt
            else:
                target[name] = Value(target[name].place, doubt)
        del self.changes[start:]

    def on_program(self, node: Syntax) -> Value | None:
        outer = self.scope
        self.scope = self.scope.new_child()
        result = None
        try:
            for child in sorted(children(node), key=lambda child: child.type != FUNCTIONS[0]):
                result = self.visit(child)
                if child.type == FUNCTIONS[0]:
                    self.scope[text_of(child.child_by_field_name("name"))] = result
                elif text_of(child).startswith(GAP):
                    raise UnknownValueError(result.place, "this statement is not in the files")
        finally:
            self.scope = outer
        return result

    on_statement_block = on_program

    def on_variable_declarator(self, node: Syntax) -> None:
        name, initial = fields(node, "name value")
        value = self.visit(initial)
        hoisted = self.scope.maps[-1] if self.locals is None else self.locals
        variables = self.scope.maps[0] if node.parent.type == "lexical_declaration" else hoisted
        if initial or text_of(name) not in variables:
            variables[text_of(name)] = value
            self.assign(name, value)

    def on_if_statement(self, node: Syntax) -> Any:
        condition, *arms = fields(node, "condition consequence alternative")
        test = self.visit(condition)
        if not test.doubt:
            return self.visit(arms[not test.truthy])
        for arm in arms:
            with self.branch(test.doubt):
                value = self.visit(arm)
                if node.type == "ternary_expression":
                    self.spoil(value)
        return test.doubt

    on_ternary_expression = on_if_statement

    def on_try_statement(self, node: Syntax) -> None:
        body, handler, finalizer = fields(node, "body handler finalizer")
        try:
            self.visit(body)
        except Jump as jump:
            # The body may fail before it jumps.
            if jump.kind not in ("throw", "quit"):
                self.jumps.append(Unknown.RESULT)
        if handler:
            error, block = fields(handler, "parameter body")
            self.scope[text_of(error)] = Value(self.place(handler), Unknown.RESULT)
            with self.branch(Unknown.RESULT):
                self.visit(block)
        self.visit(finalizer)

    def on_return_statement(self, node: Syntax) -> None:
        raise Jump(node.type.partition("_")[0], self.visit(next(iter(children(node)), None)))

    on_break_statement = on_continue_statement = on_throw_statement = on_return_statement

    def iterate(self, body: Syntax) -> bool:
        """Analyse one iteration, and return whether the loop continues."""
        undecided = len(self.jumps)
        try:
            self.visit(body)
        except Jump as jump:
            if self.jumps[undecided:]:
                return True  # An earlier jump may have skipped this one.
            if jump.kind not in ("break", "continue"):
                raise
            return jump.kind == "continue"
        return True

    def on_for_statement(self, node: Syntax) -> None:
        initializer, condition, increment, body = fields(
            node, "initializer condition increment body"
        )
        self.visit(initializer)
        if node.type == "do_statement" and not self.iterate(body):
            return
        for _ in range(MAX_ITERATIONS):
            if (test := self.visit(condition)).doubt:
                break
            if not (test.truthy and self.iterate(body)):
                return
            self.visit(increment)
        # The second pass sees everything that the loop assigns as unknown.
        for _ in range(2):
            with self.branch(test.doubt or Unknown.RESULT):
                self.iterate(body)
                self.visit(increment)

    on_while_statement = on_do_statement = on_for_statement

    def on_for_in_statement(self, node: Syntax) -> None:
        left, keyword, right, body = fields(node, "left operator right body")
        items = self.visit(right)
        if not isinstance(items.data, list | dict):
            with self.branch(doubt_of([items])):
                self.assign(left, Value(items.place, doubt_of([items])))
                self.iterate(body)
        for key in [*items.entries, *map(str, range(len(items.elements)))]:
            self.assign(left, items.get(key) if keyword.type == "of" else Value(items.place, key))
            if not self.iterate(body):
                break

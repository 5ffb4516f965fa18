"""Executes the statements and expressions of one call on symbolic values."""

import ast
import operator
from collections.abc import Sequence
from contextlib import suppress
from functools import partial, reduce
from typing import Any, Protocol

import attrs

from splitbrain.proofs.trusted import bags, logic, operators, subset
from splitbrain.proofs.trusted.bags import Elements
from splitbrain.proofs.trusted.paths import Context, DeadEndError, ImpossibleError
from splitbrain.proofs.trusted.source import FunctionSource
from splitbrain.proofs.trusted.values import (
    Bag,
    Iterator,
    RecordValue,
    Replies,
    Term,
    Unknown,
    Value,
    is_plain,
    is_printable,
)

_BINARY = {
    ast.Add: operator.add, ast.Sub: operator.sub, ast.Mult: operator.mul, ast.Mod: operator.mod,
    ast.Div: operator.truediv, ast.FloorDiv: operator.floordiv, ast.BitOr: operator.or_,
    ast.BitAnd: operator.and_,
}  # fmt: skip
_ORDER = {ast.Lt: operator.lt, ast.LtE: operator.le, ast.Gt: operator.gt, ast.GtE: operator.ge}
_DISPLAYS = {
    ast.Tuple: tuple, ast.List: list, ast.Set: set, ast.ListComp: list, ast.SetComp: set,
}  # fmt: skip
#: The value of a comprehension's variable before its clause has bound it.
_UNBOUND: Any = object()
#: The key of `**mapping` in a display.
_UNPACKED: Any = object()


class _MaybeUnbound(Unknown):
    """The value of a variable that only a loop assigns."""


class Calls(Protocol):
    """The part of the interpreter that a frame uses."""

    cx: Context

    def load(self, value: Any) -> Value:
        """Convert a constant of the model."""

    def attribute(self, value: Value, name: str, after: type | None = None) -> Value:
        """Look up an attribute."""

    def call(self, callee: Value, arguments: list[Value], keywords: dict[str, Value]) -> Value:
        """Call a value."""


@attrs.frozen(eq=False)
class _Exit:
    """The `return`, `break` or `continue` statement that ended a block."""

    statement: type[ast.stmt]
    value: Value = None


class Frame:
    """The variables of one call. Every subexpression that Python may evaluate is interpreted."""

    def __init__(
        self,
        calls: Calls,
        source: FunctionSource,
        variables: dict[str, Value],
        *,
        returns_verdict: bool = False,
    ) -> None:
        """returns_verdict: its result only matters if it is True, as that of a property."""
        self._returns_verdict = returns_verdict
        self._calls = calls
        self._cx = calls.cx
        self._source = source
        self._variables = variables

    def run(self) -> Value:
        """Execute the function, and return its result."""
        body = self._source.definition.body
        if not isinstance(body, list):
            return self._evaluate(body)
        ended = self._block(body)
        return ended.value if ended else None

    def _copy(self) -> Frame:
        variables = dict(self._variables)
        return Frame(self._calls, self._source, variables, returns_verdict=self._returns_verdict)

    def _move_to(self, node: ast.AST) -> None:
        self._cx.location = self._source.locate(node)

    # -- statements ------------------------------------------------------------------------

    def _block(self, statements: Sequence[ast.stmt]) -> _Exit | None:
        for statement in statements:
            self._move_to(statement)
            if ended := self._execute(statement):
                return ended
        return None

    def _execute(self, statement: ast.stmt) -> _Exit | None:
        match statement:
            case ast.Return(value=ast.JoinedStr()) if self._returns_verdict:
                # The property is violated, whether its explanation is a string or raises.
                return _Exit(ast.Return, False)
            case ast.Return(value=value):
                return _Exit(ast.Return, self._evaluate(value) if value else None)
            case ast.Break() | ast.Continue():
                return _Exit(type(statement))
            case ast.Raise() | ast.Assert():
                self._assert(statement)
            case ast.If(test=test, body=body, orelse=orelse):
                return self._block(body if self._test(test) else orelse)
            case ast.For():
                return self._loop(statement)
            case ast.Assign(targets=targets, value=value):
                self._assign(statement, targets, value)
            case ast.AnnAssign(target=target, value=value) if value:
                self._assign(statement, [target], value)
            case ast.AugAssign():
                self._augment(statement)
        return None

    def _assert(self, statement: ast.Raise | ast.Assert) -> None:
        cx = self._cx
        if not cx.in_goal:
            cx.notes.assertions.add(cx.location)
        if isinstance(statement, ast.Raise):
            raise DeadEndError
        if not cx.in_goal:
            # The step continues either way, as it does under `python -O`.
            cx.explore(partial(self._evaluate, statement.test))
        elif not self._test(statement.test):
            raise DeadEndError

    def _assign(self, statement: ast.stmt, targets: list[ast.expr], expression: ast.expr) -> None:
        value = self._evaluate_iterable(expression)
        if isinstance(value, Iterator):
            name = targets[0].id if isinstance(targets[0], ast.Name) and not targets[1:] else ""
            if not subset.is_read_once(self._source, name, statement):
                raise self._cx.unsupported("an iterator that the next statement does not consume")
        for target in targets:
            self._bind(target, value)

    def _augment(self, statement: ast.AugAssign) -> None:
        cx = self._cx
        old = operators.narrow(cx, self._evaluate(statement.target))
        operand = operators.narrow(cx, self._evaluate(statement.value))
        cls = operators.class_of(old)
        op = _BINARY[type(statement.op)]
        may_mutate = cls in (None, list, set, dict) and operators.class_of(operand) is not int
        if may_mutate and not subset.is_unshared(self._source, statement):
            raise cx.unsupported("augmented assignment to a list, set or dict that may be shared")
        # Unlike `+` and `|`, these operators accept any iterable.
        if cls is list and op is operator.add:
            operand = bags.collect(list, bags.elements_of(cx, operand))
        self._bind(
            statement.target, operators.binary(cx, None if cls is dict else op, old, operand)
        )

    def _bind(self, target: ast.expr, value: Value) -> None:
        if isinstance(target, ast.Name):
            self._variables[target.id] = value
            return
        assert isinstance(target, ast.Tuple | ast.List)
        elements = bags.elements_of(self._cx, value)
        if isinstance(elements, Bag):
            elements = (self._cx.unknown(elements),) * len(target.elts)
        if len(elements) != len(target.elts):
            raise DeadEndError
        for part, element in zip(target.elts, elements, strict=True):
            self._bind(part, element)

    def _loop(self, loop: ast.For) -> _Exit | None:
        iterable = self._evaluate_iterable(loop.iter)
        if isinstance(iterable, Iterator) and iterable.lazy:
            raise self._cx.unsupported("a for statement over a generator")
        elements = bags.elements_of(self._cx, iterable)
        if isinstance(elements, Bag):
            return self._unbounded_loop(loop, elements)
        for element in elements:
            self._bind(loop.target, element)
            ended = self._block(loop.body)
            if ended and ended.statement is not ast.Continue:
                return ended if ended.statement is ast.Return else None
        return None

    def _unbounded_loop(self, loop: ast.For, elements: Bag) -> _Exit | None:
        """Execute a loop with an unknown number of iterations."""
        # As an exploration, which has a single path, the fixed point is computed only once.
        [(_, (frame, can_return))] = self._cx.explore(
            lambda: self._copy()._saturate(loop, elements)
        )
        self._variables = dict(frame._variables)
        if not can_return:
            return None
        if not self._cx.choose():
            if self._cx.is_extended:
                self._assume_no_return(loop, elements)
            return None
        returned, _ = self._iterate(loop, elements)
        if returned is None:
            raise ImpossibleError
        return returned

    def _assume_no_return(self, loop: ast.For, elements: Bag) -> None:
        """A loop that ran to its end has met no element for which its body certainly returns."""
        if any(isinstance(node, ast.Break) for node in ast.walk(loop)):
            return

        def returns(element: Value) -> tuple[Value, ...]:
            frame = self._copy()
            frame._bind(loop.target, element)
            ended = frame._block(loop.body)
            return (None,) if ended and ended.statement is ast.Return else ()

        bags.assume_empty(self._cx, bags.transform(self._cx, elements, returns))

    def _saturate(self, loop: ast.For, elements: Bag) -> tuple[Frame, bool]:
        """Make everything arbitrary that iterations can change. Also returns whether one returns."""
        is_stable = can_return = False
        while not is_stable:
            is_stable = True
            for _, (returned, variables) in self._cx.explore(lambda: self._iterate(loop, elements)):
                can_return = can_return or returned is not None
                self._move_to(loop)
                if not returned:
                    for name, value in variables.items():
                        old = self._variables.get(name, _UNBOUND)
                        self._variables[name] = self._widen(old, value)
                        is_stable = is_stable and self._variables[name] is old
        return self, can_return

    def _iterate(self, loop: ast.For, elements: Bag) -> tuple[_Exit | None, dict[str, Value]]:
        """Run any one iteration on a copy. Returns its `return`, if any, and the variables."""
        frame = self._copy()
        frame._bind(loop.target, bags.some_element(self._cx, elements))
        ended = frame._block(loop.body)
        return ended if ended and ended.statement is ast.Return else None, frame._variables

    def _widen(self, old: Value, new: Value) -> Value:
        """Return a value that includes both. It is `old` itself if that includes `new`."""
        if old is new:
            return old
        are_records = all(isinstance(each, RecordValue) and each.comparable for each in (old, new))
        if are_records and old.cls is new.cls:
            fields = {name: self._widen(v, new.fields[name]) for name, v in old.fields.items()}
            is_same = all(value is old.fields[name] for name, value in fields.items())
            return old if is_same else RecordValue(old.cls, fields)
        if old is _UNBOUND:
            return _MaybeUnbound(self._cx.forget(new).origin)
        unknown = self._cx.forget(old, new)
        return old if isinstance(old, Unknown) else unknown

    # -- expressions -----------------------------------------------------------------------

    def _test(self, node: ast.expr) -> bool:
        return operators.is_true(self._cx, self._evaluate(node))

    def _evaluate(self, node: ast.expr) -> Value:
        value = self._evaluate_iterable(node)
        if isinstance(value, Iterator):
            self._move_to(node)
            raise self._cx.unsupported("an iterator that is not consumed at once")
        return value

    def _evaluate_iterable(self, node: ast.expr) -> Value:
        """Evaluate an expression in a place that can consume an iterator."""
        cx = self._cx
        self._move_to(node)
        match node:
            case ast.Constant(value=value):
                return self._calls.load(value)
            case ast.Name(id=name):
                return self._lookup(name)
            case ast.Attribute(value=ast.Call(ast.Name(id="super"), [], []), attr=name):
                return self._inherited(name)
            case ast.Attribute(value=owner, attr=name):
                return self._calls.attribute(self._evaluate(owner), name)
            case ast.Subscript(value=container, slice=ast.Slice(lower, upper, step)):
                value = self._evaluate(container)
                bounds = [self._evaluate(each) if each else None for each in (lower, upper, step)]
                return operators.sliced(cx, value, bounds)
            case ast.Subscript(value=container, slice=key):
                return operators.subscript(cx, self._evaluate(container), self._evaluate(key))
            case ast.Call():
                return self._call(node)
            case ast.IfExp(test=test, body=body, orelse=orelse):
                return self._evaluate(body if self._test(test) else orelse)
            case ast.BoolOp():
                return self._short_circuit(node)
            case ast.UnaryOp(op=ast.Not(), operand=operand):
                formula = operators.truth(cx, self._evaluate(operand))
                return operators.as_value(logic.negation(formula))
            case ast.UnaryOp(op=sign, operand=operand):
                op = operator.sub if isinstance(sign, ast.USub) else None
                return operators.binary(cx, op, 0, self._evaluate(operand))
            case ast.BinOp(left=left, op=symbol, right=right):
                operands = self._evaluate(left), self._evaluate(right)
                return operators.binary(cx, _BINARY.get(type(symbol)), *operands)
            case ast.Compare():
                return self._compare(node)
            case ast.Tuple() | ast.List() | ast.Set():
                return bags.build(cx, _DISPLAYS[type(node)], self._display(node.elts))
            case ast.ListComp() | ast.SetComp():
                return bags.build(cx, _DISPLAYS[type(node)], self._comprehension(node, node.elt))
            case ast.GeneratorExp():
                return Iterator(self._comprehension(node, node.elt), lazy=True)
            case ast.DictComp():
                return self._dict_comprehension(node)
            case ast.Dict():
                return self._dict(node)
            case ast.JoinedStr():
                return self._format(node)
        raise cx.unsupported(subset.describe(node))

    def _lookup(self, name: str) -> Value:
        value = self._variables.get(name, _UNBOUND)
        if isinstance(value, _MaybeUnbound):
            return self._cx.unknown(Unknown(value.origin))
        if value is not _UNBOUND:
            return value
        if name in self._variables or self._source.is_local(name):
            raise self._cx.unsupported(f"reading {name} before it is assigned")
        return self._calls.load(self._source.outer_value(name))

    def _inherited(self, name: str) -> Value:
        """Return `super().name`."""
        source = self._source
        code = source.function.__code__
        receiver = code.co_varnames[0] if code.co_argcount else ""
        is_rebound = any(
            isinstance(node, ast.Name) and node.id == receiver and isinstance(node.ctx, ast.Store)
            for node in source.nodes
        )
        is_builtin = not source.is_local("super") and source.outer_value("super") is super
        if is_rebound or not (receiver and is_builtin and "__class__" in code.co_freevars):
            raise self._cx.unsupported("this use of super()")
        owner = source.outer_value("__class__")
        return self._calls.attribute(self._variables[receiver], name, after=owner)

    def _call(self, node: ast.Call) -> Value:
        cx = self._cx
        callee = self._evaluate(node.func)
        arguments = self._display(node.args, iterators=True)
        keywords = {}
        for keyword in node.keywords:
            value = keyword.value
            if not isinstance(value, ast.Lambda):
                keywords[str(keyword.arg)] = self._evaluate_iterable(value)
            elif callee is max or callee is min or callee is sorted:
                keywords["key"] = partial(self._apply, value)
            else:
                raise cx.unsupported("this use of a lambda")
        self._move_to(node)
        if isinstance(arguments, tuple):
            return self._calls.call(callee, list(arguments), keywords)
        # Only a string method or an arbitrary callee can take an unknown number of arguments.
        receiver = getattr(callee, "receiver", callee)
        if type(receiver) is not str and not isinstance(receiver, Unknown):
            raise cx.unsupported("a call with an unknown number of arguments")
        return cx.unknown(arguments, keywords)

    def _apply(self, function: ast.Lambda, argument: Value) -> Value:
        frame = self._copy()
        frame._variables[function.args.args[0].arg] = argument
        return frame._evaluate(function.body)

    def _short_circuit(self, node: ast.BoolOp) -> Value:
        stops_on = isinstance(node.op, ast.Or)
        for operand in node.values[:-1]:
            value = self._evaluate(operand)
            if operators.is_true(self._cx, value) == stops_on:
                return stops_on if isinstance(value, Term) and value.cls is bool else value
        return self._evaluate(node.values[-1])

    def _compare(self, node: ast.Compare) -> Value:
        cx = self._cx
        left = self._evaluate(node.left)
        formula = logic.TRUE
        for op, operand in zip(node.ops, node.comparators, strict=True):
            if not cx.branch(formula):
                return False
            right = self._evaluate(operand)
            match op:
                case ast.Eq() | ast.NotEq():
                    formula = operators.equal(cx, left, right)
                case ast.Is() | ast.IsNot():
                    formula = operators.identical(cx, left, right)
                case ast.In() | ast.NotIn():
                    formula = operators.contains(cx, right, left)
                case _:
                    formula = operators.order(cx, _ORDER[type(op)], left, right)
            if isinstance(op, ast.NotEq | ast.IsNot | ast.NotIn):
                formula = logic.negation(formula)
            left = right
        return operators.as_value(formula)

    def _display(self, nodes: list[ast.expr], iterators: bool = False) -> Elements:
        """Evaluate the items of a display, or the arguments of a call, which can be iterators."""
        evaluate = self._evaluate_iterable if iterators else self._evaluate
        return bags.concatenate(
            [
                bags.elements_of(self._cx, self._evaluate_iterable(node.value))
                if isinstance(node, ast.Starred)
                else (evaluate(node),)
                for node in nodes
            ]
        )

    def _dict(self, node: ast.Dict) -> Value:
        cx = self._cx
        keys = [self._evaluate(key) if key else _UNPACKED for key in node.keys]
        values = [self._evaluate(value) for value in node.values]
        if is_plain(keys) and not any(isinstance(key, tuple | list | dict) for key in keys):
            return dict(zip(keys, values, strict=True))
        if cx.is_extended:
            parts = [*map(self._entries, keys, values)]
            if all(parts):
                return reduce(partial(operators.merged, cx), filter(None, parts))
        return cx.unknown([cx.unknown() if key is _UNPACKED else key for key in keys], values)

    def _entries(self, key: Value, value: Value) -> Replies | None:
        """Return a part of a dict display, if its keys are processes."""
        if key is _UNPACKED:
            return value if isinstance(value, Replies) else None
        process = bags.process_term(self._cx, key)
        return None if process is None else operators.single_reply(self._cx, process, value)

    def _dict_comprehension(self, node: ast.DictComp) -> Value:
        if not self._cx.is_extended:
            return self._cx.unknown(self._comprehension(node, node.key, node.value))
        pair = ast.copy_location(ast.Tuple([node.key, node.value], ast.Load()), node)
        pairs = self._comprehension(node, pair)
        return operators.as_replies(pairs) or self._cx.unknown(pairs)

    def _format(self, node: ast.JoinedStr) -> Value:
        """Return a string, which is arbitrary unless it is made of known integers and strings.

        The parts of an arbitrary one are explored separately, so that they do not fork.
        """
        is_known = self._cx.is_extended
        for part in node.values:
            if isinstance(part, ast.FormattedValue):
                is_known = is_known and part.conversion == -1 and not part.format_spec
                for each in filter(None, (part.value, part.format_spec)):
                    results = self._cx.explore(partial(self._evaluate, each))
                    values = [value for _, value in results]
                    self._cx.forget(*values)
                    if part.format_spec or not is_printable(values):
                        self._cx.may_raise()
                    is_known = is_known and all(type(value) in (int, str) for value in values)
        if not is_known:
            return self._cx.forget()
        parts = (
            each.value if isinstance(each, ast.FormattedValue) else each for each in node.values
        )
        values = [self._evaluate(each) for each in parts]
        return "".join(map(str, values)) if is_plain(values) else self._cx.forget()

    def _comprehension(self, node: Any, *results: ast.expr) -> Elements:
        """Return the values of the `results` for each binding of a comprehension's variables."""
        iterable = self._evaluate_iterable(node.generators[0].iter)
        frame = self._copy()
        for clause in node.generators:
            frame._variables.update(dict.fromkeys(subset.bound_names(clause.target), _UNBOUND))
        return frame._generate(iterable, node, 0, results)

    def _generate(
        self, iterable: Value, node: Any, depth: int, results: Sequence[ast.expr]
    ) -> Elements:
        clause, *inner = node.generators[depth:]

        def produce(element: Value) -> Elements:
            frame = self._copy()
            frame._bind(clause.target, element)
            if not all(frame._test(condition) for condition in clause.ifs):
                return ()
            if inner:
                values = frame._evaluate_iterable(inner[0].iter)
                return frame._generate(values, node, depth + 1, results)
            return tuple(frame._evaluate(result) for result in results)

        elements = bags.elements_of(self._cx, iterable)
        if isinstance(elements, Bag):
            return bags.transform(self._cx, elements, produce)
        if self._cx.in_goal or not isinstance(node, ast.GeneratorExp):
            return bags.concatenate([produce(element) for element in elements])
        # The consumer of a generator can stop before an element that raises.
        parts = []
        path = self._cx.path
        path.recovering += 1
        with suppress(DeadEndError):
            for element in elements:
                parts.append(produce(element))
        path.recovering -= 1
        return bags.concatenate(parts)

"""Rewrites an expression, so that a part that is silently always true or false raises TypeError.

The guards look at values, so it does not matter how an expression has obtained them. Python compares
values in operators, in the methods of containers, and when it builds a set or a dict. Each of these
shows them to a `TextCheck`. A method or a lambda is wrapped, so that it can only be called.
"""

import ast
import operator
from collections.abc import Callable, Collection, Mapping, Set
from copy import deepcopy
from inspect import isroutine
from types import (
    BuiltinMethodType,
    MethodDescriptorType,
    MethodWrapperType,
    SimpleNamespace,
    WrapperDescriptorType,
)
from typing import Any, NoReturn

from splitbrain.loading import literal_comparisons as literals
from splitbrain.loading.text_comparisons import TextCheck, is_container

Operation = Callable[[Any, Any], Any]


def is_in(item: Any, container: Any) -> bool:
    return item in container


def is_not_in(item: Any, container: Any) -> bool:
    return item not in container


_OPERATIONS: dict[type[ast.AST], Operation] = {
    ast.Eq: operator.eq, ast.NotEq: operator.ne, ast.Is: operator.is_, ast.IsNot: operator.is_not,
    ast.Lt: operator.lt, ast.LtE: operator.le, ast.Gt: operator.gt, ast.GtE: operator.ge,
    ast.In: is_in, ast.NotIn: is_not_in,
    ast.BitAnd: operator.and_, ast.BitOr: operator.or_, ast.BitXor: operator.xor, ast.Sub: operator.sub,
}  # fmt: skip
#: These replace them if one of two sides is a literal.
_WITH_LITERAL: dict[type[ast.AST], Operation] = {
    ast.Eq: literals.equals_alike,
    ast.NotEq: literals.differs_from_alike,
    ast.In: literals.is_among_alike,
    ast.NotIn: literals.is_not_among_alike,
}
_SEARCHES = {table[kind] for table in (_OPERATIONS, _WITH_LITERAL) for kind in (ast.In, ast.NotIn)}
_GUARD = "__guard__"
_OPERATORS = "__operators__"


def guard_variables(check: TextCheck) -> dict[str, Any]:
    """The global variables that a rewritten expression needs."""
    operations = (*_OPERATIONS.values(), *_WITH_LITERAL.values())
    by_name = {operation.__name__: operation for operation in operations}
    return {_GUARD: _Guard(check), _OPERATORS: SimpleNamespace(**by_name)}


class GuardInserter(ast.NodeTransformer):
    """Makes an expression pass its values to the guard."""

    def __init__(self, enums: Collection[str]) -> None:
        self._enums = enums

    def visit(self, node: ast.AST) -> Any:
        match node:
            case ast.Compare(left, operators, others):
                table = _OPERATIONS
                if len(others) == 1 and self._has_literal(left, *others):
                    table = _OPERATIONS | _WITH_LITERAL
                    self._guard_conversion(left, others[0])
                    if isinstance(operators[0], ast.Eq | ast.NotEq):
                        self._guard_conversion(others[0], left)
                return self._chain(left, [table[type(each)] for each in operators], others)
            case ast.BinOp(left, kind, right) if type(kind) in _OPERATIONS:
                return self._chain(left, [_OPERATIONS[type(kind)]], [right])
            case ast.Attribute(ctx=ast.Load()) | ast.Lambda():
                return _guarded("read", self.generic_visit(node))
            case ast.Call() | ast.Set() | ast.SetComp() | ast.Dict() | ast.DictComp():
                return _guarded("built", self.generic_visit(node))
        return self.generic_visit(node)

    def _has_literal(self, *sides: ast.expr) -> bool:
        return any(literals.is_literal(side, self._enums) for side in sides)

    def _guard_conversion(self, side: ast.expr, other: ast.expr) -> None:
        """Show the guard the enum in `n.role.name == "leader"` or `str(n.role) == "LEADER"`."""
        if isinstance(other, ast.Dict) or not self._has_literal(other):
            return
        match side:
            case ast.Attribute(value, "name" | "value" as form):
                side.value = _guarded("converted", value, ast.Constant(form), deepcopy(other))
            case ast.Call(ast.Name("str"), [value]):
                side.args = [_guarded("converted", value, ast.Constant("str"), deepcopy(other))]

    def _chain(self, first: ast.expr, operations: list[Operation], others: list[ast.expr]) -> Any:
        """`a == b in c` becomes `operand(a) < operand(b, eq) < operand(c, is_in)`.

        Python then still evaluates each side at most once, and stops at the first false link.
        """
        # `semantics/calls/references.py` notices a test of identity by the name `is_` in the code.
        operands = [
            _guarded("operand", self.visit(other), _member(_OPERATORS, operation.__name__))
            for operation, other in zip(operations, others, strict=True)
        ]
        start = _guarded("operand", self.visit(first))
        return ast.Compare(start, [ast.Lt() for _ in operands], operands)


def _guarded(method: str, *arguments: Any) -> ast.expr:
    return ast.Call(_member(_GUARD, method), [*arguments], [])


def _member(variable: str, name: str) -> ast.expr:
    return ast.Attribute(ast.Name(variable, ast.Load()), name, ast.Load())


class _Guard:
    """Gets the values of one expression."""

    def __init__(self, check: TextCheck) -> None:
        self._check = check

    def operand(self, value: Any, operation: Operation = operator.eq) -> _Operand:
        """One side of an operator. The operation is that on its left."""
        if type(value) is _Uncalled:
            value.refuse()
        return _Operand(value, operation, self._check)

    def read(self, value: Any) -> Any:
        """An attribute or a lambda."""
        if callable(value) and isroutine(value):
            return _Uncalled(value, self._check)
        return value

    def converted(self, value: Any, form: str, literal: Any) -> Any:
        """A value whose text is about to be compared with a literal."""
        self._check.conversion(value, form, literal)
        return value

    def built(self, value: Any) -> Any:
        """The result of a call, or a new set or dict."""
        if isinstance(value, set | frozenset | dict):
            self._check.members(value, value)
        return self.read(value)


class _Operand:
    __slots__ = ("_check", "_operation", "_value")

    def __init__(self, value: Any, operation: Operation, check: TextCheck) -> None:
        self._value = value
        self._operation = operation
        self._check = check

    def __lt__(self, other: _Operand) -> Any:
        left = self._value
        right = other._value
        if other._operation in _SEARCHES:
            right = self._check.searched([left], right)
        else:
            self._check.values(left, right)
        return other._operation(left, right)


class _Uncalled:
    """A method or a function. Python would take it for true, and for unequal to any result."""

    def __init__(self, function: Any, check: TextCheck) -> None:
        self._function = function
        self._check = check

    def __call__(self, /, *arguments: Any, **keywords: Any) -> Any:
        function = self._function
        if isinstance(function, MethodDescriptorType | WrapperDescriptorType) and arguments:
            # As in `set.intersection(a, b)`.
            receiver, *others = arguments
            return function(receiver, *self._tested(receiver, others), **keywords)
        receiver = getattr(function, "__self__", None)
        is_built_in = isinstance(function, BuiltinMethodType | MethodWrapperType)
        # A model's own method may convert the text that it gets.
        if is_built_in or isinstance(receiver, Mapping):
            return function(*self._tested(receiver, [*arguments]), **keywords)
        return function(*arguments, **keywords)

    def _tested(self, receiver: Any, arguments: list[Any]) -> list[Any]:
        """The arguments of a method, once those that it compares have been tested."""
        if self._function.__name__ in ("__eq__", "__ne__"):
            self._check.members([receiver], arguments)
        elif is_container(receiver):
            # A further argument of `get` or `index` is a default or a position.
            self._check.members(receiver, arguments[:1])
        if isinstance(receiver, Set):
            return [self._check.searched(receiver, argument) for argument in arguments]
        return arguments

    def __repr__(self) -> str:
        return f"the function {self._function.__name__}"

    def refuse(self, *_: Any) -> NoReturn:
        """Raise TypeError, because the function is used in place of its result."""
        name = self._function.__name__
        if name == "<lambda>":
            raise TypeError("a lambda is never called, so it tests nothing: write only its body")
        raise TypeError(f"the method `{name}` is never called, so it tests nothing: write {name}()")

    __bool__ = __eq__ = __ne__ = __hash__ = __str__ = __format__ = refuse
    __lt__ = __gt__ = __add__ = __radd__ = __iter__ = __len__ = refuse

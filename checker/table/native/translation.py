"""Translates kernels to LLVM IR.

Kernels may use integers, arrays, records, `if`, `while`, `for` over a range, and calls. Anything else
is an error. Indices must be non-negative, and are checked only if SPLITBRAIN_CHECK_BOUNDS=1.
"""

import ast
import inspect
from collections.abc import Sequence
from functools import reduce
from inspect import Parameter
from typing import Any, NamedTuple

from llvmlite import ir

from splitbrain.errors import SplitbrainError
from splitbrain.table.native.arithmetic import (
    WORD,
    IrNumber,
    OperandError,
    compare,
    compute,
    is_true,
)
from splitbrain.table.native.control_flow import ControlFlow
from splitbrain.table.native.intrinsics import call_intrinsic
from splitbrain.table.native.kernel import INLINED, LINKED, Kernel
from splitbrain.table.native.kernel_cache import ENTRY, SYMBOL
from splitbrain.table.native.memory import (
    HEAD,
    Array,
    Fields,
    length,
    place,
    read_field,
    referred,
    tell_kind,
    tell_sizes,
)
from splitbrain.table.native.source import definition, global_value

Argument = IrNumber | Array | Fields


def translate(kernel: Kernel) -> ir.Module:
    """Translate a kernel and all that it calls, except linked functions."""
    for name, expected in kernel.parameters.items():
        if expected is Parameter.empty:
            raise SplitbrainError(f"{kernel.name}: {name} has no type, such as int or Int64_1D")
    module = ir.Module(ENTRY)
    types = list(kernel.parameters.values())
    entry = _declare(module, kernel, ENTRY)
    given: list[Argument] = []
    for expected, arg in zip(types, entry.args, strict=True):
        given.append(IrNumber(arg) if expected is int else referred(expected, arg))
    tell_sizes(entry, given)
    builder = ir.IRBuilder(entry.append_basic_block())
    result = _Functions(module, kernel).call(builder, kernel.function, given)
    builder.ret(result.bits)
    return module


def _declare(module: ir.Module, kernel: Kernel, symbol: str) -> ir.Function:
    types = [WORD if expected is int else HEAD for expected in kernel.parameters.values()]
    function = ir.Function(module, ir.FunctionType(WORD, types), symbol)
    function.attributes.add("nounwind")
    return function


class _Function(NamedTuple):
    """A translated function, and for each number that it returns whether that is signed."""

    made: ir.Function
    returned: tuple[bool, ...]


class _Functions:
    """The functions of a module, each translated once for each combination of kinds of arguments."""

    def __init__(self, module: ir.Module, kernel: Kernel) -> None:
        self.module = module
        self._kernel = kernel
        self._translated: dict[Any, _Function] = {}

    def call(self, builder: ir.IRBuilder, function: Any, given: Sequence[Argument]) -> Any:
        """Emit a call. Returns a Number or a tuple of them."""
        defaults = function.__defaults__ or ()
        left_out = defaults[len(defaults) + len(given) - function.__code__.co_argcount :]
        given = [*given, *(IrNumber(WORD(value)) for value in left_out)]
        kinds = tuple(arg.signed if isinstance(arg, IrNumber) else arg.type for arg in given)
        if (function, kinds) not in self._translated:
            kernel = LINKED.get(function, self._kernel)
            self._translated[function, kinds] = (
                _Body(self, function, given).translate()
                if kernel is self._kernel
                else _Function(_declare(self.module, kernel, SYMBOL + kernel.name), (True,))
            )
        made, returned = self._translated[function, kinds]
        result = builder.call(made, [_passed(arg) for arg in given])
        if len(returned) == 1:
            return IrNumber(result, returned[0])
        return tuple(
            IrNumber(builder.extract_value(result, at), signed)
            for at, signed in enumerate(returned)
        )


def _passed(arg: Argument) -> Any:
    return arg.bits if isinstance(arg, IrNumber) else arg.head


class _Variable(NamedTuple):
    place: Any
    signed: bool


class _Body:
    """Translates the body of one function."""

    def __init__(self, functions: _Functions, function: Any, given: Sequence[Argument]) -> None:
        """given: sample arguments, of which only the types matter."""
        self._functions = functions
        self._function = function
        self._definition = definition(function)
        returns = [
            node.value for node in ast.walk(self._definition) if isinstance(node, ast.Return)
        ]
        counts = [len(value.elts) for value in returns if isinstance(value, ast.Tuple)]
        #: Whether each number that is returned is signed.
        self._returned = [True] * max(counts, default=1)
        words = [WORD] * len(self._returned)
        kind = WORD if len(words) == 1 else ir.LiteralStructType(words)
        types = [WORD if isinstance(arg, IrNumber) else HEAD for arg in given]
        name = functions.module.get_unique_name(function.__name__)
        self._made = ir.Function(functions.module, ir.FunctionType(kind, types), name)
        self._made.linkage = "internal"
        self._made.attributes.add("nounwind")
        if function in INLINED:
            self._made.attributes.add("alwaysinline")
        tell_sizes(self._made, given)
        self._builder = ir.IRBuilder(self._made.append_basic_block())
        self._flow = ControlFlow(self._builder)
        self._names: dict[str, _Variable | Array | Fields] = {}
        for parameter, arg, value in zip(
            self._definition.args.args, self._made.args, given, strict=True
        ):
            if isinstance(value, IrNumber):
                self._assign(parameter, parameter.arg, IrNumber(arg, value.signed))
            else:
                self._names[parameter.arg] = referred(value.type, arg)

    def translate(self) -> _Function:
        self._translate(self._definition.body)
        if not self._builder.block.is_terminated:
            self._builder.ret(ir.Constant(self._made.function_type.return_type, None))
        return _Function(self._made, tuple(self._returned))

    def _error(self, node: ast.AST, why: str) -> SplitbrainError:
        line = getattr(node, "lineno", 0)
        return SplitbrainError(f"{inspect.getfile(self._function)}:{line}: not for a kernel: {why}")

    def _translate(self, nodes: list[ast.stmt]) -> None:
        for node in nodes:
            # Skip unreachable code.
            if not self._builder.block.is_terminated:
                self._statement(node)

    def _statement(self, node: ast.stmt) -> None:
        match node:
            case ast.Expr(ast.Constant(str())):
                pass
            case ast.Expr(value):
                self._value(value)
            case ast.Assign(targets, value):
                found = self._value(value)
                for target in targets:
                    self._store(target, found)
            case ast.AugAssign(target, operator, value):
                # The index is evaluated twice, which is harmless.
                before = self._number(target)
                self._store(target, self._compute(node, operator, before, self._number(value)))
            case ast.If(test, body, orelse):
                # Keep short assignments as a predictable branch. LLVM would turn them into a select,
                # which makes each loop iteration depend on the previous one.
                few = all(isinstance(one, ast.Assign) for one in body) and not orelse
                self._flow.branch(
                    self._is_true(test),
                    lambda: self._translate(body),
                    lambda: self._translate(orelse),
                    few,
                )
            case ast.While(test, body, []):
                self._flow.repeat(lambda: self._is_true(test), lambda: self._translate(body))
            case ast.For(ast.Name(name), ast.Call(ast.Name("range"), limits, []), body, []):
                self._for(node, name, limits, body)
            case ast.Return(value):
                self._return(node, value)
            case ast.Continue():
                self._flow.go_on()
            case ast.Break():
                self._flow.leave()
            case _:
                raise self._error(node, ast.unparse(node))

    def _store(self, target: ast.expr, value: Any) -> None:
        match target:
            case ast.Name(name) if isinstance(value, IrNumber):
                self._assign(target, name, value)
            case ast.Name(name) if isinstance(value, (Array, Fields)):
                if name in self._names:
                    raise self._error(target, f"{name}, which stands for something else already")
                self._names[name] = value
            case ast.Subscript() if isinstance(value, IrNumber):
                place, signed = self._place(target)
                if value.signed != signed:
                    raise self._error(target, "a number with a sign among those without one")
                kind = place.type.pointee
                tell_kind(self._builder.store(self._builder.trunc(value.bits, kind), place), kind)
            case ast.Tuple(targets) if isinstance(value, list | tuple):
                for one, part in zip(targets, value, strict=True):
                    self._store(one, part)
            case _:
                raise self._error(target, f"an assignment to {ast.unparse(target)}")

    def _assign(self, node: ast.AST, name: str, value: IrNumber) -> None:
        variable = self._names.setdefault(name, _Variable(self._flow.new_place(), value.signed))
        if not isinstance(variable, _Variable) or variable.signed != value.signed:
            raise self._error(node, f"values of different kinds in {name}")
        self._builder.store(value.bits, variable.place)

    def _for(self, node: ast.AST, name: str, limits: list[ast.expr], body: list[ast.stmt]) -> None:
        match limits:
            case [end]:
                first = WORD(0)
                step = 1
            case [begin, end]:
                first = self._number(begin).bits
                step = 1
            case [begin, end, ast.Constant(int(step))] if step > 0:
                first = self._number(begin).bits
            case [begin, end, ast.UnaryOp(ast.USub(), ast.Constant(int(back)))] if back > 0:
                first = self._number(begin).bits
                step = -back
            case _:
                raise self._error(node, "such a range")
        last = self._number(end).bits

        def take(reached: Any) -> None:
            self._assign(node, name, IrNumber(reached))
            self._translate(body)

        self._flow.count(first, last, step, take)

    def _return(self, node: ast.AST, value: ast.expr | None) -> None:
        found: Any = self._value(value) if value else IrNumber(WORD(0))
        numbers: Any = (found,) if isinstance(found, (IrNumber, Array, Fields)) else found
        if len(numbers) != len(self._returned) or not all(isinstance(n, IrNumber) for n in numbers):
            raise self._error(node, "to return values of different kinds")
        self._returned = [number.signed for number in numbers]
        result = numbers[0].bits
        if len(numbers) > 1:
            result = ir.Constant(self._made.function_type.return_type, ir.Undefined)
            for at, number in enumerate(numbers):
                result = self._builder.insert_value(result, number.bits, at)
        self._builder.ret(result)

    def _number(self, node: ast.expr) -> IrNumber:
        value = self._value(node)
        if not isinstance(value, IrNumber):
            raise self._error(node, f"{ast.unparse(node)} in place of a number")
        return value

    def _array(self, node: ast.expr) -> Array:
        value = self._value(node)
        if not isinstance(value, Array):
            raise self._error(node, f"{ast.unparse(node)} in place of an array")
        return value

    def _record(self, node: ast.expr) -> Any:
        """The value to the left of a dot, or None for a module."""
        if isinstance(node, ast.Name):
            return self._names.get(node.id)
        return self._value(node)

    def _is_true(self, node: ast.expr) -> Any:
        return is_true(self._builder, self._number(node))

    def _value(self, node: ast.expr) -> Any:
        """The value of an expression: a number, an array, a record, or a tuple of these."""
        match node:
            case ast.Constant(int(number)):
                return IrNumber(WORD(int(number)))
            case ast.Name(name) if name in self._names:
                found = self._names[name]
                if isinstance(found, _Variable):
                    return IrNumber(self._builder.load(found.place), found.signed)
                return found
            case ast.Attribute(owner, name) if isinstance(record := self._record(owner), Fields):
                if name not in record.type.types:
                    lacks = f"{ast.unparse(node)}, which {record.type.__name__} lacks"
                    raise self._error(node, lacks)
                return read_field(self._builder, record, name)
            case ast.Name() | ast.Attribute(ast.Name()):
                return self._constant(node)
            case ast.Tuple(parts):
                return tuple(self._value(part) for part in parts)
            case ast.Subscript(ast.Attribute(array, "shape"), ast.Constant(int(axis))):
                return IrNumber(length(self._builder, self._array(array), axis))
            case ast.Subscript():
                place, signed = self._place(node)
                extended = self._builder.sext if signed else self._builder.zext
                entry = tell_kind(self._builder.load(place), place.type.pointee)
                return IrNumber(extended(entry, WORD), signed)
            case ast.BinOp(left, operator, right):
                return self._compute(node, operator, self._number(left), self._number(right))
            case ast.UnaryOp(ast.Not(), operand):
                return self._flag(self._builder.not_(self._is_true(operand)))
            case ast.UnaryOp(ast.USub(), operand):
                return IrNumber(self._builder.neg(self._number(operand).bits))
            case ast.UnaryOp(ast.Invert(), operand):
                return IrNumber(self._builder.not_(self._number(operand).bits))
            case ast.Compare(left, operators, others):
                return self._compare(node, [left, *others], operators)
            case ast.BoolOp(operator, values):
                return self._decide(isinstance(operator, ast.Or), values)
            case ast.IfExp(test, body, orelse):
                place = self._flow.new_place()
                self._flow.branch(
                    self._is_true(test),
                    lambda: self._keep(body, place),
                    lambda: self._keep(orelse, place),
                )
                return IrNumber(self._builder.load(place))
            case ast.Call(function, args, []):
                return self._call(node, self._global(function), [self._value(arg) for arg in args])
            case _:
                raise self._error(node, ast.unparse(node))

    def _global(self, node: ast.expr) -> Any:
        found = global_value(self._function, node)
        if found is None:
            raise self._error(node, f"{ast.unparse(node)}, which stands for nothing")
        return found

    def _constant(self, node: ast.expr) -> IrNumber:
        value = self._global(node)
        if not isinstance(value, int):
            raise self._error(node, f"{ast.unparse(node)} in place of a number")
        # LLVM takes constants as signed.
        return IrNumber(WORD((value + 2**63) % 2**64 - 2**63))

    def _place(self, node: ast.Subscript) -> tuple[Any, bool]:
        """The address of an array element, and whether it is signed."""
        array = self._array(node.value)
        parts = node.slice.elts if isinstance(node.slice, ast.Tuple) else [node.slice]
        if len(parts) != len(array.type.axes):
            raise self._error(node, f"{ast.unparse(node)}, which is no entry of an array")
        index = [self._number(part).bits for part in parts]
        return place(self._builder, array, index), array.type.kind != "uint64"

    def _flag(self, bit: Any) -> IrNumber:
        return IrNumber(self._builder.zext(bit, WORD))

    def _keep(self, node: ast.expr, place: Any) -> Any:
        """Evaluate an expression, store it at `place`, and return it."""
        number = self._number(node)
        if not number.signed:
            raise self._error(node, "a choice between numbers without a sign")
        self._builder.store(number.bits, place)
        return number

    def _decide(self, one_is_enough: bool, values: list[ast.expr]) -> IrNumber:
        """Emit a short-circuit `or` or `and`."""
        place = self._flow.new_place()
        (end,) = self._flow.new_blocks(1)
        for value in values[:-1]:
            found = is_true(self._builder, self._keep(value, place))
            (following,) = self._flow.new_blocks(1)
            ways = (end, following) if one_is_enough else (following, end)
            self._builder.cbranch(found, *ways)
            self._builder.position_at_end(following)
        self._keep(values[-1], place)
        self._builder.branch(end)
        self._builder.position_at_end(end)
        return IrNumber(self._builder.load(place))

    def _compute(
        self, node: ast.AST, operator: ast.operator, left: IrNumber, right: IrNumber
    ) -> IrNumber:
        try:
            return compute(self._builder, operator, left, right)
        except OperandError as error:
            raise self._error(node, str(error)) from None

    def _compare(
        self, node: ast.AST, nodes: list[ast.expr], operators: list[ast.cmpop]
    ) -> IrNumber:
        values = [self._number(value) for value in nodes]
        try:
            found = [
                compare(self._builder, operator, left, right)
                for left, operator, right in zip(values, operators, values[1:], strict=False)
            ]
        except OperandError as error:
            raise self._error(node, str(error)) from None
        return self._flag(reduce(self._builder.and_, found))

    def _call(self, node: ast.AST, function: Any, given: list[Any]) -> Any:
        found = call_intrinsic(self._builder, function, given)
        if found is not None:
            return found
        if isinstance(function, Kernel):
            function = function.function
        if not inspect.isfunction(function):
            raise self._error(node, f"a call of {function}")
        return self._functions.call(self._builder, function, given)

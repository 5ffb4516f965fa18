"""Integer arithmetic of kernels in LLVM.

Integers are 64 bits wide and wrap around. They are signed unless they come from a uint64 array or
`unsigned`, and the two kinds cannot be mixed. True is 1.
"""

import ast
from typing import Any, NamedTuple

from llvmlite import ir

WORD = ir.IntType(64)
BIT = ir.IntType(1)

_COMPARISONS: dict[type[ast.cmpop], str] = {
    ast.Eq: "==", ast.NotEq: "!=", ast.Lt: "<", ast.LtE: "<=", ast.Gt: ">", ast.GtE: ">="
}  # fmt: skip


class IrNumber(NamedTuple):
    bits: Any
    signed: bool = True


class OperandError(Exception):
    """An operator is unsupported, or unsupported for these operands."""


def compute(
    builder: ir.IRBuilder, operator: ast.operator, left: IrNumber, right: IrNumber
) -> IrNumber:
    if left.signed != right.signed:
        raise OperandError("a number with a sign beside one without")
    signed = left.signed
    a = left.bits
    b = right.bits
    match operator:
        case ast.Add():
            found = builder.add(a, b)
        case ast.Sub():
            found = builder.sub(a, b)
        case ast.Mult():
            found = builder.mul(a, b)
        case ast.LShift():
            found = builder.shl(a, b)
        case ast.RShift():
            found = builder.ashr(a, b) if signed else builder.lshr(a, b)
        case ast.BitAnd():
            found = builder.and_(a, b)
        case ast.BitOr():
            found = builder.or_(a, b)
        case ast.BitXor():
            found = builder.xor(a, b)
        case ast.FloorDiv():
            found = _divide(builder, a, b) if signed else builder.udiv(a, b)
        case ast.Mod():
            found = _remainder(builder, a, b) if signed else builder.urem(a, b)
        case _:
            raise OperandError(f"{type(operator).__name__} is not understood")
    return IrNumber(found, signed)


def _divide(builder: ir.IRBuilder, a: Any, b: Any) -> Any:
    """Divide and round down, as Python does; LLVM rounds towards 0."""
    return builder.sub(builder.sdiv(a, b), builder.zext(_rounded_up(builder, a, b), WORD))


def _remainder(builder: ir.IRBuilder, a: Any, b: Any) -> Any:
    return builder.add(builder.srem(a, b), builder.select(_rounded_up(builder, a, b), b, WORD(0)))


def _rounded_up(builder: ir.IRBuilder, a: Any, b: Any) -> Any:
    """Whether truncation rounds up: the remainder is non-zero and its sign differs from b's."""
    rest = builder.srem(a, b)
    differ = builder.icmp_signed("<", builder.xor(rest, b), WORD(0))
    return builder.and_(is_true(builder, IrNumber(rest)), differ)


def compare(builder: ir.IRBuilder, operator: ast.cmpop, left: IrNumber, right: IrNumber) -> Any:
    """A comparison, as an LLVM i1."""
    if left.signed != right.signed:
        raise OperandError("a number with a sign beside one without")
    if type(operator) not in _COMPARISONS:
        raise OperandError(f"{type(operator).__name__} is not understood")
    compared = builder.icmp_signed if left.signed else builder.icmp_unsigned
    return compared(_COMPARISONS[type(operator)], left.bits, right.bits)


def is_true(builder: ir.IRBuilder, number: IrNumber) -> Any:
    """`number != 0`, as an LLVM i1."""
    return builder.icmp_signed("!=", number.bits, WORD(0))


def choose(builder: ir.IRBuilder, sign: str, one: IrNumber, other: IrNumber) -> IrNumber:
    """The lesser ("<") or the greater (">") of two numbers."""
    if not one.signed or not other.signed:
        raise OperandError("min and max are for numbers with a sign")
    found = builder.icmp_signed(sign, other.bits, one.bits)
    return IrNumber(builder.select(found, other.bits, one.bits))

"""LLVM access to arrays and records, laid out as splitbrain.table.native.record describes.

Headers are marked as invariant, so that LLVM can hoist their loads out of loops.
"""

from collections.abc import Sequence
from functools import reduce
from typing import Any, NamedTuple

from llvmlite import ir

from splitbrain.table.native.arithmetic import WORD, IrNumber
from splitbrain.table.native.fingerprint import CHECKS_BOUNDS
from splitbrain.table.native.record import ArrayType, Record

TYPES = {
    "int64": WORD, "uint64": WORD,
    "int32": ir.IntType(32), "int16": ir.IntType(16), "int8": ir.IntType(8),
}  # fmt: skip
HEAD = WORD.as_pointer()


class Array(NamedTuple):
    """An array's type and a pointer to its header."""

    type: ArrayType
    head: Any


class Fields(NamedTuple):
    """A record's type and a pointer to its fields."""

    type: type[Record]
    head: Any


def referred(expected: Any, head: Any) -> Array | Fields:
    return Array(expected, head) if isinstance(expected, ArrayType) else Fields(expected, head)


def size(expected: Any) -> int:
    """The size in words of a record, or of an array's header."""
    if isinstance(expected, ArrayType):
        return 1 + len(expected.axes)
    return int(expected.word_count)


def tell_sizes(function: ir.Function, given: Sequence[IrNumber | Array | Fields]) -> None:
    """Mark header arguments as dereferenceable, so that LLVM can hoist loads from them."""
    for arg, value in zip(function.args, given, strict=True):
        if not isinstance(value, IrNumber):
            arg.attributes.dereferenceable = 8 * size(value.type)


def read_field(builder: ir.IRBuilder, record: Fields, name: str) -> IrNumber | Array | Fields:
    """Read a field of a record. Raises KeyError if it does not exist."""
    expected = record.type.types[name]
    at = record.type.field_words[name].start
    if expected is int:
        return IrNumber(_read(builder, record.head, at))
    # Emit in the entry block, so that the value dominates all its uses.
    with builder.goto_entry_block():
        head = builder.gep(record.head, [WORD(at)], inbounds=True)
        if isinstance(expected, ArrayType):
            return Array(expected, head)
        return Fields(expected, _read(builder, head, 0, HEAD, size(expected)))


def length(builder: ir.IRBuilder, array: Array, axis: int) -> Any:
    return _read(builder, array.head, 1 + axis)


def place(builder: ir.IRBuilder, array: Array, index: list[Any]) -> Any:
    """The address of an array element."""
    if CHECKS_BOUNDS:
        for axis, number in enumerate(index):
            _check_bound(builder, number, length(builder, array, axis))
    at = index[0]
    for axis, number in enumerate(index[1:], 1):
        begin = builder.mul(at, length(builder, array, axis), flags=["nsw"])
        at = builder.add(begin, number, flags=["nsw"])
    return builder.gep(address(builder, array), [at], inbounds=True)


def flat_place(builder: ir.IRBuilder, array: Array, at: Any) -> Any:
    """The address of the element at a flat index."""
    if CHECKS_BOUNDS:
        lengths = [length(builder, array, axis) for axis in range(len(array.type.axes))]
        _check_bound(builder, at, reduce(builder.mul, lengths))
    return builder.gep(address(builder, array), [at], inbounds=True)


def word_place(builder: ir.IRBuilder, array: Array, offset: Any) -> Any:
    """The address of the word at any byte offset of an int64 array."""
    if CHECKS_BOUNDS:
        for byte in (0, 7):
            flat_place(builder, array, builder.ashr(builder.add(offset, WORD(byte)), WORD(3)))
    start = builder.bitcast(address(builder, array), TYPES["int8"].as_pointer())
    return builder.bitcast(builder.gep(start, [offset], inbounds=True), WORD.as_pointer())


def _check_bound(builder: ir.IRBuilder, number: Any, bound: Any) -> None:
    with builder.if_then(builder.icmp_unsigned(">=", number, bound), likely=False):
        signature = ir.FunctionType(ir.VoidType(), [])
        builder.call(builder.module.declare_intrinsic("llvm.trap", fnty=signature), [])
        builder.unreachable()


def tell_kind(access: Any, kind: ir.Type) -> Any:
    """Add type-based alias metadata to a load or store, so writing a row does not reload a table."""
    module = access.module
    node = module.add_metadata([str(kind), module.add_metadata(["numbers"]), WORD(0)])
    access.set_metadata("tbaa", module.add_metadata([node, node, WORD(0)]))
    return access


def address(builder: ir.IRBuilder, array: Array) -> Any:
    """The data pointer of an array."""
    return _read(builder, array.head, 0, TYPES[array.type.kind].as_pointer())


def _read(builder: ir.IRBuilder, head: Any, at: int, kind: Any = WORD, words: int = 0) -> Any:
    """Load a word of a header.

    Args:
        words: The size of its target, if it is a pointer.
    """
    found = builder.load(
        builder.bitcast(builder.gep(head, [WORD(at)], inbounds=True), kind.as_pointer())
    )
    module = builder.module
    found.set_metadata("invariant.load", module.add_metadata([]))
    if words:
        found.set_metadata("dereferenceable", module.add_metadata([WORD(8 * words)]))
    return found

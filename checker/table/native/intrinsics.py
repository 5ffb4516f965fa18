"""Translates the functions of splitbrain.table.native.instructions, `min` and `max` to LLVM."""

import builtins
from functools import reduce
from typing import Any

from llvmlite import ir

from splitbrain.table.native import instructions
from splitbrain.table.native.arithmetic import BIT, WORD, IrNumber, choose
from splitbrain.table.native.memory import address, flat_place, tell_kind, word_place


def call_intrinsic(builder: ir.IRBuilder, function: Any, given: list[Any]) -> IrNumber | None:
    """Emit a call of an intrinsic. Returns None if the function is not one."""
    match function:
        case instructions.unsigned | instructions.signed:
            return IrNumber(given[0].bits, signed=function is instructions.signed)
        case builtins.min | builtins.max:
            sign = "<" if function is min else ">"
            chosen: IrNumber = reduce(lambda one, other: choose(builder, sign, one, other), given)
            return chosen
        case instructions.lowest:
            return IrNumber(builder.cttz(given[0].bits, BIT(1)))
        case instructions.take:
            counter = address(builder, given[0])
            return IrNumber(builder.atomic_rmw("add", counter, given[1].bits, "acq_rel"))
        case instructions.entry:
            place = flat_place(builder, given[0], given[1].bits)
            return IrNumber(builder.sext(tell_kind(builder.load(place), place.type.pointee), WORD))
        case instructions.load_word:
            place = word_place(builder, given[0], given[1].bits)
            return IrNumber(tell_kind(builder.load(place, align=1), WORD))
        case instructions.store_word:
            place = word_place(builder, given[0], given[1].bits)
            tell_kind(builder.store(given[2].bits, place, align=1), WORD)
            return IrNumber(WORD(0))
        case instructions.prefetch:
            return _prefetch(builder, builder.gep(address(builder, given[0]), [given[1].bits]))
    return None


def _prefetch(builder: ir.IRBuilder, place: Any) -> IrNumber:
    number = ir.IntType(32)
    pointer = ir.IntType(8).as_pointer()
    name = "llvm.prefetch.p0"
    module = builder.module
    if name not in module.globals:
        kinds = [pointer, number, number, number]
        ir.Function(module, ir.FunctionType(ir.VoidType(), kinds), name)
    # Read access, highest locality, data cache.
    how = [number(0), number(3), number(1)]
    builder.call(module.globals[name], [builder.bitcast(place, pointer), *how])
    return IrNumber(WORD(0))

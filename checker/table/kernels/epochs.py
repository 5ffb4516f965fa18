"""Compiled: the span of a state's epochs, and the state whose lowest round is 0."""

from splitbrain.table.encoding.offsets import visible_fields
from splitbrain.table.encoding.schema import (
    HALF,
    MEMO_SHIFT,
    MEMO_SPAN,
    SHIFT,
    SPAN,
    Tables,
    memo_get,
    memo_key,
)
from splitbrain.table.kernels.fields import field, used_field
from splitbrain.table.kernels.records import Scratch
from splitbrain.table.kernels.worklists import record_miss
from splitbrain.table.native.kernel import device
from splitbrain.table.native.record import Int64_2D

#: A span is its lowest round above its highest. This one, of a value without epochs, changes no other.
ROUNDS = (1 << HALF) - 1
NO_SPAN = ROUNDS << HALF


@device
def is_within_spread(tables: Tables, rows: Int64_2D, at: int) -> int:
    """Whether the epochs of rows[at] are close enough; -1 if that is not known."""
    low = ROUNDS
    high = 0
    for x in range(visible_fields(tables.n) + tables.channels):
        f = used_field(tables, x)
        span = memo_get(tables.combinations, memo_key(MEMO_SPAN, f, field(tables, rows, at, f)))
        if span < 0:
            return -1
        low = min(low, span >> HALF)
        high = max(high, span & ROUNDS)
    return high - low <= tables.spread


@device
def lower_epochs(tables: Tables, scratch: Scratch) -> bool:
    """Lower all epochs in `Scratch.fields` by the lowest round. Returns False after a miss."""
    fields = scratch.fields
    count = visible_fields(tables.n) + tables.channels
    low = ROUNDS
    complete = True
    for x in range(count):
        f = used_field(tables, x)
        span = memo_get(tables.combinations, memo_key(MEMO_SPAN, f, fields[f]))
        if span < 0:
            record_miss(scratch, SPAN, f, fields[f])
            complete = False
        else:
            low = min(low, span >> HALF)
    if complete and low != 0 and low != ROUNDS:
        for x in range(count):
            f = used_field(tables, x)
            key = memo_key(MEMO_SHIFT, low * tables.word.shape[0] + f, fields[f])
            lowered = memo_get(tables.combinations, key)
            if lowered < 0:
                record_miss(scratch, SHIFT, f, fields[f], low)
                complete = False
            fields[f] = lowered
    return complete

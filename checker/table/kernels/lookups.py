"""Compiled: reads the tables of `schema.SPARSE`. Entries beyond their shapes are in `Tables.sparse`."""

from splitbrain.table.encoding.schema import (
    PUSH,
    SPARSE_DELIVERY,
    SPARSE_PUSH,
    Tables,
    channel_key,
    memo_get,
)
from splitbrain.table.kernels.records import Scratch
from splitbrain.table.kernels.worklists import record_miss
from splitbrain.table.native.kernel import inlined


@inlined
def effects_of_delivery(tables: Tables, c: int, i: int, local: int, m: int) -> int:
    """The entry of `Tables.deliveries`. The channel c leads to the process i."""
    if local < tables.deliveries.shape[1] and m < tables.deliveries.shape[3]:
        return tables.deliveries[i, local, c - i * tables.n, m]
    return memo_get(tables.sparse, channel_key(SPARSE_DELIVERY, tables.n, c, local, m))


@inlined
def content_after_push(tables: Tables, scratch: Scratch, c: int, content: int, group: int) -> int:
    """The entry of `Tables.pushes`; -1 after a miss."""
    if content < tables.pushes.shape[1] and group < tables.pushes.shape[2]:
        new = tables.pushes[c, content, group]
    else:
        new = memo_get(tables.sparse, channel_key(SPARSE_PUSH, tables.n, c, content, group))
    if new < 0:
        record_miss(scratch, PUSH, c, content, group)
    return new

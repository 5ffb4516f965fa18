"""Compiled: reads the tables of `schema.SPARSE`. Entries beyond their shapes are in `Tables.sparse`."""

from splitbrain.table.encoding.schema import (
    SPARSE_DELIVERY,
    SPARSE_PUSH,
    Tables,
    channel_key,
    memo_get,
)
from splitbrain.table.native.kernel import inlined


@inlined
def effects_of_delivery(tables: Tables, c: int, i: int, local: int, m: int) -> int:
    """The entry of `Tables.deliveries`. The channel c leads to the process i."""
    if local < tables.deliveries.shape[1] and m < tables.deliveries.shape[3]:
        return tables.deliveries[i, local, c - i * tables.n, m]
    return memo_get(tables.sparse, channel_key(SPARSE_DELIVERY, tables.n, c, local, m))


@inlined
def content_after_push(tables: Tables, c: int, content: int, group: int) -> int:
    """The entry of `Tables.pushes`."""
    if content < tables.pushes.shape[1] and group < tables.pushes.shape[2]:
        return tables.pushes[c, content, group]
    return memo_get(tables.sparse, channel_key(SPARSE_PUSH, tables.n, c, content, group))

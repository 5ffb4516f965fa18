"""Compiled: access to the fields of a row."""

from splitbrain.table.encoding.offsets import channel_field, visible_fields
from splitbrain.table.encoding.schema import Tables
from splitbrain.table.native.kernel import inlined
from splitbrain.table.native.record import Int64_1D, Int64_2D


@inlined
def field(tables: Tables, rows: Int64_2D, at: int, f: int) -> int:
    return (rows[at, tables.word[f]] >> tables.shift[f]) & tables.mask[f]


@inlined
def change_field(tables: Tables, rows: Int64_2D, at: int, f: int, difference: int) -> None:
    """Change a field of a row by exclusive or."""
    rows[at, tables.word[f]] ^= difference << tables.shift[f]


@inlined
def unpack_field(tables: Tables, rows: Int64_2D, at: int, fields: Int64_1D, f: int) -> None:
    fields[f] = field(tables, rows, at, f)


@inlined
def unpack_visible(tables: Tables, rows: Int64_2D, at: int, fields: Int64_1D) -> None:
    """Unpack the local states, world and history, but not the channels."""
    for f in range(visible_fields(tables.n)):
        unpack_field(tables, rows, at, fields, f)


@inlined
def unpack(tables: Tables, rows: Int64_2D, at: int, fields: Int64_1D) -> None:
    unpack_visible(tables, rows, at, fields)
    for x in range(tables.channels):
        unpack_field(tables, rows, at, fields, channel_field(tables.n, tables.used[x]))


@inlined
def any_differs(rows: Int64_2D, at: int, others: Int64_2D, begin: int, end: int) -> bool:
    """Whether one of others[begin:end] differs from rows[at]."""
    for k in range(begin, end):
        for x in range(rows.shape[1]):
            if others[k, x] != rows[at, x]:
                return True
    return False


@inlined
def used_field(tables: Tables, x: int) -> int:
    """The x-th field in use, for x below `n + 2 + channels`."""
    return (
        x
        if x < visible_fields(tables.n)
        else channel_field(tables.n, tables.used[x - visible_fields(tables.n)])
    )

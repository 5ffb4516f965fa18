"""Compiled: takes the echoes of a state at once; see `splitbrain.semantics.reductions.echoes`."""

from splitbrain.table.encoding.offsets import channel_field, visible_fields
from splitbrain.table.encoding.schema import MEMO_UNION, UNION, Tables, channel_key, memo_get
from splitbrain.table.kernels.fields import change_field, field
from splitbrain.table.kernels.records import Scratch, Successors
from splitbrain.table.kernels.visited_set import copy_row
from splitbrain.table.kernels.worklists import record_miss
from splitbrain.table.native.kernel import inlined, linked
from splitbrain.table.native.record import Int64_2D


@inlined
def _is_echo(tables: Tables, rows: Int64_2D, at: int, out: Int64_2D, k: int) -> bool:
    """Whether the successor out[k] differs from rows[at] only in its channels."""
    for f in range(visible_fields(tables.n)):
        if field(tables, out, k, f) != field(tables, rows, at, f):
            return False
    return True


@inlined
def _add_messages(
    tables: Tables, scratch: Scratch, rows: Int64_2D, at: int, out: Int64_2D, k: int, merged: int
) -> None:
    """Add the messages of out[k] to out[merged]. Both are echoes of rows[at]."""
    n = tables.n
    for x in range(tables.channels):
        c = tables.used[x]
        f = channel_field(n, c)
        before = field(tables, rows, at, f)
        content = field(tables, out, merged, f)
        union = field(tables, out, k, f)
        if union == before:
            continue
        if content != before:
            other = union
            union = memo_get(tables.combinations, channel_key(MEMO_UNION, n, c, content, other))
            if union < 0:
                record_miss(scratch, UNION, c, content, other)
                continue
        change_field(tables, out, merged, f, union ^ content)


@linked
def merge_echoes(
    tables: Tables,
    scratch: Scratch,
    rows: Int64_2D,
    at: int,
    successors: Successors,
    begin: int,
    end: int,
) -> int:
    """If some of the successors [begin, end) are echoes, keep only those. Returns the new end."""
    out = successors.rows
    top = begin
    for k in range(begin, end):
        if _is_echo(tables, rows, at, out, k):
            if top == begin:
                copy_row(out, k, out, begin)
            else:
                _add_messages(tables, scratch, rows, at, out, k, begin)
            successors.actions[top] = successors.actions[k]
            top += 1
    for k in range(begin + 1, top):
        copy_row(out, begin, out, k)
    return top if top > begin else end

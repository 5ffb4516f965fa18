"""Compiled: looks up the interned inputs of properties and bounds."""

from splitbrain.table.encoding.offsets import channel_field, history_field
from splitbrain.table.encoding.schema import (
    MEMO_VIEWS,
    SEES_HISTORY,
    SEES_MESSAGES,
    SEES_VIEWS,
    SEES_WORLD,
    SIGHT_BEGIN,
    SIGHT_BOUND,
    SIGHT_CHANNEL,
    SIGHT_HISTORY,
    SIGHT_WORLD,
    Tables,
    memo_get,
    memo_key,
    packed_key,
)
from splitbrain.table.kernels.epochs import is_within_spread
from splitbrain.table.kernels.fields import field
from splitbrain.table.native.kernel import device, inlined
from splitbrain.table.native.record import Int64_1D, Int64_2D


@inlined
def packed_views(tables: Tables, rows: Int64_2D, at: int) -> int:
    """The views in rows[at], `Tables.view_width` bits each, or -1 if one is unknown or too wide.
    Histories also intern views, so a number can exceed the chosen width."""
    world = field(tables, rows, at, tables.n)
    views = 0
    bits = tables.known[world] - 1
    for i in range(tables.n):
        view = tables.views[tables.down[world, i], i, field(tables, rows, at, i)]
        views = (views << tables.view_width) | view
        bits |= view
    return -1 if bits >> tables.view_width else views


@inlined
def views_of(tables: Tables, rows: Int64_2D, at: int) -> int:
    """The number of the tuple of views in rows[at], or -1."""
    if tables.view_width:
        views = packed_views(tables, rows, at)
        return -1 if views < 0 else memo_get(tables.combinations, packed_key(views))
    views = 0
    world = field(tables, rows, at, tables.n)
    if tables.known[world] == 0:
        return -1
    for i in range(tables.n):
        view = tables.views[tables.down[world, i], i, field(tables, rows, at, i)]
        if view < 0:
            return view
        views = memo_get(tables.combinations, memo_key(MEMO_VIEWS, views, view))
        if views < 0:
            return views
    return views


@device
def sight(tables: Tables, rows: Int64_2D, at: int, views: int, footprint: int) -> int:
    """The number of the input that the SEES_* bits in `footprint` select from rows[at], or -1."""
    n = tables.n
    sights = tables.sights
    seen = memo_get(
        sights, memo_key(SIGHT_BEGIN, footprint, views if footprint & SEES_VIEWS else 0)
    )
    if footprint & SEES_MESSAGES:
        for x in range(tables.channels):
            c = tables.used[x]
            content = field(tables, rows, at, channel_field(n, c))
            if content != 0 and seen >= 0:
                seen = memo_get(sights, memo_key(SIGHT_CHANNEL, seen, content * n * n + c))
    if footprint & SEES_WORLD and seen >= 0:
        situation = tables.situations[field(tables, rows, at, n)]
        seen = memo_get(sights, memo_key(SIGHT_WORLD, seen, situation))
    if footprint & SEES_HISTORY and seen >= 0:
        seen = memo_get(
            sights, memo_key(SIGHT_HISTORY, seen, field(tables, rows, at, history_field(n)))
        )
    return seen


@device
def within_bounds(tables: Tables, rows: Int64_2D, at: int) -> int:
    """Whether the state rows[at] is within the bounds of the model; -1 if that is not known."""
    if tables.spread >= 0:
        within = is_within_spread(tables, rows, at)
        if within <= 0:
            return within
    return are_true(tables, rows, at, tables.bounds, 0)


@device
def are_true(tables: Tables, rows: Int64_2D, at: int, footprints: Int64_1D, first: int) -> int:
    """Whether the bounds or the assumptions are true in rows[at]; -1 if that is not known.

    Args:
        first: The number of the first one in `System.constraints`.
    """
    views = views_of(tables, rows, at)
    if views < 0:
        return views
    for x in range(footprints.shape[0]):
        seen = sight(tables, rows, at, views, footprints[x])
        if seen < 0:
            return seen
        is_true = memo_get(tables.sights, memo_key(SIGHT_BOUND, seen, first + x))
        if is_true <= 0:
            return is_true
    return 1

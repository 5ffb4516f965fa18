"""Compiled: sleep sets (see `splitbrain.search.reductions.sleep_sets`) and idle units, as bit masks.

Timeouts are the first units, followed by channels in order of first use. Any excess shares the unit
AWAKE, which never sleeps. A unit is idle if none of its steps has an effect. A step can change that
only for the units that it touches: those of its process, and the channels on which it sends.
"""

from splitbrain.table.encoding.schema import (
    AWAKE,
    CONTENT_MASK,
    CONTENT_OFFSET,
    CONTENT_SHIFT,
    CONTENT_WORD,
    LOCAL_MASK,
    LOCAL_OFFSET,
    LOCAL_SHIFT,
    LOCAL_WORD,
    SOURCE,
    Tables,
)
from splitbrain.table.kernels.records import Successors
from splitbrain.table.native.instructions import entry, lowest
from splitbrain.table.native.kernel import device, inlined
from splitbrain.table.native.record import Int64_2D


@device
def timeout_unit(tables: Tables, h: int, i: int) -> int:
    return min(h * tables.n + i, AWAKE)


@inlined
def timeout_units(tables: Tables) -> int:
    """The mask of all timeout units, assuming that none is shared."""
    return (1 << (tables.n * tables.timers.shape[3])) - 1


@inlined
def all_units(tables: Tables) -> int:
    """The mask of all units in use, assuming that none is shared."""
    return (1 << (tables.n * tables.timers.shape[3] + tables.channels)) - 1


@inlined
def local_of(tables: Tables, rows: Int64_2D, at: int, unit: int) -> int:
    """The local state of a unit's process in rows[at]."""
    units = tables.units
    return (rows[at, units[unit, LOCAL_WORD]] >> units[unit, LOCAL_SHIFT]) & units[unit, LOCAL_MASK]


@inlined
def content_of(tables: Tables, rows: Int64_2D, at: int, unit: int) -> int:
    """The content of a unit's channel in rows[at]."""
    units = tables.units
    word = rows[at, units[unit, CONTENT_WORD]]
    return (word >> units[unit, CONTENT_SHIFT]) & units[unit, CONTENT_MASK]


@inlined
def timed_at(tables: Tables, rows: Int64_2D, at: int, unit: int) -> int:
    """The index of a timeout's entry in `Tables.timed`, in C order."""
    return tables.units[unit, LOCAL_OFFSET] + local_of(tables, rows, at, unit)


@inlined
def live_at(tables: Tables, rows: Int64_2D, at: int, unit: int) -> int:
    """The index of a channel's entry in `Tables.live`, in C order."""
    return tables.units[unit, LOCAL_OFFSET] + local_of(tables, rows, at, unit) * tables.n


@inlined
def heads_of(tables: Tables, rows: Int64_2D, at: int, unit: int) -> int:
    """The messages that may come next on a unit's channel, as bits."""
    content = content_of(tables, rows, at, unit)
    return entry(tables.heads, tables.units[unit, CONTENT_OFFSET] + content)


@inlined
def idle_among(tables: Tables, rows: Int64_2D, at: int, units: int) -> int:
    """The subset of `units` that is idle in rows[at]."""
    timers = units & timeout_units(tables)
    channels = units & ~timeout_units(tables)
    idle = 0
    while channels != 0:
        unit = lowest(channels)
        channels &= channels - 1
        live = entry(tables.live, live_at(tables, rows, at, unit))
        idle |= (heads_of(tables, rows, at, unit) & live == 0) << unit
    while timers != 0:
        unit = lowest(timers)
        timers &= timers - 1
        timed = entry(tables.timed, timed_at(tables, rows, at, unit))
        idle |= ((~timed >> tables.units[unit, SOURCE]) & 1) << unit
    return idle


@inlined
def set_units(successors: Successors, k: int, asleep: int, idle: int) -> None:
    if successors.units.shape[0]:
        successors.units[k, 0] = asleep
        successors.units[k, 1] = idle

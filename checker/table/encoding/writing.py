"""Compiled: writes entries into the tables, and copies a table when it grows."""

from splitbrain.table.encoding import schema as a
from splitbrain.table.encoding.offsets import channel_field
from splitbrain.table.encoding.schema import AWAKE, LAST_BIT, Tables, bit_of
from splitbrain.table.native.kernel import device, kernel
from splitbrain.table.native.record import Int32_4D, Int64_1D


@device
def is_steady(tables: Tables, effects: int, local: int) -> int:
    """Whether there is just one effect, and it changes the local state."""
    return 1 if tables.lists[effects] == 1 and tables.lists[effects + 2] != local else 0


@kernel
def write_deliveries(tables: Tables, entries: Int64_1D, count: int) -> None:
    """Store deliveries, given as a flat list of (channel, local state, message, effects)."""
    for x in range(0, count, 4):
        c = entries[x]
        local = entries[x + 1]
        m = entries[x + 2]
        effects = entries[x + 3]
        i = c // tables.n
        j = c - i * tables.n
        if local < tables.deliveries.shape[1] and m < tables.deliveries.shape[3]:
            tables.deliveries[i, local, j, m] = effects
        if effects == 0 and m < LAST_BIT:
            tables.live[i, local, j] &= ~bit_of(m)
        if effects > 0 and tables.lists[effects] > 0:
            tables.delivery_names[c, m] = tables.lists[effects + 1]
            if m < LAST_BIT and is_steady(tables, effects, local):
                tables.steady[i, local, j] |= bit_of(m)


@kernel
def write_timers(tables: Tables, entries: Int64_1D, count: int) -> None:
    """Store timeouts, given as a flat list of (unlimited, timeout, process, local state, effects)."""
    for x in range(0, count, 5):
        unlimited = entries[x]
        h = entries[x + 1]
        i = entries[x + 2]
        local = entries[x + 3]
        effects = entries[x + 4]
        tables.timers[unlimited, i, local, h] = effects
        if effects == 0 and h < LAST_BIT:
            tables.timed[unlimited, i, local] &= ~bit_of(h)
        if effects > 0 and tables.lists[effects] > 0:
            tables.timer_names[i, h] = tables.lists[effects + 1]
            if h < LAST_BIT and is_steady(tables, effects, local):
                tables.steadily_timed[unlimited, i, local] |= bit_of(h)


@kernel
def locate_units(tables: Tables) -> None:
    """Derive the columns of `Tables.units` that depend on the layout and on the lengths of axes."""
    n = tables.n
    units = tables.units
    timeouts = tables.n * tables.timers.shape[3]
    for unit in range(min(timeouts + tables.channels, AWAKE)):
        i = units[unit, a.OWNER]
        c = units[unit, a.SOURCE]
        units[unit, a.LOCAL_WORD] = tables.word[i]
        units[unit, a.LOCAL_SHIFT] = tables.shift[i]
        units[unit, a.LOCAL_MASK] = tables.mask[i]
        units[unit, a.LOCAL_OFFSET] = i * tables.live.shape[1]
        if unit >= timeouts:
            units[unit, a.CONTENT_WORD] = tables.word[channel_field(n, c)]
            units[unit, a.CONTENT_SHIFT] = tables.shift[channel_field(n, c)]
            units[unit, a.CONTENT_MASK] = tables.mask[channel_field(n, c)]
            units[unit, a.LOCAL_OFFSET] = units[unit, a.LOCAL_OFFSET] * n + c - i * n
            units[unit, a.CONTENT_OFFSET] = c * tables.heads.shape[1]


@kernel
def copy_table(table: Int32_4D, larger: Int32_4D, unknown: int) -> None:
    """Copy a table into a larger one, whose other entries are unknown."""
    for x in range(larger.shape[0]):
        for y in range(larger.shape[1]):
            for z in range(larger.shape[2]):
                known = 0
                if x < table.shape[0] and y < table.shape[1] and z < table.shape[2]:
                    known = table.shape[3]
                for last in range(known):
                    larger[x, y, z, last] = table[x, y, z, last]
                for last in range(known, larger.shape[3]):
                    larger[x, y, z, last] = unknown

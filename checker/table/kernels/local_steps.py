"""Compiled: a fast path for deliveries and timeouts, used if `enabled.goes_straight` holds.

It skips idle units and lists no events, but writes the same rows in the same order as the general path.
"""

from splitbrain.table.encoding.offsets import channel_field
from splitbrain.table.encoding.schema import (
    CONTENT,
    DELIVERY,
    LAST_BIT,
    OWNER,
    SOURCE,
    TIMER,
    TURN,
    Tables,
)
from splitbrain.table.kernels.fields import any_differs, change_field, field
from splitbrain.table.kernels.lookups import content_after_push, effects_of_delivery
from splitbrain.table.kernels.records import Scratch, Successors
from splitbrain.table.kernels.sleep_sets import (
    all_units,
    content_of,
    heads_of,
    idle_among,
    live_at,
    local_of,
    set_units,
    timed_at,
    timeout_units,
)
from splitbrain.table.kernels.worklists import EVENTS, FULL, record_miss
from splitbrain.table.native.instructions import entry, lowest
from splitbrain.table.native.kernel import inlined, linked
from splitbrain.table.native.record import Int64_2D

#: Indices into `Scratch.units`. DONE: units that slept or were executed before the next event.
ASLEEP = 0
IDLE = 1
DONE = 2


@inlined
def note_slept(scratch: Scratch, action: int) -> None:
    """Record a sleeping step of this action."""
    slept = scratch.slept
    if slept[0] + 1 >= slept.shape[0]:
        scratch.status[FULL] = 1
    else:
        slept[0] += 1
        slept[slept[0]] = action


@inlined
def count_sleeping(
    tables: Tables, scratch: Scratch, rows: Int64_2D, at: int, world: int, sleeping: int
) -> int:
    """Record the sleeping steps that can be counted without their effects. Returns the other units."""
    units = tables.units
    left = 0
    timers = sleeping & timeout_units(tables)
    channels = sleeping & ~timeout_units(tables)
    while timers != 0:
        unit = lowest(timers)
        timers &= timers - 1
        i = units[unit, OWNER]
        h = units[unit, SOURCE]
        if (entry(tables.steadily_timed, timed_at(tables, rows, at, unit)) >> h) & 1 == 0:
            left |= 1 << unit
        elif tables.stepping[world, i]:
            note_slept(scratch, tables.timer_names[i, h])
    while channels != 0:
        unit = lowest(channels)
        channels &= channels - 1
        c = units[unit, SOURCE]
        place = live_at(tables, rows, at, unit)
        wanted = heads_of(tables, rows, at, unit) & entry(tables.live, place)
        if wanted & ~entry(tables.steady, place) != 0:
            left |= 1 << unit
        elif tables.opened[world, c]:
            while wanted != 0:
                note_slept(scratch, tables.delivery_names[c, lowest(wanted)])
                wanted &= wanted - 1
    return left


@inlined
def apply_effect(
    tables: Tables, scratch: Scratch, out: Int64_2D, k: int, here: int, i: int, before: int
) -> int:
    """Apply the effect at lists[here] to out[k], in which process i has the local state `before`.
    Returns the units that it touches, or 0 after a miss."""
    n = tables.n
    lists = tables.lists
    touched = tables.own_units[i]
    complete = 1
    change_field(tables, out, k, i, lists[here] ^ before)
    for s in range(here + 2, here + 2 + 2 * lists[here + 1], 2):
        to = lists[s]
        group = lists[s + 1]
        content = field(tables, out, k, channel_field(n, to))
        new = content_after_push(tables, scratch, to, content, group)
        if new < 0:
            complete = 0
        else:
            change_field(tables, out, k, channel_field(n, to), new ^ content)
            touched |= (new != content) << tables.unit[to]
    return touched * complete


@inlined
def write_effects(
    tables: Tables,
    scratch: Scratch,
    rows: Int64_2D,
    at: int,
    successors: Successors,
    k: int,
    effects: int,
    unit: int,
    i: int,
    before: int,
    c: int = -1,
    q: int = 0,
) -> int:
    """Write a successor from index k, or record a sleeping step, for each effect on process i.
    Returns the next index.

    Args:
        before: Its local state.
        c, q: The consumed channel and its new content.
    """
    n = tables.n
    words = tables.words
    lists = tables.lists
    out = successors.rows
    here = effects + 2
    name = lists[effects + 1]
    sleeps = (scratch.units[ASLEEP] >> unit) & 1
    done = scratch.units[DONE]
    scratch.units[DONE] = done | (1 << unit)
    # Most steps have one effect, which changes the local state and consumes no message.
    if c < 0 and lists[effects] == 1 and lists[here] != before and not sleeps and k < out.shape[0]:
        # Most rows have one or two words, and need no loop.
        out[k, 0], out[k, words - 1] = rows[at, 0], rows[at, words - 1]
        for x in range(1, words - 1):
            out[k, x] = rows[at, x]
        touched = apply_effect(tables, scratch, out, k, here, i, before)
        successors.actions[k] = name
        set_units(successors, k, done & ~touched, scratch.units[IDLE] & ~touched)
        return k + (touched != 0)
    for _ in range(lists[effects]):
        effect = here
        is_steady = lists[here] != before
        here += 2 + 2 * lists[here + 1]
        if sleeps and is_steady:
            note_slept(scratch, name)
            continue
        if k >= out.shape[0]:
            scratch.status[FULL] = 1
            break
        for x in range(words):
            out[k, x] = rows[at, x]
        if c >= 0:
            change_field(
                tables,
                out,
                k,
                channel_field(n, c),
                q ^ field(tables, rows, at, channel_field(n, c)),
            )
        touched = apply_effect(tables, scratch, out, k, effect, i, before)
        if touched == 0 or not (is_steady or any_differs(rows, at, out, k, k + 1)):
            continue
        if sleeps:
            note_slept(scratch, name)
        else:
            successors.actions[k] = name
            set_units(successors, k, done & ~touched, scratch.units[IDLE] & ~touched)
            k += 1
    return k


@inlined
def write_arrivals(
    tables: Tables,
    scratch: Scratch,
    rows: Int64_2D,
    at: int,
    successors: Successors,
    k: int,
    unit: int,
) -> int:
    """Write the successors by deliveries on a unit's channel from index k. Returns the next index."""
    lists = tables.lists
    i = tables.units[unit, OWNER]
    c = tables.units[unit, SOURCE]
    content = content_of(tables, rows, at, unit)
    local = local_of(tables, rows, at, unit)
    heads = heads_of(tables, rows, at, unit)
    place = live_at(tables, rows, at, unit)
    wanted = heads & entry(tables.live, place)
    if wanted == 0:
        return k
    if tables.keeps and heads >= 0 and wanted & (wanted - 1) == 0 and wanted >> LAST_BIT == 0:
        # Only one message has an effect and the channel keeps it, so the content is not needed.
        m = lowest(wanted)
        effects = effects_of_delivery(tables, c, i, local, m)
        if effects < 0:
            record_miss(scratch, DELIVERY, c, local, m)
        if effects > 0:
            k = write_effects(tables, scratch, rows, at, successors, k, effects, unit, i, local)
        return k
    listed = tables.contents[c, content]
    if listed < 0:
        record_miss(scratch, CONTENT, c, content)
        return k
    for e in range(lists[listed]):
        m = lists[listed + 1 + 3 * e]
        rest = lists[listed + 2 + 3 * e]
        effects = effects_of_delivery(tables, c, i, local, m)
        if effects < 0:
            record_miss(scratch, DELIVERY, c, local, m)
        if effects > 0:
            k = write_effects(
                tables, scratch, rows, at, successors, k, effects, unit, i, local, c, rest
            )
    return k


@inlined
def write_local_steps(
    tables: Tables,
    scratch: Scratch,
    rows: Int64_2D,
    at: int,
    successors: Successors,
    k: int,
    asleep: int,
    idle: int,
) -> int:
    """Write the successors by deliveries, then timeouts, from index k. Returns the next index."""
    world = field(tables, rows, at, tables.n)
    first = tables.n * tables.timers.shape[3]
    unknown = all_units(tables) & ~idle
    idle |= idle_among(tables, rows, at, unknown & ~asleep)
    scratch.units[ASLEEP] = asleep
    scratch.units[IDLE] = idle
    scratch.units[DONE] = asleep
    active = unknown & ~idle & ~asleep
    active |= count_sleeping(tables, scratch, rows, at, world, unknown & asleep)
    channels = active >> first
    in_turn = 0
    while channels != 0:
        in_turn |= 1 << tables.units[first + lowest(channels), TURN]
        channels &= channels - 1
    while in_turn != 0:
        c = tables.used[lowest(in_turn)]
        in_turn &= in_turn - 1
        if tables.opened[world, c]:
            k = write_arrivals(tables, scratch, rows, at, successors, k, tables.unit[c])
    timers = active & timeout_units(tables)
    while timers != 0:
        unit = lowest(timers)
        timers &= timers - 1
        i = tables.units[unit, OWNER]
        h = tables.units[unit, SOURCE]
        if tables.stepping[world, i]:
            local = local_of(tables, rows, at, unit)
            place = timed_at(tables, rows, at, unit)
            effects = entry(tables.timers, place * tables.timers.shape[3] + h)
            if effects < 0:
                record_miss(scratch, TIMER, 0, h, i, local)
            if effects > 0:
                k = write_effects(tables, scratch, rows, at, successors, k, effects, unit, i, local)
    return k


@linked
def write_straight(
    tables: Tables,
    scratch: Scratch,
    rows: Int64_2D,
    at: int,
    successors: Successors,
    k: int,
    asleep: int,
    idle: int,
) -> int:
    """`write_local_steps`, not inlined."""
    return write_local_steps(tables, scratch, rows, at, successors, k, asleep, idle)


@linked
def write_listed_steps(
    tables: Tables,
    scratch: Scratch,
    rows: Int64_2D,
    at: int,
    successors: Successors,
    k: int,
    asleep: int = 0,
) -> int:
    """Write the successors for `Scratch.events` and clear that list. Returns the next index."""
    scratch.units[ASLEEP] = asleep
    scratch.units[IDLE] = 0
    scratch.units[DONE] = asleep
    events = scratch.events
    for x in range(scratch.status[EVENTS]):
        i = events[x, 1]
        k = write_effects(
            tables, scratch, rows, at, successors, k,
            events[x, 0], events[x, 5], i, scratch.fields[i], events[x, 3], events[x, 4],
        )  # fmt: skip
    scratch.status[EVENTS] = 0
    return k

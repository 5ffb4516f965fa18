"""Compiled: finds the states that can reach quiescence, for `splitbrain.search.progress.settling`."""

from splitbrain.table.encoding.schema import Tables
from splitbrain.table.kernels.evaluate import state_word
from splitbrain.table.kernels.fields import any_differs, field, unpack_field, unpack_visible
from splitbrain.table.kernels.records import Expansions, Keys, Scratch, Shard, Successors
from splitbrain.table.kernels.sights import within_bounds
from splitbrain.table.kernels.visited_set import find_slot, home_slot, number_in
from splitbrain.table.native.kernel import kernel
from splitbrain.table.native.record import (
    Int8_1D,
    Int8_2D,
    Int32_1D,
    Int32_2D,
    Int64_1D,
    Int64_2D,
    Record,
)

#: The marks of `mark_failing`.
FALSE, UNKNOWN = 1, 2


class Escapes(Record):
    """The states that escape a livelock, and the reverse edges between the others."""

    free: Int8_1D  # (states,): 1 if quiescence is reachable, or a process is paused
    held: Int8_1D  # (states,): 1 if a limit or a bound may disable a step
    limited: Int8_2D  # (n, local states): 1 if only a limit disables a step of the process
    latest: Int32_1D  #: (states,): the last of the links that lead to a state, -1 for none
    links: Int32_2D  # (most, 2): the source state, and the previous link to the same target


@kernel
def link_states(
    tables: Tables,
    fields: Int64_1D,
    rows: Int64_2D,
    states: Expansions,
    successors: Successors,
    keys: Keys,
    visited: Shard,
    escapes: Escapes,
    size: int,
) -> int:
    """Mark states as free if they escape or have a free successor in the same world; link the rest.

    A state escapes if it has a paused process, or if it is not held and has no successor in the same
    world. Returns the new size.

    Args:
        visited: Any worker's shard. All are equally large.
        size: The number of links. There must be room for one more for each successor.
    """
    n = tables.n
    free = escapes.free
    links = escapes.links
    slots = visited.slots
    share = visited.high - visited.low
    # This is the only fault that can leave the world as it is.
    outage_loss = tables.lists[tables.outage_loss + 1] if tables.outage_loss else -1
    # Go backwards, because most edges lead to later states.
    for x in range(states.count - 1, -1, -1):
        at = states.first + x
        if free[at]:
            continue
        unpack_visible(tables, rows, at, fields)
        world = fields[n]
        if tables.paused[world]:
            free[at] = 1
            continue
        is_held = within_bounds(tables, rows, at) <= 0
        for i in range(n):
            if tables.stepping[world, i] and escapes.limited[i, fields[i]]:
                is_held = True
        rests = True
        if is_held:
            escapes.held[at] = 1
            rests = False
        end = size
        for k in range(states.begins[x], states.ends[x]):
            if successors.actions[k] == outage_loss:
                continue
            unpack_field(tables, successors.rows, k, fields, n)
            if fields[n] == world and any_differs(rows, at, successors.rows, k, k + 1):
                rests = False
                home = home_slot(keys.hashes[k], slots)
                low = home // share * share
                slot = find_slot(visited, low, low + share, keys.rows, k, keys.hashes[k])
                after = number_in(visited, slots[slot])
                if free[after]:
                    free[at] = 1
                    break
                links[end, 1] = after
                end += 1
        if rests:
            free[at] = 1
        if free[at]:
            # Most states are free, and their links would only take memory.
            continue
        for link in range(size, end):
            after = links[link, 1]
            links[link, 0], links[link, 1] = at, escapes.latest[after]
            escapes.latest[after] = link
        size = end
    return size


@kernel
def free_parents(
    tables: Tables, rows: Int64_2D, parents: Int32_1D, states: Expansions, free: Int8_1D
) -> None:
    """Mark as free the parent of each of these states that is free, if that step is no fault."""
    # The loss in an outage is a fault, although it can leave the world as it is.
    if tables.outage_loss:
        return
    for at in range(states.first, states.first + states.count):
        parent = parents[at]
        if free[at] and parent >= 0:
            world = field(tables, rows, at, tables.n)
            free[parent] |= field(tables, rows, parent, tables.n) == world


@kernel
def spread_escapes(escapes: Escapes, stack: Int32_1D) -> None:
    """Mark as free every state that can reach a free one.

    Args:
        stack: (states,), scratch.
    """
    top = 0
    free = escapes.free
    for at in range(free.shape[0]):
        if free[at]:
            stack[top] = at
            top += 1
    while top > 0:
        top -= 1
        at = escapes.latest[stack[top]]
        while at >= 0:
            before = escapes.links[at, 0]
            if free[before] == 0:
                free[before] = 1
                stack[top] = before
                top += 1
            at = escapes.links[at, 1]


@kernel
def mark_failing(
    tables: Tables,
    scratch: Scratch,
    rows: Int64_2D,
    free: Int8_1D,
    bit: int,
    healed: int,
    marks: Int8_1D,
) -> None:
    """Mark the states that are not free, and in which an `@at_rest` property may be false.

    Args:
        bit: The property's result bit.
        healed: Whether it applies only without a partition.
    """
    for at in range(free.shape[0]):
        if free[at] or (healed and tables.calm[field(tables, rows, at, tables.n)] == 0):
            continue
        word = state_word(tables, scratch, rows, at)
        if word < 0:
            marks[at] = UNKNOWN
        elif word & bit:
            marks[at] = FALSE

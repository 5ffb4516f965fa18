"""Compiled: the lists of table misses and of enabled events.

A miss is its kind (see `schema.ARITY`), then up to four arguments or all fields of a state. An event
is: effects, process, next world, consumed channel or -1, its new content, and sleep-set unit
or FAULT.
"""

from splitbrain.table.encoding.schema import AWAKE, Tables
from splitbrain.table.kernels.records import Scratch
from splitbrain.table.native.instructions import take
from splitbrain.table.native.kernel import device, kernel
from splitbrain.table.native.record import Int64_1D, Int64_2D

#: Indices into `Scratch.status`: the miss count, the buffer overflow flag and the event count.
MISSES = 0
FULL = 1
EVENTS = 2
#: In place of the unit of an event: the model's assumptions may refuse it.
FAULT = -1


@device
def record_miss(scratch: Scratch, kind: int, a: int, b: int = 0, c: int = 0, d: int = 0) -> None:
    """Record a missing entry, unless the list is full."""
    misses = scratch.misses
    at = scratch.status[MISSES]
    if at < misses.shape[0]:
        misses[at, 0] = kind
        misses[at, 1] = a
        misses[at, 2] = b
        misses[at, 3] = c
        misses[at, 4] = d
        # Publish the entry to other workers by incrementing status[MISSES] atomically.
        take(scratch.status, 1)


@device
def record_state(tables: Tables, scratch: Scratch, kind: int, rows: Int64_2D, at: int) -> None:
    """Record a miss for a whole state. It is stored unpacked, because the layout may change."""
    misses = scratch.misses
    place = scratch.status[MISSES]
    if place < misses.shape[0]:
        misses[place, 0] = kind
        for f in range(misses.shape[1] - 1):
            misses[place, 1 + f] = (rows[at, tables.word[f]] >> tables.shift[f]) & tables.mask[f]
        take(scratch.status, 1)


@kernel
def miss_count(status: Int64_1D) -> int:
    """Read the miss count while another worker may be adding to it."""
    return take(status, 0)


@device
def add_event(
    scratch: Scratch,
    effects: int,
    i: int,
    world: int,
    channel: int = -1,
    content: int = 0,
    unit: int = AWAKE,
) -> None:
    """List an event, if it has effects."""
    events = scratch.events
    at = scratch.status[EVENTS]
    if effects <= 0:
        return
    if at >= events.shape[0]:
        scratch.status[FULL] = 1
        return
    events[at, 0] = effects
    events[at, 1] = i
    events[at, 2] = world
    events[at, 3] = channel
    events[at, 4] = content
    events[at, 5] = unit
    scratch.status[EVENTS] = at + 1


@device
def mark_faults(scratch: Scratch, begin: int) -> None:
    """Mark the listed events from this index as faults."""
    for at in range(begin, scratch.status[EVENTS]):
        scratch.events[at, 5] = FAULT

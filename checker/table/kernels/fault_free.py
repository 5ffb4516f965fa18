"""Compiled: the successors of a state that `System.fault_free_steps` gives."""

from splitbrain.table.encoding.schema import (
    APART,
    SUSPECT,
    SUSPECTED,
    TRUST,
    TRUSTED,
    WORLD,
    Tables,
)
from splitbrain.table.kernels.enabled import (
    add_deliveries,
    add_expiries,
    add_meetings,
    add_reports,
    add_restarts,
    add_timeouts,
    goes_straight,
    is_local,
)
from splitbrain.table.kernels.fields import field, unpack
from splitbrain.table.kernels.local_steps import write_listed_steps, write_straight
from splitbrain.table.kernels.polls import LOSSY, add_polls
from splitbrain.table.kernels.records import Scratch
from splitbrain.table.kernels.sleep_sets import timeout_units
from splitbrain.table.kernels.successors import write_successors
from splitbrain.table.kernels.worklists import EVENTS, record_miss
from splitbrain.table.native.kernel import device, linked
from splitbrain.table.native.record import (
    Int64_2D,
)


@device
def write_fault_free(tables: Tables, scratch: Scratch, rows: Int64_2D, at: int, k: int) -> int:
    """Write the successors for listed events that do not change the world, from index k."""
    if scratch.status[EVENTS] == 0:
        return k
    world = scratch.fields[tables.n]
    # A poll without a reply may change other processes, too.
    joint = tables.shared or tables.meetings.shape[1] or tables.guards.shape[1]
    if tables.folds == 0 and tables.graves[world] == 0 and not (joint or tables.prunes):
        return write_listed_steps(tables, scratch, rows, at, scratch.successors, k)
    return write_successors(tables, scratch, rows, at, scratch.successors, k)


@linked
def expand_deliveries(tables: Tables, scratch: Scratch, rows: Int64_2D, at: int, k: int = 0) -> int:
    """Write the successors of rows[at] by deliveries from index k. Returns the next index."""
    world = field(tables, rows, at, tables.n)
    if tables.known[world] == 0:
        record_miss(scratch, WORLD, world)
        return k
    if goes_straight(tables, world):
        omitted = timeout_units(tables)
        return write_straight(tables, scratch, rows, at, scratch.successors, k, 0, omitted)
    unpack(tables, rows, at, scratch.fields)
    add_deliveries(tables, scratch)
    return write_fault_free(tables, scratch, rows, at, k)


@linked
def expand_fault_free(
    tables: Tables,
    scratch: Scratch,
    rows: Int64_2D,
    at: int,
    restarts: int,
    unlimited: int,
    k: int,
    first: int = 0,
) -> int:
    """Write the remaining successors of `System.fault_free_steps` from index k. Returns the next index.
    unlimited: ignore the scope's bounds. k - first: the number of deliveries."""
    n = tables.n
    fields = scratch.fields
    events = scratch.events
    status = scratch.status
    world = field(tables, rows, at, n)
    if not unlimited and is_local(tables, world):
        omitted = ~timeout_units(tables)
        return write_straight(tables, scratch, rows, at, scratch.successors, k, 0, omitted)
    unpack(tables, rows, at, fields)
    if k == first or not tables.synchronous:
        add_timeouts(tables, scratch, unlimited)
        if tables.guards.shape[1]:
            add_polls(tables, scratch, unlimited)
            # A lost reply is a fault.
            kept = 0
            for x in range(status[EVENTS]):
                if events[x, 3] != LOSSY:
                    for y in range(events.shape[1]):
                        events[kept, y] = events[x, y]
                    kept += 1
            status[EVENTS] = kept
        if tables.meetings.shape[1]:
            add_meetings(tables, scratch, unlimited)
    if tables.detector:
        add_reports(tables, scratch, SUSPECT, SUSPECTED, world)
        add_reports(tables, scratch, TRUST, TRUSTED, world)
    if tables.shared:
        add_expiries(tables, scratch, APART, world)
    k = write_fault_free(tables, scratch, rows, at, k)
    if restarts:
        add_restarts(tables, scratch, world)
        k = write_successors(tables, scratch, rows, at, scratch.successors, k)
    return k

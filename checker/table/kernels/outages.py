"""Compiled: the steps of `Steps.outage_losses` and `Steps.last_copies`."""

from splitbrain.table.encoding.offsets import channel_field
from splitbrain.table.encoding.schema import (
    CONTENT,
    DELIVERS_LAST_COPY,
    DELIVERY,
    LOSES_ALL,
    REPORT,
    SUSPECT,
    Tables,
)
from splitbrain.table.kernels.joint_events import effects_with_components
from splitbrain.table.kernels.lookups import effects_of_delivery
from splitbrain.table.kernels.records import Scratch
from splitbrain.table.kernels.worklists import add_event, record_miss
from splitbrain.table.native.kernel import device

#: The offsets in an entry of `Tables.outages`.
NEXT_WORLD, REMOVAL, REPORTS = range(3)


@device
def has_noticed(tables: Tables, scratch: Scratch, i: int, j: int) -> bool:
    """Whether a report that suspects j would be no news to i. Returns False after a miss."""
    lists = tables.lists
    local = scratch.fields[i]
    effects = tables.reports[SUSPECT, i, j, local]
    if effects < 0:
        record_miss(scratch, REPORT, SUSPECT, i, j, local)
    effects = effects_with_components(tables, scratch, effects, i, scratch.fields[tables.n])
    if effects <= 0:
        return effects == 0
    here = effects + 2
    for _ in range(lists[effects]):
        if lists[here] != local:
            return False
        end = here + 2 + 2 * lists[here + 1]
        for send in range(here + 2, end, 2):
            # Such an entry changes a component.
            if lists[send] < 0:
                return False
        here = end
    return True


@device
def have_all_noticed(tables: Tables, scratch: Scratch, reports: int) -> bool:
    """Whether none of the reports in an entry of `Tables.outages` is still due."""
    lists = tables.lists
    for x in range(lists[reports]):
        observer = lists[reports + 1 + 2 * x]
        suspect = lists[reports + 2 + 2 * x]
        if not has_noticed(tables, scratch, observer, suspect):
            return False
    return True


@device
def add_outage_losses(tables: Tables, scratch: Scratch) -> None:
    """List the losses on the channels that a crash or a partition affects."""
    n = tables.n
    lists = tables.lists
    world = scratch.fields[n]
    for x in range(tables.channels):
        c = tables.used[x]
        content = scratch.fields[channel_field(n, c)]
        loss = tables.outages[world, c]
        if content == 0 or loss < 0 or lists[loss + REMOVAL] == DELIVERS_LAST_COPY:
            continue
        if not have_all_noticed(tables, scratch, loss + REPORTS):
            continue
        after = lists[loss + NEXT_WORLD]
        at = tables.contents[c, content]
        if lists[loss + REMOVAL] == LOSES_ALL:
            add_event(scratch, tables.outage_loss, 0, after, c, 0)
        elif at < 0:
            record_miss(scratch, CONTENT, c, content)
        else:
            column = 3 if tables.keeps else 2
            for e in range(lists[at]):
                add_event(scratch, tables.outage_loss, 0, after, c, lists[at + column + 3 * e])


@device
def add_last_copies(tables: Tables, scratch: Scratch) -> None:
    """List the deliveries that take their message out of a set network."""
    n = tables.n
    lists = tables.lists
    for x in range(tables.channels):
        c = tables.used[x]
        content = scratch.fields[channel_field(n, c)]
        loss = tables.outages[scratch.fields[n], c]
        if content == 0 or loss < 0 or lists[loss + REMOVAL] != DELIVERS_LAST_COPY:
            continue
        at = tables.contents[c, content]
        if at < 0:
            record_miss(scratch, CONTENT, c, content)
            continue
        i = tables.target[c]
        local = scratch.fields[i]
        for e in range(lists[at]):
            m = lists[at + 1 + 3 * e]
            effects = effects_of_delivery(tables, c, i, local, m)
            if effects < 0:
                record_miss(scratch, DELIVERY, c, local, m)
            add_event(scratch, effects, i, lists[loss + NEXT_WORLD], c, lists[at + 3 + 3 * e])

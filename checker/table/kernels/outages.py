"""Compiled: the messages that an outage loses, as `Steps.outage_losses` gives them."""

from splitbrain.table.encoding.schema import CONTENT, REPORT, SUSPECT, Tables
from splitbrain.table.kernels.joint_events import effects_with_components
from splitbrain.table.kernels.records import Scratch
from splitbrain.table.kernels.worklists import add_event, record_miss
from splitbrain.table.native.kernel import device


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
    """List the losses on the links that are out of service."""
    n = tables.n
    lists = tables.lists
    world = scratch.fields[n]
    for x in range(tables.channels):
        c = tables.used[x]
        content = scratch.fields[n + 2 + c]
        reports = tables.outages[world, c]
        if content == 0 or reports < 0:
            continue
        if not have_all_noticed(tables, scratch, reports):
            continue
        at = tables.contents[c, content]
        if tables.empties:
            add_event(scratch, tables.outage_loss, 0, world, c, 0)
        elif at < 0:
            record_miss(scratch, CONTENT, c, content)
        else:
            column = 3 if tables.keeps else 2
            for e in range(lists[at]):
                add_event(scratch, tables.outage_loss, 0, world, c, lists[at + column + 3 * e])

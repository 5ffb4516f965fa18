"""Compiled: events that involve several processes or components.

Participants join one at a time, so only the combinations of local states that occur are tabulated.
"""

from splitbrain.table.encoding.schema import JOIN, JOINED, MEMO_JOIN, Tables, memo_get, memo_key
from splitbrain.table.kernels.records import Scratch
from splitbrain.table.kernels.worklists import record_miss
from splitbrain.table.native.kernel import device


@device
def effects_of_joining(tables: Tables, scratch: Scratch, event: int, j: int, local: int) -> int:
    """The effects after j joins an event, or -1 after a miss. `local` is -1 if j is unreachable."""
    key = memo_key(MEMO_JOIN, event, (local + 1) * tables.n + j)
    effects = memo_get(tables.combinations, key)
    if effects < 0:
        record_miss(scratch, JOIN, event, j, local)
    return effects


@device
def effects_with_components(
    tables: Tables, scratch: Scratch, effects: int, i: int, world: int
) -> int:
    """The effects of an event of process i once all shared components have joined it; 0 if one that is
    needed is out of reach, -1 if they are not known."""
    lists = tables.lists
    while effects > 0 and lists[effects] < 0:
        event = lists[effects + 1]
        j = lists[effects + 2]
        needed = lists[effects + 3]
        if tables.reach[world, i, j] == JOINED:
            effects = effects_of_joining(tables, scratch, event, j, scratch.fields[j])
        elif needed:
            effects = 0
        else:
            effects = effects_of_joining(tables, scratch, event, j, -1)
    return effects

"""Livelocks among the states of a complete breadth-first search: see `splitbrain.search.livelock`.

States are expanded again. This takes 9 bytes per state and 8 per stored edge.
"""

from contextlib import suppress

from splitbrain.errors import ModelError
from splitbrain.search.lasso import close
from splitbrain.search.livelock import Livelock, Unsought
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.table.kernels import escapes
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.base import TableSearch, Workspace
from splitbrain.table.search.bfs import TableBreadthFirst

#: The analysis is skipped beyond these numbers of states and stored edges.
MOST_STATES = 1_000_000
MOST_LINKS = 1 << 25


def find_livelock(search: TableSearch) -> Livelock | Unsought | None:
    """After a complete breadth-first search, find the states that cannot reach quiescence."""
    assert isinstance(search, TableBreadthFirst)
    workspace = search.workspace
    expansion = search.expansion
    store = workspace.store
    if store.size > MOST_STATES:
        return Unsought(StopReason("states", MOST_STATES))
    free = Block("int8", store.size)
    latest = Block("int32", store.size)
    latest.flat.cast("B")[:] = b"\xff" * (4 * store.size)
    links = Block("int32", MOST_LINKS, 2)
    marks = escapes.Escapes(free=free, held=_held(workspace), latest=latest, links=links)
    # The first pass frees most states without storing links. The second links the rest.
    for size in (-1, 0):
        for part in expansion.expand_again(lambda begin, end: 0 in bytes(free.flat[begin:end])):
            size = escapes.link_states(
                workspace.tables.storage.arrays, part.worker.scratch.fields, store.rows, part.states(),
                expansion.buffers.successors, expansion.buffers.keys, store.shards()[0], marks, size,
            )  # fmt: skip
            stopped = (
                workspace.clock.stop_reason() if size > -2 else StopReason("states", MOST_STATES)
            )
            if stopped is not None:
                return Unsought(stopped)
    escapes.spread_escapes(marks, Block("int32", store.size))
    found = bytes(free.flat)
    if 0 not in found:
        return None
    run = workspace.run_finder.run_to(found.index(0))
    return Livelock(found.count(0), close(workspace.system, run))


def _held(workspace: Workspace) -> Block:
    """For each local state of each process, whether only a limit disables one of its steps."""
    tables = workspace.tables
    model_cache = workspace.system.model_cache
    tables.number_all()
    room = tables.storage.arena.sizes["l"]
    held = Block("int8", tables.interners.n, room)
    for i, numbers in enumerate(tables.interners.locals):
        for at, local in enumerate(numbers.items):
            # The model may fail on a local state that occurs in no visited state.
            with suppress(ModelError):
                held.flat[i * room + at] = model_cache.is_blocked_by_limit(local)
    return held

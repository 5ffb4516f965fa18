"""Livelocks among the states of a complete search: see `splitbrain.search.livelock`.

States are expanded again. This takes 9 bytes per state and 8 per stored edge.
"""

from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import partial
from itertools import compress

from splitbrain.errors import ModelError
from splitbrain.search import livelock
from splitbrain.search.livelock import Livelock, Restless, Unsought, judge_restless
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.watchdog import Stopped
from splitbrain.table.kernels import escapes
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.base import TableSearch, Workspace
from splitbrain.table.search.bfs import TableBreadthFirst
from splitbrain.table.search.expansion import ChunkExpansion

#: The analysis is skipped beyond these numbers of states and stored edges.
MOST_STATES = 20_000_000
MOST_LINKS = 1 << 25
#: Translates the marks of `Escapes.free` to 1 for the states that are not free.
_NOT_FREE = bytes([1]) + bytes(255)


def find_livelock(search: TableSearch) -> Livelock | Unsought | None:
    """After a complete search, find the restless states, and pass them to `judge_restless`."""
    workspace = search.workspace
    if not workspace.system.environment.budget.is_finite:
        # The kernel recognises a fault by the budget that it spends.
        return _find_in_python(workspace)
    if workspace.store.size > MOST_STATES:
        return Unsought(StopReason("states", MOST_STATES))
    try:
        marks = _escapes(search)
        numbers = _not_free(marks.free)
        alike = _representatives(workspace)
        restless = Restless(
            numbers, partial(_leading_to, marks, numbers), alike, workspace.run_finder.run_to
        )
        return judge_restless(workspace.system, workspace.monitor, restless)
    except Stopped as stopped:
        return Unsought(stopped.reason)


def _escapes(search: TableSearch) -> escapes.Escapes:
    """Mark all states but the restless ones as free. Raises Stopped at a limit."""
    workspace = search.workspace
    expansion = _expansion_of(search)
    store = workspace.store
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
            if size == -2:
                raise Stopped(StopReason("states", store.size))
            _look(workspace)
    escapes.spread_escapes(marks, Block("int32", store.size))
    return marks


def _expansion_of(search: TableSearch) -> ChunkExpansion:
    if isinstance(search, TableBreadthFirst):
        return search.expansion
    expansion = ChunkExpansion(search.workspace)
    search.workspace.misses.row_holders.append(expansion)
    return expansion


def _look(workspace: Workspace) -> None:
    if stopped := workspace.clock.stop_reason():
        raise Stopped(stopped)


def _not_free(free: Block) -> set[int]:
    found = bytes(free.flat)
    if 0 not in found:
        return set()
    return set(compress(range(len(found)), found.translate(_NOT_FREE)))


def _leading_to(marks: escapes.Escapes, numbers: set[int], targets: Iterable[int]) -> set[int]:
    """See `Restless`. The links include every step between restless states."""
    size = len(marks.free)
    free = Block("int8", size)
    marks.free.copy_to(free)
    for at in targets:
        free.flat[at] = 1
    escapes.spread_escapes(marks.replace(free=free), Block("int32", size))
    return numbers - _not_free(free)


def _representatives(workspace: Workspace) -> Callable[[int], ClusterState]:
    """See `Restless.alike`. Many states differ only in their messages."""
    tables = workspace.tables
    properties = workspace.monitor.properties
    sees_messages = any("messages" in prop.words for prop in properties)
    # The channels follow the local states, the fault state and the histories.
    field_count = None if sees_messages else tables.interners.n + 2
    known: dict[tuple[int, ...], ClusterState] = {}

    def alike(at: int) -> ClusterState:
        row = workspace.store.rows.row(at)
        fields = tuple(tables.layout.unpack(row, field_count))
        if fields not in known:
            _look(workspace)
            known[fields] = tables.decode(row)
        return known[fields]

    return alike


def _find_in_python(workspace: Workspace) -> Livelock | Unsought | None:
    store = workspace.store
    if store.size > livelock.MOST_STATES:
        return Unsought(StopReason("states", livelock.MOST_STATES))
    runs = workspace.run_finder
    states = [workspace.tables.decode(store.rows.row(at)) for at in range(store.size)]
    numbers = {runs.key(state): at for at, state in enumerate(states)}
    return livelock.find_livelock(
        workspace.system,
        workspace.monitor,
        states,
        lambda state: numbers[runs.key(state)],
        runs.run_to,
        workspace.clock.stop_reason,
    )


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

"""The unsettled states of a complete search: see `splitbrain.search.progress.settling`.

Each state is expanded once more, unless the search has found a free state from it. This takes 10 bytes
per state and 8 per stored edge.
"""

from collections.abc import Callable
from contextlib import suppress
from functools import partial

from splitbrain.errors import ModelError
from splitbrain.search.livelock import Unsought
from splitbrain.search.progress.settling import Unsettled, find_unsettled, within_limits
from splitbrain.search.progress.state_sets import StateSet
from splitbrain.semantics.state import ClusterState
from splitbrain.spec.properties import Property
from splitbrain.table.kernels import escapes
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.base import TableSearch, Workspace
from splitbrain.table.search.beyond_bounds import lost_states
from splitbrain.table.search.bfs import TableBreadthFirst
from splitbrain.table.search.expansion import ChunkExpansion
from splitbrain.table.search.indexed import look

#: The number of a link has 31 bits.
_MOST_LINKS = 1 << 31


def unsettled_states(search: TableSearch) -> Unsettled | Unsought:
    """Those of a complete search, which must still have its visited set."""
    workspace = search.workspace
    if not workspace.system.environment.budget.is_finite:
        # The kernel recognises a fault by the budget that it spends.
        return within_limits(partial(_find_in_python, workspace))
    return within_limits(partial(_find_compiled, search))


def _find_compiled(search: TableSearch) -> Unsettled:
    workspace = search.workspace
    marks = _escapes(search)
    numbers = StateSet.marked(bytes(marks.free.flat), 0)
    alike = _representatives(workspace)
    return Unsettled(
        numbers,
        numbers & StateSet.marked(bytes(marks.held.flat)),
        partial(_leading_to, marks, numbers),
        partial(_failing, workspace, marks.free, alike),
        partial(_state, workspace),
        alike,
        workspace.run_finder.run_to,
        partial(look, workspace),
        lambda goal, numbers: lost_states(workspace, goal, Block.from_values("int32", numbers)),
    )


def _escapes(search: TableSearch) -> escapes.Escapes:
    """Mark all states but the unsettled ones as free. Raises Stopped at a limit."""
    workspace = search.workspace
    expansion = _expansion_of(search)
    store = workspace.store
    free = Block("int8", store.size)
    latest = Block("int32", store.size)
    # This fills the array with -1.
    latest.flat.cast("B")[:] = b"\xff" * (4 * store.size)
    marks = escapes.Escapes(
        free=free,
        held=Block("int8", store.size),
        limited=_limited(workspace),
        latest=latest,
        links=Block("int32", 0, 2),
    )
    link_count = 0
    for part in expansion.expand_again(skipped=free):
        needed = link_count + expansion.buffers.used
        if needed >= _MOST_LINKS:
            raise MemoryError
        if needed > len(marks.links):
            links = Block("int32", workspace.capacities.grown(len(marks.links), needed), 2)
            marks = marks.replace(links=marks.links.part(0, link_count).copy_to(links))
        link_count = escapes.link_states(
            workspace.tables.storage.arrays, part.worker.scratch.fields, store.rows, part.states(),
            expansion.buffers.successors, expansion.buffers.keys, store.shards()[0], marks, link_count,
        )  # fmt: skip
        escapes.free_parents(
            workspace.tables.storage.arrays, store.rows, store.parents, part.states(), free
        )
        look(workspace)
    escapes.spread_escapes(marks, Block("int32", store.size))
    return marks


def _expansion_of(search: TableSearch) -> ChunkExpansion:
    if isinstance(search, TableBreadthFirst):
        return search.expansion
    expansion = ChunkExpansion(search.workspace)
    search.workspace.misses.row_holders.append(expansion)
    return expansion


def _failing(
    workspace: Workspace,
    free: Block,
    alike: Callable[[int], ClusterState],
    prop: Property,
    is_false: Callable[[ClusterState], bool],
) -> StateSet:
    """See `Unsettled`."""
    marks = Block("int8", len(free))
    escapes.mark_failing(
        workspace.tables.storage.arrays, workspace.workers[0].scratch, workspace.store.rows, free,
        workspace.evaluation.bit_of(prop), int(prop.healed), marks,
    )  # fmt: skip
    false = StateSet.marked(bytes(marks.flat), escapes.FALSE)
    unknown = StateSet.marked(bytes(marks.flat), escapes.UNKNOWN)
    if prop.excuse and workspace.system.environment.budget.failed_disks:
        # The tables lack the exemptions for failed disks.
        false, unknown = StateSet(), false | unknown
    return false | StateSet.of(at for at in unknown if is_false(alike(at)))


def _leading_to(marks: escapes.Escapes, numbers: StateSet, targets: StateSet) -> StateSet:
    """See `Unsettled`. The links include every step between unsettled states."""
    if not targets:
        return targets
    size = len(marks.free)
    reached = Block("int8", size)
    reached.flat.cast("B")[:] = targets.marks(size)
    escapes.spread_escapes(marks.replace(free=reached), Block("int32", size))
    return numbers & StateSet.marked(bytes(reached.flat))


def _state(workspace: Workspace, at: int) -> ClusterState:
    look(workspace)
    return workspace.tables.decode(workspace.store.rows.row(at))


def _representatives(workspace: Workspace) -> Callable[[int], ClusterState]:
    """See `Unsettled.alike`. Many states differ only in their messages."""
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
            known[fields] = _state(workspace, at)
        return known[fields]

    return alike


def _find_in_python(workspace: Workspace) -> Unsettled:
    runs = workspace.run_finder
    states = [_state(workspace, at) for at in range(workspace.store.size)]
    numbers = {runs.key(state): at for at, state in enumerate(states)}
    return find_unsettled(
        workspace.system,
        states,
        lambda state: numbers[runs.key(state)],
        runs.run_to,
        partial(look, workspace),
    )


def _limited(workspace: Workspace) -> Block:
    """For each local state of each process, whether only a limit disables one of its steps."""
    tables = workspace.tables
    model_cache = workspace.system.model_cache
    room = tables.storage.arena.sizes["l"]
    limited = Block("int8", tables.interners.n, room)
    for i, numbers in enumerate(tables.interners.locals):
        for at, local in enumerate(numbers.items):
            # The model may fail on a local state that occurs in no visited state.
            with suppress(ModelError):
                limited.flat[i * room + at] = model_cache.is_blocked_by_limit(local)
    return limited

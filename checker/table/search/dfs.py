"""Sequential depth-first search."""

from splitbrain.search.api import Counts
from splitbrain.search.runs import Run
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.table.encoding.packing import RowLayout
from splitbrain.table.kernels import dfs as d
from splitbrain.table.kernels import evaluate
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.base import SearchContext, Workspace
from splitbrain.table.search.buffers import SuccessorBuffers
from splitbrain.table.search.state_store import enlarged

#: Expansions between two checks of the limits.
EXPANSIONS = 20_000


class DepthFirst:
    """A depth-first search with an optional depth limit."""

    def __init__(self, context: SearchContext, counts: Counts) -> None:
        workspace = self.workspace = Workspace(self, context, counts, counters=d.PLACES)
        workspace.misses.row_holders.append(self)
        self._counts = counts
        self._store = workspace.store
        self._evaluation = workspace.evaluation
        self._worker = workspace.workers[0]
        self._status = self._worker.status
        states = len(self._store.rows)
        self._depths = Block("int32", states)
        self._expanded = Block("int8", states)
        self._stack = Block("int32", states)
        limits = workspace.limits
        most = [-1 if limit is None else limit for limit in (limits.states, limits.depth)]
        self._bounds = Block.from_values("int64", (*most, EXPANSIONS, 0))
        self._make_buffers(workspace.capacities.successors)

    def _make_buffers(self, successors: int) -> None:
        workspace = self.workspace
        self._buffers = SuccessorBuffers(
            successors, workspace.tables.layout.words, workspace.pool,
            symmetry=workspace.symmetry is not None, sleep_sets=False,
        )  # fmt: skip

    def repack(self, old: RowLayout, new: RowLayout) -> None:
        """Switch to a new layout. The buffered successors are generated again."""
        self._buffers.repack(old, new)

    @property
    def _waiting(self) -> int:
        """The height of the stack."""
        return self._status.flat[d.WAITING]

    def update_counts(self) -> None:
        status = self._status.flat
        counts = self._counts
        counts.transitions = status[d.TRANSITIONS]
        counts.depth = status[d.DEPTH]
        # The frontier excludes the current state.
        counts.frontier = max(self._waiting - 1, 0)

    def trail(self) -> Run:
        """The run to the state on top of the stack, or to the one whose successor is evaluated."""
        if self._evaluates:
            at = self._store.parents.flat[self._status.flat[d.WATCHED]]
        else:
            at = self._stack.flat[self._waiting - 1] if self._waiting else -1
        return self.workspace.run_finder.run_to(at) if at >= 0 else ()

    @property
    def _evaluates(self) -> bool:
        """Whether the kernel is evaluating new states rather than expanding one."""
        status = self._status.flat
        open_ = self._evaluation.open_properties.flat
        watching = open_[evaluate.NOW] | open_[evaluate.RESTING]
        return bool(watching) and status[d.WATCHED] < status[d.SIZE]

    def exhaust(self) -> StopReason | None:
        """Run the search. Returns the reason for stopping, or None if it is complete."""
        self._enter_initial()
        workspace = self.workspace
        status = self._status.flat
        while True:
            answer = self._descend()
            self._store.size = status[d.SIZE]
            match answer:
                case d.EXHAUSTED:
                    return self._unexpanded()
                case d.DECIDED | d.STATES:
                    return workspace.find_end()
                case d.PAUSED:
                    pass
                case d.STORE:
                    self._make_room(status[d.SUCCESSORS])
                case d.STEP:
                    self._respond_to_step()
                case evaluate.ROOM:
                    self._worker.grow()
                    self._make_buffers(workspace.capacities.grown(len(self._buffers)))
                case evaluate.MISSING:
                    self._resolve()
                case evaluate.UNSEEN:
                    self._evaluation.fill_states(self._store.rows, status[d.AT])
                case _:
                    self._evaluation.confirm_state(status[d.AT])
                    status[d.WATCHED] += 1
            if stopped := workspace.clock.stop_reason():
                return stopped
            if answer not in (d.PAUSED, evaluate.MISSING):
                workspace.retries.check(answer, *status, len(self._stack), len(self._buffers))

    def _resolve(self) -> None:
        """Resolve the misses of an expansion or a quiescence test."""
        misses = self._worker.take_misses()
        evaluates = self._evaluates
        if not evaluates:
            self.workspace.misses.resolve_all(misses)
        elif not self.workspace.misses.resolve_rest(misses):
            self._status.flat[d.WATCHED] += 1

    def _descend(self) -> int:
        self._bounds.flat[d.ALL_DECIDED] = self._evaluation.decided
        return d.descend(  # type: ignore[no-any-return]
            self.workspace.tables.storage.arrays, self._worker.scratch, self._states(),
            self._buffers.successors, self._buffers.keys.rows, self._evaluation.open_properties,
        )  # fmt: skip

    def _states(self) -> d.Stack:
        store = self._store
        return d.Stack(
            rows=store.rows,
            parents=store.parents,
            depths=self._depths,
            expanded=self._expanded,
            waiting=self._stack,
            visited=store.visited,
            room=store.room,
            bounds=self._bounds,
            coverage=self.workspace.coverage,
        )

    def _enter_initial(self) -> None:
        for number, state in enumerate(self.workspace.system.initial_states()):
            self.workspace.write_initial_state(number, state, self._buffers)
            self._make_room(1)
            keys = self._buffers.keys.rows
            d.push(self._states(), self._buffers.successors, keys, 0, -1, 0, self._status)
            self._store.size = self._status.flat[d.SIZE]

    def _respond_to_step(self) -> None:
        """Confirm a violation by a step of the top state, or tabulate its step properties."""
        status = self._status.flat
        rows = self._buffers.rows
        actions = self._buffers.successors.actions.flat
        at = self._stack.flat[self._waiting - 1]
        if status[d.AT] == evaluate.BREAKS:
            k = self._worker.found.flat[1]
            self._evaluation.confirm_transition(at, rows.row(k), actions[k])
            return
        successors = [(rows.row(k), actions[k]) for k in range(status[d.SUCCESSORS])]
        self._evaluation.fill_transitions(self._store.rows.row(at), successors)

    def _make_room(self, more: int) -> None:
        """Grow the store and the stack for `more` additional states."""
        self._store.make_room(more)
        states = len(self._store.rows)
        if states > len(self._depths):
            self._depths = enlarged(self._depths, states)
            self._expanded = enlarged(self._expanded, states)
        if self._waiting + more > len(self._stack):
            room = self.workspace.capacities.grown(len(self._stack), self._waiting + more)
            self._stack = enlarged(self._stack, room)

    def _unexpanded(self) -> StopReason | None:
        """The depth limit as a stop reason, if it left any state unexpanded."""
        limit = self.workspace.limits.depth
        if limit is None or all(self._expanded.flat[: self._store.size]):
            return None
        return StopReason("depth", limit)

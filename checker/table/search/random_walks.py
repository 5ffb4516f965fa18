"""Random walks on the table engine, identical to those of the reference engine."""

from collections.abc import Sequence
from typing import Any

from splitbrain.errors import SplitbrainError
from splitbrain.search.api import WALK_DEPTH, Counts
from splitbrain.search.runs import Run
from splitbrain.search.splitmix import WORD_MODULUS, Draws
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.table.encoding.offsets import visible_fields
from splitbrain.table.encoding.packing import RowLayout
from splitbrain.table.kernels import evaluate
from splitbrain.table.kernels import random_walks as w
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.base import SearchContext, Workspace
from splitbrain.table.search.state_store import repacked

#: Kernel phases between two checks of the limits.
TIMES = 50_000


class RandomWalks:
    """The random walks of one search. The store holds only the keys of visited states."""

    def __init__(self, context: SearchContext, counts: Counts) -> None:
        workspace = self.workspace = Workspace(
            self, context, counts, keeps_rows=False, counters=w.PLACES
        )
        workspace.misses.row_holders.append(self)
        self._counts = counts
        self._store = workspace.store
        self._tables = workspace.tables
        self._evaluation = workspace.evaluation
        self._worker = workspace.workers[0]
        self._status = self._worker.status
        limits = workspace.limits
        self._seed = workspace.request.seed
        self._depth = WALK_DEPTH if limits.depth is None else limits.depth
        self._draws = Block.from_values("uint64", (self._seed % WORD_MODULUS, 0))
        most = -1 if limits.states is None else limits.states
        self._bounds = Block.from_values("int64", (most, limits.walks, self._depth, TIMES, 0))
        #: (views, processes): 1 if the process has had this view.
        self._shown = Block("int8", workspace.capacities.entries, self._tables.interners.n)
        for i in range(len(workspace.system.model_cache.ids), self._tables.interners.n):
            # Do not count view 0, which belongs to hidden components.
            self._shown.flat[i] = 1
        self._initial = list(workspace.system.initial_states())
        self._initial_fields = [
            self._tables.enter_initial(number, state) for number, state in enumerate(self._initial)
        ]
        #: The current state.
        self._here = Block("int64", 1, self._tables.layout.words)
        self._fields: dict[str, Any] = {}
        self._record: w.WalkBuffers
        self._pack_initial()
        workspace.misses.flush()

    def _pack_initial(self) -> None:
        """Write the initial states in the present layout."""
        layout = self._tables.layout
        self._starts = Block("int64", len(self._initial), layout.words)
        for at, fields in enumerate(self._initial_fields):
            self._starts.set_row(at, layout.pack(fields))
        symmetry = self.workspace.symmetry
        self._here_key = Block("int64", 1, layout.words) if symmetry else self._here

    def repack(self, old: RowLayout, new: RowLayout) -> None:
        """Convert the initial states and the current state to a new layout."""
        self._here = repacked(self._here, 1, old, new, self.workspace.pool)
        self._pack_initial()

    def update_counts(self) -> None:
        status = self._status.flat
        counts = self._counts
        counts.transitions = status[w.TRANSITIONS]
        counts.depth = status[w.DEPTH]
        counts.walks = status[w.WALK]
        counts.views = status[w.VIEWS]
        counts.last_view = status[w.LAST_VIEW]

    def trail(self) -> Run:
        """The run to the current state."""
        status = self._status.flat
        return self._repeat(status[w.LENGTH], self._here.row(0)) if status[w.WALK] else ()

    def exhaust(self) -> StopReason | None:
        """Run the remaining walks, and return the reason for stopping."""
        workspace = self.workspace
        status = self._status.flat
        worker = self._worker
        while True:
            answer = self._walk()
            self._store.size = status[w.SIZE]
            match answer:
                case w.EXHAUSTED:
                    return StopReason("walks", workspace.limits.walks, self._depth)
                case w.DECIDED | w.STATES:
                    return workspace.find_end()
                case w.PAUSED:
                    pass
                case w.STORE:
                    self._store.make_room(1)
                case evaluate.ROOM:
                    worker.grow()
                case evaluate.MISSING:
                    self._resolve()
                case evaluate.UNSEEN:
                    self._fill_state()
                case w.UNSEEN_STEP:
                    self._evaluation.fill_transitions(self._here.row(0), [self._step()])
                case evaluate.DECIDES:
                    self._confirm_state()
                    status[w.DOING] = w.END
                case evaluate.BREAKS:
                    self._confirm_transition(*self._step())
            if stopped := workspace.clock.stop_reason():
                return stopped
            if answer not in (w.PAUSED, evaluate.MISSING):
                decided = len(workspace.monitor.decided)
                workspace.retries.check(answer, *status, len(self._shown), decided)

    def _resolve(self) -> None:
        """Resolve the misses of a step or a quiescence test."""
        misses = self._worker.take_misses()
        status = self._status.flat
        if status[w.DOING] != w.LOOK:
            self.workspace.misses.resolve_all(misses)
        elif not self.workspace.misses.resolve_rest(misses):
            status[w.DOING] = w.END

    def _fill_state(self) -> None:
        """Tabulate the views and properties of the current state."""
        tables = self._tables
        # Walks count views even if no property reads them.
        fields = tables.layout.unpack(self._here.row(0), visible_fields(tables.interners.n))
        tables.sights.intern_views(fields)
        self._evaluation.fill_states(self._here)

    def _walk(self) -> int:
        """Run the kernel until it needs Python, and return its code."""
        views = len(self._tables.interners.views.items)
        if views > len(self._shown):
            room = self.workspace.capacities.grown(len(self._shown), views)
            self._shown = self._shown.copy_to(Block("int8", room, self._tables.interners.n))
        self._bounds.flat[w.ALL_DECIDED] = self._evaluation.decided
        tables = self._tables.storage.arrays
        open_ = self._evaluation.open_properties
        return w.walk(tables, self._worker.scratch, self.record(), open_)  # type: ignore[no-any-return]

    def record(self) -> w.WalkBuffers:
        fields: dict[str, Any] = {
            "starts": self._starts,
            "here": self._here,
            "here_key": self._here_key,
            "visited": self._store.visited,
            "room": self._store.room,
            "shown": self._shown,
            "draws": self._draws,
            "bounds": self._bounds,
            "coverage": self.workspace.coverage,
        }
        if fields != self._fields:
            self._record = w.WalkBuffers(**fields)
            self._fields = fields
        return self._record

    def _step(self) -> tuple[Sequence[int], int]:
        """The successor at which the kernel stopped, and its action."""
        k = self._worker.found.flat[1]
        successors = self._worker.scratch.successors
        return successors.rows.row(k), successors.actions.flat[k]

    def _confirm_state(self) -> None:
        here = self._here.row(0)
        run = self._repeat(self._status.flat[w.LENGTH], here)
        self._evaluation.confirm(self.workspace.monitor.on_state, (run[-1][1],), lambda _: run)
        self._status.flat[w.DOING] = w.END

    def _confirm_transition(self, row: Sequence[int], action: int) -> None:
        run = self._repeat(self._status.flat[w.LENGTH] + 1, row)
        seen = run[-2][1], run[-1][1], self._evaluation.event(action)
        self._evaluation.confirm(self.workspace.monitor.on_step, seen, lambda _: run)

    def _repeat(self, steps: int, row: Sequence[int]) -> Run:
        """Replay the current walk on the `System`, and check that `steps` steps lead to `row`."""
        system = self.workspace.system
        walk = self._status.flat[w.WALK]
        draws = Draws(self._seed, walk - 1)
        state = self._initial[draws.below(len(self._initial))]
        run: list[tuple[Any, Any]] = [(None, state)]
        for _ in range(steps):
            moves = system.successors(state)
            if not len(moves):
                break
            action, state = moves[draws.below(len(moves))]
            run.append((action, state))
        if state != self._tables.decode(row):
            raise SplitbrainError(f"the tables and the system disagree on walk {walk}")
        return tuple(run)

"""Recoverable properties after a breadth-first search: see `splitbrain.search.progress.recovery`."""

import attrs

from splitbrain.errors import CallError
from splitbrain.search.lasso import ProgressResult, close
from splitbrain.search.progress.recovery import BeyondBounds, Goal
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.table.kernels import beyond_bounds as b
from splitbrain.table.kernels import evaluate as look
from splitbrain.table.kernels import recovery as r
from splitbrain.table.kernels.worklists import FULL
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.beyond_bounds import lost_states
from splitbrain.table.search.buffers import WorkerBuffers
from splitbrain.table.search.indexed import SPAN, IndexedStates

#: How many states a worker takes at once in a sweep.
BLOCK = 256
#: A sweep may store one link per this many row words.
WORDS_PER_LINK = 2
#: After PASSES full passes, a sweep that marks under 1/SHARE of its states makes the next store all
#: links. That takes more memory, and is rarely needed.
PASSES = 2
SHARE = 4
#: The initial size, growth factor and maximum size of a batch of walks beyond the bounds.
FIRST = 1
GROWTH = 4
MOST = 1 << 14


def _without(marks: Block, bit: int) -> bytes:
    return bytes(marks.flat).translate(bytes(x & ~bit for x in range(256)))


class RecoverySearch(IndexedStates):
    """Decides for each property whether its goal always remains reachable."""

    def find(self, goal: Goal, region: bytes | None = None) -> ProgressResult:
        """region: for each state, whether it owes the goal; see `Goal.has_region`."""
        workspace = self._workspace
        self._fit()
        self._met = self._met.replace(marks=Block("int8", self._size), restarts=int(goal.restarts))
        is_met = self._mark_goal(goal) or not goal.must_occur
        self._mark_excused(goal)
        if region is not None:
            self._set_aside_beyond(region)
        # A state that was not expanded may lead to the goal, so whatever reaches it is not a trap.
        frontier = self._met.marks.flat.cast("B")[self._expanded :]
        frontier[:] = bytes(frontier).translate(
            bytes.maketrans(bytes([0, r.SPENT]), bytes([r.GOOD] * 2))
        )
        self._spread(r.GOOD)
        self._mark_held()
        self._spread(r.DOUBTFUL)
        marks = _without(self._met.marks, r.LAST)
        known = ProgressResult(is_met, marks.count(r.ASIDE) < self._size)
        if 0 in marks:
            lasso = close(
                workspace.system,
                workspace.run_finder.run_to(marks.index(0)),
                restarts=goal.restarts,
            )
            return attrs.evolve(known, states=marks.count(0), lasso=lasso)
        if not is_met or self._expanded < self._size:
            return known
        return self._decide_doubtful(goal, known)

    def _mark_goal(self, goal: Goal) -> bool:
        """Mark the goal states and the exempt states. Returns whether any state has the goal."""
        workspace = self._workspace
        worlds = Block.from_values(
            "int8",
            [
                (r.SPENT if goal.is_spent(world) else 0) if goal.is_asked(world) else r.ASIDE
                for world in workspace.tables.interners.worlds.items
            ],
        )
        bit = workspace.evaluation.bit_of(goal.prop)
        for worker in workspace.workers:
            worker.found.flat[1] = 0
        self._over_states(
            lambda tables, worker, begin, end: r.mark_goal(
                tables, worker.scratch, self._met, begin, end, bit, worlds
            ),
            lambda worker, at: workspace.evaluation.respond(look.UNSEEN, worker, at, at + 1),
        )
        return any(worker.found.flat[1] for worker in workspace.workers)

    def _mark_excused(self, goal: Goal) -> None:
        """Mark as GOOD the states that lack the goal only for lack of a majority."""
        excuse = goal.prop.excuse
        worlds = filter(goal.is_asked, self._workspace.tables.interners.worlds.items)
        if not (excuse and any(self._may_excuse(excuse, world) for world in worlds)):
            return
        marks = self._met.marks.flat
        lacking = (at for at in range(self._size) if not marks[at] & (r.GOOD | r.ASIDE))
        for at in self._excused_among(goal.prop, lacking):
            marks[at] = r.GOOD

    def _set_aside_beyond(self, region: bytes) -> None:
        marks = self._met.marks.flat
        for at, is_inside in enumerate(region):
            if not (is_inside or marks[at] & r.GOOD):
                marks[at] = r.ASIDE

    def _mark_held(self) -> None:
        """Mark as DOUBTFUL the states that are not GOOD and in which a bound disables a step."""
        workspace = self._workspace

        def resolve(worker: WorkerBuffers, at: int) -> bool:
            if worker.status.flat[FULL]:
                worker.grow()
                return False
            try:
                workspace.misses.resolve_all(worker.take_misses(), at)
            except CallError:
                # The model fails beyond the bounds, so the outcome is unknown.
                self._met.marks.flat[at] |= r.DOUBTFUL
                return True
            return False

        self._over_states(
            lambda tables, worker, begin, end: b.mark_held(
                tables,
                worker.scratch,
                self._met,
                begin,
                end,
            ),
            resolve,
        )

    def _spread(self, mark: int) -> None:
        """Mark all states from which some run leads to one with this mark."""
        total = 0
        room = self._size * self._layout.words // WORDS_PER_LINK
        while True:
            sweeps = self._sweep(mark, room)
            looked, marked, links = (sum(s.tally.flat[x] for s in sweeps) for x in range(3))
            if marked in (0, looked):
                break
            if links <= room:
                self._follow(mark, sweeps)
                break
            total += looked
            if total > PASSES * self._expanded and marked * SHARE < looked:
                room = links
        self._met.marks.flat.cast("B")[:] = _without(self._met.marks, r.SETTLED)

    def _sweep(self, mark: int, room: int) -> list[r.Sweep]:
        """Mark states from which one step leads to a marked one.

        Args:
            room: For the links of each worker.
        """
        workspace = self._workspace
        workers = self._workspace.workers
        sweeps = [
            r.Sweep(
                mark=mark, waiting=Block("int64", BLOCK, 3), tally=Block("int64", 3),
                links=Block("int32", room, 2),
            )
            for _ in workers
        ]  # fmt: skip
        end = self._size
        while end:
            count = min(end, SPAN * len(workers))
            taken = Block("int64", 1)
            calls = [
                (
                    self._tables,
                    worker.scratch,
                    self._met,
                    self._keys(worker),
                    sweep,
                    end,
                    count,
                    taken,
                )
                for worker, sweep in zip(workers, sweeps, strict=True)
            ]
            workspace.pool.run(r.sweep_back, calls)
            self._look()
            if not self._is_missing():
                end -= count
        return sweeps

    def _follow(self, mark: int, sweeps: list[r.Sweep]) -> None:
        """Spread a mark along the links of a sweep."""
        links = sweeps[0].links
        end = sweeps[0].tally.flat[2]
        for sweep in sweeps[1:]:
            begin = end
            end += sweep.tally.flat[2]
            sweep.links.part(0, end - begin).copy_to(links.part(begin, end))
        latest = Block("int32", self._size)
        stack = Block("int32", self._size)
        r.follow_links(self._met.marks, mark, links.part(0, end), latest, stack)

    def _decide_doubtful(self, goal: Goal, known: ProgressResult) -> ProgressResult:
        """Walk beyond the bounds from the states in which a bound may block the goal."""
        workspace = self._workspace
        states = Block("int32", self._size)
        states = states.part(0, b.list_last_doubtful(self._met.marks, states))
        if len(states) and not goal.monitor.seeks_suspects:
            return attrs.evolve(known, stopped=StopReason("held"))
        begin = 0
        many = FIRST
        while begin < len(states):
            end = min(begin + many, len(states))
            lost = next(lost_states(workspace, goal, states.part(begin, end)), None)
            if lost is not None:
                state = workspace.tables.decode(workspace.store.rows.row(lost))
                bounds = BeyondBounds(goal).bounds(state)
                return attrs.evolve(known, suspect=workspace.run_finder.run_to(lost), bounds=bounds)
            # Failing states cost the most walks, so batches grow only after a success.
            begin = end
            many = min(GROWTH * many, MOST)
        return known

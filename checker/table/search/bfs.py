"""Parallel breadth-first search, which processes each level in chunks.

Results are applied in sequential order, and the last chunk is truncated after the state that ends the
search. Counts, depth and runs therefore match the reference engine for any number of workers.
"""

import sys
from bisect import bisect_left
from itertools import chain
from math import isfinite
from typing import TYPE_CHECKING

from splitbrain.errors import SplitbrainError
from splitbrain.search.api import Counts
from splitbrain.search.runs import Run
from splitbrain.search.side_hunt.projection import projected
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.watchdog import Stopped
from splitbrain.spec.refinement import Refinement
from splitbrain.table.kernels.bfs import count_actions
from splitbrain.table.kernels.evaluate import STEPS
from splitbrain.table.search.base import SearchContext, Workspace
from splitbrain.table.search.chunk_evaluation import ChunkEvaluation, Cut
from splitbrain.table.search.expansion import ChunkExpansion, Part
from splitbrain.table.search.state_store import NoRoomError

if TYPE_CHECKING:
    from splitbrain.table.search.checkpoint import Checkpoint

#: The attributes that a checkpoint stores as the position of the search.
PLACE = ("head", "level", "level_end")
#: The size to which chunks shrink as a search approaches its limit on states.
LAST_CHUNK = 512
#: The kinds of `StopReason` after which a check may go on with another pass.
_ENDS_OF_PASSES = ("large", "refuted", "violated")


class TableBreadthFirst:
    """A breadth-first search and its position.

    Attributes:
        head: The next state to expand.
        level: Its depth.
        level_end: The first deeper state.
    """

    def __init__(self, context: SearchContext, counts: Counts) -> None:
        workspace = self.workspace = Workspace(self, context, counts)
        self.expansion = ChunkExpansion(workspace)
        workspace.misses.row_holders.append(self.expansion)
        self._chunk_evaluation = ChunkEvaluation(workspace, self.expansion)
        self._enough = context.enough
        self._counts = counts
        self._store = workspace.store
        self.head = self.level = self.level_end = 0
        self._checkpoint: Checkpoint | None = None
        #: How many states there were before the chunk that is being expanded.
        self._committed = 0
        #: The number of states after each level.
        self._totals: list[int] = []

    def update_counts(self) -> None:
        # The frontier excludes the current state.
        self._counts.frontier = max(self._store.size - self.head - 1, 0)

    def trail(self) -> Run:
        """The run to the next state to expand, or () while initial states are added."""
        return self.workspace.run_finder.run_to(self.head) if self.level_end else ()

    def exhaust(self) -> StopReason | None:
        """Run the search. Returns the reason for stopping, or None if it is complete.

        If `enough` has ended a search without a checkpoint, another call goes on from there.
        """
        policy = self.workspace.request.checkpoints
        if policy is not None:
            # Imported late: most searches neither read nor write checkpoints.
            from splitbrain.table.search.checkpoint import Checkpoint

            self._checkpoint = Checkpoint(self.workspace, policy)
        try:
            return self._begin_and_go_on()
        except SplitbrainError as error:
            if self._checkpoint is None:
                raise
            raise self._checkpoint.blame(error) from error.__cause__
        finally:
            if self._checkpoint is not None:
                self._checkpoint.close()

    def _begin_and_go_on(self) -> StopReason | None:
        if self._checkpoint is not None and self._checkpoint.resumes:
            place = self._checkpoint.load()
            self.head, self.level, self.level_end = (place[name] for name in PLACE)
            if self._needs_all_evaluations:
                self._repeat_evaluations(self.head)
        elif not self.level_end:
            self._enter_initial()
        self.expansion.sleep_sets.begin_level(self.head, self.level_end)
        try:
            stopped = self._go_on()
        except (NoRoomError, MemoryError, Stopped, KeyboardInterrupt) as error:
            # Discard the unfinished chunk.
            self._store.size = self._committed
            if not isinstance(error, KeyboardInterrupt):
                self._save()
            raise
        # Even after a complete search, a limit may end the confirmation or the next search.
        if not self.workspace.evaluation.decided:
            self._save(is_interim=stopped is None or stopped.kind in _ENDS_OF_PASSES)
        return stopped

    @property
    def _needs_all_evaluations(self) -> bool:
        """Only the calls of this process verify a symmetry, or show that a refinement has moved."""
        has_refinement = any(isinstance(p, Refinement) for p in self.workspace.monitor.properties)
        return has_refinement or self.workspace.symmetry is not None

    def _repeat_evaluations(self, expanded: int) -> None:
        """After resuming, call the properties again.

        Args:
            expanded: How many of the stored states have had their steps evaluated.
        """
        self._evaluate_all(0)
        workspace = self.workspace
        if not (workspace.evaluation.open_properties.flat[STEPS] or workspace.system.assumptions):
            return
        expansion = self.expansion
        expansion.sleep_sets.begin_level(0, expanded)
        first = 0
        while first < expanded:
            count = min(expansion.chunk_size, expanded - first)
            expansion.prepare(count)
            parts = expansion.expand(first, count)
            cut = Cut(first, sum(part.count for part in parts))
            if cut.count:
                self._chunk_evaluation.evaluate_transitions(parts, cut)
            if reason := workspace.clock.stop_reason():
                raise Stopped(reason)
            if not cut.count:
                expansion.retry(first)
            first += cut.count

    def _save(self, *, is_interim: bool = False) -> None:
        if self._checkpoint is None:
            return
        try:
            self._checkpoint.save(is_interim=is_interim)
        except (OSError, MemoryError) as error:
            # Report the results anyway. The previous checkpoint is still valid.
            why = getattr(error, "strerror", None) or "out of memory"
            print(
                f"no checkpoint can be written: {why}; results are still reported", file=sys.stderr
            )

    def _go_on(self) -> StopReason | None:
        workspace = self.workspace
        store = self._store
        while self.head < store.size:
            self._committed = store.size
            self._note()
            # Before the first chunk, all initial states are known.
            level_done = self.head in (0, self.level_end)
            if (
                stopped := workspace.find_end(level_done=level_done)
                or workspace.clock.stop_reason()
            ):
                return stopped
            if self._checkpoint is not None and self._checkpoint.is_due():
                self._save()
            if self.head == self.level_end:
                if self._enough and (stopped := self._enough(store.size)):
                    return stopped
                self.level += 1
                self.level_end = store.size
                self._expect()
                self.expansion.sleep_sets.begin_level(self.head, self.level_end)
            if self.level == workspace.limits.depth:
                self.head = store.size
                return StopReason("depth", self.level)
            count = min(self.expansion.chunk_size, self.level_end - self.head, self._needed())
            self.expansion.prepare(count)
            self._expand_chunk(count)
        self._note()
        return None

    def _note(self) -> None:
        if self._checkpoint is not None:
            self._checkpoint.note({name: getattr(self, name) for name in PLACE})

    def _expect(self) -> None:
        """Tell the store the likely number of states, which saves it steps of growth."""
        self._totals.append(self.level_end)
        # The projection is usually too high before the widest level.
        half = projected(self._totals) / 2
        limit = self.workspace.limits.states or 0
        self._store.expected = int(min(half, limit)) if isfinite(half) else 0

    def _needed(self) -> int:
        """About half the expansions that reach the limit on states: those beyond it are wasted."""
        size = self._store.size
        limit = self.workspace.limits.states or 0
        return max((limit - size) * self.head // (2 * size), 0) + LAST_CHUNK

    def _enter_initial(self) -> None:
        workspace = self.workspace
        expansion = self.expansion
        for number, state in enumerate(workspace.system.initial_states()):
            workspace.write_initial_state(number, state, expansion.buffers)
            part = expansion.initial_part()
            expansion.insert([part])
            self._evaluate_all(part.new[0])
        self.level_end = self._store.size

    def _evaluate_all(self, begin: int) -> None:
        workspace = self.workspace
        workspace.evaluation.evaluate_all(workspace.workers[0], begin, self._store.size)

    def _expand_chunk(self, count: int) -> None:
        """Expand up to `count` states, evaluate the properties and commit the results."""
        workspace = self.workspace
        evaluation = self.workspace.evaluation
        first = self.head
        parts = self.expansion.expand(first, count)
        count = sum(part.count for part in parts)
        if not count:
            if not workspace.clock.stop_reason():
                self.expansion.retry(first)
            return
        self.expansion.insert(parts)
        cut = Cut(first, count)
        limit = workspace.limits.states
        if limit is not None and self._store.size >= limit:
            cut.count = bisect_left(self.expansion.sizes, limit, 0, count) + 1
        self._chunk_evaluation.evaluate_states(parts, cut)
        self._chunk_evaluation.evaluate_transitions(parts, cut)
        if evaluation.decided and cut.decided < cut.count:
            cut.count = cut.decided + 1
        elif cut.failure:
            # Commit only the states before the one on which the model failed.
            cut.count -= 1
        self._commit(parts, cut)
        if cut.failure and not evaluation.decided:
            raise cut.failure

    def _commit(self, parts: list[Part], cut: Cut) -> None:
        """Update the counts, and advance `head` to the cut."""
        expansion = self.expansion
        coverage = self.workspace.coverage.flat
        if cut.count < sum(part.count for part in parts):
            del parts[1:]
            states = expansion.states(cut.first, cut.count)
            expansion.recount(cut.first, cut.count)
            count_actions(states, expansion.buffers.successors, parts[0].actions)
        for actions in chain.from_iterable((p.actions, p.worker.slept) for p in parts):
            for name, times in enumerate(actions.flat):
                coverage[name] += times
                self._counts.transitions += times
        self._store.size = expansion.sizes[cut.count - 1] if cut.count else parts[0].new[0]
        if self._store.size > self.level_end:
            self._counts.depth = self.level + 1
        self.head = cut.first + cut.count

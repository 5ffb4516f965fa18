"""Evaluates properties on a chunk: workers screen it in parallel, then hits are handled in order."""

from collections.abc import Callable

import attrs

from splitbrain.errors import ModelError
from splitbrain.table.kernels import evaluate
from splitbrain.table.kernels.screening import ScreeningJob, screen_states, screen_transitions
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.base import Workspace
from splitbrain.table.search.buffers import WorkerBuffers
from splitbrain.table.search.expansion import ChunkExpansion, Part

#: How many states a worker screens at once.
BLOCK = 512


@attrs.define
class Cut:
    """The prefix of a chunk to commit: `count` states from `first`."""

    first: int
    count: int
    #: The index of the last that decided a property, or -1.
    decided: int = -1
    #: The model's error on the last state.
    failure: ModelError | None = None


class ChunkEvaluation:
    """Evaluates a chunk, and truncates it at the state that ends the search."""

    def __init__(self, workspace: Workspace, expansion: ChunkExpansion) -> None:
        self._expansion = expansion
        self._pool = workspace.pool
        self._tables = workspace.tables
        self._store = workspace.store
        self._evaluation = workspace.evaluation
        self._retries = workspace.retries
        self._clock = workspace.clock

    def _screen(
        self, kernel: Callable[..., object], begin: int, end: int, *arguments: object
    ) -> list[tuple[int, int]]:
        """The spans of [begin, end) that are left to evaluate. A single worker screens nothing."""
        workers = self._expansion.active_workers(end - begin)
        if len(workers) == 1:
            return [(begin, end)]
        begins = range(begin, end, BLOCK)
        job = ScreeningJob(
            begin=begin, end=end, block=BLOCK, taken=Block("int64", 1),
            stops=Block("int64", len(begins)), open_properties=self._evaluation.open_properties,
        )  # fmt: skip
        tables = self._tables.storage.arrays
        rows = self._store.rows
        self._pool.run(kernel, [(tables, w.scratch, job, rows, *arguments) for w in workers])
        spans: list[tuple[int, int]] = []
        for first, stop in zip(begins, job.stops.flat, strict=True):
            if stop < (last := min(first + BLOCK, end)):
                # Misses are resolved ahead up to the end of a span, so adjacent ones are joined.
                spans.append((spans.pop()[0] if spans and spans[-1][1] == first else stop, last))
        return spans

    def evaluate_states(self, parts: list[Part], cut: Cut) -> None:
        if any(self._evaluation.open_properties.flat):
            for at, end in self._screen(screen_states, parts[0].new[0], parts[-1].new[1]):
                if not self._evaluate_span(parts[0].worker, at, end, cut):
                    return

    def _evaluate_span(self, worker: WorkerBuffers, at: int, end: int, cut: Cut) -> bool:
        """Evaluate the new states [at, end). Returns whether to continue."""
        evaluation = self._evaluation
        while any((open_ := evaluation.open_properties).flat):
            answer = evaluate.evaluate_states(*evaluation.arguments(worker, at, end, open_))
            if answer == evaluate.NOTHING:
                return True
            at = worker.found.flat[0]
            place = self._store.parents.flat[at] - cut.first
            if place >= cut.count:
                return False
            if self._clock.stop_reason():
                cut.count = place
                return False
            try:
                if evaluation.respond(answer, worker, at, end):
                    if answer == evaluate.DECIDES:
                        cut.decided = place
                    at += 1
            except ModelError as error:
                cut.count = place + 1
                cut.failure = error
                return False
            if evaluation.decided:
                cut.count = min(cut.count, cut.decided + 1)
                return False
        return False

    def evaluate_transitions(self, parts: list[Part], cut: Cut) -> None:
        """Evaluate the transitions from all states up to the cut."""
        if not self._evaluation.open_properties.flat[evaluate.STEPS]:
            return
        expansion = self._expansion
        states = expansion.states(cut.first, cut.count)
        successors = expansion.buffers.successors
        for span in self._screen(screen_transitions, 0, cut.count, states, successors):
            if not self._evaluate_part(expansion.part(parts[0].worker, cut.first, *span), cut):
                return

    def fill_steps(self, part: Part, index: int) -> None:
        """Tabulate the step properties for all steps from the state at this index of a part."""
        successors = self._expansion.buffers.successors
        after = range(part.begins.flat[index], part.ends.flat[index])
        self._evaluation.fill_transitions(
            self._store.rows.row(part.first + index),
            [(successors.rows.row(k), successors.actions.flat[k]) for k in after],
        )
        self._retries.check(evaluate.UNSEEN, part.first + index)

    def _evaluate_part(self, part: Part, cut: Cut) -> bool:
        """Evaluate the transitions of a part. Returns whether to continue."""
        offset = part.first - cut.first
        done = 0
        while done < (count := min(part.count, cut.count - offset)):
            worker = part.worker
            successors = self._expansion.buffers.successors
            answer = evaluate.evaluate_transitions(
                self._tables.storage.arrays, worker.scratch, self._store.rows,
                part.states(done, count), successors, self._evaluation.open_properties,
            )  # fmt: skip
            if answer == evaluate.NOTHING:
                break
            done += worker.found.flat[0]
            place = offset + done
            if self._clock.stop_reason():
                cut.count = place
                return False
            try:
                if answer == evaluate.BREAKS:
                    k = worker.found.flat[1]
                    self._evaluation.confirm_transition(
                        part.first + done, successors.rows.row(k), successors.actions.flat[k]
                    )
                    cut.decided = max(cut.decided, place)
                else:
                    self.fill_steps(part, done)
            except ModelError as error:
                cut.count = place + 1
                cut.failure = error
                return False
            if self._evaluation.decided:
                cut.count = cut.decided + 1
                return False
        return True

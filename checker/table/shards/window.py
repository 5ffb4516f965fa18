"""Runs the in-memory search on a few states of a sharded search, whenever the model is needed.

A task that may decide a property, reach the state limit or make the model fail is replayed here, so
the same code picks the same state in both searches.
"""

from array import array
from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from enum import Enum, auto

import attrs

from splitbrain.errors import ModelError
from splitbrain.search.api import Counts
from splitbrain.semantics.watchdog import Stopped
from splitbrain.table.encoding.schema import HALF, NO_BIT
from splitbrain.table.kernels import evaluate
from splitbrain.table.kernels.bfs import count_actions
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.base import SearchContext
from splitbrain.table.search.bfs import TableBreadthFirst
from splitbrain.table.search.chunk_evaluation import ChunkEvaluation
from splitbrain.table.search.expansion import ChunkExpansion, Part
from splitbrain.table.shards.expander import TablesSnapshot, Task
from splitbrain.table.shards.pages import Page, PageLog, read_rows
from splitbrain.table.shards.storage import Bits, Held, StoredRows, joined

#: The maximum number of states that the coordinator expands at once.
CHUNK = 1 << 12


class ScreeningOutcome(Enum):
    """The most significant outcome of evaluating some states."""

    NOTHING = auto()
    #: A property is not vacuous.
    WITNESS = auto()
    #: A property is decided, or the model fails.
    DECISION = auto()


class ReplayedExpansion(ChunkExpansion):
    """Takes the new states of a task from its pages, not from a visited set.

    The store holds the task's `count` states, followed by the new ones.
    """

    count: int
    bits: Bits
    rows: Block
    #: Of the new ones.
    parents: Block

    def insert(self, parts: list[Part]) -> None:
        """Append the new successors of the parts to the store."""
        store = self._store
        parents = self.parents.flat
        for part in parts:
            states = range(part.first, part.first + part.count)
            begin = bisect_left(parents, states.start)
            end = bisect_left(parents, states.stop)
            part.new = self.count + begin, self.count + end
            part.sizes.flat[:] = array("q", [self.count + bisect_right(parents, s) for s in states])
            rows = StoredRows(self.bits, Held(self.rows.part(begin, end))).read(
                tuple(store.layout.bits)
            )
            rows.copy_to(store.rows.part(*part.new))
            self.parents.part(begin, end).copy_to(store.parents.part(*part.new))
            store.size = part.new[1]
            count_actions(part.states(), self.buffers.successors, part.actions)


class WindowedSearch(TableBreadthFirst):
    """A breadth-first search whose store, after `detach`, is a window on `pages`.

    `head` and `level_end` then refer to the window.
    """

    def __init__(self, context: SearchContext, counts: Counts) -> None:
        super().__init__(context, counts)
        self.pages = PageLog()
        self.is_detached = False
        #: The number of the window's first state.
        self._first = 0

    @property
    def bits(self) -> Bits:
        """The current layout."""
        return tuple(self.workspace.tables.layout.bits)

    def snapshot(self) -> TablesSnapshot:
        """The current tables, for the hosts."""
        workspace = self.workspace
        open_ = workspace.evaluation.open_properties
        return TablesSnapshot(
            workspace.tables.storage.arrays, self.bits, open_, len(workspace.coverage)
        )

    def poll(self) -> None:
        """Report progress. Raises Stopped at a limit or an interrupt."""
        if reason := self.workspace.clock.stop_reason():
            raise Stopped(reason)

    def detach(self) -> None:
        """Free the states in memory, which must be in `pages`."""
        workspace = self.workspace
        words = self._store.layout.words
        self.is_detached = True
        workspace.steps_may_sleep = False
        workspace.misses.row_holders.remove(self.expansion)
        self.expansion = self._replayed = ReplayedExpansion(workspace)
        workspace.misses.row_holders.append(self.expansion)
        self._chunk_evaluation = ChunkEvaluation(workspace, self.expansion)
        workspace.run_finder.lineage = self._lineage
        self._store.drop_visited()
        self._store.drop_canonical_forms()
        self._load(Block("int64", 0, words))

    def _load(self, rows: Block, room: int = 0) -> None:
        store = self._store
        store.rows = rows.copy_to(Block("int64", len(rows) + room, rows.shape[1]))
        store.parents = Block("int32", len(store.rows))
        self.head = 0
        self.level_end = len(rows)
        store.size = len(rows)
        self.workspace.retries.reset()

    def _lineage(self, at: int) -> list[list[int]]:
        if at < self.level_end:
            return self.pages.lineage(self._first + at, self.bits)
        return [*self._lineage(self._store.parents.flat[at]), self._store.rows.row(at)]

    @contextmanager
    def window(self, task: Task, room: int = 0) -> Iterator[None]:
        """Load states into the store. Decisions made meanwhile get their global state numbers."""
        self._first = task[0].first
        size = self.pages.size
        self._load(read_rows(task, self.bits), room)
        events = self.workspace.evaluation.events
        count = self.level_end
        known = len(events)
        try:
            yield
        finally:
            events[known:] = [
                (at + (self._first if at < count else size - count), after, action)
                for at, after, action in events[known:]
            ]

    def _next_chunk(self) -> int:
        self.poll()
        count = min(CHUNK, self.level_end - self.head)
        self.expansion.prepare(count)
        return count

    def _parts(self) -> Iterator[Part]:
        """Expand the window without counting anything."""
        while self.head < self.level_end:
            parts = self.expansion.expand(self.head, self._next_chunk())
            yield from parts
            if not (done := sum(part.count for part in parts)):
                self.poll()
                self.expansion.retry(self.head)
            self.head += done

    def fill_expansion(self, state: int) -> None:
        """Fill the table entries that expanding a state needs. Raises ModelError."""
        with self.window(self.pages.between(state, state + 1)):
            list(self._parts())

    def screen_states(self, suspects: StoredRows) -> ScreeningOutcome:
        """Evaluate the properties on states, without recording any result."""
        self._load(suspects.read(self.bits))
        evaluation = self.workspace.evaluation
        worker = self.workspace.workers[0]
        at = 0
        end = self.level_end
        open_ = evaluation.open_properties
        outcome = ScreeningOutcome.NOTHING
        while any(open_.flat):
            self.poll()
            answer = evaluate.evaluate_states(*evaluation.arguments(worker, at, end, open_))
            at = worker.found.flat[0]
            if answer == evaluate.NOTHING:
                break
            if answer != evaluate.DECIDES:
                try:
                    if evaluation.respond(answer, worker, at, end):
                        at += 1
                except ModelError:
                    return ScreeningOutcome.DECISION
            elif outcome is ScreeningOutcome.NOTHING:
                # Continue without the `about` conditions: they cannot end the search.
                outcome = ScreeningOutcome.WITNESS
                open_ = Block.from_values("int64", open_.flat)
                open_.flat[evaluate.NOW] = open_.flat[evaluate.NOW] % (1 << HALF) | NO_BIT
            else:
                return ScreeningOutcome.DECISION
        return outcome

    def record_witnesses(self, begin: int) -> None:
        """Record the properties that the states from this number on show not to be vacuous."""
        with self.window(self.pages.between(begin, self.pages.size)):
            self._evaluate_all(0)

    def clears_steps(self, suspects: StoredRows) -> bool:
        """Evaluate the steps from states. Returns whether no property is violated or fails."""
        self._load(suspects.read(self.bits))
        try:
            return all(map(self._clears_part, self._parts()))
        except ModelError:
            return False

    def _clears_part(self, part: Part) -> bool:
        workspace = self.workspace
        done = 0
        while True:
            self.poll()
            rows = self._store.rows
            successors = self.expansion.buffers.successors
            answer = evaluate.evaluate_transitions(
                workspace.tables.storage.arrays, part.worker.scratch, rows, part.states(done),
                successors, workspace.evaluation.open_properties,
            )  # fmt: skip
            if answer != evaluate.UNSEEN:
                return bool(answer == evaluate.NOTHING)
            done += part.worker.found.flat[0]
            self._chunk_evaluation.fill_steps(part, done)

    def replay(self, new: Sequence[Page], limit: int | None) -> None:
        """Expand and count the window until the search ends, and log the states that this reaches.

        Args:
            new: The new successors of the window.
            limit: The state limit of the search.
        """
        workspace = self.workspace
        replayed = self._replayed
        count = self.level_end
        replayed.count = count
        replayed.bits = self.bits
        replayed.rows = read_rows(new, self.bits) if new else self._store.rows
        replayed.parents = joined([Block("int32", 0), *(page.parents.read() for page in new)])
        limit = None if limit is None else limit - self.pages.size + count
        workspace.limits = attrs.evolve(workspace.limits, states=limit)
        workspace.request = attrs.evolve(workspace.request, limits=workspace.limits)
        try:
            while self.head < count and not workspace.find_end():
                super()._expand_chunk(self._next_chunk())
        finally:
            self.pages.extend(new, bisect_left(replayed.parents.flat, self.head))

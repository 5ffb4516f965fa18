"""One thread's work on the states of a task. It runs kernels only and never calls the model."""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from splitbrain.errors import SplitbrainError
from splitbrain.table.encoding.schema import Tables
from splitbrain.table.kernels import bfs, evaluate
from splitbrain.table.kernels.canonical import write_canonical_forms
from splitbrain.table.kernels.records import Expansions
from splitbrain.table.kernels.shards import flag_candidates
from splitbrain.table.kernels.worklists import FULL
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.buffers import SuccessorBuffers, WorkerBuffers
from splitbrain.table.shards.pages import Page, read_rows, read_units
from splitbrain.table.shards.recycling import recycled
from splitbrain.table.shards.storage import INLINE, Bits, Held, StoredRows, joined, layout_of
from splitbrain.table.tabulate.tables import Miss

#: After this many suspects, all remaining states of a task are suspects.
MAX_SUSPECTS = 32
#: How many successors are remembered to drop repetitions before they are sent to their shards.
RECENT = 1 << 17

#: Consecutive states of one level, which one thread expands.
Task = Sequence[Page]


class TablesSnapshot(NamedTuple):
    """The coordinator's knowledge of the model."""

    tables: Tables
    bits: Bits
    open_properties: Block
    #: The number of action names.
    actions: int


class Blocked(NamedTuple):
    """Missing table entries, and the number of the first state that needs some of them."""

    state: int
    misses: list[Miss]


class Expanded(NamedTuple):
    """The summary of an expanded task."""

    #: How many were generated.
    successors: int
    #: How many go to the shards.
    candidates: int
    #: The transitions by action.
    actions: list[int]
    #: The states whose steps the tables cannot clear.
    suspects: StoredRows | None


class Expander:
    """Expands one task at a time, in one layout."""

    def __init__(
        self, bits: Bits, worker: WorkerBuffers, *, symmetry: bool, sleep_sets: bool
    ) -> None:
        self._bits = bits
        self._words = layout_of(bits).words
        self._worker = worker
        self._symmetry = symmetry
        self._sleep_sets = sleep_sets
        #: The first and the end of the states of a blocked task.
        self._span: tuple[int, int] | None = None
        self._allocate(1)

    def _allocate(self, capacity: int) -> None:
        self._buffers = SuccessorBuffers(
            capacity, self._words, INLINE, symmetry=self._symmetry, sleep_sets=self._sleep_sets
        )
        self._is_new = Block("int8", capacity)

    def expand(self, task: Task, snapshot: TablesSnapshot, capacity: int) -> Blocked | None:
        """Generate successors, with room for `capacity` at first. A blocked task is continued."""
        span = (task[0].first, task[-1].first + task[-1].count)
        worker = self._worker
        if span != self._span:
            self._rows = read_rows(task, self._bits)
            self._span = span
            self._units = read_units(task) if self._sleep_sets else Block("int64", 0, 2)
            self._restart(capacity)
        self._run(snapshot)
        while worker.status.flat[FULL]:
            # The events of one state and the successors of the task share the flag.
            if 2 * (worker.top + len(worker.successors)) > len(self._buffers):
                self._restart(2 * len(self._buffers))
            worker.grow()
            self._run(snapshot)
        done = bfs.expanded_prefix(self._states.ends, len(self._rows))
        if done < len(self._rows):
            return Blocked(span[0] + done, list(dict.fromkeys(worker.take_misses())))
        self._span = None
        return None

    def _restart(self, capacity: int) -> None:
        if capacity > len(self._buffers):
            self._allocate(capacity)
        count = len(self._rows)
        begins = Block("int64", count)
        ends = Block("int64", count)
        ends.flat.cast("B")[:] = b"\xff" * ends.flat.nbytes
        self._states = Expansions(first=0, count=count, begins=begins, ends=ends)
        self._worker.top = 0
        self._worker.slept = Block("int64", 0)

    def _run(self, snapshot: TablesSnapshot) -> None:
        worker = self._worker
        buffers = self._buffers
        worker.clear()
        worker.slept = worker.slept.copy_to(Block("int64", snapshot.actions))
        chunk = bfs.Chunk(
            skipped=Block("int8", 0),
            states=self._states, block=len(self._rows), taken=Block("int64", 1), units=self._units,
            slept=worker.slept,
        )  # fmt: skip
        worker.top = bfs.expand_block(
            snapshot.tables, worker.scratch, self._rows, chunk, buffers.successors, buffers.keys,
            worker.top, len(self._rows),
        )  # fmt: skip

    def collect(self, snapshot: TablesSnapshot) -> tuple[Expanded, bfs.States, Block]:
        """The summary of the expanded task, its candidates in order, and their keys."""
        buffers = self._buffers
        top = self._worker.top
        is_new = self._is_new.part(0, top)
        recent = Block("int64", min(1 << top.bit_length(), RECENT))
        count = flag_candidates(buffers.keys, self._states, recent, is_new)
        parents = recycled("int32", count)
        units = recycled("int64", count if self._sleep_sets else 0, 2)
        sizes = Block("int64", len(self._rows))
        actions = Block("int64", snapshot.actions)
        rows = recycled("int64", count, self._words)
        candidates = bfs.States(rows=rows, parents=parents, units=units)
        forms = recycled("int64", count if self._symmetry else 0, self._words)
        numbering = bfs.StateNumbering(
            keys=buffers.keys.rows, numbers=Block("int32", 0), canonical_forms=forms
        )
        bfs.commit_new_states(
            candidates, self._states, buffers.successors, is_new.shaped(1, top), 0, sizes, actions,
            numbering,
        )  # fmt: skip
        keys = forms if self._symmetry else rows
        taken = [a + b for a, b in zip(actions.flat, self._worker.slept.flat, strict=True)]
        return Expanded(top, count, taken, self._suspect_steps(snapshot)), candidates, keys

    def keys_of(self, task: Task, snapshot: TablesSnapshot) -> Block:
        """The keys of states that have been visited before."""
        rows = read_rows(task, self._bits)
        if not self._symmetry:
            return rows
        keys = Block("int64", *rows.shape)
        write_canonical_forms(snapshot.tables, self._worker.scratch, rows, len(rows), keys)
        if self._worker.take_misses():
            raise SplitbrainError("internal error: a visited state has no canonical form")
        return keys

    def suspect_states(self, rows: Block, snapshot: TablesSnapshot) -> StoredRows | None:
        """The states that may decide a property, or for which the tables lack its value."""
        worker = self._worker
        open_ = snapshot.open_properties

        def find(at: int) -> int:
            worker.clear()
            evaluate.evaluate_states(snapshot.tables, worker.scratch, rows, at, len(rows), open_)
            return worker.found.flat[0]

        return self._suspects(rows, find) if any(open_.flat) else None

    def _suspect_steps(self, snapshot: TablesSnapshot) -> StoredRows | None:
        worker = self._worker
        open_ = snapshot.open_properties
        states = self._states

        def find(at: int) -> int:
            begins, ends = (block.part(at, states.count) for block in (states.begins, states.ends))
            rest = Expansions(first=at, count=len(ends), begins=begins, ends=ends)
            evaluate.evaluate_transitions(
                snapshot.tables, worker.scratch, self._rows, rest, self._buffers.successors, open_
            )
            return at + worker.found.flat[0]

        return self._suspects(self._rows, find) if open_.flat[evaluate.STEPS] else None

    def _suspects(self, rows: Block, find: Callable[[int], int]) -> StoredRows | None:
        """Collect rows.

        Args:
            find: Returns the index of the next suspect, or the number of rows.
        """
        found: list[Block] = []
        end = 0
        while (at := find(end)) < len(rows):
            end = at + 1 if len(found) < MAX_SUSPECTS else len(rows)
            found.append(rows.part(at, end))
        return StoredRows(self._bits, Held(joined(found))) if found else None

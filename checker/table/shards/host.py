"""One process of a sharded search: some shards, and threads that expand tasks.

A round has three phases. `expand` routes the keys of each task's candidates (its successors, less most
repetitions) to their shards, `insert` flags the first occurrence of each new key, and `commit` stores
the flagged candidates as pages. Hosts exchange keys and flags in parcels.
"""

from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from itertools import accumulate, pairwise
from pathlib import Path
from typing import Any, NamedTuple, TypeVar

import attrs

from splitbrain.table.encoding.capacities import Capacities
from splitbrain.table.kernels.bfs import States
from splitbrain.table.kernels.shards import keep_new_states
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.buffers import WorkerBuffers
from splitbrain.table.shards.compression import compress
from splitbrain.table.shards.expander import Blocked, Expanded, Expander, TablesSnapshot, Task
from splitbrain.table.shards.pages import Page, even_size, write_pages
from splitbrain.table.shards.shard import DiskShard, KeyShard, MemoryShard, route
from splitbrain.table.shards.storage import (
    Bits,
    File,
    Handle,
    Held,
    ScratchFile,
    Store,
    StoredRows,
    joined,
    layout_of,
    separately,
    spans,
    together,
)

T = TypeVar("T")
#: Maps the first state of each task to one item per shard.
Parcel = dict[int, Sequence[Any]]
#: Handles to the parcels from each host.
Inbox = Sequence[Sequence[Handle]]


@attrs.frozen
class Settings:
    """The settings that all hosts share."""

    #: The number of processes under symmetry, otherwise 0.
    members: int
    bounded: bool
    sleep_sets: bool
    capacities: Capacities
    memory: int | None
    #: The intended number of successors of a task.
    task_size: int
    #: The directories of temporary files and of pages; None keeps these in memory.
    scratch: Path | None
    durable: Path | None

    @property
    def page_size(self) -> int:
        """The maximum number of states in a page on disk, or in one that a cluster starts with."""
        return self.task_size // (8 if self.scratch else 2) + 1


class Candidates(NamedTuple):
    """The candidates of a task, between `expand` and `commit`."""

    rows: StoredRows
    parents: Handle
    units: Handle
    #: See `route`.
    places: Handle


class Committed(NamedTuple):
    """The new states of a task, and those among them that the tables cannot clear."""

    pages: list[Page]
    suspects: StoredRows | None


class Host:
    """Methods that take tasks take one for each thread, or None for an idle thread."""

    def __init__(
        self,
        settings: Settings,
        shards: Sequence[int],
        index: int,
        threads: int,
        share: Callable[[Any], Handle] = Held,
        poll: Callable[[], object] = lambda: None,
    ) -> None:
        """
        Args:
            shards: Their number on each host.
            index: Of this host.
            share: Makes a value readable by other hosts.
            poll: Is called between units of work, and may raise.
        """
        self._settings = settings
        self._share = share
        self._poll = poll
        self._ranges = list(pairwise((0, *accumulate(shards))))
        self._index = index
        self._own = shards[index]
        self._threads = threads
        self._pool = ThreadPoolExecutor(threads)
        self._file: File | None = None
        self._bits: Bits = ()
        self._shards: list[KeyShard] = []
        self._candidates: dict[int, Candidates] = {}
        self._flags: list[Parcel] = []
        self._to_self: Parcel = {}
        self._begin_round()

    def close(self) -> None:
        """Stop the threads and free the temporary files."""
        self._pool.shutdown(cancel_futures=True)
        vars(self).clear()

    def update(self, snapshot: TablesSnapshot) -> None:
        """Adopt the coordinator's tables. Required before any phase."""
        self._snapshot = snapshot
        settings = self._settings
        bits = snapshot.bits
        if bits != self._bits:
            self._bits = bits
            self._expanders = [self._expander() for _ in range(self._threads)]
        scratch = settings.scratch
        self._shards = self._shards or [
            DiskShard(bits, scratch) if scratch else MemoryShard(bits, settings.memory)
            for _ in range(self._own)
        ]

    def _expander(self) -> Expander:
        settings = self._settings
        bits = self._bits
        worker = WorkerBuffers(
            len(bits), layout_of(bits).words, settings.members, 3, settings.capacities,
            bounded=settings.bounded,
        )  # fmt: skip
        return Expander(bits, worker, symmetry=settings.members > 0, sleep_sets=settings.sleep_sets)

    def _begin_round(self) -> None:
        scratch = self._settings.scratch
        self._hold: Store = ScratchFile(scratch).append if scratch else Held
        self._hold_units: Store = ScratchFile(scratch).append if scratch else self._share_rows
        self._candidates = {}
        self._flags = []

    def _share_rows(self, rows: Block) -> Handle:
        return together(self._share)([rows])[0]

    def _map(self, function: Callable[..., T], *arguments: Iterable[Any]) -> list[T]:
        apply = self._pool.map if self._threads > 1 else map
        results = []
        for result in apply(function, *arguments):
            results.append(result)
            self._poll()
        return results

    def _run(
        self, function: Callable[[Expander, Task], T], tasks: Sequence[Task | None]
    ) -> dict[int, T]:
        """Run each task on its own expander. The results are keyed by first state."""
        busy = [(e, task) for e, task in zip(self._expanders, tasks, strict=True) if task]
        return dict(self._map(lambda pair: (pair[1][0].first, function(*pair)), busy))

    def _route(self, keys: Block) -> tuple[list[StoredRows], Block]:
        batches, places = route(keys, self._bits, self._ranges[-1][1])
        own = range(*self._ranges[self._index])
        handles = [self._hold(b) if at in own else compress(b) for at, b in enumerate(batches)]
        return [StoredRows(self._bits, handle) for handle in handles], places

    def _parcels(self, batches: dict[int, list[StoredRows]]) -> list[Handle]:
        """One parcel for each host, or none if there are no batches."""
        if not batches:
            return []
        return self._send(
            [{first: keys[slice(*own)] for first, keys in batches.items()} for own in self._ranges]
        )

    def _send(self, parcels: list[Parcel]) -> list[Handle]:
        """Share a parcel with each host. The items of this host's own stay here."""
        self._to_self |= parcels[self._index]
        parcels[self._index] = dict.fromkeys(parcels[self._index], ())
        return list(map(self._share, parcels))

    def _receive(self, inbox: Inbox) -> list[Parcel]:
        """The merged parcels from each host."""
        sent = [dict(item for p in own for item in p.read().items()) for own in inbox]
        sent[self._index] = {first: self._to_self[first] for first in sent[self._index]}
        self._to_self = {}
        return sent

    def expand(
        self, tasks: Sequence[Task | None]
    ) -> tuple[dict[int, Blocked | Expanded], list[Handle]]:
        """Expand tasks. Also returns the parcels of keys of those that are not blocked."""
        batches: dict[int, list[StoredRows]] = {}

        def expand(expander: Expander, task: Task) -> Blocked | Expanded:
            if blocked := expander.expand(task, self._snapshot, 2 * self._settings.task_size):
                return blocked
            summary, states, keys = expander.collect(self._snapshot)
            batches[task[0].first], places = self._route(keys)
            rows, *others = map(self._hold, (states.rows, states.parents, states.units, places))
            self._candidates[task[0].first] = Candidates(StoredRows(self._bits, rows), *others)
            return summary

        return self._run(expand, tasks), self._parcels(batches)

    def insert(self, inbox: Inbox) -> tuple[int, list[Handle]]:
        """Insert the parcels from each host, in the order of their tasks.

        Returns the bytes that the shards occupy, and a parcel of flags for each host.
        """
        sent = self._receive(inbox)
        batches = dict(sorted(item for own in sent for item in own.items()))
        by_shard = self._map(
            lambda shard, keys: shard.insert(keys, self._bits),
            self._shards,
            zip(*batches.values(), strict=True),
        )
        flags = dict(zip(batches, zip(*by_shard, strict=True), strict=True))
        used = sum(shard.used for shard in self._shards)
        return used, self._send([{first: flags[first] for first in own} for own in sent])

    def commit(
        self, tasks: Sequence[Task | None], flags: Sequence[Handle], is_last: bool, size: int
    ) -> dict[int, Committed]:
        """Store the new states of tasks.

        Args:
            flags: From each host.
            is_last: Whether the round ends.
            size: The intended states of a task.
        """
        self._flags = self._flags or self._receive([[parcel] for parcel in flags])
        if self._settings.durable and not self._file:
            self._file = File.create(self._settings.durable)
        results = self._run(partial(self._commit, size), tasks)
        # Pages in a cluster must survive this machine as soon as the coordinator lists them.
        if self._file and not self._settings.scratch:
            self._file.sync()
        if is_last:
            self._begin_round()
        return results

    def _commit(self, task_states: int, expander: Expander, task: Task) -> Committed:
        first = task[0].first
        bits = self._bits
        settings = self._settings
        held = self._candidates.pop(first)
        states = States(
            rows=held.rows.read(bits), parents=held.parents.read(), units=held.units.read()
        )
        is_new = joined([flags for parcel in self._flags for flags in parcel[first]])
        rows = states.rows.part(0, keep_new_states(states, held.places.read(), is_new))
        # On a cluster, each page becomes one task, so that only its host receives it.
        size = settings.page_size if settings.scratch else even_size(len(rows), task_states)
        store = separately(self._file.append) if self._file else together(self._share)
        pages = write_pages(store, rows, states.parents, bits, size, first)
        pages = [attrs.evolve(page, host=self._index) for page in pages]
        if settings.sleep_sets:
            pages = [
                attrs.evolve(page, units=self._hold_units(states.units.part(*span)))
                for page, span in zip(pages, spans(len(rows), size), strict=True)
            ]
        return Committed(pages, expander.suspect_states(rows, self._snapshot))

    def scatter(self, tasks: Sequence[Task | None]) -> list[Handle]:
        """Route the keys of visited states."""
        return self._parcels(
            self._run(lambda e, task: self._route(e.keys_of(task, self._snapshot))[0], tasks)
        )

    def restore(self, inbox: Inbox) -> None:
        """Insert the keys from `scatter`."""
        bits = self._bits
        batches = [keys for p in self._receive(inbox) for keys in p.values()]
        self._map(
            lambda shard, keys: shard.restore(joined([batch.read(bits) for batch in keys]), bits),
            self._shards,
            zip(*batches, strict=True),
        )
        self._begin_round()

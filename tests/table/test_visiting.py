"""The visited set: exact, within the range that a worker owns, and the same after it has grown."""

from typing import Any

import numpy as np
import pytest

from splitbrain.table.encoding.capacities import Capacities
from splitbrain.table.encoding.packing import RowLayout
from splitbrain.table.kernels import visited_set as v
from splitbrain.table.kernels.records import Expansions, Keys
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.state_store import NoRoomError, StateStore
from splitbrain.table.search.workers import WorkerPool
from tests.support.table_arrays import array_of, block_of

#: The largest hash, which belongs to the last slot.
LAST = 0x3FFFFFFFFFFFFFFF


def keys(*rows: Any) -> Any:
    return np.array([row if isinstance(row, tuple) else (row,) for row in rows], dtype=np.int64)


def insert(store, rows, code=None):
    """Insert rows as one chunk, all with this hash if it is given. Returns which are new."""
    count = len(rows)
    block = block_of(rows)
    codes = [v.key_hash(block, k) if code is None else code for k in range(count)]
    chunk = Keys(rows=block, hashes=Block.from_values("int64", codes))
    ends = Block.from_values("int64", [count])
    states = Expansions(first=0, count=1, begins=Block("int64", 1), ends=ends)
    spans = Block.from_values("int64", [0, 1], 1, 2)
    store.make_room(count)
    is_new = Block("int8", len(store.shards()), count)
    calls = []
    for worker, shard in enumerate(store.shards()):
        pending = Block("int64", count)
        counts = Block("int64", 1)
        new = v.insert_successors(shard, chunk, states, spans, is_new, worker, counts, pending)
        calls.append((shard, pending, new))
    flags = array_of(is_new).sum(axis=0)
    numbers = Block.from_values("int32", store.size + flags.cumsum() - 1)
    array_of(store.keys)[store.size : store.size + flags.sum()] = rows[flags == 1]
    store.size += int(flags.sum())
    for shard, pending, new in calls:
        v.number_pending(shard, chunk, numbers, pending, new)
    return flags.tolist()


def numbers_in(store):
    """The number of the state in each slot, or -1."""
    return ((array_of(store.slots) & ~store.shards()[0].tag_mask) - 1).tolist()


def test_equal_hashes_are_compared_in_full() -> None:
    """Both with the pending states of the same chunk, and with the stored ones."""
    store = StateStore(RowLayout([31]), WorkerPool(1))
    assert insert(store, keys(5, 6, 5, 6, 7), LAST) == [1, 1, 0, 0, 1]
    assert insert(store, keys(8, 7, 5, 8, 9), LAST) == [1, 0, 0, 0, 1]


@pytest.mark.parametrize("words", [1, 2, 3, 4])
def test_keys_are_compared_word_by_word(words: int) -> None:
    """Keys that differ in one word, whichever it is, are different; 0 is a key like any other."""
    rows = np.eye(words + 1, words, dtype=np.int64)
    store = StateStore(RowLayout([31, 31] * words), WorkerPool(1))
    assert insert(store, rows, code=0) == [1] * (words + 1)
    assert insert(store, rows, code=0) == [0] * (words + 1)
    assert insert(store, 2 * rows, code=0) == [1] * words + [0]


def test_probing_stays_within_the_range_of_the_worker() -> None:
    store = StateStore(RowLayout([31]), WorkerPool(2), capacities=Capacities(places=32))
    insert(store, keys(*range(12)), LAST)
    assert numbers_in(store) == [-1] * 16 + [*range(1, 12)] + [-1] * 4 + [0]


def test_a_state_is_stored_once() -> None:
    store = StateStore(RowLayout([31] * 4), WorkerPool(1))
    insert(store, keys((1, 2), (3, 4)))
    assert store.keys is store.rows
    assert store.used == 2 * (16 + 4) + 4 * len(store.slots)


def test_no_state_gets_a_number_that_a_slot_cannot_hold() -> None:
    """The shards of a cluster have no other limit on their states."""
    store = StateStore(RowLayout([31]), WorkerPool(1), keeps_rows=False)
    with pytest.raises(NoRoomError):
        store.make_room(2**31)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("workers", "words", "symmetry"), [(1, 2, False), (2, 1, True), (3, 3, False)]
)
def test_it_says_the_same_after_it_has_grown_and_been_laid_out_anew(
    workers, words, symmetry, monkeypatch
):
    """Filled until it grows several times: every key is found, and none twice."""
    monkeypatch.setattr("splitbrain.table.search.state_store.BUFFERED", 70)
    size, layout = 1_000, RowLayout([20] * words * 3)
    small = Capacities(places=64, states=8)
    store = StateStore(layout, WorkerPool(workers), symmetry=symmetry, capacities=small)
    values = [[(x * x * 7919 + f) % 1_000_003 for f in range(words * 3)] for x in range(size)]
    for chunk in np.split(np.array([layout.pack(row) for row in values]), 20):
        assert all(insert(store, chunk))
    # The second layout has as many words, and the third has more.
    for bits in 20, 21, 22:
        wider = RowLayout([bits] * words * 3)
        if bits > 20:
            store.repack(store.layout, wider)
        assert (wider.words > words) == (bits == 22)
        assert not any(insert(store, np.array([wider.pack(row) for row in values])))
        assert sorted(number for number in numbers_in(store) if number >= 0) == [*range(size)]


@pytest.mark.parametrize("workers", [1, 2])
def test_states_that_are_taken_over_are_known(workers: int) -> None:
    rows = keys(*(x * 7919 % 1_000_003 for x in range(9000)))
    store = StateStore(RowLayout([31]), WorkerPool(workers))
    store.restore(block_of(rows.copy()), Block("int32", len(rows)), len(rows))
    assert not any(insert(store, rows))


@pytest.mark.parametrize(("workers", "brim"), [(1, 9), (4, 7)])
def test_it_grows_only_for_visited_states_or_a_possible_overflow(workers: int, brim: int) -> None:
    """States that may all be known fill it to the brim; not where a worker's range is small, of which
    some may be much fuller than others."""
    store = StateStore(RowLayout([31]), WorkerPool(workers))
    places = len(store.slots)
    store.size = places * 6 // 10
    store.make_room(places * brim // 10 - store.size, mostly_known=True)
    assert len(store.slots) == places
    store.make_room(places * brim // 10 - store.size + 1, mostly_known=True)
    assert len(store.slots) > places
    full = StateStore(RowLayout([31]), WorkerPool(workers))
    full.size = full.room
    full.make_room(0)
    assert len(full.slots) == places
    full.make_room(1)
    assert len(full.slots) > places


@pytest.mark.parametrize("workers", [1, 3, 64])
@pytest.mark.parametrize("more", [1, 11, 5000])
def test_where_there_is_no_room_it_is_made(workers: int, more: int) -> None:
    """A depth-first search would ask forever for room that the set wrongly believes it has."""
    store = StateStore(RowLayout([31]), WorkerPool(workers))
    for size in range(0, 40_000, 997 if more > 1 else 101):
        store.size = size
        if size + more > store.room:
            store.make_room(more)
        assert size + more <= store.room
        # No range of a worker can be full, for keys are spread evenly over large ones.
        assert store.room < len(store.slots) // workers or len(store.slots) >= 1024 * workers

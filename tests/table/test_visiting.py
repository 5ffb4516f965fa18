"""The visited set: exact, within the range that a worker owns, and the same after it has grown."""

from typing import Any

import numpy as np
import pytest

from splitbrain.table.encoding.capacities import Capacities
from splitbrain.table.encoding.packing import RowLayout
from splitbrain.table.kernels import visited_set as v
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.state_store import StateStore
from splitbrain.table.search.workers import WorkerPool
from tests.support.table_arrays import array_of, block_of

#: A hash whose upper bits are as great as can be: it belongs to the last line.
LAST = 0x3FFFFFFFFFFFFFFF


def keys(*rows: Any) -> Any:
    return np.array([row if isinstance(row, tuple) else (row,) for row in rows], dtype=np.int64)


def empty(places: int, words: int = 1) -> Any:
    return np.zeros((places, words), dtype=np.int64)


def test_equal_hashes_are_compared_in_full() -> None:
    slots, rows = empty(16), keys(5, 6, 5, 6, 7)
    found = [v.find_or_put(slots, 0, 16, rows, k, v.home_slot(LAST, slots)) for k in range(5)]
    assert found == [8, 9, -9, -10, 10]


@pytest.mark.parametrize("words", [1, 2, 3])
def test_keys_are_compared_word_by_word(words: int) -> None:
    """Keys that differ in one word, whichever it is, are different; 0 is a key like any other."""
    rows = empty(words + 1, words)
    for x in range(words):
        rows[x, x] = 1
    slots = empty(32, words)
    first = [v.find_or_put(slots, 0, 32, rows, k, 0) for k in range(words + 1)]
    assert len(set(first)) == words + 1 and min(first) >= 0
    again = [v.find_or_put(slots, 0, 32, rows, k, 0) for k in range(words + 1)]
    assert again == [-1 - place for place in first]


def test_probing_stays_within_the_range_of_the_worker() -> None:
    slots, rows = empty(32), keys(*range(12))
    assert v.home_slot(LAST, slots) == 24
    found = [v.find_or_put(slots, 16, 32, rows, k, v.home_slot(LAST, slots)) for k in range(12)]
    assert found == [*range(24, 32), *range(16, 20)]


@pytest.mark.parametrize("words", [1, 2])
def test_a_search_begins_where_a_line_of_the_cache_does(words: int) -> None:
    slots = empty(800, words)
    homes = {v.home_slot(code << 31, slots) for code in range(0, 2**31, 2**20)}
    assert {home % (8 // words) for home in homes} == {0}
    assert homes == set(range(0, 800, 8 // words))


def test_the_mark_of_an_occupied_slot_does_not_count_in_the_hash() -> None:
    rows = keys((3, 4), (3, 5))
    marked = rows | np.array([v.OCCUPIED, 0], dtype=np.int64)
    codes = [v.key_hash(block_of(rows), k) for k in range(2)]
    assert codes == [v.key_hash(block_of(marked), k) for k in range(2)]
    assert codes[0] != codes[1] and min(codes) >= 0


def hashes(rows: Any) -> list[int]:
    """The hash of each key."""
    block = block_of(rows)
    return [v.key_hash(block, k) for k in range(len(rows))]


def entered(store: StateStore, rows: Any, codes: list[int], k: int) -> int:
    """The result of a visit by the worker that owns the key."""
    at = v.home_slot(codes[k], store.slots)
    low, high = next(r for r in store.ranges() if r[0] <= at < r[1])
    return int(v.find_or_put(array_of(store.slots), low, high, rows, k, at))


def numbered(store: StateStore, rows: Any) -> list[int]:
    """The numbers under which the keys are found."""
    found, codes = [], hashes(rows)
    for k in range(len(rows)):
        place = entered(store, rows, codes, k)
        assert place < 0, "it was lost"
        found.append(store.numbers.flat[-1 - place])
    return found


@pytest.mark.parametrize(
    ("workers", "words"),
    [
        # Each number once; the others take seconds each.
        pytest.param(workers, words, marks=[pytest.mark.release] if (workers + words) % 3 else [])
        for workers in (1, 2, 3)
        for words in (1, 2, 3)
    ],
)
def test_it_says_the_same_after_it_has_grown_and_been_laid_out_anew(
    workers: int, words: int
) -> None:
    """Filled until it grows several times: every key is found under its number, and none twice."""
    size, layout = 6_000, RowLayout([20] * words * 3)
    assert layout.words == words
    store = StateStore(
        layout, WorkerPool(workers), numbered=True, capacities=Capacities(places=1 << 11)
    )
    values = [[(x * x * 7919 + f) % 1_000_003 for f in range(words * 3)] for x in range(size)]
    rows = np.array([layout.pack(row) for row in values])
    places, codes = len(store.slots), hashes(rows)
    for k in range(size):
        if k >= store.room:
            store.size = k
            store.make_room(1)
        place = entered(store, rows, codes, k)
        assert place >= 0
        store.numbers.flat[place] = k
    assert len(store.slots) > 3 * places
    assert numbered(store, rows) == list(range(size))
    assert np.count_nonzero(array_of(store.slots)[:, 0]) == size
    store.size = 0
    wider = RowLayout([20] * words * 3 + [1])
    store.repack(RowLayout([20] * words * 3 + [0]), wider)
    assert store.slots.shape[1] == wider.words
    assert numbered(store, np.array([wider.pack([*row, 0]) for row in values])) == [*range(size)]


@pytest.mark.parametrize("workers", [1, 2])
def test_states_that_are_taken_over_are_known(workers: int) -> None:
    rows = keys(*(x * 7919 % 1_000_003 for x in range(9000)))
    store = StateStore(RowLayout([31]), WorkerPool(workers), numbered=True)
    store.restore(block_of(rows), Block("int32", len(rows)), len(rows))
    store.insert_keys(store.rows)
    assert len(numbered(store, rows)) == np.count_nonzero(array_of(store.slots))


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
    """A depth-first search asked for ever for room that the set thought it had."""
    store = StateStore(RowLayout([31]), WorkerPool(workers))
    for size in range(0, 40_000, 997 if more > 1 else 101):
        store.size = size
        if size + more > store.room:
            store.make_room(more)
        assert size + more <= store.room
        # No range of a worker can be full, for keys are spread evenly over large ones.
        assert store.room < len(store.slots) // workers or len(store.slots) >= 1024 * workers

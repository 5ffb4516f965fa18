"""Compiled: the visited set, an open-addressing hash table of whole keys.

slots: (capacity, words); the first word of a free slot is 0. numbers: (capacity,), the state in each
slot, or empty if the search does not need it. A key is a row or its canonical form.

`home_slot` is monotonic in the hash, so rehashing is one sweep. Each worker probes only its own range
[low, high). The ranges are equally large, so the hash alone determines the owner at any capacity.
"""

from splitbrain.table.encoding.schema import scrambled
from splitbrain.table.kernels.records import Expansions, Keys, Shard
from splitbrain.table.native.instructions import lowest, prefetch
from splitbrain.table.native.kernel import inlined, kernel
from splitbrain.table.native.record import Int8_2D, Int32_1D, Int64_1D, Int64_2D

#: Set in the first word of an occupied slot. Keys never use this bit.
OCCUPIED = -(2**63)
UNMARKED = 2**63 - 1

#: Prefetch distance, in lookups.
AHEAD = 24
#: How many slots one bit mask covers.
BATCH = 60


@inlined
def hash_of(keys: Int64_2D, at: int) -> int:
    """A 62-bit hash of keys[at] that ignores OCCUPIED."""
    total = keys[at, 0] & UNMARKED
    for x in range(1, keys.shape[1]):
        total = total * -0x61C8864680B583EB
        total = (total ^ ((total >> 32) & 0xFFFFFFFF)) ^ keys[at, x]
    return scrambled(total ^ 0x1E3779B97F4A7C15)


@kernel
def key_hash(keys: Int64_2D, at: int) -> int:
    """The hash of keys[at], for Python: see `hash_of`."""
    return hash_of(keys, at)


@inlined
def home_slot(code: int, slots: Int64_2D) -> int:
    """The first slot to probe. It is aligned to a cache line, so most probes stay in one line."""
    words = slots.shape[1]
    line = 3 if words == 1 else (2 if words == 2 else 0)
    return (((code >> 31) * (slots.shape[0] >> line)) >> 31) << line


@inlined
def find_or_put(slots: Int64_2D, low: int, high: int, keys: Int64_2D, k: int, at: int) -> int:
    """Insert keys[k], probing [low, high) from `at`. Returns its slot if new, otherwise -1 - slot."""
    first = keys[k, 0] | OCCUPIED
    words = keys.shape[1]
    while slots[at, 0] != 0:
        same = slots[at, 0] == first
        # Unrolled, because most keys have one or two words.
        if words > 1:
            same &= slots[at, 1] == keys[k, 1]
        if same:
            for x in range(2, words):
                if slots[at, x] != keys[k, x]:
                    same = False
            if same:
                return -1 - at
        at += 1
        if at == high:
            at = low
    slots[at, 0] = first
    for x in range(1, words):
        slots[at, x] = keys[k, x]
    return at


@kernel
def insert_successors(
    shard: Shard,
    keys: Keys,
    expansions: Expansions,
    spans: Int64_2D,
    is_new: Int8_2D,
    worker: int,
    counts: Int64_1D,
    owned: Int64_1D,
) -> None:
    """Insert the successors that belong to this worker's shard.

    Args:
        spans: (parts, 2), the states of each part.
        is_new: (workers, successors), output, with a row per worker to avoid false sharing.
        counts: Output, the new states of each part.
        owned: Scratch.
    """
    slots = shard.slots
    low = shard.low
    high = shard.high
    for part in range(spans.shape[0]):
        new = 0
        mine = 0
        state = spans[part, 0]
        while state < spans[part, 1]:
            # One loop covers adjacent successors of many states: the end of each would be mispredicted.
            begin = expansions.begins[state]
            end = expansions.begins[state]
            while state < spans[part, 1] and expansions.begins[state] == end:
                end = expansions.ends[state]
                state += 1
            for k in range(begin, end):
                at = home_slot(keys.hashes[k], slots)
                is_new[worker, k] = 0
                # Branch-free, because ownership is unpredictable with several workers.
                owned[mine] = k
                mine += (at >= low) & (at < high)
        for x in range(mine):
            ahead = home_slot(keys.hashes[owned[min(x + AHEAD, mine - 1)]], slots)
            prefetch(slots, ahead * slots.shape[1])
            k = owned[x]
            at = home_slot(keys.hashes[k], slots)
            fresh = find_or_put(slots, low, high, keys.rows, k, at) >= 0
            is_new[worker, k] = fresh
            new += fresh
        counts[part] = new


@kernel
def rehash(shard: Shard, larger: Shard) -> None:
    """Copy a shard into the same worker's shard of a larger set."""
    for batch in range((shard.high - shard.low + BATCH - 1) // BATCH):
        # A bit mask replaces a branch for each slot.
        begin = shard.low + batch * BATCH
        occupied = 0
        for at in range(begin, min(begin + BATCH, shard.high)):
            occupied |= (shard.slots[at, 0] != 0) << (at - begin)
        while occupied != 0:
            at = begin + lowest(occupied)
            occupied &= occupied - 1
            place = home_slot(hash_of(shard.slots, at), larger.slots)
            while larger.slots[place, 0] != 0:
                place += 1
                if place == larger.high:
                    place = larger.low
            for x in range(shard.slots.shape[1]):
                larger.slots[place, x] = shard.slots[at, x]
            if shard.numbers.shape[0]:
                larger.numbers[place] = shard.numbers[at]


@kernel
def compact(whole: Shard) -> int:
    """Move all keys and numbers to the first slots, which destroys the set. Returns their count."""
    slots = whole.slots
    count = 0
    for at in range(whole.high):
        for x in range(slots.shape[1]):
            slots[count, x] = slots[at, x]
        if whole.numbers.shape[0]:
            whole.numbers[count] = whole.numbers[at]
        count += slots[at, 0] != 0
    return count


@kernel
def insert_keys(shard: Shard, keys: Int64_2D, numbers: Int32_1D, count: int) -> None:
    """Insert the keys in keys[:count] that belong to this shard. They must be distinct."""
    slots = shard.slots
    for k in range(count):
        prefetch(slots, home_slot(hash_of(keys, min(k + AHEAD, count - 1)), slots) * slots.shape[1])
        begin = home_slot(hash_of(keys, k), slots)
        if shard.low <= begin < shard.high:
            place = find_or_put(slots, shard.low, shard.high, keys, k, begin)
            if numbers.shape[0]:
                shard.numbers[place] = numbers[k]

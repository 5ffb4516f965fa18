"""Compiled: the visited set, an open-addressing hash table of state numbers.

A key is a row or its canonical form, and is stored once, in `Shard.keys`. A slot holds:

- 0, if it is free.
- The number of a state plus 1. The bits that numbers do not need hold a *tag*, a part of the hash,
  which saves most comparisons. Only the whole key decides, so a collision cannot lose a state.
- -1 - k, for the new successor k of a chunk. It is *pending* until all workers have found their new
  states, because its number depends on theirs.

Each worker probes only its own range [low, high), which contains the home slots of its keys.
"""

from splitbrain.table.encoding.schema import scrambled
from splitbrain.table.kernels.records import Expansions, Keys, Shard
from splitbrain.table.native.instructions import prefetch
from splitbrain.table.native.kernel import inlined, kernel
from splitbrain.table.native.record import Int8_2D, Int32_1D, Int64_1D, Int64_2D

#: Prefetch distance, in lookups.
AHEAD = 24


@inlined
def hash_of(keys: Int64_2D, at: int) -> int:
    """A 62-bit hash of keys[at]."""
    total = keys[at, 0]
    for x in range(1, keys.shape[1]):
        total = total * -0x61C8864680B583EB
        total = (total ^ ((total >> 32) & 0xFFFFFFFF)) ^ keys[at, x]
    return scrambled(total ^ 0x1E3779B97F4A7C15)


@kernel
def key_hash(keys: Int64_2D, at: int) -> int:
    """The hash of keys[at], for Python: see `hash_of`."""
    return hash_of(keys, at)


@inlined
def home_slot(code: int, slots: Int32_1D) -> int:
    """The first slot to probe. It uses 30 bits of the hash, so that the product cannot overflow."""
    return ((code >> 32) * slots.shape[0]) >> 30


@inlined
def entry_of(shard: Shard, code: int, number: int) -> int:
    """The content of the slot for the state with this hash and number."""
    return (code & shard.tag_mask) | (number + 1)


@inlined
def number_in(shard: Shard, entry: int) -> int:
    """The number of the state in a slot that is not pending, or -1 if the slot is free."""
    return (entry & ~shard.tag_mask) - 1


@inlined
def are_equal(keys: Int64_2D, k: int, others: Int64_2D, at: int) -> bool:
    # Most keys have one or two words, and need no loop.
    last = keys.shape[1] - 1
    difference = (keys[k, 0] ^ others[at, 0]) | (keys[k, last] ^ others[at, last])
    for x in range(1, last):
        difference |= keys[k, x] ^ others[at, x]
    return difference == 0


@inlined
def copy_row(rows: Int64_2D, at: int, out: Int64_2D, to: int) -> None:
    last = rows.shape[1] - 1
    out[to, 0] = rows[at, 0]
    out[to, last] = rows[at, last]
    for x in range(1, last):
        out[to, x] = rows[at, x]


@inlined
def find_slot(shard: Shard, low: int, high: int, keys: Int64_2D, k: int, code: int) -> int:
    """The slot in [low, high) that has keys[k], or else the free one for it.

    Pending slots must refer to `keys`.
    """
    slots = shard.slots
    at = home_slot(code, slots)
    while slots[at] != 0:
        entry = slots[at]
        if entry < 0:
            if are_equal(keys, k, keys, -1 - entry):
                return at
        elif (entry ^ code) & shard.tag_mask == 0 and are_equal(
            keys, k, shard.keys, number_in(shard, entry)
        ):
            return at
        at += 1
        if at == high:
            at = low
    return at


@inlined
def find_or_add(shard: Shard, keys: Int64_2D, k: int, code: int, size: int) -> int:
    """The number of keys[k], for a single worker. A new key is stored as number `size`."""
    at = find_slot(shard, shard.low, shard.high, keys, k, code)
    if shard.slots[at] != 0:
        return number_in(shard, shard.slots[at])
    shard.slots[at] = entry_of(shard, code, size)
    copy_row(keys, k, shard.keys, size)
    return size


@kernel
def insert_successors(
    shard: Shard,
    keys: Keys,
    expansions: Expansions,
    spans: Int64_2D,
    is_new: Int8_2D,
    worker: int,
    counts: Int64_1D,
    pending: Int64_1D,
) -> int:
    """Insert the successors that belong to this worker's shard. Returns how many are new.

    Args:
        spans: (parts, 2), the states of each part.
        is_new: (workers, successors), output, with a row per worker to avoid false sharing.
        counts: Output, the new states of each part.
        pending: (successors,), output, the slot of each new successor.
    """
    slots = shard.slots
    low = shard.low
    high = shard.high
    new = 0
    for part in range(spans.shape[0]):
        # The rest of `pending` first lists the successors that this worker owns.
        earlier = new
        mine = new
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
                pending[mine] = k
                mine += (at >= low) & (at < high)
        for x in range(earlier, mine):
            prefetch(slots, home_slot(keys.hashes[pending[min(x + AHEAD, mine - 1)]], slots))
            k = pending[x]
            at = find_slot(shard, low, high, keys.rows, k, keys.hashes[k])
            if slots[at] == 0:
                slots[at] = -1 - k
                is_new[worker, k] = 1
                pending[new] = at
                new += 1
        counts[part] = new - earlier
    return new


@kernel
def number_pending(
    shard: Shard, keys: Keys, numbers: Int32_1D, pending: Int64_1D, count: int
) -> None:
    """Replace the successor k in each of the slots pending[:count] by the state numbers[k]."""
    slots = shard.slots
    for x in range(count):
        prefetch(slots, pending[min(x + AHEAD, count - 1)])
        k = -1 - slots[pending[x]]
        slots[pending[x]] = entry_of(shard, keys.hashes[k], numbers[k])


@kernel
def fill_shard(shard: Shard, size: int, batch: Int64_2D) -> None:
    """Fill an empty shard with its share of the first `size` keys, which must be distinct.

    Args:
        batch: (any length, 2), scratch for home slots and entries.
    """
    slots = shard.slots
    begin = 0
    while begin < size:
        end = min(begin + batch.shape[0], size)
        mine = 0
        for number in range(begin, end):
            code = hash_of(shard.keys, number)
            at = home_slot(code, slots)
            batch[mine, 0] = at
            batch[mine, 1] = entry_of(shard, code, number)
            mine += (at >= shard.low) & (at < shard.high)
        for x in range(mine):
            prefetch(slots, batch[min(x + 2 * AHEAD, mine - 1), 0])
            at = batch[x, 0]
            while slots[at] != 0:
                at += 1
                if at == shard.high:
                    at = shard.low
            slots[at] = batch[x, 1]
        begin = end

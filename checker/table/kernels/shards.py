"""Compiled: routing keys to shards, and selecting the states that the shards report as new."""

from splitbrain.table.encoding.schema import spread
from splitbrain.table.kernels.bfs import States
from splitbrain.table.kernels.records import Expansions, Keys, Shard
from splitbrain.table.kernels.visited_set import AHEAD, copy_row, find_or_add, hash_of, home_slot
from splitbrain.table.native.instructions import prefetch
from splitbrain.table.native.kernel import inlined, kernel
from splitbrain.table.native.record import Int8_1D, Int32_1D, Int32_2D, Int64_1D, Int64_2D

#: The mask for an index into the successors of a task.
PLACE = 2**32 - 1


@kernel
def flag_candidates(keys: Keys, states: Expansions, recent: Int64_1D, flags: Int8_1D) -> int:
    """Flag the successors of some states, except repetitions of a recent one. Returns their number.

    recent: (a power of two,), initially 0: a direct-mapped cache. An entry has the upper bits of a
    hash, and the index of its successor plus one.
    """
    count = 0
    for state in range(states.count):
        for k in range(states.begins[state], states.ends[state]):
            code = keys.hashes[k]
            difference = 1
            entry = recent[code & (recent.shape[0] - 1)]
            recent[code & (recent.shape[0] - 1)] = (code & ~PLACE) | (k + 1)
            if entry != 0 and (entry ^ code) & ~PLACE == 0:
                difference = 0
                for x in range(keys.rows.shape[1]):
                    difference |= keys.rows[k, x] ^ keys.rows[(entry & PLACE) - 1, x]
            flags[k] = difference != 0
            count += difference != 0
    return count


@kernel
def insert_new_keys(visited: Shard, size: int, keys: Keys, is_new: Int8_1D) -> int:
    """Insert keys in order into a set with enough room, and flag the new ones. Returns its new size.

    `keys.hashes` is scratch.
    """
    last = keys.rows.shape[0] - 1
    for k in range(last + 1):
        keys.hashes[k] = hash_of(keys.rows, k)
    for k in range(last + 1):
        prefetch(visited.slots, home_slot(keys.hashes[min(k + AHEAD, last)], visited.slots))
        is_new[k] = find_or_add(visited, keys.rows, k, keys.hashes[k], size) == size
        size += is_new[k]
    return size


@inlined
def route_of(routes: Int32_2D, first: int, half: int) -> int:
    """The hash of four bytes of a key, whose tables begin at routes[first]."""
    return (
        routes[first, half & 255]
        ^ routes[first + 1, (half >> 8) & 255]
        ^ routes[first + 2, (half >> 16) & 255]
        ^ routes[first + 3, (half >> 24) & 255]
    )


@kernel
def sort_by_shard(
    keys: Int64_2D, routes: Int32_2D, out: Int64_2D, places: Int32_1D, ends: Int64_1D
) -> None:
    """Copy the keys to `out`, stably sorted by shard.

    Args:
        routes: (8 * words, 256), the hash of each value of each byte of a key.
        places: Written, the index of each key in `out`.
        ends: (shards,), initially 0; written, the end of each shard's keys.
    """
    for k in range(keys.shape[0]):
        code = 0
        for x in range(keys.shape[1]):
            code ^= route_of(routes, 8 * x, keys[k, x]) ^ route_of(
                routes, 8 * x + 4, keys[k, x] >> 32
            )
        places[k] = (spread(code) * ends.shape[0]) >> 32
        ends[places[k]] += 1
    begin = 0
    for shard in range(ends.shape[0]):
        count = ends[shard]
        ends[shard] = begin
        begin += count
    for k in range(keys.shape[0]):
        shard = places[k]
        places[k] = ends[shard]
        copy_row(keys, k, out, ends[shard])
        ends[shard] += 1


@inlined
def filter_entry(bloom: Int64_1D, keys: Int64_2D, k: int) -> tuple[int, int]:
    """The word of keys[k] in a blocked Bloom filter, and its three bits there."""
    code = 0
    for x in range(keys.shape[1]):
        code ^= keys[k, x]
        code = (code ^ (code >> 29)) * -0x61C8864680B583EB
    bits = (1 << ((code >> 15) & 63)) | (1 << ((code >> 21) & 63)) | (1 << ((code >> 27) & 63))
    return (((code >> 33) & 0x7FFFFFFF) * bloom.shape[0]) >> 31, bits


@kernel
def add_to_filter(bloom: Int64_1D, keys: Int64_2D) -> None:
    for k in range(keys.shape[0]):
        word, bits = filter_entry(bloom, keys, k)
        bloom[word] |= bits


@kernel
def keep_filtered(bloom: Int64_1D, keys: Int64_2D) -> int:
    """Move the keys that may be in a Bloom filter to the front. Returns their number."""
    count = 0
    for k in range(keys.shape[0]):
        word, bits = filter_entry(bloom, keys, k)
        if bloom[word] & bits == bits:
            copy_row(keys, k, keys, count)
            count += 1
    return count


@kernel
def keep_new_keys(keys: Int64_2D, is_new: Int8_1D) -> int:
    """Move the new keys to the front. Returns their number."""
    count = 0
    for k in range(keys.shape[0]):
        copy_row(keys, k, keys, count)
        count += is_new[k]
    return count


@kernel
def keep_new_states(states: States, places: Int32_1D, is_new: Int8_1D) -> int:
    """Move the new states to the front. Returns their number.

    Args:
        places: See `sort_by_shard`.
    """
    count = 0
    for k in range(places.shape[0]):
        copy_row(states.rows, k, states.rows, count)
        states.parents[count] = states.parents[k]
        if states.units.shape[0]:
            copy_row(states.units, k, states.units, count)
        count += is_new[places[k]]
    return count

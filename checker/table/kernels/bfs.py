"""Compiled: the parallel phases of breadth-first search.

Each level is processed in chunks. `expand_block` generates successors, `insert_successors` adds them to
the visited set, `commit_new_states` numbers the new ones as a single worker would, and `number_pending`
writes those numbers to the set.
"""

from splitbrain.table.encoding.schema import Tables
from splitbrain.table.kernels.canonical import cache_get, cache_put, write_canonical_form
from splitbrain.table.kernels.enabled import expand, is_local
from splitbrain.table.kernels.fields import field
from splitbrain.table.kernels.local_steps import write_local_steps
from splitbrain.table.kernels.records import Expansions, Keys, Scratch, Successors
from splitbrain.table.kernels.visited_set import copy_row, hash_of
from splitbrain.table.kernels.worklists import FULL, MISSES
from splitbrain.table.native.instructions import lowest, take
from splitbrain.table.native.kernel import inlined, kernel
from splitbrain.table.native.record import Int8_1D, Int8_2D, Int32_1D, Int64_1D, Int64_2D, Record

#: How many successors one bit mask covers.
BATCH = 60


class Chunk(Record):
    """States to expand in parallel. Each worker repeatedly claims the next block."""

    states: Expansions
    block: int
    taken: Int64_1D  #: (1,): how many of the states have been taken
    #: (states, 2): the sleeping and idle units of each state; empty without sleep sets
    units: Int64_2D
    slept: Int64_1D  # (names,): this worker's count of sleeping steps for each action
    skipped: Int8_1D  #: by the number of a state: 1 if its successors are not needed; may be empty


class States(Record):
    """The visited states, in order of discovery."""

    rows: Int64_2D
    parents: Int32_1D  #: -1 for an initial state
    units: Int64_2D  #: of each new state, as in `Chunk`


class StateNumbering(Record):
    """What the visited set needs to know about new states. An empty output is not written."""

    keys: Int64_2D  #: of the successors
    numbers: Int32_1D  #: output: the number of each new successor
    canonical_forms: Int64_2D  #: output: the key of each state, if that is not its row


@inlined
def _hash_keys(keys: Keys, begin: int, end: int) -> int:
    """Hash the successors of many states in one loop. Returns `end`."""
    for k in range(begin, end):
        keys.hashes[k] = hash_of(keys.rows, k)
    return end


@kernel
def expand_block(
    tables: Tables,
    scratch: Scratch,
    rows: Int64_2D,
    chunk: Chunk,
    successors: Successors,
    keys: Keys,
    top: int,
    blocks: int,
) -> int:
    """Expand up to `blocks` blocks of a chunk, writing successors from index `top`. Returns the new
    top. States with a miss are skipped. `scratch.recent` caches canonical forms."""
    states = chunk.states
    recent = scratch.recent
    status = scratch.status
    # The last world that was found to need nothing but `write_local_steps`.
    local_world = -1
    hashed = top
    for _ in range(blocks):
        # The last blocks are smaller, so that the workers finish together.
        block = max(min(chunk.block, (states.count - chunk.taken[0]) >> 2), 1 + (chunk.block >> 4))
        begin = take(chunk.taken, block)
        for x in range(begin, min(begin + block, states.count)):
            if states.ends[x] >= 0:
                continue
            if chunk.skipped.shape[0] and chunk.skipped[states.first + x]:
                states.begins[x], states.ends[x] = top, top
                continue
            missing = status[MISSES]
            if missing == scratch.misses.shape[0]:
                return _hash_keys(keys, hashed, top)
            asleep = 0
            idle = 0
            if chunk.units.shape[0]:
                asleep = chunk.units[x, 0]
                idle = chunk.units[x, 1]
            state = states.first + x
            world = field(tables, rows, state, tables.n)
            if world == local_world or is_local(tables, world):
                local_world = world
                scratch.slept[0] = 0
                end = write_local_steps(tables, scratch, rows, state, successors, top, asleep, idle)
            else:
                end = expand(tables, scratch, rows, state, successors, top, asleep, idle)
            if tables.symmetric:
                for k in range(top, end):
                    at = hash_of(successors.rows, k) & (recent.shape[0] - 1)
                    # Use the return value to detect a miss, because the miss list may be full.
                    if not cache_get(
                        recent, at, successors.rows, k, keys.rows
                    ) and write_canonical_form(tables, scratch, successors.rows, k, keys.rows):
                        cache_put(recent, at, successors.rows, k, keys.rows)
            if status[FULL]:
                return _hash_keys(keys, hashed, top)
            if status[MISSES] > missing:
                continue
            states.begins[x] = top
            states.ends[x] = end
            top = end
            for step in range(scratch.slept[0]):
                chunk.slept[scratch.slept[1 + step]] += 1
        hashed = _hash_keys(keys, hashed, top)
        if begin + block >= states.count:
            break
    return top


@kernel
def expanded_prefix(ends: Int64_1D, count: int) -> int:
    """The number of leading states that have been expanded, at most `count`."""
    for done in range(count):
        if ends[done] < 0:
            return done
    return count


@kernel
def commit_new_states(
    states: States,
    expansions: Expansions,
    successors: Successors,
    is_new: Int8_2D,
    size: int,
    sizes: Int64_1D,
    actions: Int64_1D,
    numbering: StateNumbering,
) -> None:
    """Number the new successors from `size` on, and count actions as `count_actions` does.

    Args:
        is_new: See `insert_successors`.
        sizes: Output, the number of visited states after each expansion.
    """
    workers = is_new.shape[0]
    first = size
    for name in range(actions.shape[0]):
        actions[name] = 0
    done = 0
    while done < expansions.count:
        # One bit mask covers the adjacent successors of several states. A loop for each state, and a
        # branch for each successor, would often be mispredicted.
        begin = expansions.begins[done]
        state = done
        end = begin
        while done < expansions.count and expansions.begins[done] == end:
            end = expansions.ends[done]
            done += 1
        for batch in range((end - begin + BATCH - 1) // BATCH):
            low = begin + batch * BATCH
            new = 0
            for k in range(low, min(low + BATCH, end)):
                actions[successors.actions[k]] += 1
            for worker in range(workers):
                for k in range(low, min(low + BATCH, end)):
                    new |= is_new[worker, k] << (k - low)
            while new != 0:
                k = low + lowest(new)
                new &= new - 1
                while expansions.ends[state] <= k:
                    sizes[state] = size
                    state += 1
                copy_row(successors.rows, k, states.rows, size)
                if numbering.numbers.shape[0]:
                    numbering.numbers[k] = size
                if numbering.canonical_forms.shape[0]:
                    copy_row(numbering.keys, k, numbering.canonical_forms, size)
                states.parents[size] = expansions.first + state
                if states.units.shape[0]:
                    states.units[size - first, 0] = successors.units[k, 0]
                    states.units[size - first, 1] = successors.units[k, 1]
                size += 1
        for rest in range(state, done):
            sizes[rest] = size


@kernel
def count_actions(expansions: Expansions, successors: Successors, actions: Int64_1D) -> None:
    """Count the transitions from these states by action, into `actions`."""
    for name in range(actions.shape[0]):
        actions[name] = 0
    for done in range(expansions.count):
        for k in range(expansions.begins[done], expansions.ends[done]):
            actions[successors.actions[k]] += 1

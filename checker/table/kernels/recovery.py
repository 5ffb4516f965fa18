"""Compiled: backward reachability of a recoverable goal; see `splitbrain.search.progress.recovery`.

Edges are recomputed rather than stored, to save memory. `sweep_back` marks states with a marked
successor, in reverse order because most edges lead to later states. It also lists the edges to states
that may be marked later. If they all fit, `follow_links` finishes without another expansion.
"""

from splitbrain.table.encoding.schema import (
    Tables,
)
from splitbrain.table.kernels.canonical import cache_get, cache_put, write_canonical_form
from splitbrain.table.kernels.evaluate import state_word
from splitbrain.table.kernels.fault_free import expand_deliveries, expand_fault_free
from splitbrain.table.kernels.fields import field
from splitbrain.table.kernels.records import Keys, Scratch
from splitbrain.table.kernels.visited_set import AHEAD, hash_of
from splitbrain.table.kernels.worklists import FULL, MISSES
from splitbrain.table.native.instructions import prefetch, take
from splitbrain.table.native.kernel import device, inlined, kernel
from splitbrain.table.native.record import (
    Int8_1D,
    Int32_1D,
    Int32_2D,
    Int64_1D,
    Int64_2D,
    Record,
)

#: State marks. GOOD: can reach the goal. DOUBTFUL: can reach a state in which a bound disables a step.
#: ASIDE: exempt from the property. SPENT: has no restarts left, so it is doubtful unless it is good.
GOOD = 1
DOUBTFUL = 2
ASIDE = 4
SPENT = 8
#: In status[FULL]: a successor was never visited, which is an internal error.
LOST = 2
#: While a mark spreads: no run from here leads to it, so later sweeps skip the state.
SETTLED = 64
#: A state that is not GOOD, and whose later successors are all ASIDE.
LAST = 32
#: In `Met.numbers`: the search for another state with the same tag passes this entry.
AMBIGUOUS = -(2**31)
#: Columns of `Sweep.waiting`.
STATE, SUCCESSORS, FOUND = range(3)


class Met(Record):
    """The visited states, indexed by key."""

    rows: Int64_2D
    parents: Int32_1D
    keys: Int64_2D  #: the rows or, with symmetry, their canonical forms
    #: A hash set with open addressing: the number of a state, counted from 1; 0 is free. The bits of
    #: `tags` come from the hash. They identify the state unless the entry is AMBIGUOUS.
    numbers: Int32_1D
    tags: int
    marks: Int8_1D
    restarts: int  # whether restarts count as fault-free steps
    #: Whether every fault and request changes the world, so that all other steps are fault-free.
    faults_change_world: int


class Sweep(Record):
    """One worker's share in spreading a mark."""

    mark: int
    #: (block, 3): the states of a block that lack the mark, how many successors each has, and SETTLED
    #: and LAST as far as these allow
    waiting: Int64_2D
    tally: Int64_1D  # (3,): states examined, states marked, links
    #: (most, 2): steps from one state without the mark to another. Links that do not fit are counted.
    links: Int32_2D


@inlined
def home_of(code: int, numbers: Int32_1D) -> int:
    """The first slot to probe for this hash."""
    return ((code >> 31) * numbers.shape[0]) >> 31


@kernel
def index_states(keys: Int64_2D, begin: int, end: int, numbers: Int32_1D, tags: int) -> None:
    """Add the states [begin, end) to the index."""
    for at in range(begin, end):
        prefetch(numbers, home_of(hash_of(keys, min(at + AHEAD, end - 1)), numbers))
        code = hash_of(keys, at)
        place = home_of(code, numbers)
        while numbers[place] != 0:
            if (numbers[place] ^ code) & tags == 0:
                numbers[place] |= AMBIGUOUS
            place += 1
            if place == numbers.shape[0]:
                place = 0
        numbers[place] = (at + 1) | (code & tags)


@device
def write_keys(
    tables: Tables, scratch: Scratch, met: Met, keys: Keys, begin: int, end: int
) -> None:
    """Write the keys of the successors [begin, end), and their hashes."""
    rows = scratch.successors.rows
    recent = scratch.recent
    for k in range(begin, end):
        if tables.symmetric:
            at = hash_of(rows, k) & (recent.shape[0] - 1)
            if not cache_get(recent, at, rows, k, keys.rows) and write_canonical_form(
                tables, scratch, rows, k, keys.rows
            ):
                cache_put(recent, at, rows, k, keys.rows)
        keys.hashes[k] = hash_of(keys.rows, k)
        prefetch(met.numbers, home_of(keys.hashes[k], met.numbers))


@device
def find_state(scratch: Scratch, met: Met, keys: Keys, k: int) -> int:
    """The number of the visited state with this key. If none is found, sets LOST and returns -1."""
    known = met.keys
    wanted = keys.rows
    numbers = met.numbers
    place = home_of(keys.hashes[k], numbers)
    while numbers[place] != 0:
        if (numbers[place] ^ keys.hashes[k]) & met.tags == 0:
            at = (numbers[place] & ~(met.tags | AMBIGUOUS)) - 1
            difference = 0
            if numbers[place] & AMBIGUOUS:
                for x in range(known.shape[1]):
                    difference |= known[at, x] ^ wanted[k, x]
            if difference == 0:
                return at
        place += 1
        if place == numbers.shape[0]:
            place = 0
    scratch.status[FULL] = LOST
    return -1


@inlined
def successor_marks(
    scratch: Scratch, met: Met, keys: Keys, sweep: Sweep, at: int, begin: int, end: int
) -> int:
    """The sweep's mark if one of the successors [begin, end) of a state has it. Otherwise SETTLED if
    all have that, and LAST if none contradicts it. The state is linked to the unsettled ones."""
    settled = SETTLED
    onward = 0
    count = sweep.tally[2]
    for k in range(begin, end):
        after = find_state(scratch, met, keys, k)
        if after < 0:
            return 0
        if met.marks[after] & sweep.mark:
            return sweep.mark
        if count < sweep.links.shape[0]:
            sweep.links[count, 0] = at
            sweep.links[count, 1] = after
        count += met.marks[after] & SETTLED == 0
        settled &= met.marks[after]
        onward |= (after > at) & (met.marks[after] & ASIDE == 0)
    sweep.tally[2] = count
    return settled if onward else settled | LAST


@device
def mark_ahead(
    tables: Tables, scratch: Scratch, met: Met, keys: Keys, sweep: Sweep, count: int, others: int
) -> int:
    """Mark the first `count` waiting states that have a marked successor by a delivery, or with
    `others` by another fault-free step. Returns how many are still waiting, or -1 after a miss.

    Several states are expanded before any successor is looked up, so that the cache misses overlap.
    """
    waiting = sweep.waiting
    status = scratch.status
    mark = sweep.mark
    x = 0
    left = 0
    while x < count:
        first = x
        k = 0
        while x < count and 2 * k < keys.hashes.shape[0]:
            at = waiting[x, STATE]
            begin = k
            if others:
                before = k - waiting[x, SUCCESSORS]
                k = expand_fault_free(tables, scratch, met.rows, at, met.restarts, 0, k, before)
            else:
                k = expand_deliveries(tables, scratch, met.rows, at, k)
            waiting[x, SUCCESSORS] = k - begin
            x += 1
        write_keys(tables, scratch, met, keys, 0, k)
        if status[MISSES] or status[FULL]:
            return -1
        k = 0
        for y in range(first, x):
            at = waiting[y, STATE]
            many = waiting[y, SUCCESSORS]
            found = successor_marks(scratch, met, keys, sweep, at, k, k + many)
            found &= mark | waiting[y, FOUND]
            k += many
            if found == mark or others:
                met.marks[at] |= found
                sweep.tally[0] += 1
                sweep.tally[1] += found == mark
            else:
                waiting[left, STATE] = at
                waiting[left, SUCCESSORS] = many
                waiting[left, FOUND] = found
                left += 1
    return -1 if status[FULL] else left


@inlined
def mark_parent(tables: Tables, met: Met, sweep: Sweep, at: int) -> None:
    """Pass the mark of a state to its parent if the step keeps the world. That needs no expansion."""
    marks = met.marks
    mark = sweep.mark
    parent = max(met.parents[at], 0)
    n = tables.n
    # One branch, which is rarely taken, instead of two that would be mispredicted.
    is_due = (marks[at] & mark != 0) & (marks[parent] & (mark | GOOD) == 0) & (met.parents[at] >= 0)
    if is_due and field(tables, met.rows, parent, n) == field(tables, met.rows, at, n):
        # A worker that overwrites this mark has failed on the parent, so it has a link.
        marks[parent] |= mark
        sweep.tally[0] += 1
        sweep.tally[1] += 1


@kernel
def mark_goal(
    tables: Tables, scratch: Scratch, met: Met, begin: int, end: int, bit: int, worlds: Int8_1D
) -> int:
    """Set the initial marks of [begin, end). Returns 0 if the state found[0] is not evaluated yet.

    found[1] is set if a state has the goal.

    Args:
        bit: The goal's result bit.
        worlds: The mark for each world.
    """
    marks = met.marks
    for at in range(begin, end):
        scratch.found[0] = at
        marks[at] = worlds[field(tables, met.rows, at, tables.n)]
        if marks[at] == ASIDE and scratch.found[1]:
            continue
        word = state_word(tables, scratch, met.rows, at)
        if word < 0:
            return 0
        if word & bit:
            scratch.found[1] = 1
            if marks[at] != ASIDE:
                marks[at] = GOOD
    scratch.found[0] = end
    return 1


@kernel
def sweep_back(
    tables: Tables,
    scratch: Scratch,
    met: Met,
    keys: Keys,
    sweep: Sweep,
    end: int,
    count: int,
    taken: Int64_1D,
) -> None:
    """Among the `count` states before `end`, mark those with a marked successor. Stops at a miss or
    an overflow.

    Args:
        taken: (1,), the number of states that workers have claimed.
    """
    marks = met.marks
    mark = sweep.mark
    waiting = sweep.waiting
    while True:
        begin = take(taken, waiting.shape[0])
        if begin >= count:
            return
        last = end - 1 - begin
        first = end - min(begin + waiting.shape[0], count)
        left = 0
        for at in range(last, first - 1, -1):
            waiting[left, STATE], waiting[left, FOUND] = at, SETTLED | LAST
            left += marks[at] & (mark | GOOD | ASIDE | SETTLED) == 0
        # Deliveries are enough for most states.
        for others in range(2):
            left = mark_ahead(tables, scratch, met, keys, sweep, left, others)
            if left < 0:
                return
        if met.faults_change_world:
            for at in range(last, first - 1, -1):
                mark_parent(tables, met, sweep, at)


@kernel
def follow_links(
    marks: Int8_1D, mark: int, links: Int32_2D, latest: Int32_1D, stack: Int32_1D
) -> None:
    """Mark all states from which links lead to one with this mark. The links are overwritten.

    Args:
        latest: (states,), initially 0: becomes the last link to each state, counted from 1; the
            target of a link is replaced by the link before it.
        stack: (states,), scratch.
    """
    top = 0
    for at in range(links.shape[0]):
        after = links[at, 1]
        if marks[after] & mark and latest[after] == 0:
            stack[top] = after
            top += 1
        links[at, 1] = latest[after]
        latest[after] = at + 1
    while top > 0:
        top -= 1
        at = latest[stack[top]] - 1
        while at >= 0:
            before = links[at, 0]
            if marks[before] & mark == 0:
                marks[before] |= mark
                stack[top] = before
                top += 1
            at = links[at, 1] - 1

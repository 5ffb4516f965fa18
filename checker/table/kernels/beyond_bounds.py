"""Compiled `BeyondBounds`: unbounded walks from states in which a bound may block the goal."""

from splitbrain.search.progress.effort import (
    DELIVERY_SHARE,
    FIXED_CHOICE_WALKS,
    MAX_WALK_STEPS,
    MAX_WALKS,
    SHARE_DENOMINATOR,
    WITHIN_BOUNDS_SHARE,
)
from splitbrain.table.encoding.schema import Tables
from splitbrain.table.kernels.evaluate import state_word
from splitbrain.table.kernels.fault_free import expand_deliveries, expand_fault_free
from splitbrain.table.kernels.fields import field
from splitbrain.table.kernels.random_walks import begin_walk, randbelow
from splitbrain.table.kernels.records import Scratch
from splitbrain.table.kernels.recovery import ASIDE, DOUBTFUL, GOOD, LAST, SPENT, Met
from splitbrain.table.kernels.worklists import FULL, MISSES
from splitbrain.table.native.instructions import take, unsigned
from splitbrain.table.native.kernel import device, kernel
from splitbrain.table.native.record import Int8_1D, Int32_1D, Int64_1D, Int64_2D, Record

#: Outcomes of the walks from a state. OPEN: undecided, for example after a miss.
OPEN, REACHED, FAILED = range(3)
#: The attempts that a worker claims at once. Their costs differ widely.
BLOCK = 16


class Attempts(Record):
    """The start states of walks, and their outcomes."""

    states: Int32_1D
    outcomes: Int8_1D
    unseen: Int64_2D  # rows whose properties are not evaluated yet; found[0] counts them
    here: Int64_2D  # (1, words): the current state
    wanted: int  # the value that the goal's bit has where the goal is met


@device
def has_limited_timeout(tables: Tables, rows: Int64_2D, at: int) -> bool:
    """Whether the tables show, without an expansion, that a limit suppresses a timeout."""
    world = field(tables, rows, at, tables.n)
    limited = 0
    if not tables.synchronous:
        for i in range(tables.n):
            local = field(tables, rows, at, i)
            if tables.stepping[world, i]:
                limited |= tables.steadily_timed[1, i, local] & ~tables.timed[0, i, local]
    return limited != 0


@kernel
def mark_held(tables: Tables, scratch: Scratch, met: Met, begin: int, end: int) -> int:
    """Mark as DOUBTFUL the states in [begin, end) that are not GOOD and in which a bound disables a
    step. Returns whether it finished; found[0] is the first state with a miss, or `end`."""
    marks = met.marks
    rows = met.rows
    status = scratch.status
    for at in range(begin, end):
        scratch.found[0] = at
        if marks[at] & (GOOD | ASIDE | DOUBTFUL):
            continue
        if marks[at] & SPENT or has_limited_timeout(tables, rows, at):
            marks[at] |= DOUBTFUL
            continue
        # Deliveries matter only if they suppress timeouts.
        arrived = expand_deliveries(tables, scratch, rows, at) if tables.synchronous else 0
        few = expand_fault_free(tables, scratch, rows, at, met.restarts, 0, arrived)
        many = expand_fault_free(tables, scratch, rows, at, met.restarts, 1, arrived)
        if status[MISSES] or status[FULL]:
            return 0
        if many > few:
            marks[at] |= DOUBTFUL
    scratch.found[0] = end
    return 1


@kernel
def list_last_doubtful(marks: Int8_1D, states: Int32_1D) -> int:
    """List the doubtful states that lead to no later one, the last first: if the goal can be reached
    from all of these, it can from all. Returns their count. There must be no trap."""
    size = 0
    for at in range(marks.shape[0] - 1, -1, -1):
        if marks[at] & (DOUBTFUL | LAST) == DOUBTFUL | LAST:
            states[size] = at
            size += 1
    return size


@device
def seek_goal(
    tables: Tables, scratch: Scratch, rows: Int64_2D, at: int, to: Attempts, bit: int, restarts: int
) -> int:
    """Walk from rows[at] until a walk reaches the goal. Returns the outcome."""
    found = scratch.found
    status = scratch.status
    here = to.here
    words = here.shape[1]
    missing = scratch.status[MISSES]
    for walk in range(MAX_WALKS):
        draws = begin_walk(unsigned(0), walk)
        for x in range(words):
            here[0, x] = rows[at, x]
        for _ in range(MAX_WALK_STEPS):
            word = state_word(tables, scratch, here, 0)
            if word < 0:
                for x in range(words):
                    to.unseen[found[0], x] = here[0, x]
                found[0] += 1
                return OPEN
            if word & bit == to.wanted:
                return REACHED
            chance, draws = randbelow(draws, SHARE_DENOMINATOR)
            arrived = expand_deliveries(tables, scratch, here, 0)
            many = arrived if chance < DELIVERY_SHARE else 0
            if many == 0 and chance < WITHIN_BOUNDS_SHARE:
                many = expand_fault_free(tables, scratch, here, 0, restarts, 0, arrived)
            if many == 0:
                many = expand_fault_free(tables, scratch, here, 0, restarts, 1, arrived)
            if status[MISSES] > missing or status[FULL]:
                return OPEN
            if many == 0:
                break
            k = walk % many
            if walk >= FIXED_CHOICE_WALKS:
                k, draws = randbelow(draws, many)
            for x in range(words):
                here[0, x] = scratch.successors.rows[k, x]
    return FAILED


@kernel
def seek_goals(
    tables: Tables,
    scratch: Scratch,
    rows: Int64_2D,
    to: Attempts,
    bit: int,
    restarts: int,
    taken: Int64_1D,
) -> None:
    """Run `seek_goal` on the OPEN attempts, until the miss buffers are full.

    taken: (1,), the number of attempts that workers have claimed.
    """
    scratch.found[0] = 0
    status = scratch.status
    while True:
        begin = take(taken, BLOCK)
        if begin >= to.states.shape[0]:
            return
        for x in range(begin, min(begin + BLOCK, to.states.shape[0])):
            if to.outcomes[x] != OPEN:
                continue
            # An unrecorded miss would look like a dead end to the walk.
            full = status[MISSES] >= min(256, scratch.misses.shape[0]) or status[FULL]
            if full or scratch.found[0] == to.unseen.shape[0]:
                return
            at = to.states[x]
            to.outcomes[x] = seek_goal(tables, scratch, rows, at, to, bit, restarts)

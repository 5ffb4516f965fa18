"""Compiled: random walks over rows, as `splitbrain.search.walks` takes them.

A walk stands in one state at a time. There the kernel does four things: `meet`, `look`, `end` and
`move`. It notes in status[DOING] which is next, so that after a missing entry was filled in it goes
on with just that. A draw counts only when its step is taken.
"""

from splitbrain.search.splitmix import FIRST, HALF, SECOND, STEP
from splitbrain.table.encoding.schema import Tables
from splitbrain.table.kernels.canonical import write_canonical_form
from splitbrain.table.kernels.enabled import expand
from splitbrain.table.kernels.evaluate import (
    MISSING,
    NOTHING,
    NOW,
    RESTING,
    ROOM,
    STEPS,
    UNSEEN,
    evaluate_state,
    evaluate_steps,
)
from splitbrain.table.kernels.fields import unpack_visible
from splitbrain.table.kernels.records import Scratch
from splitbrain.table.kernels.visited_set import find_or_put, hash_of, home_slot
from splitbrain.table.kernels.worklists import FULL, MISSES
from splitbrain.table.native.instructions import signed, unsigned
from splitbrain.table.native.kernel import device, inlined, kernel
from splitbrain.table.native.record import Int8_2D, Int64_1D, Int64_2D, Record, Uint64_1D

# Places in `status`, beside MISSES, FULL and EVENTS. SIZE: states met. TRANSITIONS: steps taken.
# DEPTH: of the longest walk. WALK: walks begun. LENGTH: steps taken in this one. DOING: what is next.
# VIEWS, LAST_VIEW: see `Counts`.
SIZE, TRANSITIONS, DEPTH, WALK, LENGTH, DOING, VIEWS, LAST_VIEW = range(3, 11)
PLACES = 11
BEGIN, MEET, LOOK, END, MOVE = range(5)

# What a call of `walk` ends with, beside the answers of an evaluation. EXHAUSTED: all walks are
# taken. PAUSED: as much was done as was asked for. STATES: the limit is reached. DECIDED: all is.
# STORE: no room for states. UNSEEN_STEP: say what is seen in the states of a step.
EXHAUSTED, PAUSED, STATES, DECIDED, STORE, UNSEEN_STEP = range(10, 16)

# Places in `bounds`: the limit on states (-1: none), walks, steps of a walk, how often something is
# done in one call, whether all is decided.
MOST_STATES, MOST_WALKS, MOST_STEPS, TIMES, ALL_DECIDED = range(5)

HALF_MASK = HALF - 1


class Walk(Record):
    """What random walks keep. Of the states met there are the keys alone."""

    starts: Int64_2D  #: the initial states
    here: Int64_2D  #: (1, words): the state in which the walk stands
    here_key: Int64_2D  #: and its canonical form; without symmetry the same array
    slots: Int64_2D  #: the visited set
    room: int  #: how many states it may hold
    shown: Int8_2D  #: (views, n): 1 where a process has shown a view
    draws: Uint64_1D  #: (2,): the seed, and the state of the generator
    bounds: Int64_1D
    coverage: Int64_1D  #: how often each action was taken, by the number of its name


@device
def mix(state: int) -> int:
    """Mix the bits as `splitbrain.search.splitmix.mixed` does; here products lose what does not fit by
    themselves."""
    state = (state ^ (state >> unsigned(30))) * unsigned(FIRST)
    state = (state ^ (state >> unsigned(27))) * unsigned(SECOND)
    return state ^ (state >> unsigned(31))


@device
def begin_walk(seed: int, walk: int) -> int:
    """The state of the generator where a walk begins; see `splitbrain.search.splitmix.Draws`."""
    return mix(seed + unsigned(walk + 1) * unsigned(STEP))


@device
def randbelow(state: int, n: int) -> tuple[int, int]:
    """One of 0, 1 ... n - 1, and the state after that; see `splitbrain.search.splitmix.Draws.below`."""
    most = unsigned(n)
    while True:
        state = state + unsigned(STEP)
        product = (mix(state) >> unsigned(32)) * most
        if (product & unsigned(HALF_MASK)) >= unsigned(HALF) % most:
            return signed(product >> unsigned(32)), state


@device
def note_views(tables: Tables, scratch: Scratch, shown: Int8_2D) -> None:
    """Note the views of the state taken apart in `scratch`, all of which are known."""
    fields, status = scratch.fields, scratch.status
    before = status[VIEWS]
    for i in range(tables.n):
        view = tables.views[tables.down[fields[tables.n], i], i, fields[i]]
        status[VIEWS] += 1 - shown[view, i]
        shown[view, i] = 1
    if status[VIEWS] > before:
        status[LAST_VIEW] = status[WALK]


@inlined
def begin(walk: Walk, status: Int64_1D) -> int:
    """Begin the next walk in one of the initial states."""
    if status[WALK] == walk.bounds[MOST_WALKS]:
        return EXHAUSTED
    draws = walk.draws
    at, draws[1] = randbelow(begin_walk(draws[0], status[WALK]), walk.starts.shape[0])
    for x in range(walk.here.shape[1]):
        walk.here[0, x] = walk.starts[at, x]
    status[WALK] += 1
    status[LENGTH] = 0
    status[DOING] = MEET
    return NOTHING


@inlined
def meet(tables: Tables, scratch: Scratch, walk: Walk) -> int:
    """Enter the state into the visited set."""
    status, slots = scratch.status, walk.slots
    if status[SIZE] >= walk.room:
        return STORE
    if tables.symmetric:
        write_canonical_form(tables, scratch, walk.here, 0, walk.here_key)
        if status[MISSES]:
            return MISSING
    status[DOING] = END
    home = home_slot(hash_of(walk.here_key, 0), slots)
    if find_or_put(slots, 0, slots.shape[0], walk.here_key, 0, home) >= 0:
        status[SIZE] += 1
        status[DOING] = LOOK
    return NOTHING


@inlined
def look(tables: Tables, scratch: Scratch, walk: Walk, open_properties: Int64_1D) -> int:
    """Look at what a new state shows and decides."""
    unpack_visible(tables, walk.here, 0, scratch.fields)
    world = scratch.fields[tables.n]
    for i in range(tables.n):
        if (
            tables.known[world] == 0
            or tables.views[tables.down[world, i], i, scratch.fields[i]] < 0
        ):
            return UNSEEN
    note_views(tables, scratch, walk.shown)
    if open_properties[NOW] | open_properties[RESTING]:
        answer = evaluate_state(tables, scratch, walk.here, 0, open_properties)
        if answer != NOTHING:
            return answer
    scratch.status[DOING] = END
    return NOTHING


@inlined
def end(bounds: Int64_1D, status: Int64_1D) -> int:
    """See whether a limit is reached."""
    status[DEPTH] = max(status[DEPTH], status[LENGTH])
    if bounds[ALL_DECIDED]:
        return DECIDED
    if bounds[MOST_STATES] >= 0 and status[SIZE] >= bounds[MOST_STATES]:
        return STATES
    status[DOING] = MOVE if status[LENGTH] < bounds[MOST_STEPS] else BEGIN
    return NOTHING


@inlined
def move(tables: Tables, scratch: Scratch, walk: Walk, open_properties: Int64_1D) -> int:
    """Draw a successor and go there."""
    status, successors, here = scratch.status, scratch.successors, walk.here
    count = expand(tables, scratch, here, 0, successors)
    if status[FULL]:
        return ROOM
    if status[MISSES]:
        return MISSING
    if count == 0:
        status[DOING] = BEGIN
        return NOTHING
    k, after = randbelow(walk.draws[1], count)
    if open_properties[STEPS]:
        answer = evaluate_steps(tables, scratch, here, 0, successors, k, k + 1, open_properties)
        if answer != NOTHING:
            return UNSEEN_STEP if answer == UNSEEN else answer
    walk.draws[1] = after
    for x in range(here.shape[1]):
        here[0, x] = successors.rows[k, x]
    walk.coverage[successors.actions[k]] += 1
    status[TRANSITIONS] += 1
    status[LENGTH] += 1
    status[DOING] = MEET
    return NOTHING


@kernel
def walk(tables: Tables, scratch: Scratch, walks: Walk, open_properties: Int64_1D) -> int:
    """Go on walking until something must be done outside; returns what.

    Answers are about the state in which the walk stands, UNSEEN_STEP and BREAKS about the step to its
    successor found[1]; after DECIDES the caller puts END in status[DOING].
    """
    status, bounds = scratch.status, walks.bounds
    for _ in range(bounds[TIMES]):
        doing = status[DOING]
        if doing == BEGIN:
            answer = begin(walks, status)
        elif doing == MEET:
            answer = meet(tables, scratch, walks)
        elif doing == LOOK:
            answer = look(tables, scratch, walks, open_properties)
        elif doing == END:
            answer = end(bounds, status)
        else:
            answer = move(tables, scratch, walks, open_properties)
        if answer != NOTHING:
            return answer
    return PAUSED

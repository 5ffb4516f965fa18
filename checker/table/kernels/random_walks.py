"""Compiled: the random walks of `splitbrain.search.walks`.

Each state passes through the phases `meet`, `look`, `end` and `move`. status[DOING] holds the next
phase, so a walk can resume after a miss. The generator advances only when a step is taken.
"""

from splitbrain.search.splitmix import (
    FIRST_MULTIPLIER,
    HALF_WORD_MODULUS,
    SECOND_MULTIPLIER,
    STATE_INCREMENT,
)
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
from splitbrain.table.kernels.records import Scratch, Shard
from splitbrain.table.kernels.visited_set import find_or_add, hash_of
from splitbrain.table.kernels.worklists import FULL, MISSES
from splitbrain.table.native.instructions import signed, unsigned
from splitbrain.table.native.kernel import device, inlined, kernel
from splitbrain.table.native.record import Int8_2D, Int64_1D, Int64_2D, Record, Uint64_1D

# Further indices into `status`. SIZE: states visited. DEPTH: length of the longest walk. WALK: walks
# started. LENGTH: steps of the current walk. VIEWS, LAST_VIEW: see `Counts`.
SIZE, TRANSITIONS, DEPTH, WALK, LENGTH, DOING, VIEWS, LAST_VIEW = range(3, 11)
PLACES = 11
BEGIN, MEET, LOOK, END, MOVE = range(5)

# Further return codes of `walk`. PAUSED: the call's quota is used. STATES: state limit. DECIDED: no
# property is open. STORE: the visited set is full. UNSEEN_STEP: UNSEEN for a step.
EXHAUSTED, PAUSED, STATES, DECIDED, STORE, UNSEEN_STEP = range(10, 16)

# Indices into `bounds`. MOST_STATES is -1 for no limit; TIMES is the number of phases per call.
MOST_STATES, MOST_WALKS, MOST_STEPS, TIMES, ALL_DECIDED = range(5)

HALF_MASK = HALF_WORD_MODULUS - 1


class WalkBuffers(Record):
    """The state of the random walks. Only the keys of visited states are stored."""

    starts: Int64_2D  #: the initial states
    here: Int64_2D  # (1, words): the current state
    here_key: Int64_2D  #: and its canonical form; without symmetry the same array
    visited: Shard
    room: int  #: how many states it may hold
    shown: Int8_2D  # (views, n): 1 if the process has had this view
    draws: Uint64_1D  #: (2,): the seed, and the state of the generator
    bounds: Int64_1D
    coverage: Int64_1D  #: how often each action was taken, by the number of its name


@device
def mix(state: int) -> int:
    """`splitbrain.search.splitmix.mixed` with native 64-bit wraparound."""
    state = (state ^ (state >> unsigned(30))) * unsigned(FIRST_MULTIPLIER)
    state = (state ^ (state >> unsigned(27))) * unsigned(SECOND_MULTIPLIER)
    return state ^ (state >> unsigned(31))


@device
def begin_walk(seed: int, walk: int) -> int:
    """The state of the generator at the start of a walk; see `splitbrain.search.splitmix.Draws`."""
    return mix(seed + unsigned(walk + 1) * unsigned(STATE_INCREMENT))


@device
def randbelow(state: int, n: int) -> tuple[int, int]:
    """A number in range(n) and the next generator state, as in `splitmix.Draws.below`."""
    most = unsigned(n)
    while True:
        state = state + unsigned(STATE_INCREMENT)
        product = (mix(state) >> unsigned(32)) * most
        if (product & unsigned(HALF_MASK)) >= unsigned(HALF_WORD_MODULUS) % most:
            return signed(product >> unsigned(32)), state


@device
def note_views(tables: Tables, scratch: Scratch, shown: Int8_2D) -> None:
    """Record the views of the state unpacked in `scratch`. All must be known."""
    fields = scratch.fields
    status = scratch.status
    before = status[VIEWS]
    for i in range(tables.n):
        view = tables.views[tables.down[fields[tables.n], i], i, fields[i]]
        status[VIEWS] += 1 - shown[view, i]
        shown[view, i] = 1
    if status[VIEWS] > before:
        status[LAST_VIEW] = status[WALK]


@inlined
def begin(walk: WalkBuffers, status: Int64_1D) -> int:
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
def meet(tables: Tables, scratch: Scratch, walk: WalkBuffers) -> int:
    """Insert the current state into the visited set."""
    status = scratch.status
    if status[SIZE] >= walk.room:
        return STORE
    if tables.symmetric:
        write_canonical_form(tables, scratch, walk.here, 0, walk.here_key)
        if status[MISSES]:
            return MISSING
    status[DOING] = END
    number = find_or_add(walk.visited, walk.here_key, 0, hash_of(walk.here_key, 0), status[SIZE])
    if number == status[SIZE]:
        status[SIZE] += 1
        status[DOING] = LOOK
    return NOTHING


@inlined
def look(tables: Tables, scratch: Scratch, walk: WalkBuffers, open_properties: Int64_1D) -> int:
    """Record the views of a new state, and evaluate its properties."""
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
    """Check the limits."""
    status[DEPTH] = max(status[DEPTH], status[LENGTH])
    if bounds[ALL_DECIDED]:
        return DECIDED
    if bounds[MOST_STATES] >= 0 and status[SIZE] >= bounds[MOST_STATES]:
        return STATES
    status[DOING] = MOVE if status[LENGTH] < bounds[MOST_STEPS] else BEGIN
    return NOTHING


@inlined
def move(tables: Tables, scratch: Scratch, walk: WalkBuffers, open_properties: Int64_1D) -> int:
    """Move to a random successor."""
    status = scratch.status
    successors = scratch.successors
    here = walk.here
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
def walk(tables: Tables, scratch: Scratch, walks: WalkBuffers, open_properties: Int64_1D) -> int:
    """Walk until Python is needed, and return the reason. UNSEEN_STEP and BREAKS refer to the step to
    successor found[1]. After DECIDES the caller must set status[DOING] to END."""
    status = scratch.status
    bounds = walks.bounds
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

"""Compiled: sequential depth-first search."""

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
    evaluate_state,
    evaluate_steps,
)
from splitbrain.table.kernels.records import Scratch, Shard, Successors
from splitbrain.table.kernels.visited_set import copy_row, find_or_add, hash_of
from splitbrain.table.kernels.worklists import FULL, MISSES
from splitbrain.table.native.kernel import kernel
from splitbrain.table.native.record import Int8_1D, Int32_1D, Int64_1D, Int64_2D, Record

# Further indices into `status`. SIZE: states visited. WAITING: stack height. WATCHED: states evaluated.
# AT: the state or successor that a return code refers to. BEGUN: the limits have been checked for the
# top state. SUCCESSORS: its number of successors.
SIZE, WAITING, WATCHED, TRANSITIONS, DEPTH, AT, BEGUN, SUCCESSORS = range(3, 11)
PLACES = 11

# Further return codes of `descend`. PAUSED: the call's quota is used. STATES: state limit. DECIDED: no
# property is open. STEP: status[AT] has the code of `evaluate_steps`. STORE: the store is full.
EXHAUSTED, PAUSED, STATES, DECIDED, STEP, STORE = range(10, 16)

# Indices into `bounds`. A limit of -1 means none; EXPANSIONS is the quota of one call.
MOST_STATES, MOST_DEPTH, EXPANSIONS, ALL_DECIDED = range(4)


class Stack(Record):
    """The visited states of a depth-first search, and its stack."""

    rows: Int64_2D
    parents: Int32_1D  #: -1 for an initial state
    depths: Int32_1D
    expanded: Int8_1D
    waiting: Int32_1D  #: the numbers of the states to expand, the next one last
    visited: Shard
    room: int  #: how many states the store may hold
    bounds: Int64_1D
    coverage: Int64_1D  #: how often each action was taken, by the number of its name


@kernel
def push(
    stack: Stack,
    successors: Successors,
    keys: Int64_2D,
    k: int,
    parent: int,
    depth: int,
    status: Int64_1D,
) -> None:
    """Push a successor if it is new or, under a depth limit, reached by a shorter path."""
    size = status[SIZE]
    number = find_or_add(stack.visited, keys, k, hash_of(keys, k), size)
    if number < size:
        if stack.bounds[MOST_DEPTH] >= 0 and depth < stack.depths[number]:
            stack.parents[number] = parent
            stack.depths[number] = depth
            stack.waiting[status[WAITING]] = number
            status[WAITING] += 1
        return
    copy_row(successors.rows, k, stack.rows, size)
    stack.parents[size] = parent
    stack.depths[size] = depth
    stack.waiting[status[WAITING]] = size
    status[WAITING] += 1
    status[SIZE] = size + 1
    status[DEPTH] = max(status[DEPTH], depth)


@kernel
def descend(
    tables: Tables,
    scratch: Scratch,
    stack: Stack,
    successors: Successors,
    keys: Int64_2D,
    open_properties: Int64_1D,
) -> int:
    """Search until Python is needed, and return the reason. Expansions are atomic, so the call can
    always be repeated. `successors` and `keys` are buffers for the top state."""
    status = scratch.status
    bounds = stack.bounds
    watching = (open_properties[NOW] | open_properties[RESTING]) != 0
    for _ in range(bounds[EXPANSIONS]):
        while watching and status[WATCHED] < status[SIZE]:
            status[AT] = status[WATCHED]
            answer = evaluate_state(tables, scratch, stack.rows, status[AT], open_properties)
            if answer != NOTHING:
                return answer
            status[WATCHED] += 1
        if status[WAITING] == 0:
            return EXHAUSTED
        if status[BEGUN] == 0:
            if bounds[ALL_DECIDED]:
                return DECIDED
            if bounds[MOST_STATES] >= 0 and status[SIZE] >= bounds[MOST_STATES]:
                return STATES
            status[BEGUN] = 1
        at = stack.waiting[status[WAITING] - 1]
        depth = stack.depths[at]
        if bounds[MOST_DEPTH] >= 0 and depth >= bounds[MOST_DEPTH]:
            status[WAITING] -= 1
            status[BEGUN] = 0
            continue
        end = expand(tables, scratch, stack.rows, at, successors)
        if tables.symmetric:
            for k in range(end):
                write_canonical_form(tables, scratch, successors.rows, k, keys)
        if status[FULL]:
            return ROOM
        if status[MISSES]:
            return MISSING
        size = status[SIZE] + end
        if size > stack.room or status[WAITING] + end > stack.waiting.shape[0]:
            status[SUCCESSORS] = end
            return STORE
        first = stack.expanded[at] == 0
        if first and open_properties[STEPS]:
            answer = evaluate_steps(
                tables, scratch, stack.rows, at, successors, 0, end, open_properties
            )
            if answer != NOTHING:
                status[AT] = answer
                status[SUCCESSORS] = end
                return STEP
        status[BEGUN] = 0
        status[WAITING] -= 1
        stack.expanded[at] = 1
        if first:
            status[TRANSITIONS] += end
        for k in range(end):
            if first:
                stack.coverage[successors.actions[k]] += 1
            push(stack, successors, keys, k, at, depth + 1, status)
    return PAUSED

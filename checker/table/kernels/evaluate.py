"""Compiled: evaluates properties on states and transitions, by looking up words of result bits.

Results are cached by the properties' inputs, which for most are the views and the history.
"""

from splitbrain.table.encoding.offsets import history_field
from splitbrain.table.encoding.schema import (
    LOCAL_STEPS,
    MEMO_STEP,
    MEMO_WORD,
    PLAIN_STATES,
    PLAIN_STEPS,
    SEES_HISTORY,
    SEES_NEXT_HISTORY,
    SEES_VIEWS,
    SIGHT_AFTER,
    SIGHT_STEP,
    Tables,
    memo_get,
    memo_key,
    spread,
)
from splitbrain.table.kernels.enabled import write_enabled
from splitbrain.table.kernels.fields import field
from splitbrain.table.kernels.groups import groups_word
from splitbrain.table.kernels.local_properties import cached_word, locate, step_word
from splitbrain.table.kernels.records import Expansions, Scratch, Successors
from splitbrain.table.kernels.sights import packed_views, sight, views_of, within_bounds
from splitbrain.table.kernels.worklists import FULL, MISSES
from splitbrain.table.native.kernel import device, inlined, kernel, linked
from splitbrain.table.native.record import Int64_1D, Int64_2D

# Return codes of an evaluation.
(
    NOTHING,  # no property is decided
    MISSING,  # fill in the misses
    ROOM,  # make the buffers larger
    UNSEEN,  # evaluate the properties of the state or step in Python
    DECIDES,  # the state may decide a property
    BREAKS,  # the step may break a property
) = range(6)

# Indices into `open_properties`, the masks of undecided properties: for all states, for quiescent
# states, the subset of those for undisturbed states only, and for transitions.
NOW, RESTING, HEALED, STEPS = range(4)
#: Scanning this many states costs about as much as a round trip to Python.
GAP = 2048


@inlined
def plain_word(tables: Tables, rows: Int64_2D, at: int) -> int:
    """The result bits for rows[at] of properties that read only views and histories, or -1."""
    views = views_of(tables, rows, at)
    if views < 0:
        return views
    history = field(tables, rows, at, history_field(tables.n))
    return memo_get(tables.combinations, memo_key(MEMO_WORD, views, history))


@inlined
def state_word(tables: Tables, scratch: Scratch, rows: Int64_2D, at: int) -> int:
    """The result bits for rows[at] (see `PropertyTables`), or a negative number if unknown."""
    word = 0
    if tables.plain & PLAIN_STATES:
        word = plain_word(tables, rows, at)
    elif tables.known[field(tables, rows, at, tables.n)] == 0:
        word = -1
    if word >= 0 and tables.group_masks.shape[0]:
        word = groups_word(tables, rows, at, word)
    if word >= 0 and tables.local_groups.shape[0]:
        word |= cached_word(tables, scratch, rows, at)
    return word


@inlined
def evaluate_state(
    tables: Tables, scratch: Scratch, rows: Int64_2D, at: int, open_properties: Int64_1D
) -> int:
    """Whether a state decides anything. Overwrites the successors in `scratch`."""
    return evaluate_word(
        tables, scratch, rows, at, state_word(tables, scratch, rows, at), open_properties
    )


@inlined
def evaluate_word(
    tables: Tables, scratch: Scratch, rows: Int64_2D, at: int, word: int, open_properties: Int64_1D
) -> int:
    """`evaluate_state` for a state whose result bits have been looked up."""
    if word < 0:
        return UNSEEN
    status = scratch.status
    world = field(tables, rows, at, tables.n)
    if word & open_properties[NOW]:
        return DECIDES
    word &= open_properties[RESTING]
    if tables.calm[world] == 0:
        word &= ~open_properties[HEALED]
    if word == 0 or tables.paused[world]:
        return NOTHING
    if write_enabled(tables, scratch, rows, at, scratch.successors, 0, 1) > 0:
        status[MISSES] = 0
        return NOTHING
    if status[FULL]:
        return ROOM
    return MISSING if status[MISSES] else DECIDES


@kernel
def evaluate_states(
    tables: Tables,
    scratch: Scratch,
    rows: Int64_2D,
    begin: int,
    end: int,
    open_properties: Int64_1D,
) -> int:
    """Return the first code other than NOTHING in [begin, end). found[0] is its state, or `end`."""
    forget_passed(scratch)
    return evaluate_state_range(tables, scratch, rows, begin, end, open_properties)


@device
def forget_passed(scratch: Scratch) -> None:
    """Empty `Scratch.passed`, which is valid for one set of tables and open properties."""
    for place in range(scratch.passed.shape[0]):
        scratch.passed[place] = -1


@linked
def evaluate_state_range(
    tables: Tables,
    scratch: Scratch,
    rows: Int64_2D,
    begin: int,
    end: int,
    open_properties: Int64_1D,
) -> int:
    """`evaluate_states` without clearing `Scratch.passed`, the cache of views that decide nothing."""
    passed = scratch.passed
    watched = open_properties[NOW] | open_properties[RESTING]
    by_views = tables.view_width and not tables.folds and not tables.group_masks.shape[0]
    by_views = by_views and not tables.local_groups.shape[0]
    for at in range(begin, end):
        views = packed_views(tables, rows, at) if by_views else -1
        place = spread(views) & (passed.shape[0] - 1)
        if views >= 0 and passed[place] == views:
            continue
        word = state_word(tables, scratch, rows, at)
        if word >= 0 and word & watched == 0:
            passed[place] = views
            continue
        answer = evaluate_word(tables, scratch, rows, at, word, open_properties)
        if answer != NOTHING:
            scratch.found[0] = at
            return answer
    scratch.found[0] = end
    return NOTHING


@inlined
def evaluate_steps(
    tables: Tables,
    scratch: Scratch,
    rows: Int64_2D,
    at: int,
    successors: Successors,
    begin: int,
    end: int,
    open_properties: Int64_1D,
) -> int:
    """Evaluate the steps from rows[at] to successors [begin, end). found[1] is the last one tried."""
    scratch.found[1] = begin
    whole = (tables.plain & PLAIN_STEPS) | tables.step_footprint
    before = views_of(tables, rows, at) if whole else 0
    if before < 0:
        return UNSEEN
    local = tables.plain & LOCAL_STEPS
    if local and begin < end and not locate(tables, rows, at, scratch.places, 0):
        return UNSEEN
    seen = 0
    if tables.step_footprint:
        seen = sight(tables, rows, at, before, tables.step_footprint)
        if seen < 0:
            return UNSEEN
    for k in range(begin, end):
        scratch.found[1] = k
        after = views_of(tables, successors.rows, k) if whole else 0
        if after < 0:
            return UNSEEN
        word = 0
        if after != before and tables.plain & PLAIN_STEPS:
            word = memo_get(tables.combinations, memo_key(MEMO_STEP, before, after))
            if word < 0:
                return UNSEEN
        if tables.step_footprint & SEES_NEXT_HISTORY:
            after = sight(tables, successors.rows, k, after, SEES_VIEWS | SEES_HISTORY)
            if after < 0:
                return UNSEEN
        if tables.step_footprint:
            more = memo_get(tables.sights, memo_key(SIGHT_AFTER, seen, after))
            if more >= 0:
                key = memo_key(SIGHT_STEP, more, successors.actions[k])
                more = memo_get(tables.sights, key)
            if more < 0:
                return UNSEEN
            word |= more
        if local:
            word |= step_word(tables, scratch, rows, at, successors.rows, k)
            if word < 0:
                return UNSEEN
        if word & open_properties[STEPS]:
            return BREAKS
    return NOTHING


@kernel
def evaluate_transitions(
    tables: Tables,
    scratch: Scratch,
    rows: Int64_2D,
    expansions: Expansions,
    successors: Successors,
    open_properties: Int64_1D,
) -> int:
    """Evaluate all steps from these states. It stops at state index found[0], successor found[1]."""
    return evaluate_step_range(
        tables, scratch, rows, expansions, successors, 0, expansions.count, open_properties
    )


@linked
def evaluate_step_range(
    tables: Tables,
    scratch: Scratch,
    rows: Int64_2D,
    expansions: Expansions,
    successors: Successors,
    begin: int,
    end: int,
    open_properties: Int64_1D,
) -> int:
    """`evaluate_transitions` for the expanded states at the indices [begin, end)."""
    for done in range(begin, end):
        answer = evaluate_steps(
            tables, scratch, rows, expansions.first + done, successors, expansions.begins[done],
            expansions.ends[done], open_properties,
        )  # fmt: skip
        if answer != NOTHING:
            scratch.found[0] = done
            return answer
    scratch.found[0] = end
    return NOTHING


@kernel
def count_outside(tables: Tables, scratch: Scratch, rows: Int64_2D, begin: int, end: int) -> int:
    """Count out-of-bounds states in [begin, end). found[0] is the first unknown state, or `end`."""
    outside = 0
    for at in range(begin, end):
        within = within_bounds(tables, rows, at)
        if within < 0:
            scratch.found[0] = at
            return outside
        outside += within == 0
    scratch.found[0] = end
    return outside


@kernel
def list_unasked(tables: Tables, rows: Int64_2D, begin: int, end: int, found: Int64_1D) -> int:
    """List states with an unknown `plain_word`, up to a gap of GAP states. Returns their count."""
    count = 0
    last = begin
    for at in range(begin, end):
        if count == found.shape[0] or at - last > GAP:
            return count
        if plain_word(tables, rows, at) < 0:
            found[count] = at
            last = at
            count += 1
    return count

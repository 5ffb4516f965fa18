"""Compiled: the successors of a state, from the events that are enabled in it."""

from splitbrain.table.encoding.offsets import channel_field, history_field
from splitbrain.table.encoding.schema import (
    ASSUMED,
    FOLD,
    MEMO_CHANGE,
    MEMO_FOLD,
    MEMO_PRUNING,
    PRUNING,
    VIEW,
    WORLD,
    Tables,
    channel_key,
    memo_get,
    memo_key,
)
from splitbrain.table.kernels.fields import change_field, field
from splitbrain.table.kernels.joint_events import effects_with_components
from splitbrain.table.kernels.lookups import content_after_push
from splitbrain.table.kernels.records import Scratch, Successors
from splitbrain.table.kernels.sights import are_true
from splitbrain.table.kernels.sleep_sets import set_units
from splitbrain.table.kernels.worklists import EVENTS, FAULT, FULL, record_miss, record_state
from splitbrain.table.native.kernel import device, inlined, linked
from splitbrain.table.native.record import Int64_2D

#: The results of `liveness_of`.
ALL_DEAD, ALL_LIVE, MIXED = range(3)


@device
def next_history(
    tables: Tables, scratch: Scratch, history: int, i: int, local: int, world: int
) -> int:
    """The history after process i moves to this local state and world, or -1 after a miss."""
    n = tables.n
    fields = scratch.fields
    was_down = tables.down[fields[n], i]
    down = tables.down[world, i]
    if local == fields[i] and down == was_down:
        return history
    old = tables.views[was_down, i, fields[i]]
    new = tables.views[down, i, local]
    if old < 0:
        record_miss(scratch, VIEW, was_down, i, fields[i])
    if new < 0:
        record_miss(scratch, VIEW, down, i, local)
    if old < 0 or new < 0:
        return -1
    if old == new:
        return history
    found = memo_get(tables.combinations, memo_key(MEMO_CHANGE, old, new))
    if found >= 0:
        found = memo_get(tables.combinations, memo_key(MEMO_FOLD, history, found))
    if found < 0:
        record_miss(scratch, FOLD, history, old, new)
    return found


@inlined
def live_content(tables: Tables, scratch: Scratch, c: int, local: int, content: int) -> int:
    """The content of a channel without the messages that are dead in a local state; -1 after a miss."""
    live = memo_get(tables.combinations, channel_key(MEMO_PRUNING, tables.n, c, local, content))
    if live < 0:
        record_miss(scratch, PRUNING, c, local, content)
    return live


@inlined
def liveness_of(tables: Tables, scratch: Scratch, c: int, local: int, group: int) -> int:
    """Whether a group of messages is ALL_DEAD, ALL_LIVE or MIXED in a local state; -1 after a miss.

    There are far fewer groups than contents, so this saves most entries for the pruning of contents.
    """
    alone = content_after_push(tables, scratch, c, 0, group)
    live = live_content(tables, scratch, c, local, alone) if alone >= 0 else -1
    if live <= 0:
        return live
    return ALL_LIVE if live == alone else MIXED


@inlined
def prune_channel(
    tables: Tables, scratch: Scratch, out: Int64_2D, k: int, c: int, local: int
) -> int:
    """Remove the dead messages from a channel of out[k]. Returns 1 after a miss.

    Args:
        local: The local state of its receiver.
    """
    content = field(tables, out, k, channel_field(tables.n, c))
    live = live_content(tables, scratch, c, local, content) if content else 0
    if live < 0:
        return 1
    change_field(tables, out, k, channel_field(tables.n, c), live ^ content)
    return 0


@inlined
def prune_inbox(tables: Tables, scratch: Scratch, out: Int64_2D, k: int, i: int, local: int) -> int:
    """`prune_channel` for all channels to process i, if its local state has changed."""
    missing = 0
    if local != scratch.fields[i]:
        for c in range(i * tables.n, (i + 1) * tables.n):
            missing += prune_channel(tables, scratch, out, k, c, local)
    return missing


@inlined
def prune_sends(
    tables: Tables, scratch: Scratch, out: Int64_2D, k: int, begin: int, end: int
) -> int:
    """Prune the channels of out[k] that the sends in lists[begin:end] concern. Returns the misses."""
    lists = tables.lists
    missing = 0
    for s in range(begin, end, 2):
        c = lists[s]
        if c < 0:
            missing += prune_inbox(tables, scratch, out, k, -1 - c, lists[s + 1])
        else:
            local = field(tables, out, k, tables.target[c])
            missing += prune_channel(tables, scratch, out, k, c, local)
    return missing


@linked
def is_assumed(tables: Tables, scratch: Scratch, rows: Int64_2D, at: int) -> int:
    """Whether the model's assumptions are true in rows[at]. Returns 0 after a miss."""
    is_true = are_true(tables, rows, at, tables.assumptions, tables.bounds.shape[0])
    if is_true < 0:
        record_state(tables, scratch, ASSUMED, rows, at)
    return is_true > 0


@linked
def write_successors(
    tables: Tables,
    scratch: Scratch,
    rows: Int64_2D,
    at: int,
    successors: Successors,
    k: int,
    loops: int = 0,
    needs_one: int = 0,
) -> int:
    """Write a successor for each effect in `Scratch.events` from index k, and clear that list.
    Self-loops are written only if `loops` is set. With `needs_one`, it ends after the first event that
    has a successor. Returns the next index.

    It stays in one piece: its parts share many variables, and a kernel can return only one integer.
    """
    n = tables.n
    words = tables.words
    lists = tables.lists
    fields = scratch.fields
    out = successors.rows
    events = scratch.events
    world = fields[n]
    begun = k
    for number in range(scratch.status[EVENTS]):
        if needs_one and k > begun:
            break
        effects = events[number, 0]
        i = events[number, 1]
        w = events[number, 2]
        c = events[number, 3]
        q = events[number, 4]
        if tables.known[w] == 0:
            record_miss(scratch, WORLD, w)
            continue
        if tables.shared:
            effects = effects_with_components(tables, scratch, effects, i, w)
            if effects <= 0:
                continue
        here = effects + 2
        for _ in range(lists[effects]):
            local = lists[here]
            sends = lists[here + 1]
            here += 2 + 2 * sends
            if k >= out.shape[0]:
                scratch.status[FULL] = 1
                break
            for x in range(words):
                out[k, x] = rows[at, x]
            complete = True
            history = fields[history_field(n)]
            if local >= 0:
                change_field(tables, out, k, i, local ^ fields[i])
                if tables.folds:
                    history = next_history(tables, scratch, history, i, local, w)
            if c >= 0:
                change_field(tables, out, k, channel_field(n, c), q ^ fields[channel_field(n, c)])
            if w != world:
                change_field(tables, out, k, n, w ^ world)
                # Discard messages to processes that are permanently down.
                for x in range(tables.channels):
                    to = tables.used[x]
                    content = q if to == c else fields[channel_field(n, to)]
                    if content and tables.dead[w, tables.target[to]]:
                        change_field(tables, out, k, channel_field(n, to), content)
            graves = tables.graves[w]
            # The changes to other processes come last, and decide which of the messages are dead.
            needs_pruning = sends > 0 and lists[here - 2] < 0
            for s in range(here - 2 * sends, here, 2):
                to = lists[s]
                group = lists[s + 1]
                if to < 0:
                    # This entry is another process's new local state, not a message.
                    j = -1 - to
                    change_field(tables, out, k, j, group ^ fields[j])
                    if tables.folds and history >= 0:
                        history = next_history(tables, scratch, history, j, group, w)
                    continue
                if graves and tables.dead[w, tables.target[to]]:
                    continue
                if tables.prunes and not needs_pruning:
                    receiver = field(tables, out, k, tables.target[to])
                    liveness = liveness_of(tables, scratch, to, receiver, group)
                    needs_pruning = liveness == MIXED
                    if liveness <= ALL_DEAD:
                        complete = complete and liveness == ALL_DEAD
                        continue
                content = q if to == c else fields[channel_field(n, to)]
                new = content_after_push(tables, scratch, to, content, group)
                if new < 0:
                    complete = False
                elif new != content:
                    change_field(tables, out, k, channel_field(n, to), new ^ content)
            if tables.folds:
                if history < 0:
                    complete = False
                else:
                    change_field(
                        tables, out, k, history_field(n), history ^ fields[history_field(n)]
                    )
            if complete and tables.prunes:
                # The predecessor has no dead message, so only changed channels and receivers count.
                missing = prune_inbox(tables, scratch, out, k, i, local) if local >= 0 else 0
                if needs_pruning:
                    missing += prune_sends(tables, scratch, out, k, here - 2 * sends, here)
                complete = missing == 0
            if complete and tables.assumptions.shape[0] and events[number, 5] == FAULT:
                complete = is_assumed(tables, scratch, rows, at) != 0
                complete = complete and is_assumed(tables, scratch, out, k) != 0
            if complete:
                for x in range(words):
                    if loops or out[k, x] != rows[at, x]:
                        successors.actions[k] = lists[effects + 1]
                        set_units(successors, k, 0, 0)
                        k += 1
                        break
    scratch.status[EVENTS] = 0
    return k

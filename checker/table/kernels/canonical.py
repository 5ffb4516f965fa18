"""Compiled: the canonical form of a state, for symmetry reduction.

The algorithm is that of splitbrain.search.reductions.orbits. The state is unpacked into
`Scratch.fields` and renamed in place, by exchanging two processes at a time. Numbers and signatures
never change once assigned, so the least image is the same whenever it is computed.
"""

from splitbrain.table.encoding.offsets import channel_field, history_field, visible_fields
from splitbrain.table.encoding.schema import (
    CONTENT_IMAGE,
    HISTORY_EXCHANGE,
    HISTORY_SIGNATURE,
    LOCAL_IMAGE,
    MEMO_EXCHANGE,
    WORLD_IMAGE,
    Tables,
    memo_get,
    memo_key,
)
from splitbrain.table.kernels.epochs import lower_epochs
from splitbrain.table.kernels.fields import unpack, used_field
from splitbrain.table.kernels.records import OCCUPIED, Scratch
from splitbrain.table.kernels.worklists import record_miss
from splitbrain.table.native.kernel import device, inlined, kernel, linked
from splitbrain.table.native.record import Int64_1D, Int64_2D

#: Columns of `Scratch.ranks`: the signature of a member, and a label that it shares with its twins.
SIGNATURE = 0
TWIN = 1


@inlined
def add_signatures(tables: Tables, scratch: Scratch, at: int, kind: int, a: int, b: int = 0) -> int:
    """Add the signatures that begin at lists[at]. Returns 1 and records a miss if they are unknown."""
    if at < 0:
        record_miss(scratch, kind, a, b)
        return 1
    for p in range(tables.members.shape[0]):
        scratch.ranks[p, SIGNATURE] += tables.lists[at + p]
    return 0


@inlined
def sign(tables: Tables, scratch: Scratch) -> bool:
    """Compute the signature of each member. Returns whether all images are known."""
    n = tables.n
    fields = scratch.fields
    for p in range(tables.members.shape[0]):
        scratch.ranks[p, SIGNATURE] = 0
    world = fields[n]
    history = fields[history_field(n)]
    missing = add_signatures(tables, scratch, tables.world_images[world], WORLD_IMAGE, world)
    missing += add_signatures(
        tables, scratch, tables.history_images[history], HISTORY_SIGNATURE, history
    )
    for i in range(n):
        at = tables.local_images[i, fields[i]]
        missing += add_signatures(tables, scratch, at, LOCAL_IMAGE, i, fields[i])
    for x in range(tables.channels):
        c = tables.used[x]
        content = fields[channel_field(n, c)]
        if content:
            at = tables.content_images[c, content]
            missing += add_signatures(tables, scratch, at, CONTENT_IMAGE, c, content)
    return missing == 0


@inlined
def swap_fields(fields: Int64_1D, f: int, g: int) -> None:
    fields[f], fields[g] = fields[g], fields[f]


@device
def exchange(tables: Tables, scratch: Scratch, p: int, q: int) -> None:
    """Exchange the names of two members throughout the state. After a miss its history is -1."""
    n = tables.n
    lists = tables.lists
    fields = scratch.fields
    ranks = scratch.ranks
    a = tables.members[p]
    b = tables.members[q]
    swap = tables.swaps[p, q]
    first = visible_fields(n)
    for i in range(n):
        fields[i] = lists[tables.local_images[i, fields[i]] + swap]
    fields[n] = lists[tables.world_images[fields[n]] + swap]
    history = fields[history_field(n)]
    if tables.folds and history >= 0:
        fields[history_field(n)] = memo_get(
            tables.combinations, memo_key(MEMO_EXCHANGE, history, swap)
        )
        if fields[history_field(n)] < 0:
            record_miss(scratch, HISTORY_EXCHANGE, history, swap)
    for x in range(tables.channels):
        c = tables.used[x]
        fields[first + c] = lists[tables.content_images[c, fields[first + c]] + swap]
    swap_fields(fields, a, b)
    for j in range(n):
        swap_fields(fields, first + a * n + j, first + b * n + j)
    for i in range(n):
        swap_fields(fields, first + i * n + a, first + i * n + b)
    for column in range(2):
        ranks[p, column], ranks[q, column] = ranks[q, column], ranks[p, column]


@device
def sort_members(tables: Tables, scratch: Scratch, begin: int, end: int, column: int) -> None:
    """Sort the members [begin, end) by a column of their ranks, within each group."""
    for p in range(begin, end):
        least = p
        for q in range(p + 1, min(end, tables.group_ends[p])):
            if scratch.ranks[q, column] < scratch.ranks[least, column]:
                least = q
        if least != p:
            exchange(tables, scratch, p, least)


@device
def tie_end(tables: Tables, ranks: Int64_2D, p: int) -> int:
    """The first member after p with another signature or group."""
    end = p + 1
    while end < tables.group_ends[p] and ranks[end, SIGNATURE] == ranks[p, SIGNATURE]:
        end += 1
    return end


@device
def compare_to_best(tables: Tables, fields: Int64_1D) -> int:
    """Negative, zero or positive, as the state is less than, equal to or above the remembered one."""
    best = fields.shape[0] // 2
    for x in range(visible_fields(tables.n) + tables.channels):
        difference = fields[used_field(tables, x)] - fields[best + x]
        if difference:
            return difference
    return 0


@device
def remember(tables: Tables, fields: Int64_1D) -> None:
    """Copy the fields in use to the second half of the array."""
    for x in range(visible_fields(tables.n) + tables.channels):
        fields[fields.shape[0] // 2 + x] = fields[used_field(tables, x)]


@inlined
def label_twins(tables: Tables, scratch: Scratch) -> bool:
    """Label the twins of the remembered state. Returns whether some tie is not between twins."""
    ranks = scratch.ranks
    ambiguous = False
    for p in range(tables.members.shape[0]):
        ranks[p, TWIN] = p
    for p in range(tables.members.shape[0]):
        if ranks[p, TWIN] != p:
            continue
        for q in range(p + 1, tie_end(tables, ranks, p)):
            if ranks[q, TWIN] == q:
                exchange(tables, scratch, p, q)
                if compare_to_best(tables, scratch.fields) == 0:
                    ranks[p, TWIN] = p
                else:
                    exchange(tables, scratch, p, q)
                    ambiguous = True
    return ambiguous


@device
def next_arrangement(tables: Tables, scratch: Scratch) -> bool:
    """Advance the labels of the first tie to their next lexicographic order, with a carry into the
    following tie. Returns False after the last arrangement."""
    ranks = scratch.ranks
    begin = 0
    while begin < tables.members.shape[0]:
        end = tie_end(tables, ranks, begin)
        p = end - 2
        while p >= begin and ranks[p, TWIN] >= ranks[p + 1, TWIN]:
            p -= 1
        if p >= begin:
            q = end - 1
            while ranks[q, TWIN] <= ranks[p, TWIN]:
                q -= 1
            exchange(tables, scratch, p, q)
        sort_members(tables, scratch, p + 1, end, TWIN)
        if p >= begin:
            return True
        begin = end
    return False


@linked
def write_canonical_form(
    tables: Tables, scratch: Scratch, rows: Int64_2D, at: int, keys: Int64_2D
) -> bool:
    """Write the canonical form of rows[at] to keys[at]. Returns False after a miss."""
    fields = scratch.fields
    members = tables.members.shape[0]
    unpack(tables, rows, at, fields)
    if tables.spread >= 0 and not lower_epochs(tables, scratch):
        return False
    if not sign(tables, scratch):
        return False
    sort_members(tables, scratch, 0, members, SIGNATURE)
    remember(tables, fields)
    more = label_twins(tables, scratch)
    if more:
        # A label lies within its tie, so this keeps the signatures sorted.
        sort_members(tables, scratch, 0, members, TWIN)
    while more:
        if compare_to_best(tables, fields) < 0:
            remember(tables, fields)
        more = next_arrangement(tables, scratch)
    if fields[history_field(tables.n)] < 0:
        return False
    for x in range(tables.words):
        keys[at, x] = 0
    for x in range(visible_fields(tables.n) + tables.channels):
        f = used_field(tables, x)
        keys[at, tables.word[f]] |= fields[fields.shape[0] // 2 + x] << tables.shift[f]
    return True


@inlined
def cache_get(recent: Int64_2D, at: int, rows: Int64_2D, k: int, keys: Int64_2D) -> bool:
    """Copy the canonical form of rows[k] from recent[at] to keys[k]. Returns whether it was cached."""
    words = rows.shape[1]
    same = recent[at, 0] == (rows[k, 0] | OCCUPIED)
    for x in range(1, words):
        same &= recent[at, x] == rows[k, x]
    if same:
        for x in range(words):
            keys[k, x] = recent[at, words + x]
    return same


@inlined
def cache_put(recent: Int64_2D, at: int, rows: Int64_2D, k: int, keys: Int64_2D) -> None:
    """Store a row and its canonical form in recent[at]."""
    words = rows.shape[1]
    for x in range(words):
        recent[at, x] = rows[k, x]
        recent[at, words + x] = keys[k, x]
    recent[at, 0] |= OCCUPIED


@kernel
def write_canonical_forms(
    tables: Tables, scratch: Scratch, rows: Int64_2D, count: int, keys: Int64_2D
) -> None:
    """Write the canonical forms of the first `count` rows, recording any misses."""
    for at in range(count):
        write_canonical_form(tables, scratch, rows, at, keys)

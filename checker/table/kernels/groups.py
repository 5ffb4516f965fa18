"""Compiled: caches the results of property groups that read messages or the world.

These read most of a state, so the key is the masked row itself rather than an interned number.
"""

from splitbrain.table.encoding.schema import Tables, scrambled
from splitbrain.table.kernels.records import OCCUPIED, UNMARKED
from splitbrain.table.native.kernel import device, kernel
from splitbrain.table.native.record import Int64_2D


@device
def place_of(tables: Tables, rows: Int64_2D, at: int, group: int) -> int:
    """The slot in `Tables.said` for a group's result on rows[at], which may be free."""
    said = tables.said
    masks = tables.group_masks
    words = rows.shape[1]
    code = group
    for x in range(words):
        code = scrambled(code * -0x61C8864680B583EB ^ (rows[at, x] & masks[group, x]))
    last = said.shape[0] - 1
    place = code & last
    while said[place, 0] != 0:
        same = said[place, words] == group
        same &= said[place, 0] == ((rows[at, 0] & masks[group, 0]) | OCCUPIED)
        for x in range(1, words):
            same &= said[place, x] == rows[at, x] & masks[group, x]
        if same:
            return place
        place = (place + 1) & last
    return place


@device
def groups_word(tables: Tables, rows: Int64_2D, at: int, word: int) -> int:
    """OR the results of all groups for rows[at] into `word`. Returns -1 if one is unknown."""
    words = rows.shape[1]
    for group in range(tables.group_masks.shape[0]):
        place = place_of(tables, rows, at, group)
        if tables.said[place, 0] == 0:
            return -1
        more = tables.said[place, words + 1]
        if more < 0:
            return -1
        word |= more
    return word


@kernel
def list_unsaid(
    tables: Tables, rows: Int64_2D, begin: int, end: int, group: int, call: int, found: Int64_2D
) -> int:
    """List (slot, state, fields) for each distinct unevaluated input of a group in [begin, end), and
    return the count. `call` must be unique, and the map and `found` must be large enough."""
    said = tables.said
    words = rows.shape[1]
    count = 0
    for at in range(begin, end):
        place = place_of(tables, rows, at, group)
        if said[place, 0] == 0:
            said[place, 0] = (rows[at, 0] & tables.group_masks[group, 0]) | OCCUPIED
            for x in range(1, words):
                said[place, x] = rows[at, x] & tables.group_masks[group, x]
            said[place, words] = group
        elif said[place, words + 1] >= 0 or said[place, words + 1] == -call:
            continue
        said[place, words + 1] = -call
        found[count, 0] = place
        found[count, 1] = at
        for f in range(found.shape[1] - 2):
            found[count, 2 + f] = (rows[at, tables.word[f]] >> tables.shift[f]) & tables.mask[f]
        count += 1
    return count


@kernel
def copy_results(said: Int64_2D, repacked: Int64_2D) -> None:
    """Complete the entries of `repacked`, which has the keys of `said` in another layout."""
    old_words = said.shape[1] - 2
    new_words = repacked.shape[1] - 2
    for at in range(said.shape[0]):
        if said[at, 0] != 0:
            repacked[at, 0] |= OCCUPIED
            repacked[at, new_words] = said[at, old_words]
            repacked[at, new_words + 1] = said[at, old_words + 1]


@kernel
def move_said(said: Int64_2D, larger: Int64_2D) -> None:
    """Insert the entries of `said` into a map that has room for them, and none of their keys."""
    words = said.shape[1] - 2
    last = larger.shape[0] - 1
    for at in range(said.shape[0]):
        if said[at, 0] != 0:
            code = said[at, words]
            for x in range(words):
                value = said[at, x] if x > 0 else said[at, 0] & UNMARKED
                code = scrambled(code * -0x61C8864680B583EB ^ value)
            place = code & last
            while larger[place, 0] != 0:
                place = (place + 1) & last
            for x in range(words + 2):
                larger[place, x] = said[at, x]

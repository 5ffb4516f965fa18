"""Compiled: quantifies properties with declared locality over the processes of a state.

A group holds the properties with the same form, fields and histories. Views that agree on these fields
share a class. A trie leads from the group's histories, through one class per argument, to the word of
result bits; the word of a state is the union over all processes or pairs. Column 0 of
`Tables.classes` identifies the whole row: views that agree there are equivalent for every group.

A negative result reports a miss: `UNCLASSIFIED`, or the negated key of the missing edge of the trie.
"""

from splitbrain.table.encoding.offsets import history_field
from splitbrain.table.encoding.schema import HALF, Tables, memo_get, spread
from splitbrain.table.kernels.fields import field
from splitbrain.table.kernels.records import Scratch
from splitbrain.table.native.kernel import device, inlined, kernel, linked
from splitbrain.table.native.record import Int64_1D, Int64_2D

#: Forms of groups. The last is a CLUSTER_STEP that can also see which views have changed.
PROCESS, PAIR, CLUSTER, PROCESS_STEP, CLUSTER_STEP, CLUSTER_CHANGE = range(6)
#: In a CLUSTER_CHANGE, the class after the step of a view that is the same as before.
UNCHANGED = 0
#: Columns of `Tables.local_groups`.
FORM, COLUMN, OPEN = range(3)
#: The world, the history or the class of some view is not known yet.
UNCLASSIFIED = -1


@inlined
def class_row(tables: Tables, rows: Int64_2D, at: int, i: int) -> int:
    """The row of `Tables.classes` for process i in rows[at]."""
    down = tables.down[field(tables, rows, at, tables.n), i]
    return (field(tables, rows, at, i) * tables.n + i) * 2 + down


@inlined
def locate(tables: Tables, rows: Int64_2D, at: int, places: Int64_1D, begin: int) -> bool:
    """Write each process's row of `Tables.classes` to places[begin:]. Returns whether all is known."""
    history = field(tables, rows, at, history_field(tables.n))
    if tables.known[field(tables, rows, at, tables.n)] == 0:
        return False
    if history >= tables.roots.shape[0] or tables.roots[history, 0] == 0:
        return False
    for i in range(tables.n):
        row = class_row(tables, rows, at, i)
        if row >= tables.classes.shape[0] or tables.classes[row, 0] == 0:
            return False
        places[begin + i] = row
    return True


@inlined
def follow(tables: Tables, node: int, view_class: int) -> int:
    """Follow an edge of the trie; a miss is passed on."""
    if node < 0:
        return node
    key = (node << HALF) | view_class
    found = memo_get(tables.trie, key)
    return -key if found < 0 else found


@inlined
def group_word(tables: Tables, places: Int64_1D, form: int, column: int, root: int) -> int:
    """The word of one group.

    Args:
        places: See `locate`; for a step, of both states.
    """
    n = tables.n
    classes = tables.classes
    word = 0
    if form == CLUSTER or form >= CLUSTER_STEP:
        view_count = n if form == CLUSTER else 2 * n
        for i in range(view_count):
            view_class = classes[places[i], column]
            is_compared = form == CLUSTER_CHANGE and i >= n
            if is_compared and classes[places[i], 0] == classes[places[i - n], 0]:
                view_class = UNCHANGED
            root = follow(tables, root, view_class)
        return root
    for i in range(n):
        own = classes[places[i], column]
        if form == PAIR:
            node = follow(tables, root, own)
            for j in range(i + 1, n):
                found = follow(tables, node, classes[places[j], column])
                if found < 0:
                    return found
                word |= found
        elif form == PROCESS or classes[places[i], 0] != classes[places[n + i], 0]:
            found = follow(tables, root, own)
            if form == PROCESS_STEP:
                found = follow(tables, found, classes[places[n + i], column])
            if found < 0:
                return found
            word |= found
    return word


@linked
def located_word(tables: Tables, places: Int64_1D, history: int, step: int) -> int:
    """The union of the words of all open groups of states, or of steps."""
    groups = tables.local_groups
    word = 0
    for group in range(groups.shape[0]):
        form = groups[group, FORM]
        if groups[group, OPEN] and (form >= PROCESS_STEP) == step:
            root = tables.roots[history, group]
            found = group_word(tables, places, form, groups[group, COLUMN], root)
            if found < 0:
                return found
            word |= found
    return word


@device
def local_word(tables: Tables, places: Int64_1D, rows: Int64_2D, at: int) -> int:
    """The word of the state rows[at].

    Args:
        places: (2 * n,), scratch.
    """
    if not locate(tables, rows, at, places, 0):
        return UNCLASSIFIED
    return located_word(tables, places, field(tables, rows, at, history_field(tables.n)), 0)


@inlined
def class_of(tables: Tables, rows: Int64_2D, at: int, i: int) -> int:
    """Column 0 of `Tables.classes` for process i in rows[at]; 0 if it is not known."""
    row = class_row(tables, rows, at, i)
    return tables.classes[row, 0] if row < tables.classes.shape[0] else 0


@inlined
def cached_word(tables: Tables, scratch: Scratch, rows: Int64_2D, at: int) -> int:
    """`local_word` behind a direct-mapped cache: neighbouring states mostly have the same classes.

    A line holds the classes packed into two words, the history and the result.
    """
    n = tables.n
    cache = scratch.words
    width = tables.class_width
    first = 0
    second = 0
    bits = tables.known[field(tables, rows, at, n)] - 1
    for i in range(n):
        view_class = class_of(tables, rows, at, i) - 1
        first, second = second, (first << width) | view_class
        bits |= view_class
    if bits >> width:
        return local_word(tables, scratch.places, rows, at)
    # A history is stored plus one, so that an empty line matches nothing.
    history = field(tables, rows, at, history_field(n)) + 1
    line = spread(spread(first + history) + second) & (cache.shape[0] - 1)
    if (cache[line, 0] ^ first) | (cache[line, 1] ^ second) | (cache[line, 2] ^ history) == 0:
        return cache[line, 3]
    word = local_word(tables, scratch.places, rows, at)
    if word >= 0:
        cache[line, 0] = first
        cache[line, 1] = second
        cache[line, 2] = history
        cache[line, 3] = word
    return word


@inlined
def located_step_word(tables: Tables, places: Int64_1D, history: int) -> int:
    """The word of a step whose states are both located; 0 if it changes no class."""
    n = tables.n
    changed = 0
    for i in range(n):
        changed |= tables.classes[places[i], 0] ^ tables.classes[places[n + i], 0]
    return located_word(tables, places, history, 1) if changed else 0


@inlined
def step_word(
    tables: Tables, scratch: Scratch, rows: Int64_2D, at: int, others: Int64_2D, k: int
) -> int:
    """The word of the step to others[k] from rows[at], which is located in `Scratch.places`.

    `Scratch.steps` is a direct-mapped set of the changes of one process that break nothing.
    """
    n = tables.n
    places = scratch.places
    cache = scratch.steps
    changed = 0
    process = 0
    for f in range(n + 1):
        differs = field(tables, rows, at, f) != field(tables, others, k, f)
        changed += differs
        process |= f * differs
    history = field(tables, rows, at, history_field(n))
    change = 0
    line = 0
    if changed <= 1 and process < n:
        old = tables.classes[places[process], 0]
        new = class_of(tables, others, k, process)
        change = old << 32 | new
        line = spread(change + (history << 16)) & (cache.shape[0] - 1)
        if (old == new) | ((cache[line, 0] == change) & (cache[line, 1] == history)):
            return 0
    if not locate(tables, others, k, places, n):
        return UNCLASSIFIED
    word = located_step_word(tables, places, history)
    if word == 0 and change and not has_cluster_steps(tables):
        cache[line, 0] = change
        cache[line, 1] = history
    return word


@inlined
def has_cluster_steps(tables: Tables) -> int:
    """Whether a step property also reads the processes that a step leaves unchanged."""
    found = 0
    for group in range(tables.local_groups.shape[0]):
        found |= tables.local_groups[group, FORM] >= CLUSTER_STEP
    return found


@kernel
def local_step_word(
    tables: Tables, places: Int64_1D, rows: Int64_2D, at: int, others: Int64_2D, k: int
) -> int:
    """The word of the step from rows[at] to others[k]."""
    if not (locate(tables, rows, at, places, 0) and locate(tables, others, k, places, tables.n)):
        return UNCLASSIFIED
    return located_step_word(tables, places, field(tables, rows, at, history_field(tables.n)))


@kernel
def find_local_miss(
    tables: Tables, places: Int64_1D, rows: Int64_2D, cursor: Int64_1D, end: int
) -> int:
    """Advance cursor[0] to the first state before `end` with a miss. Returns the miss, or 0."""
    while cursor[0] < end:
        word = local_word(tables, places, rows, cursor[0])
        if word < 0:
            return word
        cursor[0] += 1
    return 0

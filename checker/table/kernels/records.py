"""Records that several kernels take."""

from splitbrain.table.native.record import Int32_1D, Int64_1D, Int64_2D, Record

#: Set in the first word of a row in a cache, to tell it from a free slot. Rows never use this bit.
OCCUPIED = -(2**63)
UNMARKED = 2**63 - 1


class Successors(Record):
    """A buffer of successors, in which those of one state are contiguous."""

    rows: Int64_2D
    actions: Int32_1D  # the action that leads to each
    #: (rows, 2): the sleeping and idle units of each successor; empty without sleep sets
    units: Int64_2D


class Keys(Record):
    """Keys for the visited set: rows or, with symmetry, their canonical forms."""

    rows: Int64_2D
    hashes: Int64_1D


class Expansions(Record):
    """State first + x has the successors [begins[x], ends[x]). A negative end means not expanded."""

    first: int
    count: int
    begins: Int64_1D
    ends: Int64_1D


class Scratch(Record):
    """One worker's scratch buffers."""

    #: The unpacked fields of a row, then an equally large area for replies or the least image so far.
    fields: Int64_1D
    ranks: Int64_2D  #: (p, 2): see splitbrain.table.kernels.canonical
    #: (slots, 2 * words): recent rows and their canonical forms, see `cache_get`
    recent: Int64_2D
    places: Int64_1D  #: (2 * n or more,): see splitbrain.table.kernels.local_properties
    words: Int64_2D  #: (a power of two, 4): see `cached_word` there
    steps: Int64_2D  #: (a power of two, 2): see `step_word` there
    polls: Int64_2D  #: (n or more, 3): see splitbrain.table.kernels.polls.queue_polls
    passed: Int64_1D  #: (a power of two,): views that decide nothing, see `evaluate_states`
    misses: Int64_2D  #: (most, 5 or more): see splitbrain.table.kernels.worklists
    events: Int64_2D  #: (most, 6)
    units: Int64_1D  #: (3,): see splitbrain.table.kernels.local_steps
    #: How many steps sleep in the state that was expanded last, then the names of their actions.
    slept: Int32_1D
    status: Int64_1D  # (3 or more,): MISSES, FULL, EVENTS, then the search's own counters
    successors: Successors  # of one state, for the quiescence test
    found: Int64_1D  # (2,): the state and successor that a return code refers to


class Shard(Record):
    """The slots [low, high) of a visited set, which one worker owns."""

    slots: Int32_1D  #: see splitbrain.table.kernels.visited_set
    tag_mask: int
    keys: Int64_2D  #: the key of each state, by its number
    low: int
    high: int

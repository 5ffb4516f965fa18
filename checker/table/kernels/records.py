"""Records that several kernels take."""

from splitbrain.table.native.record import Int32_1D, Int64_1D, Int64_2D, Record


class Successors(Record):
    """Successors of some states. Of one state they stand side by side."""

    rows: Int64_2D
    actions: Int32_1D  #: the numbers of the names of the actions that lead there
    #: (places, 2): of each, the units that sleep and those known to be idle; no places where nothing
    #: ever sleeps. See splitbrain.table.kernels.sleep_sets.
    units: Int64_2D


class Keys(Record):
    """What the visited set has of states: their rows or, with symmetry, their canonical forms."""

    rows: Int64_2D
    hashes: Int64_1D


class Expansions(Record):
    """States first, first + 1, ... and where their successors stand.

    Of the state first + x these are the places [begins[x], ends[x]); an end below 0 says that it is yet
    to be expanded.
    """

    first: int
    count: int
    begins: Int64_1D
    ends: Int64_1D


class Scratch(Record):
    """What one worker writes to while it looks at a state."""

    #: The fields of a row (see splitbrain.table.encoding.packing), then as many places for answers, or
    #: for the least image so far.
    fields: Int64_1D
    ranks: Int64_2D  #: (p, 2): see splitbrain.table.kernels.canonical
    #: (places, 2 * words): rows met lately and their canonical forms, see `cache_get`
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
    status: Int64_1D  #: (3,) or more: counters of these two; a search may have more of them
    successors: Successors  #: of one state, for the look whether it is at rest
    found: Int64_1D  #: (2,): which state or successor an answer is about


class Shard(Record):
    """The places [low, high) of a visited set, which one worker owns."""

    slots: Int64_2D
    numbers: Int32_1D
    low: int
    high: int

"""Properties that a specification quantifies over processes: one property for each."""


def named(goal, *indices):
    """The function, with the indices appended to its name so that each property has its own."""
    goal.__name__ = "_".join(map(str, (goal.__name__, *indices)))
    return goal

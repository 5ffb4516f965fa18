"""The work of a search, counted so that it is the same for every engine and on every machine.

The unit is about three states of the table engine whose table entries are known.
"""

from collections.abc import Callable

#: The states of a breadth-first search in one unit.
STATES_PER_UNIT = 3
#: The least cost of filling the entries of a local state or history.
PART_COST = 64
#: The cost of beginning a walk, of a step in it, and of a local state that no earlier walk has met.
WALK_COST = 120
STEP_COST = 14
NEW_STATE_COST = 24
#: The cost of a uniformly random walk, which the table engine takes, and of a state that it adds.
RANDOM_WALK_COST = 4
RANDOM_STATE_COST = 8
#: Counting the parts reads all states, so it is repeated only after they have grown by this factor.
RECOUNT_GROWTH = 1.25


def work_of_walks(walks: int, steps: int, local_states: int) -> int:
    """The work of a hunt."""
    return WALK_COST * walks + STEP_COST * steps + NEW_STATE_COST * local_states


def work_of_random_walks(walks: int, states: int) -> int:
    """The work of `--search random`."""
    return RANDOM_WALK_COST * walks + RANDOM_STATE_COST * states


class LevelMeter:
    """Counts the work of one breadth-first search after each of its levels."""

    def __init__(self, state_cost: int) -> None:
        """state_cost: that of one of its states, in states of the table engine."""
        self._state_cost = state_cost
        self._parts = 0
        self._counted_states = 0

    def work(self, states: int, count_parts: Callable[[int], int] | None) -> int:
        """The work so far.

        Args:
            count_parts: See `Counts`.
        """
        if count_parts and states >= RECOUNT_GROWTH * self._counted_states:
            self._parts = count_parts(states)
            self._counted_states = states
        return self._state_cost * states // STATES_PER_UNIT + PART_COST * self._parts

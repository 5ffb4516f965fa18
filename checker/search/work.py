"""The work of a search, counted so that it is the same for every engine and on every machine.

The unit is about three states of the table engine whose table entries are known.
"""

from collections.abc import Callable

#: The states of a breadth-first search in one unit.
STATES_PER_UNIT = 3
#: The least cost of filling the entries of a local state or history.
PART_COST = 64
#: The cost of beginning a walk, of a step in it, and of a local state that no earlier walk has met.
WALK_COST = 60
STEP_COST = 7
NEW_STATE_COST = 48
#: The cost of an event that is tried without taking a step.
ATTEMPT_COST = 1
#: The attempts for a state whose steps a test of progress computes, with and without their limits.
ATTEMPTS_PER_EXPANSION = 40
#: The cost of an episode, and that of a step which is new in its round and so may call the model.
EPISODE_COST = 1
NEW_STEP_COST = 3
#: The steps of episodes in one unit.
STEPS_PER_UNIT = 3
#: Counting the parts reads all states, so it is repeated only after they have grown by this factor.
RECOUNT_GROWTH = 1.25


def work_of_walks(walks: int, steps: int, local_states: int, attempts: int) -> int:
    """The work of a hunt."""
    walking = WALK_COST * walks + STEP_COST * steps + NEW_STATE_COST * local_states
    return walking + ATTEMPT_COST * attempts


def work_of_episodes(episodes: int, steps: int, distinct_steps: int) -> int:
    """The work of a round of episodes."""
    return EPISODE_COST * episodes + steps // STEPS_PER_UNIT + NEW_STEP_COST * distinct_steps


class LevelMeter:
    """Counts the work of one breadth-first search after each of its levels."""

    def __init__(self, state_cost: int) -> None:
        """state_cost: that of one of its states, in states of the table engine."""
        self._state_cost = state_cost
        self.parts = 0
        self._counted_states = 0

    def work(self, states: int, count_parts: Callable[[int], int] | None) -> int:
        """The work so far.

        Args:
            count_parts: See `Counts`.
        """
        if count_parts and states >= RECOUNT_GROWTH * self._counted_states:
            self.parts = count_parts(states)
            self._counted_states = states
        return self._state_cost * states // STATES_PER_UNIT + PART_COST * self.parts

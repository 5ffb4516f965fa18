"""Chooses the scopes with several steps."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import combinations_with_replacement
from math import prod, sqrt
from random import Random

from splitbrain.deep.space import Scope, Space
from splitbrain.deep.steps import Step, combined
from splitbrain.deep.trials import SETUP_WORK, Outcome

# A value that is repeated in a tuple below is drawn more often.
#: The kinds of faults in one hunt, and how often each may occur.
FAULT_KINDS = (1, 1, 2, 2, 3)
FAULT_COUNTS = (1, 2, 2, 3)
#: By how much a bound or the number of requests rises.
RISES = (0, 1, 1, 2)
#: The probability of another number of nodes.
RESIZE_PROBABILITY = 0.35
#: The probability of another value for a bound that is no number, or that is 0. Such a bound often
#: turns a feature on, or limits something that was unlimited.
SWITCH_PROBABILITY = 0.4
#: The probability that the faults of the base scope stay.
KEEP_PROBABILITY = 0.5
#: The wide scopes have each fault of at least this weight this often.
WIDE_WEIGHT = 3
WIDE_FAULT_COUNT = 2
MAX_WIDE_SCOPES = 3


def pairs(space: Space, alone: Mapping[Step, Outcome]) -> Iterator[tuple[int, Scope]]:
    """The scopes of two steps, each with the work that it will probably need, the cheapest first.

    alone: the complete search of each step.
    """
    rising = [step for step in alone if step.parameters and _rises(space, step)]
    others = [step for step in alone if step not in rising]
    groups = [
        [first, second]
        for first, second in combinations_with_replacement(others, 2)
        # Without a fault or a request, most bounds are never reached.
        if _can_combine(first, second) and (first.rules or second.rules)
    ]
    if rising:
        # A higher bound only adds runs, and costs nothing unless it is reached. So all rise at once.
        groups += [[step, *rising] for step in others]
    fewest = max(min((outcome.states for outcome in alone.values()), default=1), 1)
    estimates = [(_estimate([alone[step] for step in steps], fewest), steps) for steps in groups]
    for work, steps in sorted(estimates, key=lambda estimate: estimate[0]):
        yield work, combined(space, steps, keeps_faults=False)


def _estimate(outcomes: list[Outcome], fewest: int) -> int:
    """The work of steps together.

    Args:
        fewest: The states of a step that changes nothing.
    """
    *smaller, largest = sorted(outcomes, key=lambda outcome: outcome.states)
    growth = prod(max(outcome.states / fewest, 1) for outcome in smaller)
    # The work grows more slowly than the states, which share their table entries.
    return SETUP_WORK + int(sqrt(growth) * (largest.work - SETUP_WORK))


def _can_combine(first: Step, second: Step) -> bool:
    if first is second:
        return first.is_repeatable
    return first.parameters.keys().isdisjoint(second.parameters)


def wide(space: Space, steps: Sequence[Step], rise: int) -> list[Scope]:
    """Higher bounds and several of the commonest faults, with each value of a bound such as `start`.

    A bug that needs many rounds of a protocol is out of reach of most random combinations.
    """
    chosen = []
    choices = []
    for step in steps:
        if step.fault:
            if step.fault.weight >= WIDE_WEIGHT:
                chosen += [step] * WIDE_FAULT_COUNT
        elif _rises(space, step):
            chosen += [step] * rise
        elif any(isinstance(value, str) for value in step.parameters.values()):
            choices.append([step])
    return [
        combined(space, [*chosen, *choice], keeps_faults=True)
        for choice in [[], *choices][:MAX_WIDE_SCOPES]
    ]


def _rises(space: Space, step: Step) -> bool:
    """Whether a step raises a number that is not 0."""
    values = [getattr(space.protocol, name) for name in step.parameters]
    return step.is_repeatable and 0 not in values


def drawn(space: Space, steps: Sequence[Step], number: int) -> Scope:
    """A random combination of some of the steps, which depends only on its number."""
    random = Random(number)
    chosen = _drawn_faults(random, [step for step in steps if step.fault])
    alternatives = defaultdict(list)
    for step in steps:
        if not step.fault:
            alternatives[(*step.parameters, *step.rules)].append(step)
    for (name,), values in alternatives.items():
        step = random.choice(values)
        if _rises(space, step):
            chosen += [step] * random.choice(RISES)
        elif random.random() < (RESIZE_PROBABILITY if name == "nodes" else SWITCH_PROBABILITY):
            chosen.append(step)
    return combined(space, chosen, keeps_faults=random.random() < KEEP_PROBABILITY)


def _drawn_faults(random: Random, steps: list[Step]) -> list[Step]:
    """A hunt reaches deeper if some kinds of faults are absent."""
    weights = [step.fault.weight for step in steps if step.fault]
    kinds = random.choices(steps, weights, k=random.choice(FAULT_KINDS)) if steps else []
    chosen = []
    for step in dict.fromkeys(kinds):
        chosen += [step] * random.choice(FAULT_COUNTS)
    return chosen

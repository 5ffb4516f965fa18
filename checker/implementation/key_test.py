"""Tests that a key determines a node's behaviour, on which every claim about all runs depends."""

from random import Random

from splitbrain.errors import CallError, ModelError
from splitbrain.implementation.histories import Histories, Place
from splitbrain.implementation.node import START, History, Input, Node, Observation, history_text

#: The length of a random walk, and the least number of steps of all walks together.
WALK, LEAST_STEPS = 30, 3_000


def check_keys(histories: Histories) -> int:
    """Raise ModelError if two histories of a key behave differently. Returns the comparisons made."""
    return _every_history(histories) + _random_walks(histories)


def _every_history(histories: Histories) -> int:
    """Apply every input that was tried in a state to every other history of that state."""
    count = 0
    for place, reaching in histories.reaching.items():
        for history in [*reaching][1:]:
            for input in histories.steps.get(place, ()):
                node = histories.runtime.node(place.id)
                _compare(histories, place, history, input, node, (*history, input))
                count += 1
    return count


def _random_walks(histories: Histories) -> int:
    """Follow known steps on one node, to expose hidden state that takes several inputs to matter."""
    random, count = Random(0), 0
    starts = [place for place, steps in histories.steps.items() if steps]
    budget = max(LEAST_STEPS, sum(map(len, histories.steps.values())))
    while count < budget:
        place = random.choice(starts)
        history = pending = histories.first(place)
        node = histories.runtime.node(place.id)
        for _ in range(WALK):
            inputs = [*histories.steps.get(place, ())]
            if place.key and histories.steps.get(place.crashed):
                inputs.append(START)
            if not inputs:
                break
            input = random.choice(inputs)
            place = place.crashed if input == START else place
            result = _compare(histories, place, history, input, node, (*pending, input))
            place, history, pending = (
                Place(place.id, result.key, result.disk),
                (*history, input),
                (),
            )
            count += 1
    return count


def _compare(
    histories: Histories, place: Place, history: History, input: Input, node: Node, missing: History
) -> Observation:
    """Give a node the inputs that it lacks of `history` and `input`, and compare with the search."""
    expected, first = histories.steps[place][input], histories.first(place)
    try:
        result = node.run(missing)
    except CallError as error:
        raise ModelError(
            f"{error}\n  The search did not meet this failure, so the state key may be incomplete."
            f" {histories.runtime.key_advice}\n  inputs of {place.id}:{history_text((*history, input))}"
        ) from error
    if result == expected:
        return result
    again = histories.runtime.node(place.id).run((*first, input))
    if again != expected:
        raise histories.nondeterministic(place.id, (*first, input), expected, again)
    raise histories.incomplete(place.id, first, history, str(input), expected, result)

"""A sample of the calls that a search has made to the Python code of an adapter."""

from collections.abc import Callable, Iterator
from functools import partial

from splitbrain.implementation.stepping.steps import StepTable

#: The size of the even sample of steps.
SAMPLED_STEPS = 64
#: The most inputs that all repeated steps may need, since each begins with a new node.
MAX_INPUTS = 3_000


def adapter_calls(steps: StepTable) -> Iterator[Callable[[], object]]:
    """The first step of each event and some others, each with the functions that get its view."""
    taken = steps.taken()
    firsts = {(input.kind, input.name): (state, input) for state, input in reversed(taken)}
    recovery = steps.setup.declarations.recovery
    remaining = MAX_INPUTS
    for state, input in (*firsts.values(), *taken[:: len(taken) // SAMPLED_STEPS + 1]):
        history = (*steps.history_of(state), input)
        if len(history) > remaining:
            continue
        remaining -= len(history)
        observation = steps.recall(state, input)
        yield partial(steps.runtime.call_adapter, steps.setup, state.id, history, observation)
        if recovery:
            for function in filter(None, (recovery.voters, recovery.learners)):
                yield partial(function, observation.view)
            if recovery.goal:
                yield partial(recovery.goal, (observation.view,) * len(steps.setup.ids))

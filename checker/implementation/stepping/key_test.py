"""Tests that a key determines a node's behaviour, on which every claim about all runs depends."""

from random import Random

from splitbrain.errors import CallError, ModelError
from splitbrain.implementation.node import START, Input, InputHistory, history_text
from splitbrain.implementation.stepping.differences import difference
from splitbrain.implementation.stepping.histories import HistoryTable
from splitbrain.implementation.stepping.steps import NodeState

#: The length of one random walk.
WALK_STEPS = 30
#: All walks together take as many steps as the search did, but at least this many.
LEAST_STEPS = 3_000


def check_keys(histories: HistoryTable) -> int:
    """Raise ModelError if two histories of a key behave differently. Returns the comparisons made."""
    return _every_history(histories) + _random_walks(histories)


def _every_history(histories: HistoryTable) -> int:
    """Apply every input that was tried in a state to every other history of that state."""
    comparisons = 0
    for state, reaching in histories.reaching.items():
        # The search itself has used the first history.
        for history in list(reaching)[1:]:
            for input in histories.results.get(state, ()):
                _Probe(histories, state, history).compare_step(input)
                comparisons += 1
    return comparisons


def _random_walks(histories: HistoryTable) -> int:
    """Follow known steps on one node, to expose hidden state that takes several inputs to matter."""
    random = Random(0)
    starts = [state for state, results in histories.results.items() if results]
    budget = max(LEAST_STEPS, sum(map(len, histories.results.values())))
    comparisons = 0
    while comparisons < budget:
        start = random.choice(starts)
        probe = _Probe(histories, start, histories.history_of(start))
        for _ in range(WALK_STEPS):
            inputs = probe.known_inputs()
            if not inputs:
                break
            probe.compare_step(random.choice(inputs))
            comparisons += 1
    return comparisons


class _Probe:
    """A node that reaches a state by a given history, and must then behave as the search recorded."""

    def __init__(self, histories: HistoryTable, state: NodeState, history: InputHistory) -> None:
        self._histories = histories
        self._state = state
        self._history = history
        self._node = histories.new_node(state.id)
        #: How many inputs of the history the node has received.
        self._applied = 0

    def known_inputs(self) -> list[Input]:
        """The inputs whose result the search knows in the current state."""
        results = self._histories.results
        inputs = list(results.get(self._state, ()))
        if self._state.key and results.get(self._state.crashed):
            inputs.append(START)
        return inputs

    def compare_step(self, input: Input) -> None:
        """Apply an input. Raises ModelError if its result is not that of the search."""
        histories = self._histories
        state = self._state.crashed if input == START else self._state
        expected = histories.results[state][input]
        extended = (*self._history, input)
        try:
            result = self._node.run(extended[self._applied :])
        except CallError as error:
            raise ModelError(
                f"{error}\n  The search did not meet this failure, so the state key may be"
                f" incomplete. {histories.runtime.key_advice}"
                f"\n  inputs of {state.id}:{history_text(extended)}"
            ) from error
        if result != expected:
            # The key is not to blame if even the search's own history has another result now.
            original = (*histories.history_of(state), input)
            again = histories.new_node(state.id).run(original)
            if again != expected:
                raise histories.nondeterminism_error(
                    state.id, original, difference(expected, again)
                )
            symptom = f"after {input} they differ in {difference(expected, result)}"
            raise histories.incomplete_key_error(state, self._history, symptom)
        self._state = NodeState(state.id, result.key, result.disk)
        self._history = extended
        self._applied = len(extended)

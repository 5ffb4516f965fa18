"""The steps of an exhaustive search: each builds a new node, and replays a history on it."""

from collections import defaultdict

import attrs

from splitbrain.errors import CallError, ModelError
from splitbrain.host.undo import restoring
from splitbrain.implementation.cluster import ClusterSetup
from splitbrain.implementation.node import (
    START,
    CodeNode,
    Input,
    InputHistory,
    Observation,
    history_text,
)
from splitbrain.implementation.runtime import Runtime
from splitbrain.implementation.stepping.differences import difference
from splitbrain.implementation.stepping.steps import Local, NodeState, StepTable, history_key
from splitbrain.search.chance import noticed
from splitbrain.spec.values import Id


class HistoryTable(StepTable):
    """The graph of the states that nodes have reached. Histories with the same key are one state."""

    def __init__(self, runtime: Runtime, setup: ClusterSetup) -> None:
        super().__init__(runtime, setup)
        #: For each state, the ordered set of the histories that reach it. Steps replay the first.
        self.reaching: dict[NodeState, dict[InputHistory, None]] = defaultdict(dict)
        #: For each state, the result of every input that was tried in it.
        self.results: dict[NodeState, dict[Input, Observation]] = defaultdict(dict)
        #: Whether a state without a key is an error. A simulation can do without keys.
        self.requires_keys = False
        #: Whether some state has had no key.
        self.lacks_keys = False
        self._first_observations: dict[NodeState, Observation] = {}

    def observed(self, local: Local) -> Observation:
        if local.key:
            return self._first_observations[local.node_state]
        return self.recall(local.node_state, START)

    def recall(self, state: NodeState, input: Input) -> Observation:
        return self.results[state].get(input) or self.step(state, input)

    def history_of(self, state: NodeState) -> InputHistory:
        if not state.disk:
            return ()
        return next(iter(self.reaching[state]))

    def taken(self) -> list[tuple[NodeState, Input]]:
        return [(state, input) for state, results in self.results.items() for input in results]

    def new_node(self, id: Id) -> CodeNode:
        """A node that reports its keys."""
        return self.runtime.node(self.setup, id)

    def step(self, state: NodeState, input: Input) -> Observation:
        """Run the code. It runs again for a repeated step, so that nondeterminism shows."""
        self._raise_known_failure(state, input)
        try:
            if input in self.results[state]:
                return self._repeat_step(state, input)
            return self._first_step(state, input)
        except CallError as error:
            raise self._record_failure(state, input, error) from error

    def _first_step(self, state: NodeState, input: Input) -> Observation:
        history = (*self.history_of(state), input)
        result = self._keyed(state, input, self.new_node(state.id).run(history))
        self.results[state][input] = result

        successor = NodeState(state.id, result.key, result.disk)
        earlier = self._first_observations.setdefault(successor, result)
        if earlier.view != result.view or earlier.events != result.events:
            # Messages and answers belong to the step, so they may differ within one state.
            earlier = attrs.evolve(earlier, sends=result.sends, answers=result.answers)
            symptom = f"differ in {difference(earlier, result)}"
            raise self.incomplete_key_error(successor, history, symptom)
        self.reaching[successor][history] = None
        self.reaching[successor.crashed][history] = None
        self._keep_payloads(result)
        return result

    @restoring
    def _repeat_step(self, state: NodeState, input: Input) -> Observation:
        history = (*self.history_of(state), input)
        node = self.new_node(state.id)
        # Only a repetition is watched: a first run may import modules, which may read a clock.
        with noticed() as uncontrolled_calls:
            result = node.run(history)
        if uncontrolled_calls:
            raise ModelError(
                f"{self.setup.declarations.error_prefix} is not deterministic: it"
                f" {min(uncontrolled_calls)} in a way that cannot be controlled. Let it call the"
                " functions of the modules time and random instead"
                f"\n  inputs of {state.id}:{history_text(history)}"
            )
        expected = self.results[state][input]
        result = self._keyed(state, input, result)
        if result != expected:
            raise self.nondeterminism_error(state.id, history, difference(expected, result))
        return expected

    def _keyed(self, state: NodeState, input: Input, result: Observation) -> Observation:
        """The result of a step, with a substitute if the code has supplied no key."""
        if result.key:
            return result
        self.lacks_keys = True
        if self.requires_keys:
            raise self.runtime.missing_key_error()
        return result.with_key(history_key(state, input))

    def nondeterminism_error(self, id: Id, history: InputHistory, differing: str) -> ModelError:
        """The error for a history that has had two results. It ends the check, and so the driver."""
        self.runtime.close()
        advice = self.runtime.nondeterminism_advice(self.setup, id, history)
        return ModelError(
            f"{self.setup.declarations.error_prefix} is not deterministic: two runs of {id} with the"
            f" same inputs differ in {differing}. {advice}\n  inputs:{history_text(history)}"
        )

    def incomplete_key_error(
        self, state: NodeState, history: InputHistory, symptom: str
    ) -> ModelError:
        """The error for a history that has the key of a state, but not its behaviour."""
        self.runtime.close()
        return ModelError(
            f"{self.setup.declarations.error_prefix} has an incomplete state key, so the search may"
            f" have missed states: two histories of {state.id} have the same key, but {symptom}."
            f" {self.runtime.key_advice}"
            f"\n  first history:{history_text(self.history_of(state))}"
            f"\n  second history:{history_text(history)}"
        )

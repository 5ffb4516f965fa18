"""The steps of walks and replay: each node stays alive, and receives only its next input."""

import linecache

from splitbrain.errors import CallError
from splitbrain.implementation.cluster import ClusterSetup
from splitbrain.implementation.node import (
    START,
    CodeNode,
    EventStatus,
    Input,
    InputHistory,
    Observation,
    PanicError,
)
from splitbrain.implementation.runtime import LiveNode, Runtime
from splitbrain.implementation.stepping.steps import Local, NodeState, StepTable, history_key
from splitbrain.spec.real_code.panics import Panicked, with_panic


class LiveNodes(StepTable):
    """A state is the sequence of its inputs, so states form a tree and never merge.

    The `disk` of a state is its position in that tree, whether the node is up or down. A step from
    a state that the live node has left builds a new node. A panic is a state, not an error.
    """

    def __init__(self, runtime: Runtime, setup: ClusterSetup) -> None:
        super().__init__(runtime, setup)
        self._observations: dict[str, Observation] = {}
        #: For each key, the previous state and the input that leads from there.
        self._parents: dict[str, tuple[NodeState, Input]] = {}
        #: Marks the nodes of this table. Another table must start with fresh ones.
        self._owner = object()
        #: The source line of each exception without a message, by the text of its panic.
        self.raising_lines: dict[str, str] = {}

    def observed(self, local: Local) -> Observation:
        if local.key:
            return self._observations[local.key]
        return self.step(local.node_state, START)

    def recall(self, state: NodeState, input: Input) -> Observation:
        return self.step(state, input)

    def history_of(self, state: NodeState) -> InputHistory:
        return self._inputs_between("", state.disk) or ()

    def taken(self) -> list[tuple[NodeState, Input]]:
        return [*self._parents.values()]

    def step(self, state: NodeState, input: Input) -> Observation:
        key = history_key(state, input)
        if known := self._observations.get(key):
            return known
        previous = self._observations.get(state.disk)
        if previous and isinstance(previous.view, Panicked):
            return previous
        self._raise_known_failure(state, input)
        try:
            result = self._run(state, input, key).with_key(key)
        except CallError as error:
            raise self._record_failure(state, input, error) from error
        self._observations[key] = result
        self._parents[key] = (state, input)
        self._keep_payloads(result)
        return result

    def _run(self, state: NodeState, input: Input, next_key: str) -> Observation:
        node, missing_inputs = self._take_node(state)
        try:
            result = node.run((*missing_inputs, input))
        except PanicError as error:
            # A node that cannot start at all shows a mistake in the adapter.
            if not state.disk:
                raise
            file, _, line = error.place.rpartition(":")
            if error.first_line.endswith(":") and line.isdecimal():
                self.raising_lines[error.first_line] = linecache.getline(file, int(line)).strip()
            last_view = self._observations[state.disk].view
            view = with_panic(last_view, error.first_line, error.other_lines)
            return Observation(view, EventStatus())
        self.runtime.live_nodes[state.id] = LiveNode(node, self._owner, next_key)
        return result

    def _take_node(self, state: NodeState) -> tuple[CodeNode, InputHistory]:
        """A node, and the inputs that bring it into a state. It is used again only if it succeeds."""
        live = self.runtime.live_nodes.pop(state.id, None)
        if live and live.owner is self._owner:
            missing_inputs = self._inputs_between(live.key, state.disk)
            if missing_inputs is not None:
                return live.node, missing_inputs
        node = self.runtime.node(self.setup, state.id, needs_key=False, may_stay_alive=True)
        return node, self.history_of(state)

    def _inputs_between(self, ancestor: str, key: str) -> InputHistory | None:
        """The inputs on the path between two keys; None if there is no such path."""
        inputs = []
        while key != ancestor:
            if not key:
                return None
            state, input = self._parents[key]
            key = state.disk
            inputs.append(input)
        inputs.reverse()
        return tuple(inputs)

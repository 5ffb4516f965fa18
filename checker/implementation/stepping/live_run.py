"""Confirms a run of the search on new long-lived nodes, which receive each other's real messages."""

from typing import Any

import attrs

from splitbrain.errors import ModelError
from splitbrain.implementation.node import CodeNode, InputHistory, Message, PanicError, history_text
from splitbrain.implementation.stepping.differences import difference
from splitbrain.implementation.stepping.inputs import NodeEvent, node_events
from splitbrain.implementation.stepping.live_nodes import LiveNodes
from splitbrain.implementation.stepping.steps import StepTable
from splitbrain.search.repeating import step_text
from splitbrain.search.runs import Run
from splitbrain.spec.real_code.panics import Panicked, panic_group
from splitbrain.spec.values import Id


class LiveRun:
    """One repetition of a run. It relies on no state key and no stored payload."""

    def __init__(self, steps: StepTable, run: Run) -> None:
        """steps: the table in which the search has found the run."""
        self._steps = steps
        self._run = run
        self._nodes: dict[Id, CodeNode] = {}
        self._histories: dict[Id, InputHistory] = {}
        #: The payloads that these nodes have sent, by sender, destination and message.
        self._payloads: dict[tuple[str, Id, Message], Any] = {}

    def confirm(self) -> None:
        """Raise ModelError unless the nodes show the views and send the messages of the run."""
        for event in node_events(self._steps, self._run):
            id = event.state.id
            if id not in self._nodes or event.fault == "wipe":
                self._nodes[id] = self._new_node(id)
                self._histories[id] = ()
            if event.fault:
                # Properties see a crashed node as it would restart. A copy restarts here, because
                # starting may write to the disk.
                self._compare(event, self._new_node(id), (*self._histories[id], event.input))
                continue
            input = event.input
            if input.message:
                input = attrs.evolve(input, payload=self._payloads[input.name, id, input.message])
            self._compare(event, self._nodes[id], (input,))
            self._histories[id] += (input,)

    def _new_node(self, id: Id) -> CodeNode:
        return self._steps.runtime.node(self._steps.setup, id, needs_key=False)

    def _compare(self, event: NodeEvent, node: CodeNode, inputs: InputHistory) -> None:
        """Give a node the inputs that end with this event, and compare its result with the search."""
        expected = self._steps.recall(event.state, event.input)
        expected_panic = expected.view.panic if isinstance(expected.view, Panicked) else ""
        try:
            result = node.run(inputs)
        except PanicError as error:
            if panic_group(error.first_line) == panic_group(expected_panic):
                return
            raise self._mismatch(event, f"a panic ({error.first_line})") from error
        if expected_panic:
            raise self._mismatch(event, f"a panic ({expected_panic})")
        if result.with_key("") != expected.with_key(""):
            raise self._mismatch(event, difference(expected, result))
        for sent in result.sends:
            self._payloads[str(event.state.id), sent.dst, sent.message] = sent.payload

    def _mismatch(self, event: NodeEvent, differing: str) -> ModelError:
        runtime = self._steps.runtime
        if isinstance(self._steps, LiveNodes):
            cause = "The code is not deterministic, or a node depends on more than its own inputs."
        else:
            cause = f"The state key is incomplete, or the nodes share state. {runtime.key_advice}"
        id = event.state.id
        return ModelError(
            f"{runtime.declarations.error_prefix}: a trace of the search does not occur on long-lived"
            f" nodes: at {step_text(self._run, event.step)}, they differ in {differing}. {cause}"
            f"\n  inputs of {id}:{history_text((*self._histories[id], event.input))}"
        )

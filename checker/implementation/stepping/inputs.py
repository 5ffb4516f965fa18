"""Translates a run of the cluster into the inputs of its nodes, for confirmation and export."""

from collections.abc import Iterator
from typing import Any, Literal, NamedTuple

from splitbrain.errors import CallError
from splitbrain.implementation.node import START, Answer, Input
from splitbrain.implementation.stepping.steps import Local, NodeState, StepTable
from splitbrain.implementation.view_data.views import json_value
from splitbrain.search.runs import Run
from splitbrain.semantics.state import Action
from splitbrain.spec.real_code.panics import Panicked


class NodeEvent(NamedTuple):
    """An input or a fault of one node."""

    #: The number of the step in the run; 0 for the first start.
    step: int
    #: The state before an input, or after a fault.
    state: NodeState
    #: For a fault, it is the restart that would show the view of the crashed node.
    input: Input
    fault: Literal["crash", "wipe", ""] = ""


def node_events(steps: StepTable, run: Run) -> Iterator[NodeEvent]:
    """The events of all nodes, in the order of the run. Steps of the network are left out."""
    _, before = run[0]
    for local in before.locals:
        yield NodeEvent(0, NodeState(local.id), START)
    for number, (action, after) in enumerate(run[1:], 1):
        for local in before.locals:
            if local.id == action.process and (event := _node_event(steps, number, local, action)):
                yield event
        before = after


def _node_event(steps: StepTable, number: int, local: Local, action: Action) -> NodeEvent | None:
    state = local.node_state
    match action.kind:
        case "deliver":
            envelope = action.envelope
            assert envelope and envelope.src
            return NodeEvent(number, state, steps.delivery(envelope.src, envelope.message))
        case "timeout" | "request":
            variant = steps.setup.variants[action.name]
            return NodeEvent(number, state, variant.input or steps.next_call(local, variant).input)
        case "restart":
            return NodeEvent(number, state, START)
        case "crash" | "stop":
            return NodeEvent(number, state.crashed, START, "crash")
        case "disk-lost":
            return NodeEvent(number, NodeState(state.id), START, "wipe")
    return None


def exported_lines(steps: StepTable, run: Run) -> Iterator[dict[str, Any]]:
    """The lines of a `.jsonl` file after its header."""
    last_step = len(run) - 1
    for event in node_events(steps, run):
        position = {"step": event.step, "id": str(event.state.id)}
        if event.fault:
            yield {**position, "input": {"type": event.fault}}
        # A violation at a fault is in the view of the crashed node, which only a restart shows.
        if not event.fault or event.step == last_step:
            input = steps.runtime.exported_input(event.input)
            yield {**position, "input": input, **_exported_result(steps, event)}


def _exported_result(steps: StepTable, event: NodeEvent) -> dict[str, Any]:
    try:
        result = steps.recall(event.state, event.input)
    except CallError:
        # The last input of a failed run has no result.
        return {}
    if isinstance(result.view, Panicked):
        return {"panic": result.view.panic + result.view.panic_details}
    members = {"view": steps.runtime.exported_view(result)}
    if result.answers:
        members["answers"] = [_exported_answer(answer) for answer in result.answers]
    return members


def _exported_answer(answer: Answer) -> dict[str, Any]:
    if answer.is_refused:
        return {"id": answer.operation_id, "refused": True}
    return {"id": answer.operation_id, "result": json_value(answer.result)}

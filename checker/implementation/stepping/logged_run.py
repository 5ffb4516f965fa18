"""Repeats a run on fresh nodes to collect the library's log, which a search does not keep."""

from splitbrain.errors import CallError, ModelError
from splitbrain.implementation.log_capture import LogBuffer
from splitbrain.implementation.node import CodeNode, Observation, PanicError
from splitbrain.implementation.stepping.inputs import NodeEvent, node_events
from splitbrain.implementation.stepping.steps import StepTable
from splitbrain.search.runs import Run
from splitbrain.spec.real_code.panics import Panicked
from splitbrain.spec.values import Id

#: The log ends after the input with which it reaches this size.
MAX_LOG_CHARACTERS = 1_000_000


def collect_log(steps: StepTable, run: Run) -> dict[int, list[str]]:
    """The lines of each step that has any. Each line begins with the name of its node."""
    script = _script(steps, run)
    # A used driver was not asked for a log, and could log the end of its earlier nodes.
    steps.runtime.close()
    try:
        return _repeat(steps, script)
    finally:
        steps.runtime.close()


def _script(steps: StepTable, run: Run) -> list[tuple[NodeEvent, Observation | None]]:
    """The events, each with its result in the run. A fault or a failed input has none."""
    script = []
    for event in node_events(steps, run):
        expected = None
        if not event.fault:
            try:
                expected = steps.recall(event.state, event.input)
            except CallError as error:
                if error.is_hang:
                    break
        script.append((event, expected))
    return script


def _repeat(
    steps: StepTable, script: list[tuple[NodeEvent, Observation | None]]
) -> dict[int, list[str]]:
    nodes: dict[Id, CodeNode] = {}
    log: dict[int, list[str]] = {}
    size_characters = 0
    for event, expected in script:
        id = event.state.id
        if id not in nodes or event.fault == "wipe":
            nodes[id] = steps.runtime.node(steps.setup, id, needs_key=False, may_stay_alive=True)
        if event.fault:
            continue
        buffer = LogBuffer()
        has_repeated = _apply(nodes[id], event, expected, buffer)
        for line in buffer.lines():
            log.setdefault(event.step, []).append(f"{id}| {line}")
            size_characters += len(line)
        if not has_repeated:
            reason = f"{id} behaved differently when this step was repeated"
        elif size_characters >= MAX_LOG_CHARACTERS:
            reason = f"it has reached {MAX_LOG_CHARACTERS:,} characters"
        else:
            continue
        if log:
            log.setdefault(event.step, []).append(f"[splitbrain: the log ends here: {reason}]")
        break
    return log


def _apply(node: CodeNode, event: NodeEvent, expected: Observation | None, log: LogBuffer) -> bool:
    """Give a node an input, and return whether it has the view or the failure of the run."""
    try:
        result = node.run_logged(event.input, log)
    except PanicError:
        return expected is None or isinstance(expected.view, Panicked)
    except ModelError:
        return expected is None
    return expected is not None and result.view == expected.view

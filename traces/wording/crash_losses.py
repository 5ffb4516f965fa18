"""Says which messages an abrupt crash has taken."""

from collections.abc import Iterable

from splitbrain.traces.messages import MESSAGE_LOST, MessageFlight
from splitbrain.traces.trace import Trace

#: Further messages of one step are only counted. Each still has its cross in a diagram.
MAX_NAMED_MESSAGES = 3


def crash_loss_text(trace: Trace, row: int, flights: Iterable[MessageFlight]) -> str:
    """The text of a step in which a crash loses messages; "" for any other step."""
    step = trace.steps[row]
    action = step.action
    is_abrupt = trace.scope.get("crash_mode") == "abrupt"
    if not (is_abrupt and action and action.kind == MESSAGE_LOST and action.envelope):
        return ""
    src = action.envelope.src
    dst = action.envelope.dst
    crashed = [node for node in (src, dst) if _has_crashed(trace, row, node)]
    if not crashed:
        return ""
    texts = [each.envelope.text for each in flights if each.ended == row and each.fate == "lost"]
    messages = ", ".join(texts[:MAX_NAMED_MESSAGES]) or "further copies of what has arrived"
    if others := texts[MAX_NAMED_MESSAGES:]:
        messages += f", and {len(others)} more"
    return f"lost in the crash of {crashed[0]}: {src} → {dst} {messages}"


def _has_crashed(trace: Trace, row: int, node: str | None) -> bool:
    """Whether a node is down, and not because a rollout has stopped it."""
    if node not in trace.steps[row].state.down:
        return False
    while row and node in trace.steps[row - 1].state.down:
        row -= 1
    action = trace.steps[row].action
    return action is None or action.kind != "stop"

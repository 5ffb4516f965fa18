"""Finds the empty fields of messages on which a receiver acts. A message's text omits them."""

from collections.abc import Iterator
from copy import copy
from itertools import pairwise

from splitbrain.runs.explanations.handler_calls import MethodCall, call_of
from splitbrain.search.runs import Run
from splitbrain.semantics.state import Action, ClusterState
from splitbrain.semantics.system import System
from splitbrain.traces.changes import value_text
from splitbrain.traces.plain import omitted_fields, plain


def empty_fields(system: System, run: Run) -> Iterator[tuple[int, str]]:
    """Each delivery that has an effect and reads such fields, with their names and values."""
    if not system.subject.has_plain_states:
        return
    hidden = getattr(system.protocol, "_auxiliary_fields", ())
    for number, ((_, before), (action, after)) in enumerate(pairwise(run), 1):
        if action.kind != "deliver" or (before.locals == after.locals and not action.sends):
            continue
        message = plain(action.envelope.message)
        read = [
            f"{name} {value_text(message[name])}"
            for name in omitted_fields(message)
            if name not in hidden and _is_read(system, before, action, name)
        ]
        if read:
            yield number, ", ".join(read)


def _is_read(system: System, state: ClusterState, action: Action, name: str) -> bool:
    """Whether the handler fails on a copy of the message that lacks the field."""
    assert action.envelope
    message = copy(action.envelope.message)
    object.__delattr__(message, name)
    call = call_of(system, state, action)
    assert call
    local, _, *others = call.arguments
    try:
        # The engine's own call would read every field, to detect a mutation.
        MethodCall(call.method, (local, message, *others)).run()
    except AttributeError:
        return True
    return False

"""Finds the empty fields of messages on which a receiver acts. A message's text omits them."""

from collections.abc import Iterator
from copy import copy
from itertools import pairwise

from splitbrain.search.runs import Run
from splitbrain.semantics.state import Action, ClusterState
from splitbrain.semantics.storage import memory
from splitbrain.semantics.system import System
from splitbrain.spec.signatures import takes_sender
from splitbrain.spec.values import Id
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
    locals_ = dict(zip(system.ids, map(memory, state.locals), strict=True))
    local = locals_[action.envelope.dst]
    handler = system.model_cache.handler_of(type(message), local)
    assert handler
    method = getattr(system.protocol, handler.name)
    sender = [action.envelope.src] if takes_sender(method, len(handler.shares)) else []
    components = (Id(share.name, 0) for share in handler.shares)
    shared = [locals_[id] if id in action.reads else None for id in components]
    try:
        # The engine's own call would read every field, to detect a mutation.
        outcomes = method(local, message, *sender, *shared)
        if isinstance(outcomes, Iterator):
            list(outcomes)
    except AttributeError:
        return True
    return False

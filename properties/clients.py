"""Tells the clients of a model from its other processes, which linearizability skips."""

from typing import Any

import attrs

from splitbrain.errors import ModelError
from splitbrain.properties.views.operations import OperationView
from splitbrain.spec.properties import Fold


def is_client(view: Any) -> bool:
    """Whether it is an `OperationView`, or of a class with the same fields."""
    # This reads no field. Unlike `type`, it also suits the stand-ins that explain a counterexample.
    cls = view.__class__
    if issubclass(cls, OperationView):
        return True
    fields = attrs.fields_dict(cls) if attrs.has(cls) else ()
    return all(name in fields or hasattr(cls, name) for name in ("operation", "answer"))


def of_clients(fold: Fold) -> Fold:
    """Declare that a history skips other processes. A check then names them, and requires a client."""
    return attrs.evolve(fold, is_client=is_client)


def is_client_step(before: Any, after: Any) -> bool:
    """Whether a client has taken a step.

    Raises ModelError if it is one on only one side of the step, or has an answer outside a tuple.
    """
    if before is not None and is_client(before) != is_client(after):
        client, other = (before, after) if is_client(before) else (after, before)
        raise ModelError(
            f"the view of {client.id} is an OperationView in some states, but a"
            f" {other.__class__.__name__} in others, so linearizability could miss its calls and"
            " answers: return an OperationView in every state of a client, with operation=None before"
            " its first call"
        )
    if is_client(after) and not (type(after.answer) is tuple and len(after.answer) < 2):
        raise ModelError(
            f"the view of {after.id} has answer={after.answer!r}: put a response into a tuple of one"
            f" element, as in answer=({after.answer!r},), and write answer=() while there is none"
        )
    return is_client(after)

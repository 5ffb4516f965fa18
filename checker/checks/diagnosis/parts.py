"""Divides a cluster state into the parts that an author knows by name."""

from collections import defaultdict
from collections.abc import Sequence
from functools import cache
from typing import Any, Literal, NamedTuple

import attrs

from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.storage import memory
from splitbrain.spec.properties import Fold

_TEXTS = {
    "field": "{}",
    "messages": "{} messages in flight",
    "content": "the content of {} messages",
    "history": "the history {}",
}


class StatePart(NamedTuple):
    """A field of all local states, the messages of one class, what they carry, or a history."""

    kind: Literal["field", "messages", "content", "history"]
    name: str

    def __str__(self) -> str:
        return _TEXTS[self.kind].format(self.name)


def parts_of(state: ClusterState, folds: Sequence[Fold]) -> dict[StatePart, list[Any]]:
    """The values of each field and history, and the envelopes of each class of messages."""
    fields = defaultdict(list)
    for local in state.locals:
        for name, value in fields_of(memory(local)).items():
            fields[name].append(value)
    envelopes = defaultdict(list)
    for envelope in state.flight:
        envelopes[type(envelope.message)].append(envelope)
    parts = {StatePart("field", name): values for name, values in fields.items()}
    parts |= {StatePart("messages", cls.__name__): values for cls, values in envelopes.items()}
    # A search of some of the properties may have fewer histories.
    if len(folds) == len(state.history):
        for fold, value in zip(folds, state.history, strict=True):
            parts[StatePart("history", fold.name)] = [value]
    return parts


def fields_of(value: Any) -> dict[str, Any]:
    """The fields of a record by name. Other values have none."""
    return {name: getattr(value, name) for name in _field_names(value.__class__)}


@cache
def _field_names(cls: Any) -> tuple[str, ...]:
    return tuple(attrs.fields_dict(cls) if attrs.has(cls) else getattr(cls, "_fields", ()))

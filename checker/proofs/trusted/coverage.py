"""The properties, events and classes that proofs cover. This module does not need the solver."""

import inspect
from collections import Counter
from collections.abc import Iterable

import attrs

from splitbrain.proofs.trusted.audit import Audit
from splitbrain.proofs.trusted.refusal import RefusedError
from splitbrain.proofs.trusted.source import location_of
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import NAMED, Cluster, Handler, Protocol, handlers

#: The events that are encoded, and those that the scope of a proof excludes.
EVENTS = (
    "deliver", "timeout", "request", "poll", "meet", "suspect", "trust", "restart", "terminate",
    "ready",
)  # fmt: skip
DISK_FAULTS = ("disk-lost", "disk-damaged", "disk-failed")
DISK_BUDGETS = ("lost_disks", "damaged_disks", "failed_disks")


def check_property(prop: Property, *, allows_histories: bool) -> None:
    """Raise RefusedError unless a property is an invariant, and reads only what a proof can."""
    if prop.kind != "invariant":
        problem = "is not an @invariant, but proofs support only invariants"
    elif prop.words:
        problem = f"reads {prop.words[0]}, but proofs support only properties over views"
    elif prop.folds and not allows_histories:
        problem = (
            "reads a history, about which no lemmas are inferred, and no shipped proof covers this"
            " model and storage: write them in a proof file"
        )
    else:
        return
    raise RefusedError(location_of(inspect.unwrap(prop.function)), f"{prop.name} {problem}")


def covered_handlers(model: Protocol) -> list[Handler]:
    """Return the handlers that a proof covers. Raises RefusedError for one that is unsupported."""
    table = [handler for handler in handlers(type(model)) if handler.kind not in DISK_FAULTS]
    names = Counter(handler.name for handler in table)
    for handler in table:
        where = location_of(getattr(type(model), handler.name))
        if handler.kind not in EVENTS or handler.shares:
            raise RefusedError(where, f"proofs do not support the event `{handler.kind}`")
        if handler.kind == "poll" and not handler.reply:
            raise RefusedError(where, "proofs do not support a @poll that changes its peers")
        if handler.kind in NAMED and names[handler.name] > 1:
            raise RefusedError(where, f"two handlers are called {handler.name}: rename one")
    return table


def message_classes(table: Iterable[Handler]) -> list[type]:
    """Return the classes of the messages that these handlers take."""
    return list(dict.fromkeys(handler.message for handler in table if handler.message))


def check_records(audit: Audit, classes: Iterable[type]) -> None:
    """Raise RefusedError unless these classes of states and messages are plain records."""
    for cls in classes:
        if not attrs.has(cls) or cls.__module__ == Cluster.__module__:
            raise RefusedError(location_of(cls), f"define {cls.__name__} with attrs.frozen")
        audit.check(cls, location_of(cls), pure=True)

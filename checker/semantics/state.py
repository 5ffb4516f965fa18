"""The states of a cluster, and the actions that lead from one to the next."""

from collections.abc import Sequence
from typing import Any

import attrs

from splitbrain.semantics.network import Flight
from splitbrain.semantics.world import World
from splitbrain.spec.properties import Event
from splitbrain.spec.protocol import Envelope
from splitbrain.spec.values import Exact, Id, same_items


@attrs.frozen(cache_hash=True, unsafe_hash=True)
class ClusterState:
    """One state of the whole cluster."""

    #: The local state of each process, in the order of `System.ids`.
    locals: tuple[Any, ...]
    #: The messages in flight.
    flight: Flight
    #: The fault state.
    world: World
    #: One value for each fold of `System.folds`.
    history: tuple[Any, ...] = ()

    def __eq__(self, other: object) -> bool:
        return (
            isinstance(other, ClusterState)
            and (self.locals, self.flight, self.world) == (other.locals, other.flight, other.world)
            and same_items(self.locals, other.locals)
            and same_items(self.history, other.history)
        )


def count_parts(states: Sequence[ClusterState]) -> int:
    """The distinct local states and histories in some states of one system."""
    locals_ = {id(local) for state in states for local in state.locals}
    return len(locals_) + len({Exact(state.history) for state in states})


@attrs.frozen
class Action:
    """The label of a transition.

    Attributes:
        kind, name, process: See `Event`.
        note, label: See `Outcome`.
        peer: The subject of a detector report, or the partner in a joint step.
        envelope: The delivered, lost or duplicated message.
        reads: The peers and components that were read.
        pairs: The links that a cut blocks or a heal restores.
        by_world: Whether no model code is involved.
        is_last_copy: Whether a delivery takes its message out of a set network. It equals the one
            that does not.
    """

    kind: str
    name: str
    process: Id | None = None
    peer: Id | None = None
    envelope: Envelope | None = None
    sends: tuple[Envelope, ...] = ()
    reads: tuple[Id, ...] = ()
    pairs: tuple[tuple[Id, Id], ...] = ()
    note: str = attrs.field(default="", eq=False)
    by_world: bool = attrs.field(default=False, eq=False)
    label: str = attrs.field(default="", eq=False)
    is_last_copy: bool = attrs.field(default=False, eq=False)

    @property
    def event(self) -> Event:
        """The action as a property sees it."""
        message = self.envelope.message if self.kind == "deliver" and self.envelope else None
        return Event(self.kind, self.name, self.process, message)


Move = tuple[Action, ClusterState]

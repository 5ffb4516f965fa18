"""A message that is held back until it is stale: its receiver has restarted or begun another round."""

from collections.abc import Hashable
from typing import Literal, NamedTuple

from splitbrain.search.hunt.strategies.guided.facts import has_raised_number
from splitbrain.search.hunt.walk import PendingMessage
from splitbrain.semantics.state import Action, ClusterState

#: The steps by which a process begins something of its own accord.
_INITIATIVES = ("timeout", "request", "suspect", "poll", "expire")


class HeldMessage(NamedTuple):
    """The message that a run holds back, or has held back."""

    message: PendingMessage
    awaits: Literal["restart", "round"]
    status: Literal["waiting", "stale", "delivered"] = "waiting"

    @property
    def fact(self) -> Hashable:
        """Sets the run apart, although its states may look ordinary."""
        return type(self.message.envelope.message).__qualname__, self.awaits, self.status

    def after(self, before: ClusterState, action: Action, state: ClusterState) -> HeldMessage:
        """Its status after a step."""
        if self.status != "waiting" or action.process != self.message.envelope.dst:
            return self
        if self.awaits == "restart":
            is_stale = action.kind == "restart"
        else:
            is_stale = self._begins_round(before, action, state)
        return self._replace(status="stale") if is_stale else self

    def _begins_round(self, before: ClusterState, action: Action, state: ClusterState) -> bool:
        """The receiver campaigns, gets a newer message of the same type, or learns a higher term."""
        if action.kind in _INITIATIVES:
            return True
        held = self.message.envelope.message
        received = action.event.message
        if type(received) is type(held) and received != held:
            return True
        receiver = self.message.receiver
        return has_raised_number(before.locals[receiver], state.locals[receiver])

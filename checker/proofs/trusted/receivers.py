"""Refuses a model that sends a message to a process without a handler for it.

A check reports such a delivery as an error of the model. A proof that left it out would be about
another protocol, in which the message has no effect.
"""

from collections.abc import Mapping, Sequence

from splitbrain.proofs.trusted import bags, operators
from splitbrain.proofs.trusted.coverage import message_classes
from splitbrain.proofs.trusted.events import kind_of
from splitbrain.proofs.trusted.paths import Context
from splitbrain.proofs.trusted.refusal import RefusedError
from splitbrain.proofs.trusted.values import Value
from splitbrain.spec.protocol import Handler
from splitbrain.spec.roles import belongs


class Receivers:
    """The kinds of processes that have a handler for each class of message."""

    def __init__(self, roles: Mapping[str, type], table: Sequence[Handler]) -> None:
        self._roles = roles
        self._kinds: dict[type, set[str]] = {cls: set() for cls in message_classes(table)}
        for handler in table:
            if handler.message is not None:
                kinds = {kind for kind, cls in roles.items() if belongs(cls, handler.roles)}
                self._kinds[handler.message] |= kinds

    @property
    def take_every_message(self) -> bool:
        """Whether each process has a handler for every message that any process takes."""
        return all(kinds == set(self._roles) for kinds in self._kinds.values())

    def check_send(self, cx: Context, message: type, destination: Value) -> None:
        """Raise RefusedError if no process that the destination may be has a handler.

        The translation knows little about a sender or a stored id, so it cannot demand that all have.
        """
        if self._kinds.get(message) == set(self._roles):
            return
        process = bags.process_term(cx, operators.narrow(cx, destination))
        kinds = list(self._roles)
        if process is not None:
            kinds = [kind for _, kind in cx.explore(lambda: kind_of(cx, process))]
        if self._kinds.get(message, set()).isdisjoint(kinds):
            self.check_delivery(cx.location, message, kinds[0])

    def check_delivery(self, location: str, message: type, kind: str) -> None:
        """Raise RefusedError if this kind of process has no handler for a message."""
        if kind in self._kinds.get(message, ()):
            return
        name = message.__name__
        problem = f"{name} is sent, but has no handler"
        remedy = f"add a method with @upon({name})"
        if message in self._kinds:
            role = self._roles[kind].__name__
            problem = f"{name} is sent to a {role}, which has no handler for it"
            remedy += f" and s: {role}"
        raise RefusedError(location, f"{problem}, so a proof would ignore it: {remedy}")

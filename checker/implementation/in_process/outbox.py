"""Collects the messages and answers of a Python node during one event."""

import pickle
from copy import deepcopy
from typing import Any

from splitbrain.errors import ModelError
from splitbrain.implementation.cluster import ClusterSetup
from splitbrain.implementation.node import Answer
from splitbrain.implementation.view_data.views import make_value
from splitbrain.spec.values import Id


class Snapshot:
    """The payload of a Python message. Neither its sender nor a receiver can change it later."""

    def __init__(self, message: Any) -> None:
        #: None if the message cannot be pickled, as an instance of a local class cannot.
        self.pickled: bytes | None = None
        self._copy = None
        try:
            self.pickled = pickle.dumps(message)
        except pickle.PicklingError, AttributeError:
            self._copy = deepcopy(message)

    def restore(self) -> Any:
        """A new copy of the message."""
        if self.pickled is None:
            return deepcopy(self._copy)
        return pickle.loads(self.pickled)


class Outbox:
    """Its methods `send`, `answer` and `refuse` are the callbacks that the adapter receives."""

    def __init__(self, setup: ClusterSetup) -> None:
        self._setup = setup
        self.messages: list[tuple[Id, Snapshot]] = []
        self.answers: list[Answer] = []
        #: The error for an invalid result. The library might catch it if `answer` raised it.
        self.error: ModelError | None = None

    def clear(self) -> None:
        """Forget the output of the previous event."""
        self.messages.clear()
        self.answers.clear()

    def send(self, dst: str, message: Any) -> None:
        """Send a copy of a message."""
        self.messages.append((self._setup.destination(dst), Snapshot(message)))

    def answer(self, id: str, result: Any) -> None:
        """Report the result of an operation."""
        try:
            self.answers.append(Answer(id, is_refused=False, result=make_value(result)))
        except ModelError as error:
            self.error = error

    def refuse(self, id: str) -> None:
        """Report that an operation has had no effect, and never will."""
        self.answers.append(Answer(id, is_refused=True))

"""Tells a message that is only early from one that is stale, before a search has seen it accepted.

For example, a follower ignores an entry until the message that announces the new leader has arrived.
A pass that removed the entry would be refuted. Keeping a message is always sound, so no verdict depends
on these answers, and their calls to the model need no verification.
"""

from collections import defaultdict
from collections.abc import Iterable
from typing import Any

from splitbrain.semantics.handlers import ModelCache
from splitbrain.spec.protocol import Envelope
from splitbrain.spec.values import Id

#: The look ahead takes no further step once it has reached this many local states.
MAX_STATES_AHEAD = 50


class EarlyMessages:
    """Local states and envelopes are interned, and keyed by `id()`.

    Attributes:
        suspects: The classes of which a message has been removed wrongly. No others are examined.
    """

    def __init__(self, model: ModelCache) -> None:
        self._model = model
        self.suspects: set[type] = set()
        self._channels: dict[tuple[Id, Id], dict[int, Envelope]] = defaultdict(dict)
        self._trials: dict[tuple[int, int], tuple[tuple[Any, ...], bool]] = {}

    def add(self, envelope: Envelope) -> bool:
        """Note that a message is sent. Returns whether it is new."""
        sent = self._channels[envelope.channel]
        is_new = id(envelope) not in sent
        sent[id(envelope)] = envelope
        return is_new

    def is_early(self, local: Any, envelope: Envelope) -> bool:
        """Whether other messages of the same sender can make the receiver act on this one.

        A message that the handler refuses is left out, because that would keep most stale ones.
        """
        if type(envelope.message) not in self.suspects or not self._trial(local, envelope)[0]:
            return False
        others = self._channels[envelope.channel].values()
        reached = {id(local)}
        level: Iterable[Any] = [local]
        # Whole levels are taken, because the order of the messages depends on the workers.
        while level and len(reached) < MAX_STATES_AHEAD:
            following = {
                id(after): after
                for state in level
                for other in others
                for after in self._trial(state, other)[0]
                if id(after) not in reached
            }
            level = following.values()
            if any(self._trial(state, envelope)[1] for state in level):
                return True
            reached.update(following)
        return False

    def _trial(self, local: Any, envelope: Envelope) -> tuple[tuple[Any, ...], bool]:
        """The local states after a delivery, and whether it has an effect."""
        key = id(local), id(envelope)
        if key not in self._trials:
            effects = self._model.try_delivery(local, envelope) or ()
            acts = any(effect.changes(local) for effect in effects)
            self._trials[key] = tuple(effect.local for effect in effects), acts
        return self._trials[key]

"""Tells a message that is only early from one that is stale, before a search has seen it accepted.

For example, a follower ignores an entry until the message that announces the new leader has arrived.
A pass that removed the entry would be refuted. Keeping a message is always sound, so no verdict depends
on these answers, and their calls to the model need no verification.
"""

from collections import defaultdict
from collections.abc import Iterator
from typing import Any, Literal

from splitbrain.semantics.handlers import ModelCache
from splitbrain.semantics.invoke import Effect
from splitbrain.spec.protocol import Envelope
from splitbrain.spec.values import Id

#: The look ahead takes no further step once it has reached this many local states.
MAX_STATES_AHEAD = 50

#: What a handler does with a message.
Reaction = Literal["acts", "ignores", "refuses"]


class EarlyMessages:
    """Local states and envelopes are interned, and keyed by `id()`."""

    def __init__(self, model: ModelCache) -> None:
        self._model = model
        #: The class of each message that was wrongly removed, with the reaction at that time.
        self._suspects: set[tuple[type, Reaction]] = set()
        self._suspect_classes: set[type] = set()
        self._channels: dict[tuple[Id, Id], dict[int, Envelope]] = defaultdict(dict)
        self._after_timeouts: dict[int, list[Any]] = {}
        self._trials: dict[tuple[int, int], tuple[Effect, ...]] = {}

    def add(self, envelope: Envelope) -> bool:
        """Note that a message is sent. Returns whether it is new."""
        sent = self._channels[envelope.channel]
        is_new = id(envelope) not in sent
        sent[id(envelope)] = envelope
        return is_new

    def suspect(self, local: Any, envelope: Envelope) -> None:
        """Look ahead for the messages of this class that get the same reaction."""
        self._suspect_classes.add(type(envelope.message))
        self._suspects.add((type(envelope.message), self._reaction(local, envelope)))

    def is_early(self, local: Any, envelope: Envelope) -> bool:
        """Whether timeouts and other messages of the same sender can make the receiver act on it."""
        if type(envelope.message) not in self._suspect_classes:
            return False
        reaction = self._reaction(local, envelope)
        if (type(envelope.message), reaction) not in self._suspects:
            return False
        others = self._channels[envelope.channel]
        if id(envelope) not in others:
            # The messages that were sent with it are not known yet either.
            return True
        reached = {id(local)}
        level = [local]
        # The limit applies between levels, because the order of the messages depends on the workers.
        while level and len(reached) < MAX_STATES_AHEAD:
            following = []
            for after in (after for state in level for after in self._next_states(state, envelope)):
                if id(after) not in reached:
                    reached.add(id(after))
                    later = self._reaction(after, envelope)
                    if later == "acts":
                        return True
                    if later == reaction:
                        following.append(after)
            level = following
        return False

    def _next_states(self, local: Any, envelope: Envelope) -> Iterator[Any]:
        for other in self._channels[envelope.channel].values():
            yield from (effect.local for effect in self._trial(local, other))
        if id(local) not in self._after_timeouts:
            effects = self._model.try_timeouts(local)
            self._after_timeouts[id(local)] = [effect.local for effect in effects]
        yield from self._after_timeouts[id(local)]

    def _reaction(self, local: Any, envelope: Envelope) -> Reaction:
        effects = self._trial(local, envelope)
        if any(effect.changes(local) for effect in effects):
            return "acts"
        return "ignores" if effects else "refuses"

    def _trial(self, local: Any, envelope: Envelope) -> tuple[Effect, ...]:
        key = id(local), id(envelope)
        if key not in self._trials:
            self._trials[key] = self._model.try_delivery(local, envelope) or ()
        return self._trials[key]

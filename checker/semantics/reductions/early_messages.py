"""Tells a message that is only early from one that is stale, before a search has seen it accepted.

For example, a follower ignores an entry until the message that announces the new leader has arrived.
A pass that removed the entry would be refuted. Keeping a message is always sound, so no verdict depends
on these answers, and their calls to the model need no verification.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from itertools import islice
from typing import Any, Literal

from splitbrain.semantics.calls.handlers import ModelCache
from splitbrain.spec.protocol import Envelope
from splitbrain.spec.values import Id

#: The look ahead takes no further step once it has reached this many local states.
MAX_STATES_AHEAD = 50

#: A local state, and a message to its process.
Pair = tuple[Any, Envelope]
#: What a handler does with a message.
Reaction = Literal["acts", "ignores", "refuses"]


class EarlyMessages:
    """Local states and envelopes are interned, and keyed by `id()`.

    Looking ahead for a stale message is costly, because it finds nothing. It is therefore done only for
    the kinds of messages that were removed wrongly, and only as far as would have prevented that.
    """

    def __init__(self, model: ModelCache) -> None:
        self._model = model
        #: The steps to look ahead, by the name of a message's class and by the reaction to it.
        self.steps: dict[str, dict[Reaction, int]] = {}
        self._channels: dict[tuple[Id, Id], dict[int, Envelope]] = defaultdict(dict)
        #: By a local state and a sender: how many of its messages were tried, and the next states.
        self._following: dict[tuple[int, Id | None], tuple[int, dict[int, Any]]] = {}
        self._reactions: dict[tuple[int, int], Reaction] = {}

    def add(self, envelope: Envelope) -> bool:
        """Note that a message is sent. Returns whether it is new."""
        sent = self._channels[envelope.channel]
        is_new = id(envelope) not in sent
        sent[id(envelope)] = envelope
        return is_new

    def learn(self, wrong: Sequence[Pair]) -> bool:
        """Look ahead far enough to keep these messages. If that fails, stop, and return False."""
        needed: dict[tuple[str, Reaction], int] = {}
        for local, envelope in wrong:
            cls = type(envelope.message).__name__
            reaction = self._reaction(local, envelope)
            steps = self._steps_to_action(local, envelope, MAX_STATES_AHEAD)
            earlier_steps = self.steps.get(cls, {}).get(reaction, 0)
            # If it has looked that far, the message that makes the receiver act was not yet known.
            if steps <= earlier_steps:
                self.steps.clear()
                return False
            # After a second mistake, the distance may keep growing, as in a stream of entries.
            steps = MAX_STATES_AHEAD if earlier_steps else steps
            needed[cls, reaction] = max(needed.get((cls, reaction), 0), steps)
        for (cls, reaction), steps in needed.items():
            self.steps.setdefault(cls, {})[reaction] = steps
        return True

    def is_early(self, local: Any, envelope: Envelope) -> bool:
        """Whether timeouts and other messages of the same sender can make the receiver act on it."""
        by_reaction = self.steps.get(type(envelope.message).__name__)
        max_steps = by_reaction and by_reaction.get(self._reaction(local, envelope))
        if not max_steps:
            return False
        # If the message is new, so are those that were sent with it.
        is_new = id(envelope) not in self._channels[envelope.channel]
        return is_new or bool(self._steps_to_action(local, envelope, max_steps))

    def _steps_to_action(self, local: Any, envelope: Envelope, max_steps: int) -> int:
        """The fewest steps after which the receiver acts on the message; 0 if none are found."""
        reaction = self._reaction(local, envelope)
        reached = {id(local)}
        level = [local]
        for steps in range(1, max_steps + 1):
            following = []
            for after in (after for state in level for after in self._next_states(state, envelope)):
                if id(after) not in reached:
                    reached.add(id(after))
                    later = self._reaction(after, envelope)
                    if later == "acts":
                        return steps
                    if later == reaction:
                        following.append(after)
            level = following
            # The limit applies between levels, because the order within one depends on the workers.
            if not level or len(reached) >= MAX_STATES_AHEAD:
                break
        return 0

    def _next_states(self, local: Any, envelope: Envelope) -> Iterable[Any]:
        """The local states after a timeout, or after any message of this envelope's channel."""
        key = id(local), envelope.src
        if key not in self._following:
            effects = self._model.try_timeouts(local)
            self._following[key] = 0, {id(effect.local): effect.local for effect in effects}
        tried, states = self._following[key]
        sent = self._channels[envelope.channel]
        if tried < len(sent):
            for other in islice(sent.values(), tried, None):
                for effect in self._model.try_delivery(local, other) or ():
                    states[id(effect.local)] = effect.local
            self._following[key] = len(sent), states
        return states.values()

    def _reaction(self, local: Any, envelope: Envelope) -> Reaction:
        key = id(local), id(envelope)
        if key not in self._reactions:
            effects = self._model.try_delivery(local, envelope) or ()
            reaction: Reaction = "ignores" if effects else "refuses"
            acts = any(effect.changes(local) for effect in effects)
            self._reactions[key] = "acts" if acts else reaction
        return self._reactions[key]

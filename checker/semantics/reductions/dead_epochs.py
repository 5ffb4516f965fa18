"""Dead-message removal modulo a shift of all epochs.

A search sees only finitely many rounds, while a message falls behind without limit. So local
transitions are kept with their lowest round at 0, and a message whose epochs are all lower is tested
once, as an *ancient* one: its epochs cannot be incremented, so no handler can tell how much lower they
are.
"""

from typing import Any

from splitbrain.semantics.reductions.dead_messages import DeadMessages
from splitbrain.semantics.reductions.early_messages import Pair
from splitbrain.spec.protocol import Envelope


class DeadEpochs(DeadMessages):
    """Like `DeadMessages`, but a transition stands for all its shifts."""

    def _stay_dead(self) -> bool:
        # A transition may concern a message under any shift.
        return not self._untested

    def _is_dead(self, local: Any, envelope: Envelope) -> bool:
        start = self._lowered(local, envelope)
        known = self._dead[id(start[1])]
        if id(start[0]) not in known:
            known[id(start[0])] = self._is_always_ignored(start)
        return known[id(start[0])]

    def _is_always_ignored(self, start: Pair) -> bool:
        shifts = self._model.shifts
        waiting = [start]
        seen = {tuple(map(id, start))}
        for local, envelope in waiting:
            own = shifts.span(local)
            sent = shifts.span(envelope)
            is_ancient = bool(own and sent and sent[1] < 0)
            if type(envelope.message) in self._pinned_classes:
                return False
            if not self._model.ignores(local, shifts.shifted(envelope, 0, is_ancient)):
                return False
            for successor in self._successors[id(local)].values():
                later = shifts.span(successor)
                # A node without an epoch may get any, and an epoch that decreases may do so without
                # limit.
                if sent and later and (not own or (later[0] < 0 and later[1] < sent[0])):
                    return False
                # An ancient message may be older or younger than an epoch that comes from elsewhere.
                fallen = max(0, -later[0]) if later and is_ancient else 0
                for rounds in range(fallen + 1):
                    pair = self._lowered(successor, shifts.shifted(envelope, -rounds))
                    if (key := tuple(map(id, pair))) not in seen:
                        seen.add(key)
                        waiting.append(pair)
        return True

    def _lowered(self, local: Any, envelope: Envelope) -> Pair:
        """The pair with the receiver's lowest round at 0, and the message's highest at -1 or above."""
        shifts = self._model.shifts
        own = shifts.span(local)
        sent = shifts.span(envelope)
        low = (own or sent or (0, 0))[0]
        gap = max(0, low - 1 - sent[1]) if sent else 0
        return shifts.shifted(local, -low), shifts.shifted(envelope, gap - low)

    def _add(self, before: Any, after: Any) -> None:
        shifts = self._model.shifts
        low = (shifts.span(before) or shifts.span(after) or (0, 0))[0]
        super()._add(shifts.shifted(before, -low), shifts.shifted(after, -low))

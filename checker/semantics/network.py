"""The three kinds of network. The messages in flight are a tuple in a fixed order.

bag: an unordered multiset; delivery consumes a message.
set: a message stays and can be delivered repeatedly, which covers loss, duplication and reordering.
fifo: messages from one node to another arrive in the order in which they were sent.
"""

from bisect import bisect_right
from collections.abc import Callable, Iterable, Iterator
from typing import Any, Literal

import attrs

from splitbrain.spec.protocol import Envelope
from splitbrain.spec.values import Id

Flight = tuple[Envelope, ...]
NetworkKind = Literal["bag", "set", "fifo"]


@attrs.frozen
class Network:
    """The semantics of a network. `key` orders envelopes by content, never by hash.

    In a bag or set, the messages in flight are sorted by `key`. In a fifo network they are sorted
    by (destination, source), and oldest first within a channel.
    """

    kind: NetworkKind
    key: Callable[[Envelope], Any]

    def _order(self, envelope: Envelope) -> Any:
        if self.kind == "fifo":
            dst, src = envelope.channel
            return dst.kind, dst.number, src.kind, src.number
        return self.key(envelope)

    def put(self, flight: Flight, envelopes: Iterable[Envelope]) -> Flight:
        """The messages in flight after these are sent, in order."""
        for envelope in envelopes:
            # After equal keys, so that a channel keeps its order.
            at = bisect_right(flight, self._order(envelope), key=self._order)
            if self.kind == "set" and at and flight[at - 1] == envelope:
                continue
            flight = (*flight[:at], envelope, *flight[at:])
        return flight

    def deliverable(self, flight: Flight) -> Iterator[Envelope]:
        """The distinct envelopes that may arrive next, in order."""
        # A set has no second copies, and grows too large to be searched for them in every step.
        return iter(flight) if self.kind == "set" else self._without_later_copies(flight)

    def _without_later_copies(self, flight: Flight) -> Iterator[Envelope]:
        """The first copy of each message in a bag, or the first message of each channel."""
        previous: Envelope | None = None
        for envelope in flight:
            if self.kind == "fifo":
                new = previous is None or self._order(previous) != self._order(envelope)
            else:
                # In Python != takes twice as long.
                new = not (envelope is previous or envelope == previous)
            if new:
                yield envelope
            previous = envelope

    def delivered(self, flight: Flight, envelope: Envelope) -> Flight:
        """The messages in flight after the envelope is delivered."""
        return flight if self.kind == "set" else self.lost(flight, envelope)

    def lost(self, flight: Flight, envelope: Envelope) -> Flight:
        """The messages in flight without one copy of the envelope: in a channel, the oldest."""
        # Envelopes are usually interned, and comparing their content is slow.
        places = [*map(id, flight)]
        at = places.index(id(envelope)) if id(envelope) in places else flight.index(envelope)
        return flight[:at] + flight[at + 1 :]

    def emptied(self, flight: Flight, envelope: Envelope) -> Flight:
        """The messages in flight without any in the channel of the envelope."""
        return tuple(e for e in flight if e.channel != envelope.channel)

    def duplicated(self, flight: Flight, envelope: Envelope) -> Flight:
        """The messages in flight with one more copy, which in a channel directly follows the first."""
        at = flight.index(envelope)
        return (*flight[:at], envelope, *flight[at:])

    def without(self, flight: Flight, dead: frozenset[Id]) -> Flight:
        """The messages in flight without those to processes that can never restart."""
        return tuple(e for e in flight if e.dst not in dead) if dead else flight

"""The model from which `loss_table.py` finds out when a message can be lost.

The sender sends its first message once. Each property is violated if the check sees a run in which
that message is lost.
"""

from typing import Literal

from attrs import evolve, frozen

import splitbrain as sb

SENDER, RECEIVER = sb.ids("n", 2)


@frozen
class First: ...


@frozen
class Second: ...


@frozen
class Node:
    """No field is lost in a crash, so that a crash can affect only the messages."""

    id: sb.Id
    has_restarts: bool
    up: bool = True
    sent: int = sb.durable(0)
    has_first: bool = sb.durable(False)
    #: The receiver has acted on its evidence, although it did not have the first message.
    has_acted_without_first: bool = sb.durable(False)


@sb.invariant()
def nothing_is_missed(nodes):
    """The receiver never acts without a message that was sent."""
    sender, receiver = nodes
    return not (sender.sent and receiver.has_acted_without_first)


def _has_arrived(nodes, world):
    """The goal of the other properties. It is not required during an outage that may still end."""
    sender, receiver = nodes
    if world.cut or world.paused or RECEIVER in world.down:
        return True
    if SENDER in world.down and sender.has_restarts:
        return True
    return receiver.has_first or not sender.sent


@sb.eventually_always(holds="always")
def must_arrive(nodes, world):
    """The first message eventually arrives."""
    return _has_arrived(nodes, world)


@sb.at_rest(holds="always")
def has_arrived_at_rest(nodes, world):
    """The first message has arrived in every quiescent state."""
    return _has_arrived(nodes, world)


@sb.recoverable(holds="always")
def can_arrive(nodes, world):
    """The first message can always still arrive."""
    return _has_arrived(nodes, world)


@frozen
class LossProbe(sb.Protocol):
    """One node sends a message to another node, and never resends it."""

    nodes: int = 2
    #: What makes the receiver act: a later message, the sender's reply to a poll, or a poll that the
    #: sender does not answer.
    evidence: Literal["none", "second-message", "reply", "silence"] = "none"
    #: Whether the scope lets a crashed node restart.
    has_restarts: bool = False

    properties = (nothing_is_missed, must_arrive, has_arrived_at_rest, can_arrive)

    def initial(self, id):
        """Nothing has been sent."""
        return Node(id, has_restarts=self.has_restarts)

    def may_send(self, s):
        """Whether this node has a further message to send."""
        total = 2 if self.evidence == "second-message" else 1
        return s.id == SENDER and s.sent < total

    @sb.timeout(when=may_send)
    def send(self, s):
        """Send the next message."""
        message = Second() if s.sent else First()
        return sb.Outcome(evolve(s, sent=s.sent + 1), [sb.Send(RECEIVER, message)])

    @sb.upon(First)
    def take_first(self, s, msg):
        """Record the arrival."""
        return sb.Outcome(evolve(s, has_first=True))

    @sb.upon(Second)
    def take_second(self, s, msg):
        """Record a gap."""
        return sb.Outcome(evolve(s, has_acted_without_first=not s.has_first))

    @sb.poll(reply=lambda s: s.sent, when=lambda s: s.id == RECEIVER and not s.has_first)
    def ask(self, s, replies):
        """Ask the sender how many messages it has sent."""
        is_told = self.evidence == "reply" and replies.get(SENDER)
        is_alone = self.evidence == "silence" and not replies
        if is_told or is_alone:
            return sb.Outcome(evolve(s, has_acted_without_first=True))
        return ()

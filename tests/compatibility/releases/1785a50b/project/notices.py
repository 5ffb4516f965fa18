"""n1 sends two notices to n2."""

from attrs import evolve, frozen

from splitbrain import (
    Budget, Environment, Id, Outcome, Protocol, Send, Suspect, Trust,
    at_rest, durable, infinitely_often, invariant, timeout, tolerates, upon,
)

SENDER = Id("n", 1)
RECEIVER = Id("n", 2)


@frozen
class Notice:
    number: int


@frozen
class Node:
    id: Id
    sent: bool = durable(False)
    received: frozenset[int] = durable(frozenset())
    suspects: bool = False
    blinks: bool = False


def is_informed(nodes, world):
    if world.down or world.cut or world.paused:
        return True
    return any(len(node.received) == 2 for node in nodes)


@at_rest()
def ends_informed(nodes, world):
    """In the end, both notices have arrived, unless there is an outage."""
    return is_informed(nodes, world)


@infinitely_often()
def gets_informed(nodes, world):
    """Both notices arrive, unless there is an outage."""
    return is_informed(nodes, world)


@invariant()
def no_gap(nodes):
    """The second notice arrives only after the first."""
    return all(node.received != {2} for node in nodes)


@invariant()
def only_sent_notices(nodes):
    """A notice arrives only after it was sent. No loss can break this."""
    return any(node.sent for node in nodes) or not any(node.received for node in nodes)


@tolerates(bounds={"nodes": ()})
@frozen
class Once(Protocol):
    """It never resends."""

    nodes: int = 2
    properties = (ends_informed,)

    def initial(self, id):
        return Node(id)

    @timeout(when=lambda s: s.id == SENDER and not s.sent)
    def announce(self, s):
        return Outcome(evolve(s, sent=True), [Send(RECEIVER, Notice(1)), Send(RECEIVER, Notice(2))])

    @upon(Notice)
    def receive(self, s, msg, src):
        return Outcome(evolve(s, received=s.received | {msg.number}))


@frozen
class Lossy(Once):
    environment = Environment(links="lossy")


@frozen
class Reliable(Once):
    environment = Environment(links="reliable")


@frozen
class Ordered(Once):
    environment = Environment(network="fifo")
    properties = (no_gap,)


@frozen
class Safe(Once):
    properties = (only_sent_notices,)


@frozen
class Watching(Once):
    """A message can be lost only after the failure detector has reported the outage."""

    environment = Environment(detector="perfect")

    @upon(Suspect)
    def suspect(self, s, peer):
        return () if s.suspects else Outcome(evolve(s, suspects=True))

    @upon(Trust)
    def trust(self, s, peer):
        return Outcome(evolve(s, suspects=False)) if s.suspects else ()


@frozen
class Blinking(Once):
    """It never comes to rest, so a counterexample ends in a cycle."""

    properties = (gets_informed,)

    @timeout(when=lambda s: s.sent)
    def blink(self, s):
        return Outcome(evolve(s, blinks=not s.blinks))


@frozen
class SafeWatching(Watching):
    properties = (only_sent_notices,)


@frozen
class SafeRestarting(Safe):
    environment = Environment(network="fifo", links="lossy", budget=Budget(crashes=1, restarts=1))

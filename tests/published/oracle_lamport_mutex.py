"""Mutual exclusion by logical clocks, without a coordinator.

Rules: Lamport, "Time, Clocks, and the Ordering of Events in a Distributed System" (1978), as the
specification LamportMutex in tlaplus/Examples has them, with its bound on clocks and its invariants.
"""

from collections.abc import Sequence

from attrs import evolve, frozen

from splitbrain import (
    Envelope,
    Environment,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    Send,
    bound,
    invariant,
    timeout,
    to,
    upon,
)


@frozen(cache_hash=True)
class Request:
    clock: int


@frozen(cache_hash=True)
class Acknowledge:
    """The request has arrived."""


@frozen(cache_hash=True)
class Release:
    """The critical section is free again."""


@frozen(cache_hash=True)
class Node:
    """requests: the nodes known to want the lock, each with the clock of its request."""

    id: Id
    clock: int = 1
    requests: frozenset[tuple[int, Id]] = frozenset()
    acknowledged: frozenset[Id] = frozenset()
    critical: bool = False


@invariant()
def mutual_exclusion(views: Sequence[Node]) -> bool:
    """No two processes are in the critical section. [Mutex]"""
    return sum(view.critical for view in views) < 2


@invariant()
def channels_are_short(messages: Sequence[Envelope]) -> bool:
    """At most three messages are on their way from one process to another. [BoundedNetwork]"""
    links = [(envelope.src, envelope.dst) for envelope in messages]
    return all(links.count(link) < 4 for link in set(links))


@frozen
class LamportMutex(Protocol[Node]):
    #: The highest clock.
    clocks: int = bound(6)

    environment = Environment(network="fifo")
    properties = (mutual_exclusion, channels_are_short)

    def initial(self, id: Id) -> Node:
        return Node(id)

    @bound()
    def clocks_are_low(self, views: Sequence[Node]) -> bool:
        return all(view.clock <= self.clocks for view in views)

    def without(self, s: Node, id: Id) -> frozenset[tuple[int, Id]]:
        return frozenset(request for request in s.requests if request[1] != id)

    @timeout(when=lambda s: all(id != s.id for _, id in s.requests))
    def request(self, s: Node) -> Outcomes:
        requests = s.requests | {(s.clock, s.id)}
        after = evolve(s, requests=requests, acknowledged=frozenset([s.id]))
        return Outcome(after, to(self.others(s), Request(s.clock)))

    @upon(Request)
    def hear(self, s: Node, msg: Request, src: Id) -> Outcomes:
        clock, requests = max(s.clock, msg.clock) + 1, s.requests | {(msg.clock, src)}
        return Outcome(evolve(s, clock=clock, requests=requests), [Send(src, Acknowledge())])

    @upon(Acknowledge)
    def count(self, s: Node, msg: Acknowledge, src: Id) -> Outcomes:
        return Outcome(evolve(s, acknowledged=s.acknowledged | {src}))

    @upon(Release)
    def forget(self, s: Node, msg: Release, src: Id) -> Outcomes:
        return Outcome(evolve(s, requests=self.without(s, src)))

    def is_first(self, s: Node) -> bool:
        """Whether nobody asked earlier; where two clocks are equal, the lower id counts."""
        return min(s.requests)[1] == s.id

    @timeout(when=lambda s: not s.critical)
    def enter(self, s: Node) -> Outcomes:
        if len(s.acknowledged) < self.nodes or not self.is_first(s):
            return ()
        return Outcome(evolve(s, critical=True))

    @timeout(when=lambda s: s.critical)
    def leave(self, s: Node) -> Outcomes:
        requests = self.without(s, s.id)
        after = evolve(s, critical=False, acknowledged=frozenset(), requests=requests)
        return Outcome(after, to(self.others(s), Release()))

"""Termination detection on a ring: Safra's algorithm.

Rules: Dijkstra, "Shmuel Safra's version of termination detection" (EWD 998, 1987), as the specification
EWD998PCal in tlaplus/Examples has them, with its bound. The token is a message that is on its way from
the start; nobody sees who has sent it, nor who has sent a message of the computation.
"""

from collections.abc import Iterator, Sequence
from itertools import product

from attrs import evolve, frozen

from splitbrain import (
    Cluster,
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
    upon,
)


@frozen(cache_hash=True)
class Token:
    """The probe's count so far, and whether it has met a black node."""

    count: int
    black: bool


@frozen(cache_hash=True)
class Work:
    """A message of the computation whose end is to be found out."""


@frozen(cache_hash=True)
class Node:
    """counter: messages sent, less those received."""

    id: Id
    active: bool
    black: bool = True
    counter: int = 0


Nodes = Sequence[Node]


def _token(messages: Sequence[Envelope]) -> tuple[int, Token]:
    """At which node the token is, from 0 on, and the token."""
    return next((e.dst.number - 1, e.message) for e in messages if type(e.message) is Token)


@invariant()
def termination_detection(views: Nodes, messages: Sequence[Envelope]) -> bool:
    """When the first node finds that all is done, nobody works and no work is on its way. [EWD 998]"""
    at, token = _token(messages)
    first = views[0]
    if at or token.black or first.black or first.active or token.count + first.counter:
        return True
    return len(messages) == 1 and not any(node.active for node in views)


@invariant()
def safra(views: Nodes, messages: Sequence[Envelope]) -> bool:
    """Every unreceived message is in flight; and the token is right about the nodes behind it, or
    some node ahead of it has more to report. [EWD 998, P0 to P4]"""
    counters = [node.counter for node in views]
    if len(messages) - 1 != sum(counters):
        return False
    at, token = _token(messages)
    behind = views[at + 1 :]
    return (
        token.black
        or any(node.black for node in views[: at + 1])
        or sum(counters[: at + 1]) + token.count > 0
        or (token.count == sum(counters[at + 1 :]) and not any(node.active for node in behind))
    )


@frozen
class EWD998(Protocol):
    environment = Environment()
    properties = (termination_detection, safra)

    #: How many more messages a node may send than receive.
    most: int = bound(2)

    def clusters(self) -> Iterator[Cluster]:
        first, *_ = ids = self.processes()
        for active in product((False, True), repeat=len(ids)):
            nodes = [Node(id, works) for id, works in zip(ids, active, strict=True)]
            yield Cluster(nodes, [Envelope(None, first, Token(0, True))])

    @bound()
    def few_are_sent(self, views: Nodes) -> bool:
        return all(node.counter <= self.most for node in views)

    @upon(Token, anonymous=True)
    def token(self, s: Node, msg: Token) -> Outcomes:
        if s.id.number > 1:
            if s.active:
                return ()
            onwards = Token(msg.count + s.counter, msg.black or s.black)
            return Outcome(evolve(s, black=False), [Send(Id("n", s.id.number - 1), onwards)])
        if not (msg.black or s.black or s.counter + msg.count):
            return ()
        return Outcome(evolve(s, black=False), [Send(Id("n", self.nodes), Token(0, False))])

    @timeout(when=lambda s: s.active)
    def send(self, s: Node) -> Outcomes:
        after = evolve(s, counter=s.counter + 1)
        return tuple(Outcome(after, [Send(other, Work())]) for other in self.others(s))

    @upon(Work, anonymous=True)
    def work(self, s: Node, msg: Work) -> Outcomes:
        return Outcome(evolve(s, active=True, black=True, counter=s.counter - 1))

    @timeout(when=lambda s: s.active)
    def stop(self, s: Node) -> Outcomes:
        return Outcome(evolve(s, active=False))

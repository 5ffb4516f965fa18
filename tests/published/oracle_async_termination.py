"""Termination detection as an abstract service, with messages that take time.

Rules: the specification AsyncTerminationDetection of tlaplus/Examples. Messages are counted at their
receiver, and only a state constraint bounds them. A process of its own holds the announcement.
"""

from collections.abc import Iterable, Iterator, Sequence
from itertools import product

from attrs import evolve, frozen

from splitbrain import (
    Cluster,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    bound,
    ids,
    leads_to,
    meet,
    poll,
    timeout,
)

DETECTOR = Id("detector", 0)


@frozen(cache_hash=True)
class Node:
    id: Id
    active: bool
    pending: int = 0


@frozen(cache_hash=True)
class Detector:
    id: Id
    detected: bool = False


def terminated(states: Iterable[Node | Detector]) -> bool:
    return not any(s.active or s.pending for s in states if isinstance(s, Node))


@leads_to(terminated)
def termination_is_announced(views: Sequence[Node | Detector]) -> bool:
    """Termination is detected. [Live]"""
    return views[-1].detected


@frozen
class AsyncTermination(Protocol):
    def processes(self) -> tuple[Id, ...]:
        return (*ids("n", self.nodes), DETECTOR)

    def clusters(self) -> Iterator[Cluster]:
        for flags in product((False, True), repeat=self.nodes):
            nodes = list(map(Node, ids("n", self.nodes), flags))
            for detected in sorted({False, terminated(nodes)}):
                yield Cluster([*nodes, Detector(DETECTOR, detected)])

    @bound()
    def few_pending(self, views: Sequence[Node | Detector]) -> bool:
        return all(view.pending <= 3 for view in views[:-1])

    @meet(when=lambda s: s.active, fairness="none")
    def send(self, s: Node, to: Node) -> Outcomes:
        return Outcome(s, to=evolve(to, pending=to.pending + 1))

    @timeout(when=lambda s: s.active, fairness="none")
    def send_to_itself(self, s: Node) -> Outcomes:
        return Outcome(evolve(s, pending=s.pending + 1))

    @timeout(when=lambda s: s.pending > 0, fairness="none")
    def receive(self, s: Node) -> Outcomes:
        return Outcome(evolve(s, active=True, pending=s.pending - 1))

    @poll(when=lambda s: s.active, fairness="none")
    def finish(self, s: Node, peers: dict[Id, Node | Detector]) -> Outcomes:
        """The last node to finish may announce termination in the same step."""
        after = evolve(s, active=False)
        if not terminated([after, *peers.values()]):
            return Outcome(after)
        return Outcome(after), Outcome(after, peers={DETECTOR: Detector(DETECTOR, True)})

    def is_idle(self, s: Node) -> bool:
        return terminated([s])

    @poll(reply=is_idle)
    def detect(self, s: Detector, replies: dict[Id, bool]) -> Outcomes:
        return Outcome(evolve(s, detected=True)) if all(replies.values()) else ()

"""A ring that stabilises to one token from any state.

Rules: Dijkstra, "Self-stabilizing systems in spite of distributed control" (EWD 426), as in the
specification TokenRing of tlaplus/Examples. Every assignment of counters is an initial state.
"""

from collections.abc import Sequence

from attrs import evolve, frozen

from splitbrain import Id, Outcome, Outcomes, Protocol, eventually_always, meet, weak


@frozen(cache_hash=True)
class Node:
    id: Id
    counter: int


def stabilises(values: int):
    @eventually_always()
    def one_token(views: Sequence[Node]) -> bool:
        """A prefix of the ring has the first node's counter, and the rest is one behind. [Stab]"""
        lags = [(views[0].counter - view.counter) % values for view in views]
        return lags == sorted(lags) and lags[-1] <= 1

    return one_token


@frozen
class TokenRing(Protocol[Node]):
    #: The number of values of a counter (M).
    values: int = 6

    def initial(self, id: Id) -> tuple[Node, ...]:
        return tuple(Node(id, counter) for counter in range(self.values))

    @meet()
    def move(self, s: Node, left: Node) -> Outcomes:
        """The first node increments a counter that has come round; the others copy it."""
        if left.id.number % self.nodes + 1 != s.id.number:
            return ()
        if s.id.number > 1:
            return Outcome(evolve(s, counter=left.counter))
        if s.counter != left.counter:
            return ()
        return Outcome(evolve(s, counter=(s.counter + 1) % self.values))

    def fairness(self):
        return (weak(),)

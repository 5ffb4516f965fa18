"""Dining philosophers who hand over dirty forks.

Rules: Chandy and Misra, "The drinking philosophers problem" (1984), as in the specification
DiningPhilosophers of tlaplus/Examples. Philosopher i sits between the forks i and i + 1, from 0.
"""

from collections.abc import Sequence
from typing import Literal

from attrs import evolve, frozen

from splitbrain import Id, Outcome, Outcomes, Protocol, infinitely_often, shared, timeout, weak
from tests.published.families import named
from tests.published.oracles import put


@frozen
class Philosopher:
    id: Id
    at: Literal["loop", "eat", "think"] = "loop"
    hungry: bool = True


@frozen
class Table:
    """holders: the seat that has each fork."""

    id: Id
    holders: tuple[int, ...]
    dirty: frozenset[int]


def does_not_starve(seat: int):
    def is_fed(views: Sequence[Philosopher]) -> bool:
        """This philosopher is not hungry. [NobodyStarves]"""
        return not views[seat].hungry

    return infinitely_often()(named(is_fed, seat))


@frozen
class Philosophers(Protocol[Philosopher]):
    #: One weak fairness condition for each philosopher, or one for all.
    each_is_fair: bool = True

    def initial(self, id: Id) -> Philosopher:
        return Philosopher(id)

    @shared()
    def table(self, id: Id) -> Table:
        seats = tuple(range(self.nodes))
        return Table(id, put(seats, 1, 0), frozenset(seats))

    def forks(self, s: Philosopher) -> tuple[int, int]:
        return s.id.number - 1, s.id.number % self.nodes

    @timeout(when=lambda s: s.at == "loop")
    def look(self, s: Philosopher, table: Table) -> Outcomes:
        """Clean and hand over one dirty fork, the left one first, and choose what to do next."""
        seat = s.id.number - 1
        left, right = self.forks(s)
        held = {fork for fork in (left, right) if table.holders[fork] == seat}
        can_eat = held - table.dirty == {left, right}
        after = evolve(s, at="think" if not s.hungry else "eat" if can_eat else "loop")
        for fork, neighbour in ((left, (seat - 1) % self.nodes), (right, right)):
            if fork in held & table.dirty:
                holders = put(table.holders, fork, neighbour)
                return Outcome(after, table=Table(table.id, holders, table.dirty - {fork}))
        return Outcome(after)

    @timeout(when=lambda s: s.at == "eat")
    def eat(self, s: Philosopher, table: Table) -> Outcomes:
        used = evolve(table, dirty=table.dirty.union(self.forks(s)))
        return Outcome(evolve(s, at="loop", hungry=False), table=used)

    @timeout(when=lambda s: s.at == "think")
    def think(self, s: Philosopher) -> Outcomes:
        return Outcome(evolve(s, at="loop", hungry=True))

    def fairness(self):
        if self.each_is_fair:
            return tuple(weak(processes=[id]) for id in self.processes())
        return (weak(),)

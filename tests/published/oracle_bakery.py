"""The bakery algorithm, on memory that may be read while it is being written.

Rules: Lamport, the specification Bakery in tlaplus/Examples, with its invariants. Each process writes
its own variables, and reads those of one other at a time. A read during a write may return any value.
"""

from collections.abc import Sequence
from typing import Literal

from attrs import evolve, frozen

from splitbrain import Environment, Id, Outcome, Outcomes, Protocol, bound, invariant, meet, timeout

At = Literal["idle", "e1", "e2", "e3", "e4", "w1", "w2", "critical", "exit"]


#: The process that every process initially points to.
FIRST = Id("n", 1)


@frozen(cache_hash=True)
class Process:
    id: Id
    at: At = "idle"
    ticket: int = 0
    choosing: bool = False
    unchecked: frozenset[Id] = frozenset()
    highest: int = 0
    next: Id = FIRST


Views = Sequence[Process]


def before(i: Process, j: Process) -> bool:
    """Whether j will take a later turn than i, unless i takes another ticket."""
    if not i.ticket:
        return False
    if j.at == "e2":
        return i.id in j.unchecked or j.highest >= i.ticket
    if j.at == "e3":
        return j.highest >= i.ticket
    if j.at in ("e4", "w1", "w2"):
        return (i.ticket, i.id) < (j.ticket, j.id) and (j.at == "e4" or i.id in j.unchecked)
    return j.at != "critical"


def is_in_order(i: Process, views: Views) -> bool:
    """Whether the state of a process fits to where it stands, and to the others."""
    others = {j.id: j for j in views if j.id != i.id}
    passed = [j for j in others.values() if j.id not in i.unchecked]
    if i.at in ("e2", "e3"):
        return i.choosing
    if i.at == "e4":
        return i.ticket > 0
    if i.at == "critical":
        return i.ticket > 0 and all(before(i, j) for j in others.values())
    if i.at not in ("w1", "w2"):
        return True
    if not i.ticket or i.id in i.unchecked or not all(before(i, j) for j in passed):
        return False
    if i.at == "w1":
        return True
    if i.next == i.id:
        return False
    j = others[i.next]
    looked = j.at == "e3" or (j.at == "e2" and i.id not in j.unchecked)
    return j.highest >= i.ticket or not looked


@invariant()
def inductive(views: Views) -> bool:
    """Everybody's ticket counts for all who come later. [Inv]"""
    return all(is_in_order(view, views) for view in views)


@invariant()
def mutual_exclusion(views: Views) -> bool:
    """No two processes are in the critical section. [MutualExclusion]"""
    return sum(view.at == "critical" for view in views) < 2


@frozen
class Bakery(Protocol[Process]):
    tickets: int = bound(2)

    environment = Environment()
    properties = (mutual_exclusion, inductive)

    def initial(self, id: Id) -> Process:
        return Process(id)

    def other(self, s: Process) -> frozenset[Id]:
        return frozenset(self.others(s))

    @timeout(when=lambda s: s.at == "idle")
    def begin(self, s: Process) -> Outcomes:
        return Outcome(evolve(s, at="e1"))

    @timeout(when=lambda s: s.at in ("e1", "e4"))
    def write_choosing(self, s: Process) -> Outcomes:
        """The flag may have any value while it is written."""
        after = evolve(s, unchecked=self.other(s), choosing=s.at == "e1")
        after = evolve(after, at="e2", highest=0) if s.at == "e1" else evolve(after, at="w1")
        return Outcome(evolve(s, choosing=not s.choosing)), Outcome(after)

    def shown(self, s: Process) -> tuple[Id, int, bool]:
        return s.id, s.ticket, s.choosing

    @meet(reply=shown, when=lambda s: s.at == "e2")
    def look(self, s: Process, peer: tuple[Id, int, bool]) -> Outcomes:
        id, ticket, _ = peer
        if id not in s.unchecked:
            return ()
        return Outcome(evolve(s, unchecked=s.unchecked - {id}, highest=max(s.highest, ticket)))

    @timeout(when=lambda s: s.at in ("e2", "w1") and not s.unchecked)
    def go_on(self, s: Process) -> Outcomes:
        return Outcome(evolve(s, at="e3" if s.at == "e2" else "critical"))

    @timeout(when=lambda s: s.at in ("e3", "exit"))
    def write_ticket(self, s: Process) -> Outcomes:
        """The ticket may have any value while it is written."""
        made = [evolve(s, ticket=ticket) for ticket in range(self.tickets + 1)]
        if s.at == "exit":
            made.append(evolve(s, ticket=0, at="idle"))
        else:
            made += [evolve(s, ticket=t, at="e4") for t in range(s.highest + 1, self.tickets + 1)]
        return tuple(map(Outcome, made))

    @meet(reply=shown, when=lambda s: s.at == "w1")
    def choose_next(self, s: Process, peer: tuple[Id, int, bool]) -> Outcomes:
        id, _, choosing = peer
        return Outcome(evolve(s, at="w2", next=id)) if id in s.unchecked and not choosing else ()

    def comes_first(self, s: Process, id: Id, ticket: int) -> bool:
        """Whether a process need not wait for another with this ticket."""
        return not ticket or (s.ticket, s.id) < (ticket, id)

    @meet(reply=shown, when=lambda s: s.at == "w2")
    def wait(self, s: Process, peer: tuple[Id, int, bool]) -> Outcomes:
        id, ticket, _ = peer
        if id != s.next or not self.comes_first(s, id, ticket):
            return ()
        return Outcome(evolve(s, at="w1", unchecked=s.unchecked - {id}))

    @timeout(when=lambda s: s.at == "critical")
    def leave(self, s: Process) -> Outcomes:
        return Outcome(evolve(s, at="exit"))

"""Reliable broadcast with Byzantine processes, in one round.

Rules: Srikanth and Toueg, "Simulating authenticated broadcasts to derive simple fault-tolerant
algorithms" (1987), figure 7, as the specification bcastByz in tlaplus/Examples has them, by Konnov,
Tran and Widder. The faulty processes, and those that have heard the sender, are chosen at the start.
A faulty process may send an echo to any process at any time, which is modelled as the
recipient's choice.
"""

from collections.abc import Iterator, Sequence
from itertools import chain, combinations, product
from typing import Literal

from attrs import evolve, frozen

from splitbrain import (
    Cluster,
    Environment,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    bound,
    history,
    invariant,
    poll,
)

Phase = Literal["silent", "heard", "echoed", "accepted"]


@frozen(cache_hash=True)
class Process:
    """sent: whether it has sent an echo. echoes: the senders of those that it has received."""

    id: Id
    faulty: frozenset[Id]
    phase: Phase
    sent: bool = False
    echoes: frozenset[Id] = frozenset()


@history(False)
def sender_was_heard(heard: bool, before: Process | None, after: Process) -> bool:
    """Whether some correct process had heard the sender at the start."""
    return heard or (before is None and after.phase == "heard" and after.id not in after.faulty)


@invariant(folds=[sender_was_heard])
def unforgeability(views: Sequence[Process], heard: bool) -> bool:
    """Where no correct process has heard the sender, none accepts. [UnforgLtl]"""
    return heard or all(s.phase != "accepted" for s in views if s.id not in s.faulty)


@invariant()
def few_are_faulty(views: Sequence[Process]) -> bool:
    """All know of the same faulty processes, as few as the algorithm bears. [FCConstraints]"""
    return len({s.faulty for s in views}) == 1 and 3 * len(views[0].faulty) < len(views)


@frozen
class ReliableBroadcast(Protocol):
    nodes: int = bound(4)
    #: How many faults the algorithm bears, and how many there are.
    bearable: int = 1
    faults: int = 1
    #: Some correct processes may have heard the sender.
    heard: bool = True

    environment = Environment()
    properties = (unforgeability, few_are_faulty)

    def clusters(self) -> Iterator[Cluster]:
        ids, phases = self.processes(), ("silent", "heard")[: 1 + self.heard]
        for faulty in map(frozenset, combinations(ids, self.faults)):
            for chosen in product(phases, repeat=len(ids)):
                yield Cluster(Process(i, faulty, p) for i, p in zip(ids, chosen, strict=True))

    def echo(self, s: Process) -> bool | None:
        return True if s.sent or s.id in s.faulty else None

    @poll(reply=echo, when=lambda s: s.id not in s.faulty and s.phase != "accepted")
    def receive(self, s: Process, replies: dict[Id, bool]) -> Outcomes:
        """Hear any of the echoes, and do what they call for."""
        there = sorted({*replies, *([s.id] if s.sent else [])} - s.echoes)
        subsets = chain.from_iterable(combinations(there, size) for size in range(len(there) + 1))
        return tuple(outcome for new in subsets for outcome in self.act(s, s.echoes | {*new}))

    def act(self, s: Process, echoes: frozenset[Id]) -> Iterator[Outcome]:
        """The steps of a process that has received these echoes."""
        enough = len(echoes) >= self.nodes - self.bearable
        waits = s.phase in ("silent", "heard")
        heard = evolve(s, echoes=echoes, sent=True)
        if s.phase == "heard" or (
            waits and not enough and len(echoes) >= self.nodes - 2 * self.bearable
        ):
            yield Outcome(evolve(heard, phase="echoed"))
        if enough:
            yield Outcome(evolve(heard, phase="accepted"))

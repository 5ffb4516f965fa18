"""Atomic commitment that does not block, with a failure detector.

Rules: Guerraoui, "On the hardness of failure-sensitive agreement problems" (2001), as the specification
nbacg_guer01 in tlaplus/Examples has them, by Thanh Hai Tran, Igor Konnov and Josef Widder. Messages are
only counted there, so they are here: all processes read the same counters. The initial states cover
all votes and all suspicions of the detector.
"""

from collections.abc import Iterator, Sequence
from itertools import product
from typing import Literal

from attrs import evolve, frozen

from splitbrain import (
    Cluster,
    Environment,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    invariant,
    shared,
    timeout,
)

At = Literal["yes", "no", "sent", "abort", "commit", "crashed"]


@frozen(cache_hash=True)
class Sent:
    """How many votes were sent, and how many more may have been by those that crashed."""

    id: Id
    yes: int = 0
    no: int = 0
    lost_yes: int = 0
    lost_no: int = 0


@frozen(cache_hash=True)
class Process:
    """at: its vote until that is sent, and then the outcome. yes, no: votes received."""

    id: Id
    at: At
    suspects: bool
    yes: int = 0
    no: int = 0


Views = Sequence[Process]


@invariant()
def agreement(views: Views) -> bool:
    """No process commits where another aborts. [AgrrLtl]"""
    return not {"commit", "abort"} <= {view.at for view in views}


@invariant()
def nobody_commits(views: Views) -> bool:
    """No process commits: to be promised where one votes no. [AbortValidityLtl]"""
    return all(view.at != "commit" for view in views)


@invariant()
def nobody_aborts(views: Views) -> bool:
    """No process aborts: to be promised where all agree and nobody suspects. [CommitValidityLtl]"""
    return all(view.at != "abort" for view in views)


@frozen
class Commitment(Protocol[Process]):
    #: Whether one votes no at the start, or all vote yes and nobody suspects anything.
    start: Literal["any", "refused", "agreed"] = "any"

    environment = Environment()
    properties = (agreement,)

    def clusters(self) -> Iterator[Cluster]:
        one: tuple[tuple[At, bool], ...] = (
            ("yes", False),
            ("yes", True),
            ("no", False),
            ("no", True),
        )
        for ways in product(one, repeat=self.nodes):
            refused = any(vote == "no" for vote, _ in ways)
            agreed = not refused and not any(suspects for _, suspects in ways)
            if {"any": True, "refused": refused, "agreed": agreed}[self.start]:
                ids = self.processes()
                yield Cluster(Process(id, *way) for id, way in zip(ids, ways, strict=True))

    @shared(cut=False)
    def sent(self, id: Id) -> Sent:
        return Sent(id)

    @timeout(when=lambda s: s.at != "crashed")
    def crash(self, s: Process, sent: Sent) -> Outcomes:
        yes, no = sent.lost_yes + (s.at == "yes"), sent.lost_no + (s.at == "no")
        return Outcome(evolve(s, at="crashed"), sent=evolve(sent, lost_yes=yes, lost_no=no))

    @timeout(when=lambda s: s.at in ("yes", "no") and not s.suspects)
    def vote(self, s: Process, sent: Sent) -> Outcomes:
        after = evolve(sent, yes=sent.yes + (s.at == "yes"), no=sent.no + (s.at == "no"))
        return Outcome(evolve(s, at="sent"), sent=after)

    @timeout(when=lambda s: s.at == "sent")
    def receive(self, s: Process, sent: Sent) -> Outcomes:
        yes = [evolve(s, yes=s.yes + 1)] * (s.yes < sent.yes + sent.lost_yes)
        no = [evolve(s, no=s.no + 1)] * (s.no < sent.no + sent.lost_no)
        return tuple(map(Outcome, yes + no))

    @timeout()
    def abort(self, s: Process) -> Outcomes:
        suspicious = s.at in ("yes", "no") and s.suspects
        return Outcome(evolve(s, at="abort")) if suspicious or (s.at == "sent" and s.no) else ()

    def all_agree(self, s: Process) -> bool:
        return s.yes >= self.nodes and not s.no

    @timeout(when=lambda s: s.at == "sent")
    def commit(self, s: Process) -> Outcomes:
        return Outcome(evolve(s, at="commit")) if self.all_agree(s) else ()

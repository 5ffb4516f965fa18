"""Faulty variants of two-phase commit. Each breaks one rule; `bugs.toml` has the sources."""

from attrs import evolve, frozen

from splitbrain.models.two_phase_commit.model import (
    COLLECTING,
    DECISION,
    PREPARED,
    Coordinator,
    P,
    Phase,
    TwoPhaseCommit,
)
from splitbrain.properties.liveness import every_wait_ends
from splitbrain.spec.properties import Property
from splitbrain.spec.values import Id


@frozen
class VotesBeforeRecord(TwoPhaseCommit):
    """A participant votes yes before its prepared record is on disk, and aborts after a crash."""

    def force(self, s: P, record: Phase) -> P:
        return evolve(s, phase=record) if record is PREPARED else super().force(s, record)


@frozen
class TellsBeforeRecord(TwoPhaseCommit):
    """The coordinator sends Commit before logging it, and answers "abort" after a crash."""

    def force(self, s: P, record: Phase) -> P:
        told = isinstance(s, Coordinator) and record in DECISION
        return evolve(s, phase=record) if told else super().force(s, record)


@frozen
class NoCollectingRecord(TwoPhaseCommit):
    """Presumed commit asks for votes without a record. After a crash the coordinator says "commit" to
    one participant while another has aborted."""

    def force(self, s: P, record: Phase) -> P:
        return evolve(s, phase=record) if record is COLLECTING else super().force(s, record)


@frozen
class MajorityCommits(TwoPhaseCommit):
    """A majority of yes votes commits, as in an election, although another participant aborts."""

    def may_commit(self, votes: int) -> bool:
        return 2 * votes > self.nodes


@frozen
class ForgetsWithoutAcks(TwoPhaseCommit):
    """The coordinator immediately forgets even an outcome that is not presumed, so a late inquiry
    gets the opposite outcome."""

    def may_forget(self, outcome: Phase, acks: frozenset[Id]) -> bool:
        return True


@frozen
class UnderFairness(TwoPhaseCommit):
    """The unchanged protocol, with the liveness property that it does not have."""

    def promises(self) -> tuple[Property, ...]:
        return (every_wait_ends,)

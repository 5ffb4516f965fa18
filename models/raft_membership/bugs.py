"""Faulty membership changes in Raft. Each breaks one rule; `bugs.toml` has the sources."""

from attrs import frozen

from splitbrain import Id, Outcome, Restart, upon
from splitbrain.models.raft_membership.model import (
    Configuration,
    Member,
    RaftMembership,
    majority,
)
from splitbrain.spec.added_fields import rebuilt


@frozen
class ChangesAtOnce(RaftMembership):
    """The configuration is changed to any set at once: old and new majorities need not intersect."""

    def proposed(self, now: Configuration, members: frozenset[Id]) -> Configuration:
        return Configuration(members)


@frozen
class ChangesWhilePending(RaftMembership):
    """A second change starts before the first commits, so configurations can differ by two servers
    and their majorities need not intersect."""

    def pending(self, s: Member) -> bool:
        return False


@frozen
class ChangesBeforeCommit(RaftMembership):
    """A change starts before the leader has committed an entry of its term, so successive leaders
    can make conflicting changes to the same configuration."""

    def committed_first(self, s: Member) -> bool:
        return True


@frozen
class DecidesByUnion(RaftMembership):
    """In the joint configuration a majority of all its servers decides, not one of each set."""

    def enough(self, s: Member, servers: frozenset[Id]) -> bool:
        return majority(servers, self.involved(s))


@frozen
class LeavesJointEarly(RaftMembership):
    """The joint configuration is left before it commits, so the old and new sets decide
    independently."""

    def may_leave(self, s: Member, joint: int) -> bool:
        return True


@frozen
class StandsUnapplied(RaftMembership):
    """A server campaigns with unapplied changes, and can win in a configuration two changes old."""

    def unapplied(self, s: Member) -> bool:
        return False


@frozen
class RemovedLosesDisk(RaftMembership):
    """A removed server restarts with an empty disk and its old identity, and votes for a server
    that missed the change. A new disk requires a new identity."""

    @upon(Restart)
    def restart(self, s: Member) -> Outcome:
        """A server whose own log has removed it restarts with an empty disk."""
        return Outcome(s if self.member(s) else rebuilt(s, Member(s.id)))

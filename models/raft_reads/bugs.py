"""Faulty reads in Raft. Each class breaks one rule; `bugs.toml` has the sources."""

from attrs import evolve, frozen

from splitbrain import Id, Outcomes
from splitbrain.models.raft_reads.model import HeartbeatReply, RaftReads, Reader


@frozen
class AnswersTooEarly(RaftReads):
    """A new leader serves reads before committing an entry of its term, so its commit index can be
    stale."""

    def may_answer(self, s: Reader) -> bool:
        return True


@frozen
class CountsOldRounds(RaftReads):
    """Replies to an earlier heartbeat round are counted, and confirm a deposed leader."""

    def heartbeat_reply(self, s: Reader, msg: HeartbeatReply, src: Id) -> Outcomes:
        return super().heartbeat_reply(s, evolve(msg, round=s.round), src)


@frozen
class LeaseOutlivesPromises(RaftReads):
    """Clock drift ends a follower's promise before the lease that depends on it, so a new leader is
    elected while the old one serves reads."""

    def promise_ends(self, s: Reader, replies: dict[Id, tuple[int, int]]) -> Outcomes:
        """The promise expires by the follower's clock, regardless of the leader's."""
        return super().promise_ends(s, {})


@frozen
class KeepsLeaseInTransfer(RaftReads):
    """A leader keeps serving lease reads during a leadership transfer, while its successor commits."""

    def holds_lease(self, s: Reader) -> bool:
        return self.confirmed(s)

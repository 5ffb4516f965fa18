"""Faulty variants of Raft. Each class breaks one rule; `bugs.toml` has the sources."""

from attrs import evolve, frozen

from splitbrain import DiskFailed, DiskLost, Id, Outcome, Outcomes, Send, durable, timeout, upon
from splitbrain.models.raft.model import (
    AppendEntries,
    AppendReply,
    Entry,
    Raft,
    RequestVote,
    Role,
    Server,
    Vote,
)

# -- elections: sections 5.1, 5.2 and 5.4.1 ----------------------------------------------------


@frozen
class HalfIsMajority(Raft):
    """Half of the servers count as a majority, so both sides of an even partition decide."""

    def enough(self, s: Server, servers: frozenset[Id]) -> bool:
        return 2 * len(servers) >= self.nodes


@frozen
class CountsReplies(Raft):
    """Replies are counted, not votes: two candidates are elected by one server that answers both."""

    def vote(self, s: Server, msg: Vote, src: Id) -> Outcome:
        return super().vote(s, evolve(msg, granted=True), src)

    def refuse(self, term: int, src: Id, refusal: Vote | AppendReply) -> tuple[Send, ...]:
        """Send every rejection, because each has an effect in this variant."""
        return (Send(src, refusal),)


@frozen
class VotesTwice(Raft):
    """A follower does not check whether it has voted, so a later candidate also gets its vote."""

    def may_vote(self, s: Server, candidate: Id) -> bool:
        return s.role is Role.FOLLOWER or super().may_vote(s, candidate)


@frozen
class WaitsForPreferred(Raft):
    """Only the preferred server, the first one, gets votes, even while it is down."""

    def may_vote(self, s: Server, candidate: Id) -> bool:
        return candidate == self.processes()[0] and super().may_vote(s, candidate)


@frozen
class HeartbeatClearsVote(Raft):
    """A heartbeat clears the current term's vote, so a follower can vote again."""

    def recognise(self, s: Server, term: int, leader: Id) -> Server:
        return evolve(super().recognise(s, term, leader), voted=None)


@frozen
class VotesWithoutLog(Raft):
    """A vote is granted without comparing logs, so a leader can lack committed entries."""

    def up_to_date(self, s: Server, msg: RequestVote) -> bool:
        return True


@frozen
class ComparesOnlyTerms(Raft):
    """Only the terms of the last entries are compared: with equal terms, a shorter log can win."""

    def up_to_date(self, s: Server, msg: RequestVote) -> bool:
        return msg.last_term >= s.last_term


@frozen
class ComparesOnlyLengths(Raft):
    """Only the lengths of the logs are compared: one that ends in an earlier term can win."""

    def up_to_date(self, s: Server, msg: RequestVote) -> bool:
        return msg.last_index >= len(s.log)


@frozen
class ForgetsOwnVote(Raft):
    """A candidate does not record its vote for itself, and also votes for another."""

    def campaign(self, s: Server) -> Outcome:
        stands = super().campaign(s)
        return evolve(stands, state=evolve(stands.state, voted=None))

    def grant(self, s: Server, candidate: Id) -> Outcome:
        """A server that votes for another becomes a follower."""
        return super().grant(self.follow(s), candidate)


@frozen
class Comparing(Server):
    #: The pending RequestVote: its sender, the voter's term at the log comparison, and the result
    #: of the comparison.
    compared: tuple[Id, RequestVote, int, bool] | None = None


@frozen
class ComparesBeforeVoting(Raft[Comparing]):
    """The log comparison and the vote are separate steps, and entries can arrive between them.

    In braft a node releases its lock to read the end of its log, and afterwards rechecks only its
    term. The model does this for one candidate at a time.
    """

    server_type = Comparing

    @upon(RequestVote)
    def request_vote(self, s: Comparing, msg: RequestVote, src: Id) -> Outcomes:
        if s.compared is not None:
            return ()
        return Outcome(evolve(s, compared=(src, msg, s.term, self.up_to_date(s, msg))))

    @timeout(when=lambda s: s.compared is not None)
    def vote_after_comparing(self, s: Comparing) -> Outcomes:
        if s.compared is None:
            return ()
        src, msg, term, up_to_date = s.compared
        s = evolve(s, compared=None)
        return self.decide(s, msg, src, up_to_date) if s.term == term else Outcome(s)


@frozen
class HigherVote(AppendReply):
    """A rejection that also carries the sender's votedFor."""

    voted: Id | None = None


@frozen
class TakesTermForVote(Raft):
    """A server records any higher vote that it sees, and a recorded vote counts as granted."""

    @upon(AppendEntries)
    def append_entries(self, s: Server, msg: AppendEntries, src: Id) -> Outcome:
        if msg.term < s.term:
            return Outcome(s, [Send(src, HigherVote(s.term, success=False, voted=s.voted))])
        return super().append_entries(s, msg, src)

    @upon(HigherVote)
    def higher_vote(self, s: Server, msg: HigherVote, src: Id) -> Outcome:
        """A leader steps down and adopts the vote in a rejection."""
        if msg.term <= s.term:
            return Outcome(s)
        return Outcome(evolve(self.newer(s, msg.term), voted=msg.voted), sync=True)

    @upon(RequestVote)
    def request_vote(self, s: Server, msg: RequestVote, src: Id) -> Outcomes:
        """Reply with the recorded vote, regardless of the log comparison."""
        noted = (s.term, s.voted) == (msg.term, src)
        return self.grant(s, src) if noted else super().request_vote(s, msg, src)


# -- disks ------------------------------------------------------------------------------------


@frozen
class IgnoresFailedDisk(Raft):
    """A server continues after its disk fails, so the next crash loses its votes and entries."""

    @upon(DiskFailed)
    def go_on(self, s: Server) -> Outcome:
        return Outcome(s)


@frozen
class Resettable(Server):
    #: The server has lost its disk, with its vote and its acknowledged entries.
    reset: bool = durable(False)


@frozen
class RetiresAfterReset(Raft[Resettable]):
    """A server that has lost its disk keeps following but no longer counts towards a majority.

    This is a fix: Raft itself assumes stable storage.
    """

    server_type = Resettable

    @upon(DiskLost)
    def note_reset(self, s: Resettable) -> Outcome:
        return Outcome(evolve(self.boot(s.id), reset=True))

    def may_vote(self, s: Resettable, candidate: Id) -> bool:
        return not s.reset and super().may_vote(s, candidate)

    def election_timeout(self, s: Resettable) -> Outcomes:
        return () if s.reset else super().election_timeout(s)

    def acknowledge(self, s: Resettable, msg: AppendEntries, src: Id) -> tuple[Send, ...]:
        return () if s.reset else super().acknowledge(s, msg, src)


# -- log replication: section 5.3 ----------------------------------------------------------


@frozen
class AcceptsOldLeaders(Raft):
    """Entries from a stale leader are accepted, overwriting its successor's committed entries."""

    def append_entries(self, s: Server, msg: AppendEntries, src: Id) -> Outcome:
        return super().append_entries(s, evolve(msg, term=max(msg.term, s.term)), src)


@frozen
class CutsWithoutConflict(Raft):
    """The log is truncated after a message's entries even without a conflict, so a late heartbeat
    removes acknowledged entries."""

    def merged(self, log: tuple[Entry, ...], msg: AppendEntries) -> tuple[Entry, ...]:
        return log[: msg.prev_index] + msg.entries


@frozen
class AcknowledgesWholeLog(Raft):
    """An acknowledgement covers the whole log, whose tail may be from another leader."""

    def acknowledge(self, s: Server, msg: AppendEntries, src: Id) -> tuple[Send, ...]:
        return (Send(src, AppendReply(s.term, len(s.log))),)


@frozen
class CommitsWholeLog(Raft):
    """A follower commits its whole log, whose tail may be from another leader."""

    def commit_index(self, s: Server, msg: AppendEntries) -> int:
        return max(s.commit, min(msg.commit, len(s.log)))


@frozen
class CommitIndexFalls(Raft):
    """A late message lowers a follower's commit index below its applied entries."""

    def commit_index(self, s: Server, msg: AppendEntries) -> int:
        return min(msg.commit, msg.last_index)


# -- committing: sections 5.3 and 5.4.2 --------------------------------------------------------


@frozen
class CountsRefusals(Raft):
    """A rejection, which reports the log length, advances the leader's matchIndex."""

    def append_reply(self, s: Server, msg: AppendReply, src: Id) -> Outcome:
        return super().append_reply(s, evolve(msg, success=True), src)

    def refuse(self, term: int, src: Id, refusal: Vote | AppendReply) -> tuple[Send, ...]:
        """Send every rejection, because each has an effect in this variant."""
        return (Send(src, refusal),)


@frozen
class MatchIndexFalls(Raft):
    """A late acknowledgement lowers a leader's matchIndex."""

    def match_index(self, s: Server, msg: AppendReply, src: Id) -> int:
        return msg.match


@frozen
class CountsEarlierTerms(Raft):
    """An entry of an earlier term is committed by counting (figure 8): a leader that never had it
    overwrites it."""

    def countable(self, s: Server, entry: Entry) -> bool:
        return True


# -- persistent state: figure 2 ------------------------------------------------------------


@frozen
class VotesBeforeDisk(Raft):
    """A vote is sent before it is on disk: a voter that crashes votes again."""

    def campaign(self, s: Server) -> Outcome:
        return evolve(super().campaign(s), sync=False)

    def grant(self, s: Server, candidate: Id) -> Outcome:
        return evolve(super().grant(s, candidate), sync=False)


@frozen
class AcknowledgesBeforeDisk(Raft):
    """An entry is acknowledged before it is on disk, so one crash leaves a majority without it."""

    def append_entries(self, s: Server, msg: AppendEntries, src: Id) -> Outcome:
        return evolve(super().append_entries(s, msg, src), sync=False)


@frozen
class LeadsBeforeDisk(Raft):
    """A leader counts itself before its own disk has the entry."""

    def committed(self, s: Server, sends: tuple[Send, ...] = (), sync: bool = False) -> Outcome:
        return super().committed(s, sends, sync=False)


@frozen
class Reinstated(Server):
    role: Role = durable(Role.FOLLOWER)


@frozen
class LeadsOnAfterRestart(LeadsBeforeDisk):
    """A restarted leader resumes its term, and writes an index twice if it lost the first entry."""

    server_type = Reinstated

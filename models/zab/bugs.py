"""Faulty variants of ZAB. Each class breaks one rule; `bugs.toml` has the sources.

During synchronization a follower must log the transactions, write currentEpoch and acknowledge
NEWLEADER, in this order. From ZOOKEEPER-3911 (3.5.9, 3.6.3, 3.7.0) until ZOOKEEPER-4785 (3.8.5,
3.9.2) two threads shared the work. QuorumPeer wrote currentEpoch, queued the transactions and
acknowledged NEWLEADER; SyncRequestProcessor logged and acknowledged each transaction. Only a
snapshot was written first. `LogsInSecondThread` has this order. `WritesEpochFirst` and
`AcknowledgesUnlogged` each isolate one part of it, in fewer steps.
"""

from attrs import evolve, field, frozen

from splitbrain import Id, Outcome, Outcomes, timeout
from splitbrain.models.zab.discovery import Presence
from splitbrain.models.zab.model import Commit, Inform, Zab
from splitbrain.models.zab.server import Heard, Log, Phase, S, Server, Vote, Zxid, last
from splitbrain.models.zab.synchronization import Ack, Sync


def failed(model: Zab[S], s: S, why: str) -> S:
    """Record an internal error, and return to LOOKING."""
    return evolve(model.look(s), failure=why)


# -- elections -----------------------------------------------------------------------------


@frozen
class LeadsFromBehind(Zab):
    """A leader does not compare its history with those of its followers."""

    def more_recent(self, recency: tuple[int, Zxid], s: Server) -> bool:
        return False


@frozen
class ElectsByZxid(LeadsFromBehind):
    """The rule up to 3.3: the greater zxid is better, then the greater id, whatever the epochs."""

    def better(self, a: Vote, b: Vote) -> bool:
        return (a.zxid, a.leader) > (b.zxid, b.leader)


@frozen
class ElectsById(LeadsFromBehind):
    """The greatest id leads, as in Bully."""

    def better(self, a: Vote, b: Vote) -> bool:
        return a.leader > b.leader


@frozen
class ElectsInCircles(Zab):
    """The rule of 3.4.0 to 3.4.3: a greater id beats an equal zxid whatever the epochs."""

    def better(self, a: Vote, b: Vote) -> bool:
        same_zxid = a.zxid == b.zxid and a.leader > b.leader
        return (a.epoch, a.zxid) > (b.epoch, b.zxid) or same_zxid


@frozen
class JoinsEqualVotesOnly(Zab):
    """The rule of 3.4.0 to 3.4.5: decided servers agree only if their votes and rounds are equal."""

    def agree(self, a: Heard, b: Heard) -> bool:
        return (a.vote, a.round) == (b.vote, b.round)


# -- durable and volatile state ------------------------------------------------------------


@frozen
class KeepsDatabase(Zab):
    """A server votes with its in-memory database, ignoring later transactions in its log."""

    def look(self, s: Server) -> Server:
        return evolve(super().look(s), data=s.data)


@frozen
class RefusesToStart(Zab):
    """A crash between writing the log and currentEpoch is treated as corruption."""

    def misfit(self, s: Server) -> str:
        epoch, _ = last(s.log)
        if epoch > s.current:
            return f"log of epoch {epoch} > currentEpoch {s.current}"
        return super().misfit(s)


@frozen
class RefusesEmptyDisk(Zab):
    """A fix: a server with an empty disk does not start.

    In an established ensemble no server is new, so an empty disk means lost data.
    """

    def misfit(self, s: Server) -> str:
        return super().misfit(s) if s.accepted else "empty database"


@frozen
class RemembersEpoch(Server):
    """remembered: the acceptedEpoch in memory if the file has an older one, or else 0."""

    remembered: int = 0


@frozen
class AcceptsInMemoryFirst(Zab[RemembersEpoch]):
    """An epoch whose write has failed counts as accepted, and is not written again."""

    def boot(self, id: Id) -> RemembersEpoch:
        return RemembersEpoch(id)

    def accepted_epoch(self, s: RemembersEpoch) -> int:
        return max(s.accepted, s.remembered)

    def not_written(self, s: RemembersEpoch, epoch: int) -> RemembersEpoch:
        return evolve(super().not_written(s, epoch), remembered=epoch)

    def look(self, s: RemembersEpoch) -> RemembersEpoch:
        return evolve(super().look(s), remembered=s.remembered)


# -- synchronization -----------------------------------------------------------------------


@frozen
class NeverTruncates(Zab):
    """A follower that is ahead of its leader gets DIFF instead of TRUNC."""

    def plan(self, data: Log, peer: Zxid) -> Sync:
        sync = super().plan(data, peer)
        return Sync("DIFF", peer, sync.txns) if sync.kind == "TRUNC" else sync


@frozen
class DropsEarlyInforms(Zab):
    """An observer ignores INFORM messages before UPTODATE."""

    def inform(self, s: Server, msg: Inform, src: Id) -> Outcomes:
        return super().inform(s, msg, src) if s.phase is Phase.BROADCAST else Outcome(s)


@frozen
class WritesEpochFirst(Zab):
    """A crash after currentEpoch is written leaves a new epoch with an old log."""

    epoch_first: bool = field(default=True, kw_only=True)


@frozen
class AcknowledgesUnlogged(Zab):
    """A follower acknowledges NEWLEADER before its log is written."""

    def write_log(self, s: Server) -> Outcomes:
        return super().write_log(s) if s.acked else ()

    def write_epoch(self, s: Server) -> Outcomes:
        return self.acknowledge_new_leader(evolve(s, current=s.epoch))


@frozen
class TakesFirstAck(Server):
    """mistaken: the leader's connections whose first ACK was not that of NEWLEADER."""

    mistaken: frozenset[tuple[Id, int]] = frozenset()


@frozen
class LogsInSecondThread(Zab[TakesFirstAck]):
    """The log is written, and acknowledged, before or after NEWLEADER is.

    A leader expects a follower's first ACK to be that of NEWLEADER
    (LearnerHandler.run); if it is not, it does not count the follower.
    """

    def boot(self, id: Id) -> TakesFirstAck:
        return TakesFirstAck(id)

    def write_log(self, s: TakesFirstAck) -> Outcomes:
        return super().write_log(s) if s.snapshot or s.current == s.epoch else ()

    def acknowledges(self, s: TakesFirstAck) -> bool:
        return super().acknowledges(s) or not (s.snapshot or s.observes)

    def write_epoch(self, s: TakesFirstAck) -> Outcomes:
        if s.snapshot:
            return ()
        if s.current != s.epoch:
            return Outcome(evolve(s, current=s.epoch))
        return self.acknowledge_new_leader(s)

    def ack_proposal(self, s: TakesFirstAck, msg: Ack, src: Id) -> Outcomes:
        connection = src, msg.link
        early = not s.established and src not in {id for id, _ in s.acks}
        if early and s.epoch == msg.epoch and connection in s.links:
            return Outcome(evolve(s, mistaken=s.mistaken | {connection}))
        return super().ack_proposal(s, msg, src)

    def synchronized(self, s: TakesFirstAck) -> bool:
        holders = {id for id, _ in s.acks}
        return self.quorum_for(s, [s.id, *(id for id, _ in s.links - s.mistaken if id in holders)])

    def followers_gone(self, s: TakesFirstAck, replies: dict[Id, Presence]) -> Outcomes:
        """Leader.waitForNewLeaderAck: initLimit expires."""
        outcome = super().followers_gone(s, replies)
        if not isinstance(outcome, Outcome) or outcome.state.phase is not Phase.SYNCHRONIZATION:
            return outcome
        links: frozenset[tuple[Id, int]] = outcome.state.links
        if self.quorum_for(s, [s.id, *(id for id, _ in links - s.mistaken)]):
            return outcome
        who = ", ".join(str(id) for id, _ in sorted(links & s.mistaken))
        why = f"initLimit is over, and the first that {who} has sent is not NEWLEADER's ACK"
        return Outcome(failed(self, s, why))


@frozen
class ForgetsQueue(Server):
    """synced: the last zxid that a follower had when it acknowledged NEWLEADER."""

    synced: Zxid | None = None


@frozen
class ForgetsProposals(Zab[ForgetsQueue]):
    """A follower clears its proposal queue at NEWLEADER, although a COMMIT still needs it."""

    def boot(self, id: Id) -> ForgetsQueue:
        return ForgetsQueue(id)

    def acknowledge_new_leader(self, s: ForgetsQueue) -> Outcome:
        return super().acknowledge_new_leader(evolve(s, synced=last(s.log)))

    def commit(self, s: ForgetsQueue, msg: Commit, src: Id) -> Outcomes:
        waits = self.hears(s, src, msg.zxid[0]) and s.acked and s.phase is not Phase.BROADCAST
        if waits and msg.zxid > last(s.data) and last(s.log + (s.pending or ())) == s.synced:
            return Outcome(failed(self, s, f"COMMIT {msg.zxid}, and the queue is empty"))
        return super().commit(s, msg, src)


@frozen
class LogsLate(Server):
    """late: the queue of a logging thread that has outlived its server."""

    late: Log = ()


@frozen
class LeaksLoggingThread(Zab[LogsLate]):
    """The logging thread outlives its server, and appends to a log that may have changed.

    It needs `logging = "thread"`.
    """

    def boot(self, id: Id) -> LogsLate:
        return LogsLate(id)

    def look(self, s: LogsLate) -> LogsLate:
        return evolve(super().look(evolve(s, pending=())), late=s.late + self.queued(s))

    @timeout(when=lambda s: bool(s.late))
    def late_write(self, s: LogsLate) -> Outcomes:
        """The leaked thread appends its queue. Replay is idempotent, so duplicates are skipped."""
        new = tuple(txn for txn in s.late if txn not in s.log)
        return Outcome(evolve(s, log=s.log + new, late=()))

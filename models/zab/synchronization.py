"""ZAB's phase 2, synchronization: a follower receives and persists the leader's history.

The leader compares the follower's last zxid with the transactions in its memory
(LearnerHandler.syncFollower). It sends the missing ones (DIFF), truncates the follower's log
(TRUNC) or sends a snapshot (SNAP), followed by NEWLEADER. The follower truncates at once, logs the
transactions, writes currentEpoch and acknowledges, in this order since ZOOKEEPER-4785 (3.8.5,
3.9.2; Learner.syncWithLeader).

In every version, later proposals pass through the logging thread (SyncRequestProcessor). The model
logs them at once, because the delay has no effect unless the thread outlives its server; `logging`
restores it. A clean shutdown flushes the queue, and a crash loses it.

Omissions. SNAP replaces synchronization from the on-disk log (snapshotSizeFactor). A server does
not set its last zxid to (epoch, 0) in memory, which orders only votes of the same currentEpoch and
leaves equal logs equal. In 3.9.3 uncommitted proposals are logged after UPTODATE; here they are
logged before NEWLEADER is acknowledged, as in 3.9.2.

The model cannot express ZOOKEEPER-3104 (fixed in 3.5.5 and 3.6.0). A leader queued NEWLEADER before
taking its snapshot, so a follower replayed an older update of a znode over a newer one, saved the
result under the newer zxid, and lost the newer update in a crash. This needs updates that overwrite
each other and a synchronization in three steps. Here a database is a list of transactions, and
synchronization is one step.
"""

from typing import Literal

from attrs import evolve, frozen

from splitbrain import Count, Id, Outcome, Outcomes, Send, poll, setting, timeout
from splitbrain.models.zab.discovery import DISCOVERY, SYNCHRONIZATION, Discovery, Leadership
from splitbrain.models.zab.server import Log, Role, S, Zxid, last, zxid


@frozen
class Sync:
    """DIFF, TRUNC or SNAP: the changes that make a follower's log equal to the leader's."""

    kind: Literal["DIFF", "TRUNC", "SNAP"]
    cut: Zxid
    txns: Log


@frozen
class AckNewLeader:
    """The ACK of NEWLEADER: the follower has the history, and has logged up to this zxid."""

    epoch: int
    link: int
    zxid: Zxid


@frozen
class Ack:
    """ACK: the follower has logged all proposals up to this zxid."""

    epoch: int
    link: int
    zxid: Zxid


@frozen
class Synchronization(Discovery[S]):
    #: How many committed transactions a leader keeps in memory; a follower that lacks more gets a
    #: snapshot (SNAP). A value below 500 only bounds the search: ZooKeeper raises it to 500.
    commit_log_count: Count = setting("zookeeper.commitLogCount", 500)
    #: When a follower logs a proposal. "at-once": on receipt. "thread": later, but
    #: before its server shuts down.
    logging: Literal["at-once", "thread"] = "at-once"

    def plan(self, data: Log, peer: Zxid) -> Sync:
        """LearnerHandler.syncFollower: choose DIFF, TRUNC or SNAP for this last zxid."""
        kept = data[-self.commit_log_count :]
        oldest = zxid(kept[0]) if kept else last(data)
        if peer > last(data):
            return Sync("TRUNC", last(data), ())
        newer = tuple(t for t in kept if zxid(t) > peer)
        if peer == last(data) or any(zxid(t) == peer for t in kept):
            return Sync("DIFF", peer, newer)
        # TRUNC cannot cross the start of an epoch.
        if peer < oldest or newer[0][0] != peer[0]:
            return Sync("SNAP", (0, 0), data)
        return Sync("TRUNC", last(kept[: len(kept) - len(newer)]), newer)

    @poll(
        reply=Discovery.leadership,
        when=lambda s: (
            s.phase is SYNCHRONIZATION and s.role is Role.FOLLOWING and s.pending is None
        ),
    )
    def synchronize(self, s: S, replies: dict[Id, Leadership]) -> Outcomes:
        """Receive DIFF, TRUNC or SNAP, the leader's outstanding proposals, and NEWLEADER."""
        leader = self.its_leader(s, replies)
        if (
            leader.epoch != s.epoch
            or leader.phase is DISCOVERY
            or (s.id, s.link) not in leader.links
        ):
            return ()
        sync = self.plan(leader.data, last(s.data))
        log, base = s.log, s.data
        if sync.kind == "TRUNC":
            log = tuple(t for t in log if zxid(t) <= sync.cut)
            base = tuple(t for t in base if zxid(t) <= sync.cut)
        snapshot = sync.kind == "SNAP"
        new = sync.txns if s.observes else sync.txns + leader.ahead
        s = evolve(s, log=log, pending=new, snapshot=snapshot)
        s = evolve(s, data=sync.txns if snapshot else base + sync.txns)
        return Outcome(s, note=f"{sync.kind}, {len(new)} transaction{'s' * (len(new) != 1)}")

    # -- persisting the history ------------------------------------------------------------

    @timeout(when=lambda s: bool(s.pending) or s.snapshot)
    def write_log(self, s: S) -> Outcomes:
        """Log the received transactions, or replace the log with a snapshot."""
        received = s.pending or ()
        log = received if s.snapshot else s.log + received
        written = evolve(s, log=log, pending=(), snapshot=False)
        return Outcome(written, [self.ack(written)] if self.acknowledges(s) else [])

    def acknowledges(self, s: S) -> bool:
        """Whether the server acknowledges logged proposals, as it does after NEWLEADER
        (SendAckRequestProcessor)."""
        return s.acked and not s.observes

    def ack(self, s: S) -> Send:
        assert s.leader is not None
        return Send(s.leader, Ack(s.epoch, s.link, last(s.log)))

    @timeout(when=lambda s: s.pending is not None and not s.acked)
    def write_epoch(self, s: S) -> Outcomes:
        """After the log, write currentEpoch and acknowledge NEWLEADER."""
        if s.pending or s.snapshot:
            return ()
        return self.acknowledge_new_leader(evolve(s, current=s.epoch))

    def acknowledge_new_leader(self, s: S) -> Outcome:
        assert s.leader is not None
        ack = AckNewLeader(s.epoch, s.link, last(s.log))
        return Outcome(evolve(s, acked=True), [Send(s.leader, ack)])

    def queued(self, s: S) -> Log:
        """The proposals in the logging thread's queue."""
        return (s.pending or ()) if s.acked and self.logging == "thread" else ()

    def look(self, s: S) -> S:
        """Enter LOOKING, after the logging thread has flushed its queue
        (SyncRequestProcessor.shutdown)."""
        return super().look(evolve(s, log=s.log + self.queued(s)))

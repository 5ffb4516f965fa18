"""ZAB: ZooKeeper's atomic broadcast. One leader has all servers log its transactions in one order.

Sources: Junqueira, Reed and Serafini, "Zab: High-performance broadcast for primary-backup systems", DSN
2011; Medeiros, "ZooKeeper's atomic broadcast protocol: Theory and practice", 2012; and the code of
ZooKeeper 3.9 (FastLeaderElection, Leader, LearnerHandler, Learner, Follower, Observer), which prevails
if they differ. There is one exception: in 3.9 a server that crashes between writing its log and its
epoch does not start again (ZOOKEEPER-2354); here it does, as in 3.4.6 to 3.4.14. That rule and other
faulty ones are in `splitbrain.models.zab.bugs`.

A server without a leader joins an election. The winner chooses an epoch that no member of a quorum has
entered (discovery) and makes a quorum's history equal to its own (synchronization). It is then
established, and that history is committed. In the broadcast phase it numbers client writes with zxids,
(epoch, counter), and proposes them over a FIFO channel to each follower. A follower logs and
acknowledges each proposal. Proposals commit in order once a quorum, including the leader, has logged
them. An observer is in no quorum and receives only committed transactions (INFORM). A server that loses
its leader or its quorum starts a new election.

Two guarantees must survive crashes (section 4 of the paper): a committed transaction is never lost, and
a transaction that a new leader discarded never returns.

All handlers belong to one class, built up in `server` (state and storage), `election` (phase 0, by
messages or by an oracle), `discovery` (phase 1), `synchronization` (phase 2), `deployed` (per-server
configuration) and this file (phase 3 and the properties). The default scope uses the oracle, with one
crash, one restart and one client write. `election = "fast"` with `recovery = false` checks elections
alone.

Acknowledgements are cumulative, because channels are FIFO. A leader logs a proposal before sending it;
the code does both concurrently and counts itself once it has logged. Sessions, reconfiguration, reads
and batching are omitted.

A server whose disk fails stops. The real process shuts its server down at the first failed write,
cannot write the epoch that it needs to follow again, and exits if it is elected
(ZooKeeperCriticalThread, ZooKeeperServer.takeSnapshot). Connections need both directions of a link.
"""

from typing import Any, Literal

from attrs import evolve, frozen

from splitbrain import (
    Budget,
    Count,
    Environment,
    Id,
    Outcome,
    Outcomes,
    ReadinessProbe,
    Send,
    bound,
    request,
    to,
    tolerates,
    upon,
)
from splitbrain.models.zab import outcomes
from splitbrain.models.zab.deployed import Deployed
from splitbrain.models.zab.discovery import DISCOVERY
from splitbrain.models.zab.server import Log, Phase, Role, S, Txn, Vote, Zxid, last, zxid
from splitbrain.models.zab.synchronization import Ack, AckNewLeader
from splitbrain.properties import broadcast as promised
from splitbrain.properties import election
from splitbrain.properties.rollouts import all_members_rejoin


@frozen
class UpToDate:
    """UPTODATE: the history is committed up to this zxid, and the follower may serve clients."""

    epoch: int
    zxid: Zxid


@frozen
class Propose:
    """PROPOSAL: a transaction for the follower to log."""

    txn: Txn


@frozen
class Commit:
    """COMMIT: a quorum has logged this transaction."""

    zxid: Zxid


@frozen
class Inform:
    """INFORM: a committed transaction, for an observer."""

    txn: Txn


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    limits={
        "lost_disks": "A server that loses its log can help to elect a leader without a commit.",
        "unflushed_writes": "The model has no separate flush: a lost write stands for forceSync=no.",
        "drops": "ZAB needs TCP: a gap in a channel goes unnoticed.",
        "reordering": "ZAB needs TCP: its acknowledgements and commits are cumulative.",
    },
    properties=(
        "one_leader_can_commit",
        "acknowledged_writes_survive",
        "votes_only_improve",
        "writes_resume_after_restart",
        "ensemble_forms",
        "all_members_rejoin",
    ),
    bounds={"start": ("looking", "established"), "recovery": ()},
)
@frozen
class Zab(Deployed[S]):
    #: The initial state. "looking": there is no leader, and all logs are empty. "established": the
    #: highest server leads in epoch 1, and all follow it. "uneven" (for elections): each server has
    #: any history that one transaction in epoch 1, or in each of epochs 1 and 2, can leave.
    start: Literal["looking", "established", "uneven"] = bound("established")
    #: The number of transactions on every server in an established initial state.
    history: Count = bound(0)

    environment = Environment(
        detector="eventually-perfect",
        network="fifo",
        budget=Budget(crashes=1, restarts=1, requests=1),
    )
    properties = (
        promised.total_order,
        promised.agreement,
        promised.integrity,
        promised.local_primary_order,
        promised.global_primary_order,
        promised.committed_is_never_lost,
        promised.discarded_never_returns,
        promised.one_primary_per_epoch,
        election.terms_never_fall,
        promised.epochs_are_accepted_first,
        promised.committed_is_on_a_quorum,
        promised.no_process_fails,
        election.no_lasting_split_brain,
        election.leadership_settles,
        election.leadership_recovers,
        promised.replicas_converge,
        promised.votes_only_improve,
        promised.a_later_epoch_commits,
        *outcomes.PROPERTIES,
        all_members_rejoin,
        election.a_working_leader_is_not_deposed,
    )

    def promises(self) -> tuple[Any, ...]:
        """Without recovery, only that votes improve: a unique leader requires discovery."""
        if not self.recovery:
            return (promised.votes_only_improve,)
        silent = {promised.votes_only_improve, *outcomes.PROPERTIES}
        silent |= {all_members_rejoin, election.a_working_leader_is_not_deposed}
        voters = self.processes()[: self.nodes]
        if not any(self.quorum({*voters} - {one}) for one in voters):
            # If every quorum is the whole ensemble, no epoch discards a transaction.
            silent.add(promised.discarded_never_returns)
        if self.groups or self.server_lists:
            # These properties count servers, whereas weights decide here.
            silent |= {promised.committed_is_on_a_quorum}
            silent |= {election.leadership_settles, election.leadership_recovers}
        return tuple(p for p in self.properties if p not in silent)

    def initial(self, id: Id) -> S | tuple[S, ...]:
        s = self.boot(id)
        if reason := self.wrong_id(id):
            return evolve(s, role=Role.STOPPED, failure=reason)
        if self.start == "uneven":
            return self.uneven(s)
        if self.start == "looking":
            return s
        leader = Id("n", self.first_leader or self.nodes)
        followers = self.electorate(leader, self.processes()) - {leader}
        if id != leader and id not in followers:
            return s
        log: Log = tuple((1, (number, leader)) for number in range(1, self.history + 1))
        s = evolve(s, accepted=1, current=1, log=log, data=log, epoch=1)
        s = evolve(s, phase=Phase.BROADCAST, leader=leader)
        if self.election == "fast":
            s = evolve(s, round=1, vote=Vote(leader, 0, (0, 0)))
        if id != leader:
            return evolve(s, role=Role.FOLLOWING, pending=(), acked=True)
        links = frozenset((id, 0) for id in followers)
        acks = frozenset((id, last(log)) for id in followers)
        return evolve(s, role=Role.LEADING, links=links, acks=acks)

    def uneven(self, s: S) -> tuple[S, ...]:
        old: Log = ((1, (1, self.processes()[0])),)
        new: Log = ((2, (1, self.processes()[1])),)
        return tuple(
            evolve(s, accepted=epoch, current=epoch, log=log, data=log)
            for epoch, log in ((1, ()), (1, old), (2, old), (2, new))
        )

    # -- the leader is established -----------------------------------------------------------

    @upon(AckNewLeader)
    def ack_new_leader(self, s: S, msg: AckNewLeader, src: Id) -> Outcomes:
        """A follower has the history; with a quorum of them it is committed, and broadcast begins."""
        if s.epoch != msg.epoch or (src, msg.link) not in s.links or s.phase is DISCOVERY:
            return Outcome(s)
        s = self.acknowledged(s, src, msg.zxid)
        if s.established:
            # With the same reply it acknowledges what was proposed since (Leader.startForwarding).
            more = self.commit_all(s)
            return Outcome(more.state, [self.up_to_date(s, src), *more.sends])
        if not self.synchronized(s):
            return Outcome(s)
        holders = sorted(id for id, _ in s.acks)
        return Outcome(
            evolve(s, phase=Phase.BROADCAST),
            [self.up_to_date(s, id) for id in holders],
            note=f"acknowledged by {self.with_itself(s, holders)}",
        )

    def synchronized(self, s: S) -> bool:
        """Whether a quorum has acknowledged NEWLEADER (Leader.waitForNewLeaderAck)."""
        return self.quorum_for(s, [s.id, *(id for id, _ in s.acks)])

    def acknowledged(self, s: S, follower: Id, zxid: Zxid) -> S:
        """Record that a follower has logged up to this zxid."""
        rest = frozenset(ack for ack in s.acks if ack[0] != follower)
        return evolve(s, acks=rest | {(follower, zxid)})

    def up_to_date(self, s: S, follower: Id) -> Send:
        return Send(follower, UpToDate(s.epoch, last(s.data)))

    @upon(UpToDate)
    def up_to_date_received(self, s: S, msg: UpToDate, src: Id) -> Outcomes:
        """The history is committed: serve clients."""
        if not self.hears(s, src, msg.epoch) or not s.acked:
            return Outcome(s)
        return Outcome(self.deliver(evolve(s, phase=Phase.BROADCAST), msg.zxid))

    # -- broadcast -------------------------------------------------------------------------

    @request(when=lambda s: s.established)
    def client_request(self, s: S) -> Outcomes:
        """Leader.propose: assign the next zxid, log the write and send it to all followers."""
        epoch, counter = max(last(s.log), (s.epoch, 0))
        txn = (epoch, (counter + 1, s.id))
        followers = sorted(id for id, _ in s.links if id.kind == s.id.kind)
        # The leader alone may be a quorum: as the only voter, or by its weight.
        done = self.commit_all(evolve(s, log=(*s.log, txn)))
        return Outcome(done.state, [*to(followers, Propose(txn)), *done.sends])

    def hears(self, s: S, src: Id, epoch: int) -> bool:
        """Whether the sender is its leader in this epoch, and has synchronized it."""
        follows = s.role is Role.FOLLOWING and s.leader == src and s.epoch == epoch
        return follows and s.pending is not None

    @upon(Propose)
    def propose(self, s: S, msg: Propose, src: Id) -> Outcomes:
        """Log and acknowledge a proposal, or queue it until the earlier history is on disk."""
        if not self.hears(s, src, msg.txn[0]) or msg.txn in s.log + (s.pending or ()):
            return Outcome(s)
        if s.pending or not s.acked or self.logging != "at-once":
            return Outcome(evolve(s, pending=(*(s.pending or ()), msg.txn)))
        s = evolve(s, log=(*s.log, msg.txn))
        return Outcome(s, [self.ack(s)])

    @upon(Ack)
    def ack_proposal(self, s: S, msg: Ack, src: Id) -> Outcomes:
        """Leader.processAck: record a follower's cumulative acknowledgement."""
        if s.epoch != msg.epoch or (src, msg.link) not in s.links or msg.zxid[0] != s.epoch:
            return Outcome(s)
        return self.commit_all(self.acknowledged(s, src, msg.zxid))

    def commit_all(self, s: S) -> Outcome:
        """Leader.tryToCommit: commit, in order, the proposals that a quorum has logged."""
        sends: list[Send] = []
        for txn in (t for t in s.log if t[0] == s.epoch and zxid(t) > last(s.data)):
            holders = [id for id, logged in s.acks if logged >= zxid(txn)]
            if not self.quorum_for(s, [s.id, *holders]):
                break
            s = evolve(s, data=(*s.data, txn))
            for id, _ in sorted(s.links):
                sends.append(Send(id, Inform(txn) if id.kind != s.id.kind else Commit(zxid(txn))))
        return Outcome(s, sends)

    @upon(Commit)
    def commit(self, s: S, msg: Commit, src: Id) -> Outcomes:
        """Apply the next transaction. Before UPTODATE, that message gives the commit point."""
        if not self.hears(s, src, msg.zxid[0]):
            return Outcome(s)
        return Outcome(self.deliver(s, msg.zxid) if s.phase is Phase.BROADCAST else s)

    def deliver(self, s: S, upto: Zxid) -> S:
        """Apply the leader's proposals up to this zxid."""
        received = s.log + (s.pending or ())
        new = [t for t in received if t[0] == s.epoch and last(s.data) < zxid(t) <= upto]
        return evolve(s, data=(*s.data, *new))

    @upon(Inform)
    def inform(self, s: S, msg: Inform, src: Id) -> Outcomes:
        """An observer logs and applies a committed transaction."""
        if not self.hears(s, src, msg.txn[0]) or zxid(msg.txn) <= last(s.data):
            return Outcome(s)
        data = (*s.data, msg.txn)
        if s.pending or not s.acked:
            return Outcome(evolve(s, pending=(*(s.pending or ()), msg.txn), data=data))
        return Outcome(evolve(s, log=(*s.log, msg.txn), data=data))

    @upon(ReadinessProbe)
    def serves_clients(self, s: S) -> Outcomes:
        """`zkServer.sh status` reports a mode once the server is synchronized."""
        return Outcome(s) if s.phase is Phase.BROADCAST else ()

    def view(self, s: S) -> outcomes.ServerView:
        """A server that is entering a new epoch follows its leader once it has written currentEpoch."""
        enters = s.role is Role.FOLLOWING and s.current < s.epoch
        serves = s.phase is Phase.BROADCAST
        votes = s.role is Role.LOOKING and s.vote is not None
        return outcomes.ServerView(
            rule=str(self.layout().rules[s.id.number - 1]) if s.established else "",
            id=s.id,
            up=s.role is not Role.STOPPED,
            leads=s.established or (s.role is Role.LEADING and not self.recovery),
            term=s.current,
            promised=s.accepted,
            follows=None if enters else s.leader,
            log=s.log,
            committed=frozenset(enumerate(s.data, 1)) if serves else frozenset(),
            vote=(s.round, s.vote.leader) if votes and s.vote else None,
            member=not s.observes,
            failure=s.failure or None,
        )

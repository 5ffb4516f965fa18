"""How a replica of Redis Cluster takes the place of its master: a part of
`splitbrain.models.redis_cluster.model`, which tells the story."""

from typing import Literal

from attrs import evolve, frozen

from splitbrain import (
    Count,
    Id,
    Outcome,
    Outcomes,
    Send,
    bound,
    poll,
    request,
    setting,
    timeout,
    to,
    upon,
)
from splitbrain.models.redis_cluster.bus import Bus
from splitbrain.models.redis_cluster.node import (
    Election,
    FailoverAuthAck,
    FailoverAuthRequest,
    Header,
    ManualFailoverStart,
    Node,
    Paused,
    Update,
)
from splitbrain.models.redis_common.per_node import nth, per_node


@frozen
class Failover(Bus):
    """Elections and manual failovers."""

    #: Whether replicas never replace their master unless an operator asks for it.
    cluster_replica_no_failover: bool = setting("cluster-replica-no-failover", False)
    #: An operator's command, which uses one request: CLUSTER FAILOVER, with FORCE or TAKEOVER, or
    #: CLUSTER BUMPEPOCH.
    command: Literal["none", "failover", "force", "takeover", "bumpepoch"] = "none"
    #: The number of epochs in which elections may start.
    elections: Count = bound(2)
    #: Per node, master first: no if it has cluster-replica-no-failover yes.
    can_fail_over: str = per_node("yes", "yes|no")

    # -- elections -------------------------------------------------------------------------

    @poll(
        reply=Bus.header,
        when=lambda s: s.master in s.failed and s.election is None and not s.stalled,
        limit=lambda self, s: s.epoch < self.nodes + self.elections,
    )
    def replica_failover(self, s: Node, replies: dict[Id, Header]) -> Outcomes:
        """clusterHandleSlaveFailover: request votes half a second after the master has failed."""
        if nth(self.can_fail_over, self.position(s.id)) == "no":
            return ()
        if self.cluster_replica_no_failover or s.outdated or not self.is_up_to_date(s, replies):
            return ()
        return self.ask_for_votes(s)

    @timeout(when=lambda s: s.election is not None)
    def failover_auth_timeout(self, s: Node) -> Outcomes:
        """Abort the election after 2 * cluster-node-timeout."""
        return Outcome(evolve(s, election=None))

    def ask_for_votes(self, s: Node, manual: bool = False) -> Outcome:
        """clusterRequestFailoverAuth, in a new epoch."""
        s = evolve(s, epoch=s.epoch + 1, election=Election(s.epoch + 1, manual))
        message = FailoverAuthRequest(s.epoch, s.owner_epoch)
        return Outcome(s, to(sorted(self.voters(s) - s.failed), message), sync=True)

    @upon(FailoverAuthRequest)
    def failover_auth_request(self, s: Node, msg: FailoverAuthRequest, src: Id) -> Outcomes:
        """clusterSendFailoverAuthIfNeeded: vote at most once in an epoch, and save that first."""
        s = evolve(s, epoch=max(s.epoch, msg.epoch))
        if refusal := self.refusal(s, msg):
            return Outcome(s, note=refusal)
        if self.outdated_slots(s, msg):
            note = f"the slots have configEpoch {s.owner_epoch} > {msg.owner_epoch}"
            return Outcome(s, self.correct(s, src), note)
        s = evolve(s, voted_epoch=s.epoch, voted=src, has_just_voted=True)
        return self.vote(s, Send(src, FailoverAuthAck(s.epoch)))

    def refusal(self, s: Node, msg: FailoverAuthRequest) -> str:
        """Why the node has no vote for this replica; "" if it has one."""
        if s.id not in self.voters(s):
            return "no master with slots"
        if s.stalled:
            return "cannot save its vote"
        if msg.epoch < s.epoch:
            return f"epoch {msg.epoch} < currentEpoch {s.epoch}"
        if s.voted_epoch == s.epoch:
            return f"has voted in epoch {s.epoch}"
        if s.has_just_voted:
            return "has just voted for another replica of that master"
        return ""

    def outdated_slots(self, s: Node, msg: FailoverAuthRequest) -> bool:
        """Whether the replica speaks for a master that has lost the slots to a newer one."""
        return s.owner_epoch > msg.owner_epoch

    @poll(reply=Bus.header, when=lambda s: s.has_just_voted)
    def vote_again(self, s: Node, replies: dict[Id, Header]) -> Outcomes:
        """Allow a new vote after 2 * cluster-node-timeout, when the last election is over."""
        if any(peer.asks_for_votes for peer in replies.values()) or not self.is_up_to_date(
            s, replies
        ):
            return ()
        return Outcome(evolve(s, has_just_voted=False))

    def correct(self, s: Node, replica: Id) -> tuple[Send, ...]:
        """Tell a replica whose table is outdated (Valkey since 2025, pull request 2178)."""
        return (Send(replica, Update(s.owner, s.owner_epoch)),)

    def vote(self, s: Node, ack: Send) -> Outcome:
        """The vote is on the disk before anybody hears of it."""
        return Outcome(s, [ack], sync=True)

    @upon(Update)
    def update(self, s: Node, msg: Update, src: Id) -> Outcomes:
        """Learn the slots' new owner from a third node."""
        return Outcome(self.update_slots(s, msg.owner_epoch, msg.owner), sync=True)

    @upon(FailoverAuthAck)
    def failover_auth_ack(self, s: Node, msg: FailoverAuthAck, src: Id) -> Outcomes:
        """Count a vote: with a majority the replica becomes master."""
        if s.election is None or msg.epoch < s.election.epoch:
            return Outcome(s)
        election = evolve(s.election, votes=s.election.votes | {src})
        s = evolve(s, election=election)
        note = f"votes {len(election.votes)}, needed {self.majority()}"
        if not self.has_won(s):
            return Outcome(s, note=note)
        return self.won(self.replace_master(s, election.epoch), note)

    def has_won(self, s: Node) -> bool:
        """Whether enough masters have voted, and the replica is still to replace its master."""
        wanted = s.election is not None and (s.election.manual or s.master in s.failed)
        return wanted and s.election is not None and len(s.election.votes) >= self.majority()

    def won(self, s: Node, note: str) -> Outcome:
        """The new configEpoch is on the disk before anybody hears of it."""
        return Outcome(s, note=note, sync=True)

    def replace_master(self, s: Node, epoch: int) -> Node:
        """clusterFailoverReplaceYourMaster: take all its slots."""
        epoch = max(s.config_epoch, epoch)
        s = evolve(s, config_epoch=epoch, owner=s.id, owner_epoch=epoch, master=None)
        return evolve(s, election=None, outdated=False)

    # -- manual failover -------------------------------------------------------------------

    @request(when=lambda s: s.master is not None)
    def cluster_failover(self, s: Node) -> Outcomes:
        """CLUSTER FAILOVER: coordinated, without the master (FORCE), or without votes (TAKEOVER)."""
        assert s.master is not None
        if self.command == "failover":
            return Outcome(s, [Send(s.master, ManualFailoverStart())])
        if self.command == "force":
            return self.ask_for_votes(s, manual=True)
        if self.command == "takeover":
            s = self.bump_epoch(s)
            return self.won(self.replace_master(s, s.config_epoch), "without an election")
        return ()

    @upon(ManualFailoverStart)
    def manual_failover_start(self, s: Node, msg: ManualFailoverStart, src: Id) -> Outcomes:
        """Pause writes, and send the replication offset."""
        if not s.serves or s.paused:
            return Outcome(s)
        return Outcome(evolve(s, paused=True), [Send(src, Paused(s.updates))])

    @upon(Paused)
    def manual_failover_can_start(self, s: Node, msg: Paused, src: Id) -> Outcomes:
        """Request votes once the replica has caught up, although its master is up."""
        if s.master != src or s.election:
            return Outcome(s)
        return self.ask_for_votes(evolve(s, updates=msg.updates, outdated=False), manual=True)

    @timeout(when=lambda s: s.paused)
    def manual_failover_timeout(self, s: Node) -> Outcomes:
        """After 5 s the master accepts writes again."""
        return Outcome(evolve(s, paused=False))

    @request(when=lambda s: s.master is None)
    def cluster_bumpepoch(self, s: Node) -> Outcomes:
        """CLUSTER BUMPEPOCH."""
        if self.command != "bumpepoch" or s.config_epoch == s.epoch:
            return ()
        return Outcome(self.bump_epoch(s), sync=True)

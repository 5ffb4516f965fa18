"""How a master of Elasticsearch before version 7 publishes cluster states: a part of
`splitbrain.models.elasticsearch.model`, which tells the story.

Until 2.x a master sends its new state to all nodes of the cluster and applies it; each recipient
applies it at once. From 5 on (pull request 13062) it sends the state, nodes keep it and say so, and
once minimum_master_nodes - 1 others have, the master commits it: it tells them to apply it, and does
so itself. If too few answer within discovery.zen.commit_timeout, it is no longer master. In one phase
a master in truth applies its state after the others have answered or publish_timeout is over; here it
applies it at once, as it does when they do not answer.
"""

from typing import Literal

from attrs import evolve, frozen

from splitbrain import Id, Outcome, Outcomes, Send, poll, request, timeout, to, upon
from splitbrain.models.elasticsearch.node import NOBODY, Cluster, N, Publication
from splitbrain.models.elasticsearch.rules import Rules

#: A node's master, or False if it has none. A poll would take None as no reply.
Followed = Id | Literal[False]


@frozen
class Publish:
    """A new cluster state: to be applied, or in two phases to be kept until it is committed."""

    cluster: Cluster


@frozen
class Ack:
    """The sender has queued the state."""

    term: int
    version: int


@frozen
class Commit:
    """A quorum has queued the state: apply it."""

    term: int
    version: int


@frozen
class RejoinRequest:
    """One master asks another to step down."""


@frozen
class Publisher(Rules[N]):
    """A node that publishes states as master, or keeps and applies those of its master."""

    def publish(
        self,
        s: N,
        nodes: frozenset[Id],
        updates: frozenset[tuple[Id, int, int]] = frozenset(),
        note: str = "",
    ) -> Outcome:
        """PublishClusterStateAction.publish. In one phase the master applies the state at once."""
        version = s.cluster.version + 1
        cluster = Cluster(version, s.id, s.term, nodes, s.cluster.updates | updates)
        s = evolve(s, joins=NOBODY)
        sends = to(sorted(nodes - {s.id}), Publish(cluster))
        if not self.two_phase:
            return Outcome(self.leading(s, cluster), sends, note)
        if len(nodes) - 1 < self.on(s).others_needed():
            return Outcome(self.rejoin(s, clear=True), note=note)
        return Outcome(self.awaiting_acks(s, cluster), sends, note)

    def awaiting_acks(self, s: N, cluster: Cluster) -> N:
        """A master that has sent a state, and commits it once enough others have kept it."""
        if self.on(s).others_needed() == 0:
            return self.leading(s, cluster)
        return evolve(s, publishing=Publication(cluster))

    def leading(self, s: N, cluster: Cluster) -> N:
        """A master applies its own state, and discards the pending states of other masters."""
        s = evolve(s, target=None, publishing=None, pending=frozenset())
        return self.save(evolve(s, cluster=cluster, master=s.id))

    def save(self, s: N) -> N:
        """GatewayMetaState: write the applied metadata to disk."""
        return evolve(s, saved=s.cluster.updates) if self.gateway else s

    def accepts(self, s: N, new: Cluster) -> bool:
        """ZenDiscovery.shouldIgnoreOrRejectNewClusterState. A node without a master takes any state
        of any master, also an older one than its own."""
        if s.master is None:
            return True
        if s.master != new.master:
            return not self.since("1.7")  # refused since 1.5 (pull request 9632)
        newer = new.version > s.cluster.version
        return newer or (new.version == s.cluster.version and not self.two_phase)

    @upon(Publish)
    def receive_state(self, s: N, msg: Publish, src: Id) -> Outcomes:
        """Apply the state, or in two phases queue and acknowledge it. A rejection is silent."""
        new = msg.cluster
        if s.leads and not self.two_phase:
            return self.another_master(s, src, new.version)
        if not self.accepts(s, new):
            return Outcome(s)
        if not self.two_phase:
            return Outcome(self.apply(s, new))
        return Outcome(self.keep(s, new), [Send(src, Ack(new.term, new.version))])

    def keep(self, s: N, new: Cluster) -> N:
        """PendingClusterStatesQueue.addPending: a state that waits to be committed."""
        return evolve(s, pending=s.pending | {new})

    def apply(self, s: N, new: Cluster) -> N:
        """Follow its master; PendingClusterStatesQueue.markAsProcessed drops what it supersedes."""
        later = (p for p in s.pending if p.master == new.master and p.version > new.version)
        s = evolve(self.rejoin(s), pending=frozenset(later))
        return self.save(evolve(s, cluster=new, master=new.master))

    @upon(Ack)
    def ack(self, s: N, msg: Ack, src: Id) -> Outcomes:
        """SendingController.onNodeSendAck: enough acks commit the state; later ones are answered."""
        answer = Commit(msg.term, msg.version)
        if s.publishing is None or s.publishing.cluster.age != (msg.term, msg.version):
            late = s.leads and msg.term == s.term and msg.version <= s.cluster.version
            return Outcome(s, [Send(src, answer)] if late else [])
        acks = s.publishing.acks | {src}
        if len(acks) < self.on(s).others_needed():
            note = f"waits for more acks; {self.on(s).quorum_text(len(acks) + 1)}"
            return Outcome(evolve(s, publishing=evolve(s.publishing, acks=acks)), note=note)
        sends = to(sorted(acks), answer)
        note = f"commits the cluster state; {self.on(s).quorum_text(len(acks) + 1)}"
        if s.publishing.abandoned:
            return Outcome(evolve(s, publishing=None), sends, note)
        s = self.leading(s, s.publishing.cluster)
        after = self.publish(s, s.cluster.nodes | s.joins) if s.joins else Outcome(s)
        return Outcome(after.state, (*sends, *after.sends), note)

    @upon(Commit)
    def commit(self, s: N, msg: Commit, src: Id) -> Outcomes:
        """ZenDiscovery.processNextCommittedClusterState: the same checks once more, then apply."""
        found = [p for p in s.pending if (p.master, *p.age) == (src, msg.term, msg.version)]
        if not found:
            return Outcome(s)
        s = evolve(s, pending=s.pending - set(found))
        return Outcome(self.apply(s, found[0]) if self.accepts(s, found[0]) else s)

    @timeout(when=lambda s: s.busy)
    def commit_timeout(self, s: N) -> Outcomes:
        """discovery.zen.commit_timeout: the publication fails, and the master steps down."""
        return Outcome(evolve(self.rejoin(s, clear=True), publishing=None))

    @request(when=lambda s: s.leads and not s.busy)
    def client_update(self, s: N) -> Outcomes:
        """A client changes the cluster state. It is acknowledged when the master applies it."""
        update = (s.id, s.term, s.cluster.version + 1)
        return self.publish(s, s.cluster.nodes, frozenset({update}))

    def follows(self, s: N) -> Followed:
        return s.master or False

    @poll(reply=follows, when=lambda s: s.leads and not s.busy)
    def background_update(self, s: N, replies: dict[Id, Followed]) -> Outcomes:
        """The master publishes without a client request, for example when a shard moves.

        It is one step and creates no version. Its only effect is to fail if too few nodes would
        accept a state from this master.
        """
        accepting = {id for id, master in replies.items() if not master or master == s.id}
        keep = s.cluster.nodes & accepting
        if not self.two_phase or len(keep) >= self.on(s).others_needed():
            return ()
        note = f"cannot publish and steps down; {self.on(s).quorum_text(len(keep) + 1)}"
        return Outcome(self.rejoin(s, clear=True), note=note)

    # -- losing mastership -----------------------------------------------------------------

    def rejoin(self, s: N, clear: bool = False) -> N:
        """ZenDiscovery.rejoin: no master, start over. A state that is in flight stays in flight."""
        publishing = s.publishing and evolve(s.publishing, abandoned=True)
        s = evolve(s, master=None, target=None, joins=NOBODY)
        if not self.since("1.7"):
            s = evolve(s, cluster=evolve(s.cluster, nodes=frozenset({s.id})))
        return evolve(s, pending=frozenset() if clear else s.pending, publishing=publishing)

    def another_master(self, s: N, other: Id, version: int) -> Outcome:
        """ZenDiscovery.handleAnotherMaster: the one with the older state gives up."""
        note = f"{other} has version {version}, {s.id} has {s.cluster.version}"
        if version > s.cluster.version:
            return Outcome(self.rejoin(s), note=note)
        return Outcome(s, [Send(other, RejoinRequest())], note)

    @upon(RejoinRequest)
    def rejoin_request(self, s: N, msg: RejoinRequest, src: Id) -> Outcomes:
        """Leave the current master, if there is one."""
        return Outcome(s if s.master is None else self.rejoin(s))

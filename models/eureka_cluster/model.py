"""Eureka with three servers, and fewer interleavings of heartbeats.

Sources: those of `eureka`, and PeerEurekaNode.heartbeat of Netflix Eureka 2.0.4. Most states of
`eureka` differ only in the heartbeats that wait in its queues. This model makes three changes:

1. The instance renews at another server only after its previous server has replicated the last
   heartbeat to all reachable peers. Renewals are 30 seconds apart, and a heartbeat task expires after
   that time. Registrations and cancellations still go to any server at any time.
2. With several replication threads, a heartbeat that is answered 404 and the registration that follows
   it are one step. That step can still be delayed beyond a cancellation or a change of the data.
3. With several threads, the order of a queue has no effect and is not stored.

Every run is a run of `eureka`, so a counterexample applies to both. The first two changes omit runs:
those in which two servers replicate heartbeats at once, or a step falls between a 404 and its
registration. The omissions of `eureka` apply too.

Both models omit a heartbeat. A real server renews the lease before it compares timestamps
(InstanceResource.renewLease). When it answers a renewal with 404 because its entry is older, it has
therefore already queued a heartbeat that replicates the old entry to its peers.
"""

from collections.abc import Mapping

from attrs import evolve, field, frozen

from splitbrain import Count, Id, Outcome, Outcomes, bound, meet, poll, tolerates
from splitbrain.models.eureka.model import Eureka
from splitbrain.models.eureka.state import (
    HEARTBEAT,
    REGISTER,
    Instance,
    Life,
    Queue,
    Server,
    Task,
    without,
)


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    "drops",
    "failed_disks",
    "rollouts",
    limits={
        "requests>0, one_timestamp_one_entry": (
            "In Eureka, a replicated status update can overtake a registration, and gives its "
            "timestamp to the old data."
        ),
        "partial_partitions, sticky=true, lookups_can_succeed": (
            "Replication is not forwarded, so a server misses the instances of a peer that it "
            "cannot reach."
        ),
        "one_way_partitions, sticky=true, lookups_can_succeed": (
            "Replication is not forwarded, so a server misses the instances of a peer that it "
            "cannot reach."
        ),
        "crashes, registries_can_agree": (
            "The instance itself may crash, and the property needs a running one."
        ),
        "rollouts, registries_can_agree": (
            "A rollout also stops the instance, and the property needs a running one."
        ),
        "one_way_partitions, live_instances_stay": (
            "An instance whose cancellation gets no response counts as running in the model."
        ),
        "lost_disks": (
            "The only durable field stands for the instance's clock, which never goes back."
        ),
        "unflushed_writes": (
            "The only durable field stands for the instance's clock, which never goes back."
        ),
    },
    properties=("heartbeats_bring_newer_data", "registries_converge", "lookups_can_succeed"),
    bounds={"nodes": (1, 2, 4, 5)},
)
@frozen
class EurekaCluster(Eureka):
    """`nodes` servers, and one instance."""

    nodes: Count = bound(3)
    #: A sticky instance advances its timestamp after a 404, as the real client does.
    advances_after_404: bool = field(default=True, kw_only=True)

    def within_timestamps(self, s: Instance) -> bool:
        """Whether the instance's timestamp is within the bound.

        An instance that has cancelled at its last timestamp needs one more to be listed again. The
        walks that look for this recovery avoid limited steps, so they let that registration spread.
        """
        return s.timestamp <= self.timestamps

    @meet(when=lambda s: s.life is Life.UP, limit=within_timestamps, link="round-trip")
    def renew(self, s: Instance, server: Server) -> Outcomes:
        """The instance renews its lease, and keeps using that server for renewals."""
        if s.home not in (None, server.id):
            return ()
        return super().renew(evolve(s, home=server.id), server)

    @meet(when=lambda s: s.life is Life.UP, limit=within_timestamps)
    def cancel(self, s: Instance, server: Server) -> Outcomes:
        """The instance cancels its lease at shutdown."""
        return super().cancel(s, server)

    def answers(self, s: Instance | Server) -> bool:
        """Reply to `fail_over`, which applies to every client in this model."""
        return True

    def heartbeat_targets(self, s: Instance | Server) -> frozenset[Id]:
        """Return the peers for which a server has queued a heartbeat."""
        return frozenset(peer for peer, _ in self.view(s).heartbeats)

    @poll(reply=heartbeat_targets, when=lambda self, s: s.home is not None and not self.sticks())
    def renewal_interval_ends(self, s: Instance, replies: Mapping[Id, frozenset[Id]]) -> Outcomes:
        """The last heartbeat is replicated, so the next renewal may go to any server."""
        assert s.home is not None
        if s.home in replies and replies[s.home].isdisjoint(replies):
            return Outcome(evolve(s, home=None))
        return ()

    def reorders_tasks(self) -> bool:
        """Whether any task of a queue may arrive first."""
        return self.max_threads_for_peer_replication > 1

    def queued(self, queue: Queue, task: Task) -> Queue:
        """Add a task, and sort the queue if its order has no effect."""
        queue = super().queued(queue, task)
        if self.reorders_tasks():
            return tuple(sorted(queue, key=lambda queued: queued.kind.value))
        return queue

    def arrives(self, s: Server, peer: Server, task: Task) -> Outcome:
        """Deliver a task, and also the registration that a 404 adds to the queue."""
        outcome = super().arrives(s, peer, task)
        if task.kind is not HEARTBEAT or not self.reorders_tasks():
            return outcome
        sender = outcome.state
        if sender.queues == s.queues:
            return outcome
        registration = Task(REGISTER, task.entry)
        sender = without(sender, peer.id, registration)
        peer = dict(outcome.others).get("peer", peer)
        registered = super().arrives(sender, peer, registration)
        return evolve(registered, note=f"{outcome.note}, registers its copy")

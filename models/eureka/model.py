"""Eureka: servers that keep a service registry and replicate it to their peers.

Netflix Eureka 1.10 (PeerAwareInstanceRegistryImpl, AbstractInstanceRegistry, PeerEurekaNode,
ReplicationTaskProcessor, TaskExecutors) as Spring Cloud Netflix runs it. There is no election and no
quorum: a server answers from its own registry. The properties are in
`splitbrain.properties.registration`.

An instance registers at any one server, with a timestamp that it advances whenever its data change. It
renews its lease there. A server that lacks the instance, or has older data, answers 404, and the
instance registers again. At shutdown it cancels. The server applies each call and queues a replication
task for each peer. Replicated calls are not forwarded.

A queue holds at most one task of each kind per instance; a newer task replaces the older
(AcceptorExecutor). With several threads, tasks can arrive in any order. A task that waits longer than a
renewal interval expires (`drops`). A heartbeat carries the entry as it was when the task was queued. If
the peer lacks it or has older data, the sender registers that copy there. If the peer has newer data,
it returns them.

An operator may take an instance out of service (`--requests`). This changes no timestamp, so only its
own task replicates it. A restarted server (`--crashes server=1 --restarts server=1`) is empty, and
copies a peer's registry. The registry is in memory, so a failed disk has no effect.

Abstractions: there is one instance, because instances interact only through self-preservation. A call
and its response are one step: a lost response is a retry, and every call may be retried. Data are
represented by their timestamp, so a mix-up is visible. Omitted are other statuses, the return into
service, and response caches, which make reads and the copy at startup up to 30 seconds older. A
sticky instance's lease does not expire because of a broken link between two servers alone.
"""

from collections.abc import Mapping
from typing import Any

from attrs import evolve, field, frozen

from splitbrain import (
    Count,
    DiskFailed,
    Environment,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    ReadinessProbe,
    bound,
    ids,
    meet,
    poll,
    request,
    setting,
    timeout,
    tolerates,
    upon,
)
from splitbrain.models.eureka.peers import peer_lists, server_numbers
from splitbrain.models.eureka.state import (
    CANCEL,
    HEARTBEAT,
    REGISTER,
    STATUS,
    Entry,
    Instance,
    Life,
    Queue,
    Server,
    Task,
    overridden,
    without,
)
from splitbrain.properties import registration as promised
from splitbrain.properties.views.registries import RegistryView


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
    bounds={"nodes": (1, 3, 4)},
)
@frozen
class Eureka(Protocol[Instance | Server]):
    """`nodes` servers, and one instance."""

    nodes: Count = bound(2)
    #: Maximum number of data changes or re-registrations of the instance.
    timestamps: Count = bound(2)
    #: How many replication tasks may expire at each server.
    drops: Count = bound(0)
    #: Whether eviction stops while too few leases are renewed. If off, a running instance can be
    #: evicted.
    enable_self_preservation: bool = setting("eureka.server.enable-self-preservation", True)
    #: Replication threads per peer. With several, tasks can be reordered.
    max_threads_for_peer_replication: Count = setting(
        "eureka.server.max-threads-for-peer-replication", 20
    )
    #: Whether heartbeats compare timestamps, so that they repair stale data.
    sync_when_timestamp_differs: bool = setting("eureka.server.sync-when-timestamp-differs", True)
    #: How often a starting server tries to copy a peer's registry. 0: it starts empty.
    registry_sync_retries: Count = setting("eureka.server.registry-sync-retries", 5)
    #: Whether the servers find each other. A server skips every URL with its own host name,
    #: whatever the port, unless eureka.server.my-url is set.
    peers_found: bool = True
    #: The peers that each server lists, as in 2/3/1 for a ring. Empty: each lists all others.
    peers: str = field(default="", kw_only=True)
    #: The servers that keep self-preservation on when it is off on the others, as in 1,2.
    preserving: str = field(default="", kw_only=True)
    #: The instance keeps running and uses one server until that is unreachable or its session
    #: ends. Leases and tasks then expire only if heartbeats or tasks cannot arrive. `peers` implies it.
    sticky: bool = field(default=False, kw_only=True)
    #: Renewals stay above the threshold without the instance, so self-preservation does not start.
    above_threshold: bool = field(default=False, kw_only=True)
    #: How often a sticky instance chooses its server afresh. The real client does so every 10 to 30
    #: minutes. A recovery must also succeed after the last time, so it never relies on this.
    reconnects: Count = field(default=0, kw_only=True)
    #: A sticky instance advances its timestamp after a 404, as the real client does, until it has
    #: used all its `timestamps`. If off, it may also repeat its timestamp, which only adds runs.
    advances_after_404: bool = field(default=False, kw_only=True)

    environment = Environment()
    properties = (
        promised.one_timestamp_one_entry,
        promised.registries_can_agree,
        promised.live_instances_stay,
        promised.registries_agree,
        promised.quiet_registries_agree,
        promised.cancelled_instances_go,
        promised.known_instances_go,
        promised.live_instances_spread,
        promised.quiet_statuses_agree,
        promised.heartbeats_bring_newer_data,
        promised.an_instance_is_listed,
        promised.registries_converge,
        promised.lookups_can_succeed,
    )

    def __attrs_post_init__(self) -> None:
        """Raise ParameterError if a parameter names a server that does not exist."""
        peer_lists(self.peers, self.nodes)
        server_numbers(self.preserving, self.nodes, "preserving")

    def peers_of(self, s: Server) -> tuple[Id, ...]:
        """Return the servers that this one replicates to and copies from."""
        listed = peer_lists(self.peers, self.nodes)[s.id.number - 1]
        return tuple(id for id in ids("server", self.nodes) if id.number in listed)

    def promises(self) -> tuple[Any, ...]:
        """The default properties: newer data win, registrations spread, and no running instance is
        evicted. Servers that do not find each other replicate nothing."""
        if not self.peers_found:
            return (promised.quiet_registries_agree,)
        return (
            promised.one_timestamp_one_entry,
            promised.registries_can_agree,
            promised.live_instances_stay,
            *([promised.registries_converge] if self.peers else []),
        )

    def search_advice(self) -> str:
        # A subclass has rules of its own, which eureka-cluster lacks.
        if type(self) is not Eureka or self.nodes < 3:
            return ""
        return (
            "to complete three servers: splitbrain check eureka-cluster (the same parameters, with"
            " fewer races between heartbeats)"
        )

    def processes(self) -> tuple[Id, ...]:
        return (*ids("server", self.nodes), Id("instance", 0))

    def initial(self, id: Id) -> Instance | Server:
        return Instance(id) if id.kind == "instance" else Server(id)

    def boot(self, id: Id) -> Instance | Server:
        """The server's own client fetches the registry, even from a URL that replication skips."""
        s, copies = self.initial(id), self.registry_sync_retries > 0
        return evolve(s, starting=copies) if isinstance(s, Server) else s

    def listing(self, s: Server) -> Entry | None:
        return s.entry

    @poll(reply=listing, when=lambda s: s.starting)
    def sync_up(self, s: Server, replies: Mapping[Id, Entry]) -> Outcomes:
        """PeerAwareInstanceRegistryImpl.syncUp: copy from any peer that lists the instance."""
        started = evolve(s, starting=False)
        copies = tuple(
            Outcome(self.enter(started, entry), note=f"from {peer}")
            for peer, entry in sorted(replies.items())
            if peer in self.peers_of(s)
        )
        return copies or Outcome(started, note="nothing to copy")

    @upon(ReadinessProbe)
    def has_started(self, s: Instance | Server) -> Outcomes:
        """A server opens for traffic once it has tried to copy a registry."""
        return () if isinstance(s, Server) and s.starting else Outcome(s)

    @upon(DiskFailed)
    def disk_fails(self, s: Instance | Server) -> Outcomes:
        """The process runs on."""
        return Outcome(s)

    # -- an instance and the server that it asks ---------------------------------------------

    @meet(limit=lambda self, s: self.sticks() or s.timestamp < self.timestamps)
    def register(self, s: Instance, server: Server) -> Outcomes:
        """InstanceInfoReplicator: register at each startup, and when the data have changed."""
        now = s.timestamp + 1
        if self.sticks():
            if s.home not in (None, server.id) or now > self.timestamps:
                return ()
            s = evolve(s, home=server.id)
        return Outcome(
            evolve(s, timestamp=now, life=Life.UP),
            server=self.registered(server, Entry(now, now)),
        )

    @meet(when=lambda s: s.life is Life.UP, link="round-trip")
    def renew(self, s: Instance, server: Server) -> Outcomes:
        """DiscoveryClient.renew. After a 404 the instance registers again."""
        if self.sticks():
            if s.home not in (None, server.id):
                return ()
            s = evolve(s, home=server.id)
        if server.entry is None or self.is_older(server.entry.timestamp, s.timestamp):
            if not self.sticks():
                return ()
            # The last timestamp is repeated, so that the bound never prevents a repair.
            if self.advances_after_404 and s.timestamp < self.timestamps:
                s = evolve(s, timestamp=s.timestamp + 1)
            again = self.registered(server, Entry(s.timestamp, s.timestamp))
            return Outcome(s, server=again, note="404, registers again")
        return Outcome(s, server=self.tell(server, Task(HEARTBEAT, server.entry)))

    @meet(when=lambda s: s.life is Life.UP)
    def cancel(self, s: Instance, server: Server) -> Outcomes:
        """DiscoveryClient.unregister, at shutdown."""
        if self.sticks():
            return ()
        return Outcome(evolve(s, life=Life.GONE), server=self.cancelled(server, s.timestamp))

    @request(when=lambda s: s.entry is not None and not s.entry.out_of_service)
    def status_update(self, s: Server) -> Outcomes:
        """InstanceResource.statusUpdate: an operator takes the instance out of service."""
        s = overridden(s)
        return Outcome(self.tell(s, Task(STATUS, s.entry)))

    def is_older(self, timestamp: int, other: int) -> bool:
        """InstanceResource.validateDirtyTimestamp, if it is called at all."""
        return self.sync_when_timestamp_differs and timestamp < other

    def registered(self, server: Server, new: Entry) -> Server:
        """The server after a client has registered. The submitted entry is replicated even if it is
        older than the server's."""
        server = self.enter(server, new)
        if server.entry and server.entry.timestamp == new.timestamp:
            new = server.entry
        return self.tell(server, Task(REGISTER, new))

    def enter(self, server: Server, new: Entry) -> Server:
        """AbstractInstanceRegistry.register: a strictly newer entry stays, and so does an override."""
        old = server.entry
        if old and old.timestamp > new.timestamp:
            return server
        if old and old.out_of_service:
            new = evolve(new, out_of_service=True)
        return server if new == old else evolve(server, entry=new)

    def cancelled(self, server: Server, timestamp: int) -> Server:
        """The server after a client has cancelled. Nothing is replicated for an unlisted instance."""
        if server.entry is None:
            return server
        return self.tell(self.remove(server, Task(CANCEL)), Task(CANCEL))

    def remove(self, server: Server, task: Task) -> Server:
        """AbstractInstanceRegistry.internalCancel: whatever is listed goes, however new it is."""
        return evolve(server, entry=None) if server.entry else server

    # -- a server and another one ------------------------------------------------------------

    def tell(self, server: Server, task: Task) -> Server:
        """The server with one more task for each other one."""
        if not self.peers_found:
            return server
        queues = dict(server.queues)
        for peer in self.peers_of(server):
            queues[peer] = self.queued(queues.get(peer, ()), task)
        return evolve(server, queues=tuple(sorted(queues.items())))

    def queued(self, queue: Queue, task: Task) -> Queue:
        """AcceptorExecutor.appendTaskHolder: a task of its kind is replaced where it stands."""
        if any(one.kind is task.kind for one in queue):
            return tuple(task if one.kind is task.kind else one for one in queue)
        return (*queue, task)

    @meet(when=lambda s: bool(s.queues))
    def replicate(self, s: Server, peer: Server) -> Outcomes:
        """PeerEurekaNode: deliver a replication task."""
        queue = dict(s.queues).get(peer.id, ())
        several = self.max_threads_for_peer_replication > 1
        return tuple(
            self.arrives(without(s, peer.id, task), peer, task)
            for task in (queue if several else queue[:1])
        )

    def arrives(self, s: Server, peer: Server, task: Task) -> Outcome:
        """Apply a replication task at the peer, and handle the peer's response."""
        note = f"{task.kind.value} at {peer.id}"
        if task.kind is CANCEL or task.entry is None:
            return Outcome(s, peer=self.remove(peer, task), note=note)
        if task.kind is REGISTER:
            return Outcome(s, peer=self.enter(peer, task.entry), note=note)
        if task.kind is STATUS:
            return Outcome(s, peer=overridden(peer, task.entry.timestamp), note=note)
        if peer.entry is None or self.is_older(peer.entry.timestamp, task.entry.timestamp):
            s = self.register_copy(s, peer.id, task.entry)
            if task.entry.out_of_service:
                return Outcome(s, peer=overridden(peer), note=f"{note}: 404")
            return Outcome(s, note=f"{note}: 404")
        if self.is_older(task.entry.timestamp, peer.entry.timestamp):
            return self.conflict(s, peer.entry, f"{note}: 409")
        return Outcome(s, note=note)

    def conflict(self, s: Server, newer: Entry, note: str) -> Outcome:
        """PeerEurekaNode.syncInstancesIfTimestampDiffers: the answer has the newer entry."""
        return Outcome(self.enter(s, newer), note=f"{note}, with newer data")

    def register_copy(self, s: Server, peer: Id, copy: Entry) -> Server:
        """The sender of a heartbeat that was answered 404: the copy in it is registered there."""
        queues = dict(s.queues)
        queues[peer] = self.queued(queues.get(peer, ()), Task(REGISTER, copy))
        return evolve(s, queues=tuple(sorted(queues.items())))

    @timeout(
        when=lambda s: bool(s.queues), limit=lambda self, s: self.sticks() or s.dropped < self.drops
    )
    def task_expires(self, s: Server) -> Outcomes:
        """AcceptorExecutor: a task that has waited for too long is dropped."""
        if self.sticks():
            return ()
        return tuple(
            Outcome(
                evolve(without(s, peer, task), dropped=s.dropped + 1),
                note=f"{task.kind.value} for {peer}",
            )
            for peer, queue in s.queues
            for task in queue
        )

    @timeout(when=lambda s: s.entry is not None)
    def evict(self, s: Server) -> Outcomes:
        """AbstractInstanceRegistry.evict: remove an expired lease. This is not replicated."""
        return () if self.sticks() or not self.evicts(s) else Outcome(evolve(s, entry=None))

    def preserves(self, s: Server) -> bool:
        """Whether self-preservation is on at this server."""
        exceptions = server_numbers(self.preserving, self.nodes, "preserving")
        return self.enable_self_preservation or s.id.number in exceptions

    def evicts(self, s: Server) -> bool:
        """PeerAwareInstanceRegistryImpl.isLeaseExpirationEnabled, while the instance is silent."""
        return self.above_threshold or not self.preserves(s)

    # -- a sticky client, and expiry that needs a failure ------------------------------------

    def sticks(self) -> bool:
        """Whether the client is sticky."""
        return self.sticky or bool(self.peers)

    def answers(self, s: Instance | Server) -> bool | None:
        return self.sticks() or None

    @poll(reply=answers, when=lambda s: s.home is not None)
    def fail_over(self, s: Instance, replies: Mapping[Id, bool]) -> Outcomes:
        """The instance leaves a server that does not answer (RetryableEurekaHttpClient), or any
        server when its session ends (SessionedEurekaHttpClient)."""
        if s.home not in replies:
            return Outcome(evolve(s, home=None))
        if s.reconnects < self.reconnects:
            return Outcome(evolve(s, home=None, reconnects=s.reconnects + 1), note="session ends")
        return ()

    def skipped_by_heartbeats(self, s: Instance | Server) -> frozenset[Id] | None:
        """Reply with the servers to which an instance's own server does not replicate."""
        if not isinstance(s, Instance) or s.home is None:
            return frozenset() if self.sticks() else None
        peers = self.peers_of(Server(s.home)) if self.peers_found else ()
        return frozenset(ids("server", self.nodes)) - {s.home, *peers}

    @poll(reply=skipped_by_heartbeats, when=lambda s: s.entry is not None or bool(s.queues))
    def expire(self, s: Server, replies: Mapping[Id, frozenset[Id]]) -> Outcomes:
        """Drop the tasks for unreachable peers, or evict an instance whose heartbeats do not arrive."""
        if not self.sticks():
            return ()
        outcomes = []
        queues = tuple((peer, queue) for peer, queue in s.queues if peer in replies)
        if queues != s.queues:
            outcomes.append(Outcome(evolve(s, queues=queues), note="tasks for unreachable peers"))
        skipped = replies.get(Id("instance", 0))
        if s.entry and (skipped is None or s.id in skipped) and self.evicts(s):
            outcomes.append(Outcome(evolve(s, entry=None), note="the lease: evicts the instance"))
        return tuple(outcomes)

    def view(self, s: Instance | Server) -> RegistryView:
        if isinstance(s, Instance):
            return RegistryView(id=s.id, alive=None if s.life is Life.NEW else s.life is Life.UP)
        return RegistryView(
            id=s.id,
            serves=True,
            listed=(s.entry.timestamp, s.entry.data) if s.entry else None,
            out_of_service=s.entry is not None and s.entry.out_of_service,
            waiting=s.starting + sum(len(queue) for _, queue in s.queues),
            heartbeats=frozenset(
                (peer, task.entry.timestamp)
                for peer, queue in s.queues
                for task in queue
                if task.kind is HEARTBEAT and task.entry
            ),
        )

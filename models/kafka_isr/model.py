"""Kafka: how a partition's in-sync replicas (ISR) are updated.

The leader tracks the followers that have caught up and proposes them as the ISR. The controller accepts
if the partition epoch (in ZooKeeper, the znode version) is the one that the leader last saw. It fences
a broker whose heartbeats stop and removes it from the ISR. If that was the leader, another member
leads in a new epoch. Brokers take their roles when they learn of an epoch.

Sources: `KafkaController`, `Partition` and `ReplicaManager` of apache/kafka 0.8 to 3.9, KIP-497 and
KIP-841. This model has no records and checks that healthy replicas can rejoin the ISR. The model
`kafka` has records and updates the ISR in one step.

Abstractions: the controller and its store are one process. A fetch is one step, and so is a request
with its response, except that the response to a leader may be lost. Brokers fail only through faults,
so the fault budget bounds the epochs.
"""

from collections.abc import Iterator, Mapping

from attrs import evolve, frozen

from splitbrain import (
    Budget,
    Environment,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    ids,
    meet,
    poll,
    timeout,
    tolerates,
)
from splitbrain.properties.in_sync import (
    a_replica_joins,
    only_registered_replicas_join,
    only_registered_replicas_lead,
    replicas_can_be_in_sync,
)
from splitbrain.properties.views.replicas import ReplicasView

CONTROLLER = Id("controller", 0)


@frozen
class Controller:
    """The controller, with the partition's state."""

    id: Id
    leader: Id | None
    isr: frozenset[Id]
    #: The brokers from which it hears.
    registered: frozenset[Id]
    #: The leader's epoch.
    epoch: int = 0
    #: Whether the leader knows the latest version of this.
    known: bool = True


@frozen
class Broker:
    """A broker with a replica of the partition."""

    id: Id
    #: Of the last request about its role; None after a restart, until there is one.
    epoch: int | None = None
    leader: Id | None = None
    #: Whether it has taken on that role: as follower it fetches.
    ready: bool = False
    #: As leader: the followers that have caught up.
    caught_up: frozenset[Id] = frozenset()
    #: As leader: the ISR that it has asked for without an answer.
    asked: frozenset[Id] | None = None

    @property
    def leads(self) -> bool:
        return self.leader == self.id and self.ready


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    "drops",
    limits={
        "crashes>1, only_registered_replicas_join": (
            "Unlike Kafka's, the model's controller forgets the ISR and the epoch in a crash."
        ),
        "crashes>1, restarts, replicas_can_be_in_sync": (
            "Unlike Kafka's, the model's controller forgets the ISR and the epoch in a crash."
        ),
        "crashes, partitions, only_registered_replicas_join": (
            "Unlike Kafka's, the model's controller forgets the ISR and the epoch in a crash."
        ),
        "crashes, partitions, restarts, replicas_can_be_in_sync": (
            "Unlike Kafka's, the model's controller forgets the ISR and the epoch in a crash."
        ),
        "crashes, pauses, only_registered_replicas_join": (
            "Unlike Kafka's, the model's controller forgets the ISR and the epoch in a crash."
        ),
        "crashes, pauses, restarts, replicas_can_be_in_sync": (
            "Unlike Kafka's, the model's controller forgets the ISR and the epoch in a crash."
        ),
        "crashes, drops, only_registered_replicas_join": (
            "Unlike Kafka's, the model's controller forgets the ISR and the epoch in a crash."
        ),
        "crashes, drops, restarts, replicas_can_be_in_sync": (
            "Unlike Kafka's, the model's controller forgets the ISR and the epoch in a crash."
        ),
        "crashes>1, only_registered_replicas_lead": (
            "The model may elect a fenced member of an ISR whose members were all fenced at once."
        ),
        "partitions>1, only_registered_replicas_lead": (
            "The model may elect a fenced member of an ISR whose members were all fenced at once."
        ),
        "pauses>1, only_registered_replicas_lead": (
            "The model may elect a fenced member of an ISR whose members were all fenced at once."
        ),
        "drops>1, only_registered_replicas_lead": (
            "The model may elect a fenced member of an ISR whose members were all fenced at once."
        ),
        "crashes, partitions, pauses, only_registered_replicas_lead": (
            "The model may elect a fenced member of an ISR whose members were all fenced at once."
        ),
        "crashes, partitions, drops, only_registered_replicas_lead": (
            "The model may elect a fenced member of an ISR whose members were all fenced at once."
        ),
        "crashes, pauses, drops, only_registered_replicas_lead": (
            "The model may elect a fenced member of an ISR whose members were all fenced at once."
        ),
        "partitions, pauses, drops, only_registered_replicas_lead": (
            "The model may elect a fenced member of an ISR whose members were all fenced at once."
        ),
    },
)
@frozen
class KafkaIsr(Protocol[Controller | Broker]):
    environment = Environment(budget=Budget(crashes=1, restarts=1))
    properties = (
        replicas_can_be_in_sync,
        only_registered_replicas_join,
        only_registered_replicas_lead,
        a_replica_joins,
    )

    def brokers(self) -> tuple[Id, ...]:
        """In the order of the partition's assignment."""
        return ids("n", self.nodes)

    def processes(self) -> tuple[Id, ...]:
        return (CONTROLLER, *self.brokers())

    def initial(self, id: Id) -> Controller | Broker:
        """All are in sync."""
        first, everybody = self.brokers()[0], frozenset(self.brokers())
        if id == CONTROLLER:
            return Controller(id, first, everybody, everybody)
        followers = everybody - {first} if id == first else frozenset()
        return Broker(id, 0, first, ready=True, caught_up=followers)

    def boot(self, id: Id) -> Controller | Broker:
        return self.initial(id) if id == CONTROLLER else Broker(id)

    # -- the controller --------------------------------------------------------------------

    def heartbeat(self, s: Broker) -> bool:
        return True

    @poll(reply=heartbeat)
    def broker_failure(self, s: Controller, replies: Mapping[Id, bool]) -> Outcomes:
        """The controller fences a broker whose heartbeats have stopped."""
        gone = s.registered - replies.keys()
        return self.elect(evolve(s, registered=s.registered - gone), gone) if gone else ()

    def elect(self, s: Controller, gone: frozenset[Id]) -> Outcome:
        """Remove failed brokers from the ISR, except for its last member. Another one leads
        if need be."""
        left = s.isr - gone
        if left == s.isr and s.leader not in gone:
            return Outcome(s)
        leader = s.leader
        if leader in gone:
            leader = min(left) if left else self.last_resort(s)
        return Outcome(evolve(s, isr=left or s.isr, leader=leader, epoch=s.epoch + 1, known=False))

    def last_resort(self, s: Controller) -> Id | None:
        """The leader if no in-sync replica is left: none, until one of them returns."""
        return None

    @poll(reply=heartbeat)
    def broker_startup(self, s: Controller, replies: Mapping[Id, bool]) -> Outcomes:
        """A broker returns, and leads if the partition is offline and it is in the ISR."""
        back = replies.keys() - s.registered
        if not back:
            return ()
        s = evolve(s, registered=s.registered | back)
        leaders = s.isr & s.registered
        if s.leader or not leaders:
            return Outcome(s)
        return Outcome(evolve(s, leader=min(leaders), epoch=s.epoch + 1, known=False))

    # -- a broker takes its role -----------------------------------------------------------

    @meet(link="round-trip")
    def leader_and_isr(self, s: Broker, controller: Controller) -> Outcomes:
        """A broker learns the leader from the controller, and ignores a repeated request."""
        if s.epoch is not None and controller.epoch <= s.epoch:
            return ()
        new = evolve(
            s,
            epoch=controller.epoch,
            leader=controller.leader,
            ready=True,
            caught_up=frozenset(),
            asked=None,
        )
        known = controller.known or new.leads
        return (Outcome(new, controller=evolve(controller, known=known)), *self.interrupted(s, new))

    def interrupted(self, s: Broker, new: Broker) -> Iterator[Outcome]:
        """ZooKeeper does not answer while the log is created: the request counts as not heard."""
        return iter(())

    # -- the leader and its followers ------------------------------------------------------

    @meet(when=lambda s: s.ready and not s.leads, link="round-trip")
    def fetch(self, s: Broker, leader: Broker) -> Outcomes:
        """A follower fetches, and has caught up."""
        if leader.id != s.leader or not leader.leads or s.id in leader.caught_up:
            return ()
        return Outcome(s, leader=evolve(leader, caught_up=leader.caught_up | {s.id}))

    @timeout(when=lambda s: s.leads and bool(s.caught_up))
    def replica_lags(self, s: Broker) -> Outcomes:
        """A follower has not caught up for replica.lag.time.max.ms."""
        return tuple(
            Outcome(evolve(s, caught_up=s.caught_up - {id}), note=str(id))
            for id in sorted(s.caught_up)
        )

    @meet(when=lambda s: s.leads, link="round-trip")
    def alter_partition(self, s: Broker, controller: Controller) -> Outcomes:
        """The leader proposes to expand or shrink the ISR, and retries if it gets no response."""
        if controller.epoch != s.epoch:
            return ()
        if not controller.known:
            return self.repeated(s, controller)
        return tuple(
            outcome
            for id in sorted(frozenset(self.brokers()) - {s.id})
            if (id in s.caught_up) != (id in controller.isr)
            for outcome in self.altered(s, controller, id)
        )

    def altered(self, s: Broker, controller: Controller, id: Id) -> Iterator[Outcome]:
        if id not in controller.isr and not self.may_join(controller, id):
            return
        isr = controller.isr ^ {id}
        yield Outcome(evolve(s, asked=None), controller=evolve(controller, isr=isr), note=str(id))
        lost = evolve(controller, isr=isr, known=False)
        yield Outcome(evolve(s, asked=isr), controller=lost, note=f"{id}, and the answer is lost")

    def may_join(self, controller: Controller, id: Id) -> bool:
        """Only a broker that the controller hears from."""
        return id in controller.registered

    def repeated(self, s: Broker, controller: Controller) -> Outcomes:
        """The version is a newer one. If the ISR is the one that the leader asked for, the leader
        takes the change for its own."""
        if controller.isr != s.asked:
            return ()
        return Outcome(evolve(s, asked=None), controller=evolve(controller, known=True))

    # -- views -----------------------------------------------------------------------------

    def view(self, s: Controller | Broker) -> ReplicasView:
        if isinstance(s, Broker):
            return ReplicasView(id=s.id)
        return ReplicasView(id=s.id, in_sync=s.isr, registered=s.registered, leader=s.leader)

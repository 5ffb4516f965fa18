"""Kafka's controller election in ZooKeeper: one broker at a time assigns partition leaders.

Brokers race to create the ephemeral znode `/controller`. The winner increments `/controller_epoch` in
the same transaction. It writes a partition's state only if neither that state nor the epoch has changed
since it read them. A controller whose session expired unnoticed is therefore fenced, although its
client reconnects automatically.

Source: `KafkaZkClient`, `KafkaController` and `ZookeeperClient` of apache/kafka 2.1 to 3.9, KAFKA-6082.

Abstractions: there is one partition, and its leader is not modelled. This model justifies treating the
controller and ZooKeeper as one process in the model `kafka`.
"""

from collections.abc import Sequence
from typing import Any

from attrs import evolve, frozen

from splitbrain import (
    Budget,
    Count,
    Environment,
    Id,
    Outcome,
    Outcomes,
    bound,
    request,
    shared,
    step,
    timeout,
    tolerates,
)
from splitbrain.models.components.zookeeper import (
    BadVersionError,
    Coordinated,
    Node,
    NodeExistsError,
    Session,
    ZooKeeper,
)
from splitbrain.properties.election import election_safety
from splitbrain.properties.fencing import a_write_is_accepted, fencing
from splitbrain.properties.views.leaders import LeaderView
from splitbrain.properties.views.stores import StoreView

CONTROLLER, EPOCH, STATE = (
    "/controller",
    "/controller_epoch",
    "/brokers/topics/t/partitions/0/state",
)


@frozen
class Broker:
    id: Id
    session: Session | None = None
    #: As controller: its epoch, which is the version of the node, too.
    epoch: int | None = None
    #: As controller: the version of the partition's state, as it was read last.
    version: int = 0


@frozen(cache_hash=True)
class ControllerView(LeaderView, StoreView):
    """A broker, or ZooKeeper, which `follows` the owner of the controller's znode."""


@step(about=a_write_is_accepted)
def a_working_leader_is_not_deposed(
    before: Sequence[ControllerView], after: Sequence[ControllerView]
) -> bool | str:
    """No broker is elected while the session of a running controller is alive. [KafkaController]"""
    owners = {view.follows for view in before}
    working = [view.id for view in before if view.up and view.leads and view.id in owners]
    for old, new in zip(before, after, strict=True):
        if working and new.leads and not old.leads:
            return f"{new.id} is elected while the session of {working[0]} is alive"
    return True


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    "expiries",
    properties=("a_working_leader_is_not_deposed",),
)
@frozen
class KafkaController(Coordinated):
    #: Maximum number of controller elections.
    epochs: Count = bound(2)

    environment = Environment(budget=Budget(expiries=1, requests=2))
    properties = (fencing, election_safety, a_write_is_accepted, a_working_leader_is_not_deposed)

    def promises(self) -> tuple[Any, ...]:
        """Check safety by default, and the properties that a subclass adds."""
        return tuple(p for p in self.properties if p is not a_working_leader_is_not_deposed)

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        return (self.processes(),)

    def initial(self, id: Id) -> Broker:
        return Broker(id)

    @shared()
    def zk(self, id: Id) -> ZooKeeper:
        """The partition has been created. Its state names the epoch of its writer."""
        return ZooKeeper(id, frozenset({Node(EPOCH), Node(STATE, (0, 0))}))

    def connected(self, s: Broker, zk: ZooKeeper) -> tuple[Broker, ZooKeeper]:
        """Kafka's client opens a new session by itself where the old one has run out."""
        if s.session in zk.sessions:
            return s, zk
        session, zk = zk.connect(s.id)
        return evolve(s, session=session), zk

    @timeout(when=lambda s: s.epoch is None)
    def elect(self, s: Broker, zk: ZooKeeper) -> Outcomes:
        """Create the controller's node and begin the next epoch, in one transaction."""
        s, zk = self.connected(s, zk)
        epoch = zk.get(s.session, EPOCH).version
        if epoch == self.epochs:
            return ()
        try:
            zk = zk.create(s.session, CONTROLLER, s.id, ephemeral=True)
        except NodeExistsError:
            return ()
        zk = zk.set(s.session, EPOCH, None, epoch)
        version = zk.get(s.session, STATE).version
        return Outcome(evolve(s, epoch=epoch + 1, version=version), zk=zk)

    @request(when=lambda s: s.epoch is not None)
    def update_leader_and_isr(self, s: Broker, zk: ZooKeeper) -> Outcomes:
        """The controller writes a new leader, unless the state has changed meanwhile."""
        assert s.epoch is not None
        s, zk = self.connected(s, zk)
        try:
            self.check_epoch(s, zk)
        except BadVersionError:
            return Outcome(self.resigned(s), zk=zk, note="another controller was elected")
        data = s.epoch, zk.get(s.session, EPOCH).version
        try:
            after = zk.set(s.session, STATE, data, s.version)
        except BadVersionError:
            read = zk.get(s.session, STATE)
            late = read.data[0] > s.epoch
            s = self.resigned(s) if late else evolve(s, version=read.version)
            return Outcome(s, zk=zk, note="the state has changed")
        return Outcome(evolve(s, version=s.version + 1), zk=after)

    def check_epoch(self, s: Broker, zk: ZooKeeper) -> None:
        """Raise BadVersionError where a newer controller was elected."""
        assert s.epoch is not None
        zk.check(s.session, EPOCH, s.epoch)

    @timeout(when=lambda s: s.epoch is not None)
    def session_expired(self, s: Broker, zk: ZooKeeper) -> Outcomes:
        """The broker learns that its session has expired or that it has been replaced."""
        owner = next((node.data for node in zk.nodes if node.path == CONTROLLER), None)
        return () if owner == s.id else Outcome(self.resigned(s))

    def resigned(self, s: Broker) -> Broker:
        return evolve(s, epoch=None, version=0)

    def view(self, s: Broker | ZooKeeper) -> ControllerView:
        if isinstance(s, Broker):
            return ControllerView(id=s.id, leads=s.epoch is not None, term=s.epoch)
        nodes = {node.path: node for node in s.nodes}
        writer, during = nodes[STATE].data
        epoch = nodes[EPOCH].version
        # An election is a write, too, by the controller that it makes.
        wrote = writer if during == epoch else epoch
        owner = nodes[CONTROLLER].data if CONTROLLER in nodes else None
        return ControllerView(id=s.id, member=False, follows=owner, wrote=wrote)

"""ZooKeeper's store: the result of each operation, and an election that uses it as Kafka's does."""

from typing import Any

import pytest
from attrs import evolve, frozen

from splitbrain import Budget, Environment, Id, Outcome, Outcomes, invariant, shared, timeout
from splitbrain.models.components.zookeeper import (
    BadVersionError,
    Coordinated,
    Event,
    Node,
    NodeExistsError,
    NoNodeError,
    RefusedError,
    Session,
    SessionExpiredError,
    ZooKeeper,
)
from tests.support.table_samples import Question, assert_agreement, told
from tests.support.toys import N1, N2

pytestmark = pytest.mark.smoke


def connected() -> tuple[Session, Session, ZooKeeper]:
    one, zk = ZooKeeper(Id("zk", 0)).connect(N1)
    two, zk = zk.connect(N2)
    return one, two, zk


def test_nodes_have_versions() -> None:
    one, two, zk = connected()
    zk = zk.create(one, "/epoch", 1).set(two, "/epoch", 2).set(one, "/epoch", 3, version=1)
    assert zk.get(two, "/epoch") == Node("/epoch", 3, version=2)
    assert zk.check(one, "/epoch", 2) is zk
    with pytest.raises(BadVersionError):
        zk.set(two, "/epoch", 4, version=1)
    with pytest.raises(BadVersionError):
        zk.delete(two, "/epoch", version=1)
    with pytest.raises(NodeExistsError):
        zk.create(two, "/epoch")
    zk = zk.delete(two, "/epoch", version=2)
    assert zk.find(one, "/epoch") is None
    with pytest.raises(NoNodeError):
        zk.set(one, "/epoch", 1)


def test_a_session_takes_its_nodes_along() -> None:
    one, two, zk = connected()
    zk = zk.create(one, "/controller", N1, ephemeral=True).create(one, "/kept")
    zk = zk.create(two, ("/brokers", N2), ephemeral=True).expire(one)
    assert {node.path for node in zk.nodes} == {"/kept", ("/brokers", N2)}
    assert {node.path for node in zk.children(two, "/brokers")} == {("/brokers", N2)}
    for refused in (one, None):
        with pytest.raises(SessionExpiredError):
            zk.create(refused, "/controller")


def test_a_reconnecting_client_gets_a_new_session() -> None:
    one, _, zk = connected()
    zk = zk.create(one, "/controller", ephemeral=True)
    again, zk = zk.connect(N1)
    assert again != one and zk.left == {one}
    assert zk.find(again, "/controller") and not zk.expire(one).find(again, "/controller")
    # A number that no session has is given again, so there are finitely many.
    assert zk.expire(one).expire(again).connect(N1)[0] == one


def test_sequential_nodes_never_have_a_number_twice() -> None:
    one, two, zk = connected()
    first, zk = zk.create_sequential(one, "/queue/n", ephemeral=True)
    second, zk = zk.create_sequential(two, "/queue/n")
    third, zk = zk.expire(one).create_sequential(two, "/queue/n")
    assert (first, second, third) == ("/queue/n0", "/queue/n1", "/queue/n2")
    assert {node.path for node in zk.children(two, "/queue")} == {second, third}


def test_a_watch_fires_once_and_in_order() -> None:
    one, two, zk = connected()
    zk = zk.watch(one, "/state").watch(one, "/topics", children=True)
    zk = zk.create(two, "/topics/t").create(two, "/state").set(two, "/state", 1)
    heard = []
    for _ in range(3):
        event, zk = zk.next_event(one)
        heard.append(event)
    assert heard == [Event("children", "/topics"), Event("created", "/state"), None]
    assert zk.next_event(two)[0] is None
    zk = zk.watch(one, "/state").delete(two, "/state")
    assert zk.next_event(one)[0] == Event("deleted", "/state")
    assert not zk.expire(one).events


@frozen
class Broker:
    id: Id
    session: Session | None = None
    epoch: int | None = None


@invariant()
def epochs_never_go_back(views: Any) -> bool | str:
    """An earlier controller never overwrites the state that a later one wrote."""
    states = [node.data for node in views[-1].nodes if node.path == "/state"]
    newest, last = states[0]
    return newest == last or f"the controller of epoch {last} writes after that of {newest}"


@frozen
class Election(Coordinated):
    """The winner writes the controller's node and the next epoch in one transaction (KAFKA-6082)."""

    nodes: int = 2
    #: A controller writes only while the epoch is its own.
    conditional: bool = True
    epochs: int = 2

    environment = Environment(budget=Budget(expiries=1))
    properties = (epochs_never_go_back,)

    def initial(self, id: Id) -> Broker:
        return Broker(id)

    @shared()
    def zk(self, id: Id) -> ZooKeeper:
        return ZooKeeper(id, nodes=frozenset({Node("/epoch"), Node("/state", (0, 0))}))

    @timeout()
    def connect(self, s: Broker, zk: ZooKeeper) -> Outcomes:
        """A session that has run out is noticed when it is used, and the broker goes on."""
        if s.session in zk.sessions:
            return ()
        session, zk = zk.connect(s.id)
        return Outcome(evolve(s, session=session), zk=zk)

    @timeout(when=lambda s: s.epoch is None)
    def stand(self, s: Broker, zk: ZooKeeper) -> Outcomes:
        try:
            version = zk.get(s.session, "/epoch").version
            zk = zk.create(s.session, "/controller", s.id, ephemeral=True)
            zk = zk.set(s.session, "/epoch", None, version)
        except RefusedError:
            return ()
        return Outcome(evolve(s, epoch=version + 1), zk=zk) if version < self.epochs else ()

    @timeout(when=lambda s: s.epoch is not None)
    def write(self, s: Broker, zk: ZooKeeper) -> Outcomes:
        assert s.epoch is not None
        try:
            if self.conditional:
                zk.check(s.session, "/epoch", s.epoch)
            newest, _ = zk.get(s.session, "/state").data
            data = max(newest, s.epoch), s.epoch
            if zk.get(s.session, "/state").data == data:
                return ()
            nodes = frozenset(node for node in zk.nodes if node.path != "/state")
            return Outcome(s, zk=evolve(zk, nodes=nodes | {Node("/state", data)}))
        except BadVersionError:
            return Outcome(evolve(s, epoch=None), note="resigns")
        except SessionExpiredError:
            return ()

    def view(self, s: Broker | ZooKeeper) -> Any:
        return s


@pytest.mark.ci
def test_an_election_that_rests_on_the_store() -> None:
    """A controller whose session has run out lives on. Its epoch keeps it from writing."""
    verdicts = {}
    for conditional in (True, False):
        model = Election(conditional=conditional)
        asked = Question(model, model.environment, model.properties)
        assert_agreement(asked)
        verdicts[conditional] = str(told(asked.tables())["verdicts"]["epochs_never_go_back"])
    assert verdicts == {True: "holds", False: "violated"}

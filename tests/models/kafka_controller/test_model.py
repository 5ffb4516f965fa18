"""Kafka's controller with ZooKeeper, each rule by one handler."""

import pytest
from attrs import evolve, frozen

from splitbrain import check, timeout
from splitbrain.models.components.zookeeper import ZooKeeper
from splitbrain.models.kafka_controller.model import EPOCH, STATE, Broker, KafkaController
from splitbrain.spec.protocol import Outcome
from splitbrain.spec.values import Id

N1, N2, ZK = Id("n", 1), Id("n", 2), Id("zk", 0)
KAFKA = KafkaController()


def done(outcome: object) -> tuple[Broker, ZooKeeper]:
    """The states of the broker and the store after a single outcome."""
    assert isinstance(outcome, Outcome)
    return outcome.state, dict(outcome.others).get("zk")


def test_one_broker_wins() -> None:
    first, zk = done(KAFKA.elect(Broker(N1), KAFKA.zk(ZK)))
    assert (first.epoch, zk.get(first.session, EPOCH).version) == (1, 1)
    assert KAFKA.elect(Broker(N2), zk) == ()


def test_a_replaced_controller_does_not_write() -> None:
    """Although its client has connected again."""
    first, zk = done(KAFKA.elect(Broker(N1), KAFKA.zk(ZK)))
    _, zk = done(KAFKA.elect(Broker(N2), zk.expire(first.session)))
    after, zk = done(KAFKA.update_leader_and_isr(first, zk))
    assert after.epoch is None and zk.get(after.session, STATE).version == 0


def test_a_state_that_has_changed_is_read_again() -> None:
    s, zk = done(KAFKA.elect(Broker(N1), KAFKA.zk(ZK)))
    changed = zk.set(s.session, STATE, (1, 1))
    s, zk = done(KAFKA.update_leader_and_isr(s, changed))
    assert (s.version, zk) == (1, changed)
    s, zk = done(KAFKA.update_leader_and_isr(s, zk))
    assert s.version == zk.get(s.session, STATE).version == 2


def test_a_controller_resigns_when_its_session_expires() -> None:
    s, zk = done(KAFKA.elect(Broker(N1), KAFKA.zk(ZK)))
    assert KAFKA.session_expired(s, zk) == ()
    assert KAFKA.session_expired(s, zk.expire(s.session)) == Outcome(evolve(s, epoch=None))


@frozen
class DeletesTheZnode(KafkaController):
    """A broker takes over without waiting for the controller's session."""

    @timeout(when=lambda s: s.epoch is None)
    def elect(self, s, zk):
        others = frozenset(node for node in zk.nodes if node.path != "/controller")
        return super().elect(s, evolve(zk, nodes=others))


@pytest.mark.parametrize(
    ("model", "verdict"), [(KafkaController(), "holds"), (DeletesTheZnode(), "violated")]
)
def test_a_controller_with_a_session_is_not_deposed(model, verdict) -> None:
    assert check(model, properties=("a_working_leader_is_not_deposed",)).verdict == verdict

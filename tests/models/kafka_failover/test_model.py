"""A Kafka partition whose links fail one by one, and whose brokers are rolled."""

import pytest
from attrs import evolve

from splitbrain import check
from splitbrain.models.kafka.model import CONTROLLER
from splitbrain.models.kafka_failover.model import KafkaFailover

MODEL = KafkaFailover(slow_followers=False)
N1, N2, N3 = MODEL.replicas()
LEADER, FULL = MODEL.initial(N1), (0, frozenset({N1, N2, N3}))


def test_the_leader_removes_a_follower_that_the_controller_still_reaches():
    leader = MODEL.replica_lag_timeout(LEADER, {CONTROLLER: FULL, N2: True}).state
    controller = MODEL.initial(CONTROLLER)
    assert MODEL.shrink_isr(controller, dict.fromkeys((N1, N2, N3), 0)) == ()
    shrunk = MODEL.remove_silent_followers(controller, {N1: MODEL.proposal(leader)}).state
    assert shrunk.state.isr == {N1, N2}
    assert MODEL.expand_isr(shrunk, {N1: leader, N3: MODEL.initial(N3)}) == ()
    healed = MODEL.replica_lag_timeout(leader, {CONTROLLER: FULL, N2: True, N3: True}).state
    assert MODEL.expand_isr(shrunk, {N1: healed, N3: MODEL.initial(N3)}) != ()


def test_only_the_controller_deposes_a_leader():
    successor = evolve(MODEL.initial(N2), epoch=1, leader=N2)
    assert MODEL.fetch(LEADER, {N2: successor}) == ()
    (informed,) = MODEL.fetch(LEADER, {N2: successor, CONTROLLER: True})
    assert informed.state.leader == N2


@pytest.mark.ci
@pytest.mark.parametrize(
    ("links", "minimum", "verdict"), [(1, 2, "holds"), (2, 1, "holds"), (2, 2, "violated")]
)
def test_broken_links_between_brokers(links, minimum, verdict):
    model = evolve(MODEL, min_insync_replicas=minimum)
    faults = {"requests": 0, "partitions": f"n-n={links}", "cuts": ["intersecting"]}
    assert check(model, properties=("records_can_be_acknowledged",), **faults).verdict == verdict


@pytest.mark.parametrize(("link", "verdict"), [("n-n", "holds"), ("controller-n", "violated")])
def test_only_a_lost_session_deposes_a_working_leader(link, verdict):
    faults = {"requests": 0, "partitions": f"{link}=1", "cuts": ["intersecting"]}
    assert (
        check(MODEL, properties=("a_working_leader_is_not_deposed",), **faults).verdict == verdict
    )


@pytest.mark.parametrize(("readiness", "ready"), [("registered", True), ("in-sync", False)])
def test_readiness_of_a_registered_broker_outside_the_isr(readiness, ready):
    model = evolve(MODEL, readiness=readiness)
    restarted = model.restart(model.boot(N3)).state
    assert model.ready(restarted) == ()
    assert bool(model.ready(evolve(restarted, epoch=0))) == ready

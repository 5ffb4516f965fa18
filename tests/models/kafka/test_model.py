"""A partition of Kafka, each rule by one handler."""

from typing import Any

import pytest
from attrs import evolve

from splitbrain import Simulation, check
from splitbrain.models.kafka.model import CONTROLLER, Kafka
from splitbrain.models.kafka.partition import Broker, Controller, LeaderAndIsr
from splitbrain.spec.values import Id

N1, N2, N3 = (Id("n", number) for number in range(1, 4))
ALL = frozenset({N1, N2, N3})
KAFKA, ELIGIBLE = Kafka(), Kafka(eligible_leader_replicas_version=1)


def controller(*isr: Id, leader: Id | None = N1, elr: tuple[Id, ...] = ()) -> Controller:
    return Controller(CONTROLLER, (LeaderAndIsr(leader, frozenset(isr), frozenset(elr)),))


def broker(id: Id, *log: int, leader: Id = N1, epoch: int = 0, **fields: Any) -> Broker:
    return Broker(id, log, epoch=epoch, leader=leader, **fields)


def states(outcomes: Any) -> set[LeaderAndIsr]:
    return {one.state.state for one in outcomes}


def after_loss(kafka: Kafka, s: Controller, gone: Id) -> set[LeaderAndIsr]:
    return set(kafka.without(s, gone))


def test_another_replica_in_sync_leads() -> None:
    rest = ALL - {N1}
    assert after_loss(KAFKA, controller(*ALL), N1) == {
        LeaderAndIsr(N2, rest),
        LeaderAndIsr(N3, rest),
    }
    assert after_loss(KAFKA, controller(*ALL), N3) == {LeaderAndIsr(N1, ALL - {N3})}


def test_the_last_one_in_sync_stays_so_or_another_leads_uncleanly() -> None:
    waits = LeaderAndIsr(None, frozenset({N1}))
    assert after_loss(KAFKA, controller(N1), N1) == {waits}
    unclean = Kafka(unclean_leader_election_enable=True)
    others = {LeaderAndIsr(id, frozenset({id})) for id in (N2, N3)}
    assert after_loss(unclean, controller(N1), N1) == {waits, *others}


def test_a_replica_that_left_a_small_isr_is_eligible() -> None:
    """KIP-966. 2 have to be in sync."""
    (two,) = [one for one in states(ELIGIBLE.shrink_isr(controller(*ALL))) if N3 not in one.isr]
    assert two.elr == frozenset()
    (one,) = states(ELIGIBLE.shrink_isr(controller(N1, N2)))
    assert one == LeaderAndIsr(N1, frozenset({N1}), frozenset({N2}))
    gone = after_loss(ELIGIBLE, controller(N1, elr=(N2,)), N1)
    assert LeaderAndIsr(N2, frozenset({N2}), frozenset({N1})) in gone
    assert LeaderAndIsr(None, frozenset(), frozenset({N1, N2})) in gone


def test_a_replica_that_restarts_without_its_log_tail_is_not_eligible() -> None:
    back = Broker(N1)
    (outcome,) = [ELIGIBLE.register(back, controller(N2, leader=N2, elr=(N1,)))]
    assert dict(outcome.others)["controller"].state == LeaderAndIsr(N2, frozenset({N2}))
    (outcome,) = ELIGIBLE.register(back, controller(N1))
    alone = dict(outcome.others)["controller"]
    assert alone.state == LeaderAndIsr(None, frozenset())
    assert states(ELIGIBLE.broker_startup(alone)) == {LeaderAndIsr(N1, frozenset({N1}))}


def test_the_lead_moves_within_the_isr() -> None:
    assert states(KAFKA.leader_rebalance(controller(N1, N2))) == {
        LeaderAndIsr(N2, frozenset({N1, N2}))
    }


def test_a_replica_that_has_caught_up_rejoins_the_isr() -> None:
    s, leader = controller(N1, N2), broker(N1, 0, hw=1)
    assert KAFKA.expand_isr(s, {N1: leader, N3: broker(N3)}) == ()
    assert states(KAFKA.expand_isr(s, {N1: leader, N3: broker(N3, 0)})) == {LeaderAndIsr(N1, ALL)}


def test_a_record_is_acknowledged_once_enough_have_it() -> None:
    leader = broker(N1, 0)
    replies = {CONTROLLER: controller(N1, N2).epochs, N2: broker(N2, 0)}
    assert KAFKA.advance_high_watermark(leader, replies).state == evolve(leader, hw=1, acked=1)
    assert KAFKA.advance_high_watermark(leader, {**replies, N2: broker(N2)}) == ()
    alone = {CONTROLLER: controller(N1).epochs}
    assert KAFKA.advance_high_watermark(leader, alone) == ()
    assert Kafka(min_insync_replicas=1).advance_high_watermark(leader, alone).state.acked == 1


@pytest.mark.parametrize(
    ("version", "kept"), [("0.8", (0,)), ("0.11", (0, 0, 1)), ("2.0", (0, 0)), ("2.1", (0, 0))]
)
def test_where_a_follower_cuts_its_log(version: Any, kept: tuple[int, ...]) -> None:
    """The leader has records of epochs 0 and 2, and the follower one of epoch 1."""
    kafka = Kafka(version=version)
    leader = broker(N1, 0, 0, 0, 2, epoch=2)
    follower = kafka.follow(broker(N2, 0, 0, 1, hw=1), 2, N1)
    after = kafka.fetch(follower, {N1: leader})
    log = follower.log if version == "0.8" else after[0].state.log
    assert log == kept


@pytest.mark.release
@pytest.mark.parametrize("unclean", [False, True])
def test_eligible_replicas_matter_only_where_machines_fail(unclean: bool) -> None:
    """So the files need not tell whether the feature is on."""
    found = [
        check(kafka(unclean_leader_election_enable=unclean))
        for kafka in (Kafka, lambda **set: Kafka(eligible_leader_replicas_version=1, **set))
    ]
    assert found[0].verdict is found[1].verdict
    first, second = ({name: len(run.steps) for name, run in one.traces.items()} for one in found)
    assert first == second


def notes(outcomes: Any) -> list[str]:
    return [outcome.note for outcome in outcomes]


def test_a_clean_election_gives_its_reason() -> None:
    assert notes(KAFKA.broker_failure(controller(N1, N2))) == [
        "the session of n1 ends; elects n2 from the ISR",
        "the session of n2 ends",
    ]
    assert notes(KAFKA.leader_rebalance(controller(N1, N2))) == ["elects n2 from the ISR"]
    assert notes(KAFKA.register(Broker(N1), controller(N1, N2))) == [
        "n1 has restarted; elects n2 from the ISR"
    ]
    assert notes(ELIGIBLE.broker_startup(controller(leader=None, elr=(N2,)))) == [
        "no leader; elects n2, an eligible leader replica"
    ]


def test_an_unclean_election_is_named() -> None:
    unclean = Kafka(nodes=2, unclean_leader_election_enable=True)
    assert notes(unclean.broker_failure(controller(N1))) == [
        "the session of n1 ends; no replica in the ISR can lead",
        "the session of n1 ends; elects n2 from outside the ISR (unclean)",
    ]
    assert notes(unclean.broker_startup(controller(N1, leader=None))) == [
        "no leader; elects n1 from the ISR",
        "no leader; elects n2 from outside the ISR (unclean)",
    ]


def test_a_line_from_before_elections_had_reasons_names_one_step() -> None:
    run = Simulation(Kafka(nodes=2))
    step = run.step("controller broker_failure: the session of n1 ends")
    assert step.label.endswith("elects n2 from the ISR")

"""Kafka's ISR changes: each rule is tested on one handler."""

from attrs import evolve

from splitbrain.models.kafka_isr.bugs import NotesEpochFirst, TakesAnyIn, TrustsItsVersion
from splitbrain.models.kafka_isr.model import CONTROLLER, Broker, Controller, KafkaIsr
from splitbrain.spec.protocol import Outcome
from splitbrain.spec.values import Id

N1, N2, N3 = (Id("n", number) for number in (1, 2, 3))
KAFKA = KafkaIsr()
ALL = frozenset({N1, N2, N3})
BEGIN = Controller(CONTROLLER, N1, ALL, ALL)
LEADER = Broker(N1, 0, N1, ready=True, caught_up=frozenset({N2, N3}))


def other(outcome: object, name: str = "controller") -> object:
    """The state of the other process after a single outcome."""
    assert isinstance(outcome, Outcome)
    return dict(outcome.others)[name]


def test_the_first_replica_in_sync_leads_next() -> None:
    after = KAFKA.broker_failure(BEGIN, {N2: True, N3: True})
    assert isinstance(after, Outcome)
    left = frozenset({N2, N3})
    assert after.state == Controller(CONTROLLER, N2, left, left, epoch=1, known=False)
    assert KAFKA.broker_failure(BEGIN, dict.fromkeys(ALL, True)) == ()


def test_the_last_one_in_sync_stays_so_and_leads_again() -> None:
    alone = evolve(BEGIN, isr=frozenset({N1}))
    gone = KAFKA.broker_failure(alone, {N2: True, N3: True})
    assert isinstance(gone, Outcome)
    assert (gone.state.leader, gone.state.isr) == (None, {N1})
    back = KAFKA.broker_startup(gone.state, dict.fromkeys(ALL, True))
    assert isinstance(back, Outcome) and (back.state.leader, back.state.epoch) == (N1, 2)


def test_a_request_counts_once() -> None:
    newer = evolve(BEGIN, leader=N2, epoch=1, known=False)
    (taken,) = KAFKA.leader_and_isr(Broker(N2, 0, N1, ready=True), newer)
    assert taken.state.leads and other(taken) == evolve(newer, known=True)
    assert KAFKA.leader_and_isr(taken.state, newer) == ()
    _, half = NotesEpochFirst().leader_and_isr(Broker(N2, 0, N1, ready=True), newer)
    assert (half.state.epoch, half.state.ready) == (1, False)


def test_a_write_without_an_answer_is_recognised() -> None:
    lagging = evolve(LEADER, caught_up=frozenset({N2}))
    answered, lost = KAFKA.alter_partition(lagging, BEGIN)
    assert other(answered) == evolve(BEGIN, isr=frozenset({N1, N2}))
    after = other(lost)
    assert isinstance(after, Controller) and not after.known
    again = KAFKA.alter_partition(lost.state, after)
    assert other(again) == evolve(after, known=True)
    assert TrustsItsVersion().alter_partition(lost.state, after) == ()
    # Somebody else has written since.
    assert KAFKA.alter_partition(lost.state, evolve(after, isr=ALL)) == ()


def test_only_a_broker_with_heartbeats_joins_the_isr() -> None:
    heard = frozenset({N1, N2})
    unheard = evolve(BEGIN, isr=heard, registered=heard)
    assert KAFKA.alter_partition(LEADER, unheard) == ()
    assert len(TakesAnyIn().alter_partition(LEADER, unheard)) == 2

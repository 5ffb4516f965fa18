"""Rules of Kafka by which a replica never came to be in sync again, or came to be too soon.
`bugs.toml` gives the consequence of each."""

from collections.abc import Iterator

from attrs import evolve, frozen

from splitbrain import Id, Outcome, Outcomes
from splitbrain.models.kafka_isr.model import Broker, Controller, KafkaIsr


@frozen
class NotesEpochFirst(KafkaIsr):
    """A broker records a leader epoch before applying its role, and ignores the retry."""

    def interrupted(self, s: Broker, new: Broker) -> Iterator[Outcome]:
        yield Outcome(evolve(new, ready=False), note="ZooKeeper does not answer")


@frozen
class TrustsItsVersion(KafkaIsr):
    """A leader whose response was lost keeps its cached zkVersion."""

    def repeated(self, s: Broker, controller: Controller) -> Outcomes:
        return ()


@frozen
class TakesAnyIn(KafkaIsr):
    """The controller accepts any ISR that the leader proposes, including fenced brokers."""

    def may_join(self, controller: Controller, id: Id) -> bool:
        return True


@frozen
class ElectsWhoLedLast(KafkaIsr):
    """If no in-sync replica is left, the last known leader is elected even while it is down."""

    def last_resort(self, s: Controller) -> Id | None:
        return s.leader

"""Rules of Kafka that were wrong. `bugs.toml` gives the consequence and source of each."""

from collections.abc import Iterator

from attrs import evolve, frozen

from splitbrain import Id, Outcome, Outcomes, durable, timeout
from splitbrain.models.kafka.model import Epochs, Kafka, State
from splitbrain.models.kafka.partition import Broker, Controller, LeaderAndIsr, Log, common
from splitbrain.models.kafka.rules import end_of_epoch


@frozen
class TrustsAnyEpoch(Kafka):
    """Leaders and followers do not compare their epochs, as from 2.0 to before 2.1."""

    @property
    def fenced(self) -> bool:
        return False


@frozen
class CutsAtEndOfEpoch(TrustsAnyEpoch):
    """A follower truncates to the leader's end offset for its last epoch, as from 0.11 to 1.1."""

    def cut(self, s: Broker, its: Log) -> Log:
        return s.log[: end_of_epoch(s, its)]


@frozen
class JoinsAtHighWatermark(Kafka):
    """A follower joins the ISR before it reaches the start of the leader's epoch, as before 2.1."""

    def joins_at(self, leader: Broker) -> int:
        return leader.hw


@frozen
class ElectsAnyReplica(Kafka):
    """Any replica may lead, whether it was in sync or not."""

    def without(self, s: Controller, gone: Id) -> Iterator[LeaderAndIsr]:
        others = frozenset(self.replicas()) - {gone}
        return (LeaderAndIsr(leader, s.state.isr - {gone} | {leader}) for leader in sorted(others))


@frozen
class JoinsAtOnce(Kafka):
    """A follower is in sync as soon as it fetches."""

    def joins_at(self, leader: Broker) -> int:
        return 0


@frozen
class ComparesRecords(TrustsAnyEpoch):
    """Leaders and followers compare the epochs of their records instead of their current epochs."""

    def end(self, s: Broker, its: Broker | None) -> int:
        return common(s.log, its.log) if its and its.leader == s.id else -1

    def fetched_unfenced(self, s: Broker, its: Broker) -> Broker:
        if s.leader != its.id:
            return s
        same = common(s.log, its.log)
        log = s.log[:same] if same < len(s.log) else its.log[: same + 1]
        return evolve(s, log=log, hw=min(max(s.hw, its.hw), len(log)), parted=False)


@frozen
class CountsAnyEpoch(Kafka):
    """The high watermark counts followers that are still in an older epoch."""

    def end(self, s: Broker, its: Broker | None) -> int:
        return len(its.log) if its and its.leader == s.id else -1


@frozen
class Answering(Controller):
    """A controller whose answers to the leader take time."""

    #: The ISR as the leader knows it; None if the leader is up to date.
    known: frozenset[Id] | None = durable(None)


@frozen
class CountsConfirmed(Kafka):
    """The high watermark ignores a follower until the controller confirms that it is in the ISR."""

    def boot(self, id: Id) -> State:
        s = super().boot(id)
        return Answering(id, s.epochs) if isinstance(s, Controller) else s

    def take_in(self, s: Controller, id: Id) -> tuple[Outcome, ...]:
        if not isinstance(s, Answering) or s.known is not None:
            return ()
        return super().take_in(evolve(s, known=s.state.isr), id)

    @timeout(when=lambda s: s.known is not None)
    def alter_partition_response(self, s: Answering) -> Outcomes:
        """The controller's answer arrives."""
        return Outcome(evolve(s, known=None))

    def begin(self, s: Controller, state: LeaderAndIsr) -> Controller:
        return super().begin(evolve(s, known=None) if isinstance(s, Answering) else s, state)

    def position(self, s: State) -> Epochs | Broker | None:
        if isinstance(s, Answering) and s.known is not None:
            return super().position(self.rewrite(s, evolve(s.state, isr=s.state.isr & s.known)))
        return super().position(s)


@frozen
class Proposed(Controller):
    """A controller that has not looked at a proposal yet."""

    proposal: frozenset[Id] = durable(frozenset())


@frozen
class TakesRestartedIn(Kafka):
    """A follower joins the ISR although it has restarted since it was proposed."""

    def boot(self, id: Id) -> State:
        s = super().boot(id)
        return Proposed(id, s.epochs) if isinstance(s, Controller) else s

    def take_in(self, s: Controller, id: Id) -> tuple[Outcome, ...]:
        if not isinstance(s, Proposed) or s.proposal:
            return ()
        return (Outcome(evolve(s, proposal=s.state.isr | {id}), note=f"{id} has caught up"),)

    @timeout(when=lambda s: bool(s.proposal))
    def alter_partition(self, s: Proposed) -> Outcomes:
        """The controller accepts the proposal, because the partition state has not changed."""
        return Outcome(self.rewrite(s, self.sync(s.state, s.proposal)))

    def position(self, s: State) -> Epochs | Broker | None:
        """The leader also waits for proposed members, but they do not count towards the minimum ISR."""
        if isinstance(s, Proposed) and s.proposal:
            enough = len(s.state.isr) >= self.needed
            return (*s.epochs[:-1], evolve(s.state, isr=s.proposal)) if enough else ()
        return super().position(s)

    def begin(self, s: Controller, state: LeaderAndIsr) -> Controller:
        return super().begin(self.refused(s), state)

    def rewrite(self, s: Controller, state: LeaderAndIsr) -> Controller:
        return super().rewrite(self.refused(s), state) if state != s.state else s

    def refused(self, s: Controller) -> Controller:
        """Without the proposal, which was for the partition as it was."""
        return evolve(s, proposal=frozenset()) if isinstance(s, Proposed) else s

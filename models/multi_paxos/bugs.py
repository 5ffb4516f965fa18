"""Faulty variants of Multi-Paxos. Each class breaks one rule; `bugs.toml` has the sources."""

from attrs import evolve, frozen

from splitbrain import Id, Outcome, Outcomes
from splitbrain.models.multi_paxos.model import MultiPaxos, Replica, Vote, highest


@frozen
class LeavesHoles(MultiPaxos[Replica]):
    """A new leader skips slots with no reported value, leaving holes."""

    def open_slots(self, s: Replica, reported: frozenset[Vote]) -> list[int]:
        heard = {slot for slot, _, _ in reported}
        return [slot for slot in super().open_slots(s, reported) if slot in heard]


@frozen
class ChoosesBelowMajority(MultiPaxos[Replica]):
    """A value is chosen with one acceptance fewer than a majority."""

    def suffice(self, s: Replica, acceptors: frozenset[Id]) -> bool:
        return 2 * (len(acceptors) + 1) > self.nodes


@frozen
class IgnoresReported(MultiPaxos[Replica]):
    """A new leader proposes after its last chosen slot, ignoring accepted values."""

    def open_slots(self, s: Replica, reported: frozenset[Vote]) -> list[int]:
        return []

    def next_slot(self, s: Replica) -> int:
        return 1 + highest(s.chosen)


@frozen
class PromisesSlotBySlot(MultiPaxos[Replica]):
    """An acceptor compares ballots only within a slot, ignoring its global promise."""

    def least_ballot(self, s: Replica, slot: int) -> int:
        return max((ballot for at, ballot, _ in s.votes if at == slot), default=0)


@frozen
class LosesDisk(MultiPaxos[Replica]):
    """A replica restarts without its disk, and votes at once."""

    def restart(self, s: Replica) -> Outcomes:
        return Outcome(evolve(s, promised=0, votes=frozenset(), chosen=frozenset()))

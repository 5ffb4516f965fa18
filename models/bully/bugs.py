"""Faulty variants of Bully. Each class breaks one rule; `bugs.toml` has the sources."""

from attrs import evolve, frozen

from splitbrain import Id, Outcome, Outcomes
from splitbrain.models.bully.model import Bully, Message, Process, Role, Status


@frozen
class IgnoresGenerations(Bully):
    """Generations are ignored: stale messages are accepted, and a newer generation deposes no
    leader."""

    def is_late(self, s: Process, msg: Message) -> bool:
        return False

    def keep_up(self, s: Process, msg: Message) -> Process:
        return s


@frozen
class CountsSuccesses(Bully):
    """The generation is incremented after an election, so concurrent elections share a number."""

    def new_generation(self, s: Process) -> Process:
        return self.idle(s)

    def canvass(self, s: Process) -> Outcome:
        return super().canvass(super().new_generation(s))


@frozen
class BothGiveWay(Bully):
    """Two leaders that discover each other both step down, leaving no leader."""

    def gives_way(self, s: Process, winner: Id) -> bool:
        return s.role is Role.LEADER or super().gives_way(s, winner)


@frozen
class ForgetsVote(Bully):
    """A voter loses its vote in a crash and votes again in the same generation."""

    def restart(self, s: Process) -> Outcomes:
        return Outcome(evolve(s, voted=None))


@frozen
class KeepsDeadLeader(Bully):
    """A follower never detects the failure of its leader."""

    def suspect(self, s: Process, peer: Id) -> Outcomes:
        return ()


@frozen
class WaitsForDead(Bully):
    """An election waits for an unresponsive higher process."""

    def nobody_answers(self, s: Process, replies: dict[Id, Status]) -> Outcomes:
        higher = [id for id in self.peers(s) if id > s.id]
        return () if higher else super().nobody_answers(s, replies)

"""A strategy for bugs that need diverging logs from several terms.

It is the counterpart of `Rivals` for views that show the leader and its log. With those it can choose
voters that will elect a candidate, and end a term exactly when an entry is appended or committed.
"""

from splitbrain.search.hunt.events import EventTable
from splitbrain.search.hunt.scheduler import Scheduler
from splitbrain.search.hunt.steering import Steering
from splitbrain.search.hunt.strategies.base import Strategy

#: A walk draws one of these as its number of elections.
ELECTION_COUNTS = (3, 4, 5, 6)
#: The probability that the candidate is a former leader, which may have entries that no other has.
RETURN_PROBABILITY = 0.75
#: The probability that the voters are chosen for their old logs. Others test the election restriction.
WILLING_VOTERS_PROBABILITY = 0.8
#: The probability that the last leader finally sends heartbeats to all nodes.
REUNION_PROBABILITY = 0.7
#: How far a leader replicates its log, and the weights of these in the first two terms and later.
REACHES = ("minority", "first commit", "quorum", "all")
EARLY_WEIGHTS = (9, 1, 1, 2)
LATER_WEIGHTS = (2, 4, 1, 3)


class Failovers(Strategy):
    """Elects one leader after another, each of which replicates its log only in part."""

    uses_small_scopes = False

    @staticmethod
    def weight(table: EventTable) -> float:
        # A larger cluster has more ways in which logs can diverge.
        return min(table.quorum_size + 1, 4) if table.can_be_steered else 0

    def __init__(self, scheduler: Scheduler) -> None:
        super().__init__(scheduler)
        self._steering = Steering(scheduler)
        self._former_leaders: list[int] = []
        self._write_counts = self.random.choice(((0,), (0, 0, 1), (0, 1, 1, 2)))
        self._reboot_probability = self.random.choice((0, 0, 0.7))
        self._admin_probability = self.random.choice((0, 0, 0.5))

    def run(self) -> None:
        steering = self._steering
        for _ in range(self.random.choice(ELECTION_COUNTS)):
            candidate = self._choose_candidate()
            group = self._choose_voters(candidate)
            if self._former_leaders and self.walk.chance(self._reboot_probability):
                # A voter must remember its vote and its log.
                steering.reboot(group[-1])
            if steering.elect(candidate, group):
                self._former_leaders.append(candidate)
                self._run_term(candidate, group)
        leader = steering.leader()
        if leader is not None and self.walk.chance(REUNION_PROBABILITY):
            self._reunite(leader)

    def _reunite(self, leader: int) -> None:
        """The nodes outside the quorum get their old messages, or first a heartbeat."""
        steering = self._steering
        steering.since_step = self.random.choice((0, self.walk.next_step, self.walk.next_step))
        steering.tick(leader)
        steering.exchange(self.walk.nodes)

    def _choose_candidate(self) -> int:
        leader = self._steering.leader()
        candidates = [node for node in self.table.servers if node != leader] or self.table.servers
        former = [node for node in candidates if node in self._former_leaders]
        if former and self.walk.chance(RETURN_PROBABILITY):
            return self.random.choice(former)
        return self.random.choice(candidates)

    def _choose_voters(self, candidate: int) -> list[int]:
        """A bare quorum, with the candidate first."""
        steering = self._steering
        others = [node for node in self.table.servers if node != candidate]
        self.random.shuffle(others)
        others.sort(key=steering.leads)
        if self.walk.chance(WILLING_VOTERS_PROBABILITY):
            others.sort(key=lambda node: steering.last_entry(node) > steering.last_entry(candidate))
        return [candidate, *others[: self.table.quorum_size - 1]]

    def _run_term(self, leader: int, voters: list[int]) -> None:
        steering = self._steering
        for _ in range(self.random.choice(self._write_counts)):
            steering.fire(self.table.writes, leader)
        if self.walk.chance(self._admin_probability):
            steering.fire(self.table.admin_events, leader)

        old_version = steering.version(leader)
        # Logs diverge only if the first terms commit little.
        is_early = len(self._former_leaders) <= 2
        (reach,) = self.random.choices(REACHES, EARLY_WEIGHTS if is_early else LATER_WEIGHTS)
        if reach == "minority":
            steering.exchange(self._choose_minority(leader))
        elif reach == "first commit":
            steering.exchange(voters, until=lambda: steering.version(leader) > old_version)
        else:
            steering.exchange(voters)
        if reach == "all":
            self._reunite(leader)

    def _choose_minority(self, leader: int) -> list[int]:
        """The leader and too few others to commit, preferably ones whose logs it overwrites."""
        others = [node for node in self.table.servers if node != leader]
        self.random.shuffle(others)
        others.sort(key=lambda node: not self._steering.has_diverged(node, leader))
        most = max(self.table.quorum_size - 2, 0)
        return [leader, *others[: self.random.choice((0, most, most))]]

"""A strategy for bugs that need diverging logs, or messages, from several terms.

It is the counterpart of `Rivals` for views that show the leader and its log. With those it can choose
voters that will elect a candidate, and end a term exactly when an entry is appended or committed.
"""

from splitbrain.search.hunt.events import EventTable
from splitbrain.search.hunt.plans import ops
from splitbrain.search.hunt.plans.builder import PlanBuilder
from splitbrain.search.hunt.plans.ops import Until
from splitbrain.search.hunt.strategies.base import PlanStrategy
from splitbrain.search.hunt.strategies.upsets import split_vote
from splitbrain.search.hunt.view_fields import has_diverged, last_entry, latest_leader, leads

#: The probabilities that the candidate is a former leader, whose log may differ from all others.
RETURN_PROBABILITIES = (0.6, 1, 1)
#: The probabilities that voters are chosen for their old logs. Others test the election restriction.
WILLING_VOTERS_PROBABILITIES = (0.5, 1, 1)
#: The probability that the last leader finally sends heartbeats to all nodes.
REUNION_PROBABILITY = 0.4
#: The probability that a leader overwrites the log of its predecessor, whose replies are late.
OVERWRITE_PROBABILITY = 0.67
#: How far a leader replicates its log, and the weights of these in the first two terms and later.
REACHES = ("minority", "first commit", "quorum", "all")
EARLY_WEIGHTS = ((1, 0, 0, 0), (4, 1, 1, 2))
LATER_WEIGHTS = (2, 5, 1, 2)


class Failovers(PlanStrategy):
    """Elects one leader after another, each of which replicates its log only in part."""

    #: A walk draws one of these as its number of elections with a single candidate.
    election_counts: tuple[int, ...] = (0, 2, 2, 3, 4, 4, 4, 4, 5, 6)
    recovery_probability = 0.5

    @staticmethod
    def weight(table: EventTable) -> float:
        return 4 if table.can_be_steered else 0

    def __init__(self, plan: PlanBuilder) -> None:
        super().__init__(plan)
        choice = self.random.choice
        self._quorum_size = self.roles.table.quorum_size
        self._former_leaders: list[int] = []
        self._writes = plan.on_own_key(self.roles.writes)
        # A bug of several terms needs the same choice in each, so some walks always make it.
        self._return_probability = choice(RETURN_PROBABILITIES)
        self._willing_probability = choice(WILLING_VOTERS_PROBABILITIES)
        self._early_weights = choice(EARLY_WEIGHTS)
        self._write_counts = choice(((0,), (0, 0, 1), (0, 1, 1, 2)))
        self._reboot_probability = choice((0, 0, 0.7))
        self._admin_probability = choice((0, 0, 0.5))
        self._read_probability = choice((0, 0, 0.5))
        #: The views before the current election.
        self._views = self.roles.initial_views

    def run(self) -> None:
        plan = self.plan
        election_count = self.random.choice(self.election_counts)
        if not election_count:
            split_vote(plan)
        for _ in range(election_count):
            old_leader = latest_leader(self._views, plan.nodes)
            candidate = self._choose_candidate(old_leader)
            group = self._choose_voters(candidate)
            if self._former_leaders and plan.chance(self._reboot_probability):
                # A voter must remember its vote and its log.
                plan.reboot(group[-1])
            if old_leader is not None and leads(self._views[candidate]):
                plan.depose(candidate, [old_leader])
            plan.elect(candidate, group)
            self._run_term(candidate, group)
            self._views = plan.views()
            if leads(self._views[candidate]):
                self._former_leaders.append(candidate)
        leader = plan.leader()
        if leader is not None and plan.chance(REUNION_PROBABILITY):
            self._reunite(leader)

    def _reunite(self, leader: int) -> None:
        """The nodes outside the quorum get their old messages, or first a heartbeat."""
        plan = self.plan
        if self.random.choice((True, False, False)):
            plan.release_all()
        else:
            plan.hold_all()
        plan.tick(leader)
        plan.exchange(plan.nodes)

    def _choose_candidate(self, leader: int | None) -> int:
        candidates = self.plan.others(leader) or self.plan.nodes
        former = [node for node in candidates if node in self._former_leaders]
        if former and self.plan.chance(self._return_probability):
            return self.random.choice(former)
        return self.random.choice(candidates)

    def _choose_voters(self, candidate: int) -> list[int]:
        """A bare quorum, with the candidate first."""
        views = self._views
        others = self.plan.others(candidate)
        self.random.shuffle(others)
        others.sort(key=lambda node: leads(views[node]))
        if self.plan.chance(self._willing_probability):
            others.sort(key=lambda node: last_entry(views[node]) > last_entry(views[candidate]))
        return [candidate, *others[: self._quorum_size - 1]]

    def _run_term(self, leader: int, voters: list[int]) -> None:
        plan = self.plan
        self._submit_requests(leader)
        # Logs diverge only if the first terms commit little.
        is_early = len(self._former_leaders) < 2
        (reach,) = self.random.choices(REACHES, self._early_weights if is_early else LATER_WEIGHTS)
        if reach == "minority":
            plan.exchange(self._choose_minority(leader))
        elif reach == "first commit":
            plan.exchange(voters, Until("commits", [leader]))
        else:
            plan.exchange(voters)
        if reach == "all":
            self._reunite(leader)

    def _submit_requests(self, leader: int) -> None:
        plan = self.plan
        for _ in range(self.random.choice(self._write_counts)):
            plan.fire(self._writes, leader)
        if plan.chance(self._admin_probability):
            plan.fire(self.roles.admin_events, leader)
        if plan.chance(self._read_probability):
            plan.fire(plan.on_own_key(self.roles.reads), leader, *self._former_leaders)

    def _choose_minority(self, leader: int) -> list[int]:
        """The leader and too few others to commit, preferably ones whose logs it overwrites."""
        others = self.plan.others(leader)
        self.random.shuffle(others)
        others.sort(key=lambda node: not has_diverged(self._views[node], self._views[leader]))
        most = max(self._quorum_size - 2, 0)
        return [leader, *others[: self.random.choice((0, most, most))]]


class LateReplies(Failovers):
    """A leader's last messages, or the replies to them, arrive when it leads again."""

    election_counts = (3, 3, 3, 5)
    recovery_probability = 0.25

    @staticmethod
    def weight(table: EventTable) -> float:
        # Among three nodes, an entry with a reply is on a majority, and is rarely overwritten.
        return (table.quorum_size - 1) ** 2 if table.can_be_steered else 0

    def _run_term(self, leader: int, voters: list[int]) -> None:
        plan = self.plan
        choice = self.random.choice
        minority = voters[: max(self._quorum_size - 1, 2)]
        audience = choice((minority, minority, minority, voters))
        if leader in self._former_leaders:
            self._submit_requests(leader)
            plan.exchange(choice((minority, minority, [leader])))
            receivers = choice(([leader], [leader], plan.nodes))
            plan.add(plan.delivery(plan.nodes, receivers, age=2), ops.look())
        elif self._former_leaders and plan.chance(OVERWRITE_PROBABILITY):
            # The former leader loses the entries to which its late replies refer.
            audience = [*audience, self._former_leaders[-1]]
            plan.exchange(audience)
            return
        # A follower gets further entries only after it has accepted the first.
        plan.exchange(audience)
        for _ in range(choice((0, 1, 2, 3, 3))):
            plan.fire(self._writes, leader)
        self._submit_requests(leader)
        if choice((True, False)):
            plan.tick(leader)
        plan.add(plan.delivery([leader], audience))

"""A strategy for bugs that need logs from several terms.

Two rivals take turns to lead a bare quorum, and each leaves a write on no node, a few or all. `Phases`
makes these choices independently, and in a large cluster they rarely coincide. Views are not required
to show a role, so a node that accepts requests is assumed to lead.
"""

import attrs

from splitbrain.search.hunt.events import EventTable
from splitbrain.search.hunt.scheduler import Extent, Scheduler
from splitbrain.search.hunt.strategies.base import StepStrategy

#: The most terms of a walk. Three let a deposed leader return, and four let its rival do so too.
MAX_TERMS = 5
#: How often a candidate times out, because its first terms may be taken.
MAX_CAMPAIGNS = 3
#: The probability that the previous leader returns. Its log differs from the others.
RETURN_PROBABILITY = 0.85
#: The probability that a leader gets a request. A term without one exposes earlier entries.
WRITE_PROBABILITY = 0.65
#: The probability that the first term ends before its last messages arrive.
FIRST_INTERRUPTION_PROBABILITY = 0.75
#: The probability that a later term ends before its last messages arrive.
LATER_INTERRUPTION_PROBABILITY = 0.3
#: The probability that an interrupted term of real code ends as soon as it is won. Libraries append an
#: entry at that moment.
END_AT_ELECTION_PROBABILITY = 0.3
#: The probability that a fault deposes a leader although a timeout would suffice.
DEPOSE_BY_FAULT_PROBABILITY = 0.2
#: The probability that all other timers fire while a group settles. An election may need them.
ALL_TIMERS_PROBABILITY = 0.8
#: The probability that a candidate first gets one message from the last leader, and learns its term.
LEARN_TERM_PROBABILITY = 0.4
#: The probability that the rival campaigns during a term, and its messages arrive only afterwards.
EARLY_CAMPAIGN_PROBABILITY = 0.15
#: The hops of a request for votes, the votes, and the first message of the new leader.
ELECTION_HOPS = 3


class Rivals(StepStrategy):
    """Alternates the leadership between two nodes."""

    @staticmethod
    def weight(table: EventTable) -> float:
        # `Failovers` does most of this work if the views show the leader.
        return 0.4 if table.can_be_steered else 0.8

    def __init__(self, scheduler: Scheduler) -> None:
        super().__init__(scheduler)
        #: The step at which the next candidate has already campaigned, if it has.
        self._early_campaign_step: int | None = None

    def run(self) -> None:
        walk = self.walk
        scheduler = self.scheduler
        self._adjust_swarm()
        rival, leader = self._choose_rivals()
        first_term = 0
        if self._accepts_requests(scheduler.likely_leader()):
            # The initial state already has a leader.
            first_term = 1
            leader = scheduler.likely_leader()
            scheduler.group = scheduler.draw_group(around=leader)
            self._maybe_write(leader, walk.chance(FIRST_INTERRUPTION_PROBABILITY))

        for term in range(first_term, MAX_TERMS):
            steps_before = walk.steps_taken
            candidate = rival
            if candidate == leader or not walk.chance(RETURN_PROBABILITY):
                others = [node for node in walk.nodes if node != leader]
                candidate = self.random.choice(others or [leader])
            probability = LATER_INTERRUPTION_PROBABILITY if term else FIRST_INTERRUPTION_PROBABILITY
            is_interrupted = walk.chance(probability)
            rival = leader
            self._prepare_election(candidate, rival)
            leader = self._run_term(candidate, rival, is_interrupted)
            if walk.steps_taken == steps_before:
                return
            self.probe_requests([rival])

    def _adjust_swarm(self) -> None:
        """Make every group a bare quorum, in which no election starts by itself."""
        swarm = self.scheduler.swarm
        if self.walk.chance(ALL_TIMERS_PROBABILITY):
            swarm = swarm.with_all_timers_eager(self.table)
        self.scheduler.swarm = attrs.evolve(
            swarm,
            eager_events=swarm.eager_events.difference(self.table.elections),
            non_server_probability=0,
            any_size_probability=0,
        )

    def _choose_rivals(self) -> list[int]:
        nodes = self.scheduler.likely_candidates()
        if len(nodes) == 1:
            nodes.append(nodes[0])
        return self.random.sample(nodes[:2], 2)

    def _can_campaign(self, node: int) -> bool:
        return self.scheduler.enables_any(self.table.elections, node)

    def _accepts_requests(self, node: int) -> bool:
        return self.scheduler.enables_any(self.table.requests, node)

    def _prepare_election(self, candidate: int, old_leader: int) -> None:
        """Form a quorum without the old leader, and make the candidate able to campaign."""
        scheduler = self.scheduler
        old_group = scheduler.group
        for repair in self.table.faults("restart", "resume", "heal"):
            scheduler.attempt(repair, candidate)
        new_group = scheduler.draw_group(around=candidate, avoiding=old_leader)
        scheduler.group = new_group
        if self._can_campaign(candidate):
            scheduler.maybe_reboot_overlap(old_group, sparing=candidate)
        self._inform(candidate, old_leader, self.walk.chance(LEARN_TERM_PROBABILITY))
        if not self._can_campaign(candidate) or self.walk.chance(DEPOSE_BY_FAULT_PROBABILITY):
            self._depose(old_leader, old_group)
            # The old leader may have to notice its loss before the others can continue.
            scheduler.group = [old_leader]
            scheduler.settle()
            scheduler.group = new_group

    def _run_term(self, candidate: int, old_leader: int, is_interrupted: bool) -> int:
        """Hold an election in the group, and perhaps write. Returns the presumed leader."""
        walk = self.walk
        scheduler = self.scheduler
        campaigned_early = self._early_campaign_step is not None
        extent = Extent(self._early_campaign_step or walk.next_step)
        self._early_campaign_step = None
        can_write = self.table.requests and walk.state.world.budget.requests
        if is_interrupted and not can_write:
            extent = self._interrupted_extent(extent.since_step, ELECTION_HOPS)
        ends_at_election = (
            is_interrupted and self.table.is_live and walk.chance(END_AT_ELECTION_PROBABILITY)
        )

        for campaign in range(MAX_CAMPAIGNS):
            first_step = walk.next_step
            if campaign == 0 and campaigned_early:
                has_campaigned = True
            else:
                has_campaigned = scheduler.attempt_any(self.table.elections, candidate)
            if has_campaigned and walk.chance(EARLY_CAMPAIGN_PROBABILITY):
                self._campaign_early(old_leader, candidate)
            if ends_at_election:
                while scheduler.deliver_one(scheduler.group, extent):
                    if self._accepts_requests(candidate):
                        return candidate
            scheduler.settle(extent)
            got_replies = walk.next_step - first_step > len(scheduler.group)
            if got_replies or not has_campaigned:
                break

        leaders = [node for node in scheduler.group if self._accepts_requests(node)]
        leader = candidate
        if leaders and candidate not in leaders:
            leader = leaders[0]
        self._maybe_write(leader, is_interrupted)
        return leader

    def _campaign_early(self, rival: int, candidate: int) -> None:
        self._inform(rival, candidate, learns_term=True)
        step = self.walk.next_step
        has_campaigned = self.scheduler.attempt_any(self.table.elections, rival)
        self._early_campaign_step = step if has_campaigned else None

    def _inform(self, node: int, leader: int, learns_term: bool) -> None:
        """Deliver a leader's messages to a node until that node has stepped down.

        learns_term: deliver the first message even if the node can already campaign.
        """
        messages = [m for m in self.walk.deliverable([node, leader]) if m.receiver == node]
        for index, message in enumerate(messages):
            if self._can_campaign(node):
                is_needed = learns_term and index == 0
            else:
                is_needed = self._accepts_requests(node)
            if is_needed:
                self.walk.handle(message)

    def _depose(self, leader: int, followers: list[int]) -> None:
        """Take one fault that can end a leadership."""
        faults = self.table.faults("crash", "suspect", "expire", "cut", "pause")
        for fault in self.random.sample(faults, len(faults)):
            if fault.kind in ("suspect", "expire"):
                succeeded = self._report_failure(fault.kind, leader, followers)
            else:
                succeeded = self.scheduler.attempt(fault, leader)
            if succeeded:
                return

    def _report_failure(self, kind: str, leader: int, followers: list[int]) -> bool:
        """Let the failure detector of a follower in the group report the leader."""
        walk = self.walk
        ids = walk.system.ids
        for node in self.scheduler.group:
            if node not in followers:
                continue
            moves = walk.system.moves_of(walk.state, kind, kind, ids[node])
            reports = [(action, after) for action, after in moves if action.peer == ids[leader]]
            if walk.take_one(reports):
                return True
        return False

    def _maybe_write(self, leader: int, is_interrupted: bool) -> None:
        since_step = self.walk.next_step
        if not self.walk.chance(WRITE_PROBABILITY):
            return
        if not self.scheduler.attempt_any(self.table.requests, leader):
            return
        if not is_interrupted:
            self.scheduler.settle(Extent(since_step))
            return
        reaches_followers = self.random.choice((True, False, False))
        if reaches_followers:
            self.scheduler.settle(self._interrupted_extent(since_step, hops=1))

    def _interrupted_extent(self, since_step: int, hops: int) -> Extent:
        """An extent whose last hop reaches only some of the group."""
        group = self.scheduler.group
        missed = self.random.sample(group, self.random.randint(1, len(group)))
        return Extent(since_step, max_hops=hops, miss_last_hop=frozenset(missed))

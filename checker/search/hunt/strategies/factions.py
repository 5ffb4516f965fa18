"""A strategy that makes a large cluster behave like one of three nodes.

Two quorums may overlap in a single node, and most safety bugs are mistakes of that node. The other
nodes form two equal factions, each of which has a quorum together with this *pivot*. A faction follows
its *head* promptly, so only the events of the two heads and the pivot are left to chance.
"""

import attrs

from splitbrain.search.hunt.events import EventTable
from splitbrain.search.hunt.scheduler import Extent, Scheduler
from splitbrain.search.hunt.strategies.base import StepStrategy

#: A walk ends after this many consecutive actions without a step.
MAX_IDLE_ACTIONS = 12
#: The probability that the initial leader is the pivot. Otherwise it is the head of a faction.
PIVOT_LEADS_PROBABILITY = 0.3
#: The probability that all timers other than elections fire while a group settles.
ALL_TIMERS_PROBABILITY = 0.4
#: Otherwise, the probability that no timeout does, so that a lease or a pending write can last.
NO_TIMEOUTS_PROBABILITY = 0.5
#: The probability that a walk keeps all crashes for reboots of the pivot.
REBOOT_PROBABILITY = 0.8
#: The probability that the factions have time to notice the crash before the pivot restarts.
SLOW_REBOOT_PROBABILITY = 0.5
#: The probability that a single delivery may repeat an old message of a set network.
REDELIVERY_PROBABILITY = 0.5


class Factions(StepStrategy):
    """Connects the pivot to one faction or the other, between events at the heads and the pivot."""

    @staticmethod
    def weight(table: EventTable) -> float:
        if len(table.servers) < 3:
            return 0
        return 0.5 if table.can_be_steered else 1.5

    def __init__(self, scheduler: Scheduler) -> None:
        super().__init__(scheduler)
        self._adjust_swarm()
        self._reboots = bool(self.table.faults("restart")) and self.walk.chance(REBOOT_PROBABILITY)
        if self._reboots:
            for event in self.table.faults("crash", "restart"):
                self.scheduler.remaining_quotas[event] = 0

        leader = scheduler.likely_leader()
        servers = [node for node in scheduler.likely_candidates() if node in self.table.servers]
        servers.sort(key=lambda node: node != leader)
        self._pivot = servers.pop(0 if self.walk.chance(PIVOT_LEADS_PROBABILITY) else 2)
        non_servers = self.random.sample(self.table.non_servers, len(self.table.non_servers))
        self._factions = [[*servers[side::2], *non_servers[side::2]] for side in (0, 1)]
        #: The nodes at which disturbances occur.
        self._principals = [self._pivot, *servers[:2], *non_servers]
        #: The probability that a disturbance reaches a quorum before the next action.
        self._prompt_probability = self.random.choice((0.3, 0.7, 0.9))
        #: The probability that the pivot itself may have a disturbance.
        self._pivot_probability = 1 if self._pivot == leader else self.random.choice((0, 0.5))

    def run(self) -> None:
        choice = self.random.choice
        weights = {
            self._disturb: 6,
            self._connect_pivot: choice((1, 3)),
            self._deliver_between_principals: choice((0, 1, 4)),
            self._reboot_pivot: choice((1, 3)) if self._reboots else 0,
        }
        idle_actions = 0
        while idle_actions < MAX_IDLE_ACTIONS:
            steps_before = self.walk.steps_taken
            (act,) = self.random.choices(list(weights), list(weights.values()))
            act()
            idle_actions = idle_actions + 1 if self.walk.steps_taken == steps_before else 0
        self.maybe_reunite()

    def _adjust_swarm(self) -> None:
        swarm = self.scheduler.swarm
        if self.walk.chance(ALL_TIMERS_PROBABILITY):
            swarm = swarm.with_all_timers_eager(self.table)
        elif self.walk.chance(NO_TIMEOUTS_PROBABILITY):
            polls = frozenset(event for event in swarm.eager_events if event.kind != "timeout")
            swarm = attrs.evolve(swarm, eager_events=polls)
        self.scheduler.swarm = attrs.evolve(
            swarm,
            eager_events=swarm.eager_events.difference(self.table.elections),
            # A model's scope is small, and a bug of several terms needs most of its events.
            weights={event: weight or 1 for event, weight in swarm.weights.items()},
            preferred_nodes=[],
        )

    def _disturb(self) -> None:
        since_step = self.walk.next_step
        nodes = self._principals
        if not self.walk.chance(self._pivot_probability):
            nodes = [node for node in nodes if node != self._pivot]
        event = self.scheduler.disturb(nodes)
        if event is None:
            return
        node = self.scheduler.last_disturbed
        if self.walk.chance(self._prompt_probability):
            is_recent_only = self.walk.chance(self.scheduler.swarm.skip_old_messages_probability)
            self._settle(
                [self._pivot, *self._faction_of(node)], since_step if is_recent_only else 0
            )
            if event.kind == "request":
                self.probe_requests([other for other in self._principals if other != node])
        elif node != self._pivot:
            self._settle(self._faction_of(node))

    def _connect_pivot(self) -> None:
        self._settle([self._pivot, *self.random.choice(self._factions)])

    def _deliver_between_principals(self) -> None:
        walk = self.walk
        messages = walk.deliverable(self._principals)
        if walk.chance(REDELIVERY_PROBABILITY):
            messages += [m for m in walk.delivered if m.receiver in self._principals]
        self.random.shuffle(messages)
        step = walk.next_step
        for message in messages:
            walk.handle(message)
            if walk.next_step > step:
                if message.receiver != self._pivot:
                    self._settle(self._faction_of(message.receiver))
                return

    def _reboot_pivot(self) -> None:
        # A node in its initial state has nothing to forget.
        _, start = self.walk.run[0]
        if self.walk.state.locals[self._pivot] is start.locals[self._pivot]:
            return
        if self.walk.chance(SLOW_REBOOT_PROBABILITY):
            self.scheduler.attempt_any(self.table.faults("crash"), self._pivot)
            for faction in self._factions:
                self._settle(faction)
        self.scheduler.reboot(self._pivot)

    def _faction_of(self, node: int) -> list[int]:
        """For the pivot, a random one."""
        own = [faction for faction in self._factions if node in faction]
        return self.random.choice(own or self._factions)

    def _settle(self, nodes: list[int], since_step: int = 0) -> None:
        self.scheduler.group = [*nodes, *self.table.components]
        self.scheduler.settle(Extent(since_step))

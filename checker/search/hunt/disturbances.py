"""Chooses random timeouts, requests and faults by the weights and quotas of a walk's swarm."""

from splitbrain.search.hunt.events import Event
from splitbrain.search.hunt.scheduler import Scheduler


class Disturber:
    """Takes the steps that do not occur while a group settles."""

    def __init__(self, scheduler: Scheduler) -> None:
        self._scheduler = scheduler
        self._walk = scheduler.walk
        self.remaining_quotas = dict(scheduler.swarm.quotas)
        #: The node of the latest disturbance.
        self.last_node = 0

    def disturb(self, group: list[int]) -> Event | None:
        """Take a random event at a node of a group. Returns None if none is possible."""
        weights = self._available_weights()
        while weights:
            (event,) = self._walk.random.choices(list(weights), list(weights.values()))
            del weights[event]
            for node in self._nodes_to_try(event, group):
                if self._scheduler.attempt(event, node):
                    self.last_node = node
                    self.remaining_quotas[event] -= 1
                    return event
        return None

    def _available_weights(self) -> dict[Event, float]:
        swarm = self._scheduler.swarm
        budget = self._walk.state.world.budget
        return {
            event: weight
            for event, weight in swarm.weights.items()
            if weight and self.remaining_quotas[event] and event not in swarm.eager_events
            if not event.budget or getattr(budget, event.budget)
        }

    def _nodes_to_try(self, event: Event, group: list[int]) -> list[int]:
        scheduler = self._scheduler
        nodes = [node for node in group if event in scheduler.enabled(node)]
        self._walk.random.shuffle(nodes)
        if not event.is_fault:
            return sorted(nodes, key=lambda node: node not in scheduler.swarm.preferred_nodes)
        # A fault often matters most at the leader, or at a node that has just acted.
        favourites = (self._walk.last_actor, self.last_node, scheduler.likely_leader(), None)
        favourite = self._walk.random.choice(favourites)
        nodes.sort(key=lambda node: node != favourite)
        if event.kind in ("cut", "heal", "heartbeats"):
            # An event of the whole network that fails for one node fails for all.
            return nodes[:1]
        return nodes

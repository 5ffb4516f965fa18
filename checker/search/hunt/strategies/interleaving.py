"""A strategy for races among a few nodes."""

import attrs

from splitbrain.search.hunt.events import EventTable
from splitbrain.search.hunt.strategies.base import StepStrategy

#: Deliveries without effect do not lengthen a walk, so the loop needs a limit of its own.
MAX_ATTEMPTS = 600
#: A walk draws one of these as the probability that its next step is a delivery.
DELIVERY_PROBABILITIES = (0.4, 0.7, 0.9)
#: It multiplies the weights of faults by one of these, or it would spend their budgets at once.
FAULT_FACTORS = (0.1, 0.3, 1)


class Interleaving(StepStrategy):
    """Interleaves deliveries, timeouts, requests and faults freely in the whole cluster."""

    @staticmethod
    def weight(table: EventTable) -> float:
        # The larger the cluster, the less likely a free interleaving is to complete a quorum.
        return 3 / float(len(table.servers) ** 1.5)

    def run(self) -> None:
        scheduler = self.scheduler
        nodes = self.walk.nodes
        self._adjust_swarm()
        delivery_probability = self.random.choice(DELIVERY_PROBABILITIES)
        for _ in range(MAX_ATTEMPTS):
            scheduler.maybe_redeliver(nodes)
            prefers_delivery = self.walk.chance(delivery_probability)
            if prefers_delivery and scheduler.deliver_one(nodes):
                continue
            if scheduler.disturb(nodes):
                continue
            if not scheduler.deliver_one(nodes):
                break
        self.maybe_reunite()

    def _adjust_swarm(self) -> None:
        swarm = self.scheduler.swarm
        factor = self.random.choice(FAULT_FACTORS)
        weights = dict(swarm.weights)
        for event in weights:
            if event.is_fault:
                weights[event] *= factor
        self.scheduler.swarm = attrs.evolve(
            swarm, weights=weights, eager_events=frozenset(), delivery_order="random"
        )

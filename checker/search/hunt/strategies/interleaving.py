"""A strategy for races among a few nodes."""

from splitbrain.search.hunt.disturbances import Disturber
from splitbrain.search.hunt.strategies.base import Strategy

#: Deliveries without effect do not lengthen a walk, so the loop needs a limit of its own.
MAX_ATTEMPTS = 600


class Interleaving(Strategy):
    """Interleaves deliveries, timeouts, requests and faults freely in the whole cluster."""

    def run(self) -> None:
        scheduler = self.scheduler
        nodes = self.walk.nodes
        disturber = Disturber(scheduler)
        for _ in range(MAX_ATTEMPTS):
            scheduler.maybe_redeliver(nodes)
            prefers_delivery = self.walk.chance(scheduler.swarm.interleaved_delivery_probability)
            if prefers_delivery and scheduler.deliver_one(nodes):
                continue
            if disturber.disturb(nodes):
                continue
            if not scheduler.deliver_one(nodes):
                break
        self.maybe_reunite()

"""Chooses the strategies of a walk."""

from contextlib import suppress

from splitbrain.search.hunt.events import EventTable
from splitbrain.search.hunt.scale import Scale
from splitbrain.search.hunt.scheduler import Scheduler
from splitbrain.search.hunt.strategies.clients import Clients
from splitbrain.search.hunt.strategies.interleaving import Interleaving
from splitbrain.search.hunt.strategies.phases import Phases
from splitbrain.search.hunt.strategies.rivals import Rivals
from splitbrain.search.hunt.walk import Walk, WalkEndedError

#: The default length of a walk for each node, and the least default.
STEPS_PER_NODE = 40
MIN_STEPS = 200
#: The share of the walks that `Clients` continues, if the subject has clients.
CLIENTS_PROBABILITY = 0.7
#: Such a walk draws one of these as the most steps of its first strategy.
STEPS_BEFORE_CLIENTS = (0, 10, 30, 60)
RIVALS_PROBABILITY = 0.35


class StrategyMix:
    """Drives walks."""

    def __init__(self, depth: int | None, is_hunt: bool, must_rest: bool) -> None:
        """depth: the user's limit on steps. is_hunt: False for `--search random`.

        must_rest: whether a property needs quiescent states.
        """
        self._depth = depth
        self._is_hunt = is_hunt
        self._must_rest = must_rest

    def drive(self, walk: Walk, table: EventTable, scale: Scale) -> None:
        """Set the length of a walk, and take all its steps."""
        default_steps = max(STEPS_PER_NODE * len(walk.nodes), MIN_STEPS)
        self._allow_steps(walk, int(default_steps * scale.length_fraction))
        has_clients = self._is_hunt and walk.system.subject.clients is not None
        uses_clients = has_clients and walk.chance(CLIENTS_PROBABILITY)
        if uses_clients:
            walk.max_steps = min(walk.max_steps, walk.random.choice(STEPS_BEFORE_CLIENTS))
        uses_rivals = self._is_hunt and walk.chance(RIVALS_PROBABILITY)
        scheduler = Scheduler(walk, table, scale)
        with suppress(WalkEndedError):
            if uses_rivals:
                Rivals(scheduler).run()
            elif scheduler.swarm.interleaved_delivery_probability:
                Interleaving(scheduler).run()
            else:
                Phases(scheduler).run()
            if self._must_rest:
                scheduler.come_to_rest()
        if uses_clients:
            self._allow_steps(walk, walk.max_steps + default_steps)
            with suppress(WalkEndedError):
                Clients(scheduler).run()

    def _allow_steps(self, walk: Walk, steps: int) -> None:
        walk.max_steps = steps if self._depth is None else self._depth

"""Chooses the strategies of a walk."""

from contextlib import suppress

from splitbrain.search.hunt.events import EventTable
from splitbrain.search.hunt.scale import Scale
from splitbrain.search.hunt.scheduler import Scheduler
from splitbrain.search.hunt.strategies.base import Strategy
from splitbrain.search.hunt.strategies.clients import Clients
from splitbrain.search.hunt.strategies.factions import Factions
from splitbrain.search.hunt.strategies.failovers import Failovers
from splitbrain.search.hunt.strategies.interleaving import Interleaving
from splitbrain.search.hunt.strategies.phases import Phases
from splitbrain.search.hunt.strategies.rivals import Rivals
from splitbrain.search.hunt.strategies.straggler import Absence, Straggler
from splitbrain.search.hunt.walk import Walk, WalkEndedError

#: The strategies of a hunt. A walk draws one by `Strategy.weight`.
HUNT_STRATEGIES: tuple[type[Strategy], ...] = (
    Interleaving,
    Phases,
    Rivals,
    Factions,
    Failovers,
    Straggler,
    Absence,
)
#: Those of `--search random` in real code.
RANDOM_STRATEGIES: tuple[type[Strategy], ...] = (Interleaving, Phases)

#: The default length of a walk is this for each node, and at least MIN_STEPS.
STEPS_PER_NODE = 40
MIN_STEPS = 200
#: The share of a hunt's walks that `Clients` continues, if the subject has clients.
CLIENTS_PROBABILITY = 0.2
#: Such a walk draws one of these as the most steps of its first strategy.
STEPS_BEFORE_CLIENTS = (0, 10, 30, 60)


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
        strategies = HUNT_STRATEGIES if self._is_hunt else RANDOM_STRATEGIES
        (strategy,) = walk.random.choices(strategies, [each.weight(table) for each in strategies])
        if not (strategy.uses_small_scopes or scale.is_binding):
            scale = Scale()
        default_steps = max(STEPS_PER_NODE * len(walk.nodes), MIN_STEPS)
        self._allow_steps(walk, int(default_steps * scale.length_fraction))
        has_clients = self._is_hunt and walk.system.subject.clients is not None
        uses_clients = has_clients and walk.chance(CLIENTS_PROBABILITY)
        if uses_clients:
            walk.max_steps = min(walk.max_steps, walk.random.choice(STEPS_BEFORE_CLIENTS))

        scheduler = Scheduler(walk, table, scale)
        with suppress(WalkEndedError):
            strategy(scheduler).run()
            if self._must_rest:
                scheduler.come_to_rest()
        if uses_clients:
            self._allow_steps(walk, walk.max_steps + default_steps)
            scheduler.scale = Scale()
            with suppress(WalkEndedError):
                Clients(scheduler).run()

    def _allow_steps(self, walk: Walk, steps: int) -> None:
        walk.max_steps = steps if self._depth is None else self._depth

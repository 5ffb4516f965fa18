"""Chooses the strategy of a walk."""

from collections.abc import Sequence
from functools import partial
from random import Random

from splitbrain.search.hunt.events import EventTable
from splitbrain.search.hunt.modes import Mode
from splitbrain.search.hunt.plans.builder import PlanBuilder
from splitbrain.search.hunt.plans.interpreter import PlanInterpreter
from splitbrain.search.hunt.plans.ops import SEED_BITS
from splitbrain.search.hunt.plans.roles import EventRoles
from splitbrain.search.hunt.scale import Scale
from splitbrain.search.hunt.scheduler import Scheduler
from splitbrain.search.hunt.strategies.base import PlanStrategy, StepStrategy, Strategy
from splitbrain.search.hunt.strategies.clients import Clients
from splitbrain.search.hunt.strategies.factions import Factions
from splitbrain.search.hunt.strategies.failovers import Failovers, LateReplies
from splitbrain.search.hunt.strategies.guided.restarts import Referee, Restarts
from splitbrain.search.hunt.strategies.interleaving import Interleaving
from splitbrain.search.hunt.strategies.long_walk import LongWalk
from splitbrain.search.hunt.strategies.phases import Phases
from splitbrain.search.hunt.strategies.rivals import Rivals
from splitbrain.search.hunt.strategies.straggler import Absence, AdminRaces, Straggler
from splitbrain.search.hunt.walk import Walk

#: The strategies of a hunt. A walk draws one by `Strategy.weight`.
HUNT_STRATEGIES: tuple[type[StepStrategy | PlanStrategy], ...] = (
    Interleaving,
    Phases,
    Rivals,
    Factions,
    Failovers,
    LateReplies,
    Straggler,
    Absence,
    AdminRaces,
    Clients,
    LongWalk,
)
#: Those of `--search random` in real code.
RANDOM_STRATEGIES = (Interleaving, Phases)

#: The default length of a walk is this for each node, and at least MIN_STEPS.
STEPS_PER_NODE = 40
MIN_STEPS = 200

#: One walk of this many consists of `Restarts`, which then take up to about half of all steps. It is a
#: prime, so that the workers take turns. The seed shifts it: see `hunt_seed`.
RESTART_PERIOD = 307


class StrategyMix:
    """Drives walks."""

    def __init__(self, depth: int | None, mode: Mode, *, must_rest: bool) -> None:
        """
        Args:
            depth: The user's limit on steps.
            must_rest: Whether a property needs quiescent states.
        """
        self.depth = depth
        self._strategies = HUNT_STRATEGIES if mode.uses_all_strategies else RANDOM_STRATEGIES
        self._plan_strategies = [s for s in self._strategies if issubclass(s, PlanStrategy)]
        self._must_rest = must_rest

    def may_draw_plans(self, table: EventTable) -> bool:
        """Whether `drive` needs the roles of the events."""
        return any(strategy.weight(table) for strategy in self._plan_strategies)

    def drive(self, walk: Walk, table: EventTable, roles: EventRoles | None, scale: Scale) -> None:
        """Set the length of a walk, and take all its steps in the checker. Raises WalkEndedError."""
        strategy = _draw(self._strategies, table, walk.random)
        if issubclass(strategy, PlanStrategy) and not scale.is_binding:
            # A scenario needs many events, and omits the others itself.
            scale = Scale()
        walk.max_steps = self.length(len(walk.nodes), scale.length_fraction)
        if issubclass(strategy, PlanStrategy):
            assert roles
            interpreter = PlanInterpreter(walk, table, scale, walk.random.getrandbits(SEED_BITS))
            interpreter.may_leave_down = True
            strategy.drive(PlanBuilder(interpreter, roles, walk.random))
            return
        scheduler = Scheduler(walk, table, scale)
        strategy(scheduler).run()
        if self._must_rest:
            scheduler.come_to_rest()

    def drive_restarts(self, walk: Walk, table: EventTable, referee: Referee) -> None:
        """Like `drive`, for a walk that `has_restarts`."""
        walk.max_steps = self.length(len(walk.nodes))
        run_scenario = partial(self.drive, walk, table, None, Scale())
        Restarts(Scheduler(walk, table, Scale()), referee, run_scenario).run()

    def draw_for_driver(self, table: EventTable, random: Random) -> tuple[type[PlanStrategy], int]:
        """The strategy of a walk inside a driver, and its length."""
        strategy = _draw(self._plan_strategies, table, random)
        return strategy, self.length(len(table.servers), strategy.length_factor)

    def length(self, node_count: int, factor: float = 1) -> int:
        """The most steps of a run."""
        if self.depth is not None:
            return self.depth
        return int(max(STEPS_PER_NODE * node_count, MIN_STEPS) * factor)


def has_restarts(seed: int, number: int) -> bool:
    """Whether this walk of a hunt in a model consists of `Restarts`."""
    return (seed + number + 1) % RESTART_PERIOD == 0


def hunt_seed(index: int, *, restarts_first: bool) -> int:
    """A seed whose first period begins or ends with its restarts. Each index gives another."""
    seed = index * RESTART_PERIOD
    return seed + RESTART_PERIOD - 1 if restarts_first else seed


def _draw[S: type[Strategy]](strategies: Sequence[S], table: EventTable, random: Random) -> S:
    (strategy,) = random.choices(strategies, [each.weight(table) for each in strategies])
    return strategy

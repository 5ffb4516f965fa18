"""Restarts short walks from rare states, until they show nothing new.

Unless a constant has another reason, it was chosen by trial: on the catalogue's variants, and on
five small protocols that accept a stale message after 16 to 18 steps. The measure was the number of
findings in a fixed number of steps. It is noisy, and only some of the values were varied.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Hashable
from contextlib import suppress
from typing import NamedTuple

from splitbrain.search.hunt.events import HuntEvent
from splitbrain.search.hunt.scheduler import Scheduler
from splitbrain.search.hunt.strategies.base import StepStrategy
from splitbrain.search.hunt.strategies.guided.facts import Facts, Novelty, is_outdated
from splitbrain.search.hunt.strategies.guided.rarity import Rarity, RestartPoint
from splitbrain.search.hunt.strategies.guided.short_walk import FOLLOW_UPS, ShortWalk
from splitbrain.search.hunt.walk import WalkEndedError
from splitbrain.semantics.outages import has_detector
from splitbrain.semantics.reductions.observations import Observes
from splitbrain.semantics.state import Action, ClusterState
from splitbrain.semantics.system import System

#: The most steps of all restarts. The other walks of a period take about as many; see `mix.py`.
MAX_STEPS = 20_000
#: After this many restarts, they end once the second half has added under this share of the pairs.
MIN_RESTARTS = 200
MIN_GAIN = 0.04
#: Faults give ever new pairs, even in a tiny model. So the restarts also end once they are this many
#: times as many as at the last new local state, or as MIN_RESTARTS.
PATIENCE_FACTOR = 4
#: The probability of a short walk from an initial state, and that of a whole walk of another strategy.
FRESH_START_PROBABILITY = 0.03
SCENARIO_PROBABILITY = 0.02
#: The steps of a short walk from an initial state and from a rare one, and its least after a new pair.
FRESH_STEPS = 40
RESTART_STEPS = 5
STEPS_AFTER_NOVELTY = 3
#: A short walk draws one of these as the number of steps by which it begins before the rare state.
BACKTRACKED_STEPS = (0, 0, 0, 1, 2, 4)
#: A fault counts as this many steps, so that the cheapest run to a state has budgets left.
FAULT_COST = 12
#: The probability that the cluster settles after a short walk, if a property needs that.
SETTLING_PROBABILITY = 0.2
#: The relative frequencies of faults, which are a guess and not tuned. The others have 1.
FAULT_WEIGHTS = {"crash": 3, "cut": 2, "suspect": 2, "duplicate": 2}
#: The frequency of a fault that can only delay messages, which the walks do anyway.
DELAY_WEIGHT = 0.1
#: The probability of continuing a run that has accepted an outdated message, if there is one.
OUTDATED_PROBABILITY = 0.5


class Referee(NamedTuple):
    """What the restarts need from whoever evaluates the properties."""

    #: Tests the properties of progress at the end of the current run.
    test_progress: Callable[[], None]
    #: Whether a finding or a limit ends the restarts.
    is_over: Callable[[], bool]


class Restarts(StepStrategy):
    """Takes many short walks as one `Walk`."""

    def __init__(
        self, scheduler: Scheduler, referee: Referee, run_scenario: Callable[[], None]
    ) -> None:
        """run_scenario: continues the walk with another strategy, which reaches later rounds."""
        super().__init__(scheduler)
        system = self.walk.system
        self._referee = referee
        self._run_scenario = run_scenario
        self._starts = [*system.initial_states()]
        only_delays = _outages_only_delay(system)
        self._faults = self._fault_weights(only_delays=only_delays)
        self._facts = Facts(system, ignores_delays=only_delays)
        #: By `RestartPoint.outdated`. States after such a message look ordinary, so they count apart.
        self._rarities: dict[type | None, Rarity] = defaultdict(lambda: Rarity(self._facts))
        #: The `id()` of each local state with its `outdated`, and the restart of the latest.
        self._local_states: set[tuple[int, type | None]] = set()
        self._last_discovery = 0
        self._tried_faults = Counter[Hashable]()
        self._short_walk = ShortWalk(scheduler, self._faults, self._tried_faults)
        #: The positions of the current run since its restart, by their numbers of states.
        self._positions: dict[int, RestartPoint] = {}

    def _fault_weights(self, *, only_delays: bool) -> dict[HuntEvent, float]:
        weights: dict[HuntEvent, float] = {}
        for event in self.table.events:
            if only_delays and event.kind in ("cut", "pause", "heartbeats", "drop"):
                weights[event] = DELAY_WEIGHT
            elif event.is_fault and event.kind not in FOLLOW_UPS:
                weights[event] = FAULT_WEIGHTS.get(event.kind, 1)
        return weights

    def run(self) -> None:
        self.walk.observers.append(self._observe)
        sizes = []
        while self.walk.steps_taken < MAX_STEPS and not self._referee.is_over():
            with suppress(WalkEndedError):
                self._restart()
            sizes.append(self._size())
            if len(sizes) >= MIN_RESTARTS and sizes[-1] <= (1 + MIN_GAIN) * sizes[len(sizes) // 2]:
                return
            if len(sizes) > PATIENCE_FACTOR * max(self._last_discovery, MIN_RESTARTS):
                return

    def _size(self) -> int:
        return sum(rarity.size for rarity in self._rarities.values())

    def _restart(self) -> None:
        walk = self.walk
        if walk.chance(SCENARIO_PROBABILITY):
            self._return_to(self._initial_position())
            self._run_scenario()
        elif walk.chance(FRESH_START_PROBABILITY) or not self._size():
            self._return_to(self._initial_position())
            self._take_steps(FRESH_STEPS)
        else:
            self._return_to(self._rare_position())
            self._take_steps(RESTART_STEPS)
        if Observes.PROGRESS in walk.system.observed and walk.chance(SETTLING_PROBABILITY):
            self._short_walk.settle()
            self._referee.test_progress()

    def _initial_position(self) -> RestartPoint:
        self.walk.begin(self.random.choice(self._starts))
        return RestartPoint(self.walk.savepoint())

    def _rare_position(self) -> RestartPoint:
        rarity, *others = [each for each in self._rarities.values() if each.size]
        if others and self.walk.chance(OUTDATED_PROBABILITY):
            rarity = self.random.choice(others)
        position = rarity.pick(self.random)
        for _ in range(self.random.choice(BACKTRACKED_STEPS)):
            position = position.parent or position
        return position

    def _return_to(self, position: RestartPoint) -> None:
        self.walk.restart(position.savepoint)
        self._positions = {len(self.walk.run): position}
        self._short_walk = ShortWalk(self.scheduler, self._faults, self._tried_faults)
        self._short_walk.held = position.held

    def _take_steps(self, remaining: int) -> None:
        while remaining:
            known_pairs = self._size()
            if not self._short_walk.advance():
                self._referee.test_progress()
                return
            remaining -= 1
            if self._size() > known_pairs:
                remaining = max(remaining, STEPS_AFTER_NOVELTY)

    def _note_local_state(self, local: object, outdated: type | None) -> None:
        if (id(local), outdated) not in self._local_states:
            self._local_states.add((id(local), outdated))
            self._last_discovery = self.walk.restarts

    def _outdated_type(
        self, before: ClusterState, action: Action, after: ClusterState
    ) -> type | None:
        """The type of the message, if a step accepts an outdated one."""
        local = before.locals[self.walk.last_actor]
        if action.kind != "deliver" or after.locals[self.walk.last_actor] is local:
            return None
        message = action.event.message
        return type(message) if is_outdated(message, local) else None

    def _observe(self, before: ClusterState, action: Action, after: ClusterState) -> None:
        length = len(self.walk.run)
        parent = self._positions[length - 1]
        self._short_walk.observe(before, action, after)
        held = self._short_walk.held
        has_spent = after.world is not before.world and after.world.budget != before.world.budget
        is_fault = has_spent and action.kind not in ("request", "restart")
        outdated = parent.outdated or self._outdated_type(before, action, after)
        self._note_local_state(after.locals[self.walk.last_actor], outdated)
        cost = parent.cost + (FAULT_COST if is_fault else 1)
        position = self._positions[length] = RestartPoint(
            self.walk.savepoint(), parent, cost, outdated, held
        )
        for changed, context in self._facts.of_step(before, action, after):
            if held and held.status != "waiting":
                changed.append(self._facts.number("held message", held.fact))
            self._rarities[outdated].add(Novelty(changed, context), position)


def _outages_only_delay(system: System) -> bool:
    """Whether no process can tell a partition or a pause from slow messages."""
    handlers = system.model_cache.table
    reads_peers = any(handler.kind in ("poll", "meet", "expire") for handler in handlers)
    if reads_peers or system.model_cache.components or has_detector(system.environment, handlers):
        return False
    return system.reductions.implicit_losses

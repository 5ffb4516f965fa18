"""Chooses the next step of a `Simulation` that runs by itself."""

from collections.abc import Hashable, Sequence
from random import Random
from typing import Any

from splitbrain.errors import StepError
from splitbrain.runs.positions import Position, Step
from splitbrain.semantics.state import ClusterState
from splitbrain.traces.wording.scope import amount

#: A random run prefers deliveries to each other kind of step by this factor.
DELIVERY_WEIGHT = 8
_TIMERS = ("timeout", "poll", "meet")


class OldestFirst:
    """Leads one run to a quiescent state: deliveries first, and older events before newer ones."""

    def __init__(self, start: ClusterState, *, timers: bool, max_steps: int) -> None:
        self._timers = timers
        self._max_steps = max_steps
        self._step_count = 0
        self._visited = {start}
        #: The step count at which each waiting event became enabled.
        self._enabled_since: dict[Hashable, int] = {}

    def next_step(self, position: Position) -> Step | None:
        """The step that the caller must take next; None at the end. Raises StepError."""
        steps = [s for s in position.steps if s.changes_state and not s.is_external]
        steps = [s for s in steps if self._timers or s.kind not in _TIMERS]
        if not steps:
            return None
        count = self._step_count
        since = {event: self._enabled_since.get(event, count) for event in map(_event, steps)}
        steps.sort(key=lambda step: (step.kind != "deliver", since[_event(step)]))
        step = next((step for step in steps if step.state not in self._visited), None)
        if step is None or count >= self._max_steps:
            why = "every next step repeats an earlier state" if step is None else "it continues"
            raise StepError(f"the run is not quiescent after {amount(count, 'more steps')}: {why}")
        del since[_event(step)]
        self._visited.add(step.state)
        self._enabled_since = since
        self._step_count += 1
        return step


def _event(step: Step) -> Hashable:
    return step.kind, step.handler, step.process, step.peer, step.action.envelope


def choose_at_random(position: Position, random: Random) -> Step | None:
    """Draw a kind of step, and then a step of that kind; None if no step changes the state."""
    system = position.recorder.system
    kinds: dict[str, Sequence[Any]] = {}
    for step in position.steps:
        if step.changes_state:
            kinds[step.kind] = [*kinds.get(step.kind, ()), step]
    if system.is_within(position.state) and len(cuts := system.cuts_from(position.state)):
        kinds["cut"] = cuts
    if not kinds:
        return None
    weights = [DELIVERY_WEIGHT if kind == "deliver" else 1 for kind in kinds]
    kind = random.choices([*kinds], weights)[0]
    chosen = random.choice(kinds[kind])
    return next(position.cuts(chosen)) if kind == "cut" else chosen

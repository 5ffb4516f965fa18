"""Shortens a suspicious walk in the driver, and repeats it step by step in the checker."""

from collections.abc import Callable, Collection, Iterator
from contextlib import suppress
from itertools import islice
from random import Random
from time import monotonic
from typing import Any, NamedTuple

import attrs

from splitbrain.errors import CallError
from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.hunt.baseline import Baseline
from splitbrain.search.hunt.plans import ops
from splitbrain.search.hunt.plans.interpreter import PlanInterpreter
from splitbrain.search.hunt.plans.ops import LOOK, LOOK_STEP, Step
from splitbrain.search.hunt.plans.roles import EventRoles
from splitbrain.search.hunt.recovery.endings import Ending
from splitbrain.search.hunt.sampling.quick_recovery import QuickRecovery
from splitbrain.search.hunt.sampling.sampled_walk import (
    MIN_PLAN_TIMEOUT_SECONDS,
    NO_LIMIT,
    SampledWalk,
    begin_walk,
    without_looks,
)
from splitbrain.search.hunt.sampling.suspicions import Screening, Suspicion
from splitbrain.search.hunt.scale import Scale
from splitbrain.search.hunt.settings import Settings
from splitbrain.search.hunt.statistics import Statistics
from splitbrain.search.hunt.testbeds import Testbeds
from splitbrain.search.hunt.trial import Finding, RunTrial
from splitbrain.search.hunt.walk import Walk, WalkEndedError
from splitbrain.search.repeating import FRESH_NODE_TRIES
from splitbrain.search.shortening import spans_to_remove
from splitbrain.spec.real_code.panics import is_panic_group
from splitbrain.spec.real_code.recovery import RECOVERS

#: The work after which shortening in the driver ends, in its steps. The checker shortens further.
MAX_SHORTENING_STEPS = 8_000
#: A trail also gets this many times its length.
SHORTENING_FACTOR = 20
#: The number of large spans whose removal is tried first, to make the other attempts cheap.
LARGE_SPANS = 4
#: The costs of a step in the checker, a sample, and a new driver, in steps of the driver.
CHECKER_STEP_COST = 15
SAMPLE_COST = 10
RESTART_COST = 1_000


class SampledCase(NamedTuple):
    """A sampled walk, with all that is needed to take it again."""

    walk: SampledWalk
    roles: EventRoles
    settings: Settings
    seed: int
    max_steps: int
    #: The ending of its recovery phase, if any, and the lengths of trail and history before that.
    ending: Ending | None
    length: int
    history_length: int = 0


class Evidence(NamedTuple):
    """A sampled walk, and the part of its trail that raises a suspicion."""

    walk: SampledWalk
    trail: list[Step]
    settings: Settings


class Repetition(NamedTuple):
    """A walk that the checker has taken again."""

    trial: RunTrial
    interpreter: PlanInterpreter
    #: Whether the depth limit has refused a step. A reboot is one step in a driver, but several here.
    is_cut_short: bool = False

    def agrees_with(self, sampled: SampledWalk) -> bool:
        """Whether it has the views and answers of a sampled walk. It may end earlier."""
        walk = self.trial.walk
        for id, local in zip(walk.system.ids, walk.state.locals, strict=True):
            events = [*walk.system.subject.client_events(local)]
            if events != [event for event in sampled.history if event.node == id][: len(events)]:
                return False
        pairs = zip(sampled.samples, self.interpreter.samples, strict=False)
        return all(all(map(_has_same_fields, one.views, other.views)) for one, other in pairs)


class Examination:
    """A second call of `run` only repeats the walk."""

    def __init__(
        self,
        testbeds: Testbeds,
        case: SampledCase,
        suspicion: Suspicion,
        depth: int | None,
        must_stop: Callable[[], object],
    ) -> None:
        """must_stop: ends the shortening, but not the repetition."""
        self._testbeds = testbeds
        self._case = case
        self._suspicion = suspicion
        self._max_steps = NO_LIMIT if depth is None else depth
        self._must_stop = must_stop
        self._properties = [prop for prop in testbeds.properties if prop.name == suspicion.name]
        self._is_stall = any(prop.kind == RECOVERS.kind for prop in self._properties)
        self._is_fatal = is_panic_group(suspicion.name) or suspicion.name == NO_FAILURE.name
        self._whole = Evidence(case.walk, case.walk.trail[: suspicion.length], case.settings)
        #: The simplest evidence so far. After `run`, it is the one that was repeated last.
        self.evidence = self._whole
        self._is_shortened = False
        #: The work so far, in steps of the driver.
        self.cost = 0

    def run(self, known: Collection[str], baseline: Baseline) -> dict[str, Finding]:
        """The findings of the repetition; none if the suspicion was false.

        Args:
            known: See `Phase.run`.
        """
        if not self._is_shortened:
            failure = self._case.walk.failure
            if failure and self._is_fatal and (result := self._complete_trail()) is not None:
                return result
            # Each repetition of a hang waits for a timeout.
            if not (failure and failure.is_hang):
                self._shorten()
            self._is_shortened = True
        found = self._confirm(known, baseline)
        length = len(without_looks(self._whole.trail))
        return {
            name: finding._replace(original_length=max(length, finding.original_length))
            for name, finding in found.items()
        }

    # -- in the driver ---------------------------------------------------------------------

    @property
    def _max_cost(self) -> int:
        return MAX_SHORTENING_STEPS + SHORTENING_FACTOR * len(self._whole.trail)

    def _shorten(self) -> None:
        trail = self._whole.trail
        settings = self._whole.settings
        if not (self._attempt(without_looks(trail), settings) or self._attempt(trail, settings)):
            return
        length = NO_LIMIT
        while len(self.evidence.trail) < length:
            length = len(self.evidence.trail)
            for trail, settings in self._simplifications():
                self._attempt(trail, settings)

    def _simplifications(self) -> Iterator[tuple[list[Step], Settings]]:
        """Each is derived from the evidence at that time."""
        yield from islice(self._without_spans(), LARGE_SPANS)
        # The indexes of events depend on the number of nodes.
        for dropped in [name for name in self.evidence.settings if name != "nodes"]:
            _, trail, settings = self.evidence
            yield trail, {name: value for name, value in settings.items() if name != dropped}
        for code in sorted({step[0] for step in self.evidence.trail}, reverse=True):
            _, trail, settings = self.evidence
            yield [step for step in trail if step[0] != code], settings
        yield from self._without_spans()

    def _without_spans(self) -> Iterator[tuple[list[Step], Settings]]:
        for span in spans_to_remove(lambda: len(self.evidence.trail)):
            _, trail, settings = self.evidence
            yield trail[: span.start] + trail[span.stop :], settings

    def _attempt(self, trail: list[Step], settings: Settings) -> bool:
        """Keep the possible steps of a trail, if they raise the suspicion too."""
        if self.cost > self._max_cost or self._must_stop():
            return False
        # History variables begin with the initial views.
        if trail[:1] != [LOOK_STEP]:
            trail = [LOOK_STEP, *trail]
        case = self._case
        walk = begin_walk(case.roles, settings, case.seed, self._max_steps)
        suspicions = []
        with suppress(WalkEndedError, CallError):
            walk.run([ops.replay(trail), ops.look()])
            if self._is_stall and case.ending:
                length = len(walk.trail)
                stage = QuickRecovery(walk, case.roles, case.ending).missing_stage(is_brief=True)
                suspicions.append(Suspicion(self._suspicion.name, stage, length))
        suspicions += Screening(walk, self._properties).suspicions
        self.cost += len(walk.trail) + SAMPLE_COST * (len(walk.samples) + 1)
        if walk.failure:
            self.cost += self._max_cost if walk.failure.is_hang else RESTART_COST
        for suspicion in suspicions:
            if suspicion[:2] == self._suspicion[:2]:
                taken = [*trail] if walk.failure else walk.trail[: suspicion.length]
                # Every repetition ends with a look anyway.
                if taken and taken[-1][0] == LOOK:
                    taken.pop()
                self.evidence = Evidence(walk, taken, settings)
                return True
        return False

    # -- in the checker --------------------------------------------------------------------

    def _complete_trail(self) -> dict[str, Finding] | None:
        """A failed driver has not sent its last steps. Returns a result unless it fails again."""
        case = self._case
        is_hang = case.walk.failure is not None and case.walk.failure.is_hang
        for _ in range(FRESH_NODE_TRIES):
            begun = monotonic()
            trial, interpreter, _ = interpreted(self._testbeds, case)
            self.cost += CHECKER_STEP_COST * len(interpreter.trail)
            if trial.found:
                self._whole = self._whole._replace(trail=interpreter.trail)
                self.evidence = self._whole
                return None
            if is_hang and monotonic() - begun >= MIN_PLAN_TIMEOUT_SECONDS:
                # The step is only slow, and within the whole `reply_timeout`.
                return {}
            self._testbeds.renew()
        return self._unrepeated(trial)

    def _confirm(self, known: Collection[str], baseline: Baseline) -> dict[str, Finding]:
        """A suspicion is dismissed only if the checker has seen what the driver has."""
        is_false = self._is_stall
        if self.evidence is not self._whole:
            repetition = self._repeat(known, baseline)
            if repetition.trial.found:
                return repetition.trial.found
            is_false = is_false or self._is_explained(repetition)
            # Shortening may have replaced a true violation by a misleading sample.
            self.evidence = self._whole
        for _ in range(FRESH_NODE_TRIES):
            repetition = self._repeat(known, baseline)
            if repetition.trial.found or is_false or self._is_explained(repetition):
                return repetition.trial.found
            self._testbeds.renew()
        return self._unrepeated(repetition.trial)

    def _repeat(self, known: Collection[str], baseline: Baseline) -> Repetition:
        testbed = self._testbeds.get(self.evidence.settings)
        statistics = Statistics()
        names = (self._suspicion.name, NO_FAILURE.name)
        trial = RunTrial(testbed, self._properties, names, Random(0), statistics)
        interpreter = PlanInterpreter(trial.walk, testbed.table, Scale(), self._case.seed)

        is_cut_short = True

        def drive(walk: Walk) -> None:
            nonlocal is_cut_short
            walk.max_steps = self._max_steps
            for step in self.evidence.trail:
                # The watchdog interrupts work that does not poll it.
                self._must_stop()
                interpreter.run([ops.replay([step])])
            is_cut_short = False
            if self.evidence is not self._whole:
                interpreter.run([ops.look()])

        trial.run(drive, known, baseline, ending=self._case.ending)
        self.cost += CHECKER_STEP_COST * statistics.steps
        return Repetition(trial, interpreter, is_cut_short)

    def _is_explained(self, repetition: Repetition) -> bool:
        """Whether a repetition without a finding has met a bound, or shows the same as the walk."""
        case = self._case
        taken = without_looks(repetition.interpreter.trail)
        if taken == without_looks(self.evidence.trail) and not repetition.is_cut_short:
            return not self._is_fatal and repetition.agrees_with(self.evidence.walk)
        # Only the steps of a recovery phase can exceed the bounds.
        bounded = without_looks(case.walk.trail[: case.length])
        if case.ending is not None and taken[: len(bounded)] == bounded:
            return True
        return repetition.is_cut_short and repetition.agrees_with(self.evidence.walk)

    def _unrepeated(self, trial: RunTrial) -> dict[str, Finding]:
        walk = self._case.walk
        seen = "the violation"
        if self._is_fatal and walk.failure and walk.failure.is_hang:
            seen = "a hang"
        elif self._is_fatal:
            seen = repr(walk.panic or (walk.failure and walk.failure.what))
        objection = f"{seen} occurred inside the driver, but not when its steps were repeated"
        name, symptom, *_ = self._suspicion
        return {name: trial.finding()._replace(objection=objection, sampled_reason=symptom)}


def interpreted(testbeds: Testbeds, case: SampledCase) -> Repetition:
    """Run the plans of a sampled walk in the checker, until a panic or a failure."""
    testbed = testbeds.get(case.settings)
    trial = RunTrial(testbed, (), [NO_FAILURE.name], Random(0), Statistics())
    trial.walk.max_steps = NO_LIMIT
    interpreter = PlanInterpreter(trial.walk, testbed.table, Scale(), case.seed, case.max_steps)
    trial.run(lambda walk: interpreter.run(case.walk.plan), (), Baseline())
    return Repetition(trial, interpreter)


def _has_same_fields(view: Any, extended: Any) -> bool:
    """In the checker, a view also has the events of clients."""
    names = attrs.fields_dict(type(view))
    return all(getattr(view, name) == getattr(extended, name) for name in names)

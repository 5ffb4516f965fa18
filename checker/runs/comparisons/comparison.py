"""Follows a counterexample on a control, and finds the steps in which the two behave differently.

One difference causes many later ones. To tell them apart, the control also takes over in each state
of the counterexample. The last step at which that still averts the violation is the decisive one.
The result explains a verdict and never affects one.
"""

from collections.abc import Iterator
from contextlib import suppress
from itertools import islice

from attrs import evolve

from splitbrain.checks.plan import Plan, select_properties
from splitbrain.checks.report import Report, Result
from splitbrain.errors import CallError
from splitbrain.host.undo import restoring
from splitbrain.runs.comparisons.controls import Control, Controls, changes_text, variant_text
from splitbrain.runs.comparisons.following import Follower
from splitbrain.runs.explanations.explanation import time_limit
from splitbrain.runs.explanations.needed_faults import MOST_FOLLOWING, holds_in
from splitbrain.runs.recording import record
from splitbrain.search.graphs import breadth_first
from splitbrain.search.livelock import COMING_TO_REST
from splitbrain.search.monitor import Monitor
from splitbrain.search.progress.recovery import Goal
from splitbrain.search.runs import Run
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Stopped
from splitbrain.spec.properties import folds_of
from splitbrain.traces.naming import without_fields
from splitbrain.traces.plain import MODEL_ERROR, plain
from splitbrain.traces.trace import Comparison, Difference, State, Trace
from splitbrain.traces.wording.actions import action_text
from splitbrain.traces.wording.contrast import IMPOSSIBLE, Transition, contrast, state_contrast

#: The number of controls that are tried for one run.
MOST_CONTROLS = 4
#: The number of differences for which the rest of the run is repeated.
MOST_REPETITIONS = 12
#: The number of states that the control's choices may lead to after one event.
MOST_OUTCOMES = 100


def record_compared(report: Report, result: Result, controls: Controls | None) -> Trace:
    """The trace of the run that decides a property, with its comparison."""
    assert result.run is not None
    system = result.system or report.system
    # A hunt in real code chooses the harness, and other parameters for each walk.
    plan = evolve(report.plan, protocol=system.protocol)
    return compared(record(report, result), plan, system, result.run, controls)


@restoring
def compared(
    trace: Trace, plan: Plan, system: System, run: Run, controls: Controls | None
) -> Trace:
    """The trace of a run, compared with the first control that avoids its violation.

    If none does, it is compared with the first. A failure only becomes a remark.
    """
    if controls is None or trace.ending != "violated":
        return trace
    found = []
    try:
        with time_limit():
            for control in islice(controls(plan, trace.property), MOST_CONTROLS):
                trace = evolve(trace, bug=trace.bug or control.bug)
                found.append(_comparison(trace, plan, system, run, control))
                if found[-1].violates is False:
                    break
    except Stopped:
        found.append(Comparison(failure="it took too long"))
    except Exception as error:
        # The control runs on inputs that no search has tried, and must not cost the counterexample.
        found.append(Comparison(failure=str(error).partition("\n")[0] or type(error).__name__))
    best = max(found, key=lambda each: each.violates is False, default=None)
    return evolve(trace, explanation=evolve(trace.explanation, comparison=best))


def _comparison(trace: Trace, plan: Plan, system: System, run: Run, chosen: Control) -> Comparison:
    model = evolve(chosen.plan.model, invariants=plan.model.invariants)
    control = evolve(chosen.plan, model=model)
    changes = chosen.description or changes_text(plan, control)
    named = Comparison(changes, variant_text(plan, control), is_fix=not chosen.removes_fault)
    if chosen.is_borrowed:
        named = evolve(named, borrowed_from=chosen.row)
    if trace.property in (MODEL_ERROR, COMING_TO_REST.name):
        return evolve(named, failure="the run violates no property of the model")
    if not system.subject.merges_states:
        control = control.for_single_runs()
    runs = _Runs(trace, system, run, control)
    holds = runs.holds(runs.followed)
    if holds:
        holds = runs.holds_afterwards()
    if holds is False and runs.has_other_nodes:
        # The partitions of the run leave out a further node, which the fault model may not allow.
        holds = None
    if holds is False:
        # The run shows another bug than the row.
        named = evolve(named, borrowed_from=chosen.row)
    return evolve(
        named,
        differences=tuple(runs.differences()),
        start=runs.start,
        violates=None if holds is None else not holds,
        skipped=sum(action is None for action, _ in runs.followed[1:]),
        other_faults=control.environment != plan.environment,
    )


class _Runs:
    """A counterexample, and the run that its events give on a control."""

    def __init__(self, trace: Trace, origin: System, run: Run, control: Plan) -> None:
        self._trace = trace
        self._origin = origin
        self._run = run
        invariants = control.model.invariants
        [self._prop] = select_properties(control.protocol, [trace.property], invariants=invariants)
        folds = folds_of([self._prop])
        self._system = System(
            control.protocol, control.environment, folds, resting=False, observed=origin.observed
        )
        self.has_other_nodes = origin.ids != self._system.ids
        self._follower = Follower(origin, run, self._system)
        self.followed = self._follower.follow(((None, self._follower.start),))
        first = self._follower.recorded(self._follower.start)
        self.start = state_contrast(
            *without_fields([self._follower.steps[0].state, first], trace.auxiliary)
        )

    def holds(self, run: Run) -> bool | None:
        """Whether a run of the control avoids the violation; None if that is unknown."""
        if self._prop.kind == "recovery":
            return None
        return holds_in(self._system, self._prop, run, self._trace.trap)

    def holds_afterwards(self) -> bool | None:
        """Whether the control also avoids the violation after the run; None if that is unknown."""
        system = self._system
        monitor = Monitor(system, [self._prop], system.folds)
        states = [state for _, state in self.followed]
        trap = self._trace.trap
        if trap and trap.fair:
            # A cycle that does not close may only have become longer.
            cycle = states[-1:] if trap.loop is None else states[trap.loop :]
            return all(monitor.value(self._prop, state) is True for state in cycle) or None
        if trap:
            return True
        ends = self._ends_of_all_outcomes(monitor)
        if monitor.decided:
            return False
        if ends is None:
            return None
        if self._prop.kind != "at_rest":
            return True
        paths = breadth_first(
            ends, lambda p: system.fault_free_steps(p.state), limit=MOST_FOLLOWING
        )
        resting = [path.state for path, _ in paths if system.at_rest(path.state)]
        return not any(map(monitor.on_state, resting)) if resting else None

    def _ends_of_all_outcomes(self, monitor: Monitor) -> list[ClusterState] | None:
        """Show the monitor every outcome of the events on the control; None if there are too many."""
        prefixes = {self._follower.start: self.followed[:1]}
        for _ in self._run[1:]:
            longer: dict[ClusterState, Run] = {}
            for before, prefix in prefixes.items():
                moves = self._follower.outcomes(prefix)
                if not moves:
                    longer[before] = (*prefix, (None, before))
                for action, after in moves:
                    monitor.on_step(before, after, action)
                    monitor.on_state(after)
                    longer[after] = (*prefix, (action, after))
            if len(longer) > MOST_OUTCOMES:
                return None
            prefixes = longer
        return [*prefixes]

    def differences(self) -> list[Difference]:
        """The differences to mark, from the most specific test that finds one."""
        return (
            self._in_rules()
            or self._in_effects()
            or [*islice(self._in_continuation(), 1)]
            or [*islice(self._in_views(), 1)]
        )

    def _difference(self, follower: Follower, run: Run, number: int) -> Difference | None:
        """Compare a step of the follower's run with that step of its repetition."""
        ours = follower.original(number)
        theirs = follower.transition(run[number - 1][1], run[number])
        assert ours.action
        if not ours.action.process or not (texts := contrast(ours, theirs)):
            return None
        if hidden := self._trace.auxiliary:
            shown = (Transition._make(without_fields([*step], hidden)) for step in (ours, theirs))
            texts = contrast(*shown) or texts
        actual, fixed = texts
        if fixed == IMPOSSIBLE and (obstacle := follower.obstacle(run[:number])):
            fixed += f": {obstacle}"
        outcomes = {(action.sends, s.locals) for action, s in follower.outcomes(run[:number])}
        if len(outcomes) > 1:
            fixed += f" (the closest of {len(outcomes)} outcomes)"
        return Difference(number, ours.action.process, actual, fixed)

    def _in_rules(self) -> list[Difference]:
        """The last difference that averts the violation, after one of another event that it needs."""
        own = [*self._from_same_states()]
        latest = own[::-1][:MOST_REPETITIONS]
        if own and self._averts(self._follower.adopted(self._run)):
            # The control recovers even from the last state, so it averts the violation at any step.
            # Prefer a step of its own run, and there one that it refuses.
            latest.sort(key=lambda pair: (pair[0].kind != "followed", not _is_refused(pair[0])))
        last = next((difference for difference, prefix in latest if self._averts(prefix)), None)
        if last is None:
            return []
        past = self._follower.causal_past({last.step})
        for difference, prefix in own[:MOST_REPETITIONS]:
            is_other = self._run[difference.step][0].name != self._run[last.step][0].name
            # A control may omit a message that it would ignore. The receipt then shows the rule.
            is_lasting = prefix[-1][1].locals != self._run[difference.step][1].locals
            if is_other and is_lasting and difference.step in past and self._is_needed(prefix):
                return [difference, last]
        return [last]

    def _from_same_states(self) -> Iterator[tuple[Difference, Run]]:
        """Each step that the control takes differently from the same state, and the run to there."""
        follower = self._follower
        if not follower.shares_states:
            return
        adopted = follower.adopted(self._run)
        for number in range(1, len(adopted)):
            # The control may reject a state or a message that it would never produce.
            with suppress(CallError):
                prefix = (*adopted[:number], follower.next_move(adopted[:number]))
                found = self._difference(follower, prefix, number)
                if found is None:
                    continue
                followed = self._difference(follower, self.followed, number)
                if found == followed or (followed and _is_refused(found) and _is_refused(followed)):
                    yield found, prefix
                elif not self.start:
                    yield evolve(found, kind="adopted"), prefix

    def _averts(self, prefix: Run) -> bool:
        with suppress(CallError):
            return self.holds(self._follower.follow(prefix)) is True
        return False

    def _is_needed(self, prefix: Run) -> bool:
        """Whether the violation is gone if only the last step of a prefix follows the control."""
        origin = self._origin
        faulty = System(
            origin.protocol,
            origin.environment,
            self._system.folds,
            resting=False,
            observed=origin.observed,
        )
        with suppress(CallError):
            run = Follower(origin, self._run, faulty).follow(prefix)
            return holds_in(faulty, self._prop, run, self._trace.trap) is True
        return False

    def _in_effects(self) -> list[Difference]:
        """The first and the last difference while the control can follow the events."""
        follower = self._follower
        ends = {step for step, _, _ in self._trace.explanation.changes} | {self._trace.length}
        past = follower.causal_past(ends)
        found: list[Difference] = []
        for number in range(1, len(self._run)):
            if not (difference := self._difference(follower, self.followed, number)):
                continue
            is_skipped = self.followed[number][0] is None
            # A message that was not sent is no new difference.
            if not (is_skipped and any(d.step == follower.sent_in.get(number) for d in found)):
                found.append(difference)
            if is_skipped and number in past:
                break
        found = [difference for difference in found if difference.step in past] or found
        return [*found[:1], *found[1:][-1:]]

    def _in_continuation(self) -> Iterator[Difference]:
        """The differences on the control's way from the end of the run to the goal."""
        if not (self._trace.trap or self._prop.kind == "at_rest"):
            return
        system = self._system
        goal = Goal(system, Monitor(system, [self._prop], system.folds), self._prop)
        paths = breadth_first([self.followed[-1][1]], goal.moves, limit=MOST_FOLLOWING)
        way = next((path.run() for path, _ in paths if goal.is_met(path.state)), None)
        if way is None:
            return
        follower = Follower(system, way, self._origin)
        repeated = follower.follow(((None, self._run[-1][1]),))
        for number, step in enumerate(follower.steps):
            if step.action and (found := self._difference(follower, repeated, number)):
                action = without_fields(evolve(step.action, label=""), self._trace.auxiliary)
                event = action_text(action, self._trace.lanes)
                last = self._trace.length
                yield Difference(last, found.lane, found.fixed, found.actual, "later", event)

    def _in_views(self) -> Iterator[Difference]:
        """The steps after which equal states look different to the properties."""
        if self.start:
            return
        ours = [_views(self._origin, state) for _, state in self._run]
        theirs = [_views(self._system, state) for _, state in self.followed]
        for number, step in enumerate(self._follower.steps[1:], 1):
            steps = (Transition(v[number - 1], step.action, v[number]) for v in (ours, theirs))
            texts = contrast(*steps)
            if texts and step.action and step.action.process:
                yield Difference(number, step.action.process, *texts, "view")


def _is_refused(difference: Difference) -> bool:
    return difference.fixed.startswith(IMPOSSIBLE)


def _views(system: System, state: ClusterState) -> State:
    views = zip(system.model_cache.ids, system.views(state), strict=False)
    return State({str(id): plain(view) for id, view in views})

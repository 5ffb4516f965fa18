"""Replays the events of a schedule on the current model."""

from collections.abc import Sequence
from typing import NamedTuple

import attrs

from splitbrain.checks.plan import Plan, stored_knobs
from splitbrain.errors import UsageError
from splitbrain.loading.registry import Model
from splitbrain.runs.claims import failure_claim, next_failure, supported_claim
from splitbrain.runs.comparison import compared
from splitbrain.runs.controls import Controls
from splitbrain.runs.earlier_claims import in_earlier_form
from splitbrain.runs.events import event_of
from splitbrain.runs.library_log import log_of
from splitbrain.runs.recording import Recorder, claimed, for_replay, progress, trace_of
from splitbrain.runs.simulation import Simulation
from splitbrain.runs.stored import plan_of
from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.repeating import FRESH_NODE_TRIES
from splitbrain.search.runs import Run
from splitbrain.semantics.environment import Environment
from splitbrain.semantics.state import Action
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.traces.matching import is_event
from splitbrain.traces.plain import MODEL_ERROR
from splitbrain.traces.replay import Replay
from splitbrain.traces.schedule import Schedule, dump, load
from splitbrain.traces.trace import Claim, Trace


class Rerun(NamedTuple):
    """trace: the part that replayed, or None. It has a reason only if the whole replay succeeded."""

    trace: Trace | None
    outcome: Replay


class _Attempt(NamedTuple):
    """The fields of a `Rerun`, with the run from which its trace was recorded."""

    trace: Trace | None
    outcome: Replay
    system: System
    run: Run


def rerun(
    schedule: Schedule, model: Model, with_log: bool = False, controls: Controls | None = None
) -> Rerun:
    """Follow a schedule on a model, and check its claim.

    Args:
        with_log: Collect `Trace.log` too.
    """
    try:
        plan = for_replay(plan_of(schedule, model), schedule.property, schedule.trap)
        systems = list(plan.replay_systems())
    except UsageError as error:
        return Rerun(None, Replay(0, f"the model has changed: {error}"))
    attempt = _best_attempt(systems, schedule, plan)
    if not attempt.outcome.ok:
        found = in_earlier_form(
            plan,
            schedule.reason,
            lambda earlier: _best_attempt(list(earlier.replay_systems()), schedule, earlier),
            outcome_of=lambda attempt: attempt.outcome,
        )
        if found:
            plan, attempt = found
    trace, outcome, system, run = attempt
    if trace:
        trace = compared(trace, plan, system, run, controls)
    if with_log and trace:
        trace = attrs.evolve(trace, log=log_of(system, run, trace.recovery is not None))
    return Rerun(trace, outcome)


def _best_attempt(systems: Sequence[System], schedule: Schedule, plan: Plan) -> _Attempt:
    attempts = []
    for system in systems:
        attempts.append(_rerun_on(system, schedule, plan))
        if attempts[-1].outcome.ok:
            return attempts[-1]
    if not plan.subject.merges_states:
        # Threaded code may diverge now and then, so live nodes get further tries.
        for _ in range(FRESH_NODE_TRIES - 1):
            plan = plan.for_single_runs()
            attempts.append(_rerun_on(next(plan.replay_systems()), schedule, plan))
            if attempts[-1].outcome.ok:
                break
    return max(attempts, key=lambda attempt: progress(attempt.outcome))


def explained(
    trace: Trace, model: Model, with_log: bool = False, controls: Controls | None = None
) -> Trace:
    """A trace from an ITF file, with the parts of its diagram that only the model can supply."""
    again, outcome = rerun(load(dump(trace)), model, with_log, controls)
    if again is None or not outcome.ok:
        return trace
    return attrs.evolve(
        trace,
        # Equal steps can still add the field names of named tuples, which no file stores.
        steps=again.steps if again.steps == trace.steps else trace.steps,
        explanation=again.explanation,
        auxiliary=again.auxiliary,
        timeline=again.timeline,
        log=again.log,
        code=again.code,
        bug=again.bug,
    )


def _rerun_on(system: System, schedule: Schedule, plan: Plan) -> _Attempt:
    recorder = Recorder(system, ())
    fails = schedule.property == MODEL_ERROR
    prop = None
    if fails:
        prop = NO_FAILURE
    elif schedule.property:
        prop = claimed(plan)
    simulations, why = Simulation.from_plan(plan, system).follow(schedule)
    runs = [simulation.run for simulation in simulations] or [()]
    run = runs[0]
    departs = len(runs[0])
    if not why:
        if prop is None:
            outcome = Replay(assumed=_assumed(schedule, plan))
            return _Attempt(simulations[0].trace(), outcome, system, run)
        for run in runs:
            if fails:
                run, result = _fail(recorder, plan.properties, run, schedule.steps[-1])
            else:
                states = [state for _, state in run]
                result = supported_claim(
                    system, prop, schedule.trap, states, run[-1][0], schedule.reason
                )
            if isinstance(result, Claim):
                trace = trace_of(plan, system, prop, result.reason, run, schedule.trap)
                outcome = Replay(assumed=_assumed(schedule, plan), claim=result)
                return _Attempt(trace, outcome, system, run)
            departs = schedule.length
            why = result
    partial = attrs.evolve(trace_of(plan, system, prop, "", run), ending="open") if run else None
    why += _first_change(recorder, run[: departs + 1], schedule.steps)
    return _Attempt(partial, Replay(departs, why, _assumed(schedule, plan)), system, run)


def _assumed(schedule: Schedule, plan: Plan) -> tuple[str, ...]:
    """The settings that the schedule omits, other than budgets and cuts."""
    rules = [rule for rule in attrs.fields_dict(Environment) if rule not in ("budget", "cuts")]
    rules = [rule for rule in rules if rule in plan.scope()]
    named = {*stored_knobs(schedule.knobs, plan.model), *schedule.world}
    return tuple(name for name in ("nodes", *plan.knobs(), *rules) if name not in named)


def _first_change(recorder: Recorder, run: Run, lines: Sequence[str]) -> str:
    """Point out the first step that reads differently: a changed rule often shows there first."""
    for number, ((action, state), line) in enumerate(zip(run[1:], lines, strict=False), 1):
        texts = [version.line(action, state.world.blocked) for version in recorder.versions]
        if not any(line == text or line.startswith((f"{text} [", f"{text}; ")) for text in texts):
            return f" (step {number} now reads: {texts[0]})"
    return ""


def _names_failure(line: str, action: Action, recorder: Recorder) -> bool:
    # A label can contain a colon, and the line of a failing property has none before its note.
    if line.startswith((f"{recorder.event_line(event_of(action))}: ", f"{action.name} ")):
        return True
    return is_event(line, recorder.action(action), recorder.lanes, new_fields=True)


def _fail(
    recorder: Recorder, properties: tuple[Property, ...], run: Run, line: str
) -> tuple[Run, Claim | str]:
    """The run with its failing event, and its claim or how it differs from the stored failure."""
    failure = next_failure(recorder.system, properties, run)
    if failure is None:
        return run, "the model does not fail at this step"
    event = failure.run[-1]
    if any(_names_failure(line, event[0], version) for version in recorder.versions):
        return (*run, event), failure_claim(recorder.system, failure)
    return run, f"the model fails here, but differently: {recorder.line(event[0])}"

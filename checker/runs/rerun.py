"""Replays a schedule on the current model, and records the trace of that run."""

from collections.abc import Sequence
from functools import partial
from typing import NamedTuple

import attrs

from splitbrain.checks.plan import Plan
from splitbrain.errors import UsageError
from splitbrain.loading.registry import Model
from splitbrain.migrations.parameters import upgrade_trace_parameters
from splitbrain.runs.comparisons.comparison import compared
from splitbrain.runs.comparisons.controls import Controls
from splitbrain.runs.library_log import log_of
from splitbrain.runs.opening import TraceOpener
from splitbrain.runs.recording import Recorder, trace_of
from splitbrain.runs.schedule_replay import ScheduleAttempt, claimed_property, replay_schedule
from splitbrain.runs.simulation import Simulation
from splitbrain.runs.stored import plan_of
from splitbrain.search.runs import Run
from splitbrain.semantics.environment import Environment
from splitbrain.traces.formats.schedule import Schedule, dump, load
from splitbrain.traces.naming import named
from splitbrain.traces.replay import Replay
from splitbrain.traces.trace import Trace


class Rerun(NamedTuple):
    """trace: the part that replayed, or None. It has a reason only if the whole replay succeeded."""

    trace: Trace | None
    outcome: Replay


def rerun(
    schedule: Schedule, model: Model, with_log: bool = False, controls: Controls | None = None
) -> Rerun:
    """Follow a schedule on a model, and check its claim.

    Args:
        with_log: Collect `Trace.log` too.
    """
    try:
        opener = TraceOpener(schedule, plan_of(schedule, model))
    except UsageError as error:
        return Rerun(None, Replay(0, f"the model has changed: {error}"))
    attempt = opener.best_attempt(partial(replay_schedule, schedule))
    system = attempt.system
    run = attempt.found.run
    outcome = attrs.evolve(attempt.outcome, assumed=_assumed(schedule, model, attempt.plan))
    if outcome.departs is not None:
        change = _first_change(Recorder(system, ()), run[: outcome.departs + 1], schedule.steps)
        outcome = attrs.evolve(outcome, why=outcome.why + change)
    trace = _recorded(schedule, attempt)
    if trace:
        trace = named(compared(trace, attempt.plan, system, run, controls), schedule.display_names)
    if with_log and trace:
        trace = attrs.evolve(trace, log=log_of(system, run, trace.recovery is not None))
    return Rerun(trace, outcome)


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
        culprits=again.culprits,
        explanation=again.explanation,
        auxiliary=again.auxiliary,
        timeline=again.timeline,
        log=again.log,
        code=again.code,
        bug=again.bug,
        narrower_rules=again.narrower_rules,
    )


def _recorded(schedule: Schedule, attempt: ScheduleAttempt) -> Trace | None:
    """The trace of the part that has replayed."""
    plan = attempt.plan
    system = attempt.system
    end, run = attempt.found
    if end is None:
        return None
    prop = claimed_property(schedule, plan)
    if claim := attempt.outcome.claim:
        return trace_of(plan, system, prop, claim.reason, run, schedule.trap)
    if attempt.outcome.ok:
        return Simulation.from_plan(plan, system).at(end).trace()
    return attrs.evolve(trace_of(plan, system, prop, "", run), ending="open")


def _assumed(schedule: Schedule, model: Model, plan: Plan) -> tuple[str, ...]:
    """The settings that the schedule omits, other than budgets and cuts."""
    rules = [rule for rule in attrs.fields_dict(Environment) if rule not in ("budget", "cuts")]
    rules = [rule for rule in rules if rule in plan.scope()]
    _, values = upgrade_trace_parameters(model, schedule.knobs)
    given = {*values, *schedule.world}
    return tuple(name for name in ("nodes", *plan.parameters(), *rules) if name not in given)


def _first_change(recorder: Recorder, run: Run, lines: Sequence[str]) -> str:
    """Point out the first step that reads differently: a changed rule often shows there first."""
    for number, ((action, state), line) in enumerate(zip(run[1:], lines, strict=False), 1):
        texts = [version.line(action, state.world.blocked) for version in recorder.versions]
        if not any(line == text or line.startswith((f"{text} [", f"{text}; ")) for text in texts):
            return f" (step {number} now reads: {texts[0]})"
    return ""

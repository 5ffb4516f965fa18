"""Takes the events of a schedule on one system, and checks its claim."""

from typing import NamedTuple

import attrs

from splitbrain.checks.plan import Plan
from splitbrain.runs.claims import failure_claim, next_failure, supported_claim
from splitbrain.runs.events import event_of
from splitbrain.runs.opening import Attempt, best_of
from splitbrain.runs.positions import Position
from splitbrain.runs.recording import Recorder, claimed
from splitbrain.runs.stored import matching_runs
from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.runs import Run
from splitbrain.semantics.state import Action
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.traces.formats.matching import is_event
from splitbrain.traces.formats.schedule import Schedule
from splitbrain.traces.plain import MODEL_ERROR
from splitbrain.traces.replay import Replay, differences
from splitbrain.traces.trace import Claim, State


class Followed(NamedTuple):
    """The part of a schedule that a system allows."""

    #: After its last possible step; None if no initial state matches.
    end: Position | None
    #: The run to `end`, and then the event on which the model fails, if that is the claim.
    run: Run


ScheduleAttempt = Attempt[Followed]


def replay_schedule(
    schedule: Schedule, plan: Plan, system: System, last_state: State | None = None
) -> ScheduleAttempt:
    """The best run that has the events of a schedule.

    Args:
        last_state: The state in which the run must end, if that is known.
    """
    starts = tuple(Position.initial(Recorder(system, system.folds)))
    ends, why = matching_runs(starts, schedule)
    if not ends:
        return Attempt(plan, system, Replay(0, why), Followed(None, ()))
    first = Followed(ends[0], ends[0].run())
    if why:
        return Attempt(plan, system, Replay(len(first.run), why), first)
    if last_state is not None:
        ends = [end for end in ends if _is_stored_as(end, last_state)]
    if not ends:
        outcome = Replay(schedule.length, "the run ends in another state")
        return Attempt(plan, system, outcome, first)
    # A reworded line can match several outcomes.
    return best_of(_check_claim(schedule, plan, end) for end in ends)


def claimed_property(schedule: Schedule, plan: Plan) -> Property | None:
    """The property that the end of a schedule decides, if it claims any."""
    if schedule.property == MODEL_ERROR:
        return NO_FAILURE
    return claimed(plan) if schedule.property else None


def unclaimed(schedule: Schedule) -> Schedule:
    """The schedule without its claim, and without an event on which the model fails."""
    steps = schedule.steps[:-1] if schedule.property == MODEL_ERROR else schedule.steps
    return attrs.evolve(schedule, property="", reason="", trap=None, steps=steps, expression="")


def _is_stored_as(end: Position, stored: State) -> bool:
    written = (recorder.state(end.state, stored) for recorder in end.recorder.versions)
    return any(not differences(stored, state) for state in written)


def _check_claim(schedule: Schedule, plan: Plan, end: Position) -> ScheduleAttempt:
    system = end.recorder.system
    run = end.run()
    prop = claimed_property(schedule, plan)
    if prop is None:
        return Attempt(plan, system, Replay(), Followed(end, run))
    if prop is NO_FAILURE:
        run, result = _fail(end.recorder, plan.properties, run, schedule.steps[-1])
    else:
        states = [state for _, state in run]
        result = supported_claim(system, prop, schedule.trap, states, run[-1][0], schedule.reason)
    outcome = Replay(claim=result) if isinstance(result, Claim) else Replay(schedule.length, result)
    return Attempt(plan, system, outcome, Followed(end, run))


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

"""A stored trace, replayed to recover the model's own states and actions."""

from collections.abc import Sequence
from itertools import pairwise

from attrs import frozen

from splitbrain.checks.plan import Plan
from splitbrain.errors import SplitbrainError, UsageError
from splitbrain.migrations.variants import find_stored
from splitbrain.runs.recording import Recorder, plan_of, replayed, upgraded
from splitbrain.runs.rerun import rerun
from splitbrain.semantics.state import Action, ClusterState
from splitbrain.semantics.system import System
from splitbrain.traces.formats.schedule import Schedule
from splitbrain.traces.replay import replay
from splitbrain.traces.trace import Claim, Trace


class StaleTraceError(SplitbrainError):
    """The trace is not a counterexample of the current model."""

    exit_code = 30


@frozen
class Counterexample:
    """Step n is `actions[n - 1]`, and leads to `states[n]`."""

    trace: Trace
    plan: Plan
    system: System
    states: Sequence[ClusterState]
    actions: Sequence[Action]


def restore(stored: Schedule | Trace) -> Counterexample:
    """Replay a trace of an installed model. Raises UsageError, StaleTraceError."""
    if ".py" in stored.model:
        raise UsageError(f"{stored.model} is a model file; only installed models have drivers")
    if not stored.property:
        raise UsageError("the trace is a run without a violation, so there is nothing to reproduce")
    model = find_stored(stored.model)
    trace, outcome = (
        rerun(stored, model) if isinstance(stored, Schedule) else (stored, replayed(stored, model))
    )
    if trace is None or not outcome.ok:
        raise StaleTraceError(
            f"step {outcome.departs} does not replay on the model: {outcome.why}; record it again"
        )
    trace, model = upgraded(trace, model)
    plan = plan_of(trace, model)
    states: list[ClusterState] = []

    def collect(_: Claim, visited: Sequence[ClusterState]) -> str:
        states[:] = visited
        return ""

    for system in plan.replay_systems():
        recorder = Recorder(system, ())
        if replay(trace, recorder, collect).ok:
            steps = zip(trace.steps[1:], pairwise(states), strict=True)
            actions = [recorder.find_actions(s.action, *ends)[0] for s, ends in steps if s.action]
            return Counterexample(trace, plan, system, states, actions)
    raise UsageError("the trace ends in an error of the model, which no server can show")

"""Searches for a counterexample whose faults need no precise timing.

An input (a fault, a repair or a request) is allowed only in an initial state, in a quiescent state, or
directly after another input. Such runs are a subset of all runs, so this search only replaces the
trace of a violation, and never decides a verdict.
"""

from collections.abc import Sequence
from functools import partial
from itertools import pairwise

from attrs import evolve

from splitbrain.checks.report import Report, Result
from splitbrain.errors import CallError
from splitbrain.host.undo import restoring
from splitbrain.runs.claims import supported_claim
from splitbrain.search.graphs import StatePath, breadth_first
from splitbrain.search.lasso import Lasso
from splitbrain.search.monitor import Monitor, Verdict
from splitbrain.search.runs import Run
from splitbrain.semantics.state import ClusterState, Move
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Stopped, Watchdog
from splitbrain.spec.properties import Property
from splitbrain.traces.trace import Claim, Trap

#: The default limit of the search, which runs in Python.
MAX_STATES = 50_000


def racing_steps(system: System, states: Sequence[ClusterState]) -> list[int]:
    """Return the numbers of the inputs that interrupt the cluster's own steps."""
    inputs = {0} | {n for n, (a, b) in enumerate(pairwise(states), 1) if a.world != b.world}
    return [
        n
        for n in sorted(inputs)
        if n and n - 1 not in inputs and system.fault_free_steps(states[n - 1])
    ]


def _follows_input(path: StatePath) -> bool:
    return path.parent is None or path.parent.state.world != path.state.world


def _moves(system: System, path: StatePath) -> Sequence[Move]:
    busy = not _follows_input(path) and system.is_within(path.state)
    return (busy and system.fault_free_steps(path.state)) or system.successors(path.state)


def find_violation(
    system: System, prop: Property, limit: int = MAX_STATES, watchdog: Watchdog | None = None
) -> tuple[Run, Claim] | None:
    """Return a shortest such counterexample within `limit` states. A trap must be a final state."""
    monitor = Monitor(system, [prop], system.folds)
    starts = system.initial_states()
    moves = partial(_moves, system)
    for path, new in breadth_first(starts, moves, lambda p: (p.state, _follows_input(p)), limit):
        if watchdog and watchdog.stop_reason():
            break
        if prop.kind == "step" and path.parent:
            monitor.on_step(path.parent.state, path.state, path.action)
        elif new:
            monitor.on_state(path.state)
        stuck = new and prop.kind == "recoverable" and system.at_rest(path.state)
        if stuck or prop.name in monitor.decided:
            run = path.run()
            trap = Trap(len(run) - 1) if stuck else None
            claim = supported_claim(system, prop, trap, [state for _, state in run], path.action)
            if isinstance(claim, Claim):
                return run, claim
    return None


@restoring
def with_quiescent_faults(report: Report) -> tuple[Report, list[str]]:
    """Replace each counterexample that needs a race. Also returns the properties that keep theirs."""
    limits = report.plan.request.limits
    with Watchdog(limits.seconds, limits.memory) as watchdog:
        pairs = [(result, _replacement(report, result, watchdog)) for result in report.results]
    results = tuple(new or old for old, new in pairs)
    return evolve(report, results=results), [old.property.name for old, new in pairs if not new]


def _replacement(report: Report, result: Result, watchdog: Watchdog) -> Result | None:
    system = result.system or report.system
    prop = result.property
    if result.verdict is not Verdict.VIOLATED or prop.kind == "error" or not result.run:
        return result
    try:
        if not racing_steps(system, [state for _, state in result.run]):
            return result
        limit = report.plan.request.limits.states or MAX_STATES
        found = find_violation(system, prop, limit, watchdog)
    except CallError, Stopped:
        return None
    if found is None:
        return None
    run, claim = found
    if claim.trap:
        return evolve(result, run=run, found=len(run) - 1, lasso=Lasso(run, len(run) - 1, None))
    return evolve(result, run=run, found=len(run) - 1, reason=claim.reason)

"""Searches for a counterexample whose faults need no precise timing.

An input (a fault, a repair or a request) is allowed only in an initial state, in a quiescent state, or
directly after another input. Such runs are a subset of all runs, so this search only replaces the
trace of a violation, and never decides a verdict.
"""

from collections import deque
from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import NamedTuple

from attrs import evolve

from splitbrain.checks.check import Report, Result
from splitbrain.checks.claims import supported_claim
from splitbrain.errors import CallError
from splitbrain.search.lasso import Lasso
from splitbrain.search.monitor import Monitor, Verdict
from splitbrain.search.runs import Run
from splitbrain.semantics.state import Action, ClusterState
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Stopped, Watchdog
from splitbrain.spec.properties import Property
from splitbrain.traces.trace import Claim, Trap

#: The default limit of the search, which runs in Python.
MAX_STATES = 50_000


class _Path(NamedTuple):
    state: ClusterState
    action: Action | None = None
    parent: "_Path | None" = None

    @property
    def follows_input(self) -> bool:
        return self.parent is None or self.parent.state.world != self.state.world

    def run(self) -> Run:
        steps, path = [(self.action, self.state)], self
        while path.parent:
            path = path.parent
            steps.append((path.action, path.state))
        return tuple(reversed(steps))


def racing_steps(system: System, states: Sequence[ClusterState]) -> list[int]:
    """Return the numbers of the inputs that interrupt the cluster's own steps."""
    inputs = {0} | {n for n, (a, b) in enumerate(pairwise(states), 1) if a.world != b.world}
    return [
        n for n in sorted(inputs) if n and n - 1 not in inputs and system.unaided(states[n - 1])
    ]


def _paths(system: System, limit: int) -> Iterator[tuple[_Path, bool]]:
    """Yield each transition breadth first, and whether its target is new."""
    queue = deque(map(_Path, system.initial_states()))
    seen = {(path.state, True) for path in queue}
    yield from ((path, True) for path in queue)
    while queue:
        path = queue.popleft()
        busy = not path.follows_input and system.is_within(path.state)
        for action, state in (busy and system.unaided(path.state)) or system.successors(path.state):
            longer, known = _Path(state, action, path), len(seen)
            if known >= limit:
                return
            seen.add((state, longer.follows_input))
            if len(seen) > known:
                queue.append(longer)
            yield longer, len(seen) > known


def find_violation(
    system: System, prop: Property, limit: int = MAX_STATES, watchdog: Watchdog | None = None
) -> tuple[Run, Claim] | None:
    """Return a shortest such counterexample within `limit` states. A trap must be a final state."""
    monitor = Monitor(system, [prop], system.folds)
    for path, new in _paths(system, limit):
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


def with_quiescent_faults(report: Report) -> tuple[Report, list[str]]:
    """Replace each counterexample that needs a race. Also returns the properties that keep theirs."""
    limits = report.plan.request.limits
    with Watchdog(limits.seconds, limits.memory) as watchdog:
        pairs = [(result, _replacement(report, result, watchdog)) for result in report.results]
    results = tuple(new or old for old, new in pairs)
    return evolve(report, results=results), [old.property.name for old, new in pairs if not new]


def _replacement(report: Report, result: Result, watchdog: Watchdog) -> Result | None:
    system, prop = result.system or report.system, result.property
    if result.verdict is not Verdict.VIOLATED or prop.kind == "error" or not result.run:
        return result
    try:
        if not racing_steps(system, [state for _, state in result.run]):
            return result
        limit = report.plan.request.limits.states or MAX_STATES
        found = find_violation(system, prop, limit, watchdog)
    except (CallError, Stopped):
        return None
    if found is None:
        return None
    run, claim = found
    if claim.trap:
        return evolve(result, run=run, found=len(run) - 1, lasso=Lasso(run, len(run) - 1, None))
    return evolve(result, run=run, found=len(run) - 1, reason=claim.reason)

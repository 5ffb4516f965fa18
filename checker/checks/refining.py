"""The parts of a refinement that no engine decides: its initial states, and its vacuity."""

from collections.abc import Callable

import attrs

from splitbrain.checks.execution.engines import SearchResult
from splitbrain.checks.execution.task import Task
from splitbrain.checks.plan import Plan
from splitbrain.search.runs import Run
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.spec.refinement import Refinement


def with_refinements(
    run: Callable[[Plan, Task], SearchResult], plan: Plan, task: Task
) -> SearchResult:
    """Run a search, and complete the results of its refinements."""
    refinements = [prop for prop in task.properties if isinstance(prop, Refinement)]
    if not refinements:
        return run(plan, task)
    monitor = task.monitor()
    runs = dict[str, Run]()
    for state in task.system.initial_states():
        # The end of a stored run is not an initial state.
        if len(task.system.from_start(start := ((None, state),))) == 1:
            runs |= dict.fromkeys(monitor.on_start(state), start)
    if ends := runs and task.request.until == "violated":
        task = task.limited(attrs.evolve(task.request.limits, states=1, walks=1))
    found = run(plan, task)
    exploration = found.exploration
    found.monitor.decided |= monitor.decided
    task.meter.uncover(runs.keys())
    exploration = attrs.evolve(
        exploration,
        runs=exploration.runs | runs,
        walked={name: steps for name, steps in exploration.walked.items() if name not in runs},
        systems={name: system for name, system in exploration.systems.items() if name not in runs},
        stopped=StopReason("violated") if ends and not exploration.halted else exploration.stopped,
    )
    return found._replace(exploration=exploration)

"""Finds the evidence of a problem in a complete search that a `limit` has left undecided.

The evidence is a state that owes a goal, and from which no way to it is found even beyond the limits.
For a recoverable property, the plain check proposes one. For a liveness property it only says that a
limit has cut some run short, as it does for a correct retry, so random runs propose the states.
"""

from collections.abc import Iterator

import attrs

from splitbrain.checks.report import Report, Result
from splitbrain.search.fair_lassos import owed_since
from splitbrain.search.monitor import Monitor, Verdict
from splitbrain.search.recovery import NO_RESTART_LEFT, BeyondBounds, Goal
from splitbrain.search.runs import Run
from splitbrain.search.splitmix import Draws
from splitbrain.semantics.system import System

#: The runs, and the most steps of each. Together they take about as long as a small search.
RUN_COUNT = 60
MAX_STEPS = 30
#: One step in this many may be a fault, so that faults also strike after the first election.
STEPS_PER_FAULT = 3
#: The attempts to reach the goal from one state. The plain check makes few from each of thousands,
#: and so may propose a state in which it was only unlucky.
WALKS_BEYOND = 100


def suspect_in(report: Report) -> Result | None:
    """A property with a run after which its goal seems unreachable, if there is one."""
    if not report.exploration.complete:
        return None
    for result in report.results:
        system = result.system or report.system
        # Unlike a limit, a state constraint cannot be ignored by a run.
        is_cut_short = result.property.is_liveness and not system.bounds
        # A goal that counts on restarts is not meant for a scope that has too few.
        is_proposed = result.bounds not in ((), NO_RESTART_LEFT)
        is_open = result.verdict is Verdict.UNDETERMINED and (is_cut_short or is_proposed)
        if is_open and (suspect := _with_evidence(system, result)):
            return suspect
    return None


def _with_evidence(system: System, result: Result) -> Result | None:
    monitor = Monitor(system, (), system.folds)
    goal = Goal(system, monitor, result.property)
    beyond = BeyondBounds(goal)
    tested = set()
    for run in _proposed_runs(system, result):
        states = [state for _, state in run]
        last = states[-1]
        if last in tested or not goal.is_asked(last.world):
            continue
        if owed_since(monitor, goal.prop, states) is None:
            continue
        tested.add(last)
        if beyond.reaches(last, WALKS_BEYOND):
            continue
        bounds = beyond.bounds(last)
        if bounds not in ((), NO_RESTART_LEFT):
            return attrs.evolve(result, run=run, bounds=bounds)
    return None


def _proposed_runs(system: System, result: Result) -> Iterator[Run]:
    if result.run:
        yield result.run
    yield from sorted(_sampled_runs(system), key=len)


def _sampled_runs(system: System) -> Iterator[Run]:
    """Each random run, and its prefixes that end with a fault, a repair or a request."""
    starts = [*system.initial_states()]
    for number in range(RUN_COUNT):
        draws = Draws(0, number)
        state = starts[draws.below(len(starts))]
        run: Run = ((None, state),)
        for _ in range(MAX_STEPS):
            moves = system.unaided(state) if draws.below(STEPS_PER_FAULT) else []
            moves = moves or [*system.successors(state)]
            if not moves:
                break
            action, after = moves[draws.below(len(moves))]
            run = (*run, (action, after))
            if after.world != state.world:
                yield run
            state = after
        yield run

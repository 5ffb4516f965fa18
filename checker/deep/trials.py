"""One search of a deep check, and its outcome as plain data."""

from collections.abc import Callable
from typing import Any, NamedTuple

import attrs

from splitbrain.checks.check import check
from splitbrain.checks.plan import Plan
from splitbrain.checks.report import Report, Result
from splitbrain.deep.excuses import excusing
from splitbrain.deep.space import Scope, Space
from splitbrain.errors import ModelError, UnsoundError, UsageError
from splitbrain.search.api import ENDLESS, Limits, Search
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import REDUCTIONS, Engine
from splitbrain.search.work import (
    RANDOM_STATE_COST,
    RANDOM_WALK_COST,
    STATES_PER_UNIT,
    work_of_random_walks,
)
from splitbrain.spec.majority import declared_name

#: The work of building a system, of starting an engine and of confirming a search.
SETUP_WORK = 6_000
#: In a smaller search, the passes and the verification of reductions cost more than they save.
WORK_FOR_REDUCTIONS = 100_000
#: A large cluster has so many partitions that a state costs more; once more for this many of them.
CUTS_PER_STATE = 32
#: The time limit of a hunt that has none, which would otherwise get the default one.
_NO_TIME_LIMIT_SECONDS = 1e9


class Resources(NamedTuple):
    """What the user's options allow a trial. Results depend only on `reductions`, unless a limit on
    memory (in bytes) or time is reached."""

    engine: Engine = "auto"
    reductions: frozenset[str] = frozenset(REDUCTIONS)
    memory: int | None = None
    seconds: float | None = None


class Trial(NamedTuple):
    """A search of some properties in a scope."""

    scope: Scope
    properties: tuple[str, ...]
    work: int
    search: Search = "bfs"
    seed: int = 0

    @property
    def takes_walks(self) -> bool:
        return self.search != "bfs"

    def plan(self, space: Space, resources: Resources) -> Plan:
        """The plan of this search, which has one thread."""
        plan = excusing(space, self.scope, self.properties)
        limits = Limits(seconds=resources.seconds, memory=resources.memory, work=self.work)
        if self.search == "hunt":
            seconds = _NO_TIME_LIMIT_SECONDS if limits.seconds is None else limits.seconds
            limits = attrs.evolve(limits, seconds=seconds, walks=ENDLESS)
            return plan.searched(search="hunt", seed=self.seed, limits=limits)
        work = self.work
        if plan.environment.budget.partitions:
            cuts = 2 ** (len(plan.protocol.processes()) - 1)
            work = max(work // max(cuts // CUTS_PER_STATE, 1), 1)
        plan = plan.searched(engine=resources.engine)
        if self.search == "random":
            # Most of the work is for new states. The walks end the search of a small scope.
            walks = max(work // (4 * RANDOM_WALK_COST), 1)
            states = max(work // RANDOM_STATE_COST, 1)
            limits = attrs.evolve(limits, states=states, walks=walks)
            return plan.searched(search="random", seed=self.seed, limits=limits)
        # The work is tested between levels, and a single level may be huge.
        limits = attrs.evolve(limits, states=STATES_PER_UNIT * work)
        reduce = resources.reductions if self.work >= WORK_FOR_REDUCTIONS else frozenset[str]()
        return plan.searched(reduce=reduce, limits=limits)


class Outcome(NamedTuple):
    """The result of a trial."""

    work: int = SETUP_WORK
    states: int = 0
    walks: int = 0
    #: Whether every state was visited, and whether a signal ended the search.
    is_complete: bool = False
    is_interrupted: bool = False
    #: The property with the shortest counterexample, which may be NO_FAILURE, or "".
    violated: str = ""
    #: The properties that neither hold nor are violated, each with its verdict and the reason.
    unshown: tuple[tuple[str, str, str], ...] = ()
    #: The names of the faults that the scope allows but that never occurred.
    missing: tuple[str, ...] = ()
    #: The handlers that have run, and whether any has flushed its writes.
    fired: tuple[str, ...] = ()
    has_synced: bool = False
    #: Whether some runs never become quiescent, so that an `@at_rest` property misses them.
    has_livelock: bool = False
    #: Why the search was not allowed, or how the model has broken the rules without a run.
    refusal: str = ""
    error: str = ""


def violation_in(report: Report) -> Result | None:
    """The violation to report."""
    return next((each for each in report.decisive if each.verdict is Verdict.VIOLATED), None)


def outcome_of(report: Report) -> Outcome:
    """Summarise a search."""
    exploration = report.exploration
    result = violation_in(report)
    unshown = [
        (declared_name(each.property), str(each.verdict), each.reason)
        for each in report.results
        if each.verdict in (Verdict.VACUOUS, Verdict.UNDETERMINED)
    ]
    counts = exploration.counts
    work = report.tally.work
    if report.plan.request.search == "random":
        work = work_of_random_walks(counts.walks, counts.distinct)
    return Outcome(
        work=SETUP_WORK + work,
        states=counts.distinct,
        walks=counts.walks,
        is_complete=exploration.complete,
        is_interrupted=exploration.interrupted,
        violated=declared_name(result.property) if result else "",
        unshown=tuple(unshown),
        missing=tuple(report.missing),
        fired=tuple(report.handlers[0]),
        has_synced=report.system.model_cache.has_synced(),
        has_livelock=bool(report.silent),
    )


def search(space: Space, trial: Trial, resources: Resources, tick: Callable[[], None]) -> Report:
    """Run a trial.

    Raises the errors of `check`.

    Args:
        tick: Called now and then.
    """
    return check(trial.plan(space, resources), lambda counts: tick())


def run_trial(
    space: Space, trial: Trial, resources: Resources, tick: Callable[[], None]
) -> Outcome:
    """Run a trial, and turn the errors that are due to its scope into outcomes."""
    try:
        return outcome_of(search(space, trial, resources, tick))
    except (UsageError, UnsoundError) as error:
        return Outcome(refusal=str(error))
    except ModelError as error:
        return Outcome(error=str(error))


def as_tuples(value: Any) -> Any:
    """Restore the tuples of a trial or an outcome that has passed through JSON."""
    return tuple(map(as_tuples, value)) if isinstance(value, list) else value

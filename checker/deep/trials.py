"""One search of a deep check, and its result as plain data."""

from collections.abc import Callable
from typing import Any, NamedTuple

import attrs

from splitbrain.checks.check import check
from splitbrain.checks.plan import Plan
from splitbrain.checks.report import Report, Result
from splitbrain.deep.claim import FaultClaim
from splitbrain.deep.excuses import depends_on_voters, excusing
from splitbrain.deep.faults import total
from splitbrain.deep.space import Space, TrialScope
from splitbrain.deep.suspects import suspect_in
from splitbrain.errors import ModelError, UnsoundError, UsageError
from splitbrain.search.api import Limits, Search
from splitbrain.search.hunt.statistics import SHORT_WALKS
from splitbrain.search.hunt.strategies.mix import RESTART_PERIOD, has_restarts
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import REDUCTIONS, Engine
from splitbrain.search.work import STATES_PER_UNIT
from splitbrain.spec.majority import declared_name

#: The work of building a system and of confirming a search: the time of the tutorial with two nodes.
SETUP_WORK = 4_000
#: Reductions must be verified, so their work takes about twice as long, as measured on Raft and Kafka.
REDUCTION_COST = 2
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

    scope: TrialScope
    properties: tuple[str, ...]
    work: int
    search: Search = "bfs"
    seed: int = 0
    is_reduced: bool = False
    #: Whether walks report a violation only if the model claims the faults that its run has spent.
    applies_claim: bool = False
    #: Whether a property that a limit leaves undecided is examined further; see `suspects.py`.
    seeks_suspect: bool = False
    #: See `excusing`.
    for_any_voters: bool = False

    @property
    def takes_walks(self) -> bool:
        return self.search != "bfs"

    def plan(self, space: Space, resources: Resources) -> Plan:
        """The plan of this search, which has one thread."""
        plan = excusing(space, self.scope, self.properties, for_any_voters=self.for_any_voters)
        limits = Limits(seconds=resources.seconds, memory=resources.memory, work=self.work)
        if self.search == "hunt":
            seconds = _NO_TIME_LIMIT_SECONDS if limits.seconds is None else limits.seconds
            # It takes either the restarts of its period, or the whole walks.
            walks = 1 if has_restarts(self.seed, 0) else RESTART_PERIOD - 1
            limits = attrs.evolve(limits, seconds=seconds, walks=walks)
            if self.applies_claim:
                claim = FaultClaim(space)
                # Otherwise the walks within the claim would have no unflushed writes.
                claim.has_synced = True
                plan = attrs.evolve(plan, is_claimed=claim.run_filter(self.scope))
            return plan.searched(search="hunt", seed=self.seed, limits=limits)
        work = self.work // REDUCTION_COST if self.is_reduced else self.work
        # The work is tested between levels, and a single level may be huge.
        states = STATES_PER_UNIT * max(work // _state_cost(plan), 1)
        limits = attrs.evolve(limits, work=work, states=states)
        plan = plan.searched(engine=resources.engine)
        reduce = resources.reductions if self.is_reduced else frozenset[str]()
        return plan.searched(reduce=reduce, limits=limits)


def _state_cost(plan: Plan) -> int:
    """The factor by which the partitions of a large cluster make each state dearer."""
    cuts = 2 ** (len(plan.protocol.processes()) - 1)
    # With a second partition, even the states after a cut have that many successors.
    partitions = min(total(plan.environment.budget.partitions), 2)
    return int(max(cuts // CUTS_PER_STATE, 1) ** partitions)


class Undecided(NamedTuple):
    """A property that a search has neither shown nor violated."""

    name: str
    #: "vacuous" or "undetermined".
    verdict: str
    reason: str


class TrialResult(NamedTuple):
    """The result of a trial."""

    work: int = SETUP_WORK
    states: int = 0
    #: The distinct local states and histories; see `LevelMeter`.
    parts: int = 0
    is_reduced: bool = False
    walks: int = 0
    #: Whether every state was visited, and whether a signal ended the search.
    is_complete: bool = False
    is_interrupted: bool = False
    #: The property with the shortest counterexample, which may be NO_FAILURE, or "".
    violated: str = ""
    #: Otherwise, one whose goal seems unreachable after some run.
    suspected: str = ""
    #: Whether other voters would excuse that counterexample or run.
    depends_on_voters: bool = False
    #: Whether the search was repeated with `Trial.for_any_voters`, and this is its result.
    for_any_voters: bool = False
    undecided: tuple[Undecided, ...] = ()
    #: The names of the faults that the scope allows but that never occurred.
    missing: tuple[str, ...] = ()
    #: The handlers that have run, and whether any has flushed its writes.
    fired: tuple[str, ...] = ()
    has_synced: bool = False
    #: Whether some runs never become quiescent, so that an `@at_rest` property misses them.
    has_livelock: bool = False
    #: The handlers whose `limit` has cut some run of a complete search short.
    limits: tuple[str, ...] = ()
    #: Why the search was not allowed, or how the model has broken the rules without a run.
    refusal: str = ""
    error: str = ""


def violation_in(report: Report) -> Result | None:
    """The violation to report."""
    return next((each for each in report.decisive if each.verdict is Verdict.VIOLATED), None)


def result_of(report: Report) -> TrialResult:
    """Summarise a search."""
    exploration = report.exploration
    result = violation_in(report)
    undecided = [
        Undecided(declared_name(each.property), str(each.verdict), each.reason)
        for each in report.results
        if each.verdict in (Verdict.VACUOUS, Verdict.UNDETERMINED)
    ]
    counts = exploration.counts
    is_reduced = not {*report.reductions}.isdisjoint(REDUCTIONS)
    # The tally has neither the cost of many partitions, nor a level that was cut off.
    work = max(report.tally.work, _state_cost(report.plan) * counts.distinct // STATES_PER_UNIT)
    return TrialResult(
        work=SETUP_WORK + work * (REDUCTION_COST if is_reduced else 1),
        states=counts.distinct,
        parts=report.tally.parts,
        is_reduced=is_reduced,
        walks=counts.tallies.get(SHORT_WALKS, counts.walks),
        is_complete=exploration.complete,
        is_interrupted=exploration.interrupted,
        violated=declared_name(result.property) if result else "",
        undecided=tuple(undecided),
        missing=tuple(report.missing),
        fired=tuple(report.handlers[0]),
        has_synced=report.system.model_cache.has_synced(),
        has_livelock=bool(report.silent),
        limits=report.limits,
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
) -> tuple[TrialResult, Report | None]:
    """Run a trial, and turn the errors that are due to its scope into results."""
    try:
        report = search(space, trial, resources, tick)
    except (UsageError, UnsoundError) as error:
        return TrialResult(refusal=str(error)), None
    except ModelError as error:
        return TrialResult(error=str(error)), None
    result = result_of(report)
    evidence = violation_in(report)
    if evidence is None and trial.seeks_suspect:
        evidence = suspect_in(report)
    if evidence:
        result = result._replace(
            suspected=declared_name(evidence.property) if evidence.bounds else "",
            depends_on_voters=depends_on_voters(space, trial.scope, report, evidence),
        )
    return result, report


def as_tuples(value: Any) -> Any:
    """Restore the tuples of a trial or a result that has passed through JSON."""
    return tuple(map(as_tuples, value)) if isinstance(value, list) else value

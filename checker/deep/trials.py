"""One search of a deep check, and its result as plain data."""

from collections.abc import Callable, Sequence
from enum import StrEnum
from math import ceil
from typing import Any, NamedTuple

import attrs

from splitbrain.checks.check import check
from splitbrain.checks.plan import Plan
from splitbrain.checks.report import Report, Result
from splitbrain.deep.claim import FaultClaim
from splitbrain.deep.excuses import depends_on_voters, excusing
from splitbrain.deep.faults import total
from splitbrain.deep.retries import open_goals, second_plan, suspects_in, work_beyond_limits
from splitbrain.deep.space import Space, TrialScope
from splitbrain.errors import ModelError, UnsoundError, UsageError
from splitbrain.search.api import Limits, Search
from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.hunt.modes import EPISODES_ONLY
from splitbrain.search.hunt.statistics import SHORT_WALKS
from splitbrain.search.hunt.strategies.mix import RESTART_PERIOD, has_restarts
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import REDUCTIONS, Engine
from splitbrain.search.thresholds import DEEP_STATES_BEFORE_TABLE_ENGINE
from splitbrain.search.work import STATES_PER_UNIT
from splitbrain.spec.claims.majority import declared_name

#: The work of building a system and of confirming a search. It matches the time for a check of the
#: tutorial with two nodes.
SETUP_WORK = 4_000
#: A large cluster has so many partitions that each state costs more. With twice this many partitions, a
#: state counts twice.
CUTS_PER_STATE = 32
#: The time limit of a hunt in a check without a time limit. The hunt would otherwise get the default
#: time limit.
_NO_TIME_LIMIT_SECONDS = 1e9


class Resources(NamedTuple):
    """What the user's options allow a trial.

    A result depends only on `reductions`, unless the trial reaches a resource limit. `memory` is in
    bytes.
    """

    engine: Engine = "auto"
    reductions: frozenset[str] = frozenset(REDUCTIONS)
    memory: int | None = None
    seconds: float | None = None


class Trial(NamedTuple):
    """A search of some properties in a scope, with a budget of work."""

    scope: TrialScope
    properties: tuple[str, ...]
    work: int
    search: Search = "bfs"
    seed: int = 0
    #: Whether the search begins again with reductions if it proves large, as a plain check does.
    may_reduce: bool = False
    #: Whether walks report a violation only if the model claims the faults that its run has spent.
    applies_claim: bool = False
    #: Whether a goal that a bound leaves open gets a second search; see `retries.py`.
    seeks_suspect: bool = False
    #: Whether a run must fail whichever roles vote. The stages leave this to `VoterGuess`.
    for_any_voters: bool = False
    #: Whether a hunt takes only rounds of episodes. Otherwise the hunt takes only walks.
    takes_episodes: bool = False
    #: Whether the search seeks only confirmed violations, because a suspected violation is already
    #: known.
    skips_suspects: bool = False

    @classmethod
    def from_json(cls, fields: Sequence[Any]) -> Trial:
        """Restore a trial that has passed through JSON."""
        trial = cls(*_as_tuples(fields))
        return trial._replace(scope=TrialScope(*trial.scope))

    @property
    def is_lenient(self) -> bool:
        """Whether the search passes over some runs that an ordinary trial would report."""
        return self.for_any_voters or self.skips_suspects

    @property
    def takes_walks(self) -> bool:
        return self.search != "bfs"

    def plan(self, space: Space, resources: Resources) -> Plan:
        """The plan of this search, which has one thread."""
        plan = excusing(space, self.scope, self.properties, for_any_voters=self.for_any_voters)
        limits = Limits(seconds=resources.seconds, memory=resources.memory, work=self.work)
        if self.search == "hunt":
            seconds = _NO_TIME_LIMIT_SECONDS if limits.seconds is None else limits.seconds
            limits = attrs.evolve(limits, seconds=seconds, walks=self.walk_count)
            if self.applies_claim:
                claim = FaultClaim(space)
                # Otherwise the walks within the claim would have no unflushed writes.
                claim.has_synced = True
                plan = attrs.evolve(plan, is_claimed=claim.run_filter(self.scope))
            episodes = "only" if self.takes_episodes else "never"
            return plan.searched(search="hunt", seed=self.seed, limits=limits, episodes=episodes)
        # The work is tested between levels, and a single level may be huge.
        states = STATES_PER_UNIT * max(self.work // _state_cost(plan), 1)
        limits = attrs.evolve(limits, states=states)
        reductions = resources.reductions if self.may_reduce else frozenset[str]()
        return plan.searched(
            engine=resources.engine,
            limits=limits,
            reduce_when_large=reductions,
            reduces_within_work=True,
            confirms_depth=True,
            # The table has a row with restarts, and names the exempt properties of each other row.
            requires_each_fault=False,
            reference_states=DEEP_STATES_BEFORE_TABLE_ENGINE,
            seeks_suspects=not self.skips_suspects,
            episodes="never",
        )

    @property
    def walk_count(self) -> int:
        """The most walks, or rounds of episodes, that a hunt takes."""
        if self.takes_episodes:
            # In a small model the rounds end early, and so leave work unspent.
            return ceil(self.work / EPISODES_ONLY.round_work)
        # A hunt takes either the restarts of its period, or the whole walks of that period.
        return 1 if has_restarts(self.seed, 0) else RESTART_PERIOD - 1


def _state_cost(plan: Plan) -> int:
    """The factor by which the partitions of a large cluster raise the cost of each state."""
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


class TrialOutcome(StrEnum):
    """What a trial has found."""

    #: The search has no failing run. That shows something only if the result `is_complete`.
    NOTHING_FOUND = "nothing found"
    #: A run violates a property, or ends with an exception in the model.
    VIOLATED = "violated"
    #: A goal seems unreachable after some run, but a bound keeps the search from confirming that.
    SUSPECTED = "suspected"
    #: The model has broken a rule for models, and no run shows how.
    ERROR = "error"
    #: The checker does not allow this search.
    REFUSED = "refused"


class TrialResult(NamedTuple):
    """The result of a trial, as plain data that a worker can send."""

    outcome: TrialOutcome = TrialOutcome.NOTHING_FOUND
    #: After VIOLATED or SUSPECTED: the property of the run. An exception violates NO_FAILURE.
    property_name: str = ""
    #: After ERROR or REFUSED: the message.
    reason: str = ""
    #: Whether the search has visited every state. It may have a violation or a suspect even so.
    is_complete: bool = False
    #: Whether a signal has ended the search.
    is_interrupted: bool = False
    #: Whether more memory might have given another result.
    has_lacked_memory: bool = False
    work: int = SETUP_WORK
    states: int = 0
    walks: int = 0
    #: The number of distinct local states and histories; see `LevelMeter`.
    parts: int = 0
    #: If a breadth-first search was cut off: no run of up to this many steps violates these properties.
    covered_steps: int = 0
    covered: tuple[str, ...] = ()
    #: The value that repeats this result. It may differ from the value in the trial that a stage built.
    for_any_voters: bool = False
    #: Whether some choice of voters would excuse the run.
    depends_on_voters: bool = False
    undecided: tuple[Undecided, ...] = ()
    #: The names of the faults that the scope allows but that never occurred.
    missing: tuple[str, ...] = ()
    #: The budgets that the model's assumptions kept every run from spending; see `unspent_budgets`.
    unspent: tuple[str, ...] = ()
    #: The handlers that have run, and whether any handler has flushed its writes.
    fired: tuple[str, ...] = ()
    has_synced: bool = False
    #: The `undecided` properties that some run may violate; see `Result.is_doubtful`.
    doubtful: tuple[str, ...] = ()
    #: The handlers whose bound `limit=` has cut some run of a complete search short.
    limits: tuple[str, ...] = ()
    #: Whether the second search for such runs was cut off; see `retries.py`.
    has_untested_retries: bool = False

    @classmethod
    def from_json(cls, fields: Sequence[Any]) -> TrialResult:
        """Restore a result that has passed through JSON."""
        result = cls(*_as_tuples(fields))
        return result._replace(
            outcome=TrialOutcome(result.outcome),
            undecided=tuple(Undecided(*each) for each in result.undecided),
        )

    @property
    def has_run(self) -> bool:
        """Whether the trial has found a run that violates a property, or seems to."""
        return self.outcome in (TrialOutcome.VIOLATED, TrialOutcome.SUSPECTED)

    @property
    def has_failed(self) -> bool:
        """Whether the trial has a violation or an error, which `FindingLog.add_failure` records."""
        return self.outcome in (TrialOutcome.VIOLATED, TrialOutcome.ERROR)

    @property
    def has_exception(self) -> bool:
        """Whether the trial has found a run that ends with an exception in the model."""
        return self.outcome is TrialOutcome.VIOLATED and self.property_name == NO_FAILURE.name


def violation_in(report: Report) -> Result | None:
    """The violation to report."""
    return next((each for each in report.decisive if each.verdict is Verdict.VIOLATED), None)


def evidence_in(report: Report) -> Result | None:
    """The violation to report, or else a suspected violation."""
    return violation_in(report) or next(iter(suspects_in(report)), None)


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
    # Only a complete search verifies a symmetry, so a depth that rests on a symmetry is left out.
    depths = {
        declared_name(each.property): steps
        for each in report.results
        if (steps := report.tally.covered_steps.get(each.property.name))
    }
    # The tally has neither the cost of many partitions, nor a level that was cut off.
    work = max(report.tally.work, _state_cost(report.plan) * counts.distinct // STATES_PER_UNIT)
    return TrialResult(
        work=SETUP_WORK + work + work_beyond_limits(report),
        states=counts.distinct,
        parts=report.tally.parts,
        covered_steps=min(depths.values(), default=0),
        covered=tuple(depths),
        walks=counts.tallies.get(SHORT_WALKS, counts.walks),
        is_complete=exploration.complete,
        is_interrupted=exploration.interrupted,
        has_lacked_memory=report.tally.has_lacked_memory,
        outcome=TrialOutcome.VIOLATED if result else TrialOutcome.NOTHING_FOUND,
        property_name=declared_name(result.property) if result else "",
        undecided=tuple(undecided),
        missing=tuple(report.missing),
        unspent=counts.unspent,
        fired=tuple(report.handlers[0]),
        has_synced=report.system.model_cache.has_synced(),
        doubtful=tuple(declared_name(each.property) for each in report.results if each.is_doubtful),
        limits=report.limits,
    )


#: A result, with the report that has its run. The report is None if the search raised an error.
ResultAndReport = tuple[TrialResult, Report | None]


def _has_decided(report: Report) -> bool:
    """Whether each property has a verdict or a run."""
    return all(each.run or each.verdict is not Verdict.UNDETERMINED for each in report.results)


class TrialSearch(NamedTuple):
    """Runs the searches of one trial."""

    space: Space
    resources: Resources
    tick: Callable[[], None]

    def examine(self, trial: Trial, report: Report) -> ResultAndReport:
        """Finish a trial whose first search has given this report. Raises the errors of `check`."""
        result = result_of(report)
        if violation := violation_in(report):
            return self._with_evidence(trial, result, report, violation), report
        if trial.seeks_suspect and (suspects := suspects_in(report)):
            first = self._with_evidence(trial, result, report, suspects[0])
            # More walks are not worth their time for a run that prevents no pass.
            if first.depends_on_voters or suspects[0].property.kind == "at_rest":
                return first, report
        names = open_goals(report) if trial.seeks_suspect else []
        if not names:
            return result, report
        plan = trial.plan(self.space, self.resources)
        second = self.check(second_plan(plan, report, names))
        result = result._replace(
            work=result.work + result_of(second).work,
            is_interrupted=second.exploration.interrupted,
            has_lacked_memory=result.has_lacked_memory or second.tally.has_lacked_memory,
            has_untested_retries=not _has_decided(second),
        )
        evidence = evidence_in(second)
        if evidence is None:
            return result, report
        if evidence.property is NO_FAILURE:
            result = result._replace(outcome=TrialOutcome.VIOLATED, property_name=NO_FAILURE.name)
            return result, second
        undecided = Undecided(declared_name(evidence.property), "undetermined", evidence.reason)
        others = [each for each in result.undecided if each.name != undecided.name]
        result = result._replace(undecided=(undecided, *others))
        return self._with_evidence(trial, result, second, evidence), second

    def check(self, plan: Plan) -> Report:
        """Run one search."""
        return check(plan, lambda counts: self.tick())

    def _with_evidence(
        self, trial: Trial, result: TrialResult, report: Report, evidence: Result
    ) -> TrialResult:
        """Add to a result whether its run depends on the voters.

        A run without a violation is a suspect.
        """
        if result.outcome is not TrialOutcome.VIOLATED:
            name = declared_name(evidence.property)
            result = result._replace(outcome=TrialOutcome.SUSPECTED, property_name=name)
        depends = depends_on_voters(self.space, trial.scope, report, evidence)
        return result._replace(depends_on_voters=depends)


def run_trial(
    space: Space, trial: Trial, resources: Resources, tick: Callable[[], None]
) -> ResultAndReport:
    """Run a trial, and turn the errors that are due to its scope into results.

    Args:
        tick: A function that the searches call now and then.
    """
    search = TrialSearch(space, resources, tick)
    try:
        return search.examine(trial, search.check(trial.plan(space, resources)))
    except (UsageError, UnsoundError) as error:
        return TrialResult(TrialOutcome.REFUSED, reason=str(error)), None
    except ModelError as error:
        return TrialResult(TrialOutcome.ERROR, reason=str(error)), None


def _as_tuples(value: Any) -> Any:
    """Turn the lists that JSON has made of tuples into tuples again."""
    return tuple(map(_as_tuples, value)) if isinstance(value, list) else value

"""The results of a check."""

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence

import attrs

from splitbrain.checks.execution.tally import Tally
from splitbrain.checks.kinds import BreadthFirst, SearchKind
from splitbrain.checks.plan import Plan
from splitbrain.checks.planner import PlannedSearch, kind_of
from splitbrain.checks.vacuity import is_idle
from splitbrain.errors import INTERRUPTED, ModelError
from splitbrain.loading.scope import faults, without_effect
from splitbrain.search.api import Exploration
from splitbrain.search.lasso import Lasso
from splitbrain.search.livelock import COMING_TO_REST, Livelock
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import EPOCH_SHIFT, REDUCTIONS, Engine
from splitbrain.search.runs import Run
from splitbrain.semantics.calls.merged_views import Declaration
from splitbrain.semantics.event_names import family_of
from splitbrain.semantics.outages import MESSAGE_LOST
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property

EXIT = {Verdict.HOLDS: 0, Verdict.VACUOUS: 21, Verdict.UNDETERMINED: 20, Verdict.VIOLATED: 12}
#: The exit code if only recoverable or liveness properties are violated.
STUCK = 13
#: The exit code if a hunt saw only violations that did not repeat.
UNREPEATED = 14
_NAMES = (*REDUCTIONS, EPOCH_SHIFT)


@attrs.frozen
class Result:
    """The verdict on one property."""

    property: Property
    verdict: Verdict
    reason: str
    #: The counterexample, or the witness of a reachability property.
    run: Run | None
    #: The length of the trace as first found, unless it is a shortest one.
    found: int | None = None
    #: For a recoverability violation, where the unrecoverable states and their cycle begin.
    lasso: Lasso | None = None
    #: For a suspected recoverability violation, the handlers whose limits end the trace.
    bounds: tuple[str, ...] = ()
    #: The one that has the run, if the check has searched several.
    system: System | None = None
    #: Whether it is undetermined because of a run that may violate it, and that `run` does not show.
    is_doubtful: bool = False
    #: False if its search has shown that no second copy of a message has an effect.
    has_second_copies: bool = True
    #: The parts of the property that see a crash's reset; None if its search has not examined that.
    reset_readers: tuple[Declaration, ...] | None = None


@attrs.frozen
class SearchSummary:
    """One search of a check. A check with `--reduce` may need several.

    rests_on_catalogue: whether its symmetry was verified by a catalogue row, and not again.
    """

    properties: tuple[str, ...]
    reductions: tuple[str, ...]
    distinct: int
    complete: bool
    passes: int
    rests_on_catalogue: bool

    @classmethod
    def of(
        cls, search: PlannedSearch, exploration: Exploration, passes: int, trusted: bool
    ) -> SearchSummary:
        """Summarise a search that has run."""
        return cls(
            tuple(prop.name for prop in search.properties),
            tuple(name for name in _NAMES if name in search.reductions),
            exploration.counts.distinct,
            exploration.complete,
            passes,
            trusted,
        )


@attrs.frozen
class Seconds:
    """The time of a check by phase."""

    compiling: float = 0.0
    searching: float = 0.0
    #: Confirming determinism and symmetry.
    checking: float = 0.0

    def __add__(self, other: Seconds) -> Seconds:
        return Seconds(
            self.compiling + other.compiling,
            self.searching + other.searching,
            self.checking + other.checking,
        )

    @property
    def total(self) -> float:
        return self.compiling + self.searching + self.checking


@attrs.frozen
class Report:
    """The results of a check. `verdict` is the worst of them."""

    plan: Plan
    system: System
    exploration: Exploration
    results: tuple[Result, ...]
    #: The engine that finished the search, and its number of threads.
    engine: Engine
    workers: int = 1
    seconds: Seconds = Seconds()
    #: The fraction of the model's calls that the symmetry check covered.
    symmetry_checked: float = 1.0
    #: For a complete search, the handlers whose `limit` cut some run short.
    limits: tuple[str, ...] = ()
    searches: tuple[SearchSummary, ...] = ()
    #: The wanted reductions that were not applied, each with the reason.
    dropped: Mapping[str, str] = attrs.field(factory=dict)
    #: Remarks on the confirmation of the check, and on behaviour that it left unexplored.
    notes: tuple[str, ...] = ()
    kind: SearchKind = attrs.field(factory=BreadthFirst)
    #: If reductions were added automatically, the states of the plain search before that.
    reduced_after: int | None = None
    #: Whether only the continuations of a run were searched. `plan` and `system` are those of
    #: the whole model, in which the counterexamples begin.
    continues_a_run: bool = False
    tally: Tally = attrs.field(factory=Tally, eq=False)
    #: The signal or the lack of a resource that has ended a search which tests a result of this one.
    test_stopped: StopReason | None = None

    @property
    def stopped(self) -> StopReason | None:
        """Why some search of the check is incomplete; None if all are complete."""
        return self.exploration.stopped or self.test_stopped

    @property
    def proven(self) -> set[Property]:
        """The properties for which its searches have the evidence of a pass.

        A goal of `@reachable` needs a run. Any other needs a complete, confirmed search as its last.
        """
        is_complete = {name: each.complete for each in self.searches for name in each.properties}
        holding = (each for each in self.results if each.verdict is Verdict.HOLDS)
        return {
            each.property
            for each in holding
            if (
                each.run
                if each.property.kind == "reachable"
                else is_complete.get(each.property.name)
            )
        }

    def withdrawn(
        self, properties: Collection[Property], reason: str, *, is_doubtful: bool = False
    ) -> Report:
        """The report in which these properties are undetermined."""
        results = (
            Result(each.property, Verdict.UNDETERMINED, reason, None, is_doubtful=is_doubtful)
            if each.property in properties
            else each
            for each in self.results
        )
        return attrs.evolve(self, results=tuple(results))

    def only_violations(self) -> Report:
        """This report of one search, as if it had checked only the violated properties."""
        results = tuple(result for result in self.results if result.verdict is Verdict.VIOLATED)
        names = tuple(result.property.name for result in results)
        return attrs.evolve(
            self,
            exploration=attrs.evolve(self.exploration, stopped=StopReason("decided")),
            results=results,
            searches=(attrs.evolve(self.searches[0], properties=names),),
        )

    @property
    def reductions(self) -> list[str]:
        """The reductions that some search has applied."""
        return [name for name in _NAMES if any(name in s.reductions for s in self.searches)]

    @property
    def verdict(self) -> Verdict:
        """The worst verdict of any property; without properties, whether the search was complete."""
        if not self.results and self.is_idle:
            return Verdict.VACUOUS
        if not self.results:
            return Verdict.HOLDS if self.exploration.complete else Verdict.UNDETERMINED
        order = list(Verdict)
        return max((r.verdict for r in self.results), key=order.index)

    @property
    def is_idle(self) -> bool:
        """Whether the check shows nothing, because no handler has taken a step."""
        return is_idle(self.plan, self.system, self.exploration)

    @property
    def handlers(self) -> tuple[list[str], list[str]]:
        """The model's handlers, by the names of their actions: those that fired, and the rest.

        The rest omits a handler that the user has not written, unless the scope allows its fault.
        """
        names = self.system.event_names.of_handlers
        coverage = self.exploration.counts.coverage
        excluded = {*self.system.subject.supplied_faults} - {*allowed_faults(self.system)}
        expected = dict.fromkeys(name for h, name in names.items() if h.kind not in excluded)
        fired = [name for name in dict.fromkeys(names.values()) if coverage[name]]
        return fired, [name for name in expected if not coverage[name]]

    @property
    def missing(self) -> list[str]:
        """The handlers and faults that the scope allows but that never occurred."""
        coverage = self.exploration.counts.coverage
        idle_faults = [name for name in allowed_faults(self.system) if not coverage[name]]
        return self.silent_handlers() + idle_faults

    def silent_handlers(self, fired_elsewhere: Iterable[str] = ()) -> list[str]:
        """The handlers that never fired, neither here nor in other searches of the model."""
        fired, silent = self.handlers
        # An event with an argument, such as `transfer(n1)`, need not occur with every value.
        families = {family_of(name) for name in (*fired, *fired_elsewhere)}
        return [name for name in silent if family_of(name) not in families]

    @property
    def idle_budgets(self) -> dict[str, str]:
        """The default fault budgets of the model that have no effect, each with the reason."""
        environment = self.system.environment
        idle = without_effect(environment, self.system.model_cache.table)
        return {name: why for name, why in idle.items() if hasattr(environment.budget, name)}

    @property
    def decisive(self) -> list[Result]:
        """The results whose traces are shown: the worst first in real code, and else the shortest.

        These are the violations, or the witnesses if only reachability properties were checked.
        """
        found = [r for r in self.results if r.verdict is Verdict.VIOLATED]
        if all(r.property.kind == "reachable" for r in self.results):
            found = [r for r in self.results if r.run is not None]
        names = (name for group in self.exploration.hunt.groups for name in group)
        ranks = {name: rank for rank, name in enumerate(names)}
        return sorted(found, key=lambda r: (ranks.get(r.property.name, 0), len(r.run or ())))

    @property
    def shown(self) -> list[Result]:
        """The results whose traces are shown: the decisive ones, or else the suspected violations."""
        return self.decisive or [result for result in self.results if result.bounds]

    @property
    def endless(self) -> Result | None:
        """A trace that never becomes quiescent, if there is a livelock. It is not a verdict."""
        found = self.exploration.livelock
        if not isinstance(found, Livelock):
            return None
        run = found.lasso.run
        return Result(COMING_TO_REST, Verdict.VIOLATED, "", run, lasso=found.lasso)

    @property
    def exit_code(self) -> int:
        """The exit code for this report."""
        if self.exploration.failure is not None:
            return ModelError.exit_code
        if self.exploration.interrupted:
            return INTERRUPTED
        failed = [r.property for r in self.results if r.verdict is Verdict.VIOLATED]
        if not failed and self.exploration.hunt.unrepeated:
            return UNREPEATED
        violated = {prop.is_progress or prop.kind == "recovery" for prop in failed}
        return STUCK if violated == {True} else EXIT[self.verdict]


def merged(
    plan: Plan,
    reports: Sequence[Report],
    dropped: Mapping[str, str],
    undecidable: Mapping[str, str],
) -> Report:
    """The report on a plan whose properties these searches have divided. Their counts are added.

    Args:
        dropped: Why each reduction is not applied.
        undecidable: Why each property cannot be decided.
    """
    last = reports[-1]
    stopped = _merged_stop_reason(plan, reports)
    # A livelock is a run of the system whose search has found it.
    resting = next((report for report in reports if report.exploration.livelock), last)
    strategy = last.plan.request.search if len(reports) == 1 else plan.request.search
    return attrs.evolve(
        last,
        plan=plan.searched(search=strategy, symmetry=any(r.plan.request.symmetry for r in reports)),
        system=resting.system,
        exploration=_merged_exploration([report.exploration for report in reports], stopped),
        results=_merged_results(plan, reports, stopped, undecidable),
        symmetry_checked=min(report.symmetry_checked for report in reports),
        limits=() if stopped else tuple(dict.fromkeys(name for r in reports for name in r.limits)),
        searches=tuple(search for report in reports for search in report.searches),
        dropped=dropped,
        kind=last.kind if len(reports) == 1 else kind_of(plan),
    )


def _merged_stop_reason(plan: Plan, reports: Sequence[Report]) -> StopReason | None:
    """Why the check as a whole is incomplete; None if it is complete."""
    reasons = [report.exploration.stopped for report in reports if report.exploration.stopped]
    searched = {result.property for report in reports for result in report.results}
    if not searched.issuperset(plan.properties):
        # A violation cancels the later searches, even if its own search was complete.
        is_violated = reports[-1].verdict is Verdict.VIOLATED
        reasons.append(StopReason("violated") if is_violated else reasons[-1])
    for reason in reversed(reasons):
        if reason.kind != "decided":
            return reason
    # A search of reachable properties alone ends once they are decided. That leaves the check
    # complete if another search has visited all states.
    return reasons[0] if len(reasons) == len(reports) else None


def _merged_exploration(
    explorations: Sequence[Exploration], stopped: StopReason | None
) -> Exploration:
    """The last exploration, with the counts, the time and the walks of all."""
    last = explorations[-1]
    every = [each.counts for each in explorations]
    coverage = Counter[str]()
    for counts in every:
        # Unlike `+`, this keeps a count of zero.
        coverage.update(counts.coverage)
    return attrs.evolve(
        last,
        counts=attrs.evolve(
            last.counts,
            distinct=sum(counts.distinct for counts in every),
            transitions=sum(counts.transitions for counts in every),
            depth=max(counts.depth for counts in every),
            coverage=dict(coverage),
        ),
        stopped=stopped,
        seconds=sum(each.seconds for each in explorations),
        stored=last.stored if len(explorations) == 1 else None,
        livelock=next(filter(None, (each.livelock for each in explorations)), None),
        walked={name: length for each in explorations for name, length in each.walked.items()},
    )


def _merged_results(
    plan: Plan,
    reports: Sequence[Report],
    stopped: StopReason | None,
    undecidable: Mapping[str, str],
) -> tuple[Result, ...]:
    """The latest result of each property: first those of the plan, in its order, then any others."""
    results: dict[Property, Result] = {}
    for report in reports:
        for result in report.results:
            if len(reports) > 1:
                # The merged report has one system, but a run belongs to that of its own search.
                result = attrs.evolve(result, system=result.system or report.system)
            results[result.property] = result
    planned = []
    for prop in plan.properties:
        # A property that no search has checked must prevent a pass.
        unsearched = Result(prop, Verdict.UNDETERMINED, str(stopped), None)
        result = results.pop(prop, unsearched)
        if prop.name in undecidable and result.verdict is not Verdict.VIOLATED:
            result = attrs.evolve(result, reason=undecidable[prop.name])
        planned.append(result)
    return (*planned, *results.values())


def allowed_faults(system: System) -> tuple[str, ...]:
    """The faults that a system allows, by the names of their actions."""
    budgeted = faults(system.environment, system.model_cache.table, system.spends_drops)
    return (*budgeted, MESSAGE_LOST) if system.outages.lose_messages else budgeted

"""Searches the restarts that one step of a sequence causes, in the cluster as it then is.

The earlier remedies and the step's own are applied as `--set` would apply them. A server returns
empty if the step moves its data, or replaces it while its data does not persist.

An empty voter can harm even an ideal cluster, which has every remedy and candidate fix. A later
change is therefore a cause only if, without it, the ideal cluster suffers a further harm, or suffers
one in fewer steps.
"""

from collections.abc import Callable, Collection, Iterator, Sequence
from math import inf
from typing import Any, NamedTuple

from attrs import evolve, frozen

from splitbrain.configuration.procedures import Procedure
from splitbrain.configuration.rules.assumptions import APART, NO_REJOIN, denial_of
from splitbrain.configuration.scenarios import ROLLING_RESTART, Question, Search
from splitbrain.configuration.system import Values
from splitbrain.errors import UsageError
from splitbrain.failures.changes import Advice, AdvisedChange
from splitbrain.failures.evaluation import Evaluator, Policy
from splitbrain.failures.hazards import Danger
from splitbrain.failures.jobs import Job
from splitbrain.failures.preparation import Check, changed_checks
from splitbrain.failures.searcher import Searcher
from splitbrain.failures.table import FailureTable
from splitbrain.search.monitor import Verdict

#: A remedy reaches the servers in turn. The single restart adds the elections that race with it.
_ROWS = (ROLLING_RESTART, "restart")
HARMS: dict[Question, str] = {"split-brain": "split the cluster", "data-loss": "lose data"}
_INEXPRESSIBLE = "the model cannot express its restarts"

Changes = Collection[AdvisedChange]


@frozen
class StepResult:
    """What the restarts of a step can do."""

    #: The later changes that would make them safer.
    causes: frozenset[AdvisedChange] = frozenset()
    #: Why the step cannot be advised in this place, as a clause; "" if it can.
    obstacle: str = ""


_UNFINISHED = StepResult(obstacle="a search of its restarts did not end")
#: Takes the advice, the changes of a step, and the earlier changes.
StepCheck = Callable[[Advice, Changes, Changes], StepResult]


class _Harm(NamedTuple):
    row: str
    question: Question
    property_name: str


#: Each with the number of steps in its shortest run.
_Harms = dict[_Harm, int]


class _UnfinishedError(Exception):
    """A limit has ended a search."""


@frozen
class StepSearch:
    """The `StepCheck` of a cluster's failure tables."""

    tables: Sequence[FailureTable]
    searcher: Searcher

    def __call__(self, advice: Advice, own: Changes, earlier: Changes) -> StepResult:
        """Search a step in every table."""
        is_emptied = _returns_empty(advice, own, earlier)
        if len(own) > 1:
            own = [change for change in own if change.acts_at_start]
        applied = {*own, *earlier}
        doubts = [
            rule
            for table in self.tables
            for rule in _doubts(table, advice, applied, is_emptied=is_emptied)
        ]
        if doubts:
            causes = frozenset(advice.changes[rule] for rule in doubts if rule in advice.changes)
            return StepResult(causes, f"{_INEXPRESSIBLE} while {doubts[0]} is unresolved")
        if any(map(_is_unfinished, self.tables)):
            return _UNFINISHED
        try:
            results = [self._in(t, advice, applied, is_emptied=is_emptied) for t in self.tables]
        except _UnfinishedError:
            return _UNFINISHED
        return StepResult(
            frozenset(cause for result in results for cause in result.causes),
            next((result.obstacle for result in results if result.obstacle), ""),
        )

    def _in(
        self, table: FailureTable, advice: Advice, applied: Changes, *, is_emptied: bool
    ) -> StepResult:
        remedies = _Remedies(table, advice)

        def harms_with(values: Values) -> _Harms | None:
            return self._harms(table.check, values, is_emptied=is_emptied)

        now = harms_with(remedies.values(applied))
        if now == {}:
            return StepResult()
        ideal = harms_with(remedies.ideal())
        if ideal is None:
            return StepResult(obstacle=_INEXPRESSIBLE)
        causes = set()
        for change in (change for change in advice.changes.values() if change not in applied):
            without = harms_with(remedies.ideal(without=change))
            if without is None or any(n < ideal.get(harm, inf) for harm, n in without.items()):
                causes.add(change)
        if now is None:
            return StepResult(frozenset(causes), _INEXPRESSIBLE)
        # Taking the data along avoids an empty restart. The ideal cluster's harms are known limits.
        further = [] if is_emptied else sorted(now.keys() - ideal.keys())
        obstacle = f"its restarts can {HARMS[further[0].question]}" if further else ""
        return StepResult(frozenset(causes), obstacle)

    def _harms(self, check: Check, values: Values, *, is_emptied: bool) -> _Harms | None:
        """Return what the restarts violate with these values; None if the model cannot tell."""
        changes = dict(values)
        if "gate" in check.rules.facts:
            changes["gate"] = "rejoined"
        if is_emptied:
            changes |= check.rules.emptied or {}
        checks = changed_checks(check, changes)
        clusters = [changed for changed in checks if not changed.spec.single]
        if is_emptied and checks and not clusters:
            # A single voter is not searched. Beside other servers, it may found a new cluster.
            return None if len(check.target.cluster.servers) > 1 else {}
        if not checks or (is_emptied and check.rules.emptied is None):
            return None
        try:
            jobs = [list(self._jobs(c, case)) for c in clusters for case in c.cases()]
        except UsageError:
            return None
        if not all(jobs):
            return None
        return self._violations([pair for of_case in jobs for pair in of_case])

    def _jobs(self, check: Check, values: Values) -> Iterator[tuple[Job, Search]]:
        evaluator = Evaluator(check, self.searcher, Policy())
        for entry in check.rules.scenarios(values):
            if isinstance(entry, Search) and entry.scenario in _ROWS:
                asked = {q: names for q, names in entry.properties.items() if q in HARMS}
                if asked and not (entry.real_size or entry.advisory):
                    search = evolve(entry, properties=asked)
                    yield evaluator.job(values, search), search

    def _violations(self, searches: Sequence[tuple[Job, Search]]) -> _Harms | None:
        results = self.searcher.run(job for job, _ in searches)
        if not all(result.final for result in results.values()):
            raise _UnfinishedError
        harms: _Harms = {}
        for job, search in searches:
            for harm in _possible_harms(search):
                result = results[job].properties[harm.property_name]
                if result.trace:
                    steps = len(result.trace.steps)
                    harms[harm] = min(steps, harms.get(harm, steps))
                elif result.verdict is not Verdict.HOLDS or results[job].absent:
                    return None
        return harms


@frozen
class _Remedies:
    """The parameters and facts that the advised changes give to the cluster of one table."""

    table: FailureTable
    advice: Advice

    def values(self, applied: Changes) -> dict[str, Any]:
        """Return them for some of the changes."""
        # If several findings share a procedure, any of them may be the one that changes a parameter.
        pending = self._names([c for c in self.advice.changes.values() if c not in applied])
        names = self._names(applied) - pending
        return {name: value for name, value in self.ideal().items() if name in names}

    def ideal(self, without: AdvisedChange | None = None) -> dict[str, Any]:
        """Return them for every candidate fix, and for all changes or all but one."""
        check = self.table.check
        values: dict[str, Any] = {}
        for case in () if check.spec.single else check.cases():
            for fix in check.rules.fixes(check.spec, case):
                # The smallest fix comes first.
                values = {**fix.changes, **values}
        for procedure in self._procedures(self.advice.changes.values()):
            values |= procedure.sets
        if self.table.fix:
            values |= self.table.fix.changes
        omitted = self._names([without] if without else [])
        return {name: value for name, value in values.items() if name not in omitted}

    def _procedures(self, changes: Changes) -> Iterator[Procedure]:
        model = self.table.check.spec.model
        for change in changes:
            if model in change.models:
                yield from (p for p in change.procedures if p.has_model(model))

    def _names(self, changes: Changes) -> set[str]:
        return {name for p in self._procedures(changes) for name in (*p.parameters, *p.sets)}


def _is_unfinished(table: FailureTable) -> bool:
    """Whether a limit may have hidden a finding that makes a restart harmful."""
    parts = (part for case in table.cases for part in case.parts)
    results = (p.result for p in parts if p.scenario in ("startup", *_ROWS) and p.question in HARMS)
    return any(result and result.verdict is Verdict.UNDETERMINED for result in results)


def _returns_empty(advice: Advice, own: Changes, earlier: Changes) -> bool:
    if any(change.moves_data for change in own):
        return True
    later = (change for change in advice.changes.values() if change not in earlier)
    is_unsaved = any(Danger.LOST_DISK in change.resolves for change in later)
    return is_unsaved and any(Danger.LOST_DISK in change.risks for change in own)


def _doubts(
    table: FailureTable, advice: Advice, applied: Changes, *, is_emptied: bool
) -> Iterator[str]:
    """Yield the rules of the unresolved findings that contradict an assumption of the search."""
    health = table.check.spec.health
    damage = {diagnostic.rule for diagnostic in (*health.doubts, *health.losses)}
    for finding in filter(advice.is_open, table.findings):
        rule = finding.diagnostic.rule
        if advice.changes.get(rule) in applied:
            continue
        denial = denial_of(finding.diagnostic)
        is_denied = any(denial.covers(row, question) for row in _ROWS for question in HARMS)
        # Each restarted server must rejoin, and an empty one must copy its data from the others.
        stays_out = denial == NO_REJOIN or (is_emptied and denial == APART)
        if is_denied or rule in damage or stays_out:
            yield rule


def _possible_harms(search: Search) -> Iterator[_Harm]:
    for question, names in search.properties.items():
        yield from (_Harm(search.scenario, question, name) for name in names)

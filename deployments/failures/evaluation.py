"""Fills the failure table of one set of parameters by searching."""

from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from attrs import evolve, frozen

from splitbrain.configuration.diagnostics import Diagnostic, Severity
from splitbrain.configuration.scenarios import (
    DEEP_ROWS,
    DEFAULT_ROWS,
    OPTIONAL_SCENARIOS,
    QUESTIONS,
    STABLE_LEADER,
    TWO_DOWN,
    NotSearched,
    Question,
    Search,
    Violation,
)
from splitbrain.failures.cells import NO_PLACEMENT, Cell, worst_cell
from splitbrain.failures.fault_notes import fault_notes
from splitbrain.failures.jobs import Job, JobResult, PropertyResult, scenario_plan
from splitbrain.failures.preparation import Check
from splitbrain.failures.real_size import WALKS, PropertyAnswer, combine, hunt_of
from splitbrain.failures.searcher import Searcher
from splitbrain.search.monitor import Verdict
from splitbrain.traces.naming import rename_text
from splitbrain.traces.trace import Trace


@frozen
class Policy:
    """The user's choices: `--deep`, and the columns of `--require`."""

    deep: bool = False
    require: Collection[str] = ()

    @property
    def scenarios(self) -> tuple[str, ...]:
        """The rows of the table."""
        return DEEP_ROWS if self.deep else DEFAULT_ROWS


@frozen
class Evaluation:
    """The cells for one set of parameters. `parts` has a cell for each property of each search, and
    for each warning of an advisory one."""

    values: Mapping[str, Any]
    cells: tuple[Cell, ...]
    parts: tuple[Cell, ...]
    notes: tuple[str, ...]
    results: tuple[JobResult, ...]


@frozen
class Evaluator:
    """Evaluates the scenarios of one check."""

    check: Check
    searcher: Searcher
    policy: Policy

    def evaluate(self, values: Mapping[str, Any], only: Sequence[str] = ()) -> Evaluation:
        """Fill all rows, or `only` these."""
        rows = only or self.policy.scenarios
        entries = [entry for entry in self.check.rules.scenarios(values) if entry.scenario in rows]
        searches = [entry for entry in entries if isinstance(entry, Search)]
        advisory = self._answers(values, [s for s in searches if s.advisory and not only])
        searches = [search for search in searches if not search.advisory]
        answers = self._answers(values, [search for search in searches if not search.real_size])
        real = [search for search in searches if search.real_size and self.policy.deep]
        answers, remarks = self._with_real_size(values, answers, real)
        parts = self._graded([answer.part for answer in answers], values)
        parts += _unsearched_parts(entries)
        notes = _notes(answers, remarks)
        results = {answer.job: answer.results for answer in answers}
        cells = tuple(_cells(parts, rows))
        parts += self._warnings([answer.part for answer in advisory], values)
        return Evaluation(values, cells, tuple(parts), notes, (*results.values(),))

    def first_error(self, values: Mapping[str, Any], search: Search) -> Cell | None:
        """Return a violation of one search that makes its cell an error."""
        if search.advisory:
            return None
        for answer in self._answers(values, [search]):
            # One at a time, because each may need further searches of the reference.
            (part,) = self._graded([answer.part], values)
            if part.severity == "error":
                return part
        return None

    def reference_jobs(self, values: Mapping[str, Any], search: Search) -> list[Job]:
        """Return the searches of the reference that are needed to grade the result of one search."""
        parts = [answer.part for answer in self._answers(values, [search])]
        return [job for _, job in self._counterparts(parts)]

    def _with_real_size(
        self, values: Mapping[str, Any], reduced: list[PropertyAnswer], searches: Sequence[Search]
    ) -> tuple[list[PropertyAnswer], list[str]]:
        """Add the searches and hunts at the real size. Returns the answers that count, and notes."""
        # The hunts come first, because a search that does not finish leaves no time for them.
        hunts = (hunt_of(search, self.job(values, search), reduced) for search in searches)
        hunted = self._answers(values, [hunt for hunt in hunts if hunt.properties], optional=True)
        real = self._answers(values, [s for s in searches if not s.hunt_only], optional=True)
        return combine(reduced, real, hunted, searches)

    def _warnings(self, parts: list[Cell], values: Mapping[str, Any]) -> Iterator[Cell]:
        """Yield the violations of advisory searches that the reference does not share."""
        for part in evolve(self, policy=Policy())._graded(parts, values):
            if part.finding and part.severity != "known limit":
                finding = evolve(part.finding, severity="warning")
                yield evolve(part, severity="warning", finding=finding, advisory=True)

    def _answers(
        self, values: Mapping[str, Any], searches: Sequence[Search], optional: bool = False
    ) -> list[PropertyAnswer]:
        jobs = [self.job(values, search) for search in searches]
        results = self.searcher.run(jobs, optional)
        return [
            PropertyAnswer(part, search, job, results[job])
            for search, job in zip(searches, jobs, strict=True)
            for part in _parts(search, job, results[job])
        ]

    def job(self, values: Mapping[str, Any], search: Search) -> Job:
        """Return the job that runs a search."""
        check = self.check
        model = check.target.model(search.model) if search.model else check.model
        parameters = (
            search.parameters if search.model else check.parameters({**values, **search.parameters})
        )
        names = tuple(name for names in search.properties.values() for name in names)
        plan = scenario_plan(model, parameters, search.faults, names)
        if search.hunt_only:
            return evolve(Job.of(model, plan), walks=WALKS)
        return Job.of(model, plan, search.symmetry, search.reduce)

    def _graded(self, parts: list[Cell], values: Mapping[str, Any]) -> list[Cell]:
        """Give each violation its severity and explanation."""
        reference = self._reference_results(parts)
        graded = []
        for part in parts:
            if part.result and part.result.trace:
                part = self._graded_violation(part, reference[_reference_key(part)], values)
            graded.append(part)
        return graded

    def _graded_violation(
        self, part: Cell, reference: Sequence[PropertyResult], values: Mapping[str, Any]
    ) -> Cell:
        """reference: the results of the reference deployment for its scenario and property."""
        assert part.result and part.result.trace
        shared = any(result.verdict is Verdict.VIOLATED for result in reference)
        unfinished = [result for result in reference if result.verdict is Verdict.UNDETERMINED]
        if unfinished and not shared and part.question not in self.policy.require:
            reason = (
                f"{part.property_name} is violated, which may be a known limit: the search of the"
                f" reference deployment did not finish ({unfinished[0].reason})"
            )
            result = PropertyResult(Verdict.UNDETERMINED, reason, part.result.kind)
            return evolve(part, verdict="undetermined", reason=reason, result=result)
        severity = self._severity(part, shared, values)
        finding = explain(self.check, values, part.result.trace, part.scenario, part.question)
        return evolve(part, severity=severity, finding=evolve(finding, severity=severity))

    def _counterparts(self, parts: list[Cell]) -> list[tuple[str, Job]]:
        """Return the reference's searches for the violations among these, each with its scenario."""
        wanted = {_reference_key(part) for part in parts if part.verdict == "violated"}
        if not wanted:
            return []
        rules = self.check.rules
        values = self.check.complete(rules.reference)
        return [
            (search.scenario, self.job(values, search))
            for search in rules.scenarios(values)
            if isinstance(search, Search)
            and not search.real_size
            and any((search.scenario, n) in wanted for ns in search.properties.values() for n in ns)
        ]

    def _reference_results(
        self, parts: list[Cell]
    ) -> defaultdict[tuple[str, str | None], list[PropertyResult]]:
        """Return the reference's results for the violations among these, by `_reference_key`."""
        jobs = self._counterparts(parts)
        results = self.searcher.run(job for _, job in jobs)
        by_key = defaultdict[tuple[str, str | None], list[PropertyResult]](list)
        for scenario, job in jobs:
            for name, result in results[job].properties.items():
                by_key[scenario, name].append(result)
        return by_key

    def _severity(self, cell: Cell, shared: bool, values: Mapping[str, Any]) -> Severity:
        if cell.question in self.policy.require:
            return "error"
        if shared:
            return "known limit"
        stops_safely = cell.question == "availability" and cell.scenario != "startup"
        required = self.check.rules.failover_required
        required = required(values) if callable(required) else required
        # No reference survives the loss of two voters, and a partition may stop writes on purpose.
        required = required and cell.scenario != TWO_DOWN and "partition" not in cell.scenario
        return "warning" if stops_safely and not required else "error"


def _reference_key(cell: Cell) -> tuple[str, str | None]:
    """The reference has three nodes on three hosts, so its counterpart is the loss of one node."""
    several = cell.scenario in ("host-down", TWO_DOWN)
    return "node-down" if several else cell.scenario, cell.property_name


def _parts(search: Search, job: Job, results: JobResult) -> Iterator[Cell]:
    for question, names in search.properties.items():
        for name in names:
            result = results.properties[name]
            verdict = str(result.verdict)
            reason = ""
            if result.verdict is Verdict.HOLDS and results.absent:
                verdict = "undetermined"
                reason = f"never occurred in the search: {', '.join(results.absent)}"
            elif result.verdict in (Verdict.VACUOUS, Verdict.UNDETERMINED):
                verdict = "undetermined"
                reason = f"{name}: {result.reason}"
            # The walks of a hunt depend on all its properties.
            others = [other for other in job.properties if job.walks and other != name]
            rerun = evolve(job, properties=(name, *others))
            yield Cell(search.scenario, question, verdict, None, rerun, reason, result)


def _cells(parts: Sequence[Cell], rows: Sequence[str]) -> Iterator[Cell]:
    by_position = defaultdict(list)
    for part in parts:
        by_position[part.scenario, part.question].append(part)
    for scenario in rows:
        for question in QUESTIONS:
            yield _cell(by_position[scenario, question], scenario, question)


def _cell(parts: Sequence[Cell], scenario: str, question: Question) -> Cell:
    if not parts and scenario == "host-down":
        return Cell(scenario, question, "not applicable", reason=NO_PLACEMENT)
    if not parts:
        verdict = "not applicable" if scenario in OPTIONAL_SCENARIOS else "undetermined"
        return Cell(scenario, question, verdict, reason="the system defines no search")
    cell = worst_cell(parts)
    if cell.verdict != "holds" or cell.job is None:
        return cell
    search = evolve(cell.job, properties=())
    jobs = [part.job for part in parts if part.job and evolve(part.job, properties=()) == search]
    return evolve(cell, job=evolve(search, properties=tuple(job.properties[0] for job in jobs)))


def host_names(check: Check, processes: Sequence[str]) -> dict[str, str]:
    """Map processes to their names in the files, if each has one of its own."""
    hosts = check.spec.hosts
    distinct = len(set(hosts)) == len(hosts) == len(processes)
    return dict(zip(processes, hosts, strict=True)) if distinct else {}


def explain(
    check: Check, values: Mapping[str, Any], trace: Trace, scenario: str = "", question: str = ""
) -> Diagnostic:
    """Explain a counterexample in the system's words, or else in the property's."""
    reason = rename_text(trace.reason, host_names(check, trace.lanes))
    actions = tuple(step.action.name for step in trace.steps if step.action)
    violation = Violation(scenario, trace.property, values, reason, actions)
    message = f"{trace.property} is violated: {reason or trace.sentence}"
    cause = question or "violated"
    if trace.property == STABLE_LEADER:
        cause = "unstable-leader"
        message = f"a follower can force an election: {reason}"
    generic = Diagnostic(f"cluster/{cause}", "error", check.spec.place, message)
    return check.rules.explain(check.spec, violation) or generic


def _unsearched_parts(entries: Sequence[Search | NotSearched]) -> Iterator[Cell]:
    for entry in entries:
        if isinstance(entry, NotSearched):
            for question in entry.questions:
                yield Cell(entry.scenario, question, entry.verdict, reason=entry.reason)


def _notes(answers: Sequence[PropertyAnswer], remarks: Sequence[str]) -> tuple[str, ...]:
    """Return the remarks, then the notes on the searches and their faults, each once."""
    faults = fault_notes((answer.part.scenario, answer.job) for answer in answers)
    notes = (*remarks, *(answer.search.note for answer in answers), *faults)
    return tuple(dict.fromkeys(filter(None, notes)))

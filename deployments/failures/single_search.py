"""Checks a cluster with one search: for explicit fault options, and for `Reader` plug-ins."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from attrs import evolve

from splitbrain.checks.plan import Plan, requested_environment, select_properties
from splitbrain.configuration.conclusions import Configuration
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.rules.assumptions import denial_reason, denied_questions
from splitbrain.configuration.rules.validation import unmodelled
from splitbrain.errors import ModelError
from splitbrain.failures.advice_order import in_safe_order
from splitbrain.failures.evaluation import explain
from splitbrain.failures.preparation import Check
from splitbrain.failures.step_search import StepResult
from splitbrain.failures.sweeping import Finding as CaseResult
from splitbrain.failures.sweeping import cases_of, sweep
from splitbrain.failures.table import FailureTable, Finding
from splitbrain.runs.recording import record
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import SearchRequest

_ONE_SEARCH = StepResult(obstacle="its restarts are searched only without options for faults")


def uses_reader(check: Check) -> bool:
    """Whether the system is a `Reader` plug-in, which has no failure table."""
    return isinstance(check.spec.context, Configuration)


def configuration_of(check: Check) -> Configuration:
    """Describe a check as the parameters of its model, with their origins."""
    spec = check.spec
    target = check.target
    origins = {name: parameter.origin for name, parameter in spec.parameters.items()}
    base = (
        spec.context
        if uses_reader(check)
        else Configuration(
            {},
            {},
            unmodelled=unmodelled(target.cluster, target.system.schema),
            warnings=tuple(_warnings(check)),
            hosts=spec.hosts,
            place=spec.place,
        )
    )
    doubt = "; ".join(dict.fromkeys(_doubts(check)))
    return evolve(
        base,
        knobs=check.parameters(check.values),
        origins=origins,
        open=tuple(c for c in spec.unspecified if c.knob not in check.rules.facts),
        doubt=doubt or target.cluster.doubt or base.doubt,
    )


def _doubts(check: Check) -> Iterator[str]:
    """One search belongs to no row or column, so whatever puts any cell in doubt applies to it."""
    health = check.spec.health
    yield from map(str, health.doubts)
    for loss in health.losses:
        yield f"the search starts with an intact cluster, but {loss.message} ({loss.location})"
    for finding in (*health.notices, *check.spec.diagnostics):
        if denied_questions(finding) and finding not in health.doubts:
            yield denial_reason(finding)


def _in_order(check: Check, *further: Diagnostic) -> tuple[str, Sequence[Finding]]:
    """Return the caution, and the findings of the input and further ones with their advice."""
    health = check.spec.health
    diagnostics = (*health.notices, *health.losses, *check.spec.diagnostics, *further)
    findings = tuple(Finding(d, procedures=check.procedures(d)) for d in diagnostics)
    table = FailureTable(check, Verdict.UNDETERMINED, findings=findings)
    caution, (table,) = in_safe_order([table], lambda advice, own, earlier: _ONE_SEARCH)
    return caution, table.findings


def _warnings(check: Check) -> Iterator[str]:
    """Yield the caution, and one warning for the findings that share their advice."""
    caution, findings = _in_order(check)
    if caution:
        yield caution
    groups: dict[object, list[Finding]] = {}
    for finding in findings:
        diagnostic = finding.diagnostic
        key = diagnostic.rule, diagnostic.severity, diagnostic.fix
        groups.setdefault(key, []).append(finding)
    for *others, last in groups.values():
        problems = (f"{other.diagnostic.location}: {other.diagnostic.message}" for other in others)
        yield "; ".join((*problems, _with_steps(last)))


def reason_for(check: Check, result: CaseResult) -> str:
    """Explain the verdict of one search."""
    if uses_reader(check) or result.verdict is not Verdict.VIOLATED:
        return result.reason(configuration_of(check))
    values = check.complete({**check.values, **result.case.values})
    trace = record(result.report, result.report.decisive[0])
    cause = explain(check, values, trace)
    _, findings = _in_order(check, cause)
    return _with_steps(next(finding for finding in findings if finding.diagnostic is cause))


def _with_steps(finding: Finding) -> str:
    return " ".join((str(finding.diagnostic), *finding.instructions))


def default_check(check: Check, request: SearchRequest) -> FailureTable:
    """Check the model's default properties in its default environment; the table has no cells."""
    configuration = configuration_of(check)
    place = check.spec.place

    def plan(values: Mapping[str, Any]) -> Plan:
        protocol = check.model.build(values)
        environment = requested_environment(protocol, {})
        return Plan(check.model, protocol, environment, select_properties(protocol, ()), request)

    swept = sweep(configuration.open, cases_of(configuration, configuration.knobs, plan))
    for exploration in (result.report.exploration for result in swept.findings):
        if exploration.interrupted:
            raise KeyboardInterrupt
        if exploration.failure:
            raise ModelError(exploration.failure.message)
    shown = swept.shown
    reason = reason_for(check, shown)
    findings = [
        Finding(Diagnostic("cluster/warning", "warning", place, warning))
        for warning in configuration.warnings
    ]
    if shown.verdict is Verdict.VIOLATED:
        trace = record(shown.report, shown.report.decisive[0])
        error = Diagnostic("cluster/violated", "error", place, reason or trace.reason)
        findings.insert(0, Finding(error, (), trace, shown.hosts(configuration)))
        reason = ""
    answer = filter(None, (swept.answer(), shown.smaller.why if shown.smaller else "", reason))
    return FailureTable(check, swept.verdict, "; ".join(answer), findings=tuple(findings))

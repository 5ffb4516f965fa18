"""Repeats a check of real code with the views of an earlier release, if a result may depend on that.

The calls of the first search give the evidence; see `implementation/earlier_views/both_forms.py`.
Only a search can give a run, or show the effect of a history that collects other values.
"""

import sys
from collections.abc import Callable, Iterator, Sequence

import attrs

from splitbrain.checks.plan import Plan
from splitbrain.checks.report import Report, Result
from splitbrain.errors import ModelError
from splitbrain.search.monitor import Verdict
from splitbrain.search.repeating import step_text
from splitbrain.spec.properties import Property, folds_of
from splitbrain.spec.recovery import RECOVERS
from splitbrain.spec.view_forms import UNTYPED, ViewForm
from splitbrain.traces.characters import printable
from splitbrain.traces.scope import listed

Search = Callable[[Plan], Report]

#: A warning shows the end of a longer run.
MAX_SHOWN_STEPS = 30
_ADVICE = (
    "A mapping now yields keys instead of pairs: write .items() or .keys(). For bytes, write"
    " str(field) or bytes(field). A key that is declared as int is no longer text"
)


def compared_with_earlier_form(plan: Plan, report: Report, search: Search) -> Report:
    """The report in the form that the properties expect, with a warning on each that is weaker now."""
    evidence = report.system.subject.form_evidence
    if evidence.ambiguous:
        report = _compared(plan, report, search)
    # The calls have printed these already.
    printed = (*evidence.fallbacks.values(), *evidence.mistyped_keys.values())
    if not printed:
        return report
    notes = (*report.notes, *printed)
    return attrs.evolve(report, notes=notes, warnings=(*report.warnings, *printed))


def _compared(plan: Plan, report: Report, search: Search) -> Report:
    # The state at the end of a run exists only in the present form.
    if plan.continues_a_run or report.exploration.interrupted:
        return _with_warnings(report, _warnings(_ambiguous_passes(report), []))
    if form := _expected_form(report):
        report = _repeated_in(form, plan, report, search)
    doubtful = _ambiguous_passes(report)
    if not doubtful or report.exploration.failure:
        return report
    narrowed = attrs.evolve(plan, properties=tuple(doubtful), saved_runs=())
    earlier = _search_in(UNTYPED, narrowed.searched(until="decided"), search)
    results = earlier.results if earlier else ()
    cleared = [result.property for result in results if result.verdict is Verdict.HOLDS]
    doubtful = [prop for prop in doubtful if prop not in cleared]
    violations = [result for result in results if result.verdict is Verdict.VIOLATED]
    return _with_warnings(report, _warnings(doubtful, violations))


def _expected_form(report: Report) -> ViewForm | None:
    """The earlier form for which the adapter is evidently written, if there is one."""
    evidence = report.system.subject.form_evidence
    # One property unpacks the pairs of a field, so `set(field)` in another means its pairs too.
    if evidence.untyped_fields:
        return ViewForm(untyped_fields=evidence.untyped_fields)
    # A history has collected keys, which its property then fails to unpack.
    failure = report.exploration.failure
    action = failure.run[-1][0] if failure else None
    if action and action.kind in ("property", "history"):
        folds = folds_of(report.plan.properties)
        if any(fold.name in evidence.ambiguous for fold in folds):
            return UNTYPED
    return None


def _search_in(form: ViewForm, plan: Plan, search: Search) -> Report | None:
    """None if the adapter fails in this form, and so is not written for it."""
    try:
        report = search(plan.with_view_form(form))
    except ModelError:
        return None
    return None if report.exploration.failure else report


def _repeated_in(form: ViewForm, plan: Plan, report: Report, search: Search) -> Report:
    again = _search_in(form, plan, search)
    if again is None:
        return report
    fields = listed(sorted(form.untyped_fields)) if form.untyped_fields else "the views"
    note = f"all properties got {fields} in the form of release 0.7.0, which one of them needs"
    again = attrs.evolve(again, notes=(*again.notes, note))
    lost = _violated_names(report) - _violated_names(again)
    warnings = [f"{name} is violated with the present form of {fields}. {_ADVICE}" for name in lost]
    return _with_warnings(again, sorted(warnings))


def _violated_names(report: Report) -> set[str]:
    violations = [result for result in report.results if result.verdict is Verdict.VIOLATED]
    return {result.property.name for result in violations if result.property.kind != "error"}


def _ambiguous_passes(report: Report) -> list[Property]:
    """The properties that are not violated, but might be in the earlier form."""
    ambiguous = report.system.subject.form_evidence.ambiguous
    found = []
    for result in report.results:
        prop = result.property
        names = {prop.name, *(fold.name for fold in folds_of([prop]))}
        if prop.about:
            names.add(prop.about.name)
        if result.verdict is not Verdict.VIOLATED and not names.isdisjoint(ambiguous):
            found.append(prop)
    return found


def _with_warnings(report: Report, warnings: Sequence[str]) -> Report:
    """The first line of each also becomes a note, which every output has."""
    for warning in warnings:
        for line in f"warning: {warning}".split("\n"):
            print(printable(line), file=sys.stderr)
    notes = [warning.partition("\n")[0] for warning in warnings]
    return attrs.evolve(
        report, notes=(*report.notes, *notes), warnings=(*report.warnings, *warnings)
    )


def _warnings(doubtful: list[Property], violations: list[Result]) -> list[str]:
    return [_warning(prop, violations) for prop in doubtful]


def _warning(prop: Property, violations: list[Result]) -> str:
    for result in violations:
        if _is_result_of(prop, result):
            claim = f"{prop.name} is violated with the views of release 0.7.0. {_ADVICE}"
            return "\n  ".join([claim, *_run_lines(result)])
    return f"{prop.name} may have another verdict with the views of release 0.7.0. {_ADVICE}"


def _is_result_of(prop: Property, result: Result) -> bool:
    # A hunt numbers its stuck clusters.
    return result.property is prop or prop.kind == result.property.kind == RECOVERS.kind


def _run_lines(result: Result) -> Iterator[str]:
    assert result.run
    last = len(result.run) - 1
    first = max(1, last - MAX_SHOWN_STEPS + 1)
    for number in range(min(first, last), last + 1):
        yield step_text(result.run, number)
    if result.reason:
        yield result.reason

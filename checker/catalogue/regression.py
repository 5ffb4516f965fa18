"""Runs the rows of a catalogue, and compares the results with their expectations."""

from collections.abc import Iterable, Iterator
from time import monotonic
from typing import Any

import attrs

from splitbrain.catalogue.catalogue import (
    Bug,
    Catalogue,
    Scope,
    model_of_bug,
    plan_of_bug,
    plan_of_scope,
    read,
)
from splitbrain.catalogue.fixes import fix_of
from splitbrain.catalogue.pool import result_of, submit_all, worker_pool
from splitbrain.checks.check import check
from splitbrain.checks.planner import plan_searches
from splitbrain.checks.report import Report
from splitbrain.errors import ModelError, SplitbrainError, UsageError
from splitbrain.loading.registry import find
from splitbrain.runs import recording
from splitbrain.runs.comparisons.comparison import record_compared
from splitbrain.runs.rerun import rerun
from splitbrain.runs.stored import plan_of
from splitbrain.search.monitor import Verdict
from splitbrain.search.reductions.verified import digest
from splitbrain.search.request import DEFERRED_REPLIES
from splitbrain.traces.errors import TraceError
from splitbrain.traces.formats.schedule import Schedule, dump
from splitbrain.traces.formats.schedule import read as read_trace
from splitbrain.traces.trace import Trace


@attrs.frozen
class RowResult:
    """The result of one row."""

    name: str
    model: str
    row: Scope | Bug
    seconds: float
    #: Mismatches that need a manual fix.
    wrong: tuple[str, ...] = ()
    #: Mismatches that `bless` fixes.
    stale: tuple[str, ...] = ()
    #: The measured counts.
    found: dict[str, Any] = attrs.field(factory=dict)
    #: The text of the shortest counterexample, or "".
    trace: str = ""
    #: That run compared with the control, if it is to be drawn.
    counterexample: Trace | None = None

    @property
    def problems(self) -> tuple[str, ...]:
        """All mismatches, the most serious first."""
        return (*self.wrong, *self.stale)

    @property
    def ok(self) -> bool:
        return not self.problems


def run(model: str, name: str, draw: bool = False) -> RowResult:
    """Run one catalogue row. A SplitbrainError or TraceError is reported as a mismatch."""
    catalogue = read(find(model))
    row = next(row for row in catalogue.rows if row.name == name)
    begun = monotonic()
    try:
        parts = _scope(catalogue, row) if isinstance(row, Scope) else _bug(catalogue, row, draw)
    except (SplitbrainError, TraceError) as error:
        parts = {"wrong": (str(error),)}
    return RowResult(catalogue.full_name(row), model, row, monotonic() - begun, **parts)


def run_all(rows: Iterable[tuple[str, str]], jobs: int, draw: bool = False) -> Iterator[RowResult]:
    """Run (model, row) pairs, several at a time; results come in the order of the rows."""
    pairs = list(rows)
    if jobs == 1 or len(pairs) < 2:
        yield from (run(*pair, draw) for pair in pairs)
        return
    with worker_pool(min(jobs, len(pairs))) as pool:
        for future in submit_all(pool, run, [(*pair, draw) for pair in pairs]):
            yield result_of(future)


def _searched(report: Report) -> Report:
    """Return the report, but raise if the search was interrupted or the model failed."""
    if report.exploration.interrupted:
        raise KeyboardInterrupt
    if report.exploration.failure is not None:
        raise ModelError(report.exploration.failure.message)
    return report


def _scope(catalogue: Catalogue, row: Scope) -> dict[str, Any]:
    plan = plan_of_scope(catalogue.model, row)
    report = _searched(check(plan))
    counts = report.exploration.counts
    found: dict[str, Any] = {
        "distinct": counts.distinct,
        "transitions": counts.transitions,
        "depth": counts.depth,
    }
    wrong = []
    schedule = plan_searches(plan, unusable=_never_applied(report) if row.verified else None)
    if row.verified:
        found["verified"] = tuple(
            digest(s.narrow(plan).system(), s.properties, s.reductions) for s in schedule.searches
        )
    given_up = (item for item in report.dropped.items() if item[0] not in schedule.dropped)
    wrong += [f"{name} does not apply: {why}" for name, why in given_up]
    if report.verdict != row.verdict:
        wrong.append(f"the verdict is {report.verdict}, expected {row.verdict}")
    if not report.exploration.complete:
        wrong.append(f"the search is not complete: {report.exploration.stopped}")
    return {"wrong": tuple(wrong), "stale": _differences(row, found), "found": found}


def _never_applied(report: Report) -> dict[str, str]:
    """Deferred replies, with the reason, if every search has done without them.

    `check` gives them up at the same point, and then looks for the digests of the searches that follow.
    """
    if DEFERRED_REPLIES not in report.dropped or DEFERRED_REPLIES in report.reductions:
        return {}
    return {DEFERRED_REPLIES: report.dropped[DEFERRED_REPLIES]}


def _bug(catalogue: Catalogue, row: Bug, draw: bool) -> dict[str, Any]:
    broken = _searched(check(plan_of_bug(catalogue.model, row)))
    control = _searched(check(plan_of_bug(catalogue.model, row, control=True)))
    found: dict[str, Any] = {}
    wrong = []
    trace = None
    (result,) = broken.results
    (held,) = control.results
    if result.verdict is Verdict.VIOLATED and result.run is not None:
        found["depth"] = len(result.run) - 1
        trace = record_compared(broken, result, fix_of(catalogue.model, row) if draw else None)
    else:
        wrong.append(f"{row.property} is not violated: {result.verdict}")
    if held.verdict is Verdict.HOLDS:
        counts = control.exploration.counts
        found |= {"control_distinct": counts.distinct, "control_transitions": counts.transitions}
    else:
        words = filter(None, ("the control does not hold", held.verdict, held.reason))
        wrong.append(": ".join(words))
    stale = _differences(row, found) or _stored(catalogue, row)
    return {
        "wrong": tuple(wrong),
        "stale": stale,
        "found": found,
        "trace": dump(trace) if trace else "",
        "counterexample": trace if draw else None,
    }


def _differences(row: Scope | Bug, found: dict[str, Any]) -> tuple[str, ...]:
    return tuple(
        f"{key} is {value}, expected {getattr(row, key)}"
        for key, value in found.items()
        if value != getattr(row, key)
    )


def _stored(catalogue: Catalogue, row: Bug) -> tuple[str, ...]:
    """The problems with the stored counterexample."""
    path = catalogue.stored_trace(row)
    if not path.exists():
        return (
            f"no counterexample is stored at {path}: run splitbrain bless {catalogue.full_name(row)}",
        )
    try:
        schedule = read_trace(path)
        plan = plan_of_bug(catalogue.model, row)
        model = model_of_bug(catalogue.model, row)
        # A file may have moved since; its class has the same name.
        if schedule.model.rpartition(":")[2] != model.name.rpartition(":")[2]:
            return (f"{path.name} is a trace of {schedule.model}, not of {model.name}",)
        if isinstance(schedule, Schedule):
            made = plan_of(schedule, model)
            outcome = rerun(schedule, model).outcome
        else:
            made = recording.plan_of(*recording.upgraded(schedule, model))
            outcome = recording.replayed(schedule, model)
    except (TraceError, UsageError) as error:
        return (f"{path.name}: {error}",)
    if not outcome.ok:
        return (f"{path.name} departs at step {outcome.departs}: {outcome.why}",)
    same = (made.protocol, made.environment, schedule.property, schedule.length)
    if same != (plan.protocol, plan.environment, row.property, row.depth):
        return (f"{path.name} differs from its row in scope, property or length",)
    return ()

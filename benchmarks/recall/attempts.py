"""Hunts one fault with one seed, and replays each finding without the fault."""

import os
from time import monotonic, sleep
from typing import Any
from unittest.mock import patch

from benchmarks.recall.faults import VARIABLE
from benchmarks.recall.known_bugs import resembles_known_bug
from benchmarks.recall.launcher import REFRESH_SECONDS
from splitbrain.checks import planner
from splitbrain.checks.check import check
from splitbrain.checks.hunt_runner import hunting
from splitbrain.checks.hunt_runner.summary import HuntSummary
from splitbrain.checks.plan import Plan
from splitbrain.loading.registry import Model, find
from splitbrain.runs.recording import record
from splitbrain.runs.rerun import rerun
from splitbrain.search.api import ENDLESS, Limits
from splitbrain.search.request import SearchRequest
from splitbrain.traces.formats.schedule import dump, load
from splitbrain.traces.plain import MODEL_ERROR
from splitbrain.traces.trace import Trace

#: The outcomes of `without_fault` with which a finding counts.
COUNTED = ("passes", "diverges")


def hunt_fault(name: str, seed: int, seconds: float, library: str, adapter: str) -> dict[str, Any]:
    """Hunt as `splitbrain check ADAPTER --search hunt` does.

    A seed always gives the same walks, so a shorter hunt finds a part of what the whole one would.
    To save time, the first hunt ends at any finding, and longer ones follow only until one counts.
    """
    model = find(adapter)

    def attempt(limit_seconds: float, **options: Any) -> dict[str, Any]:
        with patch.dict(os.environ, {VARIABLE: name}):
            plan = _default_plan(model)
            cost, traces = _hunt(plan.searched(**options), seed, limit_seconds)
        return _result(cost, traces, [without_fault(trace, model, library) for trace in traces])

    result = attempt(seconds, until="violated")
    for limit_seconds in seconds / 4, seconds:
        if not result["found"] and result["cpu_seconds"] < limit_seconds:
            result = attempt(limit_seconds)
    return result


def hunt_unmodified(seed: int, seconds: float, adapter: str) -> dict[str, Any]:
    """The cost of one default hunt with no fault, and the properties that it finds violated."""
    # The report of release 0.6.0 lacks the steps of recovery phases, which only the hunter has.
    with patch.object(hunting, "HuntSummary", wraps=HuntSummary) as summary:
        cost, traces = _hunt(_default_plan(find(adapter)), seed, seconds)
    cost["steps"] = summary.call_args.kwargs["statistics"].steps
    return cost | {"violated": [trace.property for trace in traces]}


def without_fault(trace: Trace, control: Model, library: str = "") -> str:
    """The outcome of a replay on the correct code."""
    if trace.property == MODEL_ERROR:
        return "is an error"
    schedule = load(dump(trace))
    replayed, outcome = rerun(schedule, control)
    if outcome.ok:
        return "persists"
    if outcome.why.startswith("the model has changed"):
        raise ValueError(f"cannot replay {trace.property} without the fault: {outcome.why}")
    if resembles_known_bug(library, trace.property, dump(trace)):
        return "may be a known bug"
    if replayed and len(replayed.steps) > schedule.length:
        return "passes"
    return "diverges"


def _default_plan(model: Model) -> Plan:
    request = SearchRequest(search="hunt")
    return planner.requested_plan(model, model.build({}), request, {}, (), False, {})


def _hunt(plan: Plan, seed: int, seconds: float) -> tuple[dict[str, Any], list[Trace]]:
    begun = monotonic()
    limits = Limits(seconds=seconds, walks=ENDLESS)
    report = check(plan.searched(search="hunt", workers=1, seed=seed, limits=limits), begun=begun)
    # Until its next refresh, the clock lacks the driver's latest CPU time.
    sleep(REFRESH_SECONDS)
    cpu_seconds = round(monotonic() - begun, 1)
    counts = report.exploration.counts
    cost = {"cpu_seconds": cpu_seconds, "walks": counts.walks}
    return cost, [record(report, result) for result in report.decisive if result.run]


def _result(cost: dict[str, Any], traces: list[Trace], outcomes: list[str]) -> dict[str, Any]:
    findings = [
        {
            "property": trace.property,
            "reason": trace.reason,
            "without_fault": outcome,
            "trace": dump(trace),
        }
        for trace, outcome in zip(traces, outcomes, strict=True)
    ]
    return {"found": any(each in COUNTED for each in outcomes), **cost, "findings": findings}

"""Decides whether a hunt passes a build: it found nothing new, and it did exercise the code."""

from typing import NamedTuple

from splitbrain.checks.report import EXIT, Report
from splitbrain.search.monitor import Verdict


class Gate(NamedTuple):
    """The result of `--ci`. It is not a verdict: a hunt that passes proves nothing."""

    exit_code: int
    #: Why the hunt does not pass.
    reasons: tuple[str, ...]
    #: See `HuntOutcome`.
    shortfall: str = ""


def gate(report: Report) -> Gate:
    """Judge the report of a hunt."""
    outcome = report.exploration.hunt
    stopped = report.exploration.stopped
    violated = [r.property.name for r in report.results if r.verdict is Verdict.VIOLATED]
    reasons = [f"{name} is violated" for name in violated]
    reasons += [f"a violation did not repeat: {each.description}" for each in outcome.unrepeated]
    # If the time ran out inside a call, the code may hang.
    if not reasons and (stopped is None or stopped.kind not in ("time", "walks") or stopped.during):
        reasons.append(f"the hunt did not end normally: {stopped}")
    if reasons:
        return Gate(report.exit_code, tuple(reasons))
    if outcome.gaps:
        return Gate(EXIT[Verdict.VACUOUS], outcome.gaps, outcome.shortfall)
    return Gate(0, (), outcome.shortfall)

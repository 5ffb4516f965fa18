"""Compares what the properties of a reduced search and of the plain search have seen."""

from types import SimpleNamespace
from typing import NamedTuple

import pytest

from splitbrain.checks.check import check
from splitbrain.checks.pace import Pace
from splitbrain.checks.plan import Plan, change_environment
from splitbrain.checks.report import Report
from splitbrain.loading.registry import Model
from splitbrain.search import thresholds
from splitbrain.search.api import Limits
from splitbrain.search.request import REDUCTIONS, SearchRequest

ALL = frozenset(REDUCTIONS)
COMPILED = ALL - {"deferred-replies"}


class Outcome(NamedTuple):
    verdicts: dict
    livelock: bool
    dropped: set
    #: All that the recording properties have seen.
    seen: set
    #: Only to show that a comparison has tested something.
    report: Report

    def __eq__(self, other):
        return self[:-1] == other[:-1]

    def __ne__(self, other):
        return not (other and self == other)


def plan_of(case, reduce, engine="auto"):
    model = Model("random", type(case.model))
    limits = Limits(states=case.most_states * (20 if reduce else 1))
    request = SearchRequest(engine=engine, until="explored", reduce=reduce, limits=limits)
    environment = change_environment(None, case.scope)
    return Plan(model, case.model, environment, case.properties, request)


def searched(case, reduce=frozenset(), engine="auto"):
    """None if the scope is too large. `check` replays every trace on the unreduced model."""
    case.seen.clear()
    report = check(plan_of(case, reduce, engine))
    assert not report.exploration.failure, report.exploration.failure.message
    if not report.exploration.complete:
        return None
    # Whether a run beyond the limits is found, and what it passes, is a matter of chance.
    verdicts = {r.property.name: r.verdict.replace("undetermined", "holds") for r in report.results}
    seen = set() if "random_recoverable" in verdicts else set(case.seen)
    return Outcome(verdicts, bool(report.endless), set(report.dropped), seen, report)


@pytest.fixture
def eagerly(monkeypatch):
    """Make every attempt, test every level, and take any group for symmetric until it is verified."""
    monkeypatch.setattr(Pace, "ends_ordinary", lambda self, symmetry, totals: True)
    monkeypatch.setattr(thresholds, "MIN_PASS_STATES", 0)
    monkeypatch.setattr("splitbrain.checks.reducing.likeness._are_alike", lambda *arguments: True)
    # The properties would record the states of these walks.
    monkeypatch.setattr("splitbrain.checks.reducing.likeness._WALK_COUNT", 0)
    # Each attempt collects all garbage of the process, which otherwise only a large search does.
    monkeypatch.setattr("splitbrain.checks.run.gc", SimpleNamespace(collect=lambda: None))


def finishing_disagreement(case, expected, applied):
    """How a compiled or a reference search differs from the plain one. Adds to `applied`."""
    counts = set()
    for mode, engine in (
        (COMPILED, "table"),
        (COMPILED - {"set-network"}, "table"),
        (COMPILED - {"symmetry"}, "table"),
        (COMPILED - {"symmetry"}, "reference"),
    ):
        found = searched(case, mode, engine)
        if found is None:
            return f"seed {case.seed}, {sorted(mode)}: incomplete"
        applied.update(found.report.reductions)
        if "symmetry" not in mode:
            counts.add((found.report.tally.states, found.report.exploration.counts.transitions))
        if found.seen > expected.seen:
            # A set network, a wrong symmetry and an unconfirmed pass have vectors that decide nothing.
            case.real = expected.seen if case.fails_when_unreal else None
            found, case.real = searched(case, mode, engine)._replace(seen=expected.seen), None
        if found._replace(dropped=set()) != expected:
            return f"seed {case.seed}, {sorted(mode)}, {engine}"
    return f"seed {case.seed}: the engines count {counts}" if len(counts) > 1 else ""

"""The rules by which a deep check passes, on tables built by hand."""

import pytest

from splitbrain.checks.report import Report, Result
from splitbrain.checks.vacuity import NO_STEP
from splitbrain.deep.findings import DeepFinding
from splitbrain.deep.rows import BASE, COMBINATIONS, DeepRow
from splitbrain.deep.space import TrialScope
from splitbrain.deep.table import Table
from splitbrain.deep.trials import Undecided
from splitbrain.search.api import Counts, Exploration
from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.monitor import Verdict
from splitbrain.spec.properties import Property
from tests.support.counting import low

HOLDS, VACUOUS, UNDETERMINED, VIOLATED = Verdict
RECOVERS = Property("recovers", "recoverable", bool, "", "")
SCOPE = TrialScope()


def finding(prop=low, bounds=(), **fields):
    return DeepFinding(None, None, Result(prop, VIOLATED, "", (), bounds=bounds), SCOPE, **fields)


def row(*findings, name="crashes", held=SCOPE, **fields):
    return DeepRow(name, name, findings=[*findings], held=held, **fields)


def table(*rows, base=HOLDS, reason="", **fields):
    exploration = Exploration(Counts(), None, 0, {})
    report = Report(None, None, exploration, (Result(low, base, reason, None),), "reference")
    base_row = row(name=BASE, held=SCOPE if base is HOLDS else None, reason=reason)
    return Table(None, report, [base_row, *rows], [low.name], **fields)


@pytest.mark.parametrize(
    ("base", "verdict", "code"),
    [(HOLDS, "passed", 0), (VACUOUS, "vacuous", 21), (UNDETERMINED, "undetermined", 20)],
)
def test_a_pass_needs_a_base_scope_that_holds(base, verdict, code):
    checked = table(row(), base=base)
    assert (checked.verdict, checked.exit_code) == (verdict, code)


@pytest.mark.parametrize(
    ("other", "verdict"),
    [(row(), "passed"), (row(is_claimed=False), "vacuous"), (row(held=None), "vacuous")],
)
def test_an_idle_base_scope_passes_only_if_a_claimed_row_holds(other, verdict):
    assert table(other, base=VACUOUS, reason=NO_STEP).verdict == verdict


@pytest.mark.parametrize(
    ("props", "verdict", "code"),
    [
        ([low], "violated", 12),
        ([RECOVERS], "violated", 13),
        ([NO_FAILURE], "error", 75),
        ([NO_FAILURE, RECOVERS], "violated", 13),
    ],
)
def test_a_confirmed_finding_within_the_claim_fails_the_check(props, verdict, code):
    checked = table(row(*map(finding, props)))
    assert (checked.verdict, checked.exit_code) == (verdict, code)


@pytest.mark.parametrize(
    ("error", "is_claimed", "verdict"),
    [("invalid", True, "error"), ("invalid", False, "passed"), ("", True, "passed")],
)
def test_an_error_without_a_run_fails_the_check_only_within_the_claim(error, is_claimed, verdict):
    assert table(row(error=error, is_error_claimed=is_claimed)).verdict == verdict


@pytest.mark.parametrize(
    ("fields", "verdict"),
    [
        ({"limit": "Why."}, "passed"),
        ({"bounds": ("tick",)}, "undetermined"),
        ({"depends_on_voters": True}, "undetermined"),
        ({"bounds": ("tick",), "depends_on_voters": True}, "passed"),
    ],
)
def test_a_doubt_prevents_a_pass_if_it_is_evidence_against_the_claim(fields, verdict):
    assert table(row(finding(**fields))).verdict == verdict


@pytest.mark.parametrize("gap", [{"held": None}, {"lacks_losses": True}])
def test_a_row_without_a_search_or_without_losses_prevents_a_pass_if_it_is_claimed(gap):
    assert table(row(**gap)).verdict == "undetermined"
    assert table(row(**gap, is_claimed=False)).verdict == "passed"


def test_a_pass_needs_no_search_of_combinations():
    assert table(row(name=COMBINATIONS, held=None)).verdict == "passed"


def test_an_interruption_prevents_a_pass():
    checked = table(row(), is_interrupted=True)
    assert (checked.verdict, checked.exit_code) == ("undetermined", 130)


def test_an_open_goal_prevents_a_pass():
    goal = Undecided("recovers", "undetermined", "why")
    assert table(row(), open_goal=goal).verdict == "undetermined"

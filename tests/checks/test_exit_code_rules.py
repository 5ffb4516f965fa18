"""The rules by which a check exits with 0, on reports built by hand."""

import pytest

from splitbrain.checks.report import Report, Result
from splitbrain.search.api import Counts, Exploration
from splitbrain.search.failure import Failure
from splitbrain.search.hunt_outcome import HuntOutcome, Unrepeated
from splitbrain.search.monitor import Verdict
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.spec.properties import Property

HOLDS, VACUOUS, UNDETERMINED, VIOLATED = Verdict
UNREPEATED = HuntOutcome((Unrepeated("invariant", "it differed", {}, ()),))


def result(verdict, kind="invariant"):
    return Result(Property(kind, kind, bool, "", ""), verdict, "", None)


def exit_code(*results, stopped=None, **fields):
    exploration = Exploration(Counts(), stopped, 0, {}, **fields)
    return Report(None, None, exploration, results, "reference").exit_code


@pytest.mark.parametrize(
    ("verdicts", "code"),
    [
        ([HOLDS], 0),
        ([HOLDS, VACUOUS, HOLDS], 21),
        ([VACUOUS, UNDETERMINED, HOLDS], 20),
        ([HOLDS, VIOLATED, UNDETERMINED], 12),
    ],
)
def test_the_worst_verdict_gives_the_exit_code(verdicts, code):
    assert exit_code(*map(result, verdicts)) == code


@pytest.mark.parametrize(
    ("fields", "code"),
    [
        ({"failure": Failure((), "", "", "")}, 75),
        ({"stopped": StopReason("interrupted")}, 130),
        ({"hunt": UNREPEATED}, 14),
    ],
)
def test_an_error_an_interruption_or_an_unrepeated_violation_prevents_a_pass(fields, code):
    assert exit_code(result(HOLDS), **fields) == code


def test_a_confirmed_violation_precedes_an_unrepeated_violation():
    assert exit_code(result(VIOLATED), hunt=UNREPEATED) == 12


@pytest.mark.parametrize("kind", ["recoverable", "eventually", "recovery"])
def test_a_check_is_stuck_only_if_no_safety_property_is_violated(kind):
    assert exit_code(result(VIOLATED, kind), result(HOLDS)) == 13
    assert exit_code(result(VIOLATED, kind), result(VIOLATED)) == 12

"""How the states of a prefix change the result of the search that continues it."""

from types import SimpleNamespace

import pytest
from attrs import frozen

import splitbrain as sb
from splitbrain.checks.report import Result
from splitbrain.runs.continuation import _judged
from splitbrain.search.monitor import Verdict
from tests.support.counting import Counting


def goal(views):
    """The goal is met."""


def cause(views):
    """The cause has occurred."""


@frozen
class Lasso:
    trapped: int


#: A state is the name of the only condition that is true in it.
MONITOR = SimpleNamespace(value=lambda condition, state: condition.name == state)
LEADS_TO = sb.leads_to(sb.reachable()(cause))(goal)


def result(prop, verdict, lasso=None):
    return Result(prop, Verdict(verdict), "", None, lasso=lasso)


def judged(prop, prefix, verdict, pending=None):
    return _judged(Counting(nodes=1), MONITOR, prefix, result(prop, verdict), pending)


@pytest.mark.parametrize(
    ("kind", "state", "verdict"),
    [
        (sb.eventually, "goal", "holds"),
        (sb.eventually, "other", "violated"),
        (sb.invariant, "goal", "violated"),
        (sb.recoverable, "goal", "violated"),
    ],
)
def test_a_prefix_that_meets_the_goal_settles_only_an_eventually_property(kind, state, verdict):
    assert judged(kind()(goal), [state], "violated").verdict == verdict


@pytest.mark.parametrize(
    ("prop", "state", "searched", "verdict"),
    [
        (LEADS_TO, "cause", "vacuous", "holds"),
        (LEADS_TO, "goal", "vacuous", "vacuous"),
        (LEADS_TO, "cause", "undetermined", "undetermined"),
        (sb.eventually()(goal), "other", "vacuous", "vacuous"),
        (sb.invariant()(goal), "goal", "vacuous", "vacuous"),
    ],
)
def test_a_cause_in_the_prefix_only_ends_the_vacuity_of_a_liveness_property(
    prop, state, searched, verdict
):
    assert judged(prop, [state], searched).verdict == verdict


@pytest.mark.parametrize(
    ("searched", "pending", "verdict"),
    [
        ("holds", "undetermined", "undetermined"),
        ("undetermined", "holds", "undetermined"),
        ("violated", "undetermined", "violated"),
        ("holds", "holds", "holds"),
    ],
)
def test_an_open_cause_of_the_prefix_must_hold_too(searched, pending, verdict):
    assert judged(LEADS_TO, ["cause"], searched, result(LEADS_TO, pending)).verdict == verdict


def test_a_violation_of_an_open_cause_begins_at_that_cause():
    pending = result(LEADS_TO, "violated", Lasso(trapped=0))
    whole = judged(LEADS_TO, ["other", "cause", "other"], "holds", pending)
    assert (whole.verdict, whole.lasso) == ("violated", Lasso(trapped=1))

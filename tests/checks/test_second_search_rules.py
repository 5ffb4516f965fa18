"""When a property needs a second search without crashed nodes, on reports built by hand."""

from types import SimpleNamespace

import pytest
from attrs import evolve, frozen

from splitbrain import Id, at_rest, reachable, recoverable
from splitbrain.checks.plan import Plan, change_environment
from splitbrain.checks.provisional.crashed_nodes import confirmed, crash_tests
from splitbrain.checks.report import Report, Result, SearchSummary
from splitbrain.search.api import Counts, Exploration
from splitbrain.search.monitor import Verdict
from splitbrain.semantics.stop_reason import StopReason
from tests.support.counting import Counting, low, variant

HOLDS, VACUOUS, UNDETERMINED, VIOLATED = Verdict
MODEL = Counting(nodes=2)


def begins(views):
    """Some node has its first term."""
    return any(view.term == 0 for view in views)


@frozen
class Running:
    id: Id
    up: bool = True


GOAL = recoverable()(begins)
WITNESSED = reachable()(begins)


def holding(prop, *down):
    """A result that holds, whose run ends with these nodes down."""
    last = SimpleNamespace(world=SimpleNamespace(down=frozenset(down)))
    return Result(prop, HOLDS, "", ((None, last),))


def report_of(plan, results, stopped=None):
    exploration = Exploration(Counts(), stopped, 0, {})
    names = tuple(prop.name for prop in plan.properties)
    search = SearchSummary(names, (), 1, stopped is None, 1, rests_on_catalogue=False)
    return Report(plan, plan.system(), exploration, (*results,), "reference", searches=(search,))


def checked_again(
    *results, model=MODEL, faults=(("crashes", 1),), verdict=VIOLATED, stopped=None, is_reset=False
):
    """The report after a second search that gives each of its properties one verdict.

    is_reset: whether a crash may have reset what they read.
    """
    properties = tuple(each.property for each in results)
    plan = Plan(None, model, change_environment(None, dict(faults)), properties)

    if not is_reset:
        results = [evolve(each, reset_readers=()) for each in results]
    report, tests = crash_tests(plan, report_of(plan, results))
    for test in tests:
        assert test.properties
        found = [Result(prop, verdict, "", None) for prop in test.properties]
        report = confirmed(report, report_of(test, found, stopped))
    return report


def verdicts(report):
    return [each.verdict for each in report.results]


@pytest.mark.parametrize("second", Verdict)
def test_a_goal_holds_only_if_the_second_search_confirms_it(second):
    report = checked_again(holding(GOAL), holding(low), verdict=second)
    assert verdicts(report) == [HOLDS if second is HOLDS else UNDETERMINED, HOLDS]


@pytest.mark.parametrize(
    ("faults", "verdict"),
    [({"crashes": 1}, UNDETERMINED), ({"rollouts": 1}, UNDETERMINED), ({"pauses": 1}, HOLDS)],
)
def test_only_crashes_and_rollouts_need_a_second_search(faults, verdict):
    assert verdicts(checked_again(holding(GOAL), faults=faults)) == [verdict]


@pytest.mark.parametrize(
    ("result", "verdict"),
    [
        (holding(at_rest()(begins)), UNDETERMINED),
        (holding(WITNESSED, "n1"), UNDETERMINED),
        (holding(WITNESSED), HOLDS),
        (Result(WITNESSED, HOLDS, "", None), HOLDS),
        (holding(low, "n1"), HOLDS),
        (holding(evolve(GOAL, blind=True)), HOLDS),
        (holding(evolve(GOAL, over="process")), HOLDS),
        (Result(GOAL, VIOLATED, "", None), VIOLATED),
    ],
)
def test_only_a_goal_that_a_crashed_node_may_meet_is_withdrawn(result, verdict):
    assert verdicts(checked_again(result)) == [verdict]


def is_running(views):
    return any(view.up for view in views)


@pytest.mark.parametrize(
    ("goal", "verdict"), [(recoverable(is_running), HOLDS), (GOAL, UNDETERMINED)]
)
def test_a_view_that_shows_the_crash_saves_the_second_search_only_if_it_is_read(goal, verdict):
    model = variant(view=lambda self, s: Running(s.id))(nodes=2)
    assert verdicts(checked_again(holding(goal), model=model, is_reset=True)) == [verdict]


@pytest.mark.parametrize("prop", [low, evolve(GOAL, over="process")])
def test_any_property_that_may_see_a_reset_needs_the_second_search(prop):
    assert verdicts(checked_again(holding(prop), is_reset=True)) == [UNDETERMINED]
    assert verdicts(checked_again(holding(prop), is_reset=True, verdict=HOLDS)) == [HOLDS]


@pytest.mark.parametrize(
    ("stopped", "is_doubtful"),
    [(None, True), (StopReason("decided"), True), (StopReason("time", 1), False)],
)
def test_only_a_finished_second_search_is_evidence_against_a_goal(stopped, is_doubtful):
    (result,) = checked_again(holding(GOAL), verdict=UNDETERMINED, stopped=stopped).results
    assert (result.verdict, result.is_doubtful) == (UNDETERMINED, is_doubtful)
    assert ("add the field `up: bool = True` to Node" in result.reason) == is_doubtful


def test_an_interrupted_second_search_interrupts_the_check():
    report = checked_again(holding(GOAL), stopped=StopReason("interrupted"))
    assert report.exit_code == 130

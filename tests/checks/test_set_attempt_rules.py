"""Which results of a set network count on the model's own network, on reports built by hand."""

from types import SimpleNamespace

import pytest
from attrs import evolve

from splitbrain import invariant, reachable
from splitbrain.checks.plan import Plan, change_environment
from splitbrain.checks.provisional import set_attempt
from splitbrain.checks.report import Report, Result, SearchSummary
from splitbrain.search.api import Counts, Exploration
from splitbrain.search.failure import NO_FAILURE, find_failure
from splitbrain.search.monitor import Monitor, Verdict
from splitbrain.search.request import SET_NETWORK
from splitbrain.semantics.stop_reason import StopReason
from tests.support.toys import Sender

HOLDS, VACUOUS, UNDETERMINED, VIOLATED = Verdict
#: One note is sent, and its receiver counts it. Only a set network can deliver the note twice.
MODEL = Sender(messages=1, alike=True)
BAG = change_environment(None, {"network": "bag"})


def received(views):
    return max(view.last for view in views)


@reachable()
def once(views):
    """The note arrives."""
    return received(views) == 1


@reachable()
def twice(views):
    """The note arrives twice."""
    return received(views) == 2


@invariant()
def never(views):
    """The note does not arrive."""
    return received(views) == 0 or "it has arrived"


@invariant()
def at_most_once(views):
    """The note does not arrive twice."""
    return received(views) <= 1


@invariant()
def always(views):
    """True in every state."""
    return True


def attempt_for(*properties, **options):
    own = Plan(None, MODEL, BAG, properties).searched(**options)
    return SimpleNamespace(own=own, plan=set_attempt.attempt_plan(own))


def run_to(system, deliveries):
    """The run that sends the note, and then delivers it this often."""
    run = [(None, next(system.initial_states()))]
    for _ in range(1 + deliveries):
        run.append(next(iter(system.successors(run[-1][1]))))
    assert received(system.views(run[-1][1])) == deliveries
    return tuple(run)


def result_after(attempt, prop, verdict, deliveries, reason=""):
    return Result(prop, verdict, reason, run_to(attempt.plan.system(), deliveries))


def report_of(plan, results, stopped=None, failure=None):
    exploration = Exploration(Counts(), stopped and StopReason(stopped, 1), 0, {}, failure=failure)
    names = tuple(prop.name for prop in plan.properties)
    search = SearchSummary(names, (), 1, stopped is None, 1, rests_on_catalogue=False)
    return Report(plan, plan.system(), exploration, (*results,), "reference", searches=(search,))


def no_search(plan):
    pytest.fail("no precondition needs a search")


def conclude(attempt, *results, search=no_search, **fields):
    own = attempt.own
    report = set_attempt.on_own_network(own, report_of(attempt.plan, results, **fields))
    if goals := set_attempt.untested_preconditions(own, report):
        report = set_attempt.with_preconditions(report, search(evolve(own, properties=goals)))
    return set_attempt.kept_results(own, report)


def verdicts(report):
    return {each.property: each.verdict for each in report.results}


def holding(prop):
    return Result(prop, HOLDS, "", None)


def test_what_is_true_of_all_runs_is_kept_and_the_rest_is_left_to_another_search():
    attempt = attempt_for(always, at_most_once)
    report = conclude(attempt, holding(always), result_after(attempt, at_most_once, VIOLATED, 2))
    assert verdicts(report) == {always: HOLDS}
    assert report.exploration.complete
    (search,) = report.searches
    assert (search.properties, search.reductions) == (("always",), (SET_NETWORK,))


def test_a_witness_that_needs_a_duplicate_does_not_count():
    attempt = attempt_for(twice)
    assert conclude(attempt, result_after(attempt, twice, HOLDS, 2)) is None


@pytest.mark.parametrize(("found", "length"), [(None, 2), (7, 7)])
def test_a_counterexample_is_repeated_on_the_own_network(found, length):
    attempt = attempt_for(never)
    violation = evolve(result_after(attempt, never, VIOLATED, 1, "why"), found=found)
    (result,) = conclude(attempt, violation).results
    assert (result.verdict, result.reason, result.found) == (VIOLATED, "it has arrived", length)
    assert result.system.network.kind == "bag"


def test_only_a_witness_is_shortened(monkeypatch):
    shortened = []

    def shorten(system, prop, run):
        shortened.append(prop)
        return run

    monkeypatch.setattr("splitbrain.checks.provisional.set_attempt.shorten", shorten)
    attempt = attempt_for(once, never)
    witness = result_after(attempt, once, HOLDS, 1)
    report = conclude(attempt, witness, result_after(attempt, never, VIOLATED, 1))
    assert verdicts(report) == {once: HOLDS, never: VIOLATED}
    assert shortened == [once]


def test_a_run_of_the_own_network_is_kept_as_it_is():
    system = Plan(None, MODEL, BAG, (never,)).system()
    violation = Result(never, VIOLATED, "why", run_to(system, 1), system=system)
    assert conclude(attempt_for(never), violation).results == (violation,)


def test_a_precondition_with_a_real_witness_needs_no_search():
    prop = evolve(always, about=once)
    attempt = attempt_for(prop)
    witness = result_after(attempt, attempt.plan.properties[-1], HOLDS, 1)
    assert verdicts(conclude(attempt, holding(prop), witness)) == {prop: HOLDS}


@pytest.mark.parametrize(
    ("verdict", "stopped"), [(HOLDS, None), (VACUOUS, None), (UNDETERMINED, "time")]
)
def test_a_property_has_the_verdict_of_its_precondition_on_the_own_network(verdict, stopped):
    prop = evolve(always, name="conditional", about=twice)
    attempt = attempt_for(always, prop)
    goal = attempt.plan.properties[-1]

    def search(plan):
        assert (plan.environment, plan.properties) == (BAG, (goal,))
        run = run_to(plan.system(), 1) if verdict is HOLDS else None
        return report_of(plan, [Result(goal, verdict, "why", run)], stopped)

    witness = result_after(attempt, goal, HOLDS, 2)
    report = conclude(attempt, holding(always), holding(prop), witness, search=search)
    assert verdicts(report) == {always: HOLDS, prop: verdict}
    assert bool(report.results[-1].reason) == (verdict is not HOLDS)
    assert report.exploration.complete == (stopped is None)


@pytest.mark.parametrize(
    ("stopped", "options", "is_final"),
    [
        ("time", {}, True),
        ("interrupted", {}, True),
        ("memory", {}, False),
        ("memory", {"checkpoints": "a folder"}, True),
    ],
)
def test_an_undetermined_result_is_kept_if_no_search_would_get_further(stopped, options, is_final):
    attempt = attempt_for(always, **options)
    report = conclude(attempt, Result(always, UNDETERMINED, "why", None), stopped=stopped)
    assert (report is not None) == is_final


@pytest.mark.parametrize(
    ("until", "before", "after"),
    [
        ("violated", None, "violated"),
        ("violated", "time", "time"),
        ("decided", "memory", "decided"),
    ],
)
def test_a_real_violation_ends_a_check_that_stops_at_violations(until, before, after):
    attempt = attempt_for(never, until=until)
    report = conclude(attempt, result_after(attempt, never, VIOLATED, 1), stopped=before)
    assert report.exploration.stopped.kind == after


def test_a_check_that_stops_at_violations_is_complete_without_a_violation():
    assert conclude(attempt_for(always, until="violated"), holding(always)).exploration.complete


@pytest.mark.parametrize(("deliveries", "is_real"), [(1, True), (2, False)])
def test_an_error_counts_only_if_its_run_needs_no_duplicate(deliveries, is_real):
    @invariant()
    def divides(views):
        """Raises an exception after some deliveries."""
        return 1 / (deliveries - received(views)) > 0

    attempt = attempt_for(divides)
    system = attempt.plan.system()
    failure = find_failure(system, Monitor(system, [divides]), run_to(system, deliveries))
    undetermined = Result(divides, UNDETERMINED, "why", None)
    report = conclude(attempt, undetermined, stopped="failed", failure=failure)
    if is_real:
        assert (verdicts(report)[NO_FAILURE], report.exit_code) == (VIOLATED, 75)
    else:
        assert report is None

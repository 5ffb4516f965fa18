"""Each condition under which a check says "holds", or a hunt passes, on states built by hand."""

from collections import Counter
from types import SimpleNamespace
from typing import get_args

import pytest
from attrs import evolve

import splitbrain as sb
from splitbrain.api import CheckReport
from splitbrain.checks import verdicts
from splitbrain.checks.confirmation import confirm
from splitbrain.checks.execution.tally import Meter
from splitbrain.checks.execution.task import Task
from splitbrain.checks.gate import gate
from splitbrain.checks.hunt_runner import hunting
from splitbrain.checks.hunt_runner import team as hunt_team
from splitbrain.checks.hunt_runner.summary import HuntSummary
from splitbrain.checks.hunt_runner.unevaluated import unevaluated
from splitbrain.checks.hunt_runner.workers import WorkerReport
from splitbrain.checks.report import Result, merged
from splitbrain.cli.options.model_options import choose
from splitbrain.loading.fingerprint import fingerprint
from splitbrain.properties.election import terms_never_fall
from splitbrain.runs.continuation import _judged
from splitbrain.search.deferred.explorer import DeferringExplorer
from splitbrain.search.hunt.baseline import Baseline, Signature
from splitbrain.search.hunt.modes import HUNT_IN_CODE, HUNT_IN_MODEL
from splitbrain.search.hunt.self_test import SelfTest
from splitbrain.search.hunt.statistics import Statistics
from splitbrain.search.hunt_outcome import HuntOutcome, Unrepeated
from splitbrain.search.lasso import ProgressResult
from splitbrain.search.monitor import Monitor, Verdict
from splitbrain.search.reductions.symmetry import Symmetry
from splitbrain.semantics.stop_reason import Kind, StopReason
from splitbrain.semantics.watchdog import Stopped, Watchdog
from splitbrain.spec.real_code.panics import panic_group
from splitbrain.spec.real_code.recovery import RECOVERS, stall_group
from splitbrain.spec.subject import Subject
from tests.implementation.stores import Store
from tests.support.counting import Counting, low, variant

HOLDS, VACUOUS, UNDETERMINED, VIOLATED = Verdict
TIME = StopReason("time", 1)
UNREPEATED = Unrepeated("low", "low: it differed", {}, ())


def never(views):
    """False in every state."""
    return False


GOAL = sb.reachable()(never)
CONDITIONAL = sb.invariant(about=GOAL)(never)
RESTING = sb.at_rest(healed=True)(never)
RECOVERABLE = sb.recoverable()(never)
LEADS_TO = sb.leads_to(GOAL)(never)


@pytest.fixture(scope="module")
def held():
    return sb.check(Counting(nodes=2)).report


@pytest.fixture(scope="module")
def hunted():
    return sb.check(Store.model(), search="hunt", walks=1, time_limit=3600).report


def explored(report, **changes):
    return evolve(report, exploration=evolve(report.exploration, **changes))


@pytest.mark.parametrize(
    ("prop", "is_complete", "verdict"),
    [
        (low, True, HOLDS),
        (low, False, UNDETERMINED),
        (GOAL, True, VACUOUS),
        (GOAL, False, UNDETERMINED),
        (CONDITIONAL, True, VACUOUS),
        (RESTING, True, VACUOUS),
        (RECOVERS, True, UNDETERMINED),
        (RECOVERABLE, True, UNDETERMINED),
    ],
)
def test_a_property_that_no_state_has_decided(held, prop, is_complete, verdict):
    assert Monitor(held.system, [prop]).verdict(prop, is_complete) is verdict


@pytest.mark.parametrize(
    ("prop", "changes", "is_complete", "verdict"),
    [
        (RECOVERABLE, {}, True, HOLDS),
        (RECOVERABLE, {}, False, UNDETERMINED),
        (RECOVERABLE, {"stopped": TIME}, True, UNDETERMINED),
        (RECOVERABLE, {"suspect": ("a run",)}, True, UNDETERMINED),
        (RECOVERABLE, {"lasso": "a lasso"}, True, VIOLATED),
        (RECOVERABLE, {"met": False}, True, VACUOUS),
        (RECOVERABLE, {"asked": False}, True, VACUOUS),
        (LEADS_TO, {}, True, VACUOUS),
    ],
)
def test_a_property_of_progress(held, prop, changes, is_complete, verdict):
    monitor = Monitor(held.system, [prop])
    monitor.recoveries[prop.name] = evolve(ProgressResult(met=True, asked=True), **changes)
    assert monitor.verdict(prop, is_complete) is verdict


@pytest.mark.parametrize("kind", get_args(Kind))
def test_any_reason_for_stopping_prevents_holds(held, kind):
    report = explored(held, stopped=StopReason(kind, 1))
    confirmed = confirm.Confirmed(report.exploration)
    (result,) = verdicts.results_of(held.plan, held.system, Monitor(held.system, [low]), confirmed)
    assert result.verdict is UNDETERMINED
    assert evolve(report, results=()).verdict is UNDETERMINED


def test_a_violation_without_its_run_does_not_hold(held):
    monitor = Monitor(held.system, [low])
    monitor.decide(low)
    confirmed = confirm.Confirmed(held.exploration)
    assert (
        verdicts.results_of(held.plan, held.system, monitor, confirmed)[0].verdict is UNDETERMINED
    )


def test_unexplored_replies_withdraw_holds():
    result = Result(RESTING, HOLDS, "", None)
    assert verdicts._with_omitted_steps(result, "why").verdict is UNDETERMINED


@pytest.mark.parametrize(("verdict", "code"), [(VACUOUS, 21), (UNDETERMINED, 20)])
def test_the_worst_result_decides(held, verdict, code):
    report = evolve(
        held, results=(*held.results, Result(GOAL, verdict, "why", None), *held.results)
    )
    assert report.exit_code == code
    with pytest.raises(AssertionError, match="why"):
        CheckReport(report).assert_holds()


def test_holds_alone_does_not_give_exit_code_0(held):
    assert held.exit_code == 0
    assert explored(held, stopped=StopReason("interrupted")).exit_code == 130
    assert explored(held, failure="an error").exit_code == 75
    assert explored(held, hunt=HuntOutcome((UNREPEATED,))).exit_code == 14
    with pytest.raises(AssertionError, match="no property"):
        CheckReport(evolve(held, results=())).assert_holds()


def test_a_skipped_or_stopped_search_is_not_merged_away(held):
    stopped = explored(held, stopped=TIME)
    plan = evolve(held.plan, properties=(low, CONDITIONAL))
    assert merged(plan, [stopped], {}, {}).results[1].verdict is UNDETERMINED
    assert not merged(held.plan, [stopped, held], {}, {}).exploration.complete


@pytest.mark.parametrize(
    ("owner", "name", "error"),
    [
        (confirm, "ask_again", Stopped(TIME)),
        (confirm, "_watch_calls", Stopped(TIME)),
        (Symmetry, "verify", Stopped(TIME)),
        (Symmetry, "verify", MemoryError()),
        (Subject, "confirm", Stopped(TIME)),
    ],
)
def test_an_unfinished_confirmation_does_not_hold(monkeypatch, owner, name, error):
    def stop(*arguments):
        # The last argument of a partial confirmation is `exhaustive=False`.
        if arguments[-1] is not False:
            raise error
        return ()

    monkeypatch.setattr(owner, name, stop)
    assert sb.check(Counting(nodes=2), symmetry=True).verdict is UNDETERMINED


@pytest.mark.parametrize("verdict", [VACUOUS, UNDETERMINED, VIOLATED])
@pytest.mark.parametrize("prop", [sb.eventually()(never), LEADS_TO])
def test_a_prefix_without_the_goal_or_cause_grants_nothing(held, prop, verdict):
    prefix = [*held.system.initial_states()]
    result = Result(prop, verdict, "", None)
    assert (
        _judged(held.plan.protocol, Monitor(held.system, ()), prefix, result, None).verdict
        is verdict
    )


@pytest.mark.parametrize("kind", get_args(Kind))
def test_a_hunt_passes_only_at_its_own_limits(hunted, kind):
    result = gate(explored(hunted, stopped=StopReason(kind, 1), hunt=HuntOutcome()))
    assert (result.exit_code == 0) == (not result.reasons) == (kind in ("time", "walks"))


@pytest.mark.parametrize(
    ("changes", "code"),
    [
        ({"stopped": evolve(TIME, during="tick has run for 9 s without returning")}, 20),
        ({"stopped": None}, 20),
        ({"hunt": HuntOutcome(gaps=("a gap",))}, 21),
        ({"hunt": HuntOutcome((UNREPEATED,), accepted=1)}, 14),
    ],
)
def test_a_hunt_that_does_not_pass(hunted, changes, code):
    report = explored(explored(hunted, hunt=HuntOutcome()), **changes)
    assert gate(report).exit_code == code
    with pytest.raises(AssertionError):
        CheckReport(report).assert_passes()


def outcome(report, statistics=(), properties=(low,), **changes):
    exercised = Statistics(
        walks=1,
        coverage=Counter(Message=1),
        tallies=Counter(answered=1, failovers=1),
        shows_leaders=True,
        has_seen_leader=True,
        has_seen_change=True,
        has_seen_delivery=True,
        read_outcomes={"called", "done"},
    )
    summary = HuntSummary(
        plan=evolve(report.plan, properties=properties),
        system=report.system,
        stopped=TIME,
        statistics=evolve(exercised, **dict(statistics)),
        self_test=SelfTest(),
        mode=HUNT_IN_CODE,
        lacked_time=False,
        unrepeated=[],
        confirmed_names=set(),
        unexamined=set(),
        unfollowed=[],
        accepted=0,
        notes_on_saved_runs=[],
    )
    return evolve(summary, **changes).outcome([])


@pytest.mark.parametrize(
    ("changes", "gap"),
    [
        ({"statistics": {"coverage": Counter()}}, "no walk took a step"),
        ({"statistics": {"has_seen_delivery": False}}, "no message was delivered"),
        ({"statistics": {"read_outcomes": {"called", "refused"}}}, "no read"),
        ({"statistics": {"has_seen_leader": False}}, "no walk elected a leader"),
        ({"statistics": {"has_seen_change": False}}, "no view ever changed"),
        ({"statistics": {"tallies": Counter(operations=1, refused=1)}}, "no operation"),
        ({"properties": ()}, "no property was checked"),
        ({"properties": (RECOVERABLE,)}, "cannot check never"),
        ({"self_test": SimpleNamespace(is_stuck=True, mostly_diverges=False)}, "no progress"),
        ({"self_test": SimpleNamespace(is_stuck=False, mostly_diverges=True)}, "do not repeat"),
        ({"unexamined": {"low"}}, "before it had examined"),
        ({"unfollowed": ["a.trace was not tested"]}, "a.trace"),
    ],
)
def test_each_gap_of_a_hunt(hunted, changes, gap):
    assert outcome(hunted) == HuntOutcome()
    assert gap in outcome(hunted, **changes).gaps[0]


def test_a_leader_is_needed_only_if_a_property_may_look_for_one(hunted):
    assert not outcome(hunted, {"has_seen_leader": False}, (terms_never_fall,)).gaps
    assert not outcome(hunted, {"has_seen_leader": False, "shows_leaders": False}).gaps


@pytest.mark.parametrize("prop", [CONDITIONAL, RESTING, RECOVERS])
def test_a_property_that_never_applied_is_a_gap(held, prop):
    assert len([*unevaluated(Monitor(held.system, [low, prop]))]) == 1


@pytest.mark.ci
def test_a_hunt_reports_its_unevaluated_properties_and_constant_views():
    silent = sb.invariant(about=GOAL)(low.function)
    model = variant(properties=(silent,), view=lambda self, s: evolve(s, term=0))()
    reasons = gate(sb.check(model, search="hunt", walks=2, time_limit=3600).report).reasons
    assert [reason[:20] for reason in reasons] == ["no view ever changed", "low was never evalua"]


def test_a_hunt_says_when_it_took_fewer_walks(hunted):
    report = explored(hunted, hunt=outcome(hunted, {"walks": 0}))
    with pytest.warns(UserWarning, match="only 0 of 1 walk\\b"):
        CheckReport(report).assert_passes()


ACCEPTED = Signature("low", "too high", frozenset({"crash"}), frozenset({"hasty"}))


@pytest.mark.parametrize(
    "changes",
    [
        {"name": "other"},
        {"reason": "too low"},
        {"faults": frozenset()},
        {"features": frozenset()},
        {"faults": frozenset({"crash", "disk-lost"})},
    ],
)
def test_an_accepted_finding_explains_only_its_like(changes):
    baseline = Baseline((ACCEPTED,))
    other = ACCEPTED._replace(**changes)
    assert baseline.explains(ACCEPTED)
    assert not baseline.explains(other)
    assert baseline.may_explain(other) == ("disk-lost" in other.faults)


def test_an_accepted_panic_explains_only_itself_in_a_recovery_phase():
    panic = panic_group("log.go:7: index 3 is out of range")
    baseline = Baseline((ACCEPTED._replace(name=panic), ACCEPTED))
    assert baseline.has_panic_of(stall_group(panic))
    assert not baseline.has_panic_of(stall_group(panic_group("log.go:8: index 3 is out of range")))
    assert not baseline.has_panic_of(stall_group(ACCEPTED.name))


@pytest.fixture
def coordinator(held):
    task = Task(held.system, (low,), held.plan.request, Watchdog(None, None), Meter())
    return hunting._Coordinator(held.plan, task, [low], None, mode=HUNT_IN_MODEL)


def test_an_accepted_finding_does_not_settle_an_unrepeated_one(coordinator):
    coordinator._hunter.baseline = Baseline((ACCEPTED,))
    coordinator._queue._count_unrepeated(UNREPEATED)
    assert coordinator.summary(TIME).outcome([]).unrepeated == (UNREPEATED,)


def test_a_finding_that_did_not_repeat_in_a_worker_reaches_the_outcome(coordinator):
    report = WorkerReport(
        last_walk=1,
        found=[],
        failure="",
        unrepeated=[UNREPEATED],
        statistics=Statistics(),
        sightings=[],
    )
    worker = SimpleNamespace(
        has_ended=False, heard_at=float("inf"), reports=lambda wait_seconds: [report]
    )
    coordinator.team._receive(worker, 0)
    assert coordinator.summary(TIME).outcome([]).unrepeated == (UNREPEATED,)


def test_a_finding_is_not_lost_if_the_time_ends_during_its_confirmation(coordinator):
    def stop(*arguments):
        raise Stopped(TIME)

    coordinator._queue._pending[0]["low"] = UNREPEATED
    coordinator._queue._accept = stop
    with pytest.raises(Stopped):
        coordinator._queue.accept_before(1)
    assert coordinator.summary(TIME).unexamined == {"low"}


def test_the_walks_of_a_silent_worker_are_taken_where_a_hang_is_noticed(coordinator):
    class Silent:
        has_ended = False
        heard_at = float("-inf")
        next_walk = 5

        def reports(self, wait_seconds):
            return []

    taken = []
    coordinator.team._stride = 2
    coordinator._hunter.walk = lambda number, *arguments, **options: taken.append(number)
    worker = Silent()
    for _ in range(2):
        coordinator.team._receive(worker, 0)
    assert taken == [5, 7]


@pytest.mark.parametrize(("report_count", "is_hung"), [(0, True), (1, True), (2, False)])
def test_a_worker_must_finish_the_walk_in_which_the_time_ends(
    held, monkeypatch, report_count, is_hung
):
    class Busy:
        """Its first report was sent before the time ended."""

        has_ended = False

        def __init__(self, stack, parcel, first_walk, stride, *, runs_real_code):
            self.next_walk = 0
            self.report_count = 0

        def reports(self, wait_seconds):
            self.report_count = min(self.report_count + 1, report_count)
            return []

        @staticmethod
        def stop_all(workers):
            pass

    def start_and_stop(coordinator, stack):
        job = coordinator._job()
        coordinator.team.start_workers(stack, job, fingerprint(job.protocol), 2)
        raise Stopped(TIME)

    monkeypatch.setattr(hunt_team, "Worker", Busy)
    monkeypatch.setattr(hunt_team, "SILENT_SECONDS", 0)
    monkeypatch.setattr(hunting._Coordinator, "_walk_until_stopped", start_and_stop)
    watchdog = SimpleNamespace(stop_reason=lambda: TIME, is_aborted=lambda: False)
    task = Task(held.system, (low,), evolve(held.plan.request, workers=2), watchdog, Meter())
    found = hunting.hunt(held.plan, task, [low], None, HUNT_IN_MODEL)
    assert found.exploration.stopped.during == (hunting.HUNG_WORKER if is_hung else "")


@pytest.mark.ci
def test_a_pass_that_has_skipped_states_is_repeated():
    plan = choose("paxos", (), None, (), ["agreement"], all_properties=False).plan
    system = plan.system()
    monitor = Monitor(system, plan.properties, system.folds)
    explorer = DeferringExplorer(system, monitor, plan.request, None)
    assert not explorer.refine()
    explorer._is_refuted = True
    assert explorer.refine()

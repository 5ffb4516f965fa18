"""A sample raises suspicions, and only a repetition in the checker decides."""

from random import Random

import attrs
import pytest

from splitbrain import Implementation, check, history, invariant, reachable, step, timeout
from splitbrain.checks.gate import gate
from splitbrain.properties.views.leaders import LeaderView
from splitbrain.search.hunt import hunter, trial
from splitbrain.search.hunt.baseline import Baseline
from splitbrain.search.hunt.modes import HUNT_IN_CODE
from splitbrain.search.hunt.plans import ops
from splitbrain.search.hunt.plans.builder import PlanBuilder
from splitbrain.search.hunt.recovery import progress
from splitbrain.search.hunt.recovery.endings import Ending
from splitbrain.search.hunt.sampling import sampler, shares, suspicions
from splitbrain.search.hunt.sampling.examination import Examination, SampledCase
from splitbrain.search.hunt.sampling.quick_recovery import QuickRecovery, draw_ending
from splitbrain.search.hunt.sampling.sampled_walk import can_sample
from splitbrain.search.hunt.sampling.sampler import Sampler
from splitbrain.search.hunt.sampling.suspicions import Screening, Suspicion
from splitbrain.search.hunt.sampling.triage import MAX_NEW_SUSPICIONS, Triage
from splitbrain.search.hunt.strategies import mix
from splitbrain.search.hunt.strategies.base import PlanStrategy
from splitbrain.search.hunt.strategies.clients import Clients
from splitbrain.search.hunt.walk import WalkEndedError
from tests.support.plans import InterpretedWalk, beds_of, sample_python_adapters
from tests.support.small_raft import SmallRaft, hunt_plan


@pytest.fixture(autouse=True)
def sampled(monkeypatch):
    sample_python_adapters(monkeypatch)


@invariant
def stays_below_three(views):
    return all(view.term < 3 for view in views)


@step
def rises_by_one(before, after):
    return all(new.term <= old.term + 1 for old, new in zip(before, after, strict=True))


class Counting(Implementation):
    ticks: int = 4
    properties = (stays_below_three,)

    def __init__(self, id, peers, disk, send):
        self.count = 0
        self.greet = lambda: send(peers[0], "hello")

    @timeout(times="ticks")
    def tick(self):
        self.count += self.increment()
        self.greet()

    def increment(self):
        return 1

    def receive(self, src, message):
        pass

    def view(self):
        return LeaderView(id=self.id, term=self.count, leads=self.count > 0)


class Gradual(Counting):
    properties = (rises_by_one,)


class JumpsInDriver(Counting):
    ticks: int = 1

    def increment(self):
        return 5 if InterpretedWalk.is_running else 1


class PanicsInDriver(Counting):
    ticks: int = 1

    def increment(self):
        assert not InterpretedWalk.is_running
        return 1


def hunt(model, walks=6, **options):
    return check(model, search="hunt", walks=walks, workers=1, time_limit=3600, **options).report


def notes_of(report):
    return "\n".join((*report.notes, *report.exploration.notes))


class TicksInTurn(PlanStrategy):
    def run(self):
        ticks = self.roles.indexes(e for e in self.roles.table.events if e.family == "tick")
        for node in [0, 1, 2] * 4:
            self.plan.fire(ticks, node)
            self.plan.exchange([0, 1, 2])


@pytest.fixture
def ticks_in_turn(monkeypatch):
    """With any seed, all nodes use up their ticks between two samples."""
    monkeypatch.setattr(mix, "HUNT_STRATEGIES", (TicksInTurn,))
    monkeypatch.setattr(sampler, "LOOK_PERIODS", (200,))
    monkeypatch.setattr(sampler, "LOOK_PERIOD_WEIGHTS", (1,))


def test_a_suspicion_becomes_a_short_run_of_the_checker(ticks_in_turn):
    report = hunt(Counting.model())
    (result,) = report.decisive
    assert [action.name for action, _ in result.run[1:]] == ["tick"] * 3
    counts = report.exploration.counts
    assert counts.tallies["sampled_walks"] == counts.walks


@pytest.mark.parametrize(("ticks", "options"), [(2, {}), (4, {"depth": 2})])
def test_the_bounds_of_the_user_hold(ticks, options):
    assert not hunt(Counting.model(ticks=ticks), **options).decisive


def test_a_misleading_sample_is_dismissed(ticks_in_turn):
    report = hunt(Gradual.model())
    assert gate(report).exit_code == 0
    assert report.exploration.counts.tallies["dismissed_suspicions"] > 0
    assert "no violation within the scope" in notes_of(report)


@pytest.mark.parametrize("adapter", [JumpsInDriver, PanicsInDriver])
def test_a_violation_that_only_the_driver_saw_is_no_finding_and_no_pass(adapter, monkeypatch):
    monkeypatch.setattr(Sampler, "is_available", True)
    report = hunt(adapter.model(), walks=3)
    assert not report.decisive
    assert gate(report).exit_code != 0
    assert "inside the driver, but not when" in gate(report).reasons[0]


@pytest.mark.release
@pytest.mark.parametrize("adapter", [JumpsInDriver, PanicsInDriver])
def test_a_depth_limit_does_not_hide_a_violation_within_it(adapter, monkeypatch):
    monkeypatch.setattr(Sampler, "is_available", True)
    report = hunt(adapter.model(), walks=3, depth=1)
    assert "inside the driver, but not when" in "".join(gate(report).reasons)


def test_a_panic_in_a_reboot_beyond_the_depth_limit_is_dismissed():
    class Fragile(Counting):
        def __init__(self, id, peers, disk, send):
            assert id == "n2" or "started" not in disk
            disk["started"] = True
            super().__init__(id, peers, disk, send)

    beds = beds_of(hunt_plan(Fragile.model()))
    roles = beds.roles({})
    walk = InterpretedWalk(roles, {}, seed=0, max_steps=2)
    with pytest.raises(WalkEndedError):
        walk.run([ops.reboot([1]), ops.reboot([0])])
    (suspicion,) = Screening(walk, []).suspicions
    case = SampledCase(walk, roles, {}, 0, 2, None, len(walk.trail))
    # Shortening would remove the first reboot.
    assert Examination(beds, case, suspicion, 2, lambda: True).run((), Baseline()) == {}
    (finding,) = Examination(beds, case, suspicion, 3, lambda: True).run((), Baseline()).values()
    assert not finding.objection


@pytest.mark.parametrize("adapter", [JumpsInDriver, PanicsInDriver])
def test_plans_that_disagree_with_the_interpreter_are_not_used(adapter):
    report = hunt(adapter.model(), walks=2)
    assert "sampled_walks" not in report.exploration.counts.tallies
    assert "behave differently" in notes_of(report)


def test_a_property_of_faults_is_left_to_the_walks_of_the_checker(monkeypatch):
    @invariant
    def nobody_crashes(views, world):
        return not world.down

    model = type("Fragile", (Counting,), {"properties": (nobody_crashes,)}).model()
    report = hunt(model)
    assert not report.decisive
    assert "only they can see nobody_crashes" in notes_of(report)
    monkeypatch.setattr(shares, "HIGH_STEPWISE_SHARE", 0.5)
    assert hunt(model, walks=30).decisive


def test_a_scope_that_plans_cannot_express_is_not_sampled():
    assert can_sample(hunt_plan(Counting.model()).system())
    assert not can_sample(hunt_plan(Counting.model(), timing="synchronous").system())


@pytest.mark.parametrize("stepwise_walks", [0, 100])
def test_a_history_that_is_too_long_is_neither_an_error_nor_a_pass(stepwise_walks, monkeypatch):
    monkeypatch.setattr(shares, "FIRST_STEPWISE_WALKS", stepwise_walks)
    monkeypatch.setattr(mix, "HUNT_STRATEGIES", (Clients,))
    monkeypatch.setattr(suspicions, "MAX_ORDERS", 1)
    monkeypatch.setattr(trial, "MAX_ORDERS", 1)
    report = hunt(SmallRaft.model(), walks=2, depth=40, properties=["linearizable"])
    assert not report.decisive
    assert report.exploration.counts.tallies["unchecked_histories"] == 2
    assert "most histories were too long for the linearizability test" in gate(report).reasons


def with_leader(adapter, **rules):
    """n1 leads and has committed a write. n3 has received nothing."""
    roles = beds_of(hunt_plan(adapter.model(), **rules)).roles({})
    walk = InterpretedWalk(roles, {}, seed=0, max_steps=100)
    plan = PlanBuilder(walk, roles, Random(0))
    plan.elect(0, [0, 1])
    plan.fire(roles.writes, 0)
    plan.exchange([0, 1])
    assert plan.leader() == 0
    return walk, plan


class ReadsNothing(SmallRaft):
    def serve_read(self, id):
        self.answer(id, 0)


class ForgetsTerm(SmallRaft):
    def __init__(self, id, peers, disk, send):
        disk["term"] = 0
        super().__init__(id, peers, disk, send)


@pytest.mark.parametrize(
    ("adapter", "names"),
    [(SmallRaft, []), (ReadsNothing, ["linearizable"]), (ForgetsTerm, ["terms_never_fall"])],
)
def test_samples_show_histories_and_the_effect_of_a_crash(adapter, names):
    walk, plan = with_leader(adapter)
    plan.fire(plan.roles.reads, 0)
    # The version falls in the crash, which its property allows.
    plan.reboot(0)
    plan.views()
    screening = Screening(walk, plan.system.protocol.properties)
    assert [suspicion.name for suspicion in screening.suspicions] == names


@history(0)
def highest_term(seen, before, after):
    return max(seen, after.term)


@reachable
def shows_second_term(views):
    return any(view.term > 1 for view in views)


@reachable(folds=[highest_term])
def had_second_term(views, term):
    return term > 1


@pytest.mark.parametrize("precondition", [shows_second_term, had_second_term])
def test_a_precondition_must_be_met_before_the_recovery_phase(precondition):
    walk, plan = with_leader(SmallRaft)
    length = len(walk.trail)
    plan.elect(1, [0, 1])
    plan.views()
    prop = invariant(about=precondition)(stays_below_three.function)
    assert [*Screening(walk, [prop]).applicable(set())] == [prop.name]
    assert [*Screening(walk, [prop], length).applicable(set())] == []


def test_the_operations_of_a_recovery_phase_are_not_counted(monkeypatch):
    # Without requests, further walks would wait in vain for an answered operation.
    monkeypatch.setattr("splitbrain.checks.hunt_runner.hunting.MAX_FURTHER_WALKS", 1)
    tallies = hunt(SmallRaft.model(), walks=3, requests=0).exploration.counts.tallies
    assert tallies["recovery_steps"] > 0
    assert tallies["operations"] == 0


class IgnoresReads(SmallRaft):
    def serve_read(self, id):
        pass


class NeverResends(SmallRaft):
    def beat(self):
        for peer in self.peers:
            self.send(peer, "append", 0, [], 0)

    def replicate(self, peer):
        if peer != "n3":
            super().replicate(peer)


class VotesOnce(SmallRaft):
    def may_vote_for(self, candidate, position):
        return self.term == 1 and candidate == "n1"


class WritesOnce(SmallRaft):
    def propose(self, value, id):
        if len(self.log) < 2:
            super().propose(value, id)


class Ambitious(SmallRaft):
    recovery = attrs.evolve(SmallRaft.recovery, goal=lambda views: "never")


@pytest.mark.parametrize(
    ("adapter", "core", "stage"),
    [
        (SmallRaft, (0, 1, 2), ""),
        (SmallRaft, (1, 2), ""),
        (VotesOnce, (1, 2), progress.LEADER),
        (NeverResends, (0, 2), progress.CATCH_UP),
        (WritesOnce, (0, 1), progress.COMMIT),
        (Ambitious, (0, 1), progress.GOAL),
        (IgnoresReads, (0, 1), progress.READ),
    ],
)
def test_the_quick_phase_names_the_missing_stage(adapter, core, stage):
    walk, plan = with_leader(adapter, requests=1)
    phase = QuickRecovery(walk, plan.roles, Ending(core, loses_messages=True))
    assert phase.missing_stage(is_brief=True) == stage


def test_a_stuck_sample_is_confirmed_by_the_phase_of_the_checker():
    plan = hunt_plan(IgnoresReads.model())
    walks = hunter.Hunter(plan.system, plan.properties, seed=0, depth=5, mode=HUNT_IN_CODE)
    (finding,) = next(filter(None, (walks.walk(n, ["recovers"]) for n in range(20)))).values()
    assert finding.stall.stage == progress.READ


def test_an_ending_keeps_to_the_budgets():
    walk, plan = with_leader(SmallRaft, crashes=1, drops=0)

    def endings():
        return {draw_ending(walk, plan.roles, Random(seed)) for seed in range(20)}

    assert Ending((1, 2), loses_messages=False) in endings()
    walk.run([ops.reboot([2]), ops.look()])
    assert endings() == {Ending((0, 1, 2), loses_messages=False)}


def test_a_suspicion_is_new_unless_an_examined_one_can_explain_it():
    triage = Triage()
    stuck = Suspicion("recovers", progress.LEADER, 0)
    triage.record_new(stuck, frozenset({"crash"}))
    assert not triage.is_new(stuck, frozenset({"crash", "compact"}))
    assert triage.is_new(stuck, frozenset({"compact"}))
    assert triage.is_new(stuck._replace(symptom=progress.READ), frozenset({"crash"}))
    for _ in range(MAX_NEW_SUSPICIONS):
        triage.record_new(stuck, frozenset({"crash"}))
    assert not triage.is_new(stuck, frozenset())


def test_dismissed_suspicions_hide_none_within_the_bounds():
    triage = Triage()
    walk, plan = with_leader(ReadsNothing)
    lengths = len(walk.trail), len(walk.history)
    plan.fire(plan.roles.reads, 0)
    plan.views()
    properties = plan.system.protocol.properties
    (late,) = Screening(walk, properties, *lengths).suspicions
    lengths = len(walk.trail), len(walk.history)
    walk.run([ops.fire(plan.roles.reads, [0]), ops.look()])
    (bounded,) = Screening(walk, properties, *lengths).suspicions
    for _ in range(MAX_NEW_SUSPICIONS):
        assert triage.is_new(late, frozenset())
        triage.record_new(late, None)
    assert not triage.is_new(late, frozenset())
    assert triage.is_new(bounded, frozenset())


@invariant
def one_runs(views):
    return any(view.up for view in views)


@pytest.mark.parametrize(
    ("adapter", "rules", "own", "is_high"),
    [
        (SmallRaft, {}, stays_below_three, False),
        (SmallRaft, {"restarts": 0}, stays_below_three, True),
        (SmallRaft, {}, one_runs, True),
        (SmallRaft, {}, rises_by_one, True),
        (Counting, {}, stays_below_three, True),
    ],
)
def test_the_checker_takes_more_walks_if_samples_miss_more(
    adapter, rules, own, is_high, monkeypatch
):
    monkeypatch.setattr(shares, "HIGH_STEPWISE_SHARE", 1)
    plan = hunt_plan(adapter.model(), **rules)
    assert shares.lasting_share(beds_of(plan).roles({}), [*plan.properties, own]) == is_high


def test_a_hunt_of_few_walks_checks_most_of_them_after_every_step(monkeypatch):
    monkeypatch.setattr(shares, "HALVING_WALKS", 100)
    report = hunt(Counting.model(ticks=1), walks=20)
    assert report.exploration.counts.tallies.get("sampled_walks", 0) < 10


def test_equal_messages_at_the_start_stay_apart_in_a_set_network():
    class Greeting(Counting):
        def __init__(self, id, peers, disk, send):
            super().__init__(id, peers, disk, send)
            self.greet()
            self.greet()

    roles = beds_of(hunt_plan(Greeting.model(), network="set")).roles({})
    walk = InterpretedWalk(roles, {}, seed=0, max_steps=100)
    walk.run([ops.deliver([0], [1], count=5)])
    assert [ordinal for _, _, _, ordinal, _ in walk.trail] == [0, 1]


@pytest.mark.release
def test_familiar_suspicions_keep_a_share_of_the_work():
    triage = Triage()
    triage.record_familiar(100)
    triage.count_walk(100)
    assert not triage.has_credit
    triage.count_walk(1000)
    assert triage.has_credit

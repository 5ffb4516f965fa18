"""The recovery phase of a hunt, and the scope that a hunt chooses."""

import json

import pytest

from splitbrain import Budget, Environment, Recovery, Simulation, at_rest, bound, check, timeout
from splitbrain.checks.hunt_runner import hunting
from splitbrain.errors import ModelError, UnsoundError, UsageError
from splitbrain.loading.transfer import MARK
from tests.implementation import stores
from tests.implementation.stores import Store

HUNT = "--search", "hunt", "--walks", 20, "--workers", 1


def hunt(adapter=Store, bug="", **options):
    return check(adapter.model(bug=bug), **{"search": "hunt", "walks": 15} | options)


def declaring(**members):
    return type("Declaring", (Store,), members)


@pytest.mark.release
@pytest.mark.parametrize("suffix", [pytest.param("trace", marks=pytest.mark.ci), "json"])
def test_a_stuck_cluster_is_shortened_exported_and_replayed(suffix, command, tmp_path):
    trace, run = tmp_path / f"run.{suffix}", tmp_path / "run.jsonl"
    options = "--set", "bug=silent", "--property", "recovers", "--out", trace, "--out", run
    assert command("check", stores.__file__, *HUNT, *options) == 13
    assert "recovers: 1 step" in command.out and "no progress in 150 rounds" in command.out
    header, *lines = map(json.loads, run.read_text().splitlines())
    assert header["recovery"]["stage"] == "catch up on every node without a new write"
    assert {line.get("round") for line in lines} == {None, *range(1, 151)}
    assert command("replay", trace, "--model", stores.__file__) == 0
    trace.write_text(trace.read_text().replace('"silent"', '"none"'))
    assert command("replay", trace, "--model", stores.__file__) != 0
    assert "the cluster recovers" in command.out


@pytest.mark.release
def test_a_finding_has_the_final_views_and_the_steps_that_repeat():
    trace = hunt(bug="silent", properties=("recovers",)).traces["recovers"]
    assert [dict(view)["version"] for _, view in trace.recovery.views] == ["1", "0", "0"]
    assert {line for line, _ in trace.recovery.repeating} == {"n1 resend(n2)", "n1 resend(n3)"}
    with pytest.raises(AssertionError, match="no progress"):
        Simulation.from_trace(trace, Store.__protocol__()).assert_holds()


@pytest.mark.release
@pytest.mark.parametrize(
    "options",
    [{}, {"network": "fifo"}, {"network": "set"}, {"timing": "synchronous"}, {"partitions": 1},
     {"heal": "never"}, {"pauses": 1, "duplicates": 1}, {"rollouts": 1}, {"restarts": 0}, {"depth": 5}],
)  # fmt: skip
def test_a_correct_cluster_recovers_but_never_holds(options):
    report = hunt(**options)
    tallies = report.report.exploration.counts.tallies
    assert {*report.verdicts.values()} == {"undetermined"}
    assert tallies["recovered"] == tallies["recovery_phases"] > 0


def test_the_phase_loses_no_message_that_the_fault_model_keeps():
    assert hunt(bug="silent", network="fifo", drops=0, crashes=0).verdict == "undetermined"


def test_a_panic_in_the_phase_is_a_finding():
    report = check(Store.model(bug="panics", resends=0), search="hunt", walks=5)
    assert "n1 panics during recovery" in report.traces["recovers"].reason


@pytest.mark.release
def test_an_adapter_can_add_a_goal():
    recovery = Recovery(periodic="resend", goal=lambda views: views[0].version < 2, rounds=3)
    trace = hunt(declaring(recovery=recovery)).traces["recovers"]
    assert (trace.length, trace.recovery.rounds) == (2, 3) and "goal" in trace.recovery.stage


@pytest.mark.release
def test_a_core_must_be_a_quorum_of_the_declared_voters():
    timers = {"periodic": "resend", "election": "resend", "rounds": 5}
    trace = hunt(declaring(recovery=Recovery(**timers)), walks=40).traces["recovers"]
    assert trace.recovery.core == ("n2", "n3") and "never fired: resend" in trace.reason
    fixed = Recovery(**timers, voters=lambda view: [{"n1"}])
    assert hunt(declaring(recovery=fixed), walks=40).verdict == "undetermined"


@pytest.mark.release
def test_only_a_hunt_has_the_phase():
    assert "recovers" not in check(Store.model(), all_properties=True).verdicts
    with pytest.raises(UnsoundError, match="only --search hunt"):
        check(Store.model(), properties=("recovers",))


@pytest.mark.parametrize(
    ("members", "error"),
    [
        ({"recovery": Recovery(periodic="resnd")}, 'did you mean "resend"'),
        ({"recovery": Recovery(write="resend")}, "not the name of a @request"),
        ({"recovery": Recovery(rounds=0)}, "positive"),
        ({"recovery": Recovery(voters=lambda view: ["n1"])}, "a list of sets"),
        ({"recovery": Recovery(goal=lambda views: 1 / 0)}, "ZeroDivisionError"),
        ({"recovery": None, "recover": Recovery()}, "name it recovery"),
    ],
)
def test_a_wrong_declaration_is_an_error(members, error):
    with pytest.raises(ModelError, match=error):
        hunt(declaring(**members))


@pytest.mark.release
def test_a_report_names_a_property_that_was_never_evaluated(monkeypatch):
    # Without requests, further walks would wait in vain for an answered operation.
    monkeypatch.setattr("splitbrain.checks.hunt_runner.hunting.MAX_FURTHER_WALKS", 1)

    @at_rest()
    def settled(views):
        """Nothing is wrong."""
        return False

    report = hunt(declaring(properties=(settled,)), walks=2, crashes=0, properties=("settled",))
    assert "settled was never evaluated: no walk reached a quiescent state" in report.report.notes
    assert not any("never evaluated" in note for note in hunt().report.notes)
    assert any("A read sees a write" in note for note in hunt(requests=0).report.notes)


@pytest.mark.release
def test_a_hunt_keeps_the_budgets_that_are_set_and_names_the_others():
    diskless = declaring(environment=Environment(budget=Budget(crashes=0, requests=1)))
    report = hunt(diskless, walks=1).report
    assert report.plan.environment.budget == Budget(requests=1, drops=1000)
    assert "scope to resends=30, drops=1000;" in report.notes[0]
    assert hunt(restarts=1, walks=1).report.plan.environment.budget.restarts == 1
    with pytest.raises(UsageError, match="no effect"):
        hunt(restarts=1, crashes=0)


def test_an_event_knows_the_least_bound_that_allows_it():
    class Growing(Store):
        entries: int = bound(1)

        @timeout(limit=lambda self: len(self.log) < self.entries)
        def grow(self):
            self.log.append(0)

    run = Simulation(Growing.model(entries=5, resends=4))
    table = {handler.name: handler for handler in run.system.model_cache.table}
    for name, first in ("grow", 0), ("resend(n2)", 1):
        for headroom in range(first, 5):
            assert run.system.subject.headroom(table[name], run.local("n1")) == headroom
            run.timeout("n1", name)


@pytest.mark.release
def test_every_worker_runs_recovery_phases(monkeypatch):
    monkeypatch.setattr(hunting, "ALONE_SECONDS", 0)
    monkeypatch.delenv(MARK)
    report = hunt(workers=2).report
    counts = report.exploration.counts
    assert report.workers == 2 and counts.tallies["recovery_phases"] == counts.walks

"""Varied settings, groups of findings, and the results by which a hunt gates a build."""

import json
from itertools import count
from pathlib import Path

import pytest

from splitbrain import Id, Recovery, check
from splitbrain.checks.hunt_runner import findings as hunt_findings
from splitbrain.checks.hunt_runner import hunting
from splitbrain.errors import UsageError
from splitbrain.loading.transfer import MARK
from splitbrain.properties.replication import log_matching
from splitbrain.properties.views.logs import LogView
from splitbrain.runs.rerun import rerun
from splitbrain.search.hunt import findings, self_test
from splitbrain.search.hunt.view_types import view_mistakes
from splitbrain.search.hunt.watching import Watcher
from splitbrain.traces.formats.schedule import dump, load, read
from tests.implementation import stores
from tests.search.hunt import ballots
from tests.support.clock import Clock
from tests.support.output_schema import VALIDATOR
from tests.support.small_raft import SmallRaft, builder_for, elects, new_scheduler


@pytest.fixture
def hunt(command, monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(findings, "EXTRA_WALKS", 40)

    def hunt(bugs, *options, walks=40, workers=1, seconds=3600, adapter=ballots.__file__):
        monkeypatch.setenv("BUGS", bugs)
        limits = f"--workers={workers}", f"--time-limit={seconds}", f"--walks={walks}"
        code = command("check", adapter, "--search=hunt", *limits, *options)
        hunt.text = " ".join(command.out.split())
        return code

    return hunt


@pytest.mark.release
def test_a_finding_keeps_only_the_settings_that_it_needs(hunt, command):
    assert hunt("hasty", "--out=run.trace") == 12
    assert "the run of election_safety needs hasty=true parameters that varied" in hunt.text
    assert read("run.trace").knobs == {"nodes": 3, "hasty": True, "colour": "red", "fixed": 0}
    assert command("replay", "run.trace", "--model", ballots.__file__) == 0
    assert hunt("", "--from=run.trace") != 12


def test_the_number_of_nodes_varies_and_the_verdict_names_it(hunt):
    assert hunt("two", walks=100) == 12
    assert "needs nodes=5" in hunt.text
    assert "scope 5 nodes" in hunt.text


def test_a_parameter_that_the_user_sets_stays_fixed(hunt):
    assert hunt("hasty two", "--set=hasty=false", "--nodes=3") == 20
    assert "varied: colour parameters that never varied: nodes, hasty, fixed" in hunt.text


@pytest.mark.release
def test_workers_draw_the_same_settings_and_know_the_baseline(hunt, monkeypatch):
    monkeypatch.setattr(hunting, "ALONE_SECONDS", 0)
    monkeypatch.delenv(MARK)
    for workers in 1, 2:
        assert hunt("hasty", f"--out={workers}.trace", workers=workers) == 12
    assert Path("1.trace").read_text() == Path("2.trace").read_text()
    assert hunt("hasty", "--findings=found", "--accept") == 20
    assert hunt("hasty", "--findings=found", "--ci", workers=2) == 0


class TwoStalls(stores.Store):
    recovery = Recovery(periodic="resend", write="put", goal=lambda views: False, rounds=20)


@pytest.mark.release
def test_a_stuck_cluster_does_not_hide_another_and_no_walk_counts_twice():
    report = check(TwoStalls.model(bug="silent"), search="hunt", walks=12, time_limit=3600)
    stages = {name: trace.recovery.stage.split()[0] for name, trace in report.traces.items()}
    assert (set(stages), set(stages.values())) == ({"recovers", "recovers_2"}, {"catch", "reach"})
    assert report.report.exploration.counts.tallies["recovery_phases"] == 12
    for trace in report.traces.values():
        replayed, _ = rerun(load(dump(trace)), report.report.plan.model)
        assert replayed.reason == trace.reason


def test_shortening_gets_a_fifth_of_the_time(monkeypatch):
    clock = Clock(monkeypatch)
    begun = clock.now

    def shorten_forever(investigation, must_stop):
        while not must_stop():
            clock.now += 1

    monkeypatch.setattr(hunt_findings.Investigation, "shorten", shorten_forever)
    monkeypatch.setenv("BUGS", "twice")
    report = check(ballots.Ballot.model(), search="hunt", time_limit=100)
    assert clock.now - begun == 20
    assert any("shortening ended early" in note for note in report.report.notes)
    assert any("--findings" in note for note in report.report.notes)


def test_a_model_is_not_advised_to_save_findings(command, monkeypatch):
    monkeypatch.setattr(hunt_findings.Findings, "lacked_time", True)
    command("check", "bully/leader-on-each-side", "--search=hunt", "--workers=1")
    assert "shortening ended early" in command.out
    assert "--findings" not in command.out


def test_a_continued_hunt_is_not_advised_to_save_findings(hunt, monkeypatch):
    monkeypatch.setattr(hunt_findings.Findings, "lacked_time", True)
    assert hunt("twice", "--out=run.trace") == 12
    assert "save the runs with --findings" in hunt.text
    assert hunt("twice", "--from=run.trace") == 12
    assert "shortening ended early" in hunt.text
    assert "--findings" not in hunt.text


def test_a_clean_hunt_passes_only_with_the_option(hunt, command):
    assert hunt("", walks=10) == 20
    assert hunt("", "--ci", "--json", walks=10) == 0
    report = json.loads(command.out)
    VALIDATOR.validate(report)
    assert (report["verdict"], report["ci"]["passed"], command.err) == ("undetermined", True, "")


@pytest.mark.release
@pytest.mark.parametrize(
    ("bugs", "code", "reason"),
    [
        ("never", 21, "no walk elected a leader"),
        ("random", 21, "most runs do not repeat"),
        ("twice", 12, "election_safety is violated"),
        ("twice random", 14, "a violation did not repeat"),
    ],
)
def test_a_hunt_that_shows_nothing_or_a_bug_fails(hunt, bugs, code, reason):
    assert hunt(bugs, "--ci", "--out=run.trace", walks=12) == code
    assert f"--ci failed: {reason}" in hunt.text
    with pytest.raises(AssertionError, match=reason):
        check(ballots.Ballot.model(), search="hunt", walks=12, time_limit=3600).assert_passes()


@pytest.mark.release
def test_a_violation_that_does_not_repeat_is_saved_with_its_first_difference(hunt):
    assert hunt("twice random", "--out=run.trace", walks=12) == 14
    assert "No violation was found" not in hunt.text
    header, *lines = map(json.loads, Path("run.unrepeated-1.jsonl").read_text().splitlines())
    assert " campaign) of a trace did not occur" in header["message"]
    assert lines[-1]["view"]["leads"]


def test_that_violation_replaces_no_file_of_the_user(hunt):
    notes = Path("run.unrepeated-1.jsonl")
    notes.write_text('{"my": "notes"}\n')
    assert hunt("twice random", "--out=run.trace", walks=12) == 14
    assert "the run was not saved" in hunt.text
    assert notes.read_text() == '{"my": "notes"}\n'


def test_a_saved_run_is_no_output(hunt, command):
    assert hunt("hasty", "--findings=found") == 12
    (saved,) = Path("found").iterdir()
    assert hunt("", "--findings=found", f"--out={saved}") == 2
    assert "also an input" in command.err
    assert saved.exists()


def test_a_missing_temporary_folder_does_not_hide_that_violation(hunt, monkeypatch):
    monkeypatch.setattr("tempfile.tempdir", "absent")
    assert hunt("twice random", walks=12) == 14
    assert "the run was not saved" in hunt.text


@pytest.mark.release
def test_a_saved_run_is_replayed_before_any_walk(hunt):
    assert hunt("hasty", "--findings=found") == 12
    assert hunt("hasty", "--findings=found", "--seed=9") == 12
    assert "still fails" in hunt.text
    assert " 0 walks" in hunt.text
    assert len(list(Path("found").iterdir())) == 1


#: A fix is recognised only if the voter has sent a vote before. In a hunt's run, it may be a candidate.
SECOND_VOTE = """version = 1
model = "ballots.py:Ballot"
set = {nodes = 3, hasty = true}
default = {colour = "red", fixed = 0}
world = {crashes = 12, restarts = 12, drops = 1000}
harness = {random = "varied", recovery = 2}
property = "election_safety"
reason = "n1 and n3 both lead in term 1"

 1  n1 campaign
 2  n2 Message ← n1 (ask, '')
 3  n1 Message ← n2 vote
 4  n3 campaign
 5  n2 Message ← n3 (ask, '')
 6  n3 Message ← n2 vote
"""


def test_a_saved_run_passes_after_a_fix_unless_it_cannot_be_followed(hunt):
    Path("found").mkdir()
    Path("found/second-vote.trace").write_text(SECOND_VOTE, encoding="utf-8")
    assert hunt("hasty", "--findings=found") == 12
    assert "still fails" in hunt.text
    assert hunt("", "--findings=found", "--ci", walks=10) == 0
    assert hunt("never", "--findings=found", "--ci", walks=10) == 21
    assert "cannot be followed (step " in hunt.text


@pytest.mark.release
@pytest.mark.parametrize(
    ("known", "later"),
    [
        ("hasty", "hasty twice"),
        ("twice", "forgets"),
        ("forgets", "forgets twice"),
        ("n3", "n3 forgets"),
    ],
)
def test_another_finding_of_an_accepted_property_fails(hunt, known, later):
    options = "--findings=found", "--nodes=3", "--ci"
    assert hunt(known, *options, "--accept", walks=100) == 0
    assert "Only accepted violations were found" in hunt.text
    model = ballots.Ballot.model(nodes=3)
    check(model, search="hunt", walks=30, seed=1, time_limit=3600, findings="found").assert_passes()
    assert hunt(later, *options, walks=300) == 12


@pytest.mark.release
def test_a_stuck_cluster_can_be_accepted(hunt):
    options = {"adapter": stores.__file__, "walks": 15}
    assert hunt("", "--set=bug=silent", "--findings=found", "--accept", "--ci", **options) == 0
    assert hunt("", "--set=bug=panics", "--findings=found", "--ci", **options) in (12, 13)


def test_wrong_options_and_files_are_errors(hunt, command):
    assert hunt("", "--accept") == 2
    assert command("check", "paxos", "--ci") == 2
    assert hunt("", "--findings=found", adapter="paxos") == 2
    Path("empty.trace").touch()
    assert hunt("", "--findings=empty.trace/found") == 2
    assert hunt("", "--findings=.", "--ci") == 2
    assert "empty.trace" in command.err
    with pytest.raises(UsageError, match="assert_holds"):
        check(stores.Store.model(), depth=1).assert_passes()


def test_the_self_test_warns_and_the_hunt_still_runs(hunt, command):
    assert hunt("number random", walks=6) == 20
    assert command.err.count("warning: self-test:") == 2
    assert "`follows` is 7" in hunt.text
    assert "is not deterministic" in hunt.text


@pytest.mark.release
def test_the_self_test_names_the_stage_that_fails_without_faults(capsys):
    check(TwoStalls.model(), search="hunt", walks=1)
    assert "without faults did not reach the adapter's goal: check" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("fields", "wrong"),
    [
        ({"term": 1, "log": ((1, "x"),), "committed": frozenset({(1, (1, "x"))})}, []),
        ({"term": "1", "leads": 1}, ["leads", "term"]),
        ({"id": Id("n", 2)}, ["id"]),
        ({"log": (1, 2)}, ["log"]),
        ({"log": ((1, "x", 3),)}, ["log"]),
        ({"log": (), "committed": frozenset({(0, "x")})}, ["committed"]),
    ],
)
def test_views_are_compared_with_their_annotations(fields, wrong):
    node = Id("n", 1)
    mistakes = view_mistakes(LogView(**{"id": node, **fields}), node, [node])
    assert sorted(field for field, _ in mistakes) == wrong


def test_the_self_test_repeats_no_walk_after_its_time_is_spent(monkeypatch):
    monkeypatch.setattr(self_test, "monotonic", count(0, self_test.MAX_SECONDS).__next__)
    repetitions = []
    monkeypatch.setattr(self_test, "_repeat", lambda *arguments: repetitions.append(arguments))
    check(ballots.Ballot.model(), search="hunt", walks=5, time_limit=3600)
    assert len(repetitions) == 1


@pytest.mark.release
def test_a_property_is_evaluated_during_a_partition():
    scheduler = new_scheduler(SmallRaft.model(), partitions=1)
    walk = scheduler.walk
    assert elects(builder_for(scheduler), 0, [0, 1])
    before = walk.state
    assert scheduler.attempt_any(scheduler.table.faults("cut"), 0)
    watcher = Watcher(walk.system, [log_matching])
    watcher.affected(before, walk.state)
    assert watcher.applies(log_matching, walk.state)

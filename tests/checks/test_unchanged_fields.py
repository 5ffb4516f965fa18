"""A report names the fields that an `--invariant` reads, but that its search never saw change."""

import pytest

from splitbrain.checks.hunt_runner import hunting
from splitbrain.checks.hunt_runner.team import HuntTeam
from splitbrain.loading.transfer import MARK
from tests.support.cli_samples import write_model

#: Only `leads` changes. No evaluation needs to read `voted`.
QUESTION = "all(n.leads or n.term == 1 or n.voted for n in nodes if n.id.number and not n.follows)"
COMPLETE = "read by invariant, but never changed in this scope: "
PARTIAL = "read by invariant, but never changed in the part of this scope that was searched: "
OWN_VIEW = (
    ("(one_leader, terms_never_fall, a_leader_is_elected)", "()"),
    ("return (one_leader,)", "return ()"),
    ("return LeaderView(id=s.id, leads=s.holds, term=1)", "return s"),
)


def named(report):
    return [note for note in report["notes"] if note.startswith("read by")]


@pytest.mark.release
@pytest.mark.parametrize(
    "option",
    ["--engine=reference", "--engine=table", "--reduce"],
)
def test_a_complete_search_names_them_once(command, tmp_path, option):
    words = ("check", write_model(tmp_path), "--invariant", QUESTION, "--crashes=0", option)
    report = command.json(*words)
    assert named(report) == [f"{COMPLETE}follows, term, voted"]
    assert report["never_acted"]["fields"] == ["follows", "term", "voted"]
    assert command(*words) == 0
    assert command.out.count("never changed") == 1


@pytest.mark.parametrize(
    ("options", "fields"),
    [
        ("--depth=0", "follows, leads, term, voted"),
        ("--depth=2", "follows, term, voted"),
        ("--search=random --walks=3", "follows, term, voted"),
        ("--search=hunt --walks=3 --workers=1", "follows, term, voted"),
    ],
)
def test_an_incomplete_search_speaks_only_of_its_part(command, tmp_path, options, fields):
    report = command.json("check", write_model(tmp_path), "--invariant", QUESTION, *options.split())
    assert named(report) == [PARTIAL + fields]
    assert report["never_acted"]["fields"] == []


def test_a_field_that_differs_only_between_processes_is_named(command, tmp_path):
    model = write_model(tmp_path, ("term=1", "term=s.id.number"))
    report = command.json("check", model, "--invariant", "all(n.term for n in nodes)")
    assert named(report) == [f"{COMPLETE}term"]


@pytest.mark.parametrize(("crashes", "lines"), [(0, [f"{COMPLETE}up"]), (1, [])])
def test_a_crash_changes_a_view(command, tmp_path, crashes, lines):
    question = ("--invariant", "any(n.up for n in nodes)", f"--crashes={crashes}")
    assert named(command.json("check", write_model(tmp_path), *question)) == lines


def test_computed_fields_and_those_of_methods_are_named(command, tmp_path):
    members = """passed: int = 0
    spare: int = 0
    is_tired = property(lambda self: self.passed > 5)

    def is_fine(self):
        return self.holds or not self.spare"""
    model = write_model(tmp_path, ("passed: int = 0", members), *OWN_VIEW)
    question = "all(n.is_fine() and not n.is_tired for n in nodes)"
    report = command.json("check", model, "--invariant", question)
    assert named(report) == [f"{COMPLETE}is_tired, spare"]


def test_nothing_is_named_beside_a_counterexample(command, tmp_path):
    question = ("--invariant", "not nodes[2].leads or nodes[2].follows is not None")
    report = command.json("check", write_model(tmp_path), *question)
    assert (report["verdict"], named(report)) == ("violated", [])


@pytest.mark.release
def test_a_change_that_only_a_worker_has_seen_counts(command, tmp_path, monkeypatch):
    def take_no_further_walk(team):
        if team.workers:
            team._own_walks[0] = team.max_walks
        return False

    monkeypatch.delenv(MARK)
    monkeypatch.setattr(hunting, "ALONE_SECONDS", 0)
    monkeypatch.setattr(HuntTeam, "_take_own_walk", take_no_further_walk)
    recorded = []
    monkeypatch.setattr(
        hunting.FieldWatch, "record", lambda watch, _: recorded.append(watch.changed)
    )
    options = ("--search=hunt", "--walks=6", "--workers=2")
    command("check", write_model(tmp_path), "--invariant", QUESTION, *options)
    assert recorded[0] == {"leads"}


@pytest.mark.release
@pytest.mark.parametrize("option", ["--no-reduce", "--symmetry", "--reduce"])
def test_a_shipped_model_is_no_exception(command, option):
    question = "len({n.follows for n in nodes if n.follows and n.leads and n.voted and n.log}) <= 1"
    report = command.json("check", "raft", "--nodes=2", "--invariant", question, option)
    assert named(report) == [f"{COMPLETE}follows"]


@pytest.mark.release
def test_a_deep_check_names_those_of_its_base_scope(command, tmp_path):
    options = ("--deep", "--workers=1", "--invariant", QUESTION)
    report = command.json("check", write_model(tmp_path), *options)
    assert report["expressions"] == {"invariant": QUESTION}
    assert named(report) == [
        "read by invariant, but never changed in the base scope: follows, term, voted"
    ]

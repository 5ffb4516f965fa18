"""Bugs by their names, `--compare`, and `regress --out`."""

import re

import pytest

from splitbrain.cli.commands.explore import _open_bug
from splitbrain.cli.options.model_options import choose
from splitbrain.explore.runs import Runs
from splitbrain.runs.simulation import Simulation
from tests.support.places import ROOT

BUG = "bully/leader-on-each-side"
VOTING = f"{ROOT / 'tests/runs/voting.py'}:Voting"


def test_a_bug_is_checked_and_drawn_by_its_name(command, tmp_path):
    assert command("check", BUG, "--workers", 1, "-o", tmp_path / "bug.svg") == 12
    for text in (command.out, (tmp_path / "bug.svg").read_text(encoding="utf-8")):
        assert "quorum = majority instead of off" in text
        assert "DEAD" in text


def test_show_describes_a_bug(command):
    assert command.json("show", BUG) == command.json("bugs", "show", BUG)


def test_options_override_only_their_part_of_a_bug():
    row = choose(BUG, (), None, (), (), all_properties=False).plan
    plan = choose(BUG, (), 5, ["quorum=half"], (), all_properties=False, crashes=2).plan
    assert plan.values() == row.values() | {"nodes": 5, "quorum": "half"}
    assert plan.scope() == row.scope() | {"nodes": 5, "crashes": 2}
    assert plan.properties == row.properties


@pytest.mark.parametrize(("settings", "steps"), [([], 4), (["quorum=majority"], 0)])
def test_the_explorer_opens_a_bug_on_its_run_if_the_options_allow_it(settings, steps):
    selected = choose(BUG, (), None, settings, (), all_properties=False)
    runs = Runs(Simulation.from_plan(selected.plan), {}, selected.controls)
    trace, _ = runs.drawn(_open_bug(BUG, runs))
    assert trace.length == steps
    assert bool(trace.explanation.differences) == bool(steps)


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["bully/leader-on-each-sid"], BUG),
        ([BUG, "--config", "cluster.yml"], "both set the parameters"),
        ([BUG, "--from", "run.trace"], "both set the parameters"),
        ([VOTING, "--compare", "twice=true"], "has no parameter"),
        ([VOTING, "--compare", "Absent"], "has no model"),
        ([VOTING, "--compare", "Failing", "--compare", "VotesOnce"], "only one class"),
        ([VOTING, "--compare", "once=true", "--compare", "once=false"], "twice"),
    ],
)
def test_a_wrong_name_is_refused_before_the_search(command, arguments, message):
    assert command("check", *arguments) == 2
    assert message in " ".join(command.err.split())


@pytest.mark.parametrize(("fix", "file"), [("once=true", "run.trace"), ("VotesOnce", "run.json")])
def test_check_and_replay_compare_with_a_named_fix(command, tmp_path, fix, file):
    assert command("check", VOTING, "--workers", 1, "--compare", fix, "-o", tmp_path / file) == 12
    assert "(refuses)" in command.out
    assert command("replay", tmp_path / file, "--model", VOTING, "--compare", fix) == 0
    assert "(refuses)" in command.out
    assert command("replay", tmp_path / file, "--compare", fix) == 2
    assert "--model" in command.err


def test_regress_draws_each_bug_and_links_to_it(command, blessed, tmp_path):
    folder = tmp_path / "new" / "diagrams"
    assert command("regress", "--model", blessed, "--jobs", 1, "-o", folder) == 0
    links = re.findall(r'href="(.*?)"', (folder / "index.html").read_text(encoding="utf-8"))
    assert links == ["ring.RING-1.html", "ring.RING-1.svg"]
    for link in links:
        assert "keep = false instead of true" in (folder / link).read_text(encoding="utf-8")


@pytest.mark.release
def test_a_deployment_is_compared_with_its_verified_fix(command, tmp_path):
    config = ROOT / "examples/elasticsearch-unsafe.yml"
    out = tmp_path / "run.txt"
    assert command("check", "elasticsearch", "--config", config, "--workers", 1, "-o", out) == 12
    for text in (command.out, out.read_text(encoding="utf-8")):
        assert "Compared with the fix: set discovery.zen.minimum_master_nodes: 2" in text
        assert "` is false" not in text
        assert "with the fix: this step is not possible" in text
        assert "initial states differ" not in text

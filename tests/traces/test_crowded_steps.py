"""Diagrams omit the changes that no view shows, if a step has many."""

import pytest

from splitbrain.cli.main import run
from tests.support.places import ROOT

TRACE = ROOT / "models/elasticsearch_zen2/counterexamples/bootstrap-lists-differ.trace"
#: No view shows `acks` or the accepted members. The first changes only in crowded steps.
UNSEEN, SEEN, QUIET = "acks: added n2", "master: none → n2", "votes: added n1"


def written(source, folder, name, *options):
    assert run(["replay", str(source), "--quiet", "--out", str(folder / name), *options]) == 0
    return (folder / name).read_text()


@pytest.mark.release
def test_a_diagram_keeps_visible_changes_and_all_of_a_quiet_step(tmp_path):
    svg = written(TRACE, tmp_path, "run.svg")
    assert UNSEEN not in svg and "accepted.members: added" not in svg
    assert SEEN in svg and QUIET in svg and "+ 9 more changes" in svg
    written(TRACE, tmp_path, "run.json")
    assert written(tmp_path / "run.json", tmp_path, "again.svg") == svg


@pytest.mark.parametrize("arguments", [["run.txt"], ["run.svg", "--all-fields"]])
def test_the_text_and_the_option_keep_every_change(tmp_path, arguments):
    text = " ".join(written(TRACE, tmp_path, *arguments).split())
    assert UNSEEN in text and "more changes" not in text

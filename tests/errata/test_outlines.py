"""The reports of the published errors tell their stories, and mark the right processes and steps."""

import json

import pytest

from splitbrain import check
from splitbrain.traces.dot import to_dot
from splitbrain.traces.drawing import draw
from splitbrain.traces.html import to_html
from splitbrain.traces.mermaid import to_mermaid
from splitbrain.traces.render import render
from splitbrain.traces.story import story
from splitbrain.traces.svg import to_svg
from splitbrain.traces.text import trace_text
from tests.errata import test_published_runs as published
from tests.errata.test_published_runs import exchange, n1, n2, n3, n4, n5
from tests.support.outlines import assert_true_outline, outline_texts
from tests.support.pictures import assert_clean
from tests.support.places import ROOT

ERRATA = ROOT / "examples/errata"


def marked_cells(trace):
    return {
        (row.name, lane)
        for row in trace.explanation.rows
        for lane, cell in zip(trace.explanation.columns, row.cells, strict=True)
        if cell.marked
    }


def lost_promise():
    run = published.forget_a_promise("made_live.py:MadeLive")
    exchange(run, "Prepare", "Promise", n2, n4)
    run.timeout(n1, "propose")
    exchange(run, "Accept", "Ack", n1, n3, n5, slot=1)
    run.timeout(n2, "propose")
    exchange(run, "Accept", "Ack", n2, n3, n4, slot=1)
    return run.trace()


def test_a_forgotten_promise_takes_six_lines():
    trace = lost_promise()
    assert outline_texts(trace) == [
        "1-3 n2 campaign: Prepare(ballot (1, n2)) to n3, Promise from n3 ⇒ n2 role: candidate",
        "4-7 n3 crashes and restarts, and forgets promised (1, n2): Rebuild(life 1) to n1,"
        " Rebuilding(promised (0, n1), next_slot 0) from n1 ⇒ n3 role: rebuilding",
        "8-13 n1 propose: Accept(ballot (0, n1), slot 0, value from n1) to n4 n5, Ack from n4 n5,"
        " Commit to n3 ⇒ n1 n3 chosen[0]: from n1; n3 role: follower",
        "14-15 n2's Prepare(ballot (1, n2)) of step 1 reaches n4:"
        " Promise(accepted {0: ((0, n1), from n1)}) to n2 ⇒ n2 role: master",
        "16-20 n1 propose: Accept(ballot (0, n1), slot 1, value from n1) to n3 n5, Ack from n3 n5"
        " ⇒ n1 chosen[1]: from n1",
        "21-25 n2 propose: Accept(ballot (1, n2), slot 1, value from n2) to n3 n4, Ack from n3 n4"
        " ⇒ n2 chosen[1]: from n2",
    ]
    text = trace_text(trace)
    assert text.index("> 16-20  n1 propose") < text.index("0. start")
    # The reason lists slot 0 too, which is chosen correctly.
    assert marked_cells(trace) == {("chosen[1]", "n1"), ("chosen[1]", "n2")}
    assert story(trace).deciding() == {4, 5, 20, 25}


@pytest.mark.parametrize("suffix", [".trace", ".json"])
def test_a_replay_has_the_outline_as_data_and_rings_those_that_disagree(suffix, command, tmp_path):
    trace = published.recover_one_instance_four_times("epaxos.py:OneBallot").trace()
    assert trace.culprits == ("n2", "n3")
    assert_true_outline(trace)
    assert_clean(draw(trace))
    stored = tmp_path / f"run{suffix}"
    render(trace, stored)
    again = tmp_path / "again.json"
    model = ERRATA / "epaxos.py:OneBallot"
    outline = command.json("replay", stored, "--model", model, "--out", again)["outline"]
    assert [each["first"] for each in outline] == [1, 2, 3, 4, 9, 14, 15]
    assert [each["marked"] for each in outline if each["marked"]] == [[13], [19]]
    (late,) = outline[2]["deliveries"]
    assert (late["sent"], late["sender"], late["receiver"]) == (1, "n1", "n2")
    assert json.loads(again.read_text())["#meta"]["splitbrain"]["culprits"] == ["n2", "n3"]


def test_each_conflicting_entry_of_a_log_has_its_own_step():
    trace = published.replace_a_dependency_by_a_noop("epaxos.py:Compacted").trace()
    expected = {("log[(n3, 1)]", "n3"), ("log[(n1, 1)]", "n1"), ("log[(n3, 2)]", "n1")}
    assert marked_cells(trace) == expected
    assert story(trace).deciding() == {3, 7, 14}


def test_a_reason_without_names_still_has_rings():
    assert published.deliver_a_late_accept("made_simple.py:Literal").trace().culprits == (
        "p1",
        "p2",
    )


@pytest.mark.ci
def test_the_title_names_the_handler_that_raises():
    trace = check(published.model("craq.py:Craq"), workers=1).traces["model-error"]
    failure = "Craq.version_reply raised KeyError: 0"
    assert draw(trace).labels[0].text == f"The model fails: {failure}"
    assert f"{failure}</title>" in to_html(trace).partition("<style>")[0]
    assert f"{failure}</title>" in to_svg(draw(trace)).splitlines()[1]
    assert "The model fails: Craq.version_reply" in to_dot(trace)
    assert "The model fails#58;" in to_mermaid(trace)


@pytest.mark.release
def test_the_dead_successor_is_in_conflict_and_the_join_is_not():
    trace = check(published.model("chord.py:Chord"), crashes=1, workers=1).traces["ideal_ring"]
    assert marked_cells(trace) == {("successors entry 1", "n2")}
    assert (trace.culprits, story(trace).deciding()) == (("n2",), {5, 6})

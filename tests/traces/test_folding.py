"""Diagrams and reports hide nothing on a guess."""

import pytest
from attrs import evolve

from splitbrain.traces.diagrams.drawing import draw
from splitbrain.traces.diagrams.folding import folded, without_idle_lanes
from splitbrain.traces.text.console import plain_text
from splitbrain.traces.text.trace_text import StepListing
from splitbrain.traces.trace import Comparison, Difference, Explanation
from splitbrain.traces.wording.story import story
from splitbrain.traces.wording.summary import SHORT_RUN
from tests.support.traces_samples import Run

MARKED = Comparison("a fix", differences=(Difference(10, "n1", "this", "that"),), violates=False)


def counting(values, comparison=None, lanes=("n1",)):
    run = Run(*lanes, count=-1)
    for value in values:
        run.local("n1", "add", count=value)
    explanation = Explanation(changes=((len(values), "n1", "count"),), comparison=comparison)
    return evolve(run.trace(), culprits=(), explanation=explanation)


@pytest.mark.parametrize(
    ("comparison", "rows"),
    [
        (MARKED, range(1, 10)),
        (None, ()),
        (evolve(MARKED, differences=()), ()),
        (evolve(MARKED, violates=True), ()),
        (evolve(MARKED, is_fix=False), ()),
    ],
)
def test_distinct_steps_are_folded_only_if_a_fix_has_marked_another(comparison, rows):
    assert folded(story(counting(range(12), comparison))).folded_rows == set(rows)


def test_a_repetition_is_folded_after_its_first_round():
    assert folded(story(counting([0, 1] * 6 + [5, 6]))).folded_rows == set(range(4, 13))


@pytest.mark.parametrize(("length", "shown"), [(SHORT_RUN, SHORT_RUN), (SHORT_RUN + 1, 1)])
def test_only_a_long_run_is_abridged(length, shown):
    text = plain_text(StepListing(counting(range(length)), abridged=True))
    outline, _, steps = text.partition("\n\n")
    assert f"n1 add ({length} times)" in outline
    assert steps.count("n1 add") == shown
    assert f"where the conflicting values were written (step {length})" in text


def test_an_idle_lane_is_named_instead_of_drawn():
    picture = draw(counting([1], lanes=("n1", "n2")))
    assert [lane for lane, _ in picture.columns] == ["n1"]
    assert "Idle, and not drawn: n2." in [label.text for label in picture.labels]


def test_each_side_of_a_partition_keeps_a_lane():
    trace = counting([1], lanes=("n1", "n2", "n3", "n4"))
    pairs = [(a, b) for a in ("n1", "n2") for b in ("n3", "n4")]
    blocked = (*pairs, *((b, a) for a, b in pairs))
    steps = tuple(evolve(step, state=evolve(step.state, blocked=blocked)) for step in trace.steps)
    told = without_idle_lanes(story(evolve(trace, steps=steps)))
    assert told.lanes == ("n1", "n4")
    assert [wall.gap for wall in told.partitions[0].walls] == [0]

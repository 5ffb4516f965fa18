"""Every format states the claim, and draws operations, recovery phases and abstract actions."""

import json

import pytest
from attrs import evolve

from splitbrain.traces.diagrams.drawing import draw
from splitbrain.traces.diagrams.legend import used_marks
from splitbrain.traces.errors import TraceError
from splitbrain.traces.formats import itf
from splitbrain.traces.naming import rename
from splitbrain.traces.render import render
from splitbrain.traces.trace import ClientOperation, RecoveryPhase
from splitbrain.traces.wording.story import story
from tests.support.pictures import assert_clean
from tests.support.traces_samples import SAMPLES, split_brain


def annotated():
    trace = split_brain()
    last = trace.steps[-1]
    views = (("n1", (("role", "sulking"),)), ("n2", (("role", "<waiting>"), ("term", "7"))))
    return evolve(
        trace,
        reason="first line\n  second line",
        steps=(*trace.steps[:-1], evolve(last, action=evolve(last.action, action="Elect"))),
        operations=(ClientOperation("n1", "put x", 1, 4), ClientOperation("n2", "get x", 3, None)),
        recovery=RecoveryPhase(("n1", "n2"), 20, "agree", views, (("n1 retries", 19),)),
    )


@pytest.mark.parametrize("extension", ["txt", "svg", "dot", "html", "mmd"])
def test_every_format_shows_all_annotations(extension, tmp_path):
    render(annotated(), file := tmp_path / f"run.{extension}")
    text = file.read_text(encoding="utf-8")
    for part in ("violated", "second line", " Elect", "put x", "20 fair", "sulking", "n1 retries"):
        assert part in text
    assert ("<waiting>" in text) == (extension in ("txt", "dot"))


def test_annotations_are_optional_in_itf():
    assert itf.load(itf.dump(annotated())) == annotated()
    assert not any(key in itf.dump(split_brain()) for key in ('"operations"', '"recovery"'))
    document = json.loads(itf.dump(annotated()))
    document["#meta"]["splitbrain"]["operations"][0]["returned"] = 99
    with pytest.raises(TraceError, match=r"operations\[0\].returned"):
        itf.load(json.dumps(document))


def test_annotations_are_renamed_and_do_not_overlap():
    picture = draw(rename(annotated(), {"n1": "alpha"}))
    assert_clean(picture)
    assert not [label for label in picture.labels if "n1" in label.text]


@pytest.mark.parametrize("sample", [*SAMPLES.values(), annotated])
def test_the_legend_explains_the_marks_without_a_label(sample):
    picture = draw(sample())
    entries = used_marks(story(sample(), fold=True))
    drawn = {part.role for part in (*picture.lines, *picture.shapes)}
    one_way = {line.role for line in picture.lines if line.dash == "dashed"} & {"wall", "link"}
    assert entries.keys() == drawn & {"read", "operation", "decisive", "ring"} | one_way
    legend = " ".join(label.text for label in picture.labels if label.role == "legend")
    assert legend == " ".join(entries.values())


@pytest.mark.parametrize(
    ("ending", "start"), [("violated", "Counterexample"), ("reached", "Witness")]
)
def test_a_diagram_opens_with_its_claim(ending, start):
    assert draw(evolve(split_brain(), ending=ending, reason="")).labels[0].text.startswith(start)

"""`durable` in an annotation has no effect, so a model that has it there is refused."""

import pytest

from splitbrain.errors import ModelError
from splitbrain.loading.lint import lint
from splitbrain.loading.registry import find
from splitbrain.semantics.calls.handlers import ModelCache

SOURCE = """{future}
from dataclasses import dataclass
from typing import TYPE_CHECKING, Annotated, Literal
from attrs import frozen
import splitbrain as sb
from splitbrain import DURABLE, Cluster, Id, Protocol, durable
if TYPE_CHECKING:
    from elsewhere import Hidden
type Stored[T] = Annotated[T, DURABLE]
type Tree = tuple[Tree, ...]

@{decorator}
class Node:
    id: Id
    {field}

@frozen
class Model(Protocol):
    {start}
"""
INITIAL = "def initial(self, id): return Node(id)"
FIELD_LINE = 15


@pytest.fixture(params=["", "from __future__ import annotations"], ids=["deferred", "strings"])
def load(request, tmp_path):
    def load(field, decorator="frozen", start=INITIAL):
        file = tmp_path / "model.py"
        text = SOURCE.format(future=request.param, decorator=decorator, field=field, start=start)
        file.write_text(text, encoding="utf-8")
        return find(str(file)).protocol

    return load


@pytest.mark.parametrize(
    ("decorator", "cure"),
    [("frozen", "= durable(0)"), ("dataclass(frozen=True)", "field(default=0, metadata=DURABLE)")],
    ids=["attrs", "dataclass"],
)
@pytest.mark.parametrize(
    "annotation",
    [
        "durable(int)",
        "durable(Id | None)",
        "sb.durable(Hidden)",
        "durable[int]",
        "Annotated[int, durable()]",
        "Annotated[int, durable]",
        "Annotated[Hidden, DURABLE]",
        "Stored[int] | None",
    ],
)
def test_durable_in_an_annotation_is_refused(load, decorator, cure, annotation):
    model = load(f"term: {annotation} = 0", decorator)
    with pytest.raises(ModelError, match=rf"model.py:{FIELD_LINE}: .* of Node.term") as error:
        ModelCache(model()).beginnings.clusters()
    assert cure in str(error.value)


def test_a_state_of_a_cluster_is_checked_too(load):
    start = "def clusters(self): yield Cluster([Node(id) for id in self.processes()])"
    model = load("term: durable(int) = 0", start=start)
    with pytest.raises(ModelError, match="durable has no effect"):
        ModelCache(model()).beginnings.clusters()


def test_a_crash_checks_the_records_inside_a_state(load):
    outer = "@frozen\nclass Outer:\n id: Id\n inner: Node"
    start = f"def initial(self, id): return Outer(id, Node(id))\n{outer}"
    cache = ModelCache(load("term: durable(int) = 0", start=start)())
    with pytest.raises(ModelError, match="durable has no effect"):
        cache.crashed(next(cache.beginnings.locals()))


@pytest.mark.parametrize(
    ("decorator", "cure"), [("frozen", "durable(0)`"), ("dataclass(frozen=True)", "=DURABLE)`")]
)
def test_a_class_that_fails_for_lack_of_the_default_gets_the_cure(
    command, tmp_path, decorator, cure
):
    field = "leads: bool = False; term: durable(0)"
    file = tmp_path / "model.py"
    file.write_text(SOURCE.format(future="", decorator=decorator, field=field, start=INITIAL))
    assert command("check", file) == 75
    assert f"model.py:{FIELD_LINE}: durable has no effect" in command.err and cure in command.err


def test_lint_finds_it(load):
    (finding,) = lint(load("term: durable(int) = 0"))
    assert finding.line == FIELD_LINE and "durable has no effect" in finding.text


@pytest.mark.parametrize(
    "field",
    [
        "term: Annotated[int, DURABLE] = durable(0)",
        "term: Hidden.Inner[int] | None = None",
        "term: Literal['durable', 'DURABLE'] = 'durable'",
        "term: Annotated[int, 'not durable'] = 0",
        "term: Hidden.DURABLE = 0",
        "term: 'not an expression!' = 0",
        "term: Tree = ()",
        "durable: bool = False",
    ],
)
def test_a_correct_model_is_accepted(load, field):
    assert ModelCache(load(field)()).beginnings.clusters()

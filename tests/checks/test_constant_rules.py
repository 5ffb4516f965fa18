"""A model that calls a library does not hold with a constant whose order no process can vary."""

from importlib import import_module
from textwrap import indent

import pytest

from splitbrain import check
from splitbrain.checks.confirmation.set_order import hash_seeds
from splitbrain.loading.transfer import MARK
from tests.support.placing import Placer

HEAD = """
import click
from itertools import combinations
from pathlib import Path
from attrs import frozen
from splitbrain import *
from shop_names import NAMES, first

@frozen
class Node:
    id: Id
    term: int = 0

@invariant
def low(nodes):
    return all(node.term < 3 for node in nodes)
"""
MODEL = """
{}

@frozen
class Model(Protocol):
    nodes: int = 1
    properties = (low,)

    def initial(self, id):
        return Node(id)

    @timeout(when=lambda s: not s.term)
    def tick(self, s):
        return Outcome(Node(s.id, len(click.unstyle(str(X)[:1]))))
"""
HELPERS = "NAMES = frozenset('ab')\ndef first(items):\n    return next(iter(items))"


@pytest.fixture
def checked(one_hash_seed, tmp_path, monkeypatch):
    """The other hash seeds, which cannot vary these constants, find nothing."""
    monkeypatch.delenv(MARK)
    monkeypatch.setattr(hash_seeds, "verify_with_seeds", lambda *_: None)
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.chdir(tmp_path)

    def run(constants, is_local=True):
        model = MODEL.format(constants)
        inside, outside = (model, "") if is_local else ("", model)
        build = f"def build():\n{indent(inside, '  ')}\n  return Model()"
        (tmp_path / "shop_names.py").write_text(HELPERS)
        (tmp_path / "shop.py").write_text(f"{HEAD}{outside}\n{build}")
        return check(import_module("shop").build())

    yield run
    Placer.unload()


def assert_doubts(result, text):
    assert result.verdict == "undetermined"
    with pytest.raises(AssertionError) as error:
        result.assert_holds()
    assert f"write sorted({text})" in " ".join(str(error.value).split())


@pytest.mark.ci
@pytest.mark.parametrize(
    ("constants", "text"),
    [
        ("X = list({'a', 'b'})[0]", "{'a', 'b'}"),
        ("X = first(NAMES)", "items"),
        ("X, _ = NAMES", "NAMES"),
        ("X = set(NAMES).pop()", "set(NAMES)"),
        ("X = max(NAMES, key=len)", "NAMES"),
        ("X = frozenset(combinations(NAMES, 2))", "NAMES"),
        ("Y = click.unstyle('a')\nX = [*NAMES][0], Y", "NAMES"),
        ("X = click.Choice(NAMES).choices[0]", "NAMES"),
    ],
)
def test_a_class_that_cannot_be_imported_keeps_the_order_of_every_set(checked, constants, text):
    assert_doubts(checked(constants), text)


def test_a_module_keeps_the_order_of_integers(checked):
    assert_doubts(checked("X = [*{(1, 2), (2, 1)}]", is_local=False), "{(1, 2), (2, 1)}")


def test_a_library_may_get_a_sorted_set(checked):
    assert checked("X = click.Choice(sorted(NAMES)).choices[len(NAMES) - 1]").verdict == "holds"


@pytest.mark.ci
def test_the_seeds_vary_the_other_constants_of_a_module(checked):
    assert checked("X = first(NAMES)", is_local=False).verdict == "holds"


@pytest.mark.ci
@pytest.mark.parametrize(
    "constants",
    [
        "X = sorted(NAMES)[0]",
        "X = min(name * 2 for name in NAMES), {name for name in NAMES}",
        "X = tuple(frozenset(pair) for pair in combinations('abc', 2))",
        "X = [*{'a'}]",
    ],
)
def test_a_constant_without_such_an_order_holds_without_a_note(checked, constants):
    result = checked(constants)
    assert (result.verdict, result.report.notes) == ("holds", ())


@pytest.mark.ci
@pytest.mark.parametrize(
    "constants",
    [
        "with open('runs', 'a') as X: X.write('x')",
        "X = click.open_file('runs', 'a', lazy=False)\nX.write('x')\nX.close()",
        "X = Path('runs').open('a')\nX.write('x')\nX.close()",
    ],
)
def test_a_statement_that_writes_does_not_run_again(checked, tmp_path, constants):
    (note,) = checked(f"{constants}\nX = str(X), {{1, 2}}").report.notes
    assert note.startswith("a constant")
    assert (tmp_path / "runs").read_text() == "x"


@pytest.mark.ci
def test_a_statement_that_patches_a_shared_object_does_not_run_again(checked, monkeypatch):
    monkeypatch.setattr(check, "runs", 0, raising=False)
    checked("check.runs += 1\nX = check.runs")
    assert check.runs == 1

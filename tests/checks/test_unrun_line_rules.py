"""Calls are omitted from the search for unrun lines only if they cannot reach those lines."""

import ast

import pytest

from splitbrain.checks.diagnosis.callers import handlers_reaching
from splitbrain.checks.diagnosis.unrun_lines import _Coverage
from splitbrain.models.two_phase_commit.model import TwoPhaseCommit
from splitbrain.semantics.handlers import ModelCache
from tests.support.counting import Counting

MODEL = """
def inner(s): pass
def outer(s): return [s.inner() for _ in s]
def tick(self, s): return outer(s)
def tock(self, s): return s
"""


def reaching(addition, inherited=()):
    return handlers_reaching(["inner"], [ast.parse(MODEL + addition)], {"tick", "tock"}, inherited)


@pytest.mark.parametrize(
    ("addition", "handlers"),
    [
        ("", {"tick"}),
        ("def tock(self, s): return self.tick(s)", {"tick", "tock"}),
        ("@timeout(when=inner)\ndef tock(self, s): pass", {"tick", "tock"}),
        ("@poll(reply='outer')\ndef tock(self, s): pass", {"tick", "tock"}),
    ],
)
def test_a_handler_reaches_what_it_mentions(addition, handlers):
    assert reaching(addition) == handlers


@pytest.mark.parametrize(
    "addition",
    [
        "TABLE = {1: outer}",
        "from helpers import outer as other",
        "def __lt__(self, other): return outer(self)",
        "def tock(self, s): return getattr(self, s.name)(s)",
        "@register\ndef outer(s): pass",
    ],
)
def test_any_call_may_reach_a_function_by_another_route(addition):
    assert reaching(addition) is None


def test_a_base_class_may_call_a_method_that_it_knows():
    assert reaching("", inherited={"outer"}) is None


@pytest.mark.parametrize(("model", "handlers"), [(Counting, set()), (TwoPhaseCommit, None)])
def test_a_shipped_base_class_may_call_anything(monkeypatch, model, handlers):
    monkeypatch.setattr("splitbrain.checks.diagnosis.unrun_lines.model_files", lambda *_: {})
    assert _Coverage(ModelCache(model()))._handlers_reaching(set()) == handlers

"""Calls are omitted from the search for unrun lines only if they cannot reach those lines."""

import ast

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.checks.diagnosis.callers import handlers_reaching
from splitbrain.checks.diagnosis.unrun_lines import _Coverage, unrun_lines
from splitbrain.models.two_phase_commit.model import TwoPhaseCommit
from splitbrain.semantics.calls.handlers import ModelCache
from tests.oracle.witnesses import N1, Bit, Pair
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


@sb.invariant(over="process")
def is_natural(view):
    return view.x >= 0


def clamped(x):
    if x < 0:
        return 0
    return x


def bonus(x):
    if x == 101:
        return 1
    return 2


@frozen
class Rare(Pair):
    """Only a skipped call of `first` enters `bonus`, and only one of `second` runs its last line."""

    nodes: int = 1
    properties = (is_natural,)

    @sb.timeout(when=lambda s: s.x < 200 and not s.y)
    def count(self, s):
        return sb.Outcome(evolve(s, x=clamped(s.x + 1)))

    @sb.timeout(when=lambda s: not s.y)
    def first(self, s):
        return sb.Outcome(evolve(s, y=bonus(clamped(s.x)) if s.x == 101 else 0))

    @sb.timeout(when=lambda s: not s.y)
    def second(self, s):
        return sb.Outcome(evolve(s, y=bonus(s.x) if s.x == 103 else 0))


@pytest.mark.ci
def test_a_function_that_only_a_skipped_call_enters_gets_the_other_skipped_calls():
    line = clamped.__code__.co_firstlineno + 2
    assert unrun_lines(sb.check(Rare()).report).locations == (f"test_unrun_line_rules.py:{line}",)


@frozen
class Greeting(Pair):
    properties = (is_natural,)

    def symmetric(self):
        return (self.processes(),)

    @sb.request()
    def greet(self, s):
        return sb.Outcome(evolve(s, x=1), sb.to(self.others(s), Bit(1)))

    @sb.upon(Bit)
    def receive(self, s, msg):
        if s.id == N1:
            return sb.Outcome(evolve(s, y=1))
        return sb.Outcome(evolve(s, y=1))


def test_a_line_that_only_a_renamed_call_runs_is_not_named():
    assert not unrun_lines(sb.check(Greeting(), requests=1, symmetry=True).report).locations

"""A report states its assumptions, and why a proof failed."""

import json
from pathlib import Path

import pytest

from splitbrain.proofs import Verdict, attempt, prove
from splitbrain.proofs.scope import describe_scope
from splitbrain.proofs.trusted.encoding import encode
from splitbrain.traces.text.trace_text import trace_text
from tests.proofs.support import load
from tests.support.output_schema import VALIDATOR

MODEL = """
from attrs import evolve, frozen
from splitbrain import Id, Outcome, Protocol, bound, durable, invariant, reachable, timeout

@frozen
class Node:
    id: Id
    term: int = durable(0)
    leads: bool = False
    log: tuple = ()

@reachable()
def elected(nodes):
    "A node leads."
    return any(node.leads for node in nodes)

@invariant(about={about})
def one_leader(nodes):
    "At most one node leads."
    leaders = [node.id for node in nodes if node.leads]
    {check}

@frozen
class Base(Protocol):
    terms: int = bound(2)
    entries: int = bound(2)
    properties = (one_leader,)

    def initial(self, id):
        return Node(id)

    def view(self, s):
        return {view}

    @timeout(when=lambda self, s: {guard}, limit=lambda self, s: s.term < self.terms)
    def campaign(self, s):
        {statement}
        return Outcome(evolve(s, term=s.term + 1, leads={leads}))

@frozen
class Subject(Base):
    nodes: int = 2
    terms: int = 1
"""
ASSERTING = "assert len(leaders) <= 1; return True"
PARTS = {
    "about": None,
    "check": "return len(leaders) <= 1",
    "view": "s",
    "guard": True,
    "statement": "pass",
    "leads": "s.id == Id('n', 1)",
}


@pytest.fixture
def build(tmp_path, monkeypatch):
    monkeypatch.setattr(attempt, "TEST_STEPS", {2: 120})
    monkeypatch.setattr(attempt, "SAMPLE_STEPS", {2: 200})
    return lambda **parts: load(tmp_path, MODEL.format(**PARTS | parts))


def line_of(module, part):
    number = MODEL[: MODEL.index(f"{{{part}}}")].count("\n") + 1
    return f"{Path(module.__file__).name}:{number}"


def scope_of(module):
    return describe_scope(
        module.Subject(), encode(module.Subject(), module.one_leader, False), False
    )


@pytest.mark.parametrize(
    ("parts", "read"),
    [
        ({}, []),
        ({"guard": "s.term < 2"}, []),
        ({"guard": "s.term < self.terms"}, ["terms"]),
        ({"statement": "if s.term == self.terms: return ()"}, ["terms"]),
        ({"guard": "len(s.log) < self.entries"}, ["entries"]),
    ],
)
def test_the_scope_names_the_bounds_that_are_read(build, parts, read):
    scope = scope_of(build(**parts))
    assert scope.covers[0] == "every number of nodes from 2, in runs of any length"
    assert [text.split()[-1] for text in scope.excludes if "bounds" in text] == read


@pytest.mark.parametrize(
    ("part", "code"),
    [
        ("statement", "assert s.term < 9"),
        ("statement", "if s.term > 9: raise ValueError"),
        ("view", "evolve(s, term=len(s.log))"),
    ],
)
def test_the_scope_has_the_line_of_an_assumption(build, part, code):
    module = build(**{part: code})
    assert line_of(module, part) in str(scope_of(module).excludes)


@pytest.mark.release
@pytest.mark.parametrize(("about", "leads"), [(None, False), (None, True), ("elected", True)])
def test_a_proof_says_if_the_property_was_never_exercised(build, about, leads):
    check = "return all(node.term != 0 for node in nodes if node.leads)"
    report = prove(build(about=about, leads=f"{leads} and s.term > 0", check=check).Subject())
    assert report.verdict is Verdict.PROVED
    assert ("never exercised" in str(report.notes)) == (not leads)


@pytest.mark.parametrize(
    ("part", "parts", "cause"),
    [
        ("check", {"check": ASSERTING, "leads": "self.nodes > 9"}, "raises, which is possible"),
        ("check", {"check": "return len(leaders) == len(set(leaders))"}, "no translation"),
        ("leads", {"leads": "s.term * s.term < 0"}, "no translation"),
    ],
)
def test_a_stored_proof_fails_with_the_line(build, command, tmp_path, part, parts, cause):
    module = build(**parts)
    proof = tmp_path / "old.proof"
    document = {"format": "splitbrain-proof", "version": 1, "lemmas": []}
    proof.write_text(json.dumps(document), encoding="utf-8")
    assert command("prove", f"{module.__file__}:Subject", "--proof", proof) == 20
    assert f"{cause} at {line_of(module, part)}" in command.out
    VALIDATOR.validate(command.json("prove", f"{module.__file__}:Subject", "--proof", proof))


@pytest.mark.parametrize("storage", ["write-through", "write-back"])
@pytest.mark.parametrize("check", [PARTS["check"], ASSERTING])
def test_a_sampled_violation_beyond_a_limit_has_a_short_trace(build, check, storage):
    report = prove(build(check=check, leads="s.term > 0").Subject(), storage=storage)
    assert (report.verdict, report.trace.length) == (Verdict.VIOLATED, 4)
    assert report.trace.steps[-1].state.leads.keys() == {"n1", "n2"}
    assert ("AssertionError" in trace_text(report.trace)) == (check == ASSERTING)

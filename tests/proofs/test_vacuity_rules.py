"""A proof does not pass what a check calls vacuous."""

import pytest

from splitbrain import check
from splitbrain.proofs import attempt, prove
from tests.proofs.support import load

MODEL = """
from attrs import evolve, frozen
from splitbrain import Id, Outcome, Protocol, durable, invariant, reachable, timeout

@frozen
class Node:
    id: Id
    term: int = durable(0)
    leads: bool = False

@reachable
def elected(nodes):
    return any(node.leads for node in nodes)

@invariant(about=elected)
def has_term(nodes):
    return all(node.term != 0 for node in nodes if node.leads)

@frozen
class Subject(Protocol):
    properties = (has_term,)

    def initial(self, id):
        return Node(id)

    @timeout(when=lambda s: s.term == 0)
    def campaign(self, s):
        return Outcome(evolve(s, term=1, leads={wins}))
"""


@pytest.fixture(autouse=True)
def few_steps(monkeypatch):
    monkeypatch.setattr(attempt, "TEST_STEPS", {2: 30})
    monkeypatch.setattr(attempt, "SAMPLE_STEPS", {2: 60})


@pytest.mark.ci
@pytest.mark.parametrize(("is_sampled", "verdict"), [(False, "not proved"), (True, "proved")])
def test_some_run_must_reach_the_precondition(tmp_path, monkeypatch, is_sampled, verdict):
    monkeypatch.setattr(attempt.evidence, "is_exercised", lambda *arguments: is_sampled)
    model = load(tmp_path, MODEL.format(wins=False)).Subject()
    assert check(model, engine="reference").verdict == "vacuous"
    report = prove(model)
    assert report.verdict == verdict
    assert ("has reached its precondition" in report.reason) != is_sampled


def test_the_ordinary_check_may_reach_it_alone(tmp_path, monkeypatch):
    monkeypatch.setattr(attempt.evidence, "is_exercised", lambda *arguments: False)
    model = load(tmp_path, MODEL.format(wins=True)).Subject()
    assert prove(model).verdict == "proved"

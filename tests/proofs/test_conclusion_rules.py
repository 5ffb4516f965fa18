"""What a proof attempt concludes from the solver's answer."""

import pytest
from attrs import evolve, frozen

from splitbrain import Id, Outcome, Protocol, invariant, timeout
from splitbrain.proofs import attempt, counterexamples
from splitbrain.proofs.trusted import obligations
from splitbrain.proofs.trusted.encoding import encode


@frozen
class Node:
    id: Id
    armed: bool = False
    broken: bool = False


@invariant(over="process")
def intact(view):
    """No node is broken. This is true, but not inductive."""
    return not view.broken


@invariant(over="process")
def unarmed(view):
    """No node is armed. This is inductive."""
    return not view.armed


@frozen
class Fuse(Protocol):
    properties = (intact, unarmed)

    def initial(self, id):
        return Node(id)

    @timeout()
    def fire(self, s):
        return Outcome(evolve(s, broken=s.armed))


def conclude(prop):
    """The report on a proof file without lemmas."""
    model = Fuse(nodes=2)
    proving = attempt.Attempt(model, prop, world={}, time_limit=None, progress=None)
    return proving._conclude(encode(model, prop, write_back=False), lemmas=(), source="file")


@pytest.mark.ci
@pytest.mark.parametrize(
    ("answer", "has_counterexample", "reason"),
    [
        ("sat", True, "the lemmas are not inductive"),
        ("sat", False, "the lemmas are not inductive"),
        ("unknown", True, "the lemmas are not inductive"),
        ("unknown", False, "the solver gave up"),
    ],
)
def test_either_the_solver_or_a_counterexample_refutes_induction(
    monkeypatch, answer, has_counterexample, reason
):
    def verify(*arguments):
        return evolve(obligations.verify(*arguments), answer=answer)

    monkeypatch.setattr(attempt, "verify", verify)
    if not has_counterexample:
        monkeypatch.setattr(counterexamples.Finder, "find", lambda *arguments: None)
    report = conclude(intact)
    assert (report.verdict, report.reason) == ("not proved", reason)


@pytest.mark.parametrize("is_exercised", [True, False])
def test_a_proof_warns_of_vacuity_only_after_further_sampling(monkeypatch, is_exercised):
    monkeypatch.setattr(attempt, "SAMPLE_STEPS", {2: 1})
    monkeypatch.setattr(attempt.evidence, "is_exercised", lambda *arguments: is_exercised)
    report = conclude(unarmed)
    assert report.verdict == "proved"
    assert report.notes == (() if is_exercised else (attempt._UNEXERCISED,))

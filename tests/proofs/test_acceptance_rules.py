"""Which answers of the solver, and which evidence against vacuity, give "proved"."""

from types import SimpleNamespace

import pytest
import z3

from splitbrain import invariant, reachable
from splitbrain.proofs import attempt
from splitbrain.proofs.trusted import obligations, written
from splitbrain.proofs.trusted.obligations import Verification
from tests.support.counting import Counting, low

ANSWERS = ["unsat", "sat", "unknown"]


@reachable()
def in_term_nine(views):
    """Some node is in term 9."""
    return any(view.term == 9 for view in views)


@invariant(about=in_term_nine)
def agree(views):
    """All nodes are in the same term."""
    return len({view.term for view in views}) == 1


class StatedObligations:
    """Stands for `Obligations`. Each is a pair of a claim and a step, and each axiom a symbol."""

    def __init__(self, encoding):
        pass

    def claim(self, lemma):
        return lemma or "goal"

    def obligation(self, claim, step):
        return SimpleNamespace(subject=(claim, step), cases=[step])

    def relevant(self, obligation, claims):
        return claims

    def query(self, obligation, hypotheses):
        return obligation.subject

    def symbols(self, formula):
        return frozenset([str(formula)])

    def background(self, symbols):
        return sorted(symbols)


@pytest.fixture(autouse=True)
def no_solver_context(monkeypatch):
    monkeypatch.setattr(z3, "Context", lambda: None)


@pytest.mark.parametrize("answer", ANSWERS)
@pytest.mark.parametrize("subject", [("goal", None), ("lemma", "tick")])
def test_each_obligation_of_an_invariant_must_be_unsatisfiable(monkeypatch, subject, answer):
    def solve(query, *settings):
        return answer if query == subject else "unsat"

    monkeypatch.setattr(obligations, "Obligations", StatedObligations)
    monkeypatch.setattr(obligations, "_solve", solve)
    verification = obligations.verify(SimpleNamespace(steps=["tick"]), ["lemma"])
    assert (verification.failed is None) == (answer == "unsat")
    assert verification.answer == answer


@pytest.fixture
def verify_written(monkeypatch):
    def verify(answer):
        """Verify one obligation, which assumes a lemma and a fact that is no lemma."""
        lemma, fact = z3.Bools("lemma fact")
        obligation = SimpleNamespace(symbols=frozenset(), violation="violation")
        monkeypatch.setattr(written, "Obligations", StatedObligations)
        monkeypatch.setattr(written, "written_formulas", lambda *_: {"lemma": lemma})
        monkeypatch.setattr(written, "_obligations", lambda *_: [(obligation, [lemma, fact])])
        monkeypatch.setattr(obligations, "_solve", lambda *_: answer)
        return written.verify_written(None, None, None, lambda: None)

    return verify


@pytest.mark.parametrize("answer", ANSWERS)
def test_each_obligation_of_a_written_proof_must_be_unsatisfiable(verify_written, answer):
    assert (verify_written(answer).failed is None) == (answer == "unsat")


def test_a_query_has_the_axioms_about_all_that_it_assumes(verify_written):
    ((_, query),) = verify_written("unsat").queries
    assert query[:2] == ["fact", "lemma"]


@pytest.fixture
def conclude(monkeypatch):
    """Concludes an attempt whose obligations are all discharged."""
    monkeypatch.setattr(attempt, "verify", lambda *_: Verification((), None, "unsat"))
    monkeypatch.setattr(attempt.scope, "describe_scope", lambda *_: ())
    monkeypatch.setattr(attempt.files, "proof_text", lambda *_: "")
    monkeypatch.setattr(attempt.files, "smtlib_text", lambda *_: "")

    def concluded(prop, *, source="file", is_vacuous=True, is_exercised=False):
        """Return the report, and the number of further samples. They exercise nothing."""
        proving = attempt.Attempt(Counting(nodes=2), prop, {}, time_limit=None, progress=None)
        samples = []
        proving._write_back = False
        proving._is_vacuous_in_check = is_vacuous
        proving._is_exercised = is_exercised
        proving._sample = lambda *arguments: samples.append(arguments)
        return proving._conclude(None, (), source), len(samples)

    return concluded


@pytest.mark.parametrize(
    ("prop", "is_vacuous", "is_exercised", "verdict"),
    [
        (agree, True, False, "not proved"),
        (agree, True, True, "proved"),
        (agree, False, False, "proved"),
        (low, True, False, "proved"),
    ],
)
def test_a_precondition_must_be_reached_by_the_check_or_by_a_random_run(
    conclude, prop, is_vacuous, is_exercised, verdict
):
    report, _ = conclude(prop, is_vacuous=is_vacuous, is_exercised=is_exercised)
    assert report.verdict == verdict


@pytest.mark.parametrize(
    ("source", "is_exercised", "samples"),
    [("file", False, 1), ("file", True, 0), ("inferred", False, 0)],
)
def test_an_unexercised_property_is_sampled_unless_inference_has_done_so(
    conclude, source, is_exercised, samples
):
    assert conclude(low, source=source, is_exercised=is_exercised)[1] == samples

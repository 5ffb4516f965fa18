"""Meetings, write-back storage and string fields, each with a correct and a faulty model."""

import pytest

from splitbrain.proofs import RefusedError, Verdict, prove
from tests.proofs.support import core_verdict, load

TOKEN = """
from attrs import evolve, frozen
from splitbrain import Id, Outcome, Protocol, durable, invariant, meet

@frozen
class Node:
    id: Id
    mode: str = durable("idle")

@invariant(over="pair")
def one_holder(a, b):
    "At most one process holds the token."
    return not (a.mode == "holding" and b.mode == "holding")

@frozen
class Token(Protocol):
    properties = (one_holder,)

    def initial(self, id):
        return Node(id, "holding" if id == Id("n", 1) else "idle")

    @meet(when=lambda s: s.mode == "holding")
    def give(self, s, t):
        return {outcome}
"""
GIVES = 'evolve(s, mode="idle")'
TAKES = 'evolve(t, mode="holding")'


@pytest.mark.release
@pytest.mark.parametrize(
    ("outcome", "write_back", "verdict"),
    [
        (f"Outcome({GIVES}, t={TAKES})", False, "proved"),
        (f"Outcome({GIVES}, t=Outcome({TAKES}))", False, "proved"),
        (f"Outcome(s, t={TAKES})", False, "not proved"),
        (f"Outcome({GIVES} if self.nodes < 9 else s, t={TAKES})", False, "not proved"),
        (f"Outcome({GIVES}, t={TAKES}, sync=True)", True, "proved"),
        (f"Outcome({GIVES}, t={TAKES})", True, "not proved"),
        (f"Outcome({GIVES}, t=Outcome({TAKES}, sync=True))", True, "not proved"),
        (f"Outcome({GIVES}, t={TAKES}, sync=self.nodes < 9)", True, "not proved"),
    ],
)
def test_passing_a_token(tmp_path, outcome, write_back, verdict):
    proof = tmp_path / "token.proof"
    lemma = 'forall x in n: x.disk.mode == \\"holding\\" -> x.mode == \\"holding\\"'
    text = f'{{"format": "splitbrain-proof", "version": 1, "lemmas": ["{lemma}"]}}'
    proof.write_text(text, encoding="utf-8")
    model = load(tmp_path, TOKEN.format(outcome=outcome)).Token()
    assert core_verdict(model, "one_holder", proof, write_back) == verdict


SELECTION = """
    def mode(self, s):
        return s.mode

    def relevant(self, s, peer, mode):
        return {selected}

    @poll(reply=mode, select=relevant)
    def take(self, s, replies):
        is_told = any(mode == "holding" for mode in replies.values())
        return Outcome(evolve(s, mode="holding")) if is_told else ()
"""


@pytest.mark.parametrize(
    ("selected", "verdict"),
    [
        ('None if mode == "holding" else mode', "proved"),
        ('None if mode == "holding" and self.nodes < 9 else mode', "not proved"),
    ],
)
def test_a_poll_receives_its_selection(tmp_path, selected, verdict):
    proof = tmp_path / "token.proof"
    proof.write_text('{"format": "splitbrain-proof", "version": 1, "lemmas": []}', encoding="utf-8")
    text = TOKEN.format(outcome="()") + SELECTION.format(selected=selected)
    model = load(tmp_path, "from splitbrain import poll" + text).Token()
    assert core_verdict(model, "one_holder", proof) == verdict


def test_the_scope_of_a_proof_with_meetings(tmp_path):
    model = load(tmp_path, TOKEN.format(outcome=f"Outcome({GIVES}, t={TAKES}, sync=True)")).Token()
    report = prove(model, storage="write-back")
    assert report.verdict is Verdict.PROVED
    assert "write-back and write-through storage" in report.scope.covers
    assert "one-way cuts in a @meet" in report.scope.excludes
    with pytest.raises(RefusedError, match="one-way cuts"):
        prove(model, cuts=["one-way"])

"""The conditions for "proved". Most faults need nine nodes, so that only the solver can find them."""

import json
from itertools import count

import pytest
import z3

from splitbrain.proofs import (
    ProofReport,
    RefusedError,
    Verdict,
    attempt,
    files,
    prove,
)
from splitbrain.proofs.trusted import obligations
from splitbrain.proofs.validation import Validator
from tests.proofs.support import core_verdict, load

MODEL = """
from attrs import evolve, frozen
from splitbrain import *

@frozen
class Ping:
    pass

@frozen
class Node:
    id: Id
    broken: bool = False
    armed: bool = False
    saved: bool = durable(False)

@invariant(over="process")
def intact(view):
    "No node is broken."
    return not view.broken

@frozen
class Base(Protocol):
    properties = (intact,)

    def initial(self, id):
        return Node(id)

    def boot(self, id):
        return Node(id)

    @timeout()
    def fire(self, s):
        return Outcome(evolve(s, broken=s.armed))

    def arm(self, s):
        return Outcome(evolve(s, armed=self.nodes > 8))

@frozen
class Model(Base):
    {member}
"""
LEMMA = "forall x in n: not x.armed"


def arming(decorator, parameters="s"):
    return f"@{decorator}\n    def handle(self, {parameters}): return self.arm(s)"


@pytest.fixture(autouse=True)
def few_samples(monkeypatch):
    monkeypatch.setattr(attempt, "TEST_STEPS", {2: 10})
    monkeypatch.setattr(attempt, "SAMPLE_STEPS", {2: 10})


@pytest.fixture
def build(tmp_path):
    return lambda member="pass": load(tmp_path, MODEL.format(member=member)).Model(nodes=2)


def write_proof(folder, lemma):
    path = folder / "intact.proof"
    path.write_text(json.dumps({"format": "splitbrain-proof", "version": 1, "lemmas": [lemma]}))
    return path


@pytest.fixture
def proof(tmp_path):
    return write_proof(tmp_path, LEMMA)


@pytest.mark.ci
def test_the_correct_model_is_proved(build, proof):
    prove(build(), proof=proof).assert_proved()


FAULTS = {
    "initial goal": "def initial(self, id): return Node(id, broken=self.nodes > 8)",
    "initial lemma": "def initial(self, id): return Node(id, armed=self.nodes > 8)",
    "goal": "def fire(self, s): return Outcome(evolve(s, broken=self.nodes > 8))",
    "last outcome": "def fire(self, s): return (Outcome(evolve(s, armed=False)), self.arm(s))",
    "two fields": "def fire(self, s): return self.arm(evolve(s, broken=False))",
    "two nodes": "def fire(self, s): return Outcome(evolve(s, armed=self.nodes == 2))",
    "boot": "def boot(self, id): return self.arm(Node(id)).state",
    "beyond a limit": arming("timeout(limit=lambda s: False)"),
    "request": arming("request()"),
    "restart": arming("upon(Restart)"),
    "suspect": arming("upon(Suspect)", "s, peer"),
    "trust": arming("upon(Trust)", "s, peer"),
    "message": arming("upon(Ping)", "s, msg, src")
    + "\n    def fire(self, s): return Outcome(s, to(self.others(s), Ping()))",
}


@pytest.mark.ci
@pytest.mark.parametrize("fault", FAULTS)
def test_every_claim_is_checked_initially_and_at_every_step(build, proof, fault):
    assert core_verdict(build(FAULTS[fault]), "intact", proof) == "not proved"


@pytest.mark.ci
def test_a_solver_that_gives_up_proves_nothing(build, proof, monkeypatch):
    real_solve = obligations._solve

    def giving_up(*arguments):
        with monkeypatch.context() as patch:
            patch.setattr(z3.Solver, "check", lambda solver: z3.unknown)
            return real_solve(*arguments)

    monkeypatch.setattr(obligations, "_solve", giving_up)
    report = prove(build(), proof=proof)
    assert (report.verdict, report.reason) == ("not proved", "the solver gave up")


@pytest.mark.ci
@pytest.mark.parametrize("source", ["file", "shipped", "inferred"])
def test_lemmas_from_every_source_are_verified(build, proof, monkeypatch, source):
    shipped = [proof] if source == "shipped" else []
    monkeypatch.setattr(files, "shipped_proofs", lambda *arguments: shipped)
    monkeypatch.setattr(attempt.InvariantSearch, "run", lambda search: files.read_lemmas(proof))
    report = prove(build(FAULTS["request"]), proof=proof if source == "file" else None)
    assert (report.verdict, report.lemma, report.proof) == ("not proved", LEMMA, None)


@pytest.mark.parametrize("method", ["allows_initial", "allows"])
def test_a_translation_that_lacks_a_real_state_or_step_is_refused(
    build, proof, monkeypatch, method
):
    monkeypatch.setattr(Validator, method, lambda *arguments: False)
    with pytest.raises(RefusedError, match="differs from its translation"):
        prove(build(), proof=proof)


NEVER_SYNCS = """
    def fire(self, s):
        return () if s.saved else Outcome(evolve(s, saved=True), Send(s.id, Ping()))

    @upon(Ping)
    def ping(self, s, msg, src):
        return Outcome(evolve(s, broken=not s.saved and self.nodes > 8))
"""


@pytest.mark.ci
@pytest.mark.parametrize(
    ("storage", "options", "verdict"),
    [
        ("write-through", {}, "proved"),
        ("write-back", {}, "not proved"),
        ("write-through", {"storage": "write-back"}, "not proved"),
    ],
)
def test_a_proof_covers_the_storage_of_the_model_or_the_request(
    build, tmp_path, storage, options, verdict
):
    model = build(f"environment = Environment(storage={storage!r}){NEVER_SYNCS}")
    proof = write_proof(tmp_path, "forall x in n, y in n: sent.Ping(x, y) -> y.saved")
    assert prove(model, proof=proof, **options).verdict == verdict


def test_the_time_limit_proves_nothing(build, proof, monkeypatch):
    monkeypatch.setattr(attempt, "monotonic", count(step=10).__next__)
    report = prove(build(), proof=proof, time_limit=1)
    assert report.verdict == "not proved"
    assert "time limit" in report.reason


@pytest.mark.parametrize(("verdict", "code"), [(Verdict.NOT_PROVED, 20), (Verdict.VIOLATED, 12)])
def test_only_a_proof_passes(command, ring, monkeypatch, verdict, code):
    report = ProofReport(verdict, "one_leader")
    monkeypatch.setattr("splitbrain.cli.commands.prove.prove", lambda *arguments, **options: report)
    assert command("prove", ring) == code
    assert command.json("prove", ring)["exit_code"] == code
    with pytest.raises(AssertionError, match=verdict):
        report.assert_proved()

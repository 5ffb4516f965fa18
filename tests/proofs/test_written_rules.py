"""The conditions under which a written proof is accepted. Only the trusted core runs in most tests."""

import json

import pytest

from splitbrain.errors import UsageError
from splitbrain.proofs import RefusedError, attempt, prove
from splitbrain.proofs.files import read_lemmas
from splitbrain.proofs.trusted import obligations
from splitbrain.proofs.trusted.encoding import encode
from splitbrain.proofs.trusted.lemmas import LemmaError
from splitbrain.proofs.trusted.written import verify_written, written_formulas
from tests.proofs.support import load
from tests.support.output_schema import VALIDATOR

MODEL = """
from attrs import evolve, frozen
from splitbrain import *

@frozen
class Vote:
    choice: tuple[int, str]

@frozen
class Node:
    id: Id
    voted: tuple[int, str] | None = durable(None)
    votes: frozenset[Id] = frozenset()
    wins: bool = False

@history(frozenset())
def winners(seen, before, after):
    return seen | {after.id} if after.wins else seen

@invariant(folds=[winners])
def one_winner(nodes, winners):
    "At most one node ever wins."
    if any(a != b for a in winners for b in winners):
        return f"{sorted(winners)} have won"
    return True

@frozen
class Base(Protocol):
    properties = (one_winner,)

    def initial(self, id):
        return Node(id)

    def boot(self, id):
        return Node(id)

    def is_quorum(self, votes):
        return 2 * len(votes) > self.nodes

    @upon(Suspect)
    def vote(self, s, peer):
        if s.voted:
            return ()
        return Outcome(evolve(s, voted=(1, f"v{1}")), Send(peer, Vote((1, "v1"))))

    @upon(Vote)
    def count(self, s, msg, src):
        votes = s.votes | {src}
        return Outcome(evolve(s, votes=votes, wins=self.is_quorum(votes)))

@frozen
class Model(Base):
    MEMBER
"""
PROOF = {
    "format": "splitbrain-proof",
    "version": 2,
    "definitions": [
        "backs(x in n, y in n): exists b in numbers, v in strings: sent.Vote(x, y, (b, v))",
        "elected(y in n): exists q in majorities: forall x in n: x in q -> backs(x, y)",
    ],
    "lemmas": [
        {"name": "stored", "formula": "forall x in n, y in n: backs(x, y) -> x.voted != None"},
        {
            "name": "once",
            "formula": "forall x in n, y in n, z in n: backs(x, y) and backs(x, z) -> y == z",
            "uses": ["stored"],
        },
        {"name": "counted", "formula": "forall x in n, y in n: x in y.votes -> backs(x, y)"},
        {"name": "recorded", "formula": "forall y in n: y.wins -> y in winners"},
        {
            "name": "won",
            "formula": "forall y in n: y in winners -> elected(y)",
            "uses": ["counted", "recorded"],
        },
    ],
    "conclusion_uses": ["once", "won", "intersection"],
}


@pytest.fixture
def build(tmp_path):
    def built(member="pass", edit=("", "")):
        return load(tmp_path, MODEL.replace("MEMBER", member).replace(*edit)).Model(nodes=2)

    return built


@pytest.fixture
def write(tmp_path):
    def written(**changes):
        path = tmp_path / "x.proof"
        path.write_text(json.dumps(PROOF | changes))
        return path

    return written


@pytest.fixture(autouse=True)
def little_effort(monkeypatch):
    monkeypatch.setattr(attempt, "TEST_STEPS", {2: 10})
    monkeypatch.setattr(attempt, "SAMPLE_STEPS", {2: 10})
    real_solve = obligations._solve

    def solve(formulas, context, run, seed):
        return real_solve(formulas, context, run, seed) if seed < 2 else "unknown"

    monkeypatch.setattr(obligations, "_solve", solve)


def encoded(model):
    return encode(model, model.properties[0], write_back=False, is_extended=True)


def failure(model, path):
    """The lemma and the step of the obligation that fails, if there is one."""
    failed = verify_written(encoded(model), model, read_lemmas(path), lambda: None).failed
    if failed is None:
        return None
    return failed.claim.lemma and failed.claim.lemma.name, failed.step and failed.step.name


def only(formula, uses=()):
    return {"lemmas": [{"name": "it", "formula": formula, "uses": uses}], "conclusion_uses": ["it"]}


NEVER = "def is_quorum(self, votes): return False\n    "


@pytest.mark.ci
def test_the_correct_model_is_proved_and_the_proof_is_stored_again(build, write, tmp_path):
    report = prove(build(), proof=write())
    assert (report.verdict, report.written, len(report.definitions)) == ("proved", True, 2)
    (tmp_path / "again.proof").write_text(report.proof)
    assert read_lemmas(tmp_path / "again.proof") == read_lemmas(write())


@pytest.mark.release
@pytest.mark.parametrize(
    "test",
    [
        pytest.param("2 * len(votes) >= self.nodes", marks=pytest.mark.ci),
        "2 * len(votes) > self.nodes or len(votes) >= 50",
    ],
)
def test_only_a_majority_is_one(build, write, test):
    model = build(f"def is_quorum(self, votes): return {test}")
    assert failure(model, write()) == ("won", "count")


@pytest.mark.ci
def test_no_lemma_is_assumed_initially(build, write):
    assert failure(build(), write(**only("forall x in n: x != x", ["it"]))) == ("it", None)


@pytest.mark.ci
def test_every_lemma_is_proved_even_if_the_conclusion_does_not_use_it(build, write):
    false = {"name": "false", "formula": "forall x in n: x.voted == None"}
    assert failure(build(), write(lemmas=[false, *PROOF["lemmas"]])) == ("false", "vote")


@pytest.mark.ci
def test_the_lemmas_must_imply_the_property(build, write):
    """The explanation is not translated, but still counts as a violation."""
    report = prove(build(), proof=write(**only("forall x in n: x == x")))
    assert report.verdict == "not proved"
    assert "imply the property" in report.reason


@pytest.mark.ci
def test_a_solver_that_gives_up_proves_nothing(build, write, monkeypatch):
    monkeypatch.setattr(obligations, "_solve", lambda *arguments: "unknown")
    assert failure(build(), write()) == ("stored", None)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("member", "step"),
    [
        ("def initial(self, id): return Node(id, wins=self.nodes > 8)", None),
        ("def boot(self, id): return Node(id, wins=self.nodes > 8)", "crash"),
        ("@meet()\n    def f(self, s, peer): return Outcome(s, peer=evolve(peer, wins=True))", "f"),
    ],
)
def test_a_history_sees_every_view(build, write, member, step):
    proof = only("forall y in n: y not in winners", ["losers"])
    proof["lemmas"].append({"name": "losers", "formula": "forall y in n: not y.wins"})
    assert failure(build(NEVER), write(**proof)) is None
    assert failure(build(NEVER + member), write(**proof)) == ("it", step)


@pytest.mark.ci
@pytest.mark.parametrize(
    "edit",
    [
        ("after.wins else", "before else"),
        ("after.wins else", "not seen else"),
        ("else seen", "else frozenset()"),
        ("seen | {after.id}", "seen - {after.id}"),
        ("seen | {after.id}", "{after.id} | seen - {after.id}"),
        ("@history(frozenset())", "@history(frozenset({Id('n', 1)}))"),
        ("{after.id}", "{repr(after)}"),
        ("after.wins else", "repr(after) else"),
    ],
    ids=lambda edit: edit[1],
)
def test_a_history_without_an_exact_translation_is_refused(build, edit):
    with pytest.raises(RefusedError, match="history winners"):
        encoded(build(edit=edit))


def test_no_lemmas_are_inferred_about_a_history(build):
    with pytest.raises(RefusedError, match="write them"):
        prove(build())


@pytest.mark.ci
def test_version_1_keeps_the_fields_of_a_message(build):
    model = build(
        edit=(
            "folds=[winners])\ndef one_winner(nodes, winners)",
            ")\ndef one_winner(nodes, winners=())",
        )
    )
    encoding = encode(model, model.properties[0], write_back=False)
    assert len(encoding.vocabulary.symbols["sent.Vote"].arguments) == 2
    assert len(encoded(model).vocabulary.symbols["sent.Vote"].arguments) == 3


@pytest.mark.release
@pytest.mark.parametrize(
    ("formula", "holds"),
    [
        pytest.param("forall b in numbers: b % 2 == 0 or b % 2 == 1", True, marks=pytest.mark.ci),
        ("forall b in numbers: b % 3 == 0 or b % 3 == 1", False),
        ("forall b in numbers, c in numbers: b < c -> c > b and b <= c and not b >= c", True),
        pytest.param(
            "forall b in numbers, c in numbers: b <= c -> b < c", False, marks=pytest.mark.ci
        ),
        ("forall x in n: x == x or x != x and x != x", True),
        ("forall x in n: (x == x or x != x) and x != x", False),
        ("forall x in n: x != x -> x != x -> x != x", True),
        ("forall x in n: exists y in n: x != y", True),
        ("exists x in n: forall y in n: x != y", False),
        pytest.param(
            'forall x in n: x.voted == None or x.voted == (1, "v1")', True, marks=pytest.mark.ci
        ),
        ('forall x in n: x.voted == None or x.voted == (0, "v1")', False),
    ],
)
def test_the_meaning_of_formulas(build, write, formula, holds):
    name, _ = failure(build(), write(**only(formula)))
    assert (name is None) == holds


@pytest.mark.ci
def test_a_lemma_that_does_not_fit_is_rejected(build, write):
    model = build()
    encoding = encoded(model)
    for formula in (
        "forall x in m: x == x",
        "forall x in n, x in n: x.wins",
        "forall x in n: backs(x)",
        "forall x in n: x in losers",
        "forall x in n: x in x",
        "forall x in n: (x, x) in winners",
        "forall x in n: x.id.number % 2 == 0",
        "forall b in numbers: b % 0 == 0",
        "forall b in numbers: b % nodes == 0",
        "forall b in numbers: b % 2 < 1",
        "forall q in majorities: q == q",
        "forall q in majorities: q.wins",
        "forall x in n: x == n3",
    ):
        with pytest.raises(LemmaError, match="lemma it"):
            written_formulas(encoding, model, read_lemmas(write(**only(formula))))
    for changes, message in (
        ({"conclusion_uses": ["absent"]}, "absent is used, but is no lemma"),
        ({"lemmas": PROOF["lemmas"] * 2}, "already in use"),
        ({"definitions": ["backs(x in n, y in n): backs(x, y)"]}, "no relation backs"),
    ):
        with pytest.raises(UsageError, match=message):
            prove(model, proof=write(**changes))


@pytest.mark.ci
def test_the_report_says_that_the_lemmas_were_written(build, write, command, tmp_path):
    build()
    (file,) = tmp_path.glob("*.py")
    assert command("prove", f"{file}:Model", "--proof", write()) == 0
    assert "They were written, not inferred." in command.out
    VALIDATOR.validate(command.json("prove", f"{file}:Model", "--proof", write()))

"""A proof file is data: it is parsed strictly, and its lemmas are always verified."""

import json

import pytest

from benchmarks.proofs import CASES, OTHER_CASES, cvc5_answers
from splitbrain.errors import UsageError
from splitbrain.loading.registry import find
from splitbrain.proofs import Verdict, prove
from splitbrain.proofs.files import SHIPPED, read_lemmas
from splitbrain.proofs.trusted import obligations
from splitbrain.proofs.trusted.encoding import encode
from splitbrain.proofs.trusted.lemmas import LemmaError, parse
from splitbrain.proofs.trusted.meaning import formula_of
from tests.proofs.support import EXAMPLE, EXAMPLE_PROOF, core_verdict, invariant_of
from tests.support.places import ROOT
from tests.tiers.markers import marked

#: Only a release verifies the other stored proofs.
QUICK = ("majority-vote", "bully-election")


@pytest.fixture(scope="module")
def example():
    model = find(str(EXAMPLE)).protocol()
    return encode(model, invariant_of(model, "one_leader"), False)


def model_of(case):
    return find(str(ROOT / case.model) if case.model.endswith(".py") else case.model).protocol(
        **case.parameters
    )


@pytest.mark.parametrize(
    "name",
    [pytest.param(name, marks=() if name in QUICK else pytest.mark.release) for name in CASES],
)
def test_each_stored_proof_is_valid(name):
    case = CASES[name]
    path = case.file if case.file.is_absolute() else ROOT / case.file
    assert core_verdict(model_of(case), case.property, path, bool(case.world)) == "proved"
    texts = json.loads(path.read_text(encoding="utf-8"))["lemmas"]
    assert [str(lemma) for lemma in read_lemmas(path)] == texts


def test_each_shipped_file_is_tested():
    cases = [*CASES.values(), *OTHER_CASES.values()]
    tested = {case.file.name for case in cases}
    assert {path.name for path in SHIPPED.iterdir()} <= tested


@pytest.mark.soak
@pytest.mark.parametrize(
    "name", marked(CASES, ci=["majority-vote"], release=["bully-election", "raft"])
)
def test_each_stored_proof_can_be_inferred(name):
    case = CASES[name]
    report = prove(model_of(case), case.property, infer=True, **case.world)
    assert (report.verdict, report.source) == (Verdict.PROVED, "inferred")


@pytest.mark.release
def test_cvc5_confirms_the_exported_obligations():
    pytest.importorskip("cvc5")
    report = prove(find(str(EXAMPLE)).protocol(), proof=EXAMPLE_PROOF)
    assert cvc5_answers(report.smtlib) == {"unsat": report.obligations}


@pytest.mark.release
def test_no_lemma_of_a_minimised_proof_can_be_omitted(example):
    lemmas = read_lemmas(EXAMPLE_PROOF)
    for at in range(0, len(lemmas), 4):
        assert obligations.verify(example, lemmas[:at] + lemmas[at + 1 :]).failed


def test_a_false_lemma_fails_in_the_initial_state(example):
    failed = obligations.verify(example, [parse("forall x in n: x != x")]).failed
    assert failed.step is None and failed.claim.lemma


def test_an_undecided_obligation_is_no_proof(example, monkeypatch):
    monkeypatch.setattr(obligations, "EFFORTS", (1,))
    verification = obligations.verify(example, read_lemmas(EXAMPLE_PROOF))
    assert verification.failed and verification.answer == "unknown"


@pytest.mark.parametrize(
    "text",
    [
        "",
        "x.leads",
        "forall x in n: x.leads and x.asking",
        "forall x in n: x.leads)(assert false",
        "forall x in n: __import__('os')",
        "forall x in n: x.leads -> x.asking -> x.leads",
        "forall x in n, x in n: x.leads",
        "forall x in m: x.leads",
        "forall x in n: y.leads",
        "forall x in n: x.voted",
        "forall x in n: x.votes",
        "forall x in n: x.voted == self",
        "forall x in n: x.voted < x",
        "forall x in n: x in x.voted",
        "forall x in n: sent.Vote(x)",
        "forall x in n: Node.leads(x)",
        "forall x in n, t in numbers: x == t",
        "forall x in n, t in numbers: t.leads",
        "forall x in n: " + "x.leads and " * 100 + "x.leads -> x.leads",
    ],
)
def test_a_malformed_lemma_is_rejected(example, text):
    with pytest.raises(LemmaError):
        formula_of(parse(text), example)


HEAD = '{"format": "splitbrain-proof", "version": '


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (b"\n\n{,", "x.proof:3: not a proof file"),
        (b"\xff\xfe", "not JSON in UTF-8"),
        (b"[" * 100_000, "not a proof file"),
        (b"[]", 'it lacks "format"'),
        (HEAD + "3}", "only version 1 and version 2"),
        (HEAD + '1, "lemmas": [1]}', "a list of strings"),
        (HEAD + '1, "lemmas": ["forall x in n: x.leads", "?"]}', "lemma 2: unexpected '\\?'"),
        (HEAD + '2, "lemmas": ["forall x in n: x.leads"]}', "a list of objects"),
        (HEAD + '2, "lemmas": [{"name": "a"}]}', 'lemma 1: "name" and "formula" must be'),
        (HEAD + '2, "lemmas": [{"name": "a", "formula": "x or"}]}', "lemma 1: expected a name"),
        (HEAD + '2, "lemmas": [{"name": "a", "formula": "x", "uses": "b"}]}', '"uses" must be'),
        (HEAD + '2, "lemmas": [{"name": "a", "formula": "%s"}]}' % ("(" * 900), "too deeply"),
        (HEAD + '2, "definitions": ["f(x): x"], "lemmas": []}', "definition 1: expected `in`"),
        (HEAD + '2, "lemmas": []}', '"conclusion_uses" must be'),
    ],
    ids=range(14),
)
def test_a_malformed_file_is_a_usage_error(tmp_path, content, message):
    path = tmp_path / "x.proof"
    path.write_bytes(content if isinstance(content, bytes) else content.encode("utf-8"))
    with pytest.raises(UsageError, match=message):
        read_lemmas(path)

"""`prove` never proves an @at_rest property."""

import pytest

from splitbrain.errors import UsageError
from splitbrain.proofs import prove
from tests.proofs.support import EXAMPLE_PROOF, load
from tests.support.output_schema import VALIDATOR

MODEL = """
from attrs import frozen
from splitbrain import *

@frozen
class Node:
    id: Id
    leads: bool = False

@at_rest()
def one_leader(nodes):
    "At most one node leads for good."
    return sum(node.leads for node in nodes) <= 1

@frozen
class Model(Protocol):
    properties = (one_leader,)
    leaders: int = 1

    def initial(self, id):
        return Node(id)

    @timeout(when=lambda s: not s.leads)
    def elect(self, s):
        return Outcome(Node(s.id, s.id.number <= self.leaders))
"""


@pytest.fixture
def model(tmp_path):
    return load(tmp_path, MODEL).Model


def test_a_property_that_holds_in_the_ordinary_check_is_not_proved(model):
    report = prove(model())
    assert (report.verdict, report.proof, report.obligations) == ("not proved", None, 0)
    assert "search with `splitbrain check`" in report.reason


def test_a_violation_in_the_ordinary_check_is_reported(model):
    report = prove(model(leaders=2))
    assert (report.verdict, report.trace.length) == ("violated", 2)


def test_the_proof_file_of_an_invariant_is_refused(model):
    with pytest.raises(UsageError, match="lemmas of an invariant"):
        prove(model(), proof=EXAMPLE_PROOF)


def test_the_command_prints_one_sentence_and_writes_no_file(model, command, tmp_path):
    (file,) = tmp_path.glob("*.py")
    out = tmp_path / "rest.proof"
    assert command("prove", f"{file}:Model", "--nodes", 2, "--out", out) == 20
    title, _ = command.out.splitlines()
    assert title.startswith("undetermined") and not out.exists()
    result = command.json("prove", f"{file}:Model", "--nodes", 2)
    VALIDATOR.validate(result)
    assert (result["verdict"], result["nodes"]) == ("not proved", 2)

"""The proof of Paxos, and the faulty variants of that model."""

import sys
from importlib import import_module
from random import Random

import pytest
from attrs import frozen

from benchmarks.mutation.faults import mutations_of
from splitbrain import check, ids
from splitbrain.catalogue.catalogue import plan_of_bug, read
from splitbrain.errors import ModelError
from splitbrain.loading.registry import find
from splitbrain.models.paxos.model import Paxos
from splitbrain.proofs import RefusedError
from splitbrain.proofs.files import SHIPPED, read_lemmas
from splitbrain.proofs.trusted.encoding import encode
from splitbrain.proofs.trusted.lemmas import LemmaError
from splitbrain.proofs.trusted.written import verify_written
from splitbrain.properties.consensus import agreement
from tests.support.places import ROOT
from tests.tiers.markers import marked

PAXOS = ROOT / "models/paxos"
#: These functions do not belong to the algorithm.
SPARED = ("quorums", "symmetric", "promises", "initial")
MUTATIONS = [each for each in mutations_of(PAXOS, "model.py") if each.function not in SPARED]
MUTATIONS = Random(0).sample(MUTATIONS, len(MUTATIONS))


def proves_agreement(model):
    """Whether the shipped proof of Paxos is valid for a model."""
    proof = read_lemmas(SHIPPED / "paxos.agreement.proof")
    try:
        encoding = encode(model, agreement, write_back=False, is_extended=True)
        return verify_written(encoding, model, proof, lambda: None).failed is None
    except RefusedError, LemmaError:
        return False


def is_refuted(model, **faults):
    try:
        result = check(model, properties=["agreement"], max_states=300_000, **faults)
    except ModelError:
        # A proof excludes the steps in which a model fails.
        return False
    return result.verdicts["agreement"] == "violated"


def violations(name, is_wanted):
    model = find(name)
    plans = {bug.name: plan_of_bug(model, bug) for bug in read(model).bugs}
    return [pytest.param(p, id=bug) for bug, p in plans.items() if is_wanted(p.properties[0])]


@frozen
class AtMostThree(Paxos):
    """It is correct for up to five acceptors."""

    def is_quorum(self, text, ids):
        return 2 * len(ids) > self.nodes or len(ids) >= 3


@frozen
class WithSpare(Paxos):
    def acceptors(self):
        return ids("a", self.nodes + 1)


@frozen
class MajorityOfNodes(WithSpare):
    """Two halves of the acceptors are quorums if `nodes` is odd."""

    def is_quorum(self, text, ids):
        return 2 * len(ids) > self.nodes


@pytest.mark.release
def test_paxos_is_proved_from_its_shipped_file(command):
    assert command("prove", "paxos", "--property", "agreement") == 0
    assert "fixed number of the other processes: p1, p2" in command.out
    assert "written, not inferred" in command.out


@pytest.mark.release
@pytest.mark.parametrize(
    "parameters",
    [{"proposers": 3}, pytest.param({"repeat_promise": True}, marks=pytest.mark.soak)],
    ids=str,
)
def test_the_proof_of_paxos_fits_other_parameters(parameters):
    assert proves_agreement(Paxos(**parameters))


@pytest.mark.release
@pytest.mark.parametrize(
    "plan",
    marked(
        violations("paxos", lambda prop: prop.name == "agreement"), ci=["own-value-beats-accepted"]
    ),
)
def test_no_faulty_paxos_is_proved(plan):
    assert not proves_agreement(plan.protocol)


@pytest.mark.release
def test_a_fault_that_needs_six_acceptors_is_not_proved():
    assert not proves_agreement(AtMostThree())


@pytest.mark.parametrize("model", [WithSpare, MajorityOfNodes])
def test_acceptors_that_nodes_does_not_count_are_refused(model):
    with pytest.raises(RefusedError, match="must return ids"):
        encode(model(), agreement, write_back=False, is_extended=True)


@pytest.mark.soak
@pytest.mark.parametrize("mutation", marked(MUTATIONS, release=MUTATIONS[:1]), ids=str)
def test_no_proved_mutant_is_refuted(tmp_path, monkeypatch, mutation):
    """Only the translation and the solver decide here, so no ordinary check hides a wrong proof."""
    monkeypatch.syspath_prepend(tmp_path)
    (tmp_path / "mutant.py").write_bytes(mutation.planted((PAXOS / "model.py").read_bytes()))
    monkeypatch.delitem(sys.modules, "mutant", raising=False)
    mutant = import_module("mutant").Paxos
    if proves_agreement(mutant()):
        assert not is_refuted(mutant(ballots=3))
        assert not is_refuted(mutant(nodes=2), crashes=1, restarts=1)

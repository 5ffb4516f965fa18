"""The proofs of Paxos and of minimum_master_nodes, and the faulty variants of both models."""

import pytest
from attrs import frozen

from benchmarks import proof_mutants
from benchmarks.proof_mutants import proves_agreement, proves_no_split_brain
from splitbrain import ids
from splitbrain.catalogue.catalogue import plan_of_bug, read
from splitbrain.loading.registry import find
from splitbrain.models.elasticsearch.model import Elasticsearch
from splitbrain.models.paxos.model import Paxos
from splitbrain.proofs import RefusedError, prove
from splitbrain.proofs.trusted.encoding import encode
from splitbrain.proofs.trusted.quiescence import encode_rest, verify_rest
from splitbrain.properties.consensus import agreement
from tests.tiers.markers import marked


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


@pytest.mark.release
@pytest.mark.parametrize("nodes", [5, 7])
def test_a_majority_leaves_no_quiescent_split_brain(command, nodes):
    minimum = f"minimum_master_nodes={nodes // 2 + 1}"
    arguments = ["--property", "no_lasting_split_brain", "--nodes", nodes, "--set", minimum]
    assert command("prove", "elasticsearch", *arguments) == 20
    assert "no quiescent state violates it" in command.out
    assert command.out.splitlines()[0].endswith(f"with {nodes} nodes")


@pytest.mark.release
@pytest.mark.parametrize(
    ("nodes", "minimum"),
    marked(
        [(nodes, minimum) for nodes in range(3, 8) for minimum in (-1, *range(1, nodes // 2 + 1))],
        ci=[(3, -1)],
    ),
)
def test_no_minimum_below_a_majority_is_proved(nodes, minimum):
    assert not proves_no_split_brain(Elasticsearch(nodes=nodes, minimum_master_nodes=minimum))


@pytest.mark.release
def test_a_wrong_minimum_gets_a_real_run():
    report = prove(Elasticsearch(nodes=5, minimum_master_nodes=2))
    assert report.verdict == "violated"
    assert "both lead indefinitely" in report.trace.reason


@pytest.mark.release
@pytest.mark.parametrize(
    "plan",
    marked(
        violations("elasticsearch", lambda prop: prop.kind == "at_rest"),
        ci=["third-node-counted-twice"],
    ),
)
def test_no_catalogued_violation_is_proved(plan):
    try:
        encoding = encode_rest(plan.protocol, plan.properties[0].declared, plan.environment)
    except RefusedError:
        return
    assert verify_rest(encoding, plan.environment, lambda: None).answer != "unsat"


@pytest.mark.release
@pytest.mark.parametrize("name", proof_mutants.SUBJECTS)
def test_no_proved_mutant_is_refuted(tmp_path, monkeypatch, name):
    monkeypatch.syspath_prepend(tmp_path)
    (mutation,) = proof_mutants.draw(name, 1, seed=0)
    mutant = proof_mutants.load_mutant(name, mutation, tmp_path)
    assert proof_mutants.judge(name, mutant) != (True, True)

"""The symmetry that the test models claim is sound: whatever was asked commutes with renaming."""

import pytest

from splitbrain import Protocol
from splitbrain.properties.atomic_commit import consistent
from splitbrain.search.exhaustive import Explorer
from splitbrain.search.monitor import Monitor
from splitbrain.search.reductions.symmetry import Symmetry
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property, folds_of
from tests.published.oracle_acp import Committing
from tests.published.oracle_paxos import Paxos, agreement
from tests.published.oracle_raft_messages import (
    Raft,
    committed_durable,
    election_safety,
    state_machine_safety,
)
from tests.published.oracle_two_phase import TwoPhase
from tests.published.oracles import shown

MODELS = [
    (TwoPhase(crashes=1, restart=True), (consistent,)),
    (Paxos(), (agreement,)),
    (Raft(terms=1, bump=True), (election_safety, state_machine_safety)),
    (Raft(restarts=1), (committed_durable,)),
    (Committing(nodes=2), (consistent,)),
]


@pytest.mark.parametrize(("model", "properties"), MODELS, ids=shown)
def test_the_claim_is_sound(model: Protocol, properties: tuple[Property, ...]) -> None:
    folds = folds_of(properties)
    system = System(model, model.environment, folds)
    monitor, symmetry = Monitor(system, properties, folds), Symmetry(system)
    explorer = Explorer(system, monitor, key=symmetry.key, label=lambda action: str(action.name))
    assert explorer.explore().complete
    symmetry.verify(monitor)

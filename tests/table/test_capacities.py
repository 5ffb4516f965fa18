"""Both engines agree where every array begins at its tiniest and grows in its smallest steps."""

from typing import Any

import attrs
import pytest

from benchmarks.models.raft_election import RaftElection
from benchmarks.models.two_phase import TwoPhase
from splitbrain.loading.registry import find
from splitbrain.search.api import Limits, Search
from splitbrain.table.encoding.capacities import TINY, Capacities
from tests.support.table_samples import Question, assert_agreement, told
from tests.tiers.markers import marked

RAFT = RaftElection(nodes=3, max_term=2)


def asked(model: Any, search: Any = "bfs", **more: Any) -> Question:
    environment = type(model).environment or model.environment
    limits = more.pop("limits", Limits(walks=30))
    return Question(model, environment, model.promises(), search, limits, capacities=TINY, **more)


def test_nothing_begins_larger_than_it_must() -> None:
    """A new capacity is to be made tiny too."""
    normal = attrs.asdict(Capacities())
    assert all(getattr(TINY, name) < size for name, size in normal.items() if name != "gradual")


@pytest.mark.release
@pytest.mark.parametrize("search", ["bfs", "dfs", "random"])
@pytest.mark.parametrize("symmetry", [False, True])
def test_a_small_search(search: Search, symmetry: bool) -> None:
    assert_agreement(asked(RAFT, search, symmetry=symmetry))


@pytest.mark.release
@pytest.mark.parametrize("symmetry", [False, True])
def test_recoverability(symmetry: bool) -> None:
    asked_for = attrs.evolve(asked(RAFT, symmetry=symmetry), properties=RAFT.properties)
    assert asked_for.properties[-1].kind == "recoverable"
    assert_agreement(asked_for)


@pytest.mark.release
@pytest.mark.parametrize("workers", [2, 3])
def test_several_workers(workers: int) -> None:
    assert_agreement(asked(RAFT, workers=workers))


@pytest.mark.release
@pytest.mark.parametrize(
    ("name", "search"),
    [("elasticsearch", "bfs"), ("bully", "dfs"), ("bully", "random"), ("zab", "bfs")],
)
def test_polls_faults_and_histories(name: str, search: Search) -> None:
    limits = Limits(states=300, walks=5, depth=30 if search == "random" else None)
    assert_agreement(asked(find(name).protocol(), search, limits=limits))


LARGE = TwoPhase(nodes=7), 296_448, 1_735_809


@pytest.mark.release
@pytest.mark.parametrize("search", ["bfs", "dfs"])
def test_beyond_a_hundred_thousand_states(search: Search) -> None:
    """The counts are those that other checkers agree on."""
    model, distinct, transitions = LARGE
    found = told(asked(model, search).tables())
    assert (found["distinct"], found["transitions"]) == (distinct, transitions)
    assert found["complete"]


@pytest.mark.release
@pytest.mark.parametrize("search", marked(["bfs", "dfs", "random"], soak=["random"]))
@pytest.mark.parametrize("symmetry", [False, pytest.param(True, marks=pytest.mark.soak)])
def test_beyond_a_hundred_thousand_states_of_the_reference(search: Search, symmetry: bool) -> None:
    model = RaftElection(nodes=3, max_term=4 if symmetry else 3)
    assert_agreement(asked(model, search, symmetry=symmetry, limits=Limits(walks=20_000)))

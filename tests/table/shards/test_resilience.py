"""Sharded searches resume, survive the loss of hosts, and number states beyond 32 bits."""

from itertools import count

import attrs
import pytest

from benchmarks.models.raft_election import RaftElection
from splitbrain import Environment
from splitbrain.errors import UsageError
from splitbrain.search.api import Limits
from splitbrain.table.shards.budget import MemoryBudget
from splitbrain.table.shards.checkpoint import PagedCheckpoint
from splitbrain.table.shards.coordinator import Coordinator
from splitbrain.table.shards.fleet import HostLostError
from splitbrain.table.shards.search import RESTARTS
from tests.support.sharded import PicklingFleet, in_memory, on_disk, on_hosts, policy
from tests.support.table_samples import ALL, Drawn, Question

MODEL = RaftElection(max_term=1, broken=True)
BROKEN = Question(MODEL, MODEL.environment, MODEL.properties[:1])
#: Decides properties of states and of steps long before its end.
DRAWN = Question(
    Drawn(nodes=2, seed=2), Environment(), ALL, limits=Limits(states=600), until="explored"
)


def losing(method, *calls):
    """A fleet that loses its hosts after these calls of a method, or after each."""
    numbers = count(1)

    class LosingFleet(PicklingFleet):
        losses = 0

        def call(self, name, snapshot, arguments):
            results = super().call(name, snapshot, arguments)
            if name == method and (next(numbers) in calls or not calls):
                LosingFleet.losses += 1
                self._shards = self._shards[1:] or [1]
                raise HostLostError("a host was lost")
            return results

    return LosingFleet


@pytest.mark.release
@pytest.mark.parametrize("method", ["expand", "insert", "commit"])
def test_the_remaining_hosts_take_over(method, tmp_path):
    fleet = losing(method, 4, 7)
    found = on_hosts(BROKEN, task_size=32, fleet=fleet, checkpoints=policy(BROKEN, tmp_path))
    assert (found, fleet.losses) == (in_memory(BROKEN), 2)


def test_a_loss_without_a_checkpoint_is_undetermined():
    found = on_hosts(BROKEN, fleet=losing("insert", 2))
    assert found["verdicts"] == {"election_safety": "undetermined"}
    assert str(found["stopped"]) == (
        "cluster failure: a host was lost. Add --checkpoint DIR to survive this"
    )


def test_hosts_that_always_die_end_the_search(tmp_path):
    fleet = losing("restore")
    found = on_hosts(BROKEN, fleet=fleet, checkpoints=policy(BROKEN, tmp_path))
    assert (found["stopped"].kind, fleet.losses) == ("cluster", RESTARTS + 1)


@pytest.mark.release
@pytest.mark.parametrize(
    ("symmetry", "fits"), [pytest.param(False, False, marks=pytest.mark.ci), (True, True)]
)
def test_a_checkpoint_moves_between_memory_disk_and_hosts(symmetry, fits, tmp_path, monkeypatch):
    if not fits:
        monkeypatch.setattr(PagedCheckpoint, "fits", lambda *_: False)
    monkeypatch.setattr("splitbrain.table.shards.checkpoint.PAGE_SIZE", 1)
    question = attrs.evolve(DRAWN, symmetry=symmetry)
    first = attrs.evolve(question, limits=Limits(states=2), checkpoints=policy(question, tmp_path))
    assert "memories_stay" not in first.tables()[0].runs
    resumed = policy(question, tmp_path, resume=True)
    decided = on_disk(question, limits=Limits(states=400), checkpoints=resumed)["runs"]
    assert {"memories_stay", "not_all_at_two"} <= decided.keys()
    with pytest.raises(UsageError, match="Add --spill DIR or --cluster"):
        attrs.evolve(question, checkpoints=resumed).tables()
    assert on_hosts(question, 2, checkpoints=resumed) == in_memory(question)


@pytest.mark.release
def test_the_search_leaves_memory_in_the_middle_of_a_level(monkeypatch):
    model = RaftElection(max_term=2)
    question = Question(model, model.environment, model.properties[:1])
    expected, places, run = in_memory(question), [], Coordinator.run
    monkeypatch.setattr("splitbrain.table.search.expansion.MOST", 64)
    chunks = count()
    monkeypatch.setattr(MemoryBudget, "is_exhausted", lambda *_: next(chunks) == 10)
    monkeypatch.setattr(
        Coordinator, "run", lambda self: places.append(attrs.evolve(self.place)) or run(self)
    )
    assert on_disk(question, threshold=None, task_size=4096) == expected
    shallower = in_memory(attrs.evolve(question, limits=Limits(depth=places[0].level - 1)))
    assert shallower["distinct"] < places[0].head < places[0].level_end


@pytest.mark.release
def test_state_numbers_exceed_32_bits(monkeypatch):
    """Numbers start just below 2^32, as if so many states had been expanded."""
    offset, restore = 2**32 - 20, Coordinator._restore

    def restore_and_skip(self):
        restore(self)
        pages = self.search.pages
        (initial,) = pages.between(0, 1)
        pages.extend([attrs.evolve(initial, count=offset - 1), initial])
        self.place.head, self.place.level_end = offset, offset + 1

    monkeypatch.setattr(Coordinator, "_restore", restore_and_skip)
    expected = in_memory(BROKEN)
    assert on_disk(BROKEN) == expected | {"distinct": expected["distinct"] + offset}
    assert expected["distinct"] + offset > 2**32

"""A run on dozens of nodes is followed without a list of their partitions."""

from itertools import combinations, count, permutations

import pytest
from attrs import evolve

import splitbrain as sb
from splitbrain.errors import ModelError
from splitbrain.models.raft.model import Raft
from splitbrain.semantics.environment import CUTS
from splitbrain.semantics.world import World
from splitbrain.traces.partitions import label, pairs_in_label
from splitbrain.traces.render import render
from tests.support.places import ROOT

NODES = sb.ids("n", 40)


@pytest.fixture
def few_cuts(monkeypatch):
    """Fail instead of running for years."""
    cut = World.cut
    calls = count()

    def counted(world, pairs):
        assert next(calls) < 200, "the partitions are being listed"
        return cut(world, pairs)

    monkeypatch.setattr(World, "cut", counted)


@pytest.mark.parametrize("whole", [True, False])
def test_a_label_names_exactly_its_pairs(whole):
    lanes = ("n1", "n10", "db-a", "store")
    pairs = list(permutations(lanes, 2))
    for size in range(1, len(pairs) + 1):
        for cut in map(frozenset, combinations(pairs, size)):
            assert pairs_in_label(label(lanes, cut, whole)) == cut


@pytest.mark.release
@pytest.mark.usefixtures("few_cuts")
@pytest.mark.parametrize("name", ["run.trace", "run.json"])
def test_two_even_splits_are_replayed(name, tmp_path, command):
    simulation = sb.Simulation(Raft(nodes=40), partitions=2)
    simulation.partition(NODES[:20])
    simulation.partition(NODES[::2])
    render(simulation.trace(), str(tmp_path / name))
    assert command("replay", tmp_path / name, "--quiet") == 0


@pytest.mark.usefixtures("few_cuts")
def test_a_partition_is_taken_over_from_another_simulation():
    first = sb.Simulation(Raft(nodes=40), partitions=1)
    second = sb.Simulation(Raft(nodes=40), partitions=1)
    step = first.partition(NODES[::2])
    assert second.retrace(first.run).state == first.state
    assert second.step(step).label == step.label


def test_a_line_selects_the_same_partition_without_the_list(monkeypatch):
    monkeypatch.setattr("splitbrain.semantics.partitions.MOST_LISTED", 0)
    simulation = sb.Simulation(Raft(nodes=4), partitions=2, cuts=CUTS)
    for _ in range(2):
        cuts = simulation.enabled(kind="cut")
        for cut in cuts:
            assert simulation.copy().step(cut.label) == cut
        simulation.step(cuts[5])


@pytest.mark.usefixtures("few_cuts")
def test_an_itf_trace_with_an_impossible_partition_departs(tmp_path, command):
    simulation = sb.Simulation(Raft(nodes=40), partitions=1)
    simulation.partition(NODES[:20])
    trace = simulation.trace()
    start, cut = trace.steps
    damaged = evolve(cut, action=evolve(cut.action, pairs=cut.action.pairs[1:]))
    render(evolve(trace, steps=(start, damaged)), str(tmp_path / "run.json"))
    assert command("replay", tmp_path / "run.json", "--quiet") == 30
    assert "no such action is enabled" in command.out


@pytest.mark.usefixtures("few_cuts")
def test_a_trace_with_a_mistyped_size_departs(tmp_path, command):
    stored = ROOT / "models/redis_cluster/counterexamples/lasting-split-brain.trace"
    text = stored.read_text(encoding="utf-8").replace("3, replicas = 1", "3, replicas = 14")
    file = tmp_path / "run.trace"
    file.write_text(text, encoding="utf-8")
    assert command("replay", file, "--quiet") == 30
    assert "not possible: partition" in command.out


def test_a_role_cannot_exhaust_the_memory():
    with pytest.raises(ModelError, match="'r' cannot have more than 1,000,000 processes"):
        sb.ids("r", 1_000_001)

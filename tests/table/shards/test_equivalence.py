"""Sharded searches give the counts, coverage, verdicts and traces of the search in memory."""

from itertools import cycle, product

import attrs
import pytest
from hypothesis import strategies as st

from benchmarks.models.raft_election import RaftElection
from benchmarks.models.two_phase import TwoPhase
from splitbrain import (
    Environment,
    Id,
    Outcome,
    Protocol,
    at_rest,
    invariant,
    reachable,
    step,
    timeout,
)
from splitbrain.catalogue.catalogue import Scope, plan_of_bug, plan_of_scope, read
from splitbrain.loading.registry import find, installed
from splitbrain.search.api import Limits
from splitbrain.table.encoding.capacities import NORMAL, TINY
from splitbrain.table.encoding.packing import RowLayout
from splitbrain.table.native.buffer import Block
from splitbrain.table.shards import shard
from splitbrain.table.shards.budget import MemoryBudget
from splitbrain.table.shards.coordinator import Coordinator
from splitbrain.table.shards.host import Host
from splitbrain.table.shards.transfer import reduce_block
from tests.support.sharded import MODES, SHARDS, copied, in_memory, on_disk
from tests.support.strategies import PROPERTIES, UNTIL, drawn, drawn_from, environments
from tests.support.table_samples import Drawn, Question
from tests.tiers.markers import iterations, marked

each_mode = pytest.mark.parametrize("mode", MODES)


def question_of(model, **options):
    return Question(model, model.environment, model.properties[:1], **options)


@pytest.mark.release
@each_mode
@pytest.mark.parametrize("shards", SHARDS)
def test_any_number_of_shards(mode, shards):
    holds = question_of(TwoPhase(nodes=3))
    broken = question_of(RaftElection(max_term=1, broken=True))
    assert in_memory(holds)["distinct"] == 6**3 + 4**3 + 2**3
    assert in_memory(broken)["runs"]
    for question in (holds, broken):
        assert mode(question, shards, task_size=64) == in_memory(question)


@pytest.mark.release
@each_mode
@pytest.mark.parametrize(
    "options",
    [
        {"symmetry": True},
        {"workers": 3},
        {"limits": Limits(states=777)},
        {"limits": Limits(depth=5)},
    ],
    ids=["symmetry", "threads", "states", "depth"],
)
def test_options(mode, options):
    question = question_of(RaftElection(max_term=2), **options)
    assert mode(question, threshold=30, task_size=512) == in_memory(question)


@pytest.mark.release
@each_mode
def test_healing_at_rest(mode):
    model = find("elasticsearch").build({"minimum_master_nodes": 2, "established": 1})
    question = Question(model, attrs.evolve(model.environment, heal="at-rest"), model.promises())
    assert in_memory(question)["coverage"]["heal"]
    assert mode(question, task_size=64) == in_memory(question)


def test_levels_that_take_several_rounds_and_shards_of_many_pieces(monkeypatch):
    monkeypatch.setattr(MemoryBudget, "round_size", lambda *_: 150)
    monkeypatch.setattr(shard, "PIECE", 50)
    question = question_of(RaftElection(max_term=2))
    assert on_disk(question, task_size=128) == in_memory(question)


def test_keys_may_arrive_in_any_order(monkeypatch):
    insert = Host.insert
    monkeypatch.setattr(Host, "insert", lambda self, sent: insert(self, [p[::-1] for p in sent]))
    question = question_of(RaftElection(max_term=1, broken=True))
    assert on_disk(question, task_size=32) == in_memory(question)


@pytest.mark.release
@each_mode
def test_the_layout_may_change_before_any_phase(mode, monkeypatch):
    call, spare_bits = Coordinator._call, cycle((0, 9, 3, 20, 1))

    def repack_and_call(self, *arguments):
        workspace, spare = self.search.workspace, next(spare_bits)
        counts = workspace.tables.interners.counts()
        workspace.set_layout(RowLayout([count.bit_length() + spare for count in counts]))
        return call(self, *arguments)

    monkeypatch.setattr(Coordinator, "_call", repack_and_call)
    # States are reached again on later levels, so keys of different layouts must match.
    question = Question(Drawn(nodes=2, seed=2), Environment(), (), limits=Limits(states=300))
    assert mode(question) == in_memory(question)


@attrs.frozen
class Counter:
    id: Id
    value: int = 0


@attrs.frozen
class Counting(Protocol):
    """Each process counts to 4. The last one raises at `fails_at`."""

    fails_at: int = -1

    def initial(self, id):
        return Counter(id)

    @timeout(when=lambda s: s.value < 4)
    def count(self, s):
        if (s.id.number, s.value) == (self.nodes, self.fails_at):
            raise ValueError("overflow")
        return Outcome(Counter(s.id, s.value + 1))

    def view(self, s):
        return s.value


@invariant()
def first_stays_below_four(views):
    """Is violated earlier in its level than the others fail."""
    return views[0] < 4


@invariant()
def failing_invariant(views):
    """Raises in one state."""
    return 1 // (views != (1, 1, 2)) > 0


@step()
def failing_step(before, after):
    """Raises on the steps to one state."""
    return 1 // (after != (1, 1, 2)) > 0


@step()
def one_step_is_forbidden(before, after):
    """Is violated only by a step to a known state."""
    return (before, after) != ((0, 2, 2), (1, 2, 2))


@at_rest()
def all_reach_four(views):
    """Is vacuous unless the only quiescent state is found."""
    return min(views) == 4


@each_mode
@pytest.mark.parametrize(
    ("fails_at", "prop", "ending"),
    [
        (3, all_reach_four, "failed"),
        (3, first_stays_below_four, "decided"),
        (-1, failing_invariant, "failed"),
        (-1, failing_step, "failed"),
        (-1, one_step_is_forbidden, "decided"),
        (-1, all_reach_four, None),
    ],
)
def test_the_search_ends_at_the_same_state(mode, fails_at, prop, ending):
    question = Question(Counting(nodes=3, fails_at=fails_at), Environment(), (prop,))
    found = mode(question, task_size=16)
    assert found == in_memory(question)
    assert (found["stopped"] and found["stopped"].kind) == ending


@reachable()
def first_reaches_three(views):
    """Is first true in the first state of level 3."""
    return views[0] == 3


@invariant(about=first_reaches_three)
def never_negative(views):
    """Holds, and is vacuous without its condition."""
    return min(views) >= 0


@invariant(about=first_reaches_three)
def last_stays_below_three(views):
    """Is first violated in the last state of level 3."""
    return views[2] < 3


@each_mode
@pytest.mark.parametrize(("prop", "replays"), [(never_negative, 0), (last_stays_below_three, 1)])
def test_a_witness_needs_no_replay_and_hides_no_violation(mode, prop, replays, monkeypatch):
    calls, replay = [], Coordinator._replay
    monkeypatch.setattr(Coordinator, "_replay", lambda *given: calls.append(replay(*given)))
    question = Question(Counting(nodes=3), Environment(), (prop,))
    assert mode(question) == in_memory(question)
    assert len(calls) == replays


def compare_random(protocol, environment, properties, until, random):
    question = Question(
        protocol, environment, properties, until=until, limits=Limits(states=400),
        symmetry=random.random() < 0.3, workers=random.choice((1, 1, 2)),
    )  # fmt: skip
    sizes = random.choice(SHARDS), random.choice((1, 1, 20)), random.choice((64, 1024))
    capacities = TINY if random.random() < 0.1 else NORMAL
    assert random.choice(MODES)(question, *sizes, capacities=capacities) == in_memory(question)


@pytest.mark.release
@pytest.mark.parametrize("examples", iterations(20, soak=400))
def test_random_models(examples):
    randoms = st.randoms(use_true_random=True)
    drawn_from(examples, compare_random, drawn(), environments(), PROPERTIES, UNTIL, randoms)


def compare_rows(model, states, stride=1):
    for row, (shards, mode) in zip(read(model).rows[::stride], cycle(product(SHARDS, MODES))):
        plan = (plan_of_scope if isinstance(row, Scope) else plan_of_bug)(model, row)
        # These need all states in memory; tests/cli/test_spill.py covers their verdict.
        properties = tuple(prop for prop in plan.properties if not prop.is_progress)
        limits = attrs.evolve(plan.request.limits, states=states)
        question = Question(
            plan.protocol, plan.environment, properties, "bfs", limits, plan.request.symmetry,
            plan.request.until,
        )  # fmt: skip
        assert mode(question, shards, task_size=1024) == in_memory(question), row.name


@pytest.mark.release
def test_some_catalogue_rows():
    compare_rows(find("raft"), 300, stride=5)


@pytest.mark.soak
@pytest.mark.parametrize(
    "model",
    marked(
        installed(),
        release=[
            "bully",
            "elasticsearch-zen2",
            "eureka-cluster",
            "kubernetes-lease",
            "multi-paxos-leases",
            "raft-membership",
        ],
    ),
    ids=lambda model: model.name,
)
def test_catalogue_rows(model):
    compare_rows(model, 2_000)


@pytest.mark.parametrize("count", [0, 1, 9, 4096])
def test_flags_travel_as_bits(count):
    flags = Block.from_values("int8", [at % 3 == 0 for at in range(count)])
    assert copied(flags).flat.tolist() == flags.flat.tolist()
    assert len(reduce_block(flags)[1][1]) == -(-count // 8)

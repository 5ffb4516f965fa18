"""The stepping API."""

import re
import runpy
from pathlib import Path
from random import Random

import pytest

from splitbrain import Simulation, StepError
from splitbrain.cli.main import run
from splitbrain.errors import UsageError
from splitbrain.loading.entry_points import entry_points
from splitbrain.loading.registry import find
from splitbrain.models.raft.model import Raft, RequestVote, Vote
from splitbrain.traces.render import render

ROOT = Path(__file__).parents[2]


def bully(**world):
    return Simulation(find("bully").build({"votes": "off"}), **world)


def leaders(sim):
    return [name for name, view in sim.views.items() if view.leads]


def test_the_example_of_figure_8():
    example = runpy.run_path(str(ROOT / "examples/test_figure_8.py"))
    example["test_raft_overwrites_only_an_uncommitted_entry"]()
    example["test_counting_replicas_loses_a_committed_entry"]()


def compare_with_the_search(name, seed, steps):
    sim = Simulation(find(name).build({}))
    random = Random(seed)
    search = sim.plan.system()
    reduced = Simulation.from_plan(sim.plan, search)
    for _ in range(steps):
        enabled = sim.enabled()
        assert {(s.action, s.state) for s in enabled} == set(sim.system.successors(sim.state))
        assert len({s.label for s in enabled}) == len(enabled)
        # The search omits only self-loops, drops, and steps of no effect that spend a budget.
        followed = reduced.retrace(sim.run)
        if followed is None:
            sim.back()
            continue
        assert effects(search.successors(followed.state), followed.state) == effects(
            [(s.action, s.state) for s in enabled], sim.state
        )
        if sim.random_step(random) is None:
            break
    assert sim.length


def effects(moves, before):
    """The steps that change a process or the faults in place, without data that reductions erase."""
    return {
        (a.kind, a.name, a.process, a.peer, after.locals, after.world)
        for a, after in moves
        if (after.locals, after.world.situation) != (before.locals, before.world.situation)
    }


@pytest.mark.parametrize("name", ["bully", "raft", "paxos", "kafka-controller"])
def test_the_enabled_steps_are_those_of_the_search(name):
    compare_with_the_search(name, 0, 20)


@pytest.mark.release
@pytest.mark.parametrize("name", entry_points())
def test_the_enabled_steps_of_every_model_are_those_of_the_search(name):
    for seed in range(3):
        compare_with_the_search(name, seed, 40)


def test_an_ambiguous_step_lists_the_matches_and_changes_nothing():
    sim = Simulation(Raft())
    sim.timeout("n1")
    with pytest.raises(StepError, match="2 steps match") as error:
        sim.deliver(RequestVote)
    assert "n2 RequestVote ← n1" in str(error.value) and "timeout" not in str(error.value)
    assert sim.length == 1


@pytest.mark.parametrize(
    "take",
    [
        lambda sim: sim.crash("n1"),
        lambda sim: sim.heal(),
        lambda sim: sim.partition("n1"),
        lambda sim: sim.deliver(Vote),
        lambda sim: sim.deliver(RequestVote, to="n2", term=2),
        lambda sim: sim.deliver(RequestVote, to="n2", misspelt=None),
        lambda sim: sim.step("n1 dances"),
    ],
)
def test_a_disabled_step_lists_the_enabled_ones(take):
    sim = Simulation(Raft())
    sim.timeout("n1")
    with pytest.raises(StepError, match=r"(?s)no enabled step matches.*n3 election_timeout"):
        take(sim)


def test_invalid_arguments():
    with pytest.raises(StepError, match='did you mean "n3"'):
        Simulation(Raft()).timeout("n33")
    with pytest.raises(StepError, match="the run has 0"):
        Simulation(Raft()).back()
    with pytest.raises(UsageError, match="not an instance"):
        Simulation(Raft)
    with pytest.raises(UsageError, match="range 0 to 0"):
        Simulation(Raft(), start=1)


def test_a_message_is_selected_by_value_class_or_name():
    sim = Simulation(Raft())
    ask = sim.timeout("n1").sends[0].message
    steps = {sim.copy().deliver(m, to="n2") for m in (ask, RequestVote, "RequestVote")}
    (step,) = steps
    assert (step.kind, str(step.process), step.handler) == ("deliver", "n2", "RequestVote")
    assert (step.message, str(step.sender)) == (ask, "n1")
    assert sim.copy().step(step.label) == step


def test_a_redelivery_is_enabled_but_not_preferred():
    sim = Simulation(Raft())
    sim.timeout("n1")
    sim.deliver(RequestVote, to="n2")
    assert [s.changes_state for s in sim.enabled(message=RequestVote)] == [False, True]
    assert str(sim.deliver(RequestVote).process) == "n3"


def test_copies_branch_and_back_undoes():
    sim = Simulation(Raft())
    first = sim.timeout("n1")
    branch = sim.copy()
    second = branch.timeout("n2")
    assert (sim.steps, branch.steps) == ((first,), (first, second))
    assert len({sim.state, branch.state}) == 2
    with pytest.raises(StepError):
        branch.step(second)
    branch.back()
    assert branch.state == sim.state


def test_an_elected_leader_is_cut_off():
    sim = Simulation(Raft(), properties=["one_leader", "election_safety"], partitions=1)
    sim.timeout("n1")
    sim.run_until_quiescent(timers=False)
    assert leaders(sim) == ["n1"]
    assert sim.partition("n1").label == "partition: n1 | n2 n3"
    sim.timeout("n2")
    sim.run_until_quiescent(timers=False)
    assert leaders(sim) == ["n1", "n2"] and [*sim.violations] == ["one_leader"]
    broken = sim.decided_at()["one_leader"]
    sim.heal()
    sim.run_until_quiescent(timers=False)
    assert leaders(sim) == ["n2"] and not sim.violations
    with pytest.raises(AssertionError, match=f"one_leader is violated after step {broken}:"):
        sim.assert_holds()


def test_partitions_of_each_shape():
    sim = Simulation(Raft(), partitions=1, cuts=("one-way", "intersecting"))
    assert len(sim.copy().partition("n1", "n3").action.pairs) == 2
    assert str(sim.copy().partition("n3", "n1", one_way=True).action.pairs) == "((n3, n1),)"
    with pytest.raises(StepError):
        sim.partition("n1")


def test_a_run_that_does_not_end_is_an_error():
    sim = Simulation(Raft(terms=50))
    with pytest.raises(StepError, match="not quiescent after 5 more steps"):
        sim.run_until_quiescent(max_steps=5)
    assert sim.length == 5


@pytest.mark.parametrize("suffix", [".trace", ".json"])
def test_a_run_without_a_claim_is_stored_replayed_and_continued(tmp_path, suffix, capsys):
    sim = bully(crashes=1)
    random = Random(1)
    file = tmp_path / f"run{suffix}"
    for _ in range(3):
        sim.random_step(random)
    assert not sim.trace().property
    render(sim.trace(), file)
    assert run(["replay", str(file)]) == 0
    assert "all 3 steps are steps of bully\n" in capsys.readouterr().out
    assert Simulation.from_trace(file).state == sim.state


def test_a_trace_that_departs_names_the_step(tmp_path):
    sim = Simulation(Raft())
    file = tmp_path / "run.trace"
    sim.timeout("n1")
    sim.deliver(to="n2")
    render(sim.trace(), file)
    file.write_text(file.read_text().replace("n1 election", "n3 election"))
    with pytest.raises(StepError, match="departs from raft at step 2: not possible"):
        Simulation.from_trace(file)


def opens_with_its_violation(file):
    sim = Simulation.from_trace(file)
    claimed = sim.plan.properties[0]
    assert claimed.kind == "at_rest" or not sim.system.reductions.skips_no_ops
    assert claimed.is_progress or claimed.name in {*sim.violations, *sim.reached}


@pytest.mark.release
@pytest.mark.parametrize("name", ["raft/vote-without-log", "two_phase_commit/*"])
def test_a_counterexample_opens_at_its_end(name):
    pattern = f"models/{name.replace('/', '/counterexamples/')}.trace"
    assert [*map(opens_with_its_violation, ROOT.glob(pattern))]


@pytest.mark.release
def test_every_counterexample_opens_at_its_end():
    for file in ROOT.glob("models/*/counterexamples/*.trace"):
        opens_with_its_violation(file)


def test_the_example_in_the_manual():
    (example,) = re.findall(
        r"(?s)```python\n(.*?)```", (ROOT / "docs/authors/stepping.md").read_text()
    )
    names = {}
    exec(example, names)
    assert names["sim"].length > 5


def test_a_partition_of_another_simulation_can_be_taken():
    cut = bully(partitions=1).partition("n1")
    sim = bully(partitions=1)
    sim.step(cut)
    assert sim.state == cut.state


def test_an_error_abridges_a_long_list_of_steps():
    with pytest.raises(StepError) as caught:
        Simulation(Raft(nodes=7), partitions=1).step(kind="cut")
    _, *steps, last = str(caught.value).splitlines()
    assert (len(steps), last) == (40, "  ...")

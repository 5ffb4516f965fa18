"""An @at_rest property is not proved if it stays false in a run that never becomes quiescent."""

from random import Random

import pytest
from attrs import evolve

from splitbrain import Budget, Environment, Id
from splitbrain.proofs import prove
from splitbrain.proofs.at_rest import attempt, runs, traps
from splitbrain.proofs.at_rest.traps import TrapFinder
from splitbrain.semantics.excuses import as_declared
from splitbrain.semantics.system import System
from tests.proofs.support import load
from tests.support.output_schema import VALIDATOR

MODEL = """
from attrs import evolve, frozen
from splitbrain import *

@frozen
class Ping:
    odd: bool = False

@frozen
class Node:
    id: Id
    leads: bool = False
    missed: int = 0

@at_rest(DECLARATION)
def one_leader(nodes):
    "At most one node keeps leading."
    return sum(node.leads for node in nodes) <= 1

@frozen
class Base(Protocol):
    environment = Environment(budget=Budget(partitions=1))
    properties = (one_leader,)

    def initial(self, id):
        return Node(id, leads=id.number == 1)

    def boot(self, id):
        return Node(id)

    def status(self, s):
        return s.leads

    def miss(self, s):
        return MISS

    @poll(reply=status, limit=lambda s: s.missed < 3)
    def elect(self, s, replies):
        if 2 * (len(replies) + 1) > self.nodes:
            return Outcome(Node(s.id, leads=all(s.id < peer for peer in replies)))
        return Outcome(self.miss(s) if s.leads else s)

@frozen
class Model(Base):
    MEMBER
"""
#: What a leader without a majority does.
CYCLES = "evolve(s, missed=0 if s.missed else 1)"
COUNTS = "evolve(s, missed=s.missed + 1)"
RESIGNS_LATE = f"Node(s.id) if s.missed > 8 else {COUNTS}"
N1, N2, N3 = (Id("n", number) for number in (1, 2, 3))
ISOLATION = frozenset({(N1, N2), (N2, N1), (N1, N3), (N3, N1)})


def isolate_the_leader(self, run):
    _, state = run[-1]
    if state.world.budget.partitions:
        run.append(self.system.cut(state, ISOLATION))


@pytest.fixture(autouse=True)
def few_runs(monkeypatch):
    monkeypatch.setattr(attempt, "FIRST_STATES", 5)
    monkeypatch.setattr(attempt, "_LEAST_RUNS", 1)
    monkeypatch.setattr(attempt, "_MOST_RUNS", 5)
    monkeypatch.setattr(attempt, "_TESTED_STATES", 1)
    monkeypatch.setattr(runs, "_SETTLING_STEPS", 20)
    monkeypatch.setattr(runs.RestingRuns, "_disturb", isolate_the_leader)
    monkeypatch.setattr(traps, "_MOST_STATES", 30)


@pytest.fixture
def build(tmp_path):
    def built(miss, declaration="holds='always'", member="pass", edit=("", "")):
        text = MODEL.replace("MISS", miss).replace("DECLARATION", declaration)
        return load(tmp_path, text.replace("MEMBER", member).replace(*edit)).Model(nodes=3)

    return built


def one_run(model, **budget):
    system = System.checking(model, Environment(budget=Budget(**budget)), model.properties)
    resting = runs.RestingRuns(system, model.properties[0], Random(0), lambda: None)
    resting.take_run()
    return resting


def trap_after_split(model, *faults, is_shipped=False):
    """Cut off n1, let n2 take office, and add these faults, each a kind and a process."""
    prop = as_declared(evolve(model.properties[0], is_shipped=is_shipped), model)
    environment = Environment(budget=Budget(crashes=1, partitions=1, pauses=1))
    system = System.checking(model, environment, [prop])
    start = next(system.initial_states())
    run = [(None, start), system.cut(start, ISOLATION)]
    for event in [("poll", N2), *faults]:
        moves = system.successors(run[-1][1])
        run.append(next(move for move in moves if (move[0].kind, move[0].process) == event))
    return TrapFinder(system, prop, Random(0), lambda: None).find(tuple(run))


def test_a_leader_that_cycles_a_counter_is_not_proved(build):
    report = prove(build(CYCLES))
    assert (report.verdict, report.proof) == ("not proved", None)
    assert "false in every state that is still reachable (2 in all)" in report.reason
    assert report.trace.steps[1].action.kind == "cut"
    assert set(report.trace.steps[-1].state.leads) == {"n1", "n2"}


def test_a_leader_that_counts_past_its_limit_forever_is_not_proved(build):
    report = prove(build(COUNTS))
    assert report.verdict == "not proved"
    assert "the search did not end" in report.reason


def test_a_leader_that_resigns_only_beyond_its_limit_is_proved(build):
    assert prove(build(RESIGNS_LATE)).verdict == "proved"


def test_a_state_constraint_does_not_hide_a_trap(build):
    member = """@bound()
    def small(self, nodes): return not (nodes[0].missed and nodes[1].leads)"""
    assert "stays false" in prove(build(COUNTS, member=member)).reason


def test_the_runs_have_a_partition_whatever_the_budget(build):
    assert "stays false" in prove(build(CYCLES), partitions=0).reason


def test_a_trap_may_need_a_restart_that_no_budget_allows(build, monkeypatch):
    monkeypatch.setattr(attempt, "FIRST_STATES", 2_000)
    member = """@upon(Restart)
    def restart(self, s): return Outcome(evolve(s, leads=True, missed=1))"""
    model = build("Node(s.id, True, 3 - s.missed) if s.missed else Node(s.id)", member=member)
    assert prove(model).verdict == "violated"


def test_a_model_can_object_to_that_partition(build):
    member = "def objection(self, world): return 'no cuts' if world.budget.partitions else ''"
    assert prove(build(CYCLES, member=member), partitions=0).verdict == "proved"


def test_a_trap_of_the_first_runs_counts_too(build, monkeypatch):
    monkeypatch.setattr(attempt.RestAttempt, "_look_for_trap", lambda *arguments: None)
    assert "stays false" in prove(build(CYCLES)).reason


def test_a_run_goes_on_after_a_fault_from_which_it_does_not_settle(build, monkeypatch):
    def cut_twice(self, run):
        _, state = run[-1]
        if state.world.blocked:
            isolate_the_leader(self, run)
        else:
            run.append(self.system.cut(state, frozenset({(N2, N3), (N3, N2)})))

    monkeypatch.setattr(runs.RestingRuns, "_disturb", cut_twice)
    member = """@poll(reply=Base.status, when=lambda s: s.id.number == 3)
    def probe(self, s, replies): return Outcome(evolve(s, missed=int(len(replies) < 2)))"""
    resting = one_run(build(CYCLES, member=member), partitions=2)
    assert any(state.world.blocked > ISOLATION for state in resting.states)


def test_endless_messages_do_not_keep_the_timers_from_leading_into_a_trap(build):
    member = """def clusters(self):
        first = self.processes()[0]
        return [Cluster(map(self.initial, self.processes()), [Envelope(first, first, Ping())])]
    @upon(Ping)
    def echo(self, s, msg): return Outcome(s, Send(s.id, Ping(not msg.odd)))"""
    assert one_run(build(CYCLES, member=member), partitions=1).trap


def test_a_way_out_is_no_trap(build):
    assert trap_after_split(build(CYCLES)).is_closed
    assert trap_after_split(build(RESIGNS_LATE)) is None


def test_a_way_out_that_is_too_far_leaves_a_doubt(build, monkeypatch):
    monkeypatch.setattr(traps, "_MOST_STATES", 4)
    assert not trap_after_split(build(RESIGNS_LATE)).is_closed


def test_a_handler_that_raises_is_no_way_out(build):
    assert not trap_after_split(build("evolve(s, missed=(1, 2)[s.missed])")).is_closed


def test_a_property_that_raises_is_false(build):
    assert trap_after_split(build(CYCLES, edit=("<= 1", "<= 1 or nodes[9].leads")))


@pytest.mark.parametrize("declaration", ["healed=True", "holds='with-all-nodes'"])
def test_a_property_is_not_false_where_it_is_not_required(build, declaration):
    assert trap_after_split(build(CYCLES, declaration)) is None


@pytest.mark.parametrize("is_shipped", [False, True])
def test_a_lost_majority_excuses_a_lack_of_progress(build, is_shipped):
    edit = ("sum(node.leads for node in nodes) <= 1", "nodes[2].leads")
    model = build(CYCLES, "holds='with-majority'", edit=edit)
    assert trap_after_split(model, is_shipped=is_shipped)
    assert trap_after_split(model, ("crash", N2), is_shipped=is_shipped) is None


def test_a_paused_node_may_still_resign(build):
    assert trap_after_split(build(RESIGNS_LATE), ("pause", N1)) is None


@pytest.mark.ci
def test_the_command_shows_the_run(build, command, tmp_path):
    build(CYCLES)
    (file,) = tmp_path.glob("*.py")
    assert command("prove", f"{file}:Model") == 20
    assert "partition: n1 | n2 n3" in command.out
    VALIDATOR.validate(command.json("prove", f"{file}:Model"))


@pytest.mark.ci
def test_a_proof_says_that_it_does_not_cover_such_runs(build, command, tmp_path):
    build(RESIGNS_LATE)
    (file,) = tmp_path.glob("*.py")
    assert command("prove", f"{file}:Model") == 0
    assert "does not cover runs that never become quiescent" in command.out

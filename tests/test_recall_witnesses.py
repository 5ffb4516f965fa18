"""The rules by which a scripted run shows that a hunt could find a fault."""

import attrs

from benchmarks.recall.faults import Fault, read_faults
from benchmarks.recall.witnesses import RUNS, objection, outside_scope
from benchmarks.tools import ROOT
from splitbrain.loading.registry import find
from splitbrain.traces.formats.schedule import read
from tests.support.larger_rows import plan_of


def test_each_set_aside_fault_has_a_witness():
    names = {fault.name for fault in read_faults("set-aside")}
    assert names == {path.stem for path in (RUNS / "set-aside").glob("*.trace")}


def test_a_witness_may_vary_only_what_the_hunt_varies():
    model = find(str(ROOT / "examples/implementations/raft_rs/raft_rs.py"))
    schedule = read(str(RUNS / "tuning/rejections-survive.trace"))
    assert outside_scope(schedule, model) == []
    parameters = {**schedule.knobs, "inflight": 7}
    world = {**schedule.world, "crashes": 99}
    wider = attrs.evolve(schedule, knobs=parameters, world=world)
    assert outside_scope(wider, model) == ["inflight", "crashes"]


def test_a_witness_needs_a_violation_that_the_fault_causes():
    plan, _ = plan_of("paxos/own-value-beats-accepted", 3)
    schedule = read(str(ROOT / "models/paxos/counterexamples/own-value-beats-accepted.trace"))
    harmless = Fault(name="harmless", library="", adapter="", edits=())
    assert objection(harmless, schedule, plan.model) == "shows a violation that persists"
    prefix = attrs.evolve(schedule, steps=schedule.steps[:1])
    assert objection(harmless, prefix, plan.model).startswith("shows no violation")

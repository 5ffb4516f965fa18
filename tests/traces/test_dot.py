"""The paths in exported DOT are the happens-before order."""

from collections import defaultdict

import networkx as nx
import pytest

from splitbrain.traces.diagrams.dot import to_dot
from splitbrain.traces.trace import Action, Envelope
from tests.support.counterexamples import STORED, stored_trace
from tests.support.event_graphs import parsed
from tests.support.traces_samples import Run, endless, faults, message, one_way
from tests.tiers.markers import marked

PING = Envelope("n1", "n2", message("Ping"))


def causal_histories(trace):
    """The steps before each step, as with vector clocks: a message carries its sender's past."""
    known = defaultdict(set)
    carried = defaultdict(list)
    # A set network can deliver a message again.
    delivered = defaultdict(set)
    for envelope in trace.steps[0].state.network:
        carried[envelope.key].append(set())
    histories = {}
    for number, step in enumerate(trace.steps[1:], 1):
        action = step.action
        before = trace.steps[number - 1].state.processes
        writes = {lane for lane in before if before[lane] != step.state.processes[lane]}
        if action.kind not in ("drop", "duplicate"):
            writes.add(action.process)
        past = {number}.union(*(known[lane] for lane in (*writes, *action.reads)))
        if action.envelope:
            key = action.envelope.key
            if action.kind == "duplicate":
                past |= carried[key][0]
                carried[key].append(past)
            else:
                if carried[key]:
                    delivered[key] = carried[key].pop(0)
                past |= delivered[key]
        known.update(dict.fromkeys(writes, past))
        for envelope in action.sends:
            carried[envelope.key].append(past)
        for key, copies in carried.items():
            del copies[step.state.copies.get(key, 0) :]
        histories[number] = past - {number}
    return histories


def exported_histories(trace):
    graph = parsed(to_dot(trace))
    assert nx.is_directed_acyclic_graph(graph)
    steps = {name: int(name[1:]) for name, kind in graph.nodes(data="kind") if kind != "start"}
    heights = [float(graph.nodes[name]["pos"].split(",")[1]) for name in steps]
    assert heights == sorted({*heights}, reverse=True)
    return {
        number: {steps[other] for other in nx.ancestors(graph, name) if other in steps}
        for name, number in steps.items()
    }


@pytest.mark.release
@pytest.mark.parametrize(
    "file",
    marked(STORED, ci=["vote-without-log.trace"]),
    ids=lambda file: f"{file.parts[-3]}/{file.stem}",
)
def test_a_stored_counterexample_has_its_order(file):
    trace = stored_trace(file)
    assert exported_histories(trace) == causal_histories(trace)


@pytest.mark.parametrize("sample", [faults, one_way, endless])
def test_faults_and_cycles_have_their_order(sample):
    assert exported_histories(sample()) == causal_histories(sample())


def test_a_lost_message_orders_nothing_at_its_receiver_and_its_copy_does():
    run = Run("n1", "n2").local("n1", "send", PING).duplicate(PING).drop(PING)
    trace = run.local("n2", "tick").deliver(PING, "ping").trace()
    assert exported_histories(trace) == {1: set(), 2: {1}, 3: {1}, 4: set(), 5: {1, 2, 4}}


def test_a_joint_event_is_in_both_processes_and_a_read_in_one():
    run = Run("n1", "n2", x=0).local("n2", "tick").local("n1", "poll", reads=("n2",))
    run.local("n2", "tick")
    run.step(Action("meet", "meet", "n1"), processes={"n1": {"x": 1}, "n2": {"x": 1}})
    trace = run.local("n2", "tick").trace()
    assert exported_histories(trace) == {1: set(), 2: {1}, 3: {1}, 4: {1, 2, 3}, 5: {1, 2, 3, 4}}


def test_a_message_without_a_known_sender_is_lost_at_its_own_time():
    early = Envelope("", "n1", message("Early"))
    run = Run("n1").start(network=(early,)).local("n1", "tick").drop(early)
    assert exported_histories(run.trace()) == {1: set(), 2: set()}


@pytest.mark.release
@pytest.mark.parametrize("text", ["<b>", 'a:b\\"];', "\\N&amp;\\", "node", "脑裂"])
def test_any_text_stays_text(text):
    envelope = Envelope(text, text, message(text))
    run = Run(text).local(text, text, envelope, note="\x00").deliver(envelope, "take")
    graph = parsed(to_dot(run.trace(text, model=text)))
    assert [*graph] == ["start1", "e1", "e2"]
    drawn = [part["text"] for part in graph.nodes["e1"]["_ldraw_"] if part["op"] == "T"]
    assert drawn[:2] == [f"1. {text}: {text}", r"\x00"]

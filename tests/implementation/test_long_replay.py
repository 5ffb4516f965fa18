"""Replay gives the code only the events of the run, so its work is linear in the run."""

import sys
from pathlib import Path
from types import SimpleNamespace

import pytest

from splitbrain import Simulation
from splitbrain.loading.registry import find
from splitbrain.runs import saved_findings
from splitbrain.runs.stored import plan_of
from splitbrain.traces.formats.schedule import read

ROUNDS = 20
ADAPTER = f"""
import recorded
from splitbrain import Implementation, timeout
from splitbrain.properties.election import election_safety
from splitbrain.properties.views.leaders import LeaderView

class Counter(Implementation):
    properties = (election_safety,)

    def __init__(self, id, peers, disk, send):
        self.send = send
        self.count = 0

    @timeout()
    def tick(self):
        recorded.inputs.append("tick")
        self.count += 1
        self.send("n2", "ping")
        self.send("n2", "ping_again")

    @timeout()
    def tick_again(self):
        recorded.inputs.append("tick_again")

    def receive(self, src, message):
        recorded.inputs.append(message)
        self.count += 1

    def view(self):
        return LeaderView(id=self.id, leads=self.count == {ROUNDS}, term=1)
"""
HEADER = """model = "adapter.py"
set = {nodes = 3}
default = {}
world = {partitions = 1, duplicates = 1}
property = "election_safety"
reason = "n1 and n2 both lead in term 1"

"""
ROUND = ["n1 tick", "n2 Message ← n1 ping"]
INPUTS = ["tick", "ping"] * ROUNDS
REPLAY = ("replay", "--model=adapter.py", "--quiet")


def write_run(lines):
    body = "".join(f"{number} {line}\n" for number, line in enumerate(lines, 1))
    Path("run.trace").write_text(HEADER + body, encoding="utf-8")


@pytest.fixture
def inputs(tmp_path, monkeypatch):
    """The inputs that all nodes receive."""
    recorded = SimpleNamespace(inputs=[])
    monkeypatch.setitem(sys.modules, "recorded", recorded)
    monkeypatch.chdir(tmp_path)
    Path("adapter.py").write_text(ADAPTER)
    faults = ["partition: n1 n2 | n3", "healed", "duplicated: n1 → n2 ping_again"]
    write_run(ROUND + faults + ROUND * (ROUNDS - 1))
    return recorded.inputs


def test_a_trace_file_runs_each_event_once(command, inputs):
    assert command(*REPLAY, "run.trace") == 0
    assert inputs == INPUTS


def test_a_reworded_line_runs_no_other_event(command, inputs):
    write_run([f"{line}: an earlier note" for line in ROUND] * ROUNDS)
    assert command(*REPLAY, "run.trace") == 0
    assert inputs == INPUTS


def test_an_itf_file_runs_once_for_its_states_and_once_for_its_explanation(command, inputs):
    assert command(*REPLAY, "run.trace", "--out=run.json") == 0
    inputs.clear()
    assert command(*REPLAY, "run.json") == 0
    assert inputs == INPUTS * 2


def test_a_saved_finding_runs_each_event_once(inputs):
    plan = plan_of(read("run.trace"), find("adapter.py")).for_single_runs()
    saved = saved_findings._read(Path("run.trace"), plan, is_accepted=False)
    _, obstacle = saved.follow(plan.system())
    assert not obstacle
    assert inputs == INPUTS


@pytest.mark.release
def test_a_simulation_of_a_trace_runs_no_other_event(inputs):
    Simulation.from_trace("run.trace", find("adapter.py"))
    assert set(inputs) == set(INPUTS)


@pytest.mark.release
def test_an_impossible_step_is_reported_with_the_possible_ones(command, inputs):
    write_run(["n1 tick", "n2 Message ← n1 pong"])
    assert command(*REPLAY, "run.trace") == 30
    assert "not possible: n2 Message ← n1 pong; possible: n2 Message ← n1 ping;" in command.out

"""Walks and hunts on live nodes: no keys, panics as findings, the hunt's scope, and exported runs."""

import asyncio
import base64
import gc
import json
import pickle
import subprocess
import sys
from pathlib import Path

import pytest

from splitbrain import Simulation, bound, check, invariant, timeout
from splitbrain.errors import ModelError
from splitbrain.implementation.drivers import driver
from splitbrain.traces.render import render
from tests.implementation.voters import Forgetful, Voter
from tests.support.processes import HUNG, assert_ended

COMMAND = [sys.executable, "-S", str(Path(__file__).with_name("live_driver.py"))]
ADAPTER = f"""
from splitbrain import Subprocess, bound, timeout
from splitbrain.properties.election import terms_never_fall
from splitbrain.properties.views.leaders import LeaderView

class Node(Subprocess):
    fault: str = ""
    pings: int = bound(2)

    command = {COMMAND!r}
    reply_timeout = {HUNG}
    view_class = LeaderView
    properties = (terms_never_fall,)

    @timeout(times="pings")
    def ping(self):
        pass
"""
WALKS = "--search", "random", "--walks", 10
HUNT = "--search", "hunt", "--walks", 10, "--workers", 1


@pytest.fixture
def adapter(tmp_path):
    (tmp_path / "pinger.py").write_text(ADAPTER)
    yield tmp_path / "pinger.py"
    gc.collect()
    assert_ended(tmp_path / "pids")


def lines(file):
    return [json.loads(line) for line in file.read_text().splitlines()]


def test_a_live_node_gets_only_its_new_input(adapter, command):
    assert command("check", adapter, *WALKS) == 20
    first, *requests = lines(adapter.with_name("requests"))
    assert first.keys() == {"id", "nodes", "parameters", "inputs"}
    assert all(request["key"] is False for request in requests)
    single = [r for r in requests if r.get("continue") and len(r["inputs"]) == 1]
    assert len(single) > len(requests) / 3


@pytest.mark.parametrize("search", ["bfs", "dfs"])
def test_an_exhaustive_search_needs_a_key(adapter, command, search):
    assert command("check", adapter, "--search", search) == 22
    assert "lacks `key`" in command.err and "--search hunt" in command.err
    assert command("simulate", adapter, "--steps", 3) == 0


@pytest.mark.release
def test_a_panic_is_one_shortened_finding_that_replays(adapter, command, tmp_path):
    files = [tmp_path / f"run.{kind}" for kind in ("trace", "json", "jsonl", "html")]
    out = [f"--out={file}" for file in files]
    assert command("check", adapter, *HUNT, "--set", "fault=panic", *out) == 12
    printed = " ".join(command.out.split())
    assert "[bold]out[/] of range in append" in printed
    assert "error in the model" not in printed and "no_panic_2" not in printed
    header, *steps = lines(files[2])
    assert (header["version"], header["property"]) == (1, "no_panic")
    assert header["parameters"] == {"nodes": 3, "fault": "panic", "pings": 32}
    assert [line["step"] for line in steps] == [0, 0, 0, 1, 2, 3, 4, 5, 6]
    assert steps[-1]["input"]["message"] == {"type": "ping"} and "log.rs:7" in steps[-1]["panic"]
    assert command("replay", files[1], "--model", adapter) == 0
    assert command("replay", files[0], "--model", adapter, "--out", tmp_path / "again.jsonl") == 0
    assert lines(tmp_path / "again.jsonl") == lines(files[2])
    assert command("check", adapter, "--from", files[0]) == 22
    files[0].write_text(files[0].read_text().replace('"panic"', '"fixed"'))
    assert command("replay", files[0], "--model", adapter) == 30


def test_a_driver_that_dies_shows_a_request_that_repeats_it(adapter, command):
    assert command("check", adapter, *HUNT, "--set", "fault=exit") == 75
    assert "stderr: out of luck" in command.out
    [request] = [line for line in command.out.splitlines() if "request: " in line]
    given = request.partition("request: ")[2].encode()
    again = subprocess.run(COMMAND, input=given, capture_output=True, cwd=adapter.parent)
    assert again.stderr.strip() == b"out of luck"


def test_a_hang_is_waited_for_once(adapter, command, monkeypatch):
    hung = adapter.with_name("hung")
    monkeypatch.setattr(driver, "POLL_SECONDS", 0.01)
    monkeypatch.setattr(driver, "monotonic", lambda: 2 * HUNG if hung.exists() else 0)
    assert command("check", adapter, *HUNT, "--set", "fault=hang") == 75
    assert "no reply within reply_timeout" in " ".join(command.out.split())


def test_a_finding_that_new_nodes_do_not_repeat_is_an_error(adapter, command):
    assert command("check", adapter, *WALKS, "--set", "fault=stale") == 75
    assert "not deterministic" in command.err


def test_differing_keys_are_explained_by_the_state_text(adapter, command):
    assert command("check", adapter, "--set", "fault=chance") == 75
    assert "`state`, at character 21" in command.err and "callback: " in command.err


def test_a_model_has_no_wire_messages(command, tmp_path):
    assert command("check", "paxos", "--out", tmp_path / "run.jsonl") == 2
    assert "real code" in command.err and not command.out


class Failing(Forgetful):
    beats: int = bound(1)

    @timeout(times="beats")
    def beat(self):
        if len(self.votes) == 2:
            raise KeyError(self.id)
        assert self.voted in (None, self.id, "n1", "n2")


@pytest.mark.release
def test_a_hunt_continues_after_a_finding_and_groups_exceptions():
    @invariant()
    def undecided(views):
        """A hunt ends once every property is violated."""
        return True

    class Continuing(Failing):
        properties = (*Failing.properties, undecided)

    report = check(Continuing.model(), search="hunt", walks=500)
    assert {*report.traces} == {"election_safety", "no_panic", "no_panic_2"}
    assert sorted(trace.length for trace in report.traces.values())[:2] == [3, 6]
    assert report.report.exit_code == 12


@pytest.mark.release
def test_a_hunt_raises_only_bounds_and_budgets_that_are_not_given():
    def scope(model, **options):
        plan = check(model, walks=1, **options).report.plan
        spent = {name: n for name, n in plan.environment.budget.plain().items() if n}
        return plan.protocol.beats, spent

    assert scope(Failing.model(), search="hunt") == (
        31,
        {"crashes": 12, "restarts": 12, "drops": 1000},
    )
    assert scope(Failing.model(beats=1), search="hunt", crashes=0, drops=1) == (1, {"drops": 1})
    assert scope(Failing.model(), search="hunt", crashes=0, network="set") == (31, {})
    assert scope(Failing.model(), search="random") == (1, {})


def test_a_mistake_of_the_adapter_is_not_a_panic():
    class Astray(Voter):
        def count(self, src):
            self.send("n9", "hello")

    assert check(Astray.model(), search="random").report.exit_code == 75


@pytest.mark.release
def test_event_loops_are_not_read_and_are_closed(caplog):
    loops = []
    # The latest node of each id stays alive, and keeps one loop for each of its starts.
    live_loops = {}

    class Waiting(Voter):
        def __init__(self, *args):
            super().__init__(*args)
            self.loop = asyncio.new_event_loop()
            self.task = self.loop.create_task(asyncio.Event().wait())
            self.loop.run_until_complete(asyncio.sleep(0))
            loops.append(self.loop)
            if "started" not in self.disk:
                self.disk["started"] = True
                live_loops[self.id] = []
            live_loops[self.id].append(self.loop)

    assert check(Waiting.model(), search="hunt", walks=20).verdict == "undetermined"
    discarded_loops = set(loops).difference(*live_loops.values())
    assert len(discarded_loops) > 20
    assert all(loop.is_closed() for loop in discarded_loops)
    assert Simulation(Waiting.model()).timeout("n1")
    with pytest.raises(ModelError, match=r"cannot be read.*--search hunt"):
        check(Waiting.model())
    loops.clear()
    gc.collect()
    assert "destroyed" not in caplog.text


@pytest.mark.release
def test_an_export_has_crashes_and_pickles_messages_that_json_cannot_hold(tmp_path):
    class Tagged(Forgetful):
        def __init__(self, id, peers, disk, send):
            tags = {"ask": {"tag": (1, 2)}, "yes": {}}
            super().__init__(id, peers, disk, lambda dst, m: send(dst, m | tags[m["type"]]))

    trace = check(Tagged.model(), search="hunt").traces["election_safety"]
    render(trace, tmp_path / "run.jsonl")
    _, *steps = lines(tmp_path / "run.jsonl")
    inputs = [line["input"] for line in steps]
    assert {"type": "crash"} in inputs and inputs[-1]["message"] == {"type": "yes"}
    ask = next(input["pickle"] for input in inputs if "pickle" in input)
    assert pickle.loads(base64.b64decode(ask)) == {"type": "ask", "tag": (1, 2)}
    assert steps[-1]["view"]["voted"] == steps[-1]["id"]

"""`splitbrain reproduce`, with an in-memory store and a virtual clock in place of servers."""

import json
from collections import defaultdict

import jsonschema
import pytest

from splitbrain.models.redis_sentinel import driver
from splitbrain.reproduce import jobs, staging, symptoms, waiting
from splitbrain.traces.formats.schedule import dump
from tests.reproduce import conformance
from tests.reproduce.samples import bug
from tests.support.places import ROOT


class Store(driver.SentinelDriver):
    """Replicates at once unless a link is blocked, and is its own `hosts`."""

    successor = "redis3"
    leaks = forgets = False

    def attach(self, program):
        self.hosts, self.address = self, dict.fromkeys(self.nodes())
        self.up, self.blocked, self.keys = set(self.nodes()), set(), defaultdict(set)
        self.alive = self.running = self.up.__contains__
        self.start, self.exits, self.checkpoint = self.up.add, dict, dict
        return "Store 1.0"

    def form(self, leader):
        self.masters = [leader]

    def files(self):
        return {"redis1/server.log": b"started"}

    def block(self, links):
        self.blocked = links
        if ("redis1", "sentinel1") in links:
            self.masters = ["redis2"] + ["redis1"] * (not self.model.min_replicas_to_write)

    def crash(self, node):
        self.up.remove(node)
        if self.leads(node):
            self.masters = [self.successor]
        if self.forgets:
            self.keys.clear()

    def leads(self, node):
        return node in self.masters

    def follows(self, node):
        return self.masters[0]

    def accepts(self, node, key):
        reached = [n for n in self.data_nodes() if self.leaks or (node, n) not in self.blocked]
        for other in reached:
            self.keys[other].add(key)
        return len(reached)

    def write(self, node, key):
        return self.accepts(node, key) > self.model.wait

    def stores(self, node, key):
        return key in self.keys[node]


@pytest.fixture(autouse=True)
def store(monkeypatch):
    slept = []
    monkeypatch.setattr(driver, "DRIVER", Store)
    monkeypatch.setattr(waiting, "monotonic", lambda: sum(slept))
    for module in (waiting, staging, symptoms, conformance):
        monkeypatch.setattr(module, "sleep", slept.append)
    for module in (staging, conformance):
        monkeypatch.setattr(module, "attach", Store.attach)
    for module in (jobs, conformance):
        monkeypatch.setattr(module, "locate", lambda server: "store")
        monkeypatch.setattr(module, "run_isolated", lambda job, emit=None: job(emit))


@pytest.fixture
def trace(tmp_path):
    def write(name="no-raft"):
        path = tmp_path / "bug.trace"
        path.write_text(dump(bug(f"redis-sentinel/{name}")[0].trace), encoding="utf-8")
        return path

    return write


def test_the_report_shows_steps_added_faults_and_swapped_roles(command, tmp_path):
    assert command("reproduce", "no-raft", "--out", tmp_path / "out") == 12
    assert "1 redis1 write" in " ".join(command.out.split())
    assert "added: blocked redis1 → redis2, redis1 → redis3" in command.out
    assert "swap roles" in command.out and "sentinel3 follows redis3" in command.out
    assert "Store 1.0: redis3 accepts writes and lacks the acknowledged key step1" in command.out
    assert (tmp_path / "out/redis1/server.log").read_text() == "started"
    result = json.loads((tmp_path / "out/result.json").read_text())
    schema = json.loads((ROOT / "docs/output.schema.json").read_text())
    jsonschema.Draft202012Validator(schema).validate(result)
    assert (result["outcome"], len(result["steps"])) == ("reproduced", 16)


def test_a_violation_that_is_not_observed_is_never_called_holds(command, trace, monkeypatch):
    monkeypatch.setattr(Store, "leaks", True)
    assert command("reproduce", trace()) == 0
    assert "sampled (not observed)" in command.out and "holds" not in command.out


def test_a_missed_milestone_diverges_at_its_step(command, trace, monkeypatch):
    monkeypatch.setattr(Store, "successor", None)
    result = command.json("reproduce", trace())
    assert (result["exit_code"], result["diverged_at"]) == (20, 9)
    assert result["reason"] == "not within 40 s: redis2 leads (leaders: none)"


def test_a_failed_read_is_not_a_lost_write(command, trace, monkeypatch):
    monkeypatch.setattr(Store, "stores", lambda self, node, key: key == "base" or None)
    assert command("reproduce", trace()) == 0
    assert "intact" not in command.out


def test_a_control_gets_its_acknowledgement(command):
    result = command.json("reproduce", "no-raft", "--control")
    assert (result["exit_code"], result["control"]) == (0, {"set": {"wait": 2}, "skip": []})
    assert result["reason"].endswith("step1, base intact")


def test_two_writers(command, trace):
    assert command("reproduce", trace("isolated-master")) == 12
    assert command("reproduce", trace("isolated-master"), "--set", "min-replicas-to-write=1") == 0


def test_no_writer(command, trace, monkeypatch):
    monkeypatch.setattr(Store, "successor", "redis2")
    assert command("reproduce", trace("stuck-failover")) == 12
    assert "no recovery within 52 s" in command.out
    assert command("reproduce", trace("stuck-failover"), "--skip", 7) == 0


def test_bad_arguments(command, trace, tmp_path):
    path = trace()
    for arguments, message in [
        (["--skip", 3], "can be skipped are: 1, 2"),
        (["--control"], "needs the name of a catalogued bug"),
        (["--out", tmp_path], "is not empty"),
        (["--set", "wiat=1"], "wait"),
    ]:
        assert command("reproduce", path, *arguments) == 2
        assert message in command.err and not command.out


@pytest.mark.parametrize(
    ("old", "new", "code", "message"),
    [
        ("redis1 crash", "redis2 crash", 30, "step 3 does not replay"),
        ('"redis-sentinel"', '"model.py"', 2, "only installed models"),
    ],
)
def test_bad_traces(old, new, code, message, command, trace):
    path = trace()
    path.write_bytes(path.read_bytes().replace(old.encode(), new.encode()))
    assert command("reproduce", path) == code
    assert message in command.err


@pytest.mark.parametrize(
    ("name", "value", "explained"),
    [("successor", "redis2", True), ("successor", None, False), ("forgets", True, False)],
)
def test_conformance_detects_an_outage_and_a_lost_write(name, value, explained, monkeypatch):
    monkeypatch.setattr(Store, name, value)
    world = {"crashes": "redis1=1", "requests": 1}
    result = conformance.conform("redis-sentinel", {"nodes": 1, "quorum": 1}, world, seed=0)
    allowed = [{"redis2": ["step1redis1"]}, {"redis3": ["step1redis1"]}]
    assert (result.comparisons[-1].allowed, result.explained) == (allowed, explained)

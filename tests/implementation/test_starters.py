"""Generate each project from a wheel, hunt, export the run, replay it and fix the bug.

Cargo and Maven download a JSON library. A test is skipped if that fails, or its toolchain is missing.
"""

import json
import os
import re
import shutil
import sys
from unittest.mock import patch

import pytest
import yaml

from splitbrain.loading.registry import find
from tests.support.places import ROOT
from tests.support.plans import compare_interpreters
from tests.support.toolchains import ENVIRONMENT, require, run, write_harness

#: `needs` never compiles the driver, so that a mistake in it fails the tests instead of skipping them.
LANGUAGES = {
    "python": {
        "source": "toy_raft.py",
        "needs": [],
    },
    "rust": {
        "source": "driver.rs",
        "needs": ["cargo fetch"],
        "driver": "cargo run --quiet --",
        "fixes": {"disk.voted = None": "disk.voted = voted", "!self.votes.contains(&from)": "true"},
        "recovers": {'"type": "heartbeat"': '"type": "append", "log": self.disk.borrow().log'},
        "linearizable": {"=> self.execute": "=> self.propose"},
    },
    "tokio": {
        "source": "election.rs",
        "needs": ["cargo fetch"],
        "driver": "cargo run --quiet --",
        "fixes": {"Vote { term, candidate: None }": "state.vote"},
    },
    "go": {
        "source": "driver.go",
        "needs": ["go list slices"],
        "driver": "go run .",
        "fixes": {"disk.voted = 0": "disk.voted = voted", 'panic("a node voted twice")': ""},
        "recovers": {'"heartbeat", nil': '"append", n.disk.log'},
        "linearizable": {"execute(event": "propose(event"},
    },
    "go-threads": {
        "source": "election.go",
        "needs": ["go list testing/synctest"],
        "driver": "go test -v -vet=off -args",
        "fixes": {"Save(State{Term: term})": "Save(s.state)"},
    },
    "java": {
        "source": "Driver.java",
        "needs": ["javac --release 25 --version", "mvn -B -q dependency:copy-dependencies"],
        "compiler": "javac -cp .:target/dependency/* -d target/classes Driver.java",
        "driver": "java -ea -cp target/classes:target/dependency/* Driver",
        "fixes": {"disk.voted = 0": "disk.voted = voted", "!votes.contains(from)": "true"},
        "recovers": {'"heartbeat", null': '"append", disk.log'},
        "linearizable": {"-> execute": "-> propose"},
    },
}
DRIVERS = [name for name in LANGUAGES if name != "python"]
RESTART = "--crashes 1 --restarts 1"
HUNT = "--search hunt --walks 300 --time-limit 3600 --set terms=1"
SPLITBRAIN = sys.executable, "-m", "splitbrain"


@pytest.fixture(scope="module")
def wheel(tmp_path_factory):
    """An installation of a new wheel, which the commands of these tests import."""
    folder = tmp_path_factory.mktemp("wheel")
    unused = shutil.ignore_patterns(
        ".git", ".venv", "__pycache__", ".*cache", "*.egg-info", "build", "docs", "target", "tests"
    )
    shutil.copytree(ROOT, folder / "source", ignore=unused)
    pip = "-m pip install --no-deps --no-compile --no-cache-dir --target installed ./source"
    result = run([sys.executable, *pip.split()], folder)
    assert result.returncode == 0, result.stderr
    shutil.rmtree(folder / "source")
    with pytest.MonkeyPatch.context() as patch:
        patch.setitem(ENVIRONMENT, "PYTHONPATH", str(folder / "installed"))
        patch.setitem(ENVIRONMENT, "CARGO_PROFILE_DEV_DEBUG", "false")
        program = "from splitbrain import starters; print(starters.__file__)"
        assert run([sys.executable, "-c", program], folder).stdout.startswith(str(folder))
        yield


class Starter:
    """A generated project. Tests share its folder, so that dependencies are built once."""

    def __init__(self, kind, parent):
        result = run([*SPLITBRAIN, "new", "my-hunt", "--adapter", kind], parent)
        assert result.returncode == 0, result.stderr
        self.language = LANGUAGES[kind]
        self.folder = parent / "my-hunt"
        self.source = self.folder / self.language["source"]
        self.originals = {
            file: file.read_text() for file in (self.source, self.folder / "adapter.py")
        }
        self.compiled_text = ""
        for command in self.language["needs"]:
            require(command.split(), self.folder)

    def reset(self):
        for file, text in self.originals.items():
            file.write_text(text)
        for file in self.folder.glob("*.jsonl"):
            file.unlink()
        shutil.rmtree(self.folder / "findings", ignore_errors=True)

    def edit(self, replacements):
        text = self.source.read_text()
        for old, new in replacements.items():
            assert text.count(old) == 1
            text = text.replace(old, new)
        self.source.write_text(text)

    def driver(self, *arguments, stdin=""):
        if "compiler" in self.language and self.compiled_text != self.source.read_text():
            assert run(self.language["compiler"].split(), self.folder).returncode == 0
            self.compiled_text = self.source.read_text()
        return run([*self.language["driver"].split(), *arguments], self.folder, stdin)

    def check(self, options, adapter="adapter.py"):
        words = f"check {adapter} --workers 1 --json {options}".split()
        self.compiled_text = self.source.read_text()
        return json.loads(run([*SPLITBRAIN, *words], self.folder).stdout)


@pytest.fixture(scope="module")
def projects(wheel):
    return {}


@pytest.fixture
def starter(kind, projects, tmp_path_factory):
    if kind not in projects:
        projects[kind] = Starter(kind, tmp_path_factory.mktemp(kind))
    projects[kind].reset()
    return projects[kind]


#: These have the same toy.
each_starter = pytest.mark.parametrize("kind", ["rust", "go", "java"])


@pytest.mark.release
@pytest.mark.parametrize("kind", ["python"])
def test_a_hunt_finds_the_stale_read_of_the_python_project(starter):
    found = starter.check("--search hunt --walks 100 --time-limit 3600 --property linearizable")
    assert found["exit_code"] == 12, found


@pytest.mark.release
@pytest.mark.parametrize("kind", DRIVERS)
def test_a_hunt_finds_the_planted_bug_and_its_run_fails_until_the_fix(starter, monkeypatch):
    found = starter.check(f"{HUNT} --property election_safety --out run.jsonl")
    assert found["exit_code"] == 12, found
    monkeypatch.setitem(ENVIRONMENT, "SPLITBRAIN_STOP_AT", "1")
    result = starter.driver("run.jsonl")
    output = result.stdout + result.stderr
    assert result.returncode != 0
    assert re.search("(?s)stopped before step 1: .*election_safety is violated", output), output
    assert "skipped" not in output

    starter.edit(starter.language["fixes"])
    result = starter.driver("run.jsonl")
    assert result.returncode == 0
    assert "skipped step" in result.stdout + result.stderr


#: A write also gets the value that its client expects, and the edited drivers answer with that.
ECHO_ADAPTER = """
import store
from splitbrain.properties.objects import KeyValue

class Echoes(KeyValue):
    results = {}

    def put(self, state, expected, value):
        return value, expected

class Echoing(store.Store):
    clients = Echoes()
"""
ECHO_EDITS = {
    "go": {"Answer(operation.ID, true)": "Answer(operation.ID, operation.Expected)"},
    "rust": {"else { json!(true) }": 'else { operation["expected"].clone() }'},
}


@pytest.mark.release
@pytest.mark.parametrize("kind", ["rust", "tokio", "go", "go-threads"])
def test_random_plans_take_the_same_steps_in_the_harness_and_in_python(kind, starter):
    adapter = starter.folder / "adapter.py"
    parameters = {"terms": 12}
    if kind in ECHO_EDITS:
        starter.edit(ECHO_EDITS[kind])
        adapter = starter.folder / "echoing.py"
        adapter.write_text(ECHO_ADAPTER)
        parameters["beats"] = 3
    with patch.dict(os.environ, ENVIRONMENT, clear=True):
        model = find(str(adapter)).build({}).__adapter__.adapter.model(**parameters)
        walks = compare_interpreters(model, walks=4)
    assert {step[0] for walk in walks for step in walk.trail} >= {-5, -4, -3, -2, -1, 0}
    if kind in ECHO_EDITS:
        assert any(event.name == "put" and event.result for walk in walks for event in walk.history)


@pytest.mark.release
@pytest.mark.parametrize("kind", ["go", "tokio"])
def test_the_generated_test_and_workflow_fail_until_the_fix(starter):
    workflow = yaml.safe_load((starter.folder / ".github/workflows/my-hunt.yml").read_text())
    [line] = [
        step["run"] for step in workflow["jobs"]["hunt"]["steps"] if step.get("name") == "Hunt"
    ]
    words = line.replace("--walks 1000", "--walks 20").split()
    hunt = [sys.executable, "-m", *words, "--workers=1"]
    test = [sys.executable, "-m", "pytest"]
    assert "election_safety" in run(test, starter.folder).stdout
    assert run(hunt, starter.folder).returncode == 12
    starter.edit(starter.language["fixes"])
    for command in (test, hunt):
        result = run(command, starter.folder)
        assert result.returncode == 0, result.stdout + result.stderr


@pytest.mark.release
@each_starter
def test_a_panic_has_its_location_and_replays(starter):
    options = "--crashes 0 --restarts 0 --duplicates 1 --out panic.jsonl"
    assert starter.check(f"{HUNT} {options}")["exit_code"] == 12
    file = starter.folder / "panic.jsonl"
    last = json.loads(file.read_text().splitlines()[-1])
    line = re.fullmatch(rf"{starter.source.name}:(\d+):.* a node voted twice", last["panic"])[1]
    assert "voted twice" in starter.source.read_text().splitlines()[int(line) - 1]
    result = starter.driver(file)
    assert result.returncode != 0
    assert "voted twice" in result.stderr

    starter.edit(starter.language["fixes"])
    # A hunt numbers its second and later panics.
    file.write_text(file.read_text().replace('"no_panic"', '"no_panic_2"'))
    assert starter.driver(file).returncode == 0


@pytest.mark.release
@pytest.mark.parametrize("kind", ["tokio"])
@pytest.mark.parametrize("spawn", ["spawn(async {", "task::spawn_blocking(|| {"])
def test_a_panic_in_a_task_is_a_finding(starter, spawn):
    starter.edit({"state.supporters += 1;": f'tokio::{spawn} panic!("in a task") }});'})
    assert starter.check("--search hunt --walks 5 --out run.jsonl")["exit_code"] == 12
    last = json.loads((starter.folder / "run.jsonl").read_text().splitlines()[-1])
    assert re.fullmatch(r"election.rs:\d+:\d+: in a task", last["panic"])
    assert starter.driver("run.jsonl").returncode == 101


@pytest.mark.release
@pytest.mark.parametrize("kind", ["go", "go-threads"])
def test_a_driver_writes_its_coverage_at_the_end_of_stdin(starter, tmp_path, monkeypatch):
    assert run(["go", "build", "-cover", "-o", "driver", "."], starter.folder).returncode == 0
    monkeypatch.setitem(ENVIRONMENT, "GOCOVERDIR", str(tmp_path))
    request = json.dumps({"id": "n1", "nodes": ["n1"], "inputs": [{"type": "start"}]})
    assert run([starter.folder / "driver"], starter.folder, request).returncode == 0
    report = run(["go", "tool", "covdata", "func", f"-i={tmp_path}"], starter.folder).stdout
    assert re.search(r"\sstart\s+100.0%", report)


@pytest.mark.release
@pytest.mark.parametrize(("kind", "version"), [("go", "1.21"), ("go-threads", "1.26")])
def test_a_refreshed_harness_builds_under_an_older_go_mod(kind, version, tmp_path):
    """`new --refresh` keeps go.mod, whose version also limits the syntax of the harness."""
    (tmp_path / "go.mod").write_text(f"module starter\n\ngo {version}\n")
    write_harness(kind, tmp_path)
    require(["go", "list", "slices"], tmp_path)
    result = run(["go", "build", "./harness"], tmp_path)
    assert result.returncode == 0, result.stderr


@pytest.mark.release
@each_starter
def test_one_process_serves_different_clusters(starter):
    inputs = [{"type": "start"}, {"type": "timeout", "name": "campaign"}]
    clusters = [
        {"nodes": ["n1", "n2"], "parameters": {"has_clients": False}},
        {"nodes": ["n1", "n2", "n3"], "parameters": {"has_clients": True}},
    ]
    small, large = (json.dumps({"id": "n1", "inputs": inputs} | each) for each in clusters)
    output = starter.driver(stdin=f"{small}\n{large}\n{small}\n").stdout
    first, second, third = map(json.loads, output.splitlines())
    assert first == third
    assert [send["to"] for send in first["sends"]] == ["n2"]
    assert [send["to"] for send in second["sends"]] == ["n2", "n3"]
    assert first["view"] != second["view"]


STORE_HUNT = "--search hunt --time-limit 3600 --property recovers --property linearizable"


def store_runs(starter):
    """Hunt in the store, with a correct election. Returns each property's run, and the walks."""
    starter.edit(starter.language["fixes"])
    found = starter.check(f"{STORE_HUNT} --walks 1000 --out store.jsonl", "store.py")
    files = starter.folder.glob("store*.jsonl")
    runs = {json.loads(file.read_text().splitlines()[0])["property"]: file for file in files}
    assert runs.keys() >= {"recovers", "linearizable"}
    return runs, found["walks"]


@pytest.mark.release
@each_starter
def test_the_store_is_stuck_and_reads_stale_data_until_it_is_fixed(starter, monkeypatch):
    runs, walks = store_runs(starter)
    for name, file in runs.items():
        result = starter.driver(file)
        assert result.returncode != 0
        assert f"{name} is violated" in result.stderr
        assert "skipped" not in result.stderr

    starter.edit(starter.language["recovers"] | starter.language["linearizable"])
    assert [starter.driver(file).returncode for file in runs.values()] == [0, 0]
    repaired = starter.check(f"{STORE_HUNT} --walks {walks + 30}", "store.py")
    assert repaired["exit_code"] == 20
    # Only the phases that the checker runs itself are counted.
    sampled = repaired["tallies"].get("sampled_walks", 0)
    assert repaired["tallies"]["recovered"] + sampled == walks + 30
    assert repaired["tallies"]["answered"] > 0

    monkeypatch.setitem(ENVIRONMENT, "SPLITBRAIN_PLANS", "0")
    stepwise = starter.check(f"{STORE_HUNT} --walks {walks + 30}", "store.py")
    assert stepwise["exit_code"] == 20
    assert stepwise["tallies"]["recovered"] == walks + 30


@pytest.mark.release
@each_starter
def test_other_messages_alone_do_not_make_a_stuck_run_pass(starter):
    stuck = store_runs(starter)[0]["recovers"]
    starter.edit({old: old.replace("heartbeat", "ping") for old in starter.language["recovers"]})
    assert "recovers is violated" in starter.driver(stuck).stderr


@pytest.mark.release
@each_starter
def test_the_key_supports_an_exhaustive_search(starter):
    assert starter.check(RESTART)["properties"][0]["trace_length"] == 8
    starter.edit(starter.language["fixes"])
    assert starter.check(f"{RESTART} --duplicates 1")["exit_code"] == 0


@pytest.mark.release
@each_starter
@pytest.mark.parametrize(
    ("change", "steps", "problem"),
    [
        ({"version": 2}, 1, "not a splitbrain run"),
        ({"format": "other"}, 1, "not a splitbrain run"),
        ({}, 0, "not a splitbrain run"),
        ({"property": "agreement"}, 1, "add the property agreement"),
    ],
    ids=["version", "format", "empty", "property"],
)
def test_replay_refuses_a_run_that_it_cannot_judge(starter, change, steps, problem):
    header = {"format": "splitbrain-run", "version": 1, "nodes": ["n1"], "property": "no_panic"}
    start = {"step": 0, "id": "n1", "input": {"type": "start"}}
    lines = [header | change, *[start] * steps]
    (starter.folder / "bad.jsonl").write_text("\n".join(map(json.dumps, lines)))
    result = starter.driver("bad.jsonl")
    assert result.returncode != 0
    assert problem in result.stderr


@pytest.mark.release
@each_starter
def test_an_unknown_event_is_not_blamed_on_the_library(starter):
    inputs = [{"type": "start"}, {"type": "timeout", "name": "nap"}]
    result = starter.driver(stdin=json.dumps({"id": "n1", "nodes": ["n1"], "inputs": inputs}))
    assert result.returncode != 0
    assert result.stdout == ""
    assert "unknown event nap" in result.stderr


@pytest.mark.release
@pytest.mark.parametrize("kind", ["go"])
def test_a_crash_between_a_send_and_a_flush(starter):
    """The manual's recipe. The node's fields are the dirty copy, and `Disk` is the durable one."""
    flush = "n.disk.term, n.disk.voted = n.term, n.voted"
    starter.edit(
        {
            "n.disk.term = term": "",
            "n.disk.voted = 0": "// Not flushed.",
            'case "campaign":': f'case "flush": {flush}\ncase "campaign":',
            "return events": 'return append(events, "flush")',
        }
    )
    with (starter.folder / "adapter.py").open("a") as adapter:
        adapter.write("\n    @timeout()\n    def flush(self): ...\n")
    assert starter.check(RESTART)["exit_code"] == 12
    starter.edit({"// Not flushed.": flush})
    assert starter.check(RESTART)["exit_code"] == 0


@pytest.mark.parametrize("program", [["no-such-compiler"], [sys.executable, "-c", "exit(1)"]])
@pytest.mark.parametrize(("setting", "outcome"), [("", pytest.skip), ("required", pytest.fail)])
def test_an_unusable_toolchain_skips_unless_required(program, setting, outcome, monkeypatch):
    monkeypatch.setenv("SPLITBRAIN_TOOLCHAINS", setting)
    with pytest.raises((pytest.skip.Exception, pytest.fail.Exception)) as raised:
        require(program, ROOT)
    assert raised.type is outcome.Exception

"""Copy a starter, hunt, export the run, replay it and fix the bug.

Cargo and Maven download a JSON library. A test is skipped if that fails, or its toolchain is missing.
"""

import json
import re
import shutil
import sys

import pytest

from tests.support.places import ROOT
from tests.support.toolchains import require, run

EXAMPLES = ROOT / "examples/implementations"
#: `needs` never compiles the driver, so that a mistake in it fails the tests instead of skipping them.
LANGUAGES = {
    "rust": {
        "source": "driver.rs",
        "needs": ["cargo fetch"],
        "driver": "cargo run --quiet --",
        "fixes": {"= (term, None)": "= (term, voted)", "!self.votes.contains(&from)": "true"},
        "recovers": {'"type": "heartbeat"': '"type": "append", "log": self.disk.borrow().log'},
        "linearizable": {"=> self.execute": "=> self.propose"},
    },
    "go": {
        "source": "driver.go",
        "needs": ["go list slices"],
        "driver": "go run .",
        "fixes": {"= term, 0": "= term, voted", 'panic("a node voted twice")': ""},
        "recovers": {'"heartbeat", nil': '"append", n.disk.log'},
        "linearizable": {"execute(cx, input": "propose(cx, input"},
    },
    "java": {
        "source": "Driver.java",
        "needs": ["javac --release 17 --version", "mvn -B -q dependency:copy-dependencies"],
        "driver": "java -ea -cp target/dependency/* Driver.java",
        "fixes": {"disk.voted = 0": "disk.voted = voted", "!votes.contains(from)": "true"},
        "recovers": {'"heartbeat", null': '"append", disk.log'},
        "linearizable": {"-> execute": "-> propose"},
    },
}
RESTART = "--crashes 1 --restarts 1"


class Starter:
    """A copy of a starter. Tests share its folder, so that dependencies are built once."""

    def __init__(self, name, folder):
        self.language, self.folder = LANGUAGES[name], folder
        self.source = folder / self.language["source"]
        self.original = EXAMPLES / "starters" / name
        self.reset()
        for command in self.language["needs"]:
            require(command.split(), folder)

    def reset(self):
        for file in self.original.glob("*.*"):
            shutil.copy(file, self.folder)

    def edit(self, replacements):
        text = self.source.read_text()
        for old, new in replacements.items():
            assert text.count(old) == 1
            text = text.replace(old, new)
        self.source.write_text(text)

    def driver(self, *arguments, stdin=""):
        return run([*self.language["driver"].split(), *arguments], self.folder, stdin)

    def check(self, options, adapter="adapter.py"):
        main = sys.executable, "-c", "from splitbrain.cli.main import main; main()"
        words = f"check {adapter} --workers 1 --json {options}".split()
        return json.loads(run([*main, *words], self.folder).stdout)


@pytest.fixture(scope="module")
def copy(request, tmp_path_factory):
    return Starter(request.param, tmp_path_factory.mktemp(request.param))


@pytest.fixture
def starter(copy):
    copy.reset()
    return copy


each_starter = pytest.mark.parametrize("copy", LANGUAGES, indirect=True)


@pytest.mark.parametrize(
    "copy",
    [pytest.param(name, marks=[pytest.mark.extended] * (name != "go")) for name in LANGUAGES],
    indirect=True,
)
def test_exported_runs_fail_until_the_bugs_are_fixed(starter):
    hunt = "--search hunt --walks 300 --time-limit 3600 --set terms=1"
    assert starter.check(f"{hunt} --out leaders.jsonl")["exit_code"] == 12
    assert (
        starter.check(f"{hunt} --crashes 0 --restarts 0 --duplicates 1 --out panic.jsonl")[
            "exit_code"
        ]
        == 12
    )

    last = json.loads((starter.folder / "panic.jsonl").read_text().splitlines()[-1])
    line = re.fullmatch(rf"{starter.source.name}:(\d+):.* a node voted twice", last["panic"])[1]
    assert "voted twice" in starter.source.read_text().splitlines()[int(line) - 1]

    failures = {"leaders.jsonl": "election_safety is violated", "panic.jsonl": "voted twice"}
    for file, failure in failures.items():
        result = starter.driver(file)
        assert result.returncode != 0
        assert failure in result.stderr
        assert "skipped" not in result.stderr

    starter.edit(starter.language["fixes"])
    result = starter.driver("leaders.jsonl")
    assert result.returncode == 0
    assert "skipped step" in result.stderr
    # A hunt numbers its second and later panics.
    panic = starter.folder / "panic.jsonl"
    panic.write_text(panic.read_text().replace('"no_panic"', '"no_panic_2"'))
    assert starter.driver("panic.jsonl").returncode == 0


@pytest.mark.slow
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
    assert runs.keys() == {"recovers", "linearizable"}
    return runs, found["walks"]


@pytest.mark.extended
@each_starter
def test_the_store_is_stuck_and_reads_stale_data_until_it_is_fixed(starter):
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
    assert repaired["tallies"]["recovered"] == walks + 30
    assert repaired["tallies"]["answered"] > 0


@pytest.mark.slow
@each_starter
def test_other_messages_alone_do_not_make_a_stuck_run_pass(starter):
    stuck = store_runs(starter)[0]["recovers"]
    starter.edit({old: old.replace("heartbeat", "ping") for old in starter.language["recovers"]})
    assert "recovers is violated" in starter.driver(stuck).stderr


@pytest.mark.slow
@each_starter
def test_the_key_supports_an_exhaustive_search(starter):
    assert starter.check(RESTART)["properties"][0]["trace_length"] == 8
    starter.edit(starter.language["fixes"])
    assert starter.check(f"{RESTART} --duplicates 1")["exit_code"] == 0


@pytest.mark.slow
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


@pytest.mark.slow
@each_starter
def test_an_unknown_event_is_not_blamed_on_the_library(starter):
    inputs = [{"type": "start"}, {"type": "timeout", "name": "nap"}]
    result = starter.driver(stdin=json.dumps({"id": "n1", "nodes": ["n1"], "inputs": inputs}))
    assert result.returncode != 0
    assert result.stdout == ""
    assert "unknown event nap" in result.stderr


@pytest.mark.slow
@pytest.mark.parametrize("copy", ["go"], indirect=True)
def test_a_crash_between_a_send_and_a_flush(starter):
    """The manual's recipe. The node's fields are the dirty copy, and `Disk` is the durable one."""
    flush = "n.disk.term, n.disk.voted = n.term, n.voted"
    starter.edit(
        {
            "n.disk.term, n.disk.voted = term, 0": "// Not flushed.",
            'case "campaign":': f'case "flush": {flush}\ncase "campaign":',
            "return events": 'return append(events, "flush")',
        }
    )
    with (starter.folder / "adapter.py").open("a") as adapter:
        adapter.write("\n    @timeout()\n    def flush(self): ...\n")
    assert starter.check(RESTART)["exit_code"] == 12
    starter.edit({"// Not flushed.": flush})
    assert starter.check(RESTART)["exit_code"] == 0


def test_the_driver_of_raft_rs_keeps_part_2_of_the_starter():
    sources = [(EXAMPLES / name / "driver.rs").read_text() for name in ("starters/rust", "raft_rs")]
    assert len({source.split("// Part 2:")[1] for source in sources}) == 1


@pytest.mark.parametrize("program", [["no-such-compiler"], [sys.executable, "-c", "exit(1)"]])
@pytest.mark.parametrize(("setting", "outcome"), [("", pytest.skip), ("required", pytest.fail)])
def test_an_unusable_toolchain_skips_unless_required(program, setting, outcome, monkeypatch):
    monkeypatch.setenv("SPLITBRAIN_TOOLCHAINS", setting)
    with pytest.raises((pytest.skip.Exception, pytest.fail.Exception)) as raised:
        require(program, ROOT)
    assert raised.type is outcome.Exception

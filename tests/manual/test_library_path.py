"""A reader follows "Test my library", and a coding agent follows SKILL.md."""

import asyncio
import gc
import json
import re
import shlex
import shutil
import sys
from pathlib import Path
from unittest.mock import patch

import pytest
import yaml

from splitbrain import Simulation, check, timeout
from splitbrain.properties.election import one_leader
from splitbrain.properties.views.leaders import LeaderView
from tests.support.places import ROOT
from tests.support.toolchains import require, run
from tests.tiers.markers import marked

EXAMPLES = ROOT / "examples/implementations"
PAGE = (ROOT / "docs/authors/test-my-library.md").read_text(encoding="utf-8")
LIBRARIES = (ROOT / "docs/authors/libraries.md").read_text(encoding="utf-8")
SKILL = (ROOT / "docs/skills/splitbrain/SKILL.md").read_text(encoding="utf-8")
BLOCK = re.compile(r"(?ms)^```(\w+)\n(.*?)^```$")
#: The Go commands in the table of findings. The other commands are in test_libraries.py.
GO_FINDINGS = re.findall(r"`([^`]*go test -C [^`]*)`", LIBRARIES)


def blocks(page, language):
    return [text for name, text in BLOCK.findall(page) if name == language]


def run_as_stated(command, line):
    """Run a line, and compare its exit code with its comment."""
    stated = re.search(r"# exit (\d+)", line)
    words = shlex.split(line, comments=True)[1:]
    code = command(*words, *(("--workers", 1) if words[0] == "check" else ()))
    assert code == (int(stated[1]) if stated else 0), line + command.out + command.err


def test_the_page_shows_the_whole_adapter():
    adapter = (EXAMPLES / "starters/python/adapter.py").read_text(encoding="utf-8")
    assert "\n".join(blocks(PAGE, "python")) == adapter.partition("\n\n")[2]


@pytest.mark.release
def test_each_bug_is_found_and_fixed(tmp_path):
    """Each command gets a process, because the library changes between them."""
    (_, first), *steps = BLOCK.findall(PAGE)
    generate, enter = first.splitlines()
    assert run([sys.executable, "-m", *generate.split()], tmp_path).returncode == 0
    folder = tmp_path / enter.removeprefix("cd ")
    library, printed = folder / "toy_raft.py", ""
    for language, text in steps:
        if language == "shell":
            words = shlex.split(text, comments=True)
            limits = ["--workers=1", "--time-limit=3600"] if words[1] == "check" else []
            result = run([sys.executable, "-B", "-m", *words, *limits], folder)
            printed = result.stdout
            assert f"# exit {result.returncode}\n" in text, printed + result.stderr
        elif language == "text":
            assert " ".join(text.split()) in " ".join(printed.split())
        elif language == "diff":
            old, new = (line[1:] for line in text.splitlines())
            assert library.read_text().count(old) == 1
            library.write_text(library.read_text().replace(old, new))
    assert "100 of 100 phases made progress" in printed


@pytest.mark.soak
@pytest.mark.parametrize(
    "line",
    marked(
        GO_FINDINGS,
        release=[
            "python etcd_raft/store/port.py 3.2.32 v3.2 && go test -C v3.2 -run PreVote",
            "go test -C etcd_raft/store -run RemovedLeader",
            "go test -C hashicorp_raft ./findings -run Restore",
        ],
    ),
)
def test_a_go_command_of_the_table_shows_its_bug(line, tmp_path):
    for name in ("etcd_raft", "hashicorp_raft", "starters"):
        shutil.copytree(EXAMPLES / name, tmp_path / name)
    is_etcd = "etcd_raft" in line
    require(["go", "mod", "download"], tmp_path / ("etcd_raft" if is_etcd else "hashicorp_raft"))
    for part in line.split(" && "):
        result = run([sys.executable if w == "python" else w for w in part.split()], tmp_path)
    assert "BUG:" in result.stdout, result.stdout + result.stderr
    assert result.returncode == 1


def test_the_base_class_for_asyncio_runs_timers_and_raises_errors():
    page = (ROOT / "docs/authors/implementations.md").read_text(encoding="utf-8")
    names = {}
    exec(blocks(page, "python")[0], names)

    class Sleeper(names["AsyncAdapter"]):
        fails: bool = False
        properties = (one_leader,)

        def __init__(self, id, peers, disk, send):
            super().__init__(id, peers, disk, send)
            self.leads = False
            self.run(self.lead_later)

        async def lead_later(self):
            await names["asyncio"].sleep(1)
            assert not self.fails, "lost in a task"
            self.leads = True

        def receive(self, src, message): ...

        @timeout(times=1)
        def tick(self):
            self.clock.advance(2)
            self.run(lambda: None)

        def view(self):
            return LeaderView(id=self.id, leads=self.leads)

    def hunt(**parameters):
        return check(Sleeper.model(**parameters), search="hunt", walks=5, crashes=0).verdicts

    assert not Simulation(Sleeper.model()).views["n1"].leads
    assert hunt()["one_leader"] == "violated"
    assert hunt(fails=True)["no_panic"] == "violated"


@pytest.fixture
def async_node():
    page = (ROOT / "docs/authors/implementations.md").read_text(encoding="utf-8")
    names = {}
    exec(blocks(page, "python")[0], names)
    node = names["AsyncAdapter"]("n1", peers=(), disk={}, send=None)
    yield node
    node.loop.close()


@pytest.mark.parametrize("has_timer", [False, True])
def test_an_idle_asyncio_loop_stops_at_once(async_node, has_timer):
    if has_timer:
        async_node.loop.call_later(3600, print)
    with patch.object(async_node.loop, "_run_once", wraps=async_node.loop._run_once) as turn:
        async_node.run(lambda: None)
    assert turn.call_count == 2


def test_an_asyncio_loop_with_a_due_timer_is_not_idle(async_node):
    loop = async_node.loop
    result = loop.create_future()
    async_node.run(loop.call_later, 0, loop.call_soon, result.set_result, None)
    assert result.done()


def test_a_polling_asyncio_task_continues_in_the_next_event(async_node):
    result = async_node.loop.create_future()

    async def poll():
        for _ in range(150):
            await asyncio.sleep(0)
        result.set_result(None)

    async_node.run(poll)
    assert not result.done()
    async_node.run(lambda: None)
    assert result.done()


@pytest.mark.release
def test_an_asyncio_request_is_answered_later_or_garbage_collected() -> None:
    page = (ROOT / "docs/authors/implementations.md").read_text(encoding="utf-8")
    names = {}
    exec("\n".join(blocks(page, "python")), names)

    class Library:
        async def put(self, key, value):
            self.result = asyncio.get_running_loop().create_future()
            await self.result

    class Server(names["Server"]):
        loses: bool = False

        def __init__(self, id, peers, disk, send):
            super().__init__(id, peers, disk, send)
            self.raft = Library()

        @timeout(when=lambda self: hasattr(self.raft, "result"), times=1)
        def finish(self):
            if self.loses:
                del self.raft.result
                gc.collect()
            self.run(lambda: self.loses or self.raft.result.set_result(None))

        def view(self):
            return LeaderView(id=self.id, leads=True)

    for loses in (False, True):
        report = check(Server.model(nodes=1, loses=loses), search="hunt", walks=4, crashes=0).report
        counts = report.exploration.counts
        assert counts.coverage["finish"] and report.exit_code == 20
        assert "unrepeated_findings" not in counts.tallies
        assert bool(counts.tallies.get("answered")) != loses


def test_the_skill_has_front_matter():
    matter = yaml.safe_load(SKILL.split("---\n")[1])
    assert matter.keys() == {"name", "description"} and matter["name"] == "splitbrain"
    assert [
        p for p in re.findall(r"`((?:docs|examples)/\S+)`", SKILL) if not (ROOT / p).exists()
    ] == []


@pytest.mark.release
def test_the_commands_of_the_skill(command, tmp_path, monkeypatch):
    (tmp_path / "examples").symlink_to(ROOT / "examples")
    monkeypatch.chdir(tmp_path)
    (model,) = blocks(SKILL, "python")
    assert (ROOT / "examples/tutorial.py").read_text(encoding="utf-8").endswith(model)
    Path("election.py").write_text(model)
    # The audit takes seconds, so only test_commands.py runs it.
    for line in "".join(blocks(SKILL, "sh")[1:]).splitlines():
        run_as_stated(command, line)
    rows = SKILL.partition("| key |")[2].partition("\n\n")[0].splitlines()[2:]
    keys = {key for row in rows for key in re.findall(r"`(\w+)`", row.split("|")[1])}
    assert keys and keys <= json.loads(command.out).keys()

"""`splitbrain check`, `new` and `replay` on a lock."""

import json
import runpy
import shlex
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

import pytest

from tests.locks.support import keep_rows
from tests.support.output_schema import VALIDATOR
from tests.support.places import ROOT

SMALLEST = ("--set", "races=0", "--set", "late_starts=0", "--set", "repeats=1")
EXAMPLE = (ROOT / "examples/nightly_job.py").read_text()
RELEASE = "if redis.call('get', 'job') == ARGV[1] then redis.call('del', 'job') end"
ATOMIC = f"r.eval({RELEASE!r}, 0, node.name)"


@pytest.fixture(autouse=True)
def job(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("job.py").write_text(EXAMPLE)


def test_a_counterexample_is_a_story_that_replays(command):
    Path("job.py").write_text(EXAMPLE.replace('"job"', '"<b>[/x]"'))
    outputs = [f"--out=run.{kind}" for kind in ("trace", "json", "svg", "html", "mmd", "dot")]
    assert (
        command("check", "job.py", "--pauses", "1", "--engine=reference", *SMALLEST, *outputs) == 12
    )
    picture = ElementTree.parse("run.svg").getroot()
    for words in ("DEL <b>[/x] → 1", "job.py:22", "2 times until 1 s", "is paused before", "4 s"):
        assert words in command.out
        assert words in "".join(picture.itertext())
    assert len(picture.findall("*[@class='overlap']")) == 2
    assert "<b>[" not in Path("run.html").read_text() + Path("run.mmd").read_text()
    Path("job.py").write_text("\n" + Path("job.py").read_text())
    for file in ("run.trace", "run.json"):
        assert command("replay", file, "--model", "job.py", "--out", "again.txt") == 0
        assert "job.py:23" in Path("again.txt").read_text()
    Path("job.py").write_text(EXAMPLE.replace('r.delete("job")', ATOMIC))
    assert command("replay", "run.trace", "--model", "job.py") != 0


@pytest.mark.release
def test_the_example_is_violated(command, monkeypatch):
    keep_rows(monkeypatch, "crash", "pause", "failover")
    assert command("check", "job.py", *SMALLEST, "--json-trace", "--out", "run.svg") == 12
    result = json.loads(command.out)
    VALIDATOR.validate(result)
    cells = {row["fault"]: row["cells"]["exclusive"] for row in result["faults"]}
    grades = [cells[fault]["grade"] for fault in ("crash", "pause", "failover")]
    assert grades == ["holds", "bug", "limit"]
    assert cells["pause"]["files"] == ["run.svg"]
    assert command(*shlex.split(cells["failover"]["command"])[1:]) == 12


@pytest.mark.release
def test_the_starter_releases_atomically_and_passes(command):
    assert command("new", "redis", "--adapter", "lock") == 2
    assert command("new", "mine", "--adapter", "lock") == 0
    assert command("check", "mine.py", *SMALLEST) == 0
    assert "known limit (pause)" in command.out
    assert command.out.count("paused holder") == 1
    assert "holds. No bug for 3 contenders over 26 s" in command.out


@pytest.mark.release
def test_main_imports_a_module_beside_it_and_has_a_state_graph(command):
    Path("beside_the_lock.py").write_text("SECONDS = 2")
    Path("job.py").write_text(EXAMPLE.replace("(2)", "(__import__('beside_the_lock').SECONDS)"))
    assert command("check", "job.py", "--property", "no_error", *SMALLEST) == 0
    assert command("graph", "job.py", *SMALLEST, "--out", "graph.dot") == 0


@pytest.mark.release
def test_the_test_of_the_starter_passes(command, monkeypatch):
    assert command("new", "my_lock", "--adapter", "lock") == 0
    monkeypatch.syspath_prepend(".")
    runpy.run_path("test_my_lock.py")["test_each_fault"]()


@pytest.mark.release
@pytest.mark.parametrize(("method", "code"), [("write", 12), ("write_fenced", 0)])
def test_only_a_fencing_token_protects_the_resource(command, method, code):
    text = (ROOT / "examples/fenced_job.py").read_text()
    Path("job.py").write_text(text.replace("().write_fenced", f"().{method}"))
    assert command("check", "job.py", "--pauses=1", "--nodes=2", *SMALLEST) == code


@pytest.mark.release
@pytest.mark.parametrize(
    "module", [pytest.param("greenlet", marks=pytest.mark.ci), "fakeredis", "lupa"]
)
def test_a_missing_extra_is_named(module):
    script = f"import runpy, sys; sys.modules[{module!r}] = None; from splitbrain import *;"
    script += "runpy.run_module('splitbrain', run_name='__main__')"
    result = subprocess.run([sys.executable, "-c", script, "check", "job.py"], capture_output=True)
    assert b"pip install 'splitbrain[locks]'" in result.stderr
    assert b"Traceback" not in result.stderr

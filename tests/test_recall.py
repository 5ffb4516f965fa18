"""The rules by which `python -m benchmarks.recall` plants faults and counts findings."""

import json
import subprocess
import sys

import pytest

from benchmarks.recall.__main__ import result_of
from benchmarks.recall.attempts import without_fault
from benchmarks.recall.faults import Edit
from benchmarks.recall.known_bugs import KNOWN_BUGS, resembles_known_bug
from benchmarks.recall.launcher import CpuClock
from splitbrain.checks.check import check
from splitbrain.runs.recording import record
from splitbrain.search.chance import noticed
from tests.support.larger_rows import plan_of

ROW = "paxos/own-value-beats-accepted"


def test_an_edit_changes_the_first_match_after_its_anchor(tmp_path):
    (tmp_path / "a.go").write_text("x; func f; x; x")
    Edit("a.go", "func f", "x", "$fault || $found").apply(tmp_path, "on")
    assert (tmp_path / "a.go").read_text() == "x; func f; on || x; x"


@pytest.mark.parametrize("text", ["", "x; func f", "func f; x; func f; x"])
def test_an_edit_that_does_not_fit_is_an_error(tmp_path, text):
    (tmp_path / "a.go").write_text(text)
    with pytest.raises(ValueError, match="expected one 'func f'"):
        Edit("a.go", "func f", "x", "").apply(tmp_path, "on")


@pytest.mark.release
def test_a_finding_is_judged_by_its_replay(monkeypatch):
    plan, _ = plan_of(ROW, 3)
    control, _ = plan_of(ROW, 3, control=True)
    report = check(plan.searched(search="hunt"))
    trace = record(report, report.decisive[0])
    assert without_fault(trace, plan.model) == "persists"
    assert without_fault(trace, control.model) == "diverges"
    monkeypatch.setitem(KNOWN_BUGS, "paxos", [(trace.property, "Promise")])
    assert without_fault(trace, control.model, "paxos") == "may be a known bug"


def test_a_known_bug_needs_its_property_and_its_step():
    assert resembles_known_bug("etcd", "recovers_2", "  4  n3 remove(n3)")
    assert not resembles_known_bug("etcd", "recovers_2", "  4  n3 remove(n1)")
    assert not resembles_known_bug("etcd", "no_panic", "  4  n3 remove(n3)")


def test_the_clock_includes_drivers_that_have_ended(monkeypatch):
    monkeypatch.setattr("benchmarks.recall.launcher.process_time", lambda: 0)
    before = CpuClock()()
    program = "import time\nwhile time.process_time() < 0.1: pass"
    subprocess.run([sys.executable, "-c", program], check=True)
    assert CpuClock()() > before + 0.05


def test_a_model_is_not_blamed_for_the_clock():
    with noticed() as calls:
        CpuClock()()
    assert not calls


def test_only_a_stored_result_of_the_same_job_is_reused(tmp_path):
    python = str(tmp_path / "absent")
    results = tmp_path / "results.jsonl"
    results.write_text(json.dumps({"name": ROW, "seed": 0, "python": python, "found": True}))
    assert result_of({"name": ROW, "seed": 0}, python, results)["found"]
    with pytest.raises(FileNotFoundError):
        result_of({"name": ROW, "seed": 1}, python, results)

"""The benchmark of the time to the first violation: its limits, its readers and its table."""

import shutil
import sys

import pytest

from benchmarks.first_violation.measuring import Attempt, Row, attempt, table
from benchmarks.first_violation.modes import MODES, PlainCheck
from benchmarks.first_violation.problems import MADE_SIMPLE, MEMBERSHIP, PROBLEMS, made_simple
from benchmarks.running import Limits, Ran, run
from benchmarks.tools import ToolError
from splitbrain.loading.registry import find

AMPLE = Limits(cpu_seconds=600, memory_bytes=8 * 10**9)


def in_a_child(program):
    """The shell itself uses next to no time or memory."""
    return ["sh", "-c", '"$@"; true', "sh", sys.executable, "-c", program]


def test_the_cpu_time_of_a_child_counts_towards_the_limit(tmp_path):
    limits = Limits(cpu_seconds=0.1, memory_bytes=AMPLE.memory_bytes)
    assert run(in_a_child("while True: pass"), tmp_path, limits).exhausted == "time"


def test_the_memory_of_a_child_counts_towards_the_limit(tmp_path):
    limits = Limits(cpu_seconds=AMPLE.cpu_seconds, memory_bytes=50 * 10**6)
    program = "import signal; held = b'x' * 60_000_000; signal.pause()"
    assert run(in_a_child(program), tmp_path, limits).exhausted == "memory"


def test_a_process_within_its_limits_ends_by_itself(tmp_path):
    ran = run(["sh", "-c", "echo done; exit 12"], tmp_path, AMPLE)
    assert (ran.code, ran.out, ran.exhausted) == (12, "done\n", None)


@pytest.mark.parametrize(
    ("mode", "code", "out"),
    [
        ("check", 12, "violated\n\ncounterexample to agreement: 24 steps, there may be a shorter"),
        ("dfs", 0, "violated=agreement steps=24\n"),
    ],
)
def test_only_a_violation_is_a_finding(mode, code, out):
    def steps(code, out):
        return MODES[mode].counterexample_steps(Ran(code, 1.0, 1.0, 0, out, ""))

    assert steps(code, out) == 24
    with pytest.raises(ToolError, match="exit code 1 and no violation"):
        steps(1, out)
    with pytest.raises(ToolError, match="no violation: distinct=5"):
        steps(code, "distinct=5 generated=9\n")


def test_the_table_has_each_seed_and_the_reason_for_a_miss():
    attempts = [
        Attempt(1.234, 10**6, steps=30),
        Attempt(120.0, 10**6, exhausted="time"),
        Attempt(68.2, 8 * 10**9, exhausted="memory"),
    ]
    (cells,) = table([Row(MEMBERSHIP, MODES["simulation"], attempts)]).rows
    seconds = "1.23, not found (time), not found (memory, after 68 s)"
    assert cells == ("`membership.py`", "Stateright, simulation", seconds, "30, –, –", "8,000")


@pytest.mark.parametrize("problem", PROBLEMS, ids=lambda problem: problem.name)
def test_stateright_gets_symmetry_wherever_our_model_declares_it(problem):
    model = find(problem.splitbrain_arguments()[0]).protocol(nodes=problem.nodes)
    assert MODES["dfs-symmetry"].applies_to(problem) == bool(model.symmetric())


def test_the_report_of_a_plain_check_is_read():
    found = attempt(MADE_SIMPLE, PlainCheck(), 0, AMPLE)
    # The published run has 24 steps.
    assert 20 <= found.steps <= 40


@pytest.mark.release("toolchain")
@pytest.mark.skipif(not shutil.which("cargo"), reason="cargo is not installed")
def test_stateright_finds_the_late_accept_but_only_with_three_proposals():
    assert attempt(MADE_SIMPLE, MODES["simulation"], 0, AMPLE).steps >= 20
    with pytest.raises(ToolError, match="no violation: distinct="):
        attempt(made_simple(nodes=3, numbers=2), MODES["dfs"], 0, AMPLE)

"""The benchmark of the time to the first violation: its limits, its readers and its table."""

import shutil
import sys

import pytest

from benchmarks.first_violation.edits import EDIT_MODES
from benchmarks.first_violation.measuring import (
    Attempt,
    Row,
    attempt,
    complete_table,
    require_equal_counts,
    table,
)
from benchmarks.first_violation.modes import COMPLETE_MODES, MODES, PlainCheck
from benchmarks.first_violation.problems import (
    EDITS,
    EXAMPLES,
    MADE_SIMPLE,
    MEMBERSHIP,
    PROBLEMS,
    made_simple,
)
from benchmarks.running import Limits, Ran, run
from benchmarks.tools import CRATE, ToolError
from splitbrain.loading.registry import find

AMPLE = Limits(cpu_seconds=600, memory_bytes=8 * 10**9)


def in_a_child(program):
    """The shell itself uses next to no time or memory."""
    return ["sh", "-c", '"$@"; true', "sh", sys.executable, "-c", program]


@pytest.mark.release
def test_the_cpu_time_of_a_child_counts_towards_the_limit(tmp_path):
    limits = Limits(cpu_seconds=0.1, memory_bytes=AMPLE.memory_bytes)
    assert run(in_a_child("while True: pass"), tmp_path, limits).exhausted == "time"


@pytest.mark.release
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


@pytest.mark.parametrize(
    ("mode", "out", "unfinished"),
    [
        (
            "check",
            "holds\n\nsearched 1,234 distinct states, complete\n",
            "searched 1,234 distinct states\n",
        ),
        ("dfs", "distinct=1234 generated=9999\n", "violated=agreement steps=24\n"),
    ],
)
def test_only_a_complete_search_has_a_count(mode, out, unfinished):
    def states(code, out):
        return MODES[mode].distinct_states(Ran(code, 1.0, 1.0, 0, out, ""))

    assert states(0, out) == 1234
    for code, text in (20, out), (0, unfinished):
        with pytest.raises(ToolError, match="no complete search"):
            states(code, text)


def test_only_the_searches_without_reductions_need_equal_counts():
    def rows(**counts):
        return [
            Row(MEMBERSHIP, COMPLETE_MODES[name.replace("_", "-")], [Attempt(1.0, 0, states=count)])
            for name, count in counts.items()
        ]

    require_equal_counts(rows(no_reduce=9, bfs=9, dfs=None, check=2, dfs_symmetry=3))
    with pytest.raises(ToolError, match="depth first: it finds 8 states instead of 9"):
        require_equal_counts(rows(no_reduce=9, dfs=8))


def test_the_table_of_complete_searches_shows_an_unfinished_round():
    attempts = [Attempt(1.23, 10**6, states=4321), Attempt(120.0, 10**6, exhausted="time")]
    (cells,) = complete_table([Row(MEMBERSHIP, MODES["dfs"], attempts)]).rows
    assert cells[2:] == ("4,321", "1.2, unfinished (time)", "1")


@pytest.mark.parametrize("name", EDITS)
def test_an_edit_changes_one_line_of_its_model(name):
    folder = EXAMPLES if name.endswith(".py") else CRATE / "src/bin/errata"
    faulty = (folder / name).read_text(encoding="utf-8")
    pairs = zip(faulty.splitlines(), EDITS[name].undo(faulty).splitlines(), strict=True)
    assert sum(before != after for before, after in pairs) == 1


@pytest.mark.parametrize("problem", PROBLEMS, ids=lambda problem: problem.name)
def test_stateright_gets_symmetry_wherever_our_model_declares_it(problem):
    model = find(problem.splitbrain_arguments()[0]).protocol(nodes=problem.nodes)
    assert MODES["dfs-symmetry"].applies_to(problem) == bool(model.symmetric())


@pytest.mark.release
def test_the_report_of_a_plain_check_is_read():
    found = attempt(MADE_SIMPLE, PlainCheck(), 0, AMPLE)
    # The published run has 24 steps.
    assert 20 <= found.steps <= 40


@pytest.mark.release
@pytest.mark.skipif(not shutil.which("cargo"), reason="cargo is not installed")
def test_stateright_finds_the_late_accept_but_only_with_three_proposals():
    assert attempt(MADE_SIMPLE, MODES["simulation"], 0, AMPLE).steps >= 20
    with pytest.raises(ToolError, match="no violation: distinct="):
        attempt(made_simple(nodes=3, numbers=2), MODES["dfs"], 0, AMPLE)


@pytest.mark.release
@pytest.mark.skipif(not shutil.which("cargo"), reason="cargo is not installed")
@pytest.mark.parametrize("mode", ["check", pytest.param("debug", marks=pytest.mark.soak)])
def test_a_search_after_the_edit_finds_the_late_accept(mode):
    assert attempt(MADE_SIMPLE, EDIT_MODES[mode], 0, AMPLE).steps >= 20

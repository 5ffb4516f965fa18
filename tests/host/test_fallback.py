"""Kernels that cannot be compiled or loaded."""

import subprocess
import sys

import pytest

from splitbrain.table.native.cache import compile_all
from tests.tiers.markers import marked

#: Breaks something in every process of a command, also in the workers of a pool.
BREAKS = {
    "llvmlite is missing": "import sys; sys.modules['llvmlite'] = None",
    "the system refuses executable memory": """
import llvmlite.binding as llvm
def refuse(*args): raise RuntimeError("Permission denied")
llvm.JITLibraryBuilder.link = refuse
""",
}


def run(tmp_path, monkeypatch, broken, *args):
    compile_all()
    (tmp_path / "sitecustomize.py").write_text(BREAKS[broken])
    monkeypatch.setenv("PYTHONPATH", str(tmp_path))
    command = [sys.executable, "-m", "splitbrain", *args]
    return subprocess.run(command, capture_output=True, encoding="utf-8", check=False)


@pytest.mark.release
@pytest.mark.parametrize("broken", BREAKS)
def test_auto_continues_with_one_warning(tmp_path, monkeypatch, broken):
    done = run(tmp_path, monkeypatch, broken, "check", "paxos", "--verbose")
    assert done.returncode == 0 and done.stderr.count("warning: ") == 1
    assert "17,593 distinct states" in done.stdout
    assert "reference engine" in " ".join(done.stdout.split())


@pytest.mark.release
def test_the_workers_of_a_pool_warn_once_together(tmp_path, monkeypatch):
    broken = "the system refuses executable memory"
    rows = "two-phase-commit/no-crash", "two-phase-backup/both-fail"
    done = run(tmp_path, monkeypatch, broken, "regress", *rows, "--jobs", "2")
    assert (done.returncode, done.stderr.count("slower reference engine")) == (0, 1)


@pytest.mark.release
@pytest.mark.parametrize("broken", marked(BREAKS, ci=["llvmlite is missing"]))
def test_the_table_engine_fails_with_the_reason(tmp_path, monkeypatch, broken):
    done = run(tmp_path, monkeypatch, broken, "check", "paxos", "--engine", "table")
    assert done.returncode == 70 and "search could not be" in done.stderr
    assert "splitbrain 0." in done.stderr and sys.version.split()[0] in done.stderr

"""Start-up avoids imports, because a small search is faster than loading many libraries."""

import json
import os
import platform
import subprocess
import sys
from pathlib import Path

import click
import pytest

from splitbrain.cli.commands import regress
from splitbrain.cli.main import cli
from splitbrain.table.native.cache import compile_all
from tests.support.cli_samples import Command, write_model
from tests.support.places import ROOT

RAFT = f"{ROOT}/benchmarks/models/raft_election.py:RaftElection"
#: Runs the command, then names the modules that this loaded.
STARTED = """\
import sys
from splitbrain.cli.main import run
assert run(sys.argv[1:]) == 0
print(*sys.modules, file=sys.stderr)
"""
#: Modules for arrays, drawing, finding installed models, writing counterexamples, compiling, linking
#: and locking.
SPARED = {
    "numpy", "rich", "importlib.metadata", "filelock", "splitbrain.runs.recording",
    "splitbrain.traces.trace", "numba", "llvmlite.binding", "hashlib", "tempfile", "yaml",
    "networkx", "graphviz",
}  # fmt: skip


def loaded(*args: str) -> set[str]:
    """The modules that a command loads which ends well and prints an object."""
    command = [sys.executable, "-c", STARTED, *args]
    done = subprocess.run(command, capture_output=True, text=True, check=True)
    assert json.loads(done.stdout)["verdict"] == "holds"
    return set(done.stderr.splitlines()[-1].split())


#: The command, and how many threads there are at its end.
COUNTED = """\
import os, sys
from splitbrain.cli.main import main
end = os._exit
def told(code):
    print(len(os.listdir("/proc/self/task")), file=sys.stderr, flush=True)
    end(code)
os._exit = told
main()
"""


@pytest.mark.skipif(
    (sys.platform, platform.machine()) != ("linux", "x86_64"),
    reason="not on this machine: LLVM is needed elsewhere",
)
@pytest.mark.parametrize("engine", ["reference", "table", "auto"])
def test_a_search_that_holds_loads_only_necessary_modules(tmp_path: Path, engine: str) -> None:
    asked = [write_model(tmp_path)]
    if engine == "table":
        # A search that has to compile imports more.
        compile_all()
        # Also where it is looked for a leader beyond the bounds of the scope.
        asked = [RAFT, "--set", "max_term=1", "--property", "a_leader_can_be_elected"]
    modules = loaded("check", *asked, "--engine", engine, "--workers", "1", "--json")
    linker = {"llvmlite.binding", "tempfile", "hashlib"} if engine == "table" else set()
    assert "splitbrain.checks.check" in modules and modules & SPARED <= linker
    assert (engine == "table") == ("splitbrain.table.kernels.beyond_bounds" in modules)


def test_help_imports_no_command_and_gives_their_summaries(command: Command) -> None:
    started = [sys.executable, "-c", STARTED, "--help"]
    environ = {**os.environ, "COLUMNS": "300"}
    done = subprocess.run(started, capture_output=True, text=True, check=True, env=environ)
    context = click.Context(cli)
    modules = {
        cli.get_command(context, name).callback.__module__ for name in cli.list_commands(context)
    }
    assert not {*modules, "splitbrain.configuration"} & set(done.stderr.split())
    # Now that the commands are loaded, the summaries come from their docstrings.
    assert command("--help") == 0 and command.out == done.stdout


@pytest.mark.skipif(
    sys.platform != "linux", reason="not on this machine: threads are counted by files of Linux"
)
def test_one_worker_is_the_only_thread(tmp_path: Path) -> None:
    command = [sys.executable, "-c", COUNTED, "check", write_model(tmp_path)]
    command += ["--engine", "table", "--workers", "1", "--json"]
    environ = {name: value for name, value in os.environ.items() if "NUM_THREADS" not in name}
    done = subprocess.run(command, capture_output=True, text=True, check=True, env=environ)
    assert done.stderr.splitlines()[-1] == "1"


def imported_by(*args):
    """The modules that a command loads, whatever its exit code."""
    program = STARTED.replace("== 0", "in (0, 20)")
    # A secret in the environment can need the names of all systems.
    environ = {name: os.environ[name] for name in ("PATH", "SYSTEMROOT") if name in os.environ}
    command = [sys.executable, "-c", program, *args]
    done = subprocess.run(command, capture_output=True, text=True, check=True, env=environ)
    return set(done.stderr.splitlines()[-1].split())


def packages(names):
    return {f"splitbrain.{name}" for name in names.split()}


def test_help_imports_no_part_of_the_checker():
    spared = SPARED | {"attrs", "platformdirs", "psutil", "subprocess"}
    spared |= packages("spec semantics search loading checks table traces")
    assert not imported_by("--help") & spared


def test_a_small_check_with_a_text_report_imports_no_application(tmp_path):
    modules = imported_by("check", write_model(tmp_path), "--crashes=0", "--engine=reference")
    spared = packages("catalogue deep runs models failures locks proofs table traces.trace")
    assert not modules & (spared | {"numpy", "llvmlite", "yaml", "networkx", "graphviz"})


def test_a_check_from_python_starts_like_the_command(tmp_path):
    write_model(tmp_path)
    program = """\
import gc, sys, ring
from splitbrain import api
from splitbrain.host.undo import SEARCH_THRESHOLDS
default = gc.get_threshold()
seen = []
api.check_plan = lambda plan, check=api.check_plan: seen.append(gc.get_threshold()) or check(plan)
api.check(ring.Ring(), crashes=0, engine="reference").assert_holds()
assert seen == [SEARCH_THRESHOLDS] and gc.get_threshold() == default
print(*sys.modules)
"""
    done = subprocess.run(
        [sys.executable, "-c", program], cwd=tmp_path, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr
    assert not {*done.stdout.split()} & (packages("runs traces.trace") | {"rich", "graphviz"})


def test_a_settings_file_loads_only_its_system():
    config = f"--config={ROOT}/examples/elasticsearch-unsafe.yml"
    modules = imported_by("check", "elasticsearch", config, "--engine=reference", "--max-states=1")
    prefix = "splitbrain.systems."
    assert {name.split(".")[2] for name in modules if name.startswith(prefix)} == {"elasticsearch"}


def test_regress_reads_only_the_catalogue_of_a_named_model(monkeypatch):
    expected = [row.name for _, row in regress._selected([], "paxos", slow=False)]
    monkeypatch.setattr(regress, "catalogues", None)
    assert [row.name for _, row in regress._selected(["paxos"], None, slow=False)] == expected


def test_lazy_names_are_listed_before_their_use_and_without_extras():
    program = (
        "import inspect, sys; sys.modules['greenlet'] = None; import splitbrain\n"
        "assert {*splitbrain.__all__} <= {*dir(splitbrain)}\n"
        "splitbrain.errors.ModelError\n"
        "from splitbrain import *; check, deep_check, tolerates\n"
        "inspect.getmembers(splitbrain)"
    )
    assert subprocess.run([sys.executable, "-c", program], check=False).returncode == 0


def test_the_eager_imports_of_other_packages_load_no_extra():
    """Many scientific packages read EAGER_IMPORT, so users set it for their sake."""
    program = "import sys, splitbrain; print(*sys.modules)"
    environment = os.environ | {"EAGER_IMPORT": "1"}
    modules = subprocess.check_output([sys.executable, "-c", program], env=environment, text=True)
    assert [name for name in modules.split() if name.startswith("splitbrain.")] == []

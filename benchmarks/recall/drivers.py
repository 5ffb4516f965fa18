"""Builds the shipped drivers and the simulator against copies of their libraries with the faults."""

import json
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from hashlib import sha256
from pathlib import Path

from benchmarks.recall.faults import VARIABLE, Fault
from benchmarks.recall.simulator import SIMULATED_LIBRARY
from benchmarks.tools import ROOT
from splitbrain.cli.commands.projects import SHARED_GO_FILES

#: The folder of each library's adapters, below examples/implementations.
FOLDERS = {"etcd": "etcd_raft/store", "hashicorp": "hashicorp_raft", "raft-rs": "raft_rs"}
GO_MODULES = {"etcd": "go.etcd.io/raft/v3", "hashicorp": "github.com/hashicorp/raft"}
GO_SWITCH = f'package raft\n\nimport "os"\n\nvar plantedFault = os.Getenv("{VARIABLE}")\n'
RUST_SWITCH = f"""
static PLANTED_FAULT: std::sync::LazyLock<String> =
    std::sync::LazyLock::new(|| std::env::var("{VARIABLE}").unwrap_or_default());
"""


def build(library: str, faults: list[Fault], checkout: Path, builds: Path) -> Path:
    """The folder with the library's adapters and its driver. The compilers reuse earlier builds."""
    examples = builds / f"examples-{_digest(checkout)}"
    ignored = shutil.ignore_patterns("target", "driver", "__pycache__")
    # The drivers import the harnesses of the starters.
    for name in Path(FOLDERS[library]).parts[0], "starters":
        source = checkout / "examples/implementations" / name
        shutil.copytree(source, examples / name, ignore=ignored, dirs_exist_ok=True)
    _complete_go_threads(examples / "starters")
    folder = examples / FOLDERS[library]
    _compile(library, faults, folder, builds)
    # The declared build lacks the faults, and `cargo run` would add time at each start of the driver.
    for adapter in folder.glob("*.py"):
        text = re.sub(r" +build_command = .*\n", "", adapter.read_text("utf-8"))
        text = re.sub(r"command = \(.*\)", 'command = ("./driver",)', text)
        adapter.write_text(text, "utf-8")
    return folder


def build_simulator(faults: list[Fault], builds: Path) -> Path:
    """The simulator's executable. It uses the same copy of the library as the driver."""
    folder = builds / "simulator"
    shutil.copytree(ROOT / "benchmarks/peers/etcd_simulator", folder, dirs_exist_ok=True)
    _compile(SIMULATED_LIBRARY, faults, folder, builds)
    return folder / "driver"


@contextmanager
def exit_on_tool_error() -> Iterator[None]:
    """End a benchmark with a message if a compiler or another program is missing or fails."""
    try:
        yield
    except subprocess.CalledProcessError as error:
        sys.exit(f"{error}\n{error.stderr}")
    except OSError as error:
        sys.exit(str(error))


def _complete_go_threads(starters: Path) -> None:
    for pattern in SHARED_GO_FILES:
        for path in (starters / "go/harness").glob(pattern):
            shutil.copy(path, starters / "go_threads/harness")


def _compile(library: str, faults: list[Fault], folder: Path, builds: Path) -> None:
    faults = [fault for fault in faults if fault.library == library]
    copy = builds / f"{library}-{_digest(faults)}"
    if library in GO_MODULES:
        _build_go(GO_MODULES[library], faults, copy, folder)
    else:
        _build_rust(faults, copy, folder)


def _build_go(module: str, faults: list[Fault], copy: Path, folder: Path) -> None:
    if not copy.exists():
        source = json.loads(_run(folder, "go", "mod", "download", "-json", module))["Dir"]
        _plant(Path(source), copy, faults, '(plantedFault == "{}")')
        (copy / "planted.go").write_text(GO_SWITCH)
    _run(folder, "go", "mod", "edit", f"-replace={module}={copy}")
    _run(folder, "go", "build", "-o", "driver", ".")


def _build_rust(faults: list[Fault], copy: Path, folder: Path) -> None:
    if not copy.exists():
        packages = json.loads(_run(folder, "cargo", "metadata", "--format-version=1"))["packages"]
        [source] = [Path(each["manifest_path"]) for each in packages if each["name"] == "raft"]
        _plant(source.parent, copy, faults, '(*crate::PLANTED_FAULT == "{}")')
        with (copy / "src/lib.rs").open("a") as file:
            file.write(RUST_SWITCH)
    patch = f"--config=patch.crates-io.raft.path='{copy}'"
    _run(folder, "cargo", "build", "--bin=driver", "--target-dir=target", patch)
    # A running driver cannot be overwritten.
    (folder / "driver").unlink(missing_ok=True)
    shutil.copy(folder / "target/debug/driver", folder)


def _plant(source: Path, copy: Path, faults: list[Fault], condition: str) -> None:
    draft = copy.with_suffix(".draft")
    shutil.copytree(source, draft, dirs_exist_ok=True)
    # Go's module cache is read-only.
    for path in draft, *draft.rglob("*"):
        path.chmod(0o755)
    for fault in faults:
        for edit in fault.edits:
            edit.apply(draft, condition.format(fault.name))
    draft.rename(copy)


def _run(folder: Path, *command: str) -> str:
    return subprocess.run(command, cwd=folder, check=True, capture_output=True, text=True).stdout


def _digest(value: object) -> str:
    return sha256(repr(value).encode()).hexdigest()[:8]

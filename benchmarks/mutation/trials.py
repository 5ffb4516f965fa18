"""Runs the tests on changed copies of the installed package."""

import json
import os
import shutil
import signal
import subprocess
import sys
from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, Literal

import click

from benchmarks.mutation.faults import Mutation

Fate = Literal["caught", "endless", "survived", "unreached", "unreliable"]

#: Most faults fail one of the first cases, so those run before the files of the others are imported.
_FIRST_CASES = 25
#: No case of CI's tier takes half as long.
_ENDLESS_SECONDS = 60


def measure_coverage(
    package: Path, mutations: Sequence[Mutation], checkout: Path, options: Sequence[str]
) -> tuple[dict[Mutation, list[str]], list[str]]:
    """Run the tests without faults. Return the cases that reach each fault, and those that fail."""
    with _copied(package) as folder:
        _instrument(folder / package.name, mutations)
        code = _run_pytest(folder, checkout, options)
        if code not in (0, 1) or not _entries(folder):
            raise click.ClickException(f"the tests did not run:\n{_output_of(folder)}")
        reaching = _covering_cases(folder)
        covering = {each: reaching.get(number, []) for number, each in enumerate(mutations)}
        return covering, _failed_cases(folder)


def try_fault(
    package: Path, mutation: Mutation, checkout: Path, cases: Sequence[str], options: Sequence[str]
) -> tuple[Fate, str | None]:
    """Plant a fault, and run cases until one fails. Return the fault's fate, and that case."""
    if not cases:
        return "unreached", None
    with _copied(package) as folder:
        file = folder / package.name / mutation.file
        file.write_bytes(mutation.planted(file.read_bytes()))
        fate, failed = _try_cases(folder, checkout, cases, options)
    if fate == "caught":
        # These cases have passed only in another order, so repeat them without the fault.
        repeated = cases[: cases.index(failed) + 1] if failed else cases
        with _copied(package) as folder:
            control, _ = _try_cases(folder, checkout, repeated, options)
        if control != "survived":
            return "unreliable", failed
    return fate, failed


@contextmanager
def _copied(package: Path) -> Iterator[Path]:
    """A folder that goes before the installed package on the import path."""
    with TemporaryDirectory() as temporary:
        folder = Path(temporary)
        shutil.copytree(package, folder / package.name)
        shutil.copy(Path(__file__).with_name("probe.py"), folder / "mutation_probe.py")
        yield folder


def _instrument(package: Path, mutations: Sequence[Mutation]) -> None:
    """Let the expression of each fault report that it is evaluated."""
    insertions = defaultdict(list)
    for number, mutation in enumerate(mutations):
        opening = f"(__import__('mutation_probe').reach({number}) or ("
        # Of two expressions that begin together, the outer one opens first.
        insertions[mutation.file].append((mutation.start, -mutation.end, opening))
        insertions[mutation.file].append((mutation.end, 0, "))"))
    for file, texts in insertions.items():
        source = (package / file).read_bytes()
        for offset, _, text in sorted(texts, reverse=True):
            source = source[:offset] + text.encode() + source[offset:]
        (package / file).write_bytes(source)


def _run_pytest(folder: Path, checkout: Path, arguments: Sequence[str]) -> int:
    """Run a checkout's tests on the package in a folder, and return the exit code."""
    (folder / "log.jsonl").write_bytes(b"")
    with (folder / "output.txt").open("wb") as output:
        process = subprocess.Popen(
            [sys.executable, "-m", "pytest", "-q", "-p", "mutation_probe", *arguments],
            cwd=checkout,
            env=os.environ | {"PYTHONPATH": str(folder)},
            stdout=output,
            stderr=subprocess.STDOUT,
            start_new_session=True,
        )
    try:
        return process.wait()
    finally:
        # A fault can leave a worker in an endless loop.
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)


def _output_of(folder: Path) -> str:
    """What the last run of pytest has printed."""
    return (folder / "output.txt").read_text(encoding="utf-8", errors="replace")


def _entries(folder: Path) -> list[dict[str, Any]]:
    return [json.loads(line) for line in (folder / "log.jsonl").read_bytes().splitlines()]


def _failed_cases(folder: Path) -> list[str]:
    """The cases that failed in the last run of pytest."""
    return [entry["case"] for entry in _entries(folder) if entry.get("failed")]


def _covering_cases(folder: Path) -> dict[int, list[str]]:
    """The cases that reached each fault and passed, quickest first."""
    seconds = defaultdict[str, float](float)
    reaching = defaultdict(set)
    for entry in _entries(folder):
        if "fault" in entry:
            reaching[entry["fault"]].add(entry["case"])
        else:
            seconds[entry["case"]] += entry["seconds"]
    passed = seconds.keys() - _failed_cases(folder)
    return {
        fault: sorted(cases & passed, key=seconds.__getitem__) for fault, cases in reaching.items()
    }


def _try_cases(
    folder: Path, checkout: Path, cases: Sequence[str], options: Sequence[str]
) -> tuple[Fate, str | None]:
    limits = [f"-ofaulthandler_timeout={_ENDLESS_SECONDS}", "-ofaulthandler_exit_on_timeout=true"]
    for batch in filter(None, (cases[:_FIRST_CASES], cases[_FIRST_CASES:])):
        (folder / "cases.json").write_text(json.dumps(batch), encoding="utf-8")
        files = sorted({case.partition("::")[0] for case in batch})
        code = _run_pytest(folder, checkout, ["--exitfirst", *limits, *options, *files])
        if failed := _failed_cases(folder):
            return "caught", failed[0]
        if "ERROR collecting" in _output_of(folder):
            return "caught", None
        if "Timeout (" in _output_of(folder):
            return "endless", None
        if code != 0:
            raise click.ClickException(f"pytest exited with {code}:\n{_output_of(folder)}")
    return "survived", None

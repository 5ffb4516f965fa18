"""`splitbrain reproduce`: stage a counterexample on real servers."""

import os
from collections.abc import Mapping
from functools import partial
from pathlib import Path
from typing import Any

import attrs
import click
from rich.console import Console
from rich.table import Table
from rich.text import Text

from splitbrain.catalogue.catalogue import Bug, find_row
from splitbrain.checks.grades import Grade, result_word
from splitbrain.cli.commands.bugs import catalogues
from splitbrain.cli.options.model_options import given_parameters, writable_place
from splitbrain.cli.output import json_option, json_text, print_json
from splitbrain.errors import UsageError
from splitbrain.reproduce.counterexample import restore
from splitbrain.reproduce.jobs import control_of, prepare, stage
from splitbrain.reproduce.staging import EXIT_CODES, Outcome, Record
from splitbrain.runs.quiescent import racing_steps
from splitbrain.traces.characters import printable
from splitbrain.traces.formats.files import write_whole
from splitbrain.traces.formats.schedule import read
from splitbrain.traces.text.console import open_console


@click.command()
@click.argument("trace", type=click.Path())
@click.option(
    "--set",
    "settings",
    multiple=True,
    metavar="NAME=VALUE",
    help="Run a control with this parameter changed (repeatable).",
)
@click.option(
    "--skip",
    type=int,
    multiple=True,
    metavar="STEP",
    help="Run a control without this fault or request (repeatable).",
)
@click.option("--control", is_flag=True, help="Run the control of a catalogued bug.")
@click.option(
    "--out",
    type=click.Path(file_okay=False, path_type=Path),
    metavar="DIR",
    help="Keep configurations, logs and result.json in this new or empty folder.",
)
@json_option
def reproduce(
    trace: str,
    settings: tuple[str, ...],
    skip: tuple[int, ...],
    control: bool,
    out: Path | None,
    as_json: bool,
) -> int:
    """Reproduce a counterexample on real servers.

    TRACE is a trace file or the name of a catalogued bug. The servers on PATH run in an isolated
    network (Linux only). Exit codes: 12 reproduced, 20 diverged, 0 staged but not observed.
    """
    if out:
        _check_folder(out)
    path, bug = _find(trace)
    example = restore(read(path))
    given = given_parameters(example.plan.model, settings, None)
    changes: Mapping[str, Any] = {name: value for name, (value, _) in given.items()}
    skipped = sorted(skip)
    if control:
        if bug is None or changes or skipped:
            raise UsageError("--control needs the name of a catalogued bug, and no --set or --skip")
        changes, skipped = control_of(example, bug)
    job = prepare(example, changes, skipped)
    console = open_console()
    changes = example.plan.model.values(changes)
    differences = [*(f"{k}={v}" for k, v in changes.items()), *(f"no step {n}" for n in skipped)]
    title = f"servers (control: {', '.join(differences)})" if job.control else "servers"
    outcome = stage(job) if as_json else stage(job, partial(_print_record, console, title))
    code = EXIT_CODES[outcome.verdict]
    facts = {
        "command": "reproduce",
        "model": example.trace.model,
        "property": example.trace.property,
        "control": {"set": changes, "skip": skipped} if job.control else None,
        **_facts(outcome),
    }
    if not as_json:
        races = [] if job.control else racing_steps(example.system, example.states)
        _print_verdict(console, outcome, races)
    if out:
        _save(out, {**outcome.files, "result.json": json_text(code, facts).encode()})
    if as_json:
        print_json(code, facts)
    return code


def _find(name: str) -> tuple[Path, Bug | None]:
    if name.endswith((".trace", ".json")) or (os.path.exists(name) and not os.path.isdir(name)):
        return Path(name), None
    rows = [(catalogue, bug) for catalogue in catalogues(None) for bug in catalogue.bugs]
    catalogue, bug = find_row(name, rows, "trace file or bug")
    return catalogue.stored_trace(bug), bug


def _check_folder(folder: Path) -> None:
    if folder.is_dir() and any(folder.iterdir()):
        raise UsageError(f"{folder} is not empty; give --out a new or empty folder")
    writable_place(str(folder / "result.json" if folder.is_dir() else folder))


def _save(folder: Path, files: Mapping[str, bytes]) -> None:
    try:
        for name, content in files.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            write_whole(folder / name, content)
    except OSError as error:
        raise UsageError(f"{folder}: cannot write the results: {error.strerror}") from error


def _facts(outcome: Outcome) -> dict[str, Any]:
    return {
        "server": outcome.server,
        "outcome": outcome.verdict,
        "reason": outcome.reason,
        "diverged_at": outcome.records[-1].step if outcome.verdict == "diverged" else None,
        "steps": [attrs.asdict(record) for record in outcome.records],
    }


def _print_record(console: Console, title: str, record: Record) -> None:
    table = Table(box=None, show_header=record.step == 0, pad_edge=False)
    room = max(20, min(console.width, 120) - 16)
    table.add_column("step", width=4, justify="right")
    table.add_column("model", width=room * 2 // 5, overflow="fold")
    table.add_column("s", width=5, justify="right", style="dim")
    table.add_column(Text(printable(title)), width=room * 3 // 5, overflow="fold")
    lines = [Text(printable(line)) for line in record.servers]
    lines += [Text(f"added: {line}", "yellow") for line in record.added]
    seconds = f"{record.seconds:.1f}" if lines else ""
    table.add_row(str(record.step), Text(printable(record.model)), seconds, Text("\n").join(lines))
    console.print(table)


def _print_verdict(console: Console, outcome: Outcome, races: list[int]) -> None:
    divergence = f"diverged at step {outcome.records[-1].step}"
    headline = {
        "reproduced": (result_word(Grade.BUG, "reproduced"), "bold red"),
        "diverged": (result_word(Grade.UNDETERMINED, divergence), "bold yellow"),
        "not-observed": (result_word(Grade.SAMPLED, "not observed"), "bold"),
    }[outcome.verdict]
    reason = printable(f" on {outcome.server}: {outcome.reason}")
    console.print(Text.assemble("\n", headline, reason), soft_wrap=True)
    if outcome.verdict != "reproduced":
        console.print("One run does not show that the cluster is safe.")
        if races:
            console.print(
                f"Step {races[0]} races with the servers' own steps. Use check --quiescent-faults"
                " to search for a trace that needs no race."
            )

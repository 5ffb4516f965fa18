"""`splitbrain prove`: prove an invariant for any number of nodes."""

import sys
from collections.abc import Callable, Iterator
from contextlib import redirect_stdout
from pathlib import Path
from typing import Any, TypeVar

import attrs
import click

from splitbrain.cli.commands import Command
from splitbrain.cli.completion import complete_model
from splitbrain.cli.options import BUDGETS, Times, given_knobs, given_rules, writable_place
from splitbrain.cli.output import json_option, print_json
from splitbrain.cli.search_options import SecondsType
from splitbrain.cli.status import StatusLine
from splitbrain.errors import UsageError
from splitbrain.loading.registry import find_with_settings
from splitbrain.proofs import Counterexample, ProofReport, Scope, Verdict, prove
from splitbrain.traces.characters import printable
from splitbrain.traces.files import write_whole
from splitbrain.traces.scope import counted
from splitbrain.traces.text import trace_text

F = TypeVar("F", bound=Callable[..., Any])
EXIT_CODES = {Verdict.PROVED: 0, Verdict.VIOLATED: 12, Verdict.NOT_PROVED: 20}
_SOURCES = {
    "inferred": "inferred",
    "shipped": "from a shipped proof",
    "file": "from the proof file",
}


def _budget_options(function: F) -> F:
    for name, text in reversed(BUDGETS.items()):
        option = click.option(f"--{name.replace('_', '-')}", type=Times(), metavar="N", help=text)
        function = option(function)
    return function


@click.command(
    "prove",
    cls=Command,
    common="--property --set --proof --time-limit --out --json",
    groups={
        "Claim": ("name", "settings", "storage"),
        "Proof": ("proof", "infer", "seed", "seconds"),
        "Output": ("out", "as_json"),
        "Fault budgets of the ordinary check (disk faults are refused)": tuple(BUDGETS),
    },
)
@click.argument("model", shell_complete=complete_model)
@click.option("--property", "name", metavar="NAME", help="The invariant to prove.")
@click.option(
    "--set", "settings", multiple=True, metavar="NAME=VALUE", help="Set a parameter (repeatable)."
)
@click.option(
    "--storage",
    type=click.Choice(["write-through", "write-back"]),
    help="The storage that the proof covers.  [default: the model's]",
)
@click.option("--proof", metavar="FILE", help="Check this proof file instead of inferring lemmas.")
@click.option("--infer", is_flag=True, help="Infer lemmas even if a shipped proof fits.")
@click.option("--seed", type=int, default=0, metavar="N", help="Seed of the random runs.")
@click.option("--time-limit", "seconds", type=SecondsType(), help="Stop after this time.")
@click.option(
    "--out",
    metavar="FILE.proof",
    help="Write the proof to this file, and its obligations to FILE.smt2.",
)
@json_option
@_budget_options
def prove_command(
    model: str,
    name: str | None,
    settings: tuple[str, ...],
    out: str | None,
    as_json: bool,
    **options: Any,
) -> int:
    """Prove an invariant for any number of nodes (experimental).

    The command looks for an inductive invariant with Z3, and needs the extra `proofs`.
    """
    if out is not None:
        if Path(out).suffix != ".proof":
            raise UsageError(f"--out {out}: the name of a proof file ends in .proof")
        writable_place(out)
    # Keep the model's own output out of the result.
    with redirect_stdout(sys.stderr), StatusLine() as status:
        found, remaining = find_with_settings(model, settings)
        values = {knob: value for knob, (value, _) in given_knobs(found, remaining, None).items()}
        if "nodes" in values:
            raise UsageError("a proof covers every number of nodes: omit --set nodes=")
        options["time_limit"] = options.pop("seconds")
        report = prove(found.build(values), name, progress=status.show, **given_rules(options))
    written = _write(report, Path(out)) if out else []
    code = EXIT_CODES[report.verdict]
    if as_json:
        print_json(code, {"command": "prove", "model": found.name, **_facts(report, written)})
        return code
    for line in _lines(found.name, report, written):
        click.echo(printable(line))
    if report.trace:
        click.echo(f"\n{trace_text(report.trace)}")
    if out and not written:
        click.echo(printable(f"{out} was not written, because there is no proof."), err=True)
    return code


def _write(report: ProofReport, path: Path) -> list[str]:
    """Write the proof and its obligations, if there are any. Returns the names of the files."""
    texts = {path: report.proof, path.with_suffix(".smt2"): report.smtlib}
    for file, text in texts.items():
        if text is not None:
            write_whole(file, text.encode("utf-8"))
    return [str(file) for file, text in texts.items() if text is not None]


def _facts(report: ProofReport, written: list[str]) -> dict[str, Any]:
    facts = attrs.asdict(
        report, filter=lambda field, _: field.name not in ("trace", "proof", "smtlib")
    )
    return {**facts, "trace": report.trace and trace_text(report.trace), "files": written}


def _lines(model: str, report: ProofReport, written: list[str]) -> Iterator[str]:
    yield f"{report.verdict}: {report.property} of {model}"
    yield from (f"  {line}" for line in (report.reason, *report.notes) if line)
    if report.verdict is Verdict.PROVED and report.scope:
        yield from _scope_lines(report.scope)
        lemmas = counted(len(report.lemmas), "lemmas")
        title = (
            f"Inductive invariant: {report.property} and {lemmas}, {_SOURCES[str(report.source)]}"
        )
        yield from _section(title, report.lemmas)
        yield ""
        yield (
            f"Z3 discharged {counted(report.obligations, 'obligations')}. The translation agreed with"
            f" Python on {counted(report.validated_steps, 'sampled steps')}."
        )
        yield from (f"Wrote {file}" for file in written)
        yield "Proofs are experimental."
    elif report.lemma:
        where = f"is not preserved by {report.handler}" if report.handler else "fails initially"
        if not report.counterexample:
            where = f"was not established for {report.handler or 'the initial state'}"
        yield f"  `{report.lemma}` {where}"
        if report.counterexample:
            yield from _counterexample_lines(report.counterexample)
        yield from _untracked_lines(report.scope.untracked if report.scope else {})


def _scope_lines(scope: Scope) -> Iterator[str]:
    yield from _section("Covers", scope.covers)
    yield from _section("Excludes", scope.excludes)
    if scope.untracked:
        yield from _section("Fields that hold arbitrary values", [", ".join(scope.untracked)])


def _untracked_lines(untracked: dict[str, str]) -> Iterator[str]:
    if untracked:
        lines = [f"{field} ({origin})" if origin else field for field, origin in untracked.items()]
        yield from _section("Fields that hold arbitrary values, and why", lines)


def _counterexample_lines(example: Counterexample) -> Iterator[str]:
    states = [
        f"{process}: {', '.join(f'{name}={value}' for name, value in fields.items())}"
        for process, fields in example.processes.items()
        if fields
    ]
    yield from _section(
        f"Counterexample to induction: {example.event}", [*states, *example.relations]
    )
    yield ""
    yield "This state may be unreachable, so the property may still hold."


def _section(title: str, lines: Any) -> Iterator[str]:
    yield ""
    yield title
    yield from (f"  {line}" for line in lines)

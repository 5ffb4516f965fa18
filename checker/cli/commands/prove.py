"""`splitbrain prove`: prove an invariant for any number of nodes."""

import sys
from collections.abc import Callable, Iterator
from contextlib import redirect_stdout
from pathlib import Path
from typing import Any

import attrs
import click

from splitbrain.checks.grades import Grade, result_word
from splitbrain.cli.click_extensions import Command
from splitbrain.cli.options.completion import complete_model
from splitbrain.cli.options.model_options import (
    BUDGETS,
    Times,
    given_parameters,
    given_rules,
    named_inputs,
    writable_place,
)
from splitbrain.cli.options.search_options import SecondsType
from splitbrain.cli.output import json_option, print_json
from splitbrain.cli.reports.status import StatusLine
from splitbrain.errors import UsageError
from splitbrain.loading.registry import find
from splitbrain.proofs import Counterexample, ProofReport, Scope, Verdict, prove
from splitbrain.proofs.api import select_property
from splitbrain.traces.characters import printable
from splitbrain.traces.formats.files import require_expendable, write_whole
from splitbrain.traces.text.trace_text import trace_text
from splitbrain.traces.wording.scope import counted

EXIT_CODES = {Verdict.PROVED: 0, Verdict.VIOLATED: 12, Verdict.NOT_PROVED: 20}
_RESULTS = {
    Verdict.PROVED: result_word(Grade.HOLDS, "proved"),
    Verdict.VIOLATED: result_word(Grade.BUG),
    Verdict.NOT_PROVED: result_word(Grade.UNDETERMINED, "not proved"),
}
_SOURCES = {
    "inferred": "inferred",
    "shipped": "from a shipped proof",
    "file": "from the proof file",
}


def _budget_options[F: Callable[..., Any]](function: F) -> F:
    for name, text in reversed(BUDGETS.items()):
        option = click.option(f"--{name.replace('_', '-')}", type=Times(), metavar="N", help=text)
        function = option(function)
    return function


@click.command(
    "prove",
    cls=Command,
    common="--property --nodes --set --proof --time-limit --out --json",
    groups={
        "Claim": ("name", "nodes", "settings", "storage"),
        "Proof": ("proof", "infer", "seed", "seconds"),
        "Output": ("out", "as_json"),
        "Fault budgets of the ordinary check (disk faults are refused)": tuple(BUDGETS),
    },
)
@click.argument("model", shell_complete=complete_model)
@click.option("--property", "name", metavar="NAME", help="The property to prove.")
@click.option(
    "--nodes",
    type=click.IntRange(1),
    metavar="N",
    help="Number of nodes, for an @at_rest property.",
)
@click.option(
    "--set", "settings", multiple=True, metavar="NAME=VALUE", help="Set a parameter (repeatable)."
)
@click.option(
    "--storage",
    type=click.Choice(["write-through", "write-back"]),
    help="The storage that the proof covers.  [default: the model's]",
)
@click.option(
    "--proof",
    type=click.Path(),
    metavar="FILE",
    help="Check this proof file instead of inferring lemmas.",
)
@click.option("--infer", is_flag=True, help="Infer lemmas even if a shipped proof fits.")
@click.option("--seed", type=int, default=0, metavar="N", help="Seed of the random runs.")
@click.option("--time-limit", "seconds", type=SecondsType(), help="Stop after this time.")
@click.option(
    "--out",
    type=click.Path(),
    metavar="FILE.proof",
    help="Write the proof to this file, and its obligations to FILE.smt2.",
)
@json_option
@_budget_options
def prove_command(
    model: str,
    name: str | None,
    nodes: int | None,
    settings: tuple[str, ...],
    out: str | None,
    as_json: bool,
    **options: Any,
) -> int:
    """Prove an invariant with a solver (experimental).

    The proof is by induction, for any number of nodes. It uses Z3, and needs the extra `proofs`.
    """
    if out is not None:
        if Path(out).suffix != ".proof":
            raise UsageError(f"--out {out}: the name of a proof file ends in .proof")
        inputs = named_inputs(model, options["proof"])
        writable_place(out, inputs)
        require_expendable(Path(out).with_suffix(".smt2"), inputs)
    # Keep the model's own output out of the result.
    with redirect_stdout(sys.stderr), StatusLine() as status:
        found = find(model)
        parameters = given_parameters(found, settings, nodes)
        protocol = found.build({parameter: value for parameter, (value, _) in parameters.items()})
        if "nodes" in parameters and select_property(protocol, name).kind == "invariant":
            option = "--nodes" if nodes else "--set nodes="
            raise UsageError(
                f"the proof of an invariant covers every number of nodes: omit {option}"
            )
        options["time_limit"] = options.pop("seconds")
        report = prove(protocol, name, progress=status.show, **given_rules(options))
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
            write_whole(file, text.encode("utf-8"), is_named=file == path)
    return [str(file) for file, text in texts.items() if text is not None]


def _facts(report: ProofReport, written: list[str]) -> dict[str, Any]:
    facts = attrs.asdict(
        report, filter=lambda field, _: field.name not in ("trace", "proof", "smtlib")
    )
    return {**facts, "trace": report.trace and trace_text(report.trace), "files": written}


def _lines(model: str, report: ProofReport, written: list[str]) -> Iterator[str]:
    size = f" with {counted(report.nodes, 'nodes')}" if report.nodes else ""
    yield f"{_RESULTS[report.verdict]}: {report.property} of {model}{size}"
    yield from (f"  {line}" for line in (report.reason, *report.notes) if line)
    if report.proof and report.scope:
        yield from _scope_lines(report.scope)
        yield from _induction_lines(report)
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


def _induction_lines(report: ProofReport) -> Iterator[str]:
    lemmas = counted(len(report.lemmas), "lemmas")
    source = _SOURCES[str(report.source)]
    title = f"Inductive invariant: {report.property} and {lemmas}, {source}"
    if report.written:
        title = f"Inductive invariant: {lemmas} {source}. They were written, not inferred."
    if report.definitions:
        yield from _section("Definitions", report.definitions)
    yield from _section(title, report.lemmas)
    yield ""
    yield (
        f"Z3 discharged {counted(report.obligations, 'obligations')}. The translation agreed with"
        f" Python on {counted(report.validated_steps, 'sampled steps')}."
    )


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

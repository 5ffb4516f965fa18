"""`splitbrain check`: is this cluster safe, and if not, how does it break?"""

import sys
from collections.abc import Callable
from contextlib import redirect_stdout
from functools import partial
from itertools import compress
from pathlib import Path
from time import time
from typing import TYPE_CHECKING, Any, NamedTuple

import attrs
import click

from splitbrain.checks.check import Report, check
from splitbrain.checks.combinations import CHECKPOINT, CLUSTER, SPILL
from splitbrain.checks.gate import gate
from splitbrain.checks.long_search import with_storage
from splitbrain.checks.plan import Plan
from splitbrain.checks.planner import is_allowed, options_of, refuse
from splitbrain.cli.answers import answer, hosts, sweep_cases
from splitbrain.cli.checkpoint import resumption
from splitbrain.cli.commands import WORDS, Command
from splitbrain.cli.compare import compare_option, named_control
from splitbrain.cli.failure import listing_all_errors
from splitbrain.cli.hunt_options import HuntOptions, hunt_options
from splitbrain.cli.json_report import summary
from splitbrain.cli.long_check import LongCheck
from splitbrain.cli.named_bug import refuse_other_parameters
from splitbrain.cli.options import (
    GROUPS,
    choose,
    model_options,
    single_plan,
    table_options,
    writable_place,
)
from splitbrain.cli.output import json_option, print_json
from splitbrain.cli.pictures import Pictures, write_pictures
from splitbrain.cli.progress import Ticker
from splitbrain.cli.search_options import Seconds, leaves_search_open, search_options, take_request
from splitbrain.cli.selection import Selection
from splitbrain.errors import ModelError, UsageError
from splitbrain.loading.registry import find_with_settings
from splitbrain.search.checkpoint import EVERY
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import REDUCTIONS, SearchRequest

if TYPE_CHECKING:
    from splitbrain.table.native.cache import Compilation


class _Storage(NamedTuple):
    """The options of a long search, in the order of the arguments of `with_storage`."""

    spill: Path | None
    cluster: str | None
    checkpoint: Path | None
    resume: Path | None
    checkpoint_every: float | None

    @property
    def options(self) -> set[str]:
        given = self.spill, self.cluster is not None, self.checkpoint or self.resume
        return {*compress((SPILL, CLUSTER, CHECKPOINT), given)}


@click.command("check", cls=Command, groups=GROUPS)
@model_options
@click.option(
    "--from",
    "start",
    type=click.Path(),
    metavar="TRACE",
    help="Search from the end of this run, with its parameters and fault model.",
)
@table_options
@search_options
@hunt_options
@click.option(
    "--checkpoint",
    type=click.Path(file_okay=False, path_type=Path),
    metavar="DIR",
    help="Save checkpoints here, periodically and when the search stops early.",
)
@click.option(
    "--checkpoint-every",
    type=Seconds(),
    help=f"Interval between checkpoints.  [default: {EVERY:g}]",
)
@click.option(
    "--resume",
    type=click.Path(file_okay=False, path_type=Path),
    metavar="DIR",
    help="Resume from the checkpoint in this folder.",
)
@click.option(
    "--spill",
    type=click.Path(file_okay=False, path_type=Path),
    metavar="DIR",
    help="Continue on disk in this folder instead of stopping at --max-memory.",
)
@click.option(
    "--cluster",
    metavar="ADDRESS",
    help="Continue a large search on Ray: local, auto or HOST:PORT. Needs the cluster extra.",
)
@click.option(
    "--out",
    type=click.Path(),
    multiple=True,
    metavar="FILE",
    help="Write the trace: .svg, .html, .png, .pdf, .dot, .mmd, .txt, .trace, .json, .jsonl"
    " (repeatable).",
)
@compare_option
@click.option(
    "--quiescent-faults",
    is_flag=True,
    help="After a violation, search for a trace with faults only in quiescent states.",
)
@json_option
@click.option(
    "--json-trace",
    "with_traces",
    is_flag=True,
    help="Like --json, but include the counterexamples.",
)
@listing_all_errors
def check_command(
    start: str | None,
    out: tuple[str, ...],
    compare: tuple[str, ...],
    as_json: bool,
    with_traces: bool,
    quiescent_faults: bool,
    deep: bool,
    require: tuple[str, ...],
    verbose: bool,
    **options: Any,
) -> int:
    """Check MODEL: every interleaving within the scope.

    \b
    Examples:
      splitbrain check paxos
      splitbrain check bully --set votes=off --out two-leaders.html
      splitbrain check raft/vote-without-log --out bug.svg
      splitbrain check elasticsearch --config elasticsearch.yml

    MODEL is an installed model (see `splitbrain models`), path/to/file.py:Class, or a bug (see
    `splitbrain bugs`), whose parameters, faults and property the options override. With --config it
    prints the cluster's failure table, unless a fault or property option selects a single search.
    For a lock (a subclass of Contenders) it prints a table of faults in the same way.
    """
    begun: float | None = click.get_current_context().obj
    request, named = take_request(options)
    _refuse_unwritable(out)
    refuse_other_parameters(options["model"], options["config"], start)
    loaded_at = time()
    storage = _Storage(*map(options.pop, _Storage._fields))
    hunting = HuntOptions(*map(options.pop, HuntOptions._fields))
    hunting.refuse_conflicts(request, start, options["config"])
    given = {"--from": start, "--quiescent-faults": quiescent_faults}
    named |= storage.options | {name for name, value in given.items() if value}
    if start:
        refuse(named | options_of(request))
    wants_table = not (start or storage.options or storage.checkpoint_every)
    wants_table = wants_table and _asks_for_table(options, request)
    wants_file_table = wants_table and bool(options["config"])
    compilation = _start_drafts(request) if wants_file_table and not deep else None
    if wants_file_table and _has_table(options):
        if compare:
            raise UsageError(
                "--compare applies to a single search: add --property, or omit it to compare with"
                " the verified fix"
            )
        if quiescent_faults:
            raise UsageError(
                "--quiescent-faults applies to a single search: add --property, or use audit --out"
            )
        # Only a check of files needs the systems layer.
        from splitbrain.cli.deployment import Output, check_deployment
        from splitbrain.failures.evaluation import Policy

        output = Output(out, as_json or with_traces, with_traces, verbose)
        return check_deployment(options, request, Policy(deep, require), output, compilation)
    if deep or require:
        raise UsageError(
            "--deep and --require apply to the failure table: give an installed model, --config,"
            " and no option that"
            " selects faults, properties or a kind of search"
        )
    # Keep the model's own output out of the result.
    with redirect_stdout(sys.stderr):
        selected, search = (
            _continued(start, options, request)
            if start
            else (choose(**options, request=request), check)
        )
        if compare:
            selected = selected._replace(controls=named_control(selected.plan, compare))
    plan = (
        attrs.evolve(selected.plan, request=request)
        if start or options["config"]
        else selected.plan
    )
    _refuse_without_properties(plan)
    _refuse_export(plan, out)
    if wants_table and not quiescent_faults and plan.subject.has_fault_table():
        # This imports Rich and an optional extra.
        from splitbrain.cli.fault_table import check_each_fault

        return check_each_fault(selected, out, as_json, with_traces)
    if storage.options:
        single_plan(selected)
    plan = with_storage(plan, *storage)
    plan = plan.searched(loaded_at=loaded_at)
    # Programs that read JSON or choose a search rely on the counts of the plain one.
    if leaves_search_open() and not (as_json or with_traces or start or storage.options):
        plan = plan.searched(reduce_when_large=frozenset(REDUCTIONS))
    long_check = LongCheck(plan, named, None if start or options["config"] else options)
    with (
        redirect_stdout(sys.stderr),
        Ticker(hint=long_check.hint, diagnose=long_check.diagnose) as ticker,
    ):
        sweep = sweep_cases(selected, plan, ticker.tick, begun) if selected.cases else None
        if sweep:
            report = sweep.shown.report
            names = hosts(selected, sweep.shown)
            selected = selected._replace(plan=sweep.shown.case.plan)
        else:
            report = hunting.search(search)(plan, ticker.tick, begun)
            report = hunting.with_unrepeated_saved(report, out)
            names = {}
        if quiescent_faults:
            report = _without_races(report)
        if out:
            report.exploration.counts.phase = "writing"
            ticker.tick(report.exploration.counts)
        pictures = write_pictures(report, out, with_traces, names, selected.controls)
    gated = gate(report) if hunting.ci else None
    code = pictures.exit_code((gated or sweep or report).exit_code)
    if as_json or with_traces:
        facts = summary(report, selected, pictures) | (answer(selected, sweep) if sweep else {})
        if gated:
            facts["ci"] = {"passed": not gated.reasons, "reasons": list(gated.reasons)}
            if gated.shortfall:
                facts["ci"]["shortfall"] = gated.shortfall
        print_json(code, {"command": "check", **facts})
        _print_advice(plan, named, report, pictures)
    else:
        # Importing Rich takes longer than many searches.
        from splitbrain.cli.text_report import print_gate, print_report, print_verdict

        print_report(report, selected, pictures.files, sweep, verbose)
        if report.verdict is Verdict.HOLDS and not selected.configuration:
            _print_nearby_bugs(plan)
        long_check.print_ways_on(report)
        _print_advice(plan, named, report, pictures)
        if gated:
            print_gate(gated)
        print_verdict(report, selected, sweep)
    return code


def _continued(
    file: str, options: dict[str, Any], request: SearchRequest
) -> tuple[Selection, Callable[..., Report]]:
    """The selection of a stored run, and the search from its end."""
    from splitbrain.cli.stored_run import stored_run
    from splitbrain.runs.continuation import check_from
    from splitbrain.spec.recovery import RECOVERS

    selected, simulation = stored_run(file, **options)
    plan = selected.plan
    if request.search == "hunt" and plan.subject.recovery and not options["properties"]:
        # The stored run sets the scope, so the hunt has not added its default property.
        plan = attrs.evolve(plan, properties=(*plan.properties, RECOVERS))
        selected = selected._replace(plan=plan)
    return selected, partial(check_from, simulation.run)


def _without_races(report: Report) -> Report:
    from splitbrain.runs.quiescent import with_quiescent_faults

    report, racy = with_quiescent_faults(report)
    for name in racy:
        click.echo(
            f"{name}: no counterexample with quiescent faults was found within the limits;"
            " the trace shown depends on timing",
            err=True,
        )
    return report


def _asks_for_table(options: dict[str, Any], request: SearchRequest) -> bool:
    """Whether no option selects a single search."""
    selecting = (v for name, v in options.items() if name not in ("model", *GROUPS["Model"]))
    if any(v not in (None, ()) and v is not False for v in selecting):
        return False
    return request.search == "bfs" and not request.symmetry and request.limits.depth is None


def _start_drafts(request: SearchRequest) -> "Compilation | None":
    """In a new installation, compile on another core while the readers are imported."""
    from splitbrain.checks.compiling import may_draft, start_for_table

    compilation = start_for_table(draft=True) if may_draft(request) else None
    return compilation and click.get_current_context().with_resource(compilation)


def _has_table(options: dict[str, Any]) -> bool:
    # Only a check of files needs the systems layer.
    from splitbrain.failures.systems import has_table

    with redirect_stdout(sys.stderr):
        return has_table(find_with_settings(options["model"], options["settings"])[0])


def _refuse_unwritable(files: tuple[str, ...]) -> None:
    """Reject unwritable output files before the search starts."""
    if not files:
        return
    # Imported lazily, because only --out needs it.
    from splitbrain.traces.render import writable

    for name in files:
        writable(name)
        writable_place(name)


def _refuse_export(plan: Plan, files: tuple[str, ...]) -> None:
    """Raise TraceError before the search if a model is to be exported like real code."""
    if plan.subject.can_export:
        return
    for name in files:
        from splitbrain.traces import jsonl

        if name.lower().endswith(jsonl.SUFFIX):
            raise jsonl.without_inputs(name)


def _refuse_without_properties(plan: Plan) -> None:
    """Raise ModelError or UsageError if there is nothing to check."""
    if plan.properties:
        return
    known = [p.name for p in plan.protocol.properties]
    if not known:
        raise ModelError(f"{plan.model.name} declares no properties: give it `properties = (...)`")
    raise UsageError(
        f"{plan.model.name} has no default properties in this scope: name a property with"
        f" --property ({', '.join(known)}), or use --all-properties"
    )


def _print_advice(plan: Plan, named: set[str], report: Report, pictures: Pictures) -> None:
    """Print on stderr which files are missing, and how to continue the search."""
    pictures.report()
    _suggest_spill(plan, named, report)
    _print_resumption(plan, report)


def _print_nearby_bugs(plan: Plan) -> None:
    # Only this verdict needs the catalogue.
    from splitbrain.cli.nearby_bugs import nearby_bugs

    if line := nearby_bugs(plan):
        click.echo(line)


def _suggest_spill(plan: Plan, named: set[str], report: Report) -> None:
    """Print how a breadth-first search that ran out of memory can get further."""
    request = plan.request
    stopped = report.exploration.stopped
    if not stopped or stopped.kind != "memory":
        return
    if request.sharding and request.sharding.spill:
        click.echo("the model's tables cannot move to disk: raise --max-memory", err=True)
    elif not request.sharding and report.engine == "table" and is_allowed(plan, {*named, SPILL}):
        click.echo("to continue on disk when memory is full, add --spill DIR", err=True)


def _print_resumption(plan: Plan, report: Report) -> None:
    """Print the command that resumes an unfinished search, if there is a checkpoint."""
    kept = plan.request.checkpoints
    stopped = report.exploration.stopped
    if kept is None or stopped is None or stopped.kind == "decided" or not kept.exists():
        return
    words = click.get_current_context().meta[WORDS]
    click.echo(f"to resume: {resumption(words, kept, stopped)}", err=True)

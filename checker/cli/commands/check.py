"""`splitbrain check`: is this cluster safe, and if not, how does it break?

The command parses its options (`check_arguments.py`), chooses a table of faults or a single search,
runs it, and prints the outcome (`check_output.py`).
"""

import sys
from collections.abc import Callable
from contextlib import redirect_stdout
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

import attrs
import click

from splitbrain.checks.check import check
from splitbrain.checks.diagnosis.met_goals import warn_of_met_goals
from splitbrain.checks.gate import gate
from splitbrain.checks.long_search import with_storage
from splitbrain.checks.plan import Plan
from splitbrain.checks.reducing.default_reductions import with_default_reductions
from splitbrain.checks.report import Report
from splitbrain.cli.click_extensions import Command
from splitbrain.cli.failure import listing_all_errors
from splitbrain.cli.options.check_arguments import CheckArguments, parse_arguments
from splitbrain.cli.options.compare import compare_option, named_control
from splitbrain.cli.options.hunt_options import hunt_options
from splitbrain.cli.options.model_options import (
    GROUPS,
    choose,
    invariant_option,
    model_options,
    single_plan,
    table_options,
    writable_place,
)
from splitbrain.cli.options.search_options import SecondsType, search_options
from splitbrain.cli.options.selection import Selection
from splitbrain.cli.output import json_option
from splitbrain.cli.reports.answers import hosts, sweep_cases
from splitbrain.cli.reports.check_output import CheckOutcome, print_outcome
from splitbrain.cli.reports.long_check import LongCheck
from splitbrain.cli.reports.pictures import beside, write_pictures
from splitbrain.cli.reports.progress import Ticker
from splitbrain.errors import ModelError, UsageError
from splitbrain.loading.registry import find
from splitbrain.migrations.variants import find_stored
from splitbrain.search.request import SearchRequest

if TYPE_CHECKING:
    from splitbrain.table.native.cache import Compilation

#: A function with the arguments of `check`.
Search = Callable[..., Report]


@click.command(
    "check",
    cls=Command,
    groups=GROUPS,
    common="--nodes --set --config --deep --crashes --restarts --partitions --drops --property"
    " --search --continue --time-limit --out --json --verbose",
)
@model_options
@invariant_option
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
    type=SecondsType(),
    hidden=True,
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
    help="Experimental. Continue a large search on Ray: local, auto or HOST:PORT."
    " Needs the cluster extra.",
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
def check_command(**options: Any) -> int:
    """Check MODEL: every interleaving within the scope.

    \b
    Examples:
      splitbrain check paxos
      splitbrain check my_model.py --deep
      splitbrain check bully --set votes=off --out two-leaders.html
      splitbrain check raft --invariant 'sum(n.leads for n in nodes) <= 1'
      splitbrain check raft/vote-without-log --out bug.svg
      splitbrain check elasticsearch --config elasticsearch.yml

    MODEL is an installed model (see `splitbrain models`), path/to/file.py:Class, or a bug (see
    `splitbrain bugs`), whose parameters, faults and property the options override. With --config it
    prints the cluster's failure table, unless a fault or property option selects a single search.
    For a lock (a subclass of Contenders) it prints a table of faults in the same way; checking
    locks is experimental.
    """
    arguments = parse_arguments(**options)
    if arguments.wants_table and arguments.has_config:
        compilation = _start_drafts(arguments)
        if _has_failure_table(arguments.model_options):
            return _fill_failure_table(arguments, compilation)

    if arguments.deep and not arguments.has_config:
        return _check_deeply(arguments)

    selected, search = _choose(arguments)
    if _wants_fault_table(arguments, selected.plan):
        return _fill_fault_table(arguments, selected)

    outcome = _run(arguments, selected, search)
    print_outcome(outcome, arguments)
    return outcome.exit_code


# -- choosing ------------------------------------------------------------------------------


def _choose(arguments: CheckArguments) -> tuple[Selection, Search]:
    """Load the model. Returns what to check, and the function that checks it."""
    if arguments.require or (arguments.deep and arguments.has_config):
        raise UsageError(
            "--require, and --deep with --config, apply to the failure table: give an installed"
            " model, --config, and no option that selects faults, properties or a kind of search"
        )
    options = arguments.model_options
    # Keep the model's own output out of the result.
    with redirect_stdout(sys.stderr):
        if arguments.start:
            selected, search = _continued(arguments.start, options, arguments.request)
        else:
            request = attrs.evolve(arguments.request, adds_outages=arguments.deep)
            find_model = find_stored if arguments.storage.resume else find
            selected = choose(**options, request=request, find_model=find_model)
            search = check
        if arguments.compare:
            controls = named_control(selected.plan, arguments.compare, selected.controls)
            selected = selected._replace(controls=controls)
    _refuse_without_properties(selected.plan)
    _refuse_export(selected.plan, arguments.out)
    _refuse_input_beside(selected.plan, arguments)
    with redirect_stdout(sys.stderr):
        warn_of_met_goals(selected.plan)
    return selected._replace(named=arguments.named), search


def _continued(
    file: str, options: dict[str, Any], request: SearchRequest
) -> tuple[Selection, Search]:
    """The selection of a stored run, and the search from its end."""
    from splitbrain.cli.options.stored_run import stored_run
    from splitbrain.runs.continuation import check_from
    from splitbrain.spec.real_code.recovery import RECOVERS

    selected, simulation = stored_run(file, **options)
    plan = selected.plan
    is_chosen = options["properties"] or options["invariants"]
    if request.search == "hunt" and plan.subject.recovery and not is_chosen:
        # The stored run sets the scope, so the hunt has not added its default property.
        plan = attrs.evolve(plan, properties=(*plan.properties, RECOVERS))
        selected = selected._replace(plan=plan)
    return selected, partial(check_from, simulation.run)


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


def _refuse_export(plan: Plan, files: tuple[str, ...]) -> None:
    """Raise TraceError before the search if a model is to be exported like real code."""
    if plan.subject.can_export:
        return
    for name in files:
        from splitbrain.traces.formats import jsonl

        if name.lower().endswith(jsonl.SUFFIX):
            raise jsonl.without_inputs(name)


def _refuse_input_beside(plan: Plan, arguments: CheckArguments) -> None:
    """Raise TraceError before the search if the file for a further property is an input."""
    for file in arguments.out:
        for prop in plan.properties:
            writable_place(str(beside(file, prop.name)), arguments.inputs)


# -- a single search -----------------------------------------------------------------------


def _run(arguments: CheckArguments, selected: Selection, search: Search) -> CheckOutcome:
    """Search, and write the counterexamples."""
    plan = _final_plan(arguments, selected)
    scope_options = None if arguments.has_stored_scope else arguments.model_options
    long_check = LongCheck(plan, scope_options)
    hunting = arguments.hunting
    plan = plan.searched(seeks_evidence=hunting.ci)
    sweep = None
    host_names = selected.display_names
    max_bytes = None if plan.request.sharding else plan.request.limits.memory
    with (
        redirect_stdout(sys.stderr),
        Ticker(hint=long_check.hint, diagnose=long_check.diagnose, max_bytes=max_bytes) as ticker,
    ):
        if selected.cases:
            sweep = sweep_cases(selected, plan, ticker.tick, arguments.begun)
            report = sweep.shown.report
            host_names = hosts(selected, sweep.shown)
            selected = selected._replace(plan=sweep.shown.case.plan)
        else:
            report = hunting.search(search)(plan, ticker.tick, arguments.begun)
            report = hunting.with_unrepeated_saved(report, arguments.out)
        if arguments.quiescent_faults:
            report = _without_races(report)
        if arguments.out:
            report.exploration.counts.phase = "writing"
            ticker.tick(report.exploration.counts)
        pictures = write_pictures(
            report,
            arguments.out,
            arguments.with_traces,
            host_names,
            selected.controls,
            arguments.inputs,
        )
    decision = gate(report) if hunting.ci else None
    return CheckOutcome(plan, selected, report, sweep, decision, pictures, long_check)


def _final_plan(arguments: CheckArguments, selected: Selection) -> Plan:
    """The selected plan, with the options of its search."""
    plan = selected.plan
    storage = arguments.storage
    if arguments.has_stored_scope:
        plan = attrs.evolve(plan, request=arguments.request)
    if storage.options:
        single_plan(selected)
    plan = with_default_reductions(plan, arguments.named)
    return with_storage(plan, *storage)


def _without_races(report: Report) -> Report:
    from splitbrain.runs.quiescent import with_quiescent_faults

    report, racy = with_quiescent_faults(report)
    for name in racy:
        click.echo(
            f"{name}: no counterexample with quiescent faults was found within the resource limits;"
            " the trace shown depends on timing",
            err=True,
        )
    return report


# -- the tables of a model, a cluster and a lock --------------------------------------------


def _check_deeply(arguments: CheckArguments) -> int:
    # This imports Rich.
    from splitbrain.cli.commands.deep_check import check_deeply, refuse_single_search

    refuse_single_search()
    selected, _ = _choose(arguments)
    return check_deeply(arguments, selected)


def _start_drafts(arguments: CheckArguments) -> Compilation | None:
    """In a new installation, compile on another core while the readers are imported."""
    from splitbrain.checks.execution.compiling import may_draft, start_for_table

    if arguments.deep or not may_draft(arguments.request):
        return None
    compilation = start_for_table(draft=True)
    return compilation and click.get_current_context().with_resource(compilation)


def _has_failure_table(options: dict[str, Any]) -> bool:
    # Only a check of files needs the systems layer.
    from splitbrain.failures.systems import has_table

    with redirect_stdout(sys.stderr):
        return has_table(find(options["model"]))


def _fill_failure_table(arguments: CheckArguments, compilation: Compilation | None) -> int:
    if arguments.compare:
        raise UsageError(
            "--compare applies to a single search: add --property, or omit it to compare with"
            " the verified fix"
        )
    if arguments.quiescent_faults:
        raise UsageError(
            "--quiescent-faults applies to a single search: add --property, or use audit --out"
        )
    # Only a check of files needs the systems layer.
    from splitbrain.cli.commands.deployment import Output, check_deployment
    from splitbrain.failures.evaluation import Policy

    policy = Policy(arguments.deep, arguments.require)
    output = Output(arguments.out, arguments.prints_json, arguments.with_traces, arguments.verbose)
    return check_deployment(arguments.model_options, arguments.request, policy, output, compilation)


def _wants_fault_table(arguments: CheckArguments, plan: Plan) -> bool:
    if not arguments.wants_table or arguments.quiescent_faults:
        return False
    return plan.subject.has_fault_table()


def _fill_fault_table(arguments: CheckArguments, selected: Selection) -> int:
    # This imports Rich and an optional extra.
    from splitbrain.cli.commands.fault_table import check_each_fault

    return check_each_fault(selected, arguments.out, arguments.as_json, arguments.with_traces)

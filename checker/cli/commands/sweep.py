"""`splitbrain sweep`: check a model for every combination of some settings."""

import math
import re
import sys
from collections.abc import Callable, Mapping, Sequence
from contextlib import redirect_stdout
from functools import partial
from itertools import product
from pathlib import Path
from time import monotonic
from typing import Any

import click
from attrs import evolve

from splitbrain.catalogue.grid import Grid, GridPoint
from splitbrain.checks.check import check
from splitbrain.checks.plan import Plan
from splitbrain.checks.planner import further_reductions, named_reductions
from splitbrain.checks.report import EXIT, Report
from splitbrain.checks.wording.assumptions import caveats
from splitbrain.checks.wording.scope_words import scope_line, searched_plan
from splitbrain.checks.wording.summary import unlisted_text
from splitbrain.cli.click_extensions import Command
from splitbrain.cli.failure import attempt
from splitbrain.cli.options.model_options import (
    BUDGETS,
    GROUPS,
    Times,
    choose,
    model_options,
    named_inputs,
    single_plan,
    writable_place,
)
from splitbrain.cli.options.search_options import search_options, take_request
from splitbrain.cli.options.selection import split_assignments
from splitbrain.cli.output import json_option, json_text
from splitbrain.cli.reports.status import StatusLine
from splitbrain.cli.reports.table_report import TablePrinter
from splitbrain.errors import (
    INTERRUPTED,
    AssumptionError,
    ConfigurationError,
    ModelError,
    UsageError,
)
from splitbrain.failures.jobs import Job
from splitbrain.loading.registry import Model, find
from splitbrain.search.api import Progress
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import SearchRequest
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.traces.formats.files import write_whole
from splitbrain.traces.wording.assumptions import prose
from splitbrain.traces.wording.scope import counted

MAX_POINTS = 10_000
#: The default time limit of each point, in seconds.
SECONDS = 60.0
#: The number of states from which the reductions pay.
STATES_BEFORE_REDUCTIONS = 1_000_000
_WRITERS: dict[str, Callable[[int, Grid], str]] = {
    ".csv": lambda code, grid: grid.csv(),
    ".json": lambda code, grid: json_text(code, {"command": "sweep", **grid.data()}),
    ".svg": lambda code, grid: grid.svg(),
}


@click.command(
    cls=Command,
    groups={"Grid": ("over",), **GROUPS},
    common="--over --nodes --set --crashes --restarts --partitions --property --time-limit --out",
)
@click.option(
    "--over",
    multiple=True,
    required=True,
    metavar="NAME=VALUES",
    help="A parameter or fault budget with its values, as in nodes=3..5 or acks=1,all (repeatable).",
)
@model_options
@search_options
@click.option(
    "--out",
    type=click.Path(),
    multiple=True,
    metavar="FILE",
    help="Write the grid: .csv, .json, .svg (repeatable).",
)
@json_option
def sweep(over: tuple[str, ...], out: tuple[str, ...], as_json: bool, **options: Any) -> int:
    """Check MODEL over a grid of settings and sizes.

    Resource limits apply to each point; the default time limit is 60 seconds. The exit code is 0 if
    every point is decided, whatever its verdict, and 20 otherwise.
    """
    for file in out:
        if Path(file).suffix.lower() not in _WRITERS:
            raise UsageError(f"{file}: the extension must be one of {', '.join(_WRITERS)}")
        writable_place(file, named_inputs(options["model"], *options["config"]))
    request, named = take_request(options)
    if request.limits.seconds is None:
        request = evolve(request, limits=evolve(request.limits, seconds=SECONDS))
    with redirect_stdout(sys.stderr):
        grid, code = _run(
            _axes(over, options), options, request, may_reduce="--no-reduce" not in named
        )
    if as_json:
        click.echo(_WRITERS[".json"](code, grid), nl=False)
    else:
        _print(grid)
    texts = {Path(file): _WRITERS[Path(file).suffix.lower()](code, grid) for file in out}
    write = partial(write_whole, is_named=True)
    failures = [attempt(partial(write, path, text.encode())) for path, text in texts.items()]
    return code or max(failures, default=0)


def _option(name: str) -> str | None:
    """Return the option of the environment that an axis names, if it names one."""
    option = name.replace("-", "_")
    return option if option in (*BUDGETS, *GROUPS["Environment"]) else None


def _axes(over: Sequence[str], options: Mapping[str, Any]) -> dict[str, list[str]]:
    model = find(options["model"])
    axes = {}
    for name, text in split_assignments(over, "--over"):
        option = _option(name)
        if name in axes or (option and options[option] is not None):
            raise UsageError(f"{name} is given twice")
        axes[name] = list(dict.fromkeys(v for part in text.split(",") for v in _values(name, part)))
        if not option:
            for value in axes[name]:
                model.values({name: value})
    if math.prod(map(len, axes.values())) > MAX_POINTS:
        raise UsageError(f"the grid has more than {MAX_POINTS:,} points")
    return axes


def _values(name: str, text: str) -> list[str]:
    span = re.fullmatch(r"([0-9]{1,18})(?:\.\.|-)([0-9]{1,18})", text.strip())
    numbers = range(int(span[1]), int(span[2]) + 1)[: MAX_POINTS + 1] if span else ()
    if not (numbers if span else text.strip()):
        raise UsageError(f"--over {name}: {text!r} has no value; write 1,3,5 or 1..5")
    return [str(number) for number in numbers] or [text.strip()]


def _plan(
    model: Model, values: Mapping[str, str], options: Mapping[str, Any]
) -> Plan | UsageError | AssumptionError:
    """Return the plan of one point, or the error with which the model rejects it."""
    chosen = dict(options)
    for name, value in values.items():
        if option := _option(name):
            chosen[option] = Times().convert(value, None, None)
        else:
            chosen["settings"] = (*chosen["settings"], f"{name}={value}")
    try:
        plan = single_plan(selected := choose(**chosen))
    except (UsageError, AssumptionError) as error:
        return error
    if selected.configuration and (doubt := selected.configuration.doubt):
        raise ConfigurationError(f"a point {doubt}: use check, or name the settings file itself")
    return plan if plan.properties else UsageError("no default property applies: use --property")


def _run(
    axes: Mapping[str, Sequence[str]],
    options: Mapping[str, Any],
    request: SearchRequest,
    may_reduce: bool,
) -> tuple[Grid, int]:
    combinations = [dict(zip(axes, values, strict=True)) for values in product(*axes.values())]
    model = find(options["model"])
    plans = [_plan(model, values, options) for values in combinations]
    errors = [plan for plan in plans if not isinstance(plan, Plan)]
    if len(errors) == len(plans):
        raise errors[0]
    if unlisted := unlisted_text(next(plan for plan in plans if isinstance(plan, Plan))):
        click.echo(f"warning: {unlisted}", err=True)
    points: list[GridPoint] = []
    try:
        with StatusLine() as status:
            for values, plan in zip(combinations, plans, strict=True):
                status.show(f"{len(points)} of {counted(len(plans), 'points')} checked")
                if isinstance(plan, Plan):
                    points.append(_point(values, evolve(plan, request=request), status, may_reduce))
                else:
                    points.append(GridPoint(values, "invalid", reason=str(plan)))
    except KeyboardInterrupt:
        rest = (
            GridPoint(v, "undetermined", reason="interrupted") for v in combinations[len(points) :]
        )
        return Grid(options["model"], axes, [*points, *rest]), INTERRUPTED
    undecided = any(point.verdict == "undetermined" for point in points)
    return Grid(options["model"], axes, points), EXIT[Verdict.UNDETERMINED] if undecided else 0


def _checked(plan: Plan, progress: Progress, may_reduce: bool) -> tuple[Plan, Report]:
    """Check a point. One that proves large begins again with --reduce, unless --max-states is given.

    The rule of `checks/pace.py` would change the state counts in a grid: it reduces
    a symmetric model much earlier, and never a search that is about to end.
    """
    request = plan.request
    reduced = plan.searched(reduce=named_reductions(True))
    if not may_reduce or request.limits.states or not further_reductions(plan):
        return plan, check(plan, progress)
    begun = monotonic()
    limits = evolve(request.limits, states=STATES_BEFORE_REDUCTIONS)
    report = check(plan.searched(limits=limits), progress, begun)
    if (
        report.exploration.stopped != StopReason("states", STATES_BEFORE_REDUCTIONS)
        or report.verdict is Verdict.VIOLATED
    ):
        return plan, report
    return reduced, check(reduced, progress, begun)


def _point(
    values: Mapping[str, str], plan: Plan, status: StatusLine, may_reduce: bool
) -> GridPoint:
    plan, report = _checked(plan, lambda counts: status.refresh(), may_reduce)
    exploration = report.exploration
    if exploration.interrupted:
        raise KeyboardInterrupt
    if exploration.failure:
        raise ModelError(exploration.failure.message)
    command = Job.of(plan.model, plan, plan.request.symmetry, bool(plan.request.reduce)).command
    scope = f"{scope_line(*searched_plan(report))}. {prose(caveats(report))}".rstrip()
    point = GridPoint(
        values,
        str(report.verdict),
        distinct=exploration.counts.distinct,
        command=command,
        scope=scope,
    )
    if report.verdict is Verdict.HOLDS:
        return point
    result = next(r for r in (*report.decisive, *report.results) if r.verdict is report.verdict)
    steps = len(result.run) - 1 if result.run else None
    return evolve(point, property=result.property.name, trace_length=steps, reason=result.reason)


def _print(grid: Grid) -> None:
    printer = TablePrinter()
    printer.grid(grid.matrix(), indent=0)
    causes: dict[str, list[GridPoint]] = {}
    for point in (point for point in grid.points if point.verdict != "holds"):
        cause = point.property if point.verdict in ("violated", "vacuous") else point.reason
        causes.setdefault(f"{point.label()}: {cause}", []).append(point)
    printer.console.print()
    printer.line(grid.scope(), indent=0)
    for cause, points in causes.items():
        first = " ".join(f"{name}={value}" for name, value in points[0].values.items())
        printer.line(f"{cause} ({counted(len(points), 'points')}, first at {first})", indent=0)

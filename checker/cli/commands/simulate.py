"""`splitbrain simulate`: print or draw one random run."""

import sys
from contextlib import redirect_stdout
from functools import partial
from random import Random
from typing import Any

import click
from rich.markup import escape

from splitbrain.checks.report import EXIT
from splitbrain.cli.click_extensions import Command
from splitbrain.cli.failure import attempt, failure_of
from splitbrain.cli.options.model_options import (
    GROUPS,
    choose,
    model_options,
    named_inputs,
    single_plan,
    writable_place,
)
from splitbrain.cli.output import json_option, print_json
from splitbrain.errors import CallError, UsageError
from splitbrain.runs.simulation import Simulation
from splitbrain.search.monitor import Verdict
from splitbrain.traces.render import render, writable
from splitbrain.traces.text.console import open_console
from splitbrain.traces.text.trace_text import whole_trace
from splitbrain.traces.wording.scope import counted


@click.command(
    cls=Command,
    groups=GROUPS | {"Run": ("steps",)},
    common="--nodes --set --crashes --restarts --partitions --seed --steps --out --json",
)
@model_options
@click.option("--seed", type=int, default=0, metavar="N", help="Selects the run.  [default: 0]")
@click.option(
    "--steps",
    type=click.IntRange(0),
    default=20,
    metavar="N",
    help="Maximum number of steps.  [default: 20]",
)
@click.option(
    "--out", type=click.Path(), multiple=True, metavar="FILE", help="Draw the trace (repeatable)."
)
@json_option
def simulate(seed: int, steps: int, out: tuple[str, ...], as_json: bool, **options: Any) -> int:
    """Print or draw one random run of MODEL.

    The run ends early at a violation, with exit code 12, or if no step can change the state. A run
    without a violation proves nothing about the others.
    """
    for name in out:
        writable(name)
        writable_place(name, named_inputs(options["model"], *options["config"]))
    # Keep the model's own output out of the result.
    with redirect_stdout(sys.stderr):
        simulation = Simulation.from_plan(single_plan(choose(**options)))
        random = Random(seed)
        simulation = random.choice(simulation.initial_states())
        ended, error = _walk(simulation, random, steps)
        trace = simulation.trace()
    written = [name for name in out if attempt(partial(render, trace, name)) == 0]
    code = 0 if len(written) == len(out) else UsageError.exit_code
    if error or simulation.violations:
        code = error.exit_code if error else EXIT[Verdict.VIOLATED]
    if as_json:
        facts = {
            "command": "simulate",
            "model": trace.model,
            "seed": seed,
            "steps": [step.label for step in simulation.steps],
            "violations": simulation.violations,
            "written": written,
        }
        print_json(code, facts | ({"error": failure_of(error).data()} if error else {}))
    else:
        console = open_console()
        console.print(whole_trace(trace))
        console.print()
        for name in written:
            console.print(f"written: {escape(name)}", soft_wrap=True)
        console.print(f"seed {seed}, {counted(trace.length, 'steps')}: {ended}", soft_wrap=True)
    if error:
        failure_of(error).tell()
    return code


def _walk(simulation: Simulation, random: Random, steps: int) -> tuple[str, CallError | None]:
    """Take random steps. Returns why the run ends, and the error if the model fails."""
    proviso = "this run violates no property, but others may"
    violations = simulation.violations
    while not violations:
        if simulation.length == steps:
            return proviso, None
        before = simulation.length
        try:
            if simulation.random_step(random) is None:
                return f"no step within the scope changes the state; {proviso}", None
            violations = simulation.violations
        except CallError as error:
            simulation.back(simulation.length - before)
            return "the model fails in a next step", error
    return f"violates {', '.join(violations)}", None

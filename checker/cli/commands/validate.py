"""`splitbrain validate`: is a recorded log a run of the model?"""

import sys
from contextlib import redirect_stdout
from functools import partial
from typing import Any

import attrs
import click

from splitbrain.checks.wording.link_caveats import untried_losses
from splitbrain.checks.wording.scope_words import scope_line
from splitbrain.cli.click_extensions import Command
from splitbrain.cli.failure import attempt
from splitbrain.cli.options.model_options import (
    GROUPS,
    choose,
    model_options,
    named_inputs,
    writable_place,
)
from splitbrain.cli.options.search_options import SHARE, SecondsType, SizeType
from splitbrain.cli.output import json_option, print_json
from splitbrain.errors import INTERRUPTED, UsageError
from splitbrain.host.memory import obtainable, resident
from splitbrain.runs.logs.validation import Validation, validate
from splitbrain.runs.simulation import Simulation
from splitbrain.search.api import Limits
from splitbrain.traces.characters import printable
from splitbrain.traces.render import render, writable
from splitbrain.traces.wording.scope import counted

EXIT = {"accepted": 0, "rejected": 12, "undetermined": 20}
#: The maximum number of steps that are printed before a blocked line.
LAST_STEPS = 10
#: The maximum number of steps that are listed as possible at a blocked line.
MOST_LISTED = 20
#: The options of `check` that have no meaning here, with their values.
_UNUSED: dict[str, Any] = {"config": (), "properties": (), "all_properties": False}


@click.command(
    "validate",
    cls=Command,
    groups=GROUPS,
    common="--nodes --set --crashes --restarts --partitions --gaps --time-limit --out --json",
)
@model_options
@click.argument("logs", metavar="LOG...", nargs=-1, required=True, type=click.Path())
@click.option("--gaps", is_flag=True, help="Allow unobserved steps to change what the log records.")
@click.option(
    "--max-states",
    "states",
    type=click.IntRange(1),
    metavar="N",
    help="Stop after N distinct states.",
)
@click.option("--time-limit", "seconds", type=SecondsType(), help="Stop after this time.")
@click.option(
    "--max-memory",
    "memory",
    type=SizeType(),
    help="Stop at this memory use, such as 4G.  [default: 80 % of available memory]",
)
@click.option(
    "--out", type=click.Path(), multiple=True, metavar="FILE", help="Draw the trace (repeatable)."
)
@json_option
def validate_command(
    logs: tuple[str, ...],
    gaps: bool,
    states: int | None,
    seconds: float | None,
    memory: int | None,
    out: tuple[str, ...],
    as_json: bool,
    **options: Any,
) -> int:
    """Decide whether recorded events are a run of MODEL.

    LOG has one JSON object on each line: one file in the order of the events, or one for each node.
    The exit code is 0 if a run matches, 12 if none does, or 20 at a resource limit.
    """
    for name in out:
        writable(name)
        writable_place(name, named_inputs(options["model"], *logs))
    limits = Limits(states, None, seconds, memory or resident() + int(obtainable() * SHARE))
    # Keep the model's own output out of the result.
    with redirect_stdout(sys.stderr):
        plan = attrs.evolve(choose(**options, **_UNUSED).plan, properties=())
        start = Simulation.from_plan(plan)
        found = validate(start, logs, limits, gaps)
        written = _write(start, found, out)
    verdict = "undetermined" if found.limit else "rejected" if found.blocked else "accepted"
    code = INTERRUPTED if found.interrupted else EXIT[verdict]
    if len(written) < len(out):
        code = code or UsageError.exit_code
    cut_short = start.system.model_cache.limits_reached() if verdict == "rejected" else ()
    if as_json:
        facts = {"command": "validate", "model": plan.model.name, "verdict": verdict}
        print_json(
            code, facts | _data(found) | {"limits_reached": [*cut_short], "written": written}
        )
        return code
    lines = [f"{plan.model.name}  {scope_line(plan)}", "", *_text(found, verdict)]
    if found.blocked:
        lines += [each.sentence for each in untried_losses(plan)]
    for line in (*lines, *(f"written: {name}" for name in written)):
        click.echo(printable(line))
    return code


validate_command.params = [p for p in validate_command.params if p.name not in _UNUSED]


def _write(start: Simulation, found: Validation, out: tuple[str, ...]) -> list[str]:
    if not out:
        return []
    # The search forgets old messages, which a trace has.
    simulation = start.initial_states()[found.start]
    for step, _ in found.run:
        simulation.step(step.label)
    return [name for name in out if attempt(partial(render, simulation.trace(), name)) == 0]


def _data(found: Validation) -> dict[str, Any]:
    return {
        "lines": found.lines,
        "matched": found.matched,
        "distinct": found.states,
        "stopped": found.limit,
        "run": [
            {"step": step.label, "lines": [line.place for line in lines]}
            for step, lines in found.run
        ],
        "blocked": [
            {"file": b.line.file, "line": b.line.number, "values": b.values, "possible": b.steps}
            for b in found.blocked
        ],
    }


def _text(found: Validation, verdict: str) -> list[str]:
    steps = [
        f"{number:>4}. {step.label}  [{', '.join(line.place for line in lines) or 'unobserved'}]"
        for number, (step, lines) in enumerate(found.run, 1)
    ]
    totals = f"{found.matched:,} of {counted(found.lines, 'lines')} matched by"
    totals += f" {counted(len(steps), 'steps')}; {counted(found.states, 'states')} searched"
    if not found.blocked:
        return [*steps, "", f"{verdict}: {found.limit or 'the log is a run of the model'}", totals]
    text = ["the end of a longest run:", *steps[-LAST_STEPS:], ""] if steps else []
    for at, blocked in enumerate(found.blocked):
        line = blocked.line
        if at:
            text.append(f"also not matched, perhaps as a consequence: {line.place}")
        elif found.limit:
            text.append(f"undetermined at {line.place}: {found.limit}")
        else:
            text.append(f"rejected: no run matches {line.place}")
        text.append(f"  {line.text}")
        text += (f"  {line.node} has {values}" for values in blocked.values[:MOST_LISTED])
        text.append("  possible steps:" if blocked.steps else "  no step is possible")
        text += (f"    {step}" for step in blocked.steps[:MOST_LISTED])
        if len(blocked.steps) > MOST_LISTED:
            text.append(f"    and {len(blocked.steps) - MOST_LISTED} more")
    return [*text, "", totals]

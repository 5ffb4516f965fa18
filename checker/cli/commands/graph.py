"""`splitbrain graph`: the state graph of a model, as a picture or for other tools."""

from pathlib import Path
from typing import Any

import attrs
import click

from splitbrain.checks.execution.engines import search
from splitbrain.checks.execution.tally import Meter
from splitbrain.checks.execution.task import Task
from splitbrain.checks.plan import Plan
from splitbrain.cli.click_extensions import Command
from splitbrain.cli.options.model_options import (
    GROUPS,
    choose,
    model_options,
    named_inputs,
    single_plan,
    writable_place,
)
from splitbrain.cli.output import json_option, print_json
from splitbrain.errors import UsageError
from splitbrain.search.api import Limits
from splitbrain.search.reductions.symmetry import Symmetry
from splitbrain.search.request import Engine
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Watchdog
from splitbrain.traces.formats.files import write_whole
from splitbrain.traces.wording.scope import counted

PICTURES = (".svg", ".png", ".pdf", ".dot", ".gv")
DATA = (".graphml", ".json")
#: A picture with more states is unreadable.
LARGEST_PICTURE = 200
#: Other tools can load this many states in a few seconds.
LARGEST = 10_000


@click.command(
    cls=Command,
    groups=GROUPS,
    common="--out --nodes --set --crashes --partitions --depth --merge-by --max-states",
)
@model_options
@click.option(
    "--out",
    type=click.Path(),
    required=True,
    metavar="FILE",
    help="A diagram (.svg, .png, .pdf, .dot), or data for other tools (.graphml, .json).",
)
@click.option(
    "--max-states",
    type=click.IntRange(1),
    metavar="N",
    help=f"Reject a larger graph.  [default: {LARGEST_PICTURE} for a diagram, {LARGEST:,} for data]",
)
@click.option(
    "--merge-by",
    metavar="FIELDS",
    help="Merge the states that agree on these fields, such as leads,down or n1.term.",
)
@click.option("--depth", type=click.IntRange(0), metavar="N", help="Maximum number of steps.")
@click.option("--symmetry/--no-symmetry", default=False, help="Enable symmetry reduction.")
@json_option
def graph(
    out: str,
    max_states: int | None,
    merge_by: str | None,
    depth: int | None,
    symmetry: bool,
    as_json: bool,
    **options: Any,
) -> int:
    """Draw the state graph of MODEL, or write it for other tools.

    It marks leaders, quiescent states, and a shortest path to a violation.
    """
    ending = Path(out).suffix.lower()
    if ending not in (*PICTURES, *DATA):
        known = ", ".join((*PICTURES, *DATA))
        raise UsageError(f"{out}: unknown extension; use one of {known}")
    if merge_by is not None and symmetry:
        raise UsageError(
            "--merge-by compares the fields of each node, and --symmetry renames the nodes: omit one"
        )
    writable_place(out, named_inputs(options["model"], *options["config"]))
    plan = single_plan(choose(**options)).searched(symmetry=symmetry, limits=Limits(depth=depth))
    largest = max_states or (LARGEST_PICTURE if ending in PICTURES else LARGEST)
    _refuse_larger(
        plan, largest if merge_by is None else max_states or LARGEST, merges=merge_by is not None
    )
    # Imported after the size check, because networkx is slow to load.
    from splitbrain.runs.graphs.graph_files import MOST_DETAILED, WRITERS
    from splitbrain.runs.graphs.merged_graph import merged_graph
    from splitbrain.runs.graphs.state_graph import state_graph

    made = state_graph(plan)
    counts = {"states": len(made), "transitions": made.number_of_edges()}
    size = f"{counted(len(made), 'states')}, {counted(made.number_of_edges(), 'transitions')}"
    if merge_by is not None:
        made = merged_graph(made, [field.strip() for field in merge_by.split(",")])
        if len(made) > largest:
            raise UsageError(
                f"{len(made):,} merged states are more than {largest:,}: give --merge-by fewer"
                " fields, or raise --max-states"
            )
        counts["merged_states"] = len(made)
        size += f", merged into {counted(len(made), 'states')}"
    write_whole(out, WRITERS[ending](made, ending), is_named=True)
    if as_json:
        print_json(0, {"command": "graph", **counts, "file": out})
        return 0
    click.echo(f"{size}: {out}")
    if ending in PICTURES and len(made) > MOST_DETAILED and not (merge_by or symmetry):
        click.echo("for a smaller diagram, add --merge-by FIELDS, such as --merge-by leads,down")
    return 0


def _refuse_larger(plan: Plan, largest: int, *, merges: bool) -> None:
    """Raise UsageError above `largest` states. Counting is much faster than building the graph."""
    system = plan.system()
    request = plan.request
    symmetry = Symmetry(system) if request.symmetry else None
    few = attrs.evolve(request.limits, states=largest + 1)
    # The reference engine starts at once, and is faster if a state has thousands of cuts.
    first: tuple[Engine, Limits] = ("reference", attrs.evolve(few, seconds=0.3))
    for engine, most in (first, ("auto", few)):
        counting = attrs.evolve(request, engine=engine, limits=most)
        watchdog = Watchdog(most.seconds, most.memory)
        found = search(Task(system, (), counting, watchdog, Meter(), symmetry=symmetry)).exploration
        if found.stopped is None or found.stopped.kind != "time":
            break
    if found.interrupted:
        raise KeyboardInterrupt
    if found.counts.distinct <= largest:
        return
    remedies = ["make the scope smaller"]
    # Breadth-first search has completed all shallower levels.
    fits = found.counts.depth - 1
    if fits > 0:
        remedies.append(f"limit the depth (--depth {fits} fits)")
    # These two options exclude each other.
    if not (merges or request.symmetry):
        if largest == LARGEST_PICTURE:
            remedies.append("merge states (--merge-by leads)")
        if _has_symmetry(system):
            remedies.append("enable symmetry reduction (--symmetry)")
    raise UsageError(
        f"the graph has more than {counted(largest, 'states')}: {', '.join(remedies)}, or"
        " raise --max-states"
    )


def _has_symmetry(system: System) -> bool:
    """Whether --symmetry would be accepted, and has nodes to permute."""
    try:
        Symmetry(system)
    except Exception:
        # A plain graph does not need a valid `symmetric()`.
        return False
    return any(len(group) > 1 for group in system.protocol.symmetric())

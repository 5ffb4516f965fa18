"""Shared options that select a model, its parameters and its fault model."""

import os
from collections.abc import Callable, Iterable, Mapping, Sequence
from itertools import islice
from pathlib import Path
from typing import Any

import attrs
import click

from splitbrain.checks.plan import (
    Plan,
)
from splitbrain.checks.planner import requested_plan
from splitbrain.cli.options.completion import complete_model
from splitbrain.cli.options.named_bug import (
    find_bug,
    is_bug_name,
    refuse_other_parameters,
    rules_of,
)
from splitbrain.cli.options.search_options import SEARCH_GROUPS
from splitbrain.cli.options.selection import Selection, split_assignments
from splitbrain.configuration.scenarios import QUESTIONS
from splitbrain.errors import ConfigurationError, UsageError
from splitbrain.loading.expressions import check_names, invariants_of
from splitbrain.loading.registry import Model, find
from splitbrain.search.request import SearchRequest
from splitbrain.semantics.environment import CUTS
from splitbrain.traces.faults import FAULTS

BUDGETS = {fault.budget: fault.about for fault in FAULTS}

#: How --help groups the options of a command that takes a model; a command has some of them.
GROUPS = {
    "Model": ("nodes", "config", "settings", "start"),
    "Tables of faults": ("deep", "require"),
    "Fault budgets": tuple(BUDGETS),
    "Environment": (
        "timing",
        "detector",
        "network",
        "links",
        "crash_mode",
        "storage",
        "cuts",
        "heal",
        "gate",
    ),
    "Properties": ("properties", "invariants", "all_properties"),
    **SEARCH_GROUPS,
    "Hunts in CI": ("ci", "findings", "accept"),
    "Long searches": ("checkpoint", "checkpoint_every", "resume", "spill", "cluster"),
    "Output": ("out", "compare", "quiescent_faults", "as_json", "with_traces", "verbose"),
}


class Times(click.ParamType):  # type: ignore[type-arg]
    """A fault budget: a total, or one for each named role or link."""

    name = "N"

    def convert(self, value: Any, param: Any, ctx: Any) -> int | str:
        """The number, or the text from which a `Budget` makes shares."""
        return int(value) if str(value).isdecimal() else str(value)


def model_options[F: Callable[..., Any]](function: F) -> F:
    """Add the options that select a model and its fault model."""
    options = [
        click.argument("model", shell_complete=complete_model),
        click.option(
            "--config",
            type=click.Path(),
            multiple=True,
            metavar="FILE",
            help="A configuration file or folder of the cluster, or - for standard input (repeatable).",
        ),
        click.option("--nodes", type=click.IntRange(1), metavar="N", help="Number of nodes."),
        click.option(
            "--set",
            "settings",
            multiple=True,
            metavar="NAME=VALUE",
            help="Set a parameter (repeatable).",
        ),
        click.option("--timing", metavar="KIND", help="Timing model: asynchronous or synchronous."),
        click.option(
            "--detector",
            metavar="KIND",
            help="Failure detector: none, perfect or eventually-perfect.",
        ),
        click.option(
            "--network",
            metavar="KIND",
            help="Network: bag (reorders), fifo, or set (reorders and duplicates; safety properties"
            " also see losses, but progress properties do not).",
        ),
        click.option(
            "--links",
            metavar="KIND",
            help="Links: lossy (a crash or a partition may lose messages) or reliable.",
        ),
        click.option(
            "--crash-mode",
            metavar="KIND",
            help="Crashes: abrupt (may lose messages from and to the node) or clean.",
        ),
        click.option(
            "--storage",
            metavar="KIND",
            help="Storage: write-through, or write-back (a crash loses unflushed data).",
        ),
        click.option(
            "--cuts",
            metavar="SHAPES",
            help=f"Shapes of partitions: {', '.join(CUTS)}. Implies --partitions 1.",
        ),
        click.option(
            "--heal",
            metavar="WHEN",
            help="When a partition may heal: any, at-rest or never. Implies --partitions 1.",
        ),
        click.option(
            "--gate",
            metavar="KIND",
            help="When a rollout continues: once the node has started, or rejoined.",
        ),
        *(
            click.option(f"--{name.replace('_', '-')}", type=Times(), metavar="N", help=text)
            for name, text in BUDGETS.items()
        ),
        click.option(
            "--property",
            "properties",
            multiple=True,
            metavar="NAME",
            help="Check only this property (repeatable). Hunts and walks in real code also check"
            " no_panic.",
        ),
        click.option(
            "--all-properties", is_flag=True, help="Also check the non-default properties."
        ),
    ]
    for option in reversed(options):
        function = option(function)
    return function


invariant_option = click.option(
    "--invariant",
    "invariants",
    multiple=True,
    metavar="EXPRESSION",
    help="Check a Python expression over `nodes`, such as 'sum(n.leads for n in nodes) <= 1'"
    " (repeatable).",
)


def table_options[F: Callable[..., Any]](function: F) -> F:
    """Add the options of the failure table."""
    options = [
        click.option(
            "--deep",
            is_flag=True,
            help="Search for the faults, sizes and bounds that break the model. With --config,"
            " add the slower scenarios to the failure table.",
        ),
        click.option(
            "--require",
            type=click.Choice(QUESTIONS),
            multiple=True,
            help="With --config, make every violation in this column an error (repeatable).",
        ),
        click.option(
            "--verbose",
            "-v",
            is_flag=True,
            help="Show every step, engine figures, and a failure table's assumptions and commands.",
        ),
    ]
    for option in reversed(options):
        function = option(function)
    return function


def choose(
    model: str,
    config: Sequence[str],
    nodes: int | None,
    settings: Sequence[str],
    properties: Sequence[str],
    all_properties: bool,
    request: SearchRequest | None = None,
    invariants: Sequence[str] = (),
    find_model: Callable[[str], Model] = find,
    **changes: Any,
) -> Selection:
    """The plan that the options ask for. Raises UsageError, ConfigurationError."""
    if properties and all_properties:
        raise UsageError("--all-properties and --property cannot be combined: omit one")
    rules = given_rules(changes)
    refuse_other_parameters(model, config)
    bug = None
    name = model
    if is_bug_name(name):
        correct, bug = find_bug(name)
        model = correct.variant(bug.variant).name if bug.variant else correct.name
        rules = rules_of(bug, rules)
        if not (properties or all_properties or invariants):
            properties = [bug.property]
    found = find_model(model)
    given_invariants = invariants_of(invariants, found.protocol)
    if not all_properties:
        properties = (*properties, *(prop.name for prop in given_invariants))

    def plan(found: Model, values: Mapping[str, Any]) -> Plan:
        protocol = found.build(values)
        search = request or SearchRequest()
        found = attrs.evolve(found, invariants=given_invariants)
        made = requested_plan(found, protocol, search, rules, properties, all_properties, values)
        check_invariants(made)
        return made

    if config:
        # Only a check of files needs the systems layer.
        from splitbrain.cli.options.configured import select_search

        return select_search(found, config, nodes, settings, plan)
    given = given_parameters(found, settings, nodes)
    values = {parameter: value for parameter, (value, _) in given.items()}
    origins = {parameter: option for parameter, (_, option) in given.items()}
    if bug is None:
        return Selection(plan(found, values), None, origins, rules=rules, names=properties)
    # Most commands read no catalogue.
    from splitbrain.catalogue.fixes import fix_of

    preset = {found.parameter(parameter).name: value for parameter, value in bug.set.items()}
    origins = dict.fromkeys(preset, name) | origins
    selected = Selection(plan(found, preset | values), None, origins, rules=rules, names=properties)
    return selected._replace(controls=fix_of(correct, bug))


def check_invariants(plan: Plan) -> None:
    """Raise UsageError if an expression of --invariant does not fit the views of the model."""
    if not plan.model.invariants:
        return
    if not plan.subject.nodes_are_processes:
        raise UsageError(
            "check --invariant needs the views of nodes: give a lock a property instead"
        )
    system = plan.system()
    for state in islice(system.initial_states(), 1):
        for prop in plan.model.invariants:
            check_names(prop, plan.protocol, system.views(state))


def single_plan(selected: Selection) -> Plan:
    """The only plan. Raises ConfigurationError if the files allow several clusters."""
    if len(selected.cases) > 1 and selected.configuration:
        open = selected.configuration.open
        raise ConfigurationError(
            f"the files do not specify: {'; '.join(f'{c.knob} ({c.why})' for c in open)}. Specify"
            f" it with {' and '.join(f'{c.option}' for c in open)}"
        )
    return selected.plan


def given_rules(options: Mapping[str, Any]) -> dict[str, Any]:
    """The changes to the fault model that the command line gives."""
    rules = {name: value for name, value in options.items() if value is not None}
    if "cuts" in rules:
        rules["cuts"] = [part.strip() for part in rules["cuts"].split(",")]
    return rules


def given_parameters(
    model: Model, settings: Sequence[str], nodes: int | None
) -> dict[str, tuple[str, str]]:
    """The value of each parameter on the command line, and the option that gives it."""
    found = {} if nodes is None else {"nodes": (str(nodes), "--nodes")}
    for name, value in split_assignments(settings):
        parameter = model.parameter(name).name
        if parameter in found:
            before, option = found[parameter]
            raise UsageError(
                f"{parameter} is given twice: {before} by {option} and {value} by --set"
            )
        found[parameter] = (value, "--set")
    return found


def named_inputs(model: str | None, *others: str | None) -> list[str]:
    """The files that a command line names as its inputs. `model` may be path/to/file.py:Class."""
    names = (model, model and model.rpartition(":")[0], *others)
    return [name for name in names if name]


def writable_place(file: str, inputs: Iterable[Path | str] = ()) -> None:
    """Raise UsageError or TraceError unless a result can be written to a file that the user named."""
    # Most commands write no file.
    from splitbrain.traces.formats.files import require_expendable

    require_expendable(file, inputs, is_named=True)
    place = Path(file).parent
    if not place.is_dir():
        raise UsageError(f"{file}: there is no directory {place}")
    if not os.access(place, os.W_OK):
        raise UsageError(f"{file}: the directory {place} is not writable")

"""`splitbrain models` and `splitbrain show`: list and describe models."""

import shlex
from typing import Any

import attrs
import click
from rich.console import Console, ConsoleOptions, RenderResult
from rich.markdown import Markdown
from rich.markup import escape
from rich.padding import Padding
from rich.table import Column, Table
from rich.text import Text

from splitbrain.catalogue.catalogue import read
from splitbrain.checks.plan import Plan, environment_with, select_properties
from splitbrain.checks.wording.scope_words import scope_line
from splitbrain.cli.commands.bugs import bug_facts, show_bug
from splitbrain.cli.options.completion import complete_model
from splitbrain.cli.options.named_bug import is_bug_name
from splitbrain.cli.output import json_option, print_json
from splitbrain.cli.reports.json_report import plain_value
from splitbrain.loading.events import describe_events
from splitbrain.loading.registry import Model, find, installed
from splitbrain.loading.scope import has_fixed_processes
from splitbrain.spec.claims.default_properties import default_properties
from splitbrain.spec.parameters import Parameter, value_text
from splitbrain.spec.properties import Property, assumptions_of, bounds_of
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.subject import subject_of
from splitbrain.traces.text.console import open_console
from splitbrain.traces.wording.scope import counted

#: The heading for each role of a parameter.
ROLES = {
    "setting": "Settings of the real system",
    "option": "Options of the algorithm",
    "bound": "Bounds of the scope",
}
#: The least width of a column of descriptions.
_NARROWEST = 40
#: The most names in a row of the summary.
_SUMMARY_NAMES = 5


@attrs.define
class _Definitions:
    """Names with their descriptions: side by side if that cuts no word, or else one below the other."""

    rows: list[tuple[Text, Text]] = attrs.field(factory=list)

    def add_row(self, name: str, about: str) -> None:
        self.rows.append(
            (Text.from_markup(name, emoji=False), Text.from_markup(about, emoji=False))
        )

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        names = max((name.cell_len for name, _ in self.rows), default=0)
        words = (len(word) for _, about in self.rows for word in about.plain.split())
        if names + 2 + max([_NARROWEST, *words]) <= options.max_width:
            table = Table.grid(Column(no_wrap=True), Column(overflow="fold"), padding=(0, 2, 0, 0))
            for row in self.rows:
                table.add_row(*row)
            yield table
            return
        for name, about in self.rows:
            if name:
                yield name
            yield Padding.indent(about, 6)


@click.command()
@json_option
def models(as_json: bool) -> int:
    """List the installed models."""
    if as_json:
        found = [{"name": m.name, "about": _about(m)} for m in installed()]
        print_json(0, {"command": "models", "models": found})
        return 0
    console = open_console()
    table = _Definitions()
    for model in installed():
        table.add_row(f"[bold]{model.name}[/]", escape(_about(model)))
    console.print(table)
    return 0


def _about(model: Model) -> str:
    """The first paragraph of a model's description."""
    return " ".join(model.story.partition("\n\n")[0].split())


@click.command()
@click.argument("model", shell_complete=complete_model)
@json_option
def show(model: str, as_json: bool) -> int:
    """Describe MODEL: parameters, properties and bugs."""
    if is_bug_name(model):
        context = click.get_current_context()
        # `bugs show` inherits --model and --json from its group.
        context.obj = (None, False)
        return int(context.invoke(show_bug, name=model, as_json=as_json))
    found = find(model)
    if as_json:
        print_json(0, {"command": "show", **_described(found)})
        return 0
    # Report an invalid model before printing anything.
    protocol = found.build({})
    properties = tuple(prop.declared for prop in select_properties(protocol, (), "all"))
    console = open_console()
    console.print(f"[bold]{escape(found.name)}[/]\n")
    first_paragraph, _, description = found.story.partition("\n\n")
    console.print(Markdown(first_paragraph))
    _summary(console, found, protocol, properties)
    if description:
        console.print("\n[bold]Description[/]")
        console.print(Markdown(description))
    _parameters(console, found, protocol)
    environment = environment_with(protocol, {})
    console.print("\n[bold]Default scope[/]")
    console.print(f"  {escape(scope_line(Plan(found, protocol, environment, ())))}")
    _bounds(console, protocol)
    _events(console, found)
    _properties(console, protocol, properties)
    if found.catalogue is not None:
        _catalogue(console, found)
    return 0


def _described(model: Model) -> dict[str, Any]:
    """The description of a model, for --json."""
    protocol = model.build({})
    promised = default_properties(protocol)
    catalogue = read(model) if model.catalogue else None
    return {
        "model": model.name,
        "story": model.story,
        "knobs": [
            {
                "name": parameter.name,
                "setting": parameter.setting or None,
                "role": parameter.role,
                "type": parameter.type_name(),
                "choices": list(parameter.choices()),
                "default": plain_value(getattr(protocol, parameter.name)),
                "about": parameter.doc,
            }
            for parameter in model.parameters()
        ],
        "bounds": [{"name": b.name, "about": b.sentence} for b in bounds_of(protocol)],
        "assumptions": [{"name": a.name, "about": a.sentence} for a in assumptions_of(protocol)],
        "events": [attrs.asdict(event) for event in describe_events(model.protocol)],
        "scope": Plan(model, protocol, environment_with(protocol, {}), ()).scope(),
        "properties": [
            {
                "name": prop.name,
                "kind": prop.kind,
                "promised": prop in promised,
                "sentence": prop.sentence,
                "source": prop.source or None,
            }
            for prop in dict.fromkeys((*promised, *protocol.properties))
        ],
        "scopes": [
            {
                "name": catalogue.full_name(row),
                "ids": list(row.ids),
                "story": row.story,
                "verdict": row.verdict,
                "distinct": row.distinct,
                "transitions": row.transitions,
                "depth": row.depth,
            }
            for row in catalogue.scopes
        ]
        if catalogue
        else [],
        "bugs": [bug_facts(catalogue, bug) for bug in catalogue.bugs] if catalogue else [],
    }


def _summary(
    console: Console, model: Model, protocol: Protocol, properties: tuple[Property, ...]
) -> None:
    defaults = default_properties(protocol)
    table = _Definitions()
    table.add_row("  checks", _first_names([prop.name for prop in defaults]))
    if optional := [prop.name for prop in properties if prop not in defaults]:
        table.add_row("  can also check", _first_names(optional))
    parameters = _settable_parameters(model, protocol)
    table.add_row(
        "  parameters",
        _first_names([parameter.setting or parameter.name for parameter in parameters]),
    )
    if model.catalogue is not None:
        catalogue = read(model)
        bugs = counted(len(catalogue.bugs), "bugs")
        scopes = counted(len(catalogue.scopes), "scopes")
        table.add_row("  catalogue", f"{bugs}, {scopes}")
    console.print("\n[bold]Summary[/]")
    console.print(table)
    console.print(f"  try: splitbrain check {escape(shlex.quote(model.name))}", soft_wrap=True)


def _first_names(names: list[str]) -> str:
    text = escape(", ".join(names[:_SUMMARY_NAMES]))
    if len(names) > _SUMMARY_NAMES:
        text += f" and {len(names) - _SUMMARY_NAMES} more"
    return text or "none"


def _settable_parameters(model: Model, protocol: Protocol) -> list[Parameter]:
    if has_fixed_processes(protocol):
        return [parameter for parameter in model.parameters() if parameter.name != "nodes"]
    return list(model.parameters())


def _parameters(console: Console, model: Model, protocol: Protocol) -> None:
    options = subject_of(protocol).hunt_options(())
    for role, heading in ROLES.items():
        parameters = [
            parameter
            for parameter in _settable_parameters(model, protocol)
            if parameter.role == role
        ]
        if not parameters:
            continue
        console.print(f"\n[bold]{heading}[/]  (check --set NAME=VALUE; the default is in bold)")
        table = _Definitions()
        for parameter in parameters:
            default = value_text(getattr(protocol, parameter.name))
            values = f"{parameter.type_name()} = [bold]{escape(default)}[/]"
            if choices := parameter.choices():
                values = " | ".join(f"[bold]{c}[/]" if c == default else c for c in choices)
            if parameter.name in options:
                tried = (
                    value_text(value) or '""' for value in dict.fromkeys(options[parameter.name])
                )
                values += f"  (a hunt tries {escape(', '.join(tried))})"
            table.add_row(f"  [cyan]{parameter.setting or parameter.name}[/]", values)
            table.add_row("", f"[dim]{escape(parameter.doc)}[/]")
        console.print(table)


def _bounds(console: Console, protocol: Protocol) -> None:
    heading = "[bold]Bounds on states[/]  (states beyond a bound are not expanded)"
    _conditions(console, heading, bounds_of(protocol))
    heading = "[bold]Assumptions[/]  (a fault that would break one does not happen)"
    _conditions(console, heading, assumptions_of(protocol))


def _conditions(console: Console, heading: str, conditions: tuple[Property, ...]) -> None:
    if not conditions:
        return
    console.print(f"\n{heading}")
    table = _Definitions()
    for condition in conditions:
        table.add_row(f"  [cyan]{condition.name}[/]", escape(condition.sentence))
    console.print(table)


def _events(console: Console, model: Model) -> None:
    console.print("\n[bold]Events[/]  (of one node, whose state is s)")
    table = _Definitions()
    for event in describe_events(model.protocol):
        facts = {
            "of": ", ".join(event.roles),
            "with": ", ".join(event.shares),
            "if": event.guard,
            "limit": event.limit,
            "sends": ", ".join(event.sends),
        }
        lines = [f"[bold]{escape(event.cause)}[/]: {escape(event.about)}"]
        lines += [f"[dim]{what}[/] {escape(fact)}" for what, fact in facts.items() if fact]
        table.add_row(f"  [cyan]{event.name}[/]", "\n".join(lines))
    console.print(table)


def _properties(console: Console, protocol: Protocol, properties: tuple[Property, ...]) -> None:
    console.print("\n[bold]Properties[/]  (* checked by default)")
    promised = default_properties(protocol)
    table = _Definitions()
    for prop in dict.fromkeys((*promised, *properties)):
        mark = "*" if prop in promised else " "
        source = f" [dim]{escape(f'[{prop.source}]')}[/]" if prop.source else ""
        sentence = f"{escape(prop.sentence)}{source}"
        table.add_row(
            f"{mark} [cyan]{prop.name}[/]", f"[bold]{prop.kind.replace('_', ' ')}[/]: {sentence}"
        )
    console.print(table)


def _catalogue(console: Console, model: Model) -> None:
    catalogue = read(model)
    if catalogue.scopes:
        console.print("\n[bold]Scopes[/]  (exact counts: distinct states, transitions, depth)")
        table = _Definitions()
        for row in catalogue.scopes:
            counts = ", ".join(f"{n:,}" for n in (row.distinct, row.transitions, row.depth))
            about = f"{row.verdict}: {counts}\n[dim]{escape(row.story)}[/]"
            table.add_row(f"  [cyan]{escape(catalogue.full_name(row))}[/]", about)
        console.print(table)
    if catalogue.bugs:
        console.print("\n[bold]Bugs[/]  (splitbrain bugs show NAME)")
        table = _Definitions()
        for bug in catalogue.bugs:
            table.add_row(f"  [cyan]{escape(catalogue.full_name(bug))}[/]", escape(bug.title))
        console.print(table)

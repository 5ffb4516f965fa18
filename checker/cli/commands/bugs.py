"""`splitbrain bugs`: list, search and describe the catalogued bugs."""

import re
import shlex
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import click
from rich.markdown import Markdown
from rich.markup import escape
from rich.padding import Padding
from rich.table import Table

from splitbrain.catalogue.catalogue import KINDS, Bug, Catalogue, find_row, model_of_bug, read
from splitbrain.cli.click_extensions import LazyGroup
from splitbrain.cli.commands.bug_search import BugAnswer, BugQuery, models_of
from splitbrain.cli.commands.guides import installed_guides
from splitbrain.cli.options.completion import complete_model
from splitbrain.cli.output import json_option, print_json
from splitbrain.errors import UsageError, did_you_mean
from splitbrain.host import files
from splitbrain.loading.registry import find, installed
from splitbrain.traces.characters import printable
from splitbrain.traces.text.console import open_console
from splitbrain.traces.wording.scope import counted

model_option = click.option(
    "--model",
    metavar="MODEL",
    shell_complete=complete_model,
    help="Use only this model (a name or path/to/file.py:Class).",
)


def catalogues(model: str | None) -> list[Catalogue]:
    """All installed catalogues, or that of one model."""
    models = [find(model)] if model else [m for m in installed() if m.catalogue]
    return [read(m) for m in models]


class _SearchGroup(LazyGroup):
    """Treats arguments that name no command as terms for `search`."""

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """A server's flag or event, such as `--force-new-cluster`, is a term and not an option."""
        terms = [f" {arg}" if re.match(r"--?\w+[-. ]", arg) else arg for arg in args]
        return super().parse_args(ctx, args if "show" in args else terms)

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        return super().resolve_command(ctx, args if args[0] in self.commands else ["search", *args])


@click.group(
    cls=_SearchGroup,
    invoke_without_command=True,
    subcommand_metavar="[TERM]... | COMMAND [ARGS]...",
)
@model_option
@json_option
@click.pass_context
def bugs(ctx: click.Context, model: str | None, as_json: bool) -> int:
    """List the catalogued bugs; `bugs show NAME` describes one.

    With terms, such as `bugs zookeeper 3.8.0 election`, it runs `bugs search`.

    In the list, "reproduces" marks a bug that `splitbrain reproduce` has shown on real servers.
    """
    if ctx.invoked_subcommand is not None:
        ctx.obj = (model, as_json)
        return 0
    if _is_system(model):
        ctx.obj = (model, as_json)
        return int(ctx.invoke(search))
    if as_json:
        found = [bug_facts(c, bug) for c in catalogues(model) for bug in c.bugs]
        print_json(0, {"command": "bugs", "bugs": found})
        return 0
    console = open_console()
    for catalogue in catalogues(model):
        for bug in catalogue.bugs:
            # Start the line with the whole name, so that it is easy to copy.
            reproduces = "reproduces" if bug.reproduced_on else ""
            tags = filter(None, (bug.kind, *bug.ids, reproduces))
            ids = "".join(f" · {escape(tag)}" for tag in tags)
            name = f"[bold]{escape(catalogue.full_name(bug))}[/]"
            console.print(f"{name}  [dim]{counted(bug.depth, 'steps')}{ids}[/]")
            about = f"{escape(bug.title)} [dim]({bug.property})[/]"
            console.print(Padding(about, (0, 0, 0, 4)))
    return 0


def _is_system(name: str | None) -> bool:
    """Whether a name is that of a system, and not of one model."""
    is_model = not name or ".py" in name or any(model.name == name for model in installed())
    return not is_model and bool(models_of(str(name).lower(), catalogues(None)))


@bugs.command()
@click.argument("terms", nargs=-1, metavar="[TERM]...")
@json_option
@click.pass_obj
def search(inherited: tuple[str | None, bool], terms: tuple[str, ...], as_json: bool) -> int:
    """List the bugs and rules that match the terms, best first.

    A term is a system's usual name (zookeeper, redis, opensearch), a release, a setting, a symptom
    (split brain, data loss, outage, stale read, flapping, false death), a word in English or Chinese,
    or a quoted error message or line of a log. A release omits the bugs that are recorded as fixed in
    it, and textbook mutations.
    """
    model = inherited[0]
    as_json = as_json or inherited[1]
    if model and _is_system(model):
        terms = (model, *terms)
        model = None
    known = catalogues(model)
    query = BugQuery.parse(terms, known)
    answer = query.answer(known, installed_guides() if query.words else ())
    matched = answer.rows or answer.rules or answer.messages
    # After a misspelt `show` comes one name, whose own row is then the closest.
    is_sentence = answer.closest and not re.fullmatch(r"\S+ \S*[-/#\d]\S*", query.line)
    if terms and not (matched or is_sentence) and (suggestion := did_you_mean(terms[0], ["show"])):
        raise UsageError(f"no command {terms[0]!r}{suggestion}, and no bug has that word")
    if as_json:
        facts = {
            "bugs": [bug_facts(*row) for row in answer.rows],
            "rules": dict(answer.rules),
            "messages": {message.texts[0]: message.meaning for message in answer.messages},
            "suggestions": [c.full_name(bug) for c, bug in (*answer.closest, *answer.suggestions)],
        }
        print_json(0, {"command": "bugs", **facts})
    else:
        _print_answer(answer, query)
    return 0


def _print_answer(answer: BugAnswer, query: BugQuery) -> None:
    for message in answer.messages:
        click.echo(f'"{message.texts[0]}": {message.meaning}')
    for catalogue, bug in (*answer.rows, *answer.closest):
        _print_row(catalogue, bug, answer.missing.get(catalogue.full_name(bug), ()))
    if answer.suggestions:
        nothing = "Nothing matches exactly" if answer.closest else "Nothing matches"
        click.echo(f"{nothing}. These bugs concern the system's availability:")
    for catalogue, bug in answer.suggestions:
        _print_row(catalogue, bug)
    rows = [*answer.rows, *answer.closest, *answer.suggestions]
    for id, meaning in answer.rules.items():
        click.echo(f"{id}  {meaning} (rule)")
    if rows:
        doubt = " that the release may have" if query.release else ""
        click.echo(
            f"{counted(len(rows), 'bugs')}{doubt}; `splitbrain bugs show NAME` describes one"
        )
    elif not (answer.rules or answer.messages):
        hint = "" if query.system else ", or name the system"
        click.echo(f"0 bugs; try fewer words{hint}")
    if answer.rules:
        click.echo(
            f"{counted(len(answer.rules), 'rules')}; `splitbrain audit` checks your settings"
        )
    for system in (guide.system for guide in answer.helpful if guide.system.state_commands):
        click.echo(
            f"To see the state, give `splitbrain audit -` the output of {system.state_commands}."
        )


def _print_row(catalogue: Catalogue, bug: Bug, missing: Sequence[str] = ()) -> None:
    line = f"{catalogue.full_name(bug)}  {bug.title}"
    fixes = [f"fixed in {' and '.join(bug.fixed_in)}"] if bug.fixed_in else []
    if tags := ", ".join(filter(None, (*bug.ids, *fixes))) or bug.kind:
        line += f" ({tags})"
    if missing:
        line += f" [no match for: {', '.join(missing)}]"
    click.echo(printable(line))


@bugs.command("show")
@click.argument("name")
@model_option
@json_option
@click.pass_obj
def show_bug(
    inherited: tuple[str | None, bool], name: str, model: str | None, as_json: bool
) -> int:
    """Describe the bug NAME and print the commands that reproduce it.

    NAME is a listed name, with or without the model prefix, or a ticket number.
    """
    if model and inherited[0]:
        raise UsageError(f"--model is given twice: {inherited[0]}, and after show {model}")
    model = model or inherited[0]
    as_json = as_json or inherited[1]
    rows = [(catalogue, bug) for catalogue in catalogues(model) for bug in catalogue.bugs]
    catalogue, bug = find_row(name, rows, "bug")
    if as_json:
        print_json(0, {"command": "bugs show", "bug": bug_facts(catalogue, bug)})
        return 0
    console = open_console()
    console.print(f"[bold]{escape(catalogue.full_name(bug))}[/]  {escape(bug.title)}\n")
    console.print(Markdown(bug.story))
    console.print()
    facts = Table.grid(padding=(0, 2, 0, 0))
    if bug.kind:
        facts.add_row("kind", f"{bug.kind}: {KINDS[bug.kind]}")
    if references := bug.ids:
        facts.add_row("tickets", escape(", ".join(references)))
    facts.add_row("source", escape(bug.source))
    if bug.fixed_in:
        facts.add_row("fixed in", escape(", ".join(bug.fixed_in)))
    if bug.messages:
        facts.add_row("messages", escape("\n".join(bug.messages)))
    facts.add_row("violates", f"{bug.property}, after {counted(bug.depth, 'steps')}")
    facts.add_row("control", f"holds, {counted(bug.control_distinct, 'states')}")
    if bug.reproduced_on:
        facts.add_row("reproduced on", escape(", ".join(bug.reproduced_on)))
    console.print(facts)
    replay = f"splitbrain replay {_near(catalogue.stored_trace(bug))}"
    if ".py" in catalogue.model.name:
        # A model file is executed only if the command names it.
        replay += f" --model {shlex.quote(catalogue.model.name)}"
        commands = [("the bug", f"{command(catalogue, bug)} --out {bug.name}.svg")]
    else:
        commands = [
            ("the bug", f"splitbrain check {catalogue.full_name(bug)} --out {bug.name}.svg"),
            ("the same search, with its options", command(catalogue, bug)),
        ]
    commands += [
        ("the control", command(catalogue, bug, control=True)),
        ("the stored counterexample", replay),
    ]
    if bug.reproduced_on:
        commands.append(("on real servers", f"splitbrain reproduce {catalogue.full_name(bug)}"))
    for title, line in commands:
        console.print(f"\n[dim]{title}[/]\n  {escape(line)}", soft_wrap=True)
    return 0


def bug_facts(catalogue: Catalogue, bug: Bug) -> dict[str, Any]:
    """A bug, for --json."""
    return {
        "name": catalogue.full_name(bug),
        "ids": list(bug.ids),
        "references": list(bug.ids),
        "kind": bug.kind or None,
        "model": catalogue.model.name,
        "title": bug.title,
        "story": bug.story,
        "source": bug.source,
        "property": bug.property,
        "steps": bug.depth,
        "reproduced_on": list(bug.reproduced_on),
        "check": command(catalogue, bug),
        "control": command(catalogue, bug, control=True),
        "counterexample": files.portable(catalogue.stored_trace(bug)),
    }


def _near(path: Path) -> str:
    """The quoted path, relative if it is below the working directory."""
    relative = files.relative(path)
    return shlex.quote(files.portable(path) if relative.startswith("..") else relative)


def command(catalogue: Catalogue, bug: Bug, control: bool = False) -> str:
    """The `check` command that runs the bug, or its control."""
    parameters = {**bug.set, **bug.control} if control else dict(bug.set)
    model = model_of_bug(catalogue.model, bug, control)
    parts = ["splitbrain", "check", model.name]
    if "nodes" in parameters:
        parts += ["--nodes", str(parameters.pop("nodes"))]
    for name, value in parameters.items():
        parts += ["--set", f"{name}={_text(value)}"]
    for name, value in bug.world.items():
        parts += [f"--{name.replace('_', '-')}", _text(value)]
    return shlex.join([*parts, "--property", bug.property])


def _text(value: object) -> str:
    if isinstance(value, bool):
        return str(value).lower()
    return ",".join(value) if isinstance(value, list) else str(value)

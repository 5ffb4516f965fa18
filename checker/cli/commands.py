"""Commands as click has them, with options in groups and a suggestion for a misspelt command."""

from collections.abc import Mapping, Sequence
from importlib import import_module
from typing import Any

import click

from splitbrain.errors import UsageError, did_you_mean

#: Where a command finds what it was given, word for word, in the `meta` of its context.
WORDS = "splitbrain.words"


class Command(click.Command):
    """A command whose help lists its options in groups. groups: the names of options by title; those
    that are in none come last."""

    def __init__(self, *args: Any, groups: Mapping[str, Sequence[str]], **more: Any) -> None:
        super().__init__(*args, **more)
        self.groups = groups

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Parse, and keep the words for who repeats the command."""
        ctx.meta[WORDS] = tuple(args)
        return super().parse_args(ctx, args)

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write the options, group by group."""
        options = [p for p in self.get_params(ctx) if isinstance(p, click.Option)]
        records = {option.name or "": option.get_help_record(ctx) for option in options}
        grouped = {name for names in self.groups.values() for name in names}
        rest = [name for name in records if name not in grouped]
        for title, names in {**self.groups, "Other options": rest}.items():
            if rows := [row for name in names if (row := records.get(name)) is not None]:
                with formatter.section(title):
                    formatter.write_dl(rows)


class LazyGroup(click.Group):
    """A group as click has it, but for the order and the hint, and that a command may be loaded only
    when it is asked for: one pays for its own imports, not for those of all."""

    def __init__(self, *args: Any, **more: Any) -> None:
        super().__init__(*args, **more)
        self._places: dict[str, str] = {}
        self._summaries: dict[str, str] = {}
        self._apart: dict[str, str] = {}

    def add_later(self, name: str, place: str, summary: str, apart: str = "") -> None:
        """Add the command at a place, written module:name, without importing it.

        summary: the first sentence of its help. apart: a title to list it under.
        """
        self._places[name], self._summaries[name] = place, summary
        if apart:
            self._apart[name] = apart

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write the commands, and under their own titles those that most users do not need."""
        sections: dict[str, list[tuple[str, str]]] = {}
        names = self.list_commands(ctx)
        # What is left of a line beside the longest name and the blanks around it.
        room = formatter.width - max(map(len, names)) - 4
        for name in names:
            command = self.commands.get(name) or click.Command(name, help=self._summaries[name])
            rows = sections.setdefault(self._apart.get(name, "Commands"), [])
            rows.append((name, command.get_short_help_str(room)))
        for title, rows in sections.items():
            with formatter.section(title):
                formatter.write_dl(rows)

    def list_commands(self, ctx: click.Context) -> list[str]:
        """The names in the order of definition: what is needed most comes first."""
        return list({**self._places, **self.commands})

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        """The command of this name."""
        if cmd_name in self._places and cmd_name not in self.commands:
            module, _, name = self._places[cmd_name].partition(":")
            self.add_command(getattr(import_module(module), name), cmd_name)
        return super().get_command(ctx, cmd_name)

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        """As click does, but a name that is not known gets "did you mean"."""
        if args[0] not in self.list_commands(ctx) and not args[0].startswith("-"):
            known = self.list_commands(ctx)
            raise click.UsageError(
                f"no command {args[0]!r}{did_you_mean(args[0], known)}: {', '.join(known)}", ctx
            )
        found = super().resolve_command(ctx, args)
        if found[1] is not None:
            _refuse_repeated(ctx, found[1], found[2])
        return found


def _refuse_repeated(parent: click.Context, command: click.Command, args: list[str]) -> None:
    """Raise UsageError for an option that is given twice, or twice with one value if it is repeatable.

    click takes the last one and says nothing of the others.
    """
    context = click.Context(command, parent, resilient_parsing=True)
    try:
        values, _, order = command.make_parser(context).parse_args(list(args))
    except click.UsageError:
        return  # The command itself will tell.
    for option in order:
        if not isinstance(option, click.Option) or option.is_eager:
            continue
        if option.multiple:
            given = values[option.name]
            repeated = [f"{option.opts[0]} {value}" for value in given if given.count(value) > 1]
        else:
            repeated = [option.opts[0]] if order.count(option) > 1 else []
        if repeated:
            raise UsageError(f"{repeated[0]} is given twice: give it once")

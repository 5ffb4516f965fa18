"""Click extensions: grouped options, lazy commands and suggestions for misspelt commands."""

from collections.abc import Mapping, Sequence
from importlib import import_module
from typing import Any

import click

from splitbrain.errors import UsageError, did_you_mean

#: The key of a command's raw arguments in `Context.meta`.
WORDS = "splitbrain.words"


class Command(click.Command):
    """A command whose help lists options in `groups`, by title. Ungrouped options come last."""

    def __init__(self, *args: Any, groups: Mapping[str, Sequence[str]], **more: Any) -> None:
        super().__init__(*args, **more)
        self.groups = groups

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
    """A group that imports commands on demand, keeps their order, and suggests similar names."""

    def __init__(self, *args: Any, **more: Any) -> None:
        super().__init__(*args, **more)
        self._places: dict[str, str] = {}
        self._summaries: dict[str, str] = {}
        self._apart: dict[str, str] = {}

    def add_later(self, name: str, place: str, summary: str, apart: str = "") -> None:
        """Register `module:name` lazily. summary: its short help. apart: a heading to list it under."""
        self._places[name] = place
        self._summaries[name] = summary
        if apart:
            self._apart[name] = apart

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write the commands, and under their own titles those that most users do not need."""
        sections: dict[str, list[tuple[str, str]]] = {}
        names = self.list_commands(ctx)
        # The width left after the longest name and its padding.
        room = formatter.width - max(map(len, names)) - 4
        for name in names:
            command = self.commands.get(name) or click.Command(name, help=self._summaries[name])
            rows = sections.setdefault(self._apart.get(name, "Commands"), [])
            rows.append((name, command.get_short_help_str(room)))
        for title, rows in sections.items():
            with formatter.section(title):
                formatter.write_dl(rows)

    def list_commands(self, ctx: click.Context) -> list[str]:
        """The names in order of definition."""
        return list({**self._places, **self.commands})

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        if cmd_name in self._places and cmd_name not in self.commands:
            module, _, name = self._places[cmd_name].partition(":")
            command = getattr(import_module(module), name)
            _add_short_out(command)
            self.add_command(command, cmd_name)
        return super().get_command(ctx, cmd_name)

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        """Add "did you mean" to the error for an unknown command."""
        if args[0] not in self.list_commands(ctx) and not args[0].startswith("-"):
            known = self.list_commands(ctx)
            raise click.UsageError(
                f"no command {args[0]!r}{did_you_mean(args[0], known)}: {', '.join(known)}", ctx
            )
        found = super().resolve_command(ctx, args)
        if found[1] is not None:
            _refuse_repeated(ctx, found[1], found[2])
        ctx.meta[WORDS] = tuple(found[2])
        return found

    def invoke(self, ctx: click.Context) -> Any:
        """Say how to write a parameter or a value that was given as an option."""
        try:
            return super().invoke(ctx)
        except click.NoSuchOption as error:
            # Needed only after an error.
            from splitbrain.cli.guessed_options import intended_option

            unknown = error.option_name
            if intended := intended_option(error.ctx or ctx, unknown, ctx.meta[WORDS]):
                raise UsageError(f"there is no option {unknown}: write {intended}") from error
            raise


def _add_short_out(command: click.Command) -> None:
    """Let `-o` stand for `--out`."""
    for option in command.params:
        if "--out" in option.opts and "-o" not in option.opts:
            option.opts.append("-o")


def _refuse_repeated(parent: click.Context, command: click.Command, args: list[str]) -> None:
    """Reject a repeated option, or a repeated value of a repeatable one. Click would ignore that."""
    context = click.Context(command, parent, resilient_parsing=True)
    try:
        values, _, order = command.make_parser(context).parse_args(list(args))
    except click.UsageError:
        return  # The command reports this itself.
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

"""Click extensions: short and grouped help, lazy commands, and advice on unknown names."""

from collections.abc import Mapping, Sequence
from importlib import import_module
from typing import Any

import click

from splitbrain.errors import UsageError, did_you_mean

#: The key of a command's raw arguments in `Context.meta`.
WORDS = "splitbrain.words"
#: The key in `Context.meta` of whether help, if any, was requested with `-h`.
_WANTS_SHORT_HELP = "splitbrain.wants_short_help"


class Command(click.Command):
    """A command with many options: `-h` lists the common ones, and `--help` all."""

    def __init__(
        self, *args: Any, groups: Mapping[str, Sequence[str]], common: str, **more: Any
    ) -> None:
        """Define the command.

        Args:
            groups: The names of the parameters under each title of `--help`. The others come last.
            common: The options that `-h` lists, separated by spaces.
        """
        super().__init__(*args, **more)
        self.groups = groups
        self.common = common.split()

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        # Click does not tell an option which of its spellings was used.
        ctx.meta[_WANTS_SHORT_HELP] = "--help" not in args
        return super().parse_args(ctx, args)

    def get_help_option(self, ctx: click.Context) -> click.Option | None:
        option = super().get_help_option(ctx)
        if option:
            option.help = "Show the common options (-h) or all (--help), and exit."
        return option

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        if ctx.meta.get(_WANTS_SHORT_HELP):
            self._format_common_options(ctx, formatter)
        else:
            self._format_all_options(ctx, formatter)

    def _format_common_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        options = {
            p.opts[0]: p for p in self.params if isinstance(p, click.Option) and not p.hidden
        }
        records = [options[flag].get_help_record(ctx) for flag in self.common]
        with formatter.section("Common options"):
            # A long list of choices would otherwise narrow every description.
            formatter.write_dl([row for row in records if row], col_max=20)
        formatter.write_paragraph()
        formatter.write(f"`{ctx.command_path} --help` lists all {len(options)} options.\n")

    def _format_all_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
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
        self._headings: dict[str, str] = {}

    def add_later(self, name: str, place: str, summary: str, heading: str) -> None:
        """Register `module:name` lazily. summary: its short help. heading: its group in the help."""
        self._places[name] = place
        self._summaries[name] = summary
        self._headings[name] = heading

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write the commands under their headings."""
        sections: dict[str, list[tuple[str, str]]] = {}
        names = self.list_commands(ctx)
        name_width = max(map(len, names))
        # The width left after the longest name and its padding.
        room = formatter.width - name_width - 4
        for name in names:
            command = self.commands.get(name) or click.Command(name, help=self._summaries[name])
            rows = sections.setdefault(self._headings.get(name, "Commands"), [])
            rows.append((name.ljust(name_width), command.get_short_help_str(room)))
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
        """Add advice to the error for an unknown command."""
        if args[0] not in self.list_commands(ctx) and not args[0].startswith("-"):
            raise click.UsageError(_unknown_command_text(args, self.list_commands(ctx)), ctx)
        found = super().resolve_command(ctx, args)
        if found[1] is not None:
            _refuse_repeated(ctx, found[1], found[2])
        ctx.meta[WORDS] = tuple(found[2])
        return found

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Say what to write for an unknown option of the group."""
        try:
            # The parser consumes its list.
            return super().parse_args(ctx, list(args))
        except click.NoSuchOption as error:
            _refuse_guessed(ctx, error, args)
            raise

    def invoke(self, ctx: click.Context) -> Any:
        """Say what to write for an unknown option of a command."""
        try:
            return super().invoke(ctx)
        except click.NoSuchOption as error:
            _refuse_guessed(error.ctx or ctx, error, ctx.meta.get(WORDS, ()))
            raise


def _unknown_command_text(args: Sequence[str], known: Sequence[str]) -> str:
    # Needed only after an error.
    from splitbrain.cli.guessed_commands import intended_command

    if intended := intended_command(args, known):
        return f"no command {args[0]!r}: write {intended}"
    return f"no command {args[0]!r}{did_you_mean(args[0], known)}: {', '.join(known)}"


def _refuse_guessed(ctx: click.Context, error: click.NoSuchOption, args: Sequence[str]) -> None:
    """Raise UsageError with the right form, if it is known."""
    # Needed only after an error.
    from splitbrain.cli.guessed_options import intended_option, typed_option

    unknown = typed_option(ctx, error.option_name, args)
    if intended := intended_option(ctx, unknown, args):
        raise UsageError(f"there is no option {unknown}: write {intended}") from error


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

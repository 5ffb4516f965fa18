"""The end of a text report: the assumptions, one next step, and the verdict."""

from collections.abc import Iterable, Sequence

from rich.console import Console
from rich.text import Text

from splitbrain.cli.reports.next_step import NextStep
from splitbrain.traces.characters import printable
from splitbrain.traces.wording.assumptions import Assumption, command_row, labelled, table_lines


def print_assumptions(
    console: Console,
    assumptions: Iterable[Assumption],
    further_rows: Sequence[tuple[str, str]] = (),
    next_step: NextStep | None = None,
) -> None:
    """Print the table before a verdict.

    Args:
        further_rows: Pairs of a label and a text.
    """
    width = console.width
    lines = [*table_lines(assumptions, width)]
    last_label = ""
    for label, text in further_rows:
        lines += labelled("" if label == last_label else label, text, width)
        last_label = label
    if next_step:
        lines += labelled("next", f"{next_step.purpose}:", width)
        lines.append(command_row("", f"  {next_step.command}"))
    if lines:
        console.print()
    for line in lines:
        console.print(Text(printable(line)), soft_wrap=True)


def print_verdict_line(console: Console, verdict: str, colour: str, words: str) -> None:
    """Print the last line. In a pipe it is not wrapped, so `tail -1` gets all of it."""
    label = f"\nverdict: {printable(verdict)}. "
    line = Text.assemble((label, f"bold {colour}"), printable(words))
    console.print(line, soft_wrap=not console.is_terminal)

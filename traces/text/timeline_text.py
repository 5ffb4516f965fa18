"""A timeline as a table for the terminal."""

from rich.table import Table
from rich.text import Text

from splitbrain.traces.timeline import Timeline


def timeline_table(timeline: Timeline) -> Table:
    """One row for each entry. A fault is marked with "!", so that it shows without colours."""
    table = Table(box=None, padding=(0, 2, 0, 0), pad_edge=False)
    table.add_column("time", justify="right", no_wrap=True)
    table.add_column("holders", no_wrap=True)
    table.add_column("", no_wrap=True)
    table.add_column("event", overflow="fold")
    table.add_column("source", overflow="fold", style="dim")
    time = ""
    for entry in timeline.entries:
        lines = []
        if entry.text:
            lines.append(Text(entry.text))
        if entry.repetition:
            lines.append(Text(f"  {entry.repetition}", style="dim"))
        if entry.fault:
            lines.append(Text(f"! {entry.fault}", style="bold red"))
        table.add_row(
            Text("" if entry.time == time else entry.time),
            Text(" ".join(entry.holders), style="bold red" if entry.holders[1:] else "green"),
            Text(entry.lane, style="bold"),
            Text("\n").join(lines),
            Text(entry.source.replace(" > ", "\n> ")),
        )
        time = entry.time
    return table

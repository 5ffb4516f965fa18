"""Says what to paste in place of a log, or of other output that is not read."""

import re
from collections.abc import Sequence

from splitbrain.configuration.diagnostics import Cause, Diagnostic, unknown
from splitbrain.configuration.sources import Source
from splitbrain.configuration.system import SystemSpec

BROKEN_CLUSTER = '"My cluster is broken" (docs/operators/broken-cluster.md)'
#: A line of a log has the time of day near its start, and a stack trace is indented.
_ENTRY = re.compile(r"[^#\s].{0,100}?(?<![\d:])\d\d:\d\d:\d\d(?![\d:])|\d\d:\d\d:\d\d")
_SAMPLE_LINES = 50


def as_log(source: Source, systems: Sequence[SystemSpec]) -> Diagnostic | None:
    """Return the problem with a text that looks like a log, or None for any other."""
    lines = [line for line in source.text.split("\n")[:_SAMPLE_LINES] if line[:1].strip()]
    entries = sum(bool(_ENTRY.match(line)) for line in lines)
    if not (source.basename.endswith(".log") or 0 < len(lines) <= 2 * entries):
        return None
    commands = _commands(source, systems)
    fix = f"See {BROKEN_CLUSTER} for the commands to run, and how to look up a message.{commands}"
    return unknown(source.place(), Cause.LOG, fix)


def what_to_paste(source: Source, systems: Sequence[SystemSpec]) -> str:
    """Return the advice for command output that no reader recognises.

    A filter such as grep removes the header, and may remove the rows of the failed members too.
    """
    commands = _commands(source, systems)
    advice = "If it is command output, paste it unfiltered, with its header."
    return f"{advice}{commands} See {BROKEN_CLUSTER}."


def _commands(source: Source, systems: Sequence[SystemSpec]) -> str:
    named = [
        system for system in systems if system.state_commands and system.mentioned(source.text)
    ]
    return "".join(f" For {s.title}, give the output of {s.state_commands}." for s in named[:2])

"""The conditions of a verdict, for tests that search them."""

from splitbrain.checks.wording.assumptions import assumptions
from splitbrain.traces.wording.assumptions import prose


def conditions(result):
    """The assumptions of a result of `splitbrain.check`, as one text."""
    return prose(assumptions(result.report))


def table_of(output):
    """The table before the verdict of a text report, in one line."""
    return " ".join(output.split("\n\n")[-2].split())


def next_step(output):
    """The command in that table."""
    command = output.split("\n\n")[-2].splitlines()[-1].strip()
    assert command.startswith("splitbrain "), output
    return command

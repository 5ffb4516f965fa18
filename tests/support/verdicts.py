"""The conditions of a verdict, for tests that search them."""

from splitbrain.checks.assumptions import assumptions
from splitbrain.traces.assumptions import prose


def conditions(result):
    """The assumptions of a result of `splitbrain.check`, as one text."""
    return prose(assumptions(result.report))

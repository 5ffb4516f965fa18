"""The one command that a report offers to run next."""

from typing import NamedTuple


class NextStep(NamedTuple):
    """A command, and a phrase that says what it is for."""

    command: str
    purpose: str

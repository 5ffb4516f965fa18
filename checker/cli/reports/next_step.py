"""The one command that a report offers to run next. Every check imports this, so it stays light."""

import shlex
from typing import Any, NamedTuple

import click

from splitbrain.cli.click_extensions import WORDS
from splitbrain.cli.options.checkpoint import without_options

#: New values for some arguments of `choose`. None omits the option.
Changes = dict[str, Any]
#: Their files belong to the scope that was searched.
STORAGE_OPTIONS = ("--checkpoint", "--checkpoint-every", "--resume", "--spill")
#: The factor by which a next step raises a limit.
FURTHER = 10


class NextStep(NamedTuple):
    """A command, and a phrase that says what it is for."""

    command: str
    purpose: str


def drawing_step() -> NextStep:
    """The current command with a diagram of its counterexample."""
    words = without_options(click.get_current_context().meta[WORDS], STORAGE_OPTIONS)
    command = changed_command(words, {"out": "run.html"})
    return NextStep(command, "to see the counterexample as a diagram")


def changed_command(words: list[str], changes: Changes) -> str:
    """The command `check` with these words, and other values for some options."""
    for name, value in changes.items():
        option = "--set" if name == "settings" else f"--{name.replace('_', '-')}"
        words = without_options(words, [option])
        for each in value if name == "settings" else [value]:
            if each is not None:
                words += [option, str(each)]
    return shlex.join(["splitbrain", "check", *words])

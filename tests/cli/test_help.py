"""`-h` is short, and `--help` is complete."""

import re

import click
import pytest

from splitbrain.cli.main import cli

HIDDEN = {"--auto-reduce", "--engine", "--checkpoint-every"}
NAMES = cli.list_commands(click.Context(cli))


def listed_options(text):
    return set(re.findall(r"^  (?:-\w, )?(--[\w-]+)", text, re.MULTILINE))


@pytest.mark.parametrize("name", NAMES)
def test_short_help_has_at_most_15_options(command, name):
    assert command(name, "-h") == 0
    assert 1 <= len(listed_options(command.out)) <= 15


@pytest.mark.parametrize("name", NAMES)
def test_long_help_has_every_option(command, name):
    parameters = cli.get_command(click.Context(cli), name).params
    flags = {p.opts[0] for p in parameters if isinstance(p, click.Option)}
    assert command(name, "--help") == 0
    assert listed_options(command.out) == {*flags, "--help"} - HIDDEN


@pytest.mark.parametrize("line", ["check -h", "check paxos --nodes 3 -h", "check -vh"])
def test_short_help_points_to_long_help(command, line):
    assert command(*line.split()) == 0
    assert "`splitbrain check --help` lists all" in command.out


def test_commands_are_grouped_by_use(command):
    assert command("--help") == 0
    assert "\nCheck a cluster:\n  audit " in command.out

"""The names and options that a newcomer guesses lead to the real ones."""

import click
import pytest

from splitbrain.cli.foreign_options import EQUIVALENTS
from splitbrain.cli.guessed_commands import COMMAND_GUESSES
from splitbrain.cli.main import cli
from splitbrain.cli.options.model_options import choose
from splitbrain.cli.reports.nearby_bugs import nearby_bugs


@pytest.mark.parametrize(
    ("line", "advice"),
    [
        ("check ZooKeeper", "use zab or zab-reads;"),
        ("show redis", "use redis-cluster or redis-sentinel;"),
        ("check dledger", "use rocketmq-dledger;"),
        ("check Raft", "use raft;"),
        ("check paxos --proposers 2", "write --set proposers=2"),
        ("simulate --proposers=2 paxos", "write --set proposers=2"),
        ("check bully --probe-other-leader", "write --set probe_other_leader="),
        ("check bully/leader-on-each-side --votes", "write --set votes=off|majority"),
        ("check paxos --dfs", "write --search dfs"),
        ("check paxos --fifo", "write --network fifo"),
        ("check bully --proposers 2", "No such option"),
        ("verify paxos", "write `splitbrain check MODEL`"),
        ("help check", "write `splitbrain check --help`"),
        ("help nothing", "write `splitbrain --help`"),
        ("raft", "write `splitbrain check raft`"),
        ("ring.py:Ring", "write `splitbrain check ring.py:Ring`"),
        ("bug.trace", "write `splitbrain replay bug.trace`"),
        ("-V", "write --version"),
        ("-help", "no option -help: write --help"),
        ("check paxos --invariant agreement", "write --property agreement"),
        ("check paxos --graphviz", "write --out FILE.dot or `splitbrain graph"),
        ("graph paxos --graphviz", "write --out FILE.dot\n"),
        ("audit --graphviz", "No such option"),
        ("check paxos -v -workers 4", "no option -workers: write --workers"),
        ("check paxos --max_states=5", "write --max-states"),
        ("check paxos -m100", "write --depth N"),
        ("check paxos -DBITSTATE", "write --search hunt"),
        ("check paxos --max-steps 5", "write --depth N\n"),
        ("simulate paxos --max-steps 5", "write --steps N\n"),
        ("regress -n 2", "write --jobs N\n"),
        ("audit --junitxml=out.xml", "write --format junit\n"),
        ("bugs show --format text", "write --json\n"),
        ("models --invariant", "No such option"),
    ],
)
def test_a_guess_is_corrected(command, line, advice):
    assert command(*line.split()) == 2
    assert advice in command.err


def test_advised_commands_exist(command):
    for form in COMMAND_GUESSES:
        assert command(*form.split(), "--help") == 0, form


def all_flags(command):
    for option in command.params:
        yield from (*option.opts, *option.secondary_opts)
    if isinstance(command, click.Group):
        context = click.Context(command)
        for name in command.list_commands(context):
            yield from all_flags(command.get_command(context, name))


def test_advised_options_exist():
    known = {"--help", *all_flags(cli)}
    words = {word for each in EQUIVALENTS for word in each.form.split()}
    assert {word for word in words if word.startswith("--") and "`" not in word} <= known


def test_o_is_out_in_every_command(command, tmp_path):
    context = click.Context(cli)
    for name in cli.list_commands(context):
        flags = [flag for option in cli.get_command(context, name).params for flag in option.opts]
        assert flags.count("-o") == flags.count("--out"), name
    assert command("simulate", "bully", "-o", tmp_path / "run.txt") == 0
    assert (tmp_path / "run.txt").exists()


def line_for(model, *settings):
    return nearby_bugs(choose(model, (), None, settings, (), all_properties=False).plan)


def test_holds_names_the_safeguards_and_their_bugs(command):
    assert command("check", "bully", "--nodes", "2", "--verbose") == 0
    (line,) = (line for line in command.out.splitlines() if "bully/" in line)
    assert "confirm, quorum, votes" in line
    assert "bully/leader-on-each-side" in line


def test_only_bugs_that_another_value_causes_are_named():
    assert "votes" not in line_for("bully", "votes=off")
    assert line_for("bully:ForgetsVote") == ""
    # Of its 12 bugs, 5 need a variant.
    assert line_for("bully").endswith(" and 4 more")


def test_a_bug_is_shown_with_its_short_command(command):
    assert command("bugs", "show", "leader-on-each-side", "--model", "bully") == 0
    assert "check bully/leader-on-each-side --out leader-on-each-side.svg" in command.out

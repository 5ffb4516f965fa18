"""The names and options that a newcomer guesses lead to the real ones."""

import click
import pytest

from splitbrain.cli.main import cli
from splitbrain.cli.nearby_bugs import nearby_bugs
from splitbrain.cli.options import choose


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
    ],
)
def test_a_guess_is_corrected(command, line, advice):
    assert command(*line.split()) == 2
    assert advice in command.err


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
    assert command("check", "bully", "--nodes", "2") == 0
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

"""A removed parameter selects rules with the state space that it had in release 34e2fff."""

import pytest

from splitbrain.checks.plan import Plan, change_environment
from splitbrain.checks.registry import find, find_with_settings
from splitbrain.errors import UsageError
from tests.compatibility.frozen import recorded

#: The variants of these parameters break the same rule, but with other state counts. Some send
#: replies that the parameters omitted.
INEXACT = {"ack_verified", "count_grants", "ignore_refusals", "keep_vote", "outside_votes"}
#: Turns off corrections of wrong results, which add states independently of removed parameters.
UNCORRECTED = {"zab": {"discovery_timeout": False}}
EXACT = [old for old in recorded("34e2fff", "knobs.json") if INEXACT.isdisjoint(old["set"])]


@pytest.mark.release(ci=20)
@pytest.mark.parametrize("old", EXACT, ids=lambda old: f"{old['model']} {old['set']}")
def test_states_per_level(old):
    model, knobs = find(old["model"]).upgrade(old["set"])
    protocol = model.build({**knobs, **UNCORRECTED.get(old["model"], {})})
    system = Plan(model, protocol, change_environment(protocol.world(), old["world"]), ()).system()
    level = set(system.initial_states())
    visited = set(level)
    sizes = []
    for _ in old["levels"]:
        level = {after for state in level for _, after in system.successors(state)} - visited
        visited |= level
        sizes.append(len(level))
    assert sizes == old["levels"]


def test_the_notice_names_the_replacement(capsys):
    model, rest = find_with_settings("bully", ["votes=volatile", "gen_check=no", "quorum=off"])
    assert (model.name, rest) == (
        "bully:IgnoresGenerations+ForgetsVote",
        ["quorum=off", "votes=majority"],
    )
    assert f"deprecated; use {model.name} --set votes=majority" in capsys.readouterr().err
    assert find_with_settings("bully", ["votes=off"])[0].name == "bully"
    assert capsys.readouterr().err == ""


@pytest.mark.parametrize(
    ("model", "settings", "message"),
    [
        ("raft", ["sync_vote=maybe"], "sync_vote"),
        ("multi-paxos", ["accept_quorum=-1"], "accept_quorum"),
        ("zab", ["keep_queue=false", "file_first=false"], "cannot be combined"),
        ("elasticsearch", ["local_elect=true", "rejoin_on_master_gone=true"], "set only"),
    ],
)
def test_invalid_settings(model, settings, message):
    with pytest.raises(UsageError, match=message):
        find_with_settings(model, settings)

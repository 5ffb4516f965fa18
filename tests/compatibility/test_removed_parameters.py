"""A removed parameter in a stored file selects the rules that it had in release 34e2fff."""

import pytest

from splitbrain import Simulation
from splitbrain.checks.plan import Plan, change_environment
from splitbrain.errors import UsageError
from splitbrain.loading.registry import find
from splitbrain.migrations.parameters import replace_removed
from tests.compatibility.frozen import recorded

#: The variants of these parameters break the same rule, but with other state counts. Some send
#: replies that the parameters omitted.
INEXACT = {"ack_verified", "count_grants", "ignore_refusals", "keep_vote", "outside_votes"}
#: Turns off corrections of wrong results, which add states independently of removed parameters.
UNCORRECTED = {"zab": {"discovery_timeout": False}}
EXACT = [old for old in recorded("34e2fff", "knobs.json") if INEXACT.isdisjoint(old["set"])]


@pytest.mark.release
@pytest.mark.parametrize("old", EXACT, ids=lambda old: f"{old['model']} {old['set']}")
def test_states_per_level(old):
    model, parameters = replace_removed(find(old["model"]), old["set"])
    protocol = model.build({**parameters, **UNCORRECTED.get(old["model"], {})})
    system = Plan(model, protocol, change_environment(protocol.world(), old["world"]), ()).system()
    level = set(system.initial_states())
    visited = set(level)
    sizes = []
    for _ in old["levels"]:
        level = {after for state in level for _, after in system.successors(state)} - visited
        visited |= level
        sizes.append(len(level))
    assert sizes == old["levels"]


def test_a_narrowed_parameter_keeps_the_values_that_remain():
    model, rest = replace_removed(find("bully"), {"votes": "volatile", "gen_check": False})
    assert (model.name, rest) == ("bully:IgnoresGenerations+ForgetsVote", {"votes": "majority"})
    model, rest = replace_removed(find("bully"), {"votes": "off", "gen_check": True})
    assert (model.name, rest) == ("bully", {"votes": "off"})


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
        replace_removed(find(model), dict(setting.split("=") for setting in settings))


@pytest.mark.parametrize(
    "arguments", ["raft --set one_vote=false", "raft:VotesTwice+CountsReplies"]
)
def test_a_new_check_refuses_what_only_stored_files_may_have(arguments, command):
    assert command("check", *arguments.split()) == 2


class TestFilesOf0110:
    """0.11.0 wrote these while the subclasses still imported the package `models`."""

    @pytest.fixture
    def release(self):
        return "130c6fc9"

    @pytest.fixture(autouse=True)
    def folder(self, project, monkeypatch):
        monkeypatch.chdir(project / "removed_parameters")

    @pytest.mark.release
    @pytest.mark.parametrize(
        ("file", "options"),
        [
            ("racked.trace", ("--model", "racked.py")),
            ("racked.json", ("--model", "racked.py")),
            ("bully.trace", ("--model", "own_bully.py")),
            ("combined.trace", ()),
        ],
    )
    def test_a_trace_and_its_copies_replay(self, file, options, command):
        copies = ("copy.trace", "copy.json")
        assert command("replay", file, *options, "--out", copies[0], "--out", copies[1]) == 0
        for each in (file, *copies):
            result = command.json("replay", each, *options)
            assert result["replays"] and result["property"], result["reason"]

    def test_a_subclass_keeps_the_value_of_its_own_parameter(self):
        simulation = Simulation.from_trace("racked.trace", find("racked.py"))
        assert simulation.plan.protocol.racks == 3
        assert "election_safety" in simulation.violations

    @pytest.mark.release
    def test_the_catalogue_of_a_subclass_passes(self, command):
        assert command("regress", "--model", "racked.py", "--jobs", 1) == 0, command.out

    def test_the_checkpoint_of_combined_variants_resumes(self, command):
        check = ("check", "raft:VotesTwice+CountsReplies", "--property", "election_safety")
        assert command(*check, "--resume", "combined") == 12
        assert "searching again" not in command.err

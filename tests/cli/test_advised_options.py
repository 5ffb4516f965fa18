"""A message advises only options that the command would accept."""

import pytest

from splitbrain.table.encoding.interning import TableLimitError
from tests.support.cli_samples import write_model
from tests.support.clock import Clock
from tests.support.verdicts import next_step


@pytest.fixture
def graph_error(command, tmp_path):
    def run(*args):
        assert command("graph", *args, "--out", tmp_path / "graph.dot") == 2
        assert "the graph has more than" in command.err
        return command.err

    return run


def test_graph_advises_symmetry_only_for_a_symmetric_model(graph_error):
    assert "--symmetry" in graph_error("raft", "--max-states=5")
    assert "--symmetry" not in graph_error("bully", "--max-states=5")


@pytest.mark.parametrize("option", ["--symmetry", "--merge-by=leads"])
def test_graph_does_not_advise_symmetry_with_merging(graph_error, option):
    message = graph_error("raft", option, "--max-states=200")
    assert "--symmetry" not in message
    assert "--merge-by" not in message


def test_advice_for_deep_omits_the_options_that_it_refuses(command):
    assert command("check", "bully", "--nodes=2", "--continue", "--search", "bfs") == 0
    assert next_step(command.out) == "splitbrain check bully --nodes=2 --deep"


def test_deep_is_not_advised_for_a_property_that_it_refuses(command):
    args = ("check", "bully", "--nodes=2", "--property=leadership_settles_with_majority")
    assert command(*args, "--deep") == 2
    assert command(*args) == 0
    assert "--deep" not in command.out


def test_advice_for_a_hunt_drops_the_limit_on_states(command, tmp_path):
    assert command("check", write_model(tmp_path), "--max-states=2") == 20
    assert "--search hunt without --max-states" in command.out


@pytest.mark.parametrize(("options", "is_advised"), [((), True), (("--auto-reduce",), False)])
def test_only_explicit_auto_reduce_rules_out_a_hunt(command, monkeypatch, options, is_advised):
    Clock(monkeypatch, step=60)
    assert command("check", "raft", "--time-limit=60", *options) == 20
    assert ("--search hunt" in command.out) == is_advised


def test_advice_for_the_reference_engine_drops_checkpoints(command, tmp_path, monkeypatch):
    def overflow(*args):
        raise TableLimitError("choose --engine reference")

    monkeypatch.setattr("splitbrain.checks.execution.compiling.search_and_optimise", overflow)
    assert command("check", write_model(tmp_path), "--checkpoint", tmp_path / "saved") == 2
    assert "omit --checkpoint" in command.err

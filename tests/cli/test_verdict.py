"""The assumptions and the last line of a check, and the words for a scope."""

from typing import get_args

import attrs
import pytest

from splitbrain.checks.wording.scope_words import is_fault_free
from splitbrain.cli.options.model_options import choose
from splitbrain.semantics.environment import CUTS, Budget, Environment
from splitbrain.traces.wording.assumptions import Assumption, table_lines
from splitbrain.traces.wording.scope import scope_text
from tests.support.cli_samples import Command, write_model
from tests.support.places import ROOT
from tests.support.verdicts import next_step


@pytest.mark.release
@pytest.mark.parametrize(
    ("options", "start"),
    [
        ("", "holds without faults. one_leader holds in this scope ("),
        ("--set keep=true", "violated. one_leader fails in this scope."),
        ("--set start=nobody", "vacuous. Nothing fails, but one_leader describes"),
        (
            "--depth 1",
            "undetermined. No violation was found, but one_leader is undetermined (depth",
        ),
        ("--search hunt --walks 2", "undetermined. No violation was found, which proves nothing"),
    ],
)
def test_the_verdict_is_the_last_line(command: Command, tmp_path, options, start):
    out = tmp_path / "run.svg"
    command("check", write_model(tmp_path), *options.split(), "--workers", 1, "--out", out)
    assert command.out.splitlines()[-1].startswith(f"verdict: {start}")


@pytest.mark.release
@pytest.mark.parametrize(
    ("options", "verdict"),
    [
        ("", "holds without faults"),
        ("--network set", "holds"),
        ("--drops 1", "holds"),
        ("--duplicates 1", "holds"),
        ("--partitions 1", "holds"),
        ("--pauses 1", "holds"),
        ("--crashes n1=1", "holds"),
    ],
)
def test_a_pass_says_whether_its_scope_has_no_fault(command: Command, options, verdict):
    assert command("check", ROOT / "examples/tutorial.py", "--nodes=2", *options.split()) == 0
    assert command.out.splitlines()[-1].startswith(f"verdict: {verdict}. ")
    assert next_step(command.out).endswith(" --deep")


def test_a_request_is_no_fault_but_a_handler_may_model_one():
    def plan(model, **faults):
        return choose(model, (), None, (), (), all_properties=False, **faults).plan

    assert is_fault_free(plan("raft", requests=1, network="bag", crashes=0, restarts=0))
    assert not is_fault_free(plan("kafka", network="bag"))


@pytest.mark.release
def test_only_a_maximum_is_called_one(command: Command):
    command("check", "paxos", "--depth", 1)
    assert "\nscope        3 nodes, proposers=2, up to 2 ballots\n" in command.out
    assert "the loss of any message is covered, except for learners_agree" in command.out
    # This maximum applies to each process.
    command("check", "bully", "--depth", 1)
    assert "\nscope        3 nodes, start=settled, elections=1," in command.out


@pytest.mark.release
def test_the_text_and_the_json_have_the_same_assumptions(command: Command):
    rows = command.json("check", "bully")["conditions"]
    assert {"kind": "not checked", "text": "client requests", "option": "--requests 1"} in rows
    assert {"kind": "assumes", "text": "failure detection is never wrong", "option": ""} in rows
    command("check", "bully")
    *_, table, verdict = command.out.split("\n\n")
    assert all(row["text"] in table and row["option"] in table for row in rows)
    assert table.endswith("  splitbrain check bully --deep")
    assert verdict == "verdict: holds. All 6 properties hold in this scope (1,893 states).\n"


@pytest.mark.release
def test_a_model_with_its_own_failures_is_not_said_to_have_no_crashes(command: Command):
    command("check", "kafka", "--depth", 1)
    assert "crashes, apart from what broker_failure models  --crashes 1" in command.out
    command("show", "kafka")
    assert "no crashes" not in command.out


def test_a_continuation_says_that_other_runs_were_not_checked(command: Command, tmp_path):
    model = write_model(tmp_path)
    trace = tmp_path / "run.trace"
    command("simulate", model, "--steps", 1, "--out", trace)
    row = {"kind": "not checked", "text": f"runs that do not continue {trace}", "option": ""}
    assert row in command.json("check", model, "--from", trace)["conditions"]


def test_long_names_are_counted(command: Command, tmp_path):
    expression = f"len(nodes) > 0 or {'nodes[0].leads or ' * 9}False"
    command("check", write_model(tmp_path), "--invariant", expression, "--crashes=0")
    line = command.out.splitlines()[-1]
    assert line.startswith("verdict: holds without faults. 1 property holds in this scope")


def test_a_text_wraps_and_an_option_stays_whole():
    rows = [
        Assumption("not checked", "crashes", "--crashes 1"),
        Assumption("not checked", "a long text " * 4, "--network bag --drops 1"),
    ]
    assert [*table_lines(rows, 50)] == [
        "not checked  crashes  --crashes 1",
        "             a long text a long text a long text a",
        "               long text",
        "               use --network bag --drops 1",
    ]


def test_every_fault_and_rule_has_words():
    rules = (field for field in attrs.fields(Environment) if isinstance(field.default, str))
    scopes = [{rule.name: value} for rule in rules for value in get_args(rule.type)]
    scopes += [{budget.name: 1} for budget in attrs.fields(Budget)]
    assert [scope for scope in scopes if "=" in scope_text(scope)] == []
    assert [cut for cut in CUTS if scope_text({"cuts": [cut]}).endswith(cut)] == []


@pytest.mark.parametrize(
    ("scope", "words"),
    [
        ({"crashes": "a=1,b=unlimited"}, "up to 1 crash of a, unlimited crashes of b"),
        ({"pauses": 1, "expiries": 1}, "up to 1 pause and 1 session expiry"),
        ({"network": "ring", "floods": 2}, "network = ring; floods = 2"),
    ],
)
def test_words_for_a_scope(scope, words):
    assert scope_text(scope) == words

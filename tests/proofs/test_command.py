"""`splitbrain prove` and `splitbrain.proofs.prove`, as a user runs them."""

import json
import subprocess
import sys
from itertools import count

import pytest

from splitbrain.loading.registry import find
from splitbrain.proofs import Verdict, api, attempt, prove
from tests.proofs.support import EXAMPLE, EXAMPLE_PROOF, edited, load
from tests.support.output_schema import VALIDATOR

MAJORITY = "2 * len(votes) > self.nodes"


@pytest.mark.release
def test_a_proof_is_written_and_checked_again(command, tmp_path):
    out = tmp_path / "bully.proof"
    assert command("prove", "bully-election", "--out", out) == 0
    assert command.out.startswith("holds (proved): election_safety of bully-election\n")
    for part in (
        "every number of nodes from 2",
        "lost, damaged or failed disks",
        "shipped",
        "owns(",
    ):
        assert part in command.out
    assert "(check-sat)" in out.with_suffix(".smt2").read_text(encoding="utf-8")

    # The scope that the file states has no effect.
    document = json.loads(out.read_text(encoding="utf-8"))
    out.write_text(json.dumps({**document, "excludes": []}), encoding="utf-8")
    result = command.json("prove", "bully-election", "--proof", out)
    VALIDATOR.validate(result)
    assert (result["verdict"], result["source"]) == ("proved", "file")
    assert result["lemmas"] == document["lemmas"]
    assert result["scope"]["excludes"] == document["excludes"] != []
    assert result["validated_steps"] > 20


def test_a_violation_gives_the_usual_trace(command, tmp_path):
    out = tmp_path / "x.proof"
    assert command("prove", EXAMPLE, "--set", "durable_vote=false", "--out", out) == 12
    assert command.out.startswith("violated: one_leader")
    assert "both believe that they lead" in command.out
    assert not out.exists() and "was not written" in command.err


def test_a_fault_beyond_the_samples_gives_a_counterexample_to_induction(command, tmp_path):
    file = load(tmp_path, edited(EXAMPLE, {MAJORITY: f"{MAJORITY} or len(votes) >= 50"})).__file__
    assert command("prove", file, "--proof", EXAMPLE_PROOF) == 20
    for part in ("is not preserved by vote", "receives Vote() from", "may be unreachable"):
        assert part in command.out


@pytest.mark.release
def test_inference_gives_up_on_a_fault_beyond_the_samples(command, tmp_path):
    file = load(tmp_path, edited(EXAMPLE, {MAJORITY: f"{MAJORITY} or len(votes) >= 50"})).__file__
    result = command.json("prove", file)
    VALIDATOR.validate(result)
    assert (result["exit_code"], result["lemma"], result["handler"]) == (20, "one_leader", "vote")
    assert result["counterexample"]["processes"]


def test_a_refusal_has_its_own_exit_code(command):
    assert command("prove", "raft", "--property", "election_safety", "--lost-disks", 1) == 22
    assert "no disk is lost" in command.err


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["raft"], "name the property"),
        (["raft", "--property", "election_safty"], 'did you mean "election_safety"'),
        ([EXAMPLE, "--set", "nodes=5"], "every number of nodes"),
        ([EXAMPLE, "--nodes", "5"], "every number of nodes: omit --nodes"),
        ([EXAMPLE, "--out", "x.svg"], "ends in .proof"),
        ([EXAMPLE, "--proof", "missing.proof"], "missing.proof: cannot be read"),
        ([EXAMPLE, "--proof", EXAMPLE_PROOF, "--infer"], "omit one"),
        (["bully-election", "--proof", EXAMPLE_PROOF], "lemma 1 does not fit this model"),
    ],
)
def test_usage_errors(command, arguments, message):
    assert command("prove", *arguments) == 2
    assert message in command.err


def test_without_the_solver_the_message_names_the_extra(command, monkeypatch):
    monkeypatch.setattr(api, "find_spec", lambda name: None)
    assert command("prove", EXAMPLE) == 2
    assert "splitbrain[proofs]" in command.err


@pytest.mark.release
def test_the_command_and_the_package_load_without_the_solver():
    program = "import sys; sys.modules['z3'] = None;"
    program += " import splitbrain.cli.commands.prove, splitbrain.proofs"
    assert subprocess.run([sys.executable, "-c", program], check=False).returncode == 0


@pytest.mark.release
def test_inference_reports_progress_and_stops_at_the_time_limit(monkeypatch):
    statuses = []
    ticks = count()

    def clock():
        return 10**6 * next(ticks) if statuses and statuses[-1].startswith("inferring") else 0

    monkeypatch.setattr(attempt, "monotonic", clock)
    monkeypatch.setattr(attempt, "SAMPLE_STEPS", {3: 100})
    report = prove(find(str(EXAMPLE)).protocol(), time_limit=3 * 10**6, progress=statuses.append)
    assert report.verdict is Verdict.NOT_PROVED
    assert "time limit was reached while inferring" in report.reason
    with pytest.raises(AssertionError, match="one_leader is not proved"):
        report.assert_proved()

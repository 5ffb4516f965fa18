"""`check --deep`, and the step to it from a plain check."""

import json
import shlex
import signal

import pytest
from jsonschema import validate

from splitbrain.deep import workers
from splitbrain.deep.claim import FaultClaim
from splitbrain.deep.space import Space
from splitbrain.loading.registry import installed
from splitbrain.loading.transfer import MARK
from splitbrain.search.checkpoints.code_digest import code_digest
from splitbrain.spec.claims.tolerance import declared_tolerance
from tests.support.elections import DURABLE, FORGETFUL, write_variant
from tests.support.places import ROOT
from tests.support.verdicts import next_step

TUTORIAL = ROOT / "examples/tutorial.py"
FEW_ROWS = ("--nodes", 3, "--partitions", 0, "--drops", 0, "--duplicates", 0)


def repeats(command, text):
    """Whether a printed command finds a violation."""
    return command(*shlex.split(text)[1:]) == 12


@pytest.mark.release
def test_a_violation_is_shrunk_reported_once_and_repeated_by_its_command(command, tmp_path):
    out = tmp_path / "bug.trace"
    result = command.json("check", TUTORIAL, "--deep", *FEW_ROWS, "--out", out)
    validate(result, json.loads((ROOT / "docs/output.schema.json").read_text()))
    (finding,) = result["findings"]
    assert result["exit_code"] == 12
    assert finding["summary"] == "one_leader fails with a crash and a restart"
    assert finding["files"] == [str(out)]
    grades = {row["name"]: row["grade"] for row in result["rows"]}
    assert (grades["crashes"], grades["restarts"], grades["pauses"]) == ("holds", "bug", "holds")
    assert repeats(command, finding["command"])
    assert command("replay", out, "--model", TUTORIAL) in (0, 12)


@pytest.mark.release
def test_shrinking_removes_the_faults_that_a_violation_does_not_need(command, tmp_path):
    body = "environment = Environment(budget=Budget(pauses=1))"
    base = DURABLE.replace("durable(None)", "None")
    result = command.json("check", write_variant(tmp_path, body, base=base), "--deep", *FEW_ROWS)
    assert [finding["scope"]["pauses"] for finding in result["findings"]] == [0]


@pytest.mark.release
def test_the_options_of_the_user_stay_fixed(command):
    result = command.json("check", TUTORIAL, "--deep", *FEW_ROWS, "--restarts", 0)
    assert result["verdict"] == "passed"
    assert [row["name"] for row in result["rows"]] == ["base", "crashes", "pauses", "combinations"]


@pytest.mark.release
def test_a_bound_rises_and_a_derived_default_follows_it(command, tmp_path):
    body = """\
slack: int = bound(0)
quorum: int = field(default=Factory(lambda m: m.nodes // 2 + 1 - m.slack, takes_self=True))
@upon(Vote)
def count(self, s, msg, src):
    votes = s.votes | {src}
    return Outcome(evolve(s, votes=votes, leads=len(votes) >= self.quorum))"""
    above = 'from attrs import Factory, field\n@tolerates(bounds={"nodes": (4,)})'
    name = write_variant(tmp_path, body, above)
    result = command.json("check", name, "--deep", *FEW_ROWS[2:], "--crashes", 0, "--pauses", 0)
    rows = {row["name"]: row for row in result["rows"]}
    assert rows["slack=1"]["holds_in"]["knobs"]["quorum"] == 1
    assert rows["nodes=4"]["grade"] in ("holds", "sampled")


@pytest.mark.release
def test_compare_marks_the_counterexample(command, tmp_path):
    fixed = write_variant(tmp_path)
    assert command("check", TUTORIAL, "--deep", *FEW_ROWS, "--compare", fixed) == 12
    assert "Variant instead of Election" in command.out


@pytest.mark.release
@pytest.mark.parametrize("can_start", [True, False])
def test_the_result_does_not_depend_on_the_workers(command, monkeypatch, can_start):
    arguments = ("check", TUTORIAL, "--deep", *FEW_ROWS, "--restarts", 0)
    alone = command.json(*arguments, "--workers", 1)
    monkeypatch.delenv(MARK)
    monkeypatch.setattr(workers, "MIN_WORKER_BYTES", 1)
    started = []

    def start(*arguments, start=workers.JobProcess):
        started.append(arguments)
        if not can_start:
            raise PermissionError
        return start(*arguments)

    monkeypatch.setattr(workers, "JobProcess", start)
    assert command.json(*arguments, "--workers", 2, "--max-memory", "64G") == alone
    assert started


def test_ctrl_c_prints_the_table_so_far_and_does_not_pass(command, monkeypatch):
    def interrupting(*arguments, run=workers.run_trial):
        outcome = run(*arguments)
        signal.raise_signal(signal.SIGINT)
        return outcome

    monkeypatch.setattr(workers, "run_trial", interrupting)
    assert command("check", TUTORIAL, "--deep", "--restarts", 0) == 130
    assert "not searched" in command.out
    assert "verdict: undetermined. The check was interrupted" in command.out


@pytest.mark.parametrize("option", [("--search", "hunt"), ("--depth", 3), ("--continue",)])
def test_an_option_for_one_search_is_refused(command, option):
    assert command("check", TUTORIAL, "--deep", *option) == 2
    assert f"{option[0]} cannot be combined with --deep" in command.err


@pytest.mark.release
def test_the_next_step_of_a_plain_check_finds_the_fault_that_breaks_the_model(command):
    assert command("check", TUTORIAL) == 0
    assert command.out.splitlines()[-1].startswith("verdict: holds without faults. ")
    assert next_step(command.out).endswith(" --deep")
    assert repeats(command, f"{next_step(command.out)} --workers 1")


def test_the_declaration_does_not_change_the_digest_of_a_model():
    declared = FORGETFUL.replace("timeout, to,", "timeout, to, tolerates,")
    declared = declared.replace(
        "@frozen\nclass Election", '@tolerates("drops")\n@frozen\nclass Election'
    )
    assert code_digest(declared.encode()) == code_digest(FORGETFUL.encode())
    own = declared.replace("to, tolerates,", "to,")
    assert code_digest(own.encode()) != code_digest(FORGETFUL.encode())


@pytest.mark.release
@pytest.mark.parametrize("model", installed(), ids=lambda model: model.name)
def test_every_shipped_model_has_a_valid_declaration(model):
    owner, _ = declared_tolerance(model.protocol)
    assert "__splitbrain_tolerance__" in vars(model.protocol)
    assert owner is model.protocol
    FaultClaim(Space(model, model.build({}), {}, {}, (), all_properties=False))


@pytest.mark.release
@pytest.mark.parametrize(
    "variant",
    [pytest.param("raft:CountsEarlierTerms", marks=pytest.mark.soak), "paxos:AdoptsAnyValue"],
)
def test_a_bug_that_needs_higher_bounds_is_found(command, variant, full_work):
    result = command.json("check", variant, "--deep")
    assert result["exit_code"] == 12
    assert repeats(command, result["findings"][0]["command"])


@pytest.mark.release
def test_a_command_omits_the_rule_of_a_fault_that_shrinking_has_removed(command, tmp_path):
    body = "environment = Environment(budget=Budget(partitions=1))"
    name = write_variant(tmp_path, body, base=DURABLE.replace("durable(None)", "None"))
    result = command.json("check", name, "--deep", "--nodes", 3, "--heal", "never")
    assert repeats(command, result["findings"][0]["command"])


@pytest.mark.release
def test_a_handler_that_runs_in_no_scope_is_named(command, tmp_path):
    body = """\
@timeout(when=lambda s: len(s.votes) > 9)
def resign(self, s):
    return Outcome(evolve(s, leads=False))
@timeout(when=lambda s: s.voted == s.id and not s.votes)
def resume(self, s):
    return Outcome(evolve(s, votes=frozenset({s.id})))"""
    notes = command.json("check", write_variant(tmp_path, body), "--deep", *FEW_ROWS)["notes"]
    assert "never happened in any search: resign" in notes


def test_a_deep_check_is_the_next_step_if_nothing_has_happened(command, tmp_path):
    body = """\
@timeout(when=lambda s: False)
def campaign(self, s):
    return Outcome(s)
@upon(Suspect)
def take_over(self, s, peer):
    return Outcome(evolve(s, leads=True))"""
    assert command("check", write_variant(tmp_path, body, "from splitbrain import Suspect")) == 21
    assert next_step(command.out).endswith(" --deep")

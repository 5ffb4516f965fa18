"""Released models still run when their nodes crash, restart and lose their disks."""

import pytest

FAULTS = ("--crashes", 1, "--restarts", 1, "--lost-disks", 1)
EXAMPLES = ("majority_vote", "replicated_register", "fencing_token", "lease", "job_queue")
#: Each distinct model, under the first release that has it. A lock's table has its own faults.
MODELS = {
    "34e2fff": [
        "two_phase.py:TwoPhase",
        "own_bully.py:Own",
        "configured.py:Configured",
        "raft_election.py:RaftElection",
        "own_raft.py:AnyLog",
        "examples/majority_vote.py:MajorityVote",
    ],
    "9680424": [
        *(f"examples/{name}.py" for name in EXAMPLES),
        "own_elasticsearch.py",
        "ballot_model.py",
        "any_log.py",
    ],
    "7604aed": [
        *(f"examples/{name}.py" for name in EXAMPLES),
        "counters.py",
        "ledger/model.py:Ledger --requests=1",
        "docs/guide.py",
    ],
    "0b7b5c48": ["examples/implementations/server.py", "voter/adapter.py"],
    "eba818e2": ["server.py"],
    "8ef3e11b": ["correct_raft.py:Raft", "transaction_commit.py", "permits.py:Greedy"],
    "894fc0d9": ["adapters.py:WithOptions", "my_raft/adapter.py"],
    "b48d6fca": ["selecting.py", "converted_views.py:Worker"],
}
#: A program for 34e2fff, in which Raft had no `boot`.
OWN_STATE = """
from attrs import asdict, frozen

from checker import durable
from models.raft import Raft, Server


@frozen
class Racked(Server):
    rack: int = durable(0)


@frozen
class RackedRaft(Raft):
    def initial(self, id):
        return Racked(**asdict(super().initial(id), recurse=False))
"""


@pytest.mark.release(ci=5)
@pytest.mark.parametrize(
    ("release", "model"), [(release, model) for release in MODELS for model in MODELS[release]]
)
def test_a_released_model_runs_with_faults(model, project, command):
    limits = ("--engine", "reference", "--max-states", 2000, "--continue")
    result = command.json("check", *model.split(), *FAULTS, *limits)
    # These faults may break a property, but must not cause an error.
    assert result["exit_code"] in (0, 12, 13, 20), command.out
    # A crash that breaks the only property ends the search.
    last_fault = "crash" if result["verdict"] == "violated" else "restart"
    assert result["coverage"][last_fault] > 0


@pytest.mark.parametrize("release", ["34e2fff"])
def test_a_subclass_of_raft_with_its_own_state_restarts(project, command):
    (project / "own_state.py").write_text(OWN_STATE)
    options = ("--nodes", 2, "--set", "terms=1", "--requests", 0, "--crashes", 1, "--restarts", 1)
    own = command.json("check", "own_state.py:RackedRaft", *options, "--property=election_safety")
    plain = command.json("check", "raft", *options, "--property=election_safety")
    assert own["verdict"] == "holds"
    assert own["distinct"] == plain["distinct"]

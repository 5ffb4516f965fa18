"""etcd's core against a Promela model, and against Raft with messages in flight."""

import re
import shutil
import subprocess
from pathlib import Path

import pytest
from attrs import frozen

from splitbrain import Budget, Environment, Outcome
from splitbrain.models.etcd.model import Etcd
from splitbrain.models.raft.model import NOOP, Raft
from tests.published.states import reachable


@frozen
class SteppingDown(Raft):
    """Raft whose leader can step down at any time, as with CheckQuorum and late responses."""

    def quorum_lost(self, s, replies):
        return Outcome(self.follow(s))


@pytest.mark.release
@pytest.mark.skipif(not (shutil.which("spin") and shutil.which("gcc")), reason="needs SPIN and gcc")
@pytest.mark.parametrize("pre_vote", [pytest.param(True, marks=pytest.mark.ci), False])
def test_spin_counts_the_same_states(tmp_path, pre_vote):
    shutil.copy(Path(__file__).with_name("etcd_core.pml"), tmp_path)
    commands = f"spin -DPREVOTE={pre_vote:d} -a etcd_core.pml", "gcc -o pan pan.c", "./pan -w16"
    for command in commands:
        output = subprocess.check_output(command.split(), cwd=tmp_path, text=True)
    assert "errors: 0" in output
    states = reachable(Etcd(first_leader=1, pre_vote=pre_vote), Etcd.environment)
    # SPIN also stores the state before the initialisation.
    assert int(re.search(r"(\d+) states, stored", output)[1]) == len(states) + 1


@pytest.mark.release
def test_atomic_requests_reach_the_same_logs_as_messages():
    def logs(model, **rules):
        return {
            tuple(tuple((e.term, e.content == NOOP) for e in s.log) for s in state.locals)
            for state in reachable(model, Environment(budget=Budget(requests=1), **rules))
        }

    with_messages = logs(SteppingDown(start="settled", noop=True), network="set")
    assert len(with_messages) == 48
    assert logs(Etcd(first_leader=1)) == with_messages

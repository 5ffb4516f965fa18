"""RocketMQ's controller mode against a Promela model, and DLedger against Raft."""

import re
import shutil
import subprocess
from pathlib import Path

import pytest

from splitbrain import Budget, Environment
from splitbrain.models.raft.model import Raft
from splitbrain.models.rocketmq_controller.model import RocketMQController
from splitbrain.models.rocketmq_dledger.model import RocketMQDLedger
from tests.published.states import reachable


@pytest.mark.release
@pytest.mark.skipif(not (shutil.which("spin") and shutil.which("gcc")), reason="needs SPIN and gcc")
@pytest.mark.parametrize(
    ("unclean", "minimum"), [pytest.param(False, 1, marks=pytest.mark.ci), (True, 1), (False, 2)]
)
def test_spin_counts_the_same_states(tmp_path, unclean, minimum):
    shutil.copy(Path(__file__).with_name("rocketmq_controller.pml"), tmp_path / "core.pml")
    spin = f"spin -o2 -DUNCLEAN={unclean:d} -DMINIMUM={minimum} -a core.pml"
    for command in (spin, "gcc -DNOREDUCE -o pan pan.c", "./pan -w16"):
        output = subprocess.check_output(command.split(), cwd=tmp_path, text=True)
    model = RocketMQController(unclean_election=unclean, min_in_sync_replicas=minimum)
    states = reachable(model, Environment(budget=Budget(requests=1, crashes=1, restarts=0)))
    assert "errors: 0" in output
    assert int(re.search(r"(\d+) states, stored", output)[1]) == len(states) > 300


def test_dledger_with_the_commit_rule_of_raft_reaches_the_same_logs():
    def logs(model):
        states = reachable(model, Environment(network="set", budget=Budget(requests=1)))
        return {tuple((s.log, s.commit) for s in state.locals) for state in states}

    assert logs(RocketMQDLedger(commit_own_term=True)) == logs(Raft(start="settled"))

"""The core of `consul` has exactly the states of a second model, `consul_core.pml`, in SPIN."""

import re
import shutil
import subprocess
from pathlib import Path

import pytest

from splitbrain.failures.jobs import Job, run_job
from splitbrain.search.request import SearchRequest

COUNTS = [(2, 2_610), pytest.param(3, 15_291, marks=pytest.mark.release)]


@pytest.mark.parametrize(("terms", "states"), COUNTS)
def test_model_has_the_states_of_the_promela_model(terms, states):
    parameters = ("terms", terms), ("established", 0), ("cleanup_dead_servers", False)
    result = run_job(Job("consul", parameters, (), ("election_safety",)), SearchRequest())
    assert (result.distinct, str(result.properties["election_safety"].verdict)) == (states, "holds")


@pytest.mark.release
@pytest.mark.skipif(not (shutil.which("spin") and shutil.which("gcc")), reason="needs SPIN")
@pytest.mark.parametrize(("terms", "states"), COUNTS)
def test_spin_counts(terms, states, tmp_path):
    shutil.copy(Path(__file__).with_name("consul_core.pml"), tmp_path)
    for command in (f"spin -DTERMS={terms} -a consul_core.pml", "gcc -DNOREDUCE -o pan pan.c"):
        subprocess.run(command.split(), cwd=tmp_path, check=True)
    output = subprocess.check_output(["./pan"], cwd=tmp_path, text=True)
    assert re.search(r"errors: 0\s+(\d+) states, stored", output)[1] == str(states)

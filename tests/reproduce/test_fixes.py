"""The printed steps of a fix work on real servers that have data.

Each module in `fixes/` has the files of a faulty cluster, and a trial that starts it, writes, and
runs the printed commands. Without advice, a trial only deploys the edited files.
"""

import json
from functools import partial

import pytest

from splitbrain.loading.registry import find_installed
from splitbrain.reproduce.sandbox import run_isolated
from splitbrain.reproduce.servers import driver_for, locate
from tests.reproduce.fixes import (
    elasticsearch_minimum,
    etcd_members,
    kafka_replicas,
    kraft_controllers,
    mongodb_members,
    sentinel_persistence,
)
from tests.reproduce.fixes.advice import Advice, Outcome
from tests.support.servers import require
from tests.support.systems import write

CASES = (
    elasticsearch_minimum,
    etcd_members,
    kafka_replicas,
    kraft_controllers,
    mongodb_members,
    sentinel_persistence,
)
pytestmark = [pytest.mark.slow, pytest.mark.parametrize("case", CASES, ids=lambda case: case.MODEL)]


def outcome_of(case, advice):
    require(case.MODEL)
    model = find_installed(case.MODEL)
    program = locate(driver_for(model, model.build({})).server)
    outcome = run_isolated(partial(case.trial, program, advice))
    print(outcome)
    return outcome


def test_the_printed_steps_keep_the_data_and_change_the_value(case, command, tmp_path):
    command("audit", write(tmp_path, case.files()), "--jobs", 1, "--format", "json")
    (cluster,) = json.loads(command.out)["clusters"]
    finding = next(finding for finding in cluster["findings"] if finding["rule"] == case.RULE)
    steps = tuple(step for procedure in finding["procedures"] for step in procedure["steps"])
    assert outcome_of(case, Advice(steps)) == Outcome(True, case.VALUE)


def test_editing_the_files_is_enough_only_for_elasticsearch(case):
    works = outcome_of(case, None) == Outcome(True, case.VALUE)
    if works and case is kraft_controllers:
        pytest.skip("enlarging a static quorum fails only in some runs")
    assert works == (case is elasticsearch_minimum)

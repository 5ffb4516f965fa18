"""The printed steps of a fix work on real servers that have data.

Each module in `fixes/` has the files of a faulty cluster, and a trial that starts it, writes, and
runs the printed commands. Without advice, a trial only deploys the edited files.
"""

import json
import os
from functools import partial

import pytest

from splitbrain.loading.registry import find_installed
from splitbrain.reproduce.sandbox import run_isolated
from splitbrain.reproduce.servers import attach, driver_for, locate
from tests.reproduce.fixes import (
    elasticsearch_minimum,
    kraft_controllers,
    sentinel_persistence,
)
from tests.reproduce.fixes.advice import Advice, Outcome
from tests.reproduce.fixes.kafka_servers import TOPIC
from tests.reproduce.fixes.risky import RISKY
from tests.support.servers import require
from tests.support.systems import write
from tests.tiers.markers import marked

CASES = (*RISKY, elasticsearch_minimum, sentinel_persistence)
pytestmark = pytest.mark.release


def by_case(cases):
    return pytest.mark.parametrize("case", cases, ids=lambda case: case.MODEL)


def driver_of(case):
    model = find_installed(case.MODEL)
    return driver_for(model, model.build({}))


def program_of(case):
    require(case.MODEL)
    return locate(driver_of(case).server)


def follow(trial, program, advice, emit):
    outcome = trial(program, advice, emit)
    return outcome, advice.followed


def server_name(driver, program, emit):
    return attach(driver, program)


@by_case(RISKY)
@pytest.mark.skipif(
    bool({"ETCD", "KAFKA"} & {*os.environ}), reason="not applicable: another release was selected"
)
def test_the_server_has_the_release_for_which_the_steps_are_printed(case):
    name = run_isolated(partial(server_name, driver_of(case), program_of(case)))
    assert f" {case.RELEASE}." in name


@by_case(CASES)
def test_the_printed_steps_keep_the_data_and_change_the_value(case, command, tmp_path):
    command("audit", write(tmp_path, case.files()), "--jobs", 1, "--format", "json")
    (cluster,) = json.loads(command.out)["clusters"]
    finding = next(finding for finding in cluster["findings"] if finding["rule"] == case.RULE)
    steps = tuple(step for procedure in finding["procedures"] for step in procedure["steps"])
    advice = Advice(steps)
    outcome, followed = run_isolated(partial(follow, case.trial, program_of(case), advice))
    assert outcome == Outcome(True, case.VALUE)
    if case in RISKY:
        assert followed == advice.commands


@by_case(marked(CASES, soak=[case for case in CASES if case.MODEL == "kafka"]))
def test_editing_the_files_is_enough_only_for_elasticsearch(case):
    outcome = run_isolated(partial(case.trial, program_of(case), None))
    assert outcome == case.CONTROL


def test_new_static_voters_elect_a_leader_without_the_topics():
    program = program_of(kraft_controllers)
    assert run_isolated(partial(kraft_controllers.control, program)) == ([TOPIC], [])

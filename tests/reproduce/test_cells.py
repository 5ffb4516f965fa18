"""Eureka and RocketMQ do what the failure tables of their recommended configurations say."""

from functools import partial

import pytest

from splitbrain.failures.evaluation import Evaluator, Policy
from splitbrain.failures.searcher import Searcher
from splitbrain.loading.registry import find_installed
from splitbrain.reproduce.counterexample import restore
from splitbrain.reproduce.jobs import prepare, stage
from splitbrain.reproduce.sandbox import run_isolated
from splitbrain.reproduce.selection import reproducible
from splitbrain.reproduce.servers import driver_for
from tests.reproduce.cells import SCHEDULES, observe
from tests.support.places import ROOT
from tests.support.servers import require
from tests.support.systems import configured
from tests.tiers.markers import marked

FILES = {
    "eureka": "eureka/contract/recommended-3",
    "rocketmq": "rocketmq/contract/recommended-3",
    "rocketmq-controller": "rocketmq/contract/recommended-3-controller",
}
#: In the order of observation. The last one of Eureka heals the partition.
EUREKA = {
    "live_instances_stay": "data-loss",
    "lookups_can_succeed": "availability",
    "registries_converge": "split-brain",
}
ROCKETMQ = {
    "sends_can_resume": "availability",
    "one_master_acknowledges": "split-brain",
    "acknowledged_records_survive": "data-loss",
    "acknowledged_messages_are_online": "data-loss",
}
#: A killed broker keeps its page cache.
OMITTED = {"eureka": {"disk-stall"}, "rocketmq": {"power-loss", "partial-partition:instance"}}
ROWS = {
    (model, name.partition(":")[0]): None
    for model in FILES
    for name in SCHEDULES
    if name not in OMITTED[model.partition("-")[0]]
}


@pytest.mark.soak
@pytest.mark.parametrize(
    ("model", "row"), marked(ROWS, release=[("eureka", "node-down"), ("rocketmq", "restart")])
)
def test_a_cell_is_violated_exactly_if_the_servers_show_it(model, row, tmp_path):
    require(model)
    found, system = find_installed(model), model.partition("-")[0]
    given = {"sticky": "true"} if system == "eureka" else {"version": "5.3.3"}
    check = configured(model, ROOT / "tests/systems" / FILES[model], **given).checks[0]
    case = next(check.cases())
    cells = Evaluator(check, Searcher(), Policy()).evaluate(case, [row]).cells
    values = {parameter.name: case[parameter.name] for parameter in found.parameters()}
    questions, seen = EUREKA if system == "eureka" else ROCKETMQ, set()
    for name, schedule in SCHEDULES.items():
        if name.partition(":")[0] == row and name not in OMITTED[system]:
            lone = {"above_threshold": True} if name.endswith(":instance") else {}
            driver = driver_for(found, found.build(values | lone))
            evidence, files = run_isolated(partial(observe, driver, schedule, questions))
            seen |= {questions[prop] for prop in evidence if evidence[prop]}
            print(name, evidence)
            for path, content in files.items():
                (tmp_path / f"{name}-{path.replace('/', '-')}").write_bytes(content)
    violated = {cell.question: cell for cell in cells if cell.verdict != "holds"}
    for question in violated.keys() - seen:
        trace = reproducible(violated[question].result.trace)
        assert trace, f"{question} was not observed, and its trace cannot be staged"
        outcome = stage(prepare(restore(trace)))
        assert outcome.verdict == "reproduced", outcome
    assert seen <= violated.keys()

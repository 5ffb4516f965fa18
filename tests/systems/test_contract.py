"""The contract of every system, checked on the deployments in `NAME/contract/`."""

import os
import pickle
import shlex
from importlib.metadata import entry_points
from itertools import product
from pathlib import Path

import pytest
from attrs import evolve

from splitbrain.audit.rules import RULES
from splitbrain.configuration.diagnostics import unknown
from splitbrain.configuration.scenarios import (
    DEEP_ROWS,
    QUESTIONS,
    TWO_DOWN,
    Search,
)
from splitbrain.failures.evaluation import Evaluator, Policy
from splitbrain.failures.jobs import option_text
from splitbrain.failures.preparation import prepare
from splitbrain.failures.searcher import Searcher
from tests.support.systems import audited, judged
from tests.tiers.markers import marked

HERE = Path(__file__).parent
ENTRY_POINTS = entry_points(group="splitbrain.systems")
NAMES = sorted(entry.name for entry in ENTRY_POINTS)
FOLDERS = sorted(path for path in HERE.glob("*/contract/*") if path.is_dir())


def cases(*prefixes, quick=lambda folder: True):
    return [
        pytest.param(
            folder,
            id=f"{folder.parts[-3]}/{folder.name}",
            marks=() if quick(folder) else pytest.mark.release,
        )
        for folder in FOLDERS
        if folder.name.startswith(prefixes)
    ]


def cluster_in(folder):
    system = ENTRY_POINTS[folder.parts[-3]].load()
    (prepared,) = [prepared for prepared in audited(folder) if prepared.target.system is system]
    assert not prepared.problems
    return prepared


def cells_of(judgement):
    return [cell for table in judgement.tables for cell in table.cells]


@pytest.mark.parametrize("name", NAMES)
def test_each_system_has_contract_deployments(name):
    present = [folder.name for folder in FOLDERS if folder.parts[-3] == name]
    for wanted in ("recommended-3", "recommended-5", "recommended-7", *QUESTIONS):
        assert any(folder.startswith(wanted) for folder in present), wanted


@pytest.mark.release
@pytest.mark.parametrize("folder", cases(""))
def test_checks_are_plain_data_and_cover_every_cell(folder):
    for check in cluster_in(folder).checks:
        assert pickle.loads(pickle.dumps(check.spec)).parameters == check.spec.parameters
        for values in () if check.spec.single else check.cases():
            covered = {
                (entry.scenario, question)
                for entry in check.rules.scenarios(values)
                if not (isinstance(entry, Search) and entry.real_size)
                for question in (entry.properties if isinstance(entry, Search) else entry.questions)
            }
            rows = {*DEEP_ROWS}
            assert {scenario for scenario, _ in covered} <= rows
            assert covered >= {(row, q) for row in rows - {"host-down"} for q in QUESTIONS}


@pytest.mark.release
@pytest.mark.parametrize("folder", cases("recommended-3"))
def test_unknown_input_on_one_node_prevents_a_verdict(folder):
    target = cluster_in(folder).target
    *others, last = target.cluster.nodes
    last = evolve(last, unknown=(unknown(last.place, "not applied"),))
    judgement = judged(
        prepare(evolve(target, cluster=evolve(target.cluster, nodes=(*others, last))))
    )
    assert (judgement.exit_code, judgement.place) == (10, last.place)


@pytest.mark.parametrize("folder", cases("recommended", quick=lambda f: f.name == "recommended-3"))
def test_recommended_deployment_passes(folder):
    judgement = judged(cluster_in(folder))
    statuses = {cell.status for cell in cells_of(judgement)}
    assert judgement.exit_code == 0, judgement.headline
    assert "holds" in statuses and statuses <= {"holds", "known limit", "not applicable"}


@pytest.mark.soak
@pytest.mark.parametrize(
    "folder",
    marked(
        cases("recommended-3"),
        release=[
            "elasticsearch/recommended-3",
            "etcd/recommended-3",
            "redis/recommended-3-cluster",
        ],
    ),
)
def test_deep_table_of_recommended_deployment_is_decided(folder):
    judgement = judged(cluster_in(folder), deep=True)
    assert judgement.exit_code == 0, judgement.headline


@pytest.mark.release
@pytest.mark.parametrize("folder", cases("recommended"))
def test_recommended_deployment_survives_two_voters_down_from_five(folder):
    for check in cluster_in(folder).checks:
        values = next(check.cases())
        cells = Evaluator(check, Searcher(), Policy()).evaluate(values, [TWO_DOWN]).cells
        assert len(cells) == len(QUESTIONS)
        for cell in cells:
            if "do not vote" in cell.reason or values["nodes"] < 5:
                assert cell.status == "not applicable" and "no search" not in cell.reason
            else:
                assert cell.status in ("holds", "known limit"), cell


@pytest.mark.soak
@pytest.mark.parametrize(
    ("name", "row"),
    marked(
        [
            ("mongodb", "startup"),
            *product(("etcd", "mongodb", "consul", "kafka", "redis"), ("node-down", TWO_DOWN)),
        ],
        release=[("mongodb", "startup"), ("etcd", TWO_DOWN), ("mongodb", TWO_DOWN)],
    ),
)
def test_deep_searches_five_voters_as_five_with_the_reduced_verdicts(name, row):
    checks = cluster_in(HERE / name / "contract/recommended-5").checks
    (check,) = (check for check in checks if check.spec.model != "kafka")  # Topics have no voters.
    reduced, real = (
        Evaluator(check, Searcher(), Policy(deep)).evaluate(next(check.cases()), [row])
        for deep in (False, True)
    )
    assert [cell.status for cell in real.cells] == [cell.status for cell in reduced.cells]
    assert all("--nodes 5" in cell.job.command for cell in real.cells)
    assert real.notes[0] == f"searched at the real size: {row}"


@pytest.mark.release
@pytest.mark.parametrize(
    "folder",
    [
        pytest.param("elasticsearch/contract/recommended-5", marks=pytest.mark.soak),
        "elasticsearch/contract/recommended-5-zen2",
        pytest.param("consul/contract/recommended-5", marks=pytest.mark.soak),
    ],
)
def test_deep_partitions_five_voters_without_healing(folder):
    (check,) = cluster_in(HERE / folder).checks
    reduced, real = (
        Evaluator(check, Searcher(), Policy(deep)).evaluate(next(check.cases()), ["partition"])
        for deep in (False, True)
    )
    assert {*reduced.parts} <= {*real.parts}
    assert [cell.status for cell in real.cells] == [cell.status for cell in reduced.cells]
    assert all(word in real.cells[0].job.command for word in ("--nodes 5", "--heal never"))


@pytest.mark.release
@pytest.mark.parametrize("folder", cases(*QUESTIONS))
def test_column_is_violated_and_the_advice_works(folder, command):
    prepared = cluster_in(folder)
    judgement = judged(prepared)
    column = [cell for cell in cells_of(judgement) if folder.name.startswith(cell.question)]
    violated = [cell for cell in column if cell.severity in ("error", "warning")]
    assert violated and all(cell.scenario in judgement.headline for cell in violated)
    for finding in judgement.findings:
        assert finding.diagnostic.rule in {**RULES, **prepared.target.system.rules}
        assert os.path.isfile(finding.diagnostic.location.file)
    assert command(*shlex.split(violated[0].job.command)[1:]) in (12, 13), command.err
    fixes = [table.fix for table in judgement.tables if table.exit_code]
    assert all(fixes), "an error has no verified fix"
    options = {f"--set={name}={option_text(v)}" for fix in fixes for name, v in fix.changes.items()}
    assert command("audit", folder, "--jobs", 1, *options) == 0, command.out

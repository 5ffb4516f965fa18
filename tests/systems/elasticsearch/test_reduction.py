"""The table's reduced instances and initial states give the verdicts of the real cluster."""

import pytest

from splitbrain import check
from splitbrain.models.elasticsearch.model import Elasticsearch
from splitbrain.models.elasticsearch_zen2.model import ElasticsearchZen2
from splitbrain.systems.elasticsearch.zen_scenarios import FAULTS, availability
from tests.support.systems import judged
from tests.systems.elasticsearch.reading import read


def violated_cells(text, **given):
    (table,) = judged(read(text, **given)).tables
    return {(cell.scenario, cell.question) for cell in table.cells if cell.severity}


def violates(model, name, **faults):
    faults = {"partitions": 0, "requests": 0, **faults}
    faults |= {"cuts": ("symmetric",)} if faults["partitions"] else {}
    verdict = str(check(model, properties=(name,), max_states=1_000_000, **faults).verdict)
    assert verdict in ("holds", "violated")
    return verdict == "violated"


def assert_agreement(cells, models, rows):
    for row in rows:
        for question, (name,) in {
            "split-brain": ("no_lasting_split_brain",),
            **availability(row),
        }.items():
            real = any(violates(model, name, **FAULTS[row]) for model in models)
            assert real == ((row, question) in cells), (row, question)


@pytest.mark.release
@pytest.mark.parametrize(("nodes", "quorum"), [(n, q) for n in (3, 4, 5) for q in range(1, n + 1)])
def test_zen(nodes, quorum):
    given = {"nodes": nodes, "minimum_master_nodes": quorum}
    models = [Elasticsearch(established=master, **given) for master in (1, 3)[: 1 + (nodes == 3)]]
    rows = ("node-down", "restart", "partition") if nodes < 5 else ("node-down",)
    assert_agreement(violated_cells("node.ingest: true", **given), models, rows)


@pytest.mark.release
@pytest.mark.parametrize("voting_only", ["none", "4", "3,4", "2,3,4"])
def test_zen2(voting_only):
    given = {"nodes": 4, "voting_only": voting_only, "initial_master_nodes": "none"}
    cells = violated_cells("node.roles: master", formed=True, **given)
    model = ElasticsearchZen2(established=1, **given)
    assert_agreement(cells, [model], ("node-down", "restart", "partition"))


@pytest.mark.release
@pytest.mark.parametrize(
    "lists",
    [
        pytest.param("1", marks=pytest.mark.ci),
        "self",
        "1,2",
        "1,2/none/3,4/none",
        "1,2/none/2,3/none",
    ],
)
def test_zen2_bootstrap(lists):
    given = {"nodes": 4, "initial_master_nodes": lists}
    split = ("startup", "split-brain") in violated_cells("node.roles: master", **given)
    assert split == violates(ElasticsearchZen2(**given), "one_cluster_forms")

"""Eureka's failure table, and its reduced instances."""

from functools import partial
from pathlib import Path

import pytest
from attrs import evolve

from splitbrain.failures.evaluation import Evaluator, Policy
from splitbrain.failures.searcher import Searcher
from splitbrain.systems.eureka.scenarios import scenarios
from tests.support.systems import configured

MESH = Path(__file__).parent / "contract/recommended-3/application.yml"


def violated(scenario, changes, largest=3):
    (check,) = configured("eureka", MESH).checks
    check = evolve(check, rules=evolve(check.rules, scenarios=partial(scenarios, largest=largest)))
    cells = (
        Evaluator(check, Searcher(), Policy()).evaluate(check.complete(changes), [scenario]).cells
    )
    assert {cell.verdict for cell in cells} <= {"holds", "violated"}
    return " ".join(cell.question for cell in cells if cell.verdict == "violated")


@pytest.mark.release
@pytest.mark.parametrize(
    ("scenario", "changes", "expected"),
    [
        pytest.param(
            "startup",
            {"nodes": 3, "peers": "2/3/1"},
            "split-brain availability",
            marks=pytest.mark.ci,
        ),
        ("startup", {"peers_found": False}, "split-brain availability"),
        ("startup", {"enable_self_preservation": False}, ""),
        ("restart", {"registry_sync_retries": 0}, ""),
        ("host-down", {"nodes": 3, "shared_hosts": "1,2"}, ""),
        ("partition", {"enable_self_preservation": False, "preserving": "1"}, "data-loss"),
        ("partition", {"enable_self_preservation": False, "preserving": "1,2"}, ""),
        ("partition", {"sync_when_timestamp_differs": False}, "split-brain"),
        ("rolling-restart", {"registry_sync_retries": 0}, ""),
        ("partial-partition", {}, "data-loss availability"),
        (
            "restart",
            {"nodes": 3, "peers": "2/3/1", "enable_self_preservation": False},
            "split-brain data-loss availability",
        ),
        ("restart", {"enable_self_preservation": False}, ""),
        (
            "startup",
            {"peers_found": False, "enable_self_preservation": False},
            "split-brain data-loss availability",
        ),
    ],
)
def test_each_fact_changes_its_cell(scenario, changes, expected):
    assert violated(scenario, changes) == expected


@pytest.mark.release
@pytest.mark.parametrize("scenario", ["startup", "node-down", "restart"])
@pytest.mark.parametrize("peers", ["", "2/3/4/1", "2,3,4/1,3,4/1,2,4/1,2"])
def test_reduced_and_real_clusters_agree(scenario, peers):
    changes = {"nodes": 4, "peers": peers}
    assert violated(scenario, changes) == violated(scenario, changes, largest=4)

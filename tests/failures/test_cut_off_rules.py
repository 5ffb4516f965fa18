"""A search that a limit cuts off can only make a cell undetermined."""

from pathlib import Path

import pytest
from attrs import evolve

from splitbrain.audit.checking import judge
from splitbrain.checks.check import check
from splitbrain.configuration.health import Health
from splitbrain.failures import searcher
from splitbrain.failures.cells import Cell
from splitbrain.failures.damage import _now
from splitbrain.failures.evaluation import Evaluation, Policy
from splitbrain.failures.jobs import Job, JobResult, run_job
from splitbrain.search.api import Limits, StopReason
from splitbrain.search.request import SearchRequest
from tests.failures.scripted import THREE, UNSYNCED, finding, judged, ledger, when
from tests.support.systems import audited
from tests.tiers.markers import marked

pytestmark = pytest.mark.usefixtures("project")

SYSTEMS = Path(__file__).parents[1] / "systems"
FOLDERS = sorted(
    path for path in SYSTEMS.glob("*/contract/*") if not ("-5" in path.name or "-7" in path.name)
)
DEGRADED = Health(losses=(finding("health/member-down"),), changes={"nodes": 2})


def judge_with(prepared, search, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setattr(searcher, "run_job", search)
        request = SearchRequest(engine="reference", cache=False)
        return judge(prepared, searcher.Searcher(request), Policy())


def graded_violations(judgement):
    parts = (part for table in judgement.tables for case in table.cases for part in case.parts)
    return {(part.scenario, part.job, part.severity) for part in parts if part.severity}


def assert_no_further_claim(cut, whole):
    for ours, theirs in zip(cut.tables, whole.tables, strict=True):
        for cell, expected in zip(ours.cells, theirs.cells, strict=True):
            assert cell.status in (expected.status, "undetermined"), (cell, expected)
    assert cut.verdict in (whole.verdict, "undetermined")
    assert whole.caution or not cut.caution
    # Findings and cautions are derived from these.
    assert graded_violations(cut) <= graded_violations(whole)


def assert_limits_only_undetermine(prepared, monkeypatch, request, state_limits):
    """Cut off each search alone, then all after each one, then all at each number of states."""
    results = {}

    def unlimited(job, _):
        if job not in results:
            results[job] = run_job(job, request)
        return results[job]

    def without(jobs):
        return lambda job, _: (
            JobResult.undetermined(job, "no time") if job in jobs else unlimited(job, _)
        )

    def within(states):
        return lambda job, _: run_job(job, evolve(request, limits=Limits(states=states)))

    whole = judge_with(prepared, unlimited, monkeypatch)
    jobs = [*results]
    searches = [
        *(without([job]) for job in jobs),
        *(without(jobs[count:]) for count in range(len(jobs))),
        *map(within, state_limits),
    ]
    for search in searches:
        assert_no_further_claim(judge_with(prepared, search, monkeypatch), whole)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("text", "changes"),
    [
        pytest.param("members: [a, b]\n", {}, id="warning"),
        pytest.param(UNSYNCED, {}, id="violated", marks=pytest.mark.release),
        pytest.param("fencing: no\n", {}, id="open value", marks=pytest.mark.release),
        pytest.param(THREE, {"health": DEGRADED}, id="damaged", marks=pytest.mark.release),
    ],
)
def test_a_limit_only_makes_cells_undetermined(text, changes, monkeypatch):
    request = SearchRequest(engine="reference")
    assert_limits_only_undetermine(ledger(text, **changes), monkeypatch, request, (1, 4, 10))


@pytest.mark.soak
@pytest.mark.parametrize(
    "folder",
    marked(FOLDERS, release=["recommended-3"]),
    ids=lambda path: f"{path.parts[-3]}/{path.name}",
)
def test_a_limit_only_makes_the_cells_of_each_system_undetermined(folder, monkeypatch):
    for prepared in audited(folder):
        assert_limits_only_undetermine(prepared, monkeypatch, SearchRequest(), (30, 1000))


@pytest.mark.ci
def test_a_required_column_needs_no_reference():
    script = when("writes_survive", fsync=False), when("writes_survive", "undetermined")
    assert judged(ledger(UNSYNCED), *script, require=["data-loss"]).verdict == "violated"
    assert judged(ledger(UNSYNCED), *script).verdict == "undetermined"


@pytest.mark.parametrize(("before", "has_fix"), [("holds", True), ("undetermined", False)])
def test_a_fix_needs_the_cells_that_give_its_cost(before, has_fix):
    script = (
        when("writes_survive", fsync=False, restarts=1),
        when("majority_is_up", before, fsync=False),
        when("majority_is_up", crashes=1),
    )
    assert bool(judged(ledger(UNSYNCED), *script).tables[0].fix) == has_fix


def test_the_loss_of_a_host_in_a_damaged_cluster_needs_every_open_value():
    cells = (
        Cell("node-down", "availability", "violated", "error"),
        Cell("node-down", "availability", "undetermined"),
    )
    cases = [Evaluation({}, (cell,), (), (), ()) for cell in cells]
    assert _now(Cell("host-down", "availability", "holds"), cases).status == "undetermined"


@pytest.mark.ci
@pytest.mark.parametrize("kind", ["decided", "time", "memory", "states", "depth"])
def test_a_search_that_a_limit_ends_is_not_final_even_if_it_is_decided(kind, monkeypatch):
    def stopped(plan):
        report = check(plan)
        return evolve(report, exploration=evolve(report.exploration, stopped=StopReason(kind)))

    monkeypatch.setattr("splitbrain.failures.jobs.check", stopped)
    job = Job("ledger", (("read_only", True),), (("requests", 1),), ("one_writer",))
    result = run_job(job, SearchRequest(engine="reference"))
    assert result.final == (kind == "decided")
    assert bool(result.absent) != result.final

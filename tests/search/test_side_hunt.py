"""The hunt beside a breadth-first search, and runs that are shortened before they are shown."""

import sys
from itertools import accumulate

import attrs
import pytest

import splitbrain
from splitbrain.checks.check import check
from splitbrain.checks.hunt_runner import side_workers
from splitbrain.checks.pace import Pace
from splitbrain.checks.plan import Plan, requested_environment, select_properties
from splitbrain.checks.planner import named_reductions
from splitbrain.checks.report import Report
from splitbrain.loading import job_process
from splitbrain.loading.registry import find
from splitbrain.loading.transfer import MARK
from splitbrain.models.paxos.model import Paxos
from splitbrain.search import thresholds
from splitbrain.search.api import Limits
from splitbrain.search.hunt.hunter import Hunter
from splitbrain.search.hunt.modes import EPISODES_ONLY, HUNT_IN_MODEL
from splitbrain.search.request import SearchRequest
from splitbrain.search.shortening import shorten
from splitbrain.search.side_hunt import schedule, walker
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.spec.properties import invariant
from tests.support.larger_rows import plan_of

#: Three nodes whose partition gives two masters: 8 steps, which a breadth-first search finds after
#: some 1,300 states.
DEPTH = 8


def unsafe(**how: object) -> Plan:
    """A check of that cluster."""
    model = find("elasticsearch")
    protocol = model.build({"nodes": 3})
    properties = select_properties(protocol, ["no_lasting_split_brain", "a_leader_is_elected"])
    return Plan(
        model, protocol, requested_environment(protocol, {}), properties, SearchRequest(**how)
    )


def found(report: Report) -> tuple[object, ...]:
    """The user-visible results of a check."""
    counts = report.exploration.counts
    runs = [(r.verdict, r.reason, r.run, r.found) for r in report.results]
    return counts.distinct, counts.transitions, counts.depth, runs


@pytest.fixture
def early(monkeypatch):
    """Hunt beside a small search, as if it had no end in sight."""
    monkeypatch.setattr(thresholds, "WORK_BEFORE_WALKS", 50)
    monkeypatch.setattr(thresholds, "WORK_PER_STEP", 0.01)
    monkeypatch.setattr(schedule, "projected", lambda totals: float("inf"))


@pytest.mark.release
def test_walks_find_a_violation_that_the_search_would_find_late(early):
    reports = [
        check(unsafe(engine="reference")),
        check(unsafe(engine="auto")),
        check(unsafe(engine="table", workers=1)),
        check(unsafe(engine="table", workers=2)),
    ]
    broken = reports[0].results[0]
    assert broken.verdict == "violated" and broken.property.name in reports[0].exploration.walked
    assert DEPTH <= len(broken.run) - 1 <= broken.found
    assert [found(report) for report in reports[1:]] == [found(reports[0])] * 3


def late_finding() -> Plan:
    """A check whose first walks find nothing."""
    return plan_of("paxos/own-value-beats-accepted", 5)[0].searched(engine="table")


@pytest.fixture
def delegating(monkeypatch):
    """Start other processes after the first walk."""
    monkeypatch.delenv(MARK)
    monkeypatch.setattr(walker, "OWN_WALKS", 1)
    monkeypatch.setattr(walker, "ALONE_SECONDS", 0)


@pytest.fixture
def own_walks(monkeypatch):
    """The numbers of the walks that this process takes."""
    numbers = []
    walk = Hunter.walk
    monkeypatch.setattr(Hunter, "walk", lambda h, n, names: numbers.append(n) or walk(h, n, names))
    return numbers


@pytest.mark.release
@pytest.mark.parametrize("states", [pytest.param(None, marks=pytest.mark.ci), 200])
def test_walks_that_overlap_the_next_level_give_the_same_result(
    early, delegating, own_walks, states
):
    plan = late_finding().searched(limits=Limits(states=states))
    report = check(plan.searched(workers=2))
    assert "agreement" in report.exploration.walked
    assert len(own_walks) <= own_walks[-1], "some walks were taken only by other processes"
    assert found(report) == found(check(plan))


@pytest.mark.release
@pytest.mark.parametrize(
    "code",
    [None, "pass", "import time; time.sleep(3600)"],
    ids=["absent", "exits", "silent"],
)
def test_the_check_takes_the_walks_of_a_failed_process(early, delegating, monkeypatch, code):
    command = [sys.executable, "-c", code] if code else ["/absent/python"]
    monkeypatch.setattr(job_process, "interpreter", lambda *_: (command, None))
    if "sleep" in command[-1]:
        monkeypatch.setattr(side_workers, "SILENT_SECONDS", 0)
    plan = late_finding()
    assert found(check(plan.searched(workers=2))) == found(check(plan))


@pytest.mark.release
def test_the_searches_of_a_check_take_each_walk_once(early, own_walks, monkeypatch):
    monkeypatch.setattr(thresholds, "WORK_PER_STEP", 10)
    monkeypatch.setattr(Pace, "is_large", lambda self, totals: totals[-1] > 100)
    report = splitbrain.check(Paxos(ballots=1), reduce="auto").report
    assert report.reduced_after
    assert len(own_walks) > 1
    assert own_walks == [*range(len(own_walks))]


def test_a_finding_of_a_walk_serves_a_search_of_fewer_properties(early, command, tmp_path):
    trace = tmp_path / "run.trace"
    options = "--nodes=5", "--reduce", "--max-states=300", "--workers=1"
    model = plan_of("paxos/own-value-beats-accepted", 5)[0].model.name
    assert command("check", model, *options, "--out", trace) == 12
    assert "found by a hunt" in command.out
    assert command("replay", trace) == 0


@invariant()
def all_is_well(views: object) -> bool:
    """Nothing is wrong."""
    return True


@pytest.mark.release
@pytest.mark.parametrize("engine", ["reference", "table"])
def test_a_violation_in_a_walk_ends_the_search_though_other_properties_are_open(
    early, monkeypatch, engine
):
    plan = unsafe(engine=engine)
    plan = attrs.evolve(plan, properties=(*plan.properties, all_is_well))
    report = check(plan)
    assert "no_lasting_split_brain" in report.exploration.walked
    assert [result.verdict for result in report.results] == ["violated", "holds", "undetermined"]
    assert report.exploration.stopped == StopReason("violated")
    most = 2 * report.exploration.counts.distinct
    monkeypatch.setattr(thresholds, "WORK_PER_STEP", 1)
    longer = check(plan.searched(until="decided", limits=Limits(states=most)))
    assert longer.exploration.stopped == StopReason("states", most)


def test_a_search_that_finds_it_itself_shows_a_shortest_run(early, monkeypatch):
    monkeypatch.setattr(thresholds, "GROWTH_AFTER_FINDING", 100)
    report = check(unsafe(engine="table"))
    broken = report.results[0]
    assert broken.found is None and not report.exploration.walked
    assert len(broken.run) - 1 == DEPTH


@pytest.mark.release
def test_walks_change_nothing_where_everything_is_searched(request):
    protocol = find("elasticsearch").build({"nodes": 2, "minimum_master_nodes": 2})
    plan = attrs.evolve(unsafe(engine="table"), protocol=protocol)
    plain = found(check(plan))
    request.getfixturevalue("early")
    assert found(check(plan)) == plain


@pytest.mark.parametrize(
    ("sizes", "ends_soon"),
    [
        ([100, 150], False),
        ([100, 200, 400], False),
        ([100, 100, 100], False),
        ([1000, 1010, 1020], False),
        ([100, 400, 1400], False),
        ([100, 160, 200], True),
        ([400, 200, 100], True),
    ],
)
def test_a_search_ends_soon_if_its_levels_are_about_to_shrink(sizes, ends_soon):
    totals = list(accumulate(sizes, initial=1))
    assert (schedule.projected(totals) <= 4 * totals[-1]) is ends_soon


def test_the_share_of_the_hunt_falls_but_its_steps_keep_growing():
    millions = 0, 1, 4, 16, 64
    assert [schedule.steps_due(n * 10**6) for n in millions] == [0, 2_500, 10_000, 20_000, 40_000]


@pytest.mark.parametrize(
    ("nodes", "mode", "processes"),
    [(5, HUNT_IN_MODEL, 2), (7, HUNT_IN_MODEL, 4), (5, EPISODES_ONLY, 4)],
)
def test_only_episodes_and_the_walks_of_a_large_cluster_get_every_core(nodes, mode, processes):
    plan = plan_of("paxos/own-value-beats-accepted", nodes)[0].searched(workers=4)
    assert side_workers._process_count(plan, mode) == processes


def test_a_nearly_finished_search_takes_no_walks(early, monkeypatch):
    monkeypatch.setattr(schedule, "projected", lambda totals: 2 * totals[-1])
    monkeypatch.setattr(schedule.SideWalker, "walk", None)
    assert len(check(unsafe(engine="table")).results[0].run) - 1 == DEPTH


@pytest.mark.release
@pytest.mark.parametrize("reductions", [["dead-messages"], True], ids=["dead messages", "all"])
def test_a_reduced_search_is_accompanied_too(early, reductions):
    plan = plan_of("paxos/own-value-beats-accepted", 5)[0]
    report = check(plan.searched(reduce=named_reductions(reductions), limits=Limits(states=300)))
    assert (report.verdict, [*report.exploration.walked]) == ("violated", ["agreement"])
    assert "dead-messages" in report.reductions


@pytest.mark.release
def test_a_plain_check_of_a_large_cluster_finds_a_deep_bug():
    report = check(plan_of("paxos/own-value-beats-accepted", 7)[0])
    assert (report.verdict, [*report.exploration.walked]) == ("violated", ["agreement"])


@pytest.mark.release
@pytest.mark.parametrize("search", ["random", "dfs"])
def test_a_run_is_shortened_to_one_that_breaks_the_same(search: str) -> None:
    report = check(unsafe(search=search, engine="reference", limits=Limits(walks=200)))
    broken = report.results[0]
    assert broken.run is not None and broken.found is not None
    assert len(broken.run) - 1 < broken.found
    state = broken.run[0][1]
    for step in broken.run[1:]:
        assert step in report.system.successors(state)
        state = step[1]
    assert broken.reason.endswith("both lead indefinitely")


def test_a_shortest_run_stays_as_it_is() -> None:
    plan = unsafe()
    protocol = plan.model.build({"nodes": 2})
    report = check(attrs.evolve(plan, protocol=protocol))
    broken = report.results[0]
    assert broken.run is not None
    assert shorten(report.system, broken.property, broken.run) == broken.run

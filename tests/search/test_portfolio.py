"""Random walks beside a breadth-first search, and runs that are shortened before they are shown."""

from itertools import accumulate

import attrs
import pytest

from splitbrain.checks.check import Report, check
from splitbrain.checks.confirmation.shortening import shorten
from splitbrain.checks.plan import Plan, requested_environment, select_properties
from splitbrain.checks.walks import Walks
from splitbrain.host.memory import resident
from splitbrain.loading.registry import find
from splitbrain.search import portfolio
from splitbrain.search.api import Limits
from splitbrain.search.request import SearchRequest
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.watchdog import Watchdog
from splitbrain.spec.properties import invariant
from splitbrain.table.explorer import TableExplorer
from tests.support.clock import Clock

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
    """What a user sees of a check."""
    counts = report.exploration.counts
    runs = [(r.verdict, r.reason, r.run, r.found) for r in report.results]
    return counts.distinct, counts.transitions, counts.depth, runs


@pytest.mark.extended
def test_walks_find_what_the_search_would_find_late(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(portfolio, "FIRST", 150)
    monkeypatch.setattr(portfolio, "STATES_PER_STEP", 0.07)
    reports = [
        check(unsafe(engine="reference")),
        check(unsafe(engine="table", workers=1)),
        check(unsafe(engine="table", workers=2)),
    ]
    first = reports[0]
    broken = first.results[0]
    assert (broken.verdict, first.exploration.walked) == ("violated", {"no_lasting_split_brain"})
    assert broken.run is not None and broken.found is not None
    assert DEPTH <= len(broken.run) - 1 <= broken.found
    assert [found(report) for report in reports[1:]] == [found(first)] * 2


@pytest.mark.sampled(1)
@pytest.mark.parametrize("states", [None, 400], ids=["joined", "joined at the limit"])
@pytest.mark.parametrize("fails", [False, True], ids=["paused", "failing"])
def test_walks_taken_ahead_change_no_result(monkeypatch, fails, states):
    monkeypatch.setattr(portfolio, "FIRST", 150)
    monkeypatch.setattr(portfolio, "STATES_PER_STEP", 0.07)
    walk_ahead, pauses = TableExplorer.walk_ahead, []

    def in_single_steps(explorer, pause):
        while walk_ahead(explorer, iter([False, True]).__next__):
            pauses.append(explorer)
            if fails:
                raise MemoryError
        return False

    monkeypatch.setattr(TableExplorer, "walk_ahead", in_single_steps)
    one, two = (check(unsafe(engine="table", workers=n, limits=Limits(states))) for n in (1, 2))
    assert pauses
    assert two.exploration.walked == {"no_lasting_split_brain"}
    assert found(two) == found(one)


@invariant()
def all_is_well(views: object) -> bool:
    """Nothing is wrong."""
    return True


@pytest.mark.sampled(1)
@pytest.mark.parametrize("engine", ["reference", "table"])
def test_what_a_walk_finds_ends_the_search_though_other_properties_are_open(
    monkeypatch: pytest.MonkeyPatch, engine: str
) -> None:
    monkeypatch.setattr(portfolio, "FIRST", 150)
    monkeypatch.setattr(portfolio, "STATES_PER_STEP", 0.07)
    plan = unsafe(engine=engine)
    plan = attrs.evolve(plan, properties=(*plan.properties, all_is_well))
    report = check(plan)
    assert report.exploration.walked == {"no_lasting_split_brain"}
    assert [result.verdict for result in report.results] == ["violated", "holds", "undetermined"]
    assert report.exploration.stopped == StopReason("violated")
    most = 2 * report.exploration.counts.distinct
    longer = check(plan.searched(until="decided", limits=Limits(states=most)))
    assert longer.exploration.stopped == StopReason("states", most)


def test_a_search_that_finds_it_itself_shows_a_shortest_run(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(portfolio, "FIRST", 150)
    monkeypatch.setattr(portfolio, "STATES_PER_STEP", 0.07)
    monkeypatch.setattr(portfolio, "PATIENCE", 100)
    report = check(unsafe(engine="table"))
    broken = report.results[0]
    assert (broken.found, report.exploration.walked) == (None, frozenset())
    assert broken.run is not None and len(broken.run) - 1 == DEPTH


def test_walks_change_nothing_where_everything_is_searched(monkeypatch: pytest.MonkeyPatch) -> None:
    protocol = find("elasticsearch").build({"nodes": 2, "minimum_master_nodes": 2})
    plan = attrs.evolve(unsafe(engine="table"), protocol=protocol)
    plain = found(check(plan))
    monkeypatch.setattr(portfolio, "FIRST", 10)
    monkeypatch.setattr(portfolio, "STATES_PER_STEP", 0.5)
    assert found(check(plan)) == plain


@pytest.mark.parametrize(
    ("sizes", "expected"),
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
def test_a_search_ends_soon_if_its_levels_are_about_to_shrink(sizes, expected):
    assert portfolio.ends_soon(list(accumulate(sizes, initial=1))) is expected


@pytest.mark.parametrize(("has_room", "calls"), [(True, 0), (False, 1)])
def test_a_search_that_completes_takes_no_walks_unless_a_limit_is_near(
    monkeypatch, has_room, calls
):
    protocol = find("elasticsearch").build({"nodes": 2, "minimum_master_nodes": 2})
    plan = attrs.evolve(unsafe(engine="table", workers=1), protocol=protocol)
    monkeypatch.setattr(portfolio, "FIRST", check(plan).exploration.counts.distinct // 2)
    monkeypatch.setattr(Watchdog, "allows", lambda *_: has_room)
    walk, taken = Walks.__call__, []
    monkeypatch.setattr(Walks, "__call__", lambda *args: taken.append(args) or walk(*args))
    assert check(plan).exploration.complete
    assert len(taken) == calls


@pytest.mark.sampled(1)
@pytest.mark.parametrize("has_room", [True, False])
def test_a_search_that_ends_soon_goes_on_to_the_shortest_run(monkeypatch, has_room):
    monkeypatch.setattr(Watchdog, "allows", lambda *_: has_room)
    monkeypatch.setattr(portfolio, "FIRST", 150)
    monkeypatch.setattr(portfolio, "STATES_PER_STEP", 0.07)
    assert check(unsafe(engine="table")).exploration.walked
    monkeypatch.setattr(portfolio, "ends_soon", lambda totals: True)
    report = check(unsafe(engine="table"))
    assert not report.exploration.walked
    assert len(report.results[0].run) - 1 == DEPTH


@pytest.mark.sampled(1)
@pytest.mark.parametrize("states", [None, 400])
def test_waiting_changes_no_result(monkeypatch, states):
    monkeypatch.setattr(portfolio, "FIRST", 150)
    monkeypatch.setattr(portfolio, "STATES_PER_STEP", 0.07)
    plan = unsafe(engine="table", workers=1, limits=Limits(states))
    late = check(plan)
    monkeypatch.setattr(Watchdog, "allows", lambda *_: False)
    assert late.exploration.walked
    assert found(check(plan)) == found(late)


def test_the_watchdog_tells_whether_the_limits_leave_room(monkeypatch):
    monotonic = Clock(monkeypatch)
    assert Watchdog().allows(8)
    assert Watchdog(100, 9 * resident(), begun=monotonic() - 10).allows(8)
    assert not Watchdog(100, begun=monotonic() - 20).allows(8)
    assert not Watchdog(memory=4 * resident()).allows(8)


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

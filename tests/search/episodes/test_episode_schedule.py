"""Episodes beside a breadth-first search, and before the base scope of a deep check."""

from itertools import accumulate

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from benchmarks.errata.models.register import Faulty, Repaired
from splitbrain.checks.check import check
from splitbrain.checks.grades import Grade
from splitbrain.deep import schedule
from splitbrain.loading.transfer import MARK
from splitbrain.search import thresholds
from splitbrain.search.hunt.strategies.mix import hunt_seed
from splitbrain.search.side_hunt.episode_schedule import EpisodeSchedule
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.traces.formats.schedule import dump


def schedule_for(totals, parts=0, depth=None):
    def work_of(states):
        return states + thresholds.PART_COST * parts * states // totals[-1]

    return EpisodeSchedule(work_of, depth, thresholds.WORK_BEFORE_EPISODES)


def work_due(sizes, parts=0, depth=None):
    totals = [*accumulate(sizes)]
    return schedule_for(totals, parts, depth).work_due(totals)


def growing(last):
    return [last >> 2 * level for level in reversed(range(8))]


def test_a_short_search_gets_no_episodes():
    assert work_due(growing(2_000_000)) == 0
    assert work_due(growing(4_000_000)) > 240_000


def test_a_search_with_few_states_is_long_if_it_has_many_local_states():
    assert work_due(growing(200_000), parts=1_000) == 0
    assert work_due(growing(200_000), parts=8_000) > 240_000


def test_a_search_that_will_end_soon_gets_no_episodes():
    assert work_due([10**7, 10**8, 2 * 10**8, 2 * 10**8]) == 0
    assert work_due([10**8, 10**8, 10**6, 10**6, 10**6]) == 0
    assert work_due(growing(10**7), depth=9) == 0
    assert work_due(growing(10**7), depth=13) > 0


def test_a_search_that_grows_slowly_gets_no_episodes():
    assert work_due([int(1e6 * 1.3**level) for level in range(20)]) == 0
    assert work_due([int(1e6 * 1.6**level) for level in range(20)]) > 0


def test_the_share_of_episodes_falls():
    assert work_due(growing(10**7)) == pytest.approx(2 * work_due(growing(5 * 10**6)), rel=0.01)
    assert work_due(growing(4 * 10**8)) == pytest.approx(2 * work_due(growing(10**8)), rel=0.01)


def test_the_earlier_passes_earn_episodes_but_do_not_start_them():
    short, long = ([*accumulate(growing(last))] for last in (2_000_000, 4_000_000))
    schedule = evolve(schedule_for(long), earlier_work=long[-1])
    assert schedule.work_due(long) == pytest.approx(2 * work_due(growing(4_000_000)), rel=0.01)
    assert schedule.work_due(short) == 0


def test_other_processes_take_the_episodes_that_the_next_level_makes_due():
    totals = [*accumulate(growing(2_000_000))]
    ahead = schedule_for(totals).work_ahead(totals)
    assert ahead == pytest.approx(work_due(growing(8_000_000)), rel=0.01)


@pytest.fixture
def early(monkeypatch):
    """Let a search of some hundred states be long and hopeless. Episodes get one round."""
    monkeypatch.setattr(
        EpisodeSchedule, "work_due", lambda self, totals: 1 if totals[-1] > 250 else 0
    )


def plan_of(model, **request):
    return sb.Simulation(model).plan.searched(**request)


def found(report):
    counts = report.exploration.counts
    return (
        counts.distinct,
        counts.transitions,
        [(each.verdict, each.run) for each in report.results],
    )


@pytest.mark.release
def test_a_deep_finding_ends_the_search_at_once_on_each_engine_and_with_workers(monkeypatch):
    monkeypatch.setattr(thresholds, "SMALL_SEARCH_WORK", 0)
    monkeypatch.setattr(thresholds, "WORK_BEFORE_EPISODES", 60_000)
    monkeypatch.setattr(thresholds, "EPISODES_FACTOR", 1_000)
    report = check(plan_of(Faulty(), engine="reference"))
    assert [*report.exploration.walked] == ["reads_are_fresh"]
    assert report.exploration.counts.distinct < 10_000
    assert found(check(plan_of(Faulty(), engine="table"))) == found(report)
    monkeypatch.delenv(MARK)
    assert found(check(plan_of(Faulty(), engine="table", workers=2))) == found(report)


@frozen
class Ask:
    pass


@frozen
class Clerk:
    id: sb.Id
    asked: int = 0
    served: int = 0


@sb.invariant()
def serves_few(nodes):
    return sum(node.served for node in nodes) < 5 * (len(nodes) - 1)


@frozen
class Office(sb.Protocol):
    """Each request is served by all other nodes, so five violate the property."""

    environment = sb.Environment(budget=sb.Budget(requests=4))
    properties = (serves_few,)

    def initial(self, id):
        return Clerk(id)

    @sb.request()
    def ask(self, s):
        return sb.Outcome(evolve(s, asked=s.asked + 1), sb.to(self.others(s), Ask()))

    @sb.upon(Ask)
    def serve(self, s, msg):
        return sb.Outcome(evolve(s, served=s.served + 1))


@pytest.mark.release
def test_episodes_change_nothing_in_a_search_that_holds(request):
    plain = found(check(plan_of(Office())))
    request.getfixturevalue("early")
    phases = set()
    assert found(check(plan_of(Office()), lambda counts: phases.add(counts.phase))) == plain
    assert "searching by episodes" in phases


@pytest.mark.parametrize("growth", [1, 1_000])
def test_the_search_goes_on_to_a_shortest_run_only_if_that_is_near(early, monkeypatch, growth):
    monkeypatch.setattr(thresholds, "GROWTH_AFTER_FINDING", growth)
    report = check(sb.Simulation(Office(), requests=5).plan)
    assert report.verdict == "violated"
    assert bool(report.exploration.walked) == (growth == 1)


def test_a_search_from_the_end_of_a_run_takes_no_episodes(early, command, tmp_path):
    simulation = sb.Simulation(Office(), requests=5, partitions=1)
    simulation.step(simulation.enabled("cut")[0])
    (tmp_path / "cut.trace").write_text(dump(simulation.trace()))
    assert command("check", f"{__file__}:Office", "--from", tmp_path / "cut.trace") == 12
    assert "found by a hunt" not in command.out


NO_FAULTS = {"crashes": 0, "partitions": 0, "pauses": 0, "workers": 1}


@pytest.fixture
def base_searches(monkeypatch):
    """Why each has ended."""
    reasons = []

    def recorded(*arguments):
        report = check(*arguments)
        reasons.append(report.exploration.stopped)
        return report

    monkeypatch.setattr(schedule, "check", recorded)
    return reasons


def test_a_failure_in_a_row_does_not_wait_for_a_hopeless_base_scope(early, base_searches):
    report = sb.deep_check(Office(), **NO_FAULTS)
    assert base_searches == [StopReason("paused")]
    assert report.verdict == "violated"
    assert "--requests 5" in report.violations[0].command
    base, *_ = report._table.rows
    assert base.grade is Grade.UNDETERMINED


@pytest.mark.release
def test_the_command_of_a_finding_takes_the_kind_of_hunt_that_has_found_it(early):
    table = sb.deep_check(Office(), **NO_FAULTS)._table
    (finding,) = table.findings

    def command_of(**changes):
        trial = finding.trial._replace(search="hunt", **changes)
        return evolve(finding, trial=trial).command(table.space)

    whole_walks = hunt_seed(1, restarts_first=False)
    assert f"--seed {whole_walks} --walks 306" in command_of(seed=whole_walks, takes_episodes=False)
    assert "--walks" not in command_of(seed=hunt_seed(1, restarts_first=True), takes_episodes=False)
    assert "--walks" not in command_of(seed=1, takes_episodes=True)


@pytest.mark.release
def test_the_base_scope_is_continued_if_the_episodes_find_nothing(early, base_searches):
    report = sb.deep_check(Office(), requests=4, **NO_FAULTS)
    assert base_searches == [StopReason("paused"), None]
    assert report.verdict == "passed"


@pytest.mark.release
def test_a_base_scope_that_ends_soon_is_searched_once(base_searches):
    sb.deep_check(Office(), requests=2, **NO_FAULTS)
    assert base_searches == [None]


@pytest.mark.release
def test_episodes_follow_the_walks_in_the_wide_scopes(monkeypatch):
    work = schedule.DEEP_WORK._replace(walks=400_000)
    monkeypatch.setattr(schedule, "DEEP_WORK", work)
    monkeypatch.setattr(schedule, "BASE_WORK", 1_000)
    monkeypatch.setattr("splitbrain.deep.walks.Walks._sample_rows", lambda *arguments: None)
    monkeypatch.setattr("splitbrain.deep.walks.Walks.search", lambda *arguments: None)
    options = {"partitions": 0, "pauses": 0, "workers": 1}
    (violation,) = sb.deep_check(Faulty(), **options).violations
    assert violation.property == "reads_are_fresh"
    assert not sb.deep_check(Repaired(), **options).violations

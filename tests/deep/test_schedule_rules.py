"""Each claimed row is searched at full size, and claims only the depth that its search has covered."""

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.checks.check import check
from splitbrain.checks.grades import Grade
from splitbrain.deep.rows import DeepRow
from splitbrain.deep.schedule import StageWork
from splitbrain.deep.space import Space, TrialScope
from splitbrain.deep.trials import Resources, Trial, TrialOutcome, TrialResult, result_of, run_trial
from splitbrain.deep.wording import row_detail
from splitbrain.deep.workers import TrialRunner
from splitbrain.loading.registry import model_of
from splitbrain.search.api import Limits
from tests.support.counting import Counting, engines
from tests.support.elections import space_of, write_variant
from tests.support.quorums import ALL, build_pings

ONLY_RESTARTS = {"partitions": 0, "pauses": 0, "workers": 1}
WORK = StageWork(small_scope=2_000, row=12_000, pair=2_000, pairs=0, walks=0)


@pytest.fixture(autouse=True)
def little_work(monkeypatch, brief_checks):
    monkeypatch.setattr("splitbrain.deep.schedule.DEEP_WORK", WORK)
    monkeypatch.setattr("splitbrain.deep.walks.Walks.search", lambda *arguments: None)
    monkeypatch.setattr("splitbrain.deep.walks.Walks._sample_rows", lambda *arguments: None)


@frozen
class Writer:
    id: sb.Id
    restarts: int = sb.durable(0)
    bits: tuple[int, ...] = ()


def shorter_than(length):
    @sb.invariant()
    def short(nodes):
        return all(len(node.bits) < length for node in nodes)

    return short


@sb.tolerates(bounds={"nodes": ()})
@frozen
class Diary(sb.Protocol):
    """After a restart, each step doubles the states, and no search completes."""

    nodes: int = 1
    properties = (shorter_than(30),)

    def initial(self, id):
        return Writer(id)

    @sb.upon(sb.Restart)
    def recover(self, s):
        return sb.Outcome(evolve(s, restarts=s.restarts + 1))

    def most_bits(self, s):
        return 20 if s.restarts else 1

    @sb.timeout()
    def write(self, s):
        if len(s.bits) >= self.most_bits(s):
            return ()
        return [sb.Outcome(evolve(s, bits=(*s.bits, bit))) for bit in (0, 1)]


def diary(*properties):
    return type("Variant", (Diary,), {"properties": properties})()


def summaries(model, **options):
    report = sb.deep_check(model, **ONLY_RESTARTS, **options)
    return [each.summary for each in report.violations]


def space_for(model):
    return Space(model_of(type(model)), model, {}, {}, (), all_properties=False)


@pytest.mark.ci
def test_a_row_that_cannot_complete_is_searched_at_full_size():
    assert summaries(diary(shorter_than(6))) == ["short fails with a crash and a restart"]


@pytest.mark.ci
def test_a_limit_of_one_property_is_searched_with_the_work_of_a_row():
    @sb.invariant()
    def restarts_are_counted(nodes):
        return all(node.restarts >= 0 for node in nodes)

    @sb.tolerates(limits={"restarts, short": "It writes on."}, bounds={"nodes": ()})
    @frozen
    class Variant(Diary):
        properties = (restarts_are_counted, shorter_than(6))

    assert sb.deep_check(Variant(), **ONLY_RESTARTS).grades["restarts"] == "limit"


@pytest.mark.ci
def test_a_time_limit_multiplies_the_work_of_a_row(monkeypatch):
    # That stage takes walks too.
    monkeypatch.setattr("splitbrain.deep.schedule._Stages.search_crashes", lambda *_, **__: None)
    assert summaries(diary(shorter_than(9))) == []
    assert summaries(diary(shorter_than(9)), time_limit=3600) != []


@pytest.mark.ci
def test_after_a_violation_the_rows_are_still_searched_for_the_other_properties(monkeypatch):
    @sb.invariant()
    def all_up(nodes, world):
        return not world.down

    monkeypatch.setattr("splitbrain.deep.work_budget.WORK_AFTER_VIOLATION", 0)
    assert len(summaries(diary(all_up, shorter_than(6)))) == 2


@pytest.mark.ci
def test_after_a_violation_in_the_base_scope_the_work_goes_to_the_full_size(monkeypatch):
    @sb.invariant()
    def blank(nodes):
        return not any(node.bits for node in nodes)

    @sb.tolerates(bounds={"nodes": (2,)})
    @frozen
    class Variant(Diary):
        nodes: int = 3
        properties = (blank, shorter_than(2))

    searched = []

    def record(space, trial, *arguments):
        searched.append(trial.scope)
        return run_trial(space, trial, *arguments)

    monkeypatch.setattr("splitbrain.deep.workers.run_trial", record)
    monkeypatch.setattr("splitbrain.deep.work_budget.WORK_AFTER_VIOLATION", 0)
    assert "short fails with a crash and a restart" in summaries(Variant())
    monkeypatch.setattr("splitbrain.deep.work_budget.WORK_AFTER_VIOLATION", WORK.row)
    searched.clear()
    summaries(Variant())
    assert "nodes" not in dict(searched[0].parameters)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("restarts", "rounds", "cause"), [(2, 1, "2 restarts"), (1, 2, "a restart and rounds=2")]
)
def test_a_frequent_fault_is_searched_twice_and_with_each_bound(restarts, rounds, cause):
    @frozen
    class Variant(Diary):
        rounds: int = sb.bound(1)
        properties = (shorter_than(2),)

        def most_bits(self, s):
            return 1 + (s.restarts >= restarts and self.rounds >= rounds)

    [summary] = summaries(Variant())
    assert summary.endswith(cause)


@pytest.mark.release
def test_idle_workers_may_begin_the_frequent_pairs_during_the_last_row(monkeypatch):
    run = TrialRunner.run
    in_view = []

    def record(runner, trial, upcoming=()):
        # The searches of several crashes follow the rows, with the same work.
        if trial.work == WORK.row and dict(trial.scope.rules).get("crashes", 0) < 2:
            in_view[:] = [dict(each.scope.rules).get("restarts") for each in upcoming]
        return run(runner, trial)

    monkeypatch.setattr(TrialRunner, "run", record)
    assert summaries(Diary()) == []
    assert in_view == [2]


LAST = (1, 1, 1)


def avoids_last(nodes):
    return all(node.bits != LAST for node in nodes)


def never_enters_last(before, after):
    return avoids_last(after)


@pytest.mark.ci
@engines
@pytest.mark.parametrize(
    "prop",
    [sb.invariant()(avoids_last), sb.step()(never_enters_last), sb.at_rest()(avoids_last)],
    ids=lambda prop: prop.kind,
)
def test_a_search_that_is_cut_off_anywhere_covers_less_than_the_counterexample(prop, engine):
    class Variant(Diary):
        properties = (prop,)

        def most_bits(self, s):
            # Longer runs are visited before this state has been expanded.
            return 0 if s.bits == LAST else 5

    plan = Trial(TrialScope(), (prop.name,), 10**6).plan(space_for(Variant()), Resources(engine))
    reports = [check(plan.searched(limits=Limits(states=states))) for states in range(1, 16)]
    depths = {result.covered_steps for result in map(result_of, reports) if not result.has_failed}
    assert max(depths) == len(LAST) - 1


def test_a_depth_that_rests_on_an_unverified_symmetry_is_not_claimed():
    space = space_for(Counting(nodes=5, most=2))
    plan = Trial(TrialScope(), ("low",), 10).plan(space, Resources()).searched(symmetry=True)
    report = check(plan)
    assert report.tally.covered_if_symmetric
    assert result_of(report).covered_steps == 0


@pytest.mark.parametrize(
    ("result", "text"),
    [
        (TrialResult(covered_steps=5, covered=("a", "b")), "no violation within 5 steps"),
        (TrialResult(covered_steps=5, covered=("a",)), "within 5 steps (1 of 2 properties)"),
        (TrialResult(covered_steps=5, covered=("other",)), "no violation found in 9 states"),
        (
            TrialResult(TrialOutcome.SUSPECTED, "a", covered_steps=5, covered=("a", "b")),
            "(9 states)",
        ),
        (TrialResult(covered_steps=5, covered=("a", "b"), for_any_voters=True), "(9 states)"),
    ],
)
def test_a_row_claims_a_depth_only_for_the_properties_that_have_it(result, text):
    row = DeepRow("crashes", "crash")
    trial = Trial(TrialScope(rules=(("crashes", 1),)), ("a", "b"), work=1)
    result = result._replace(states=9)
    row.add(trial, result, required={"a", "b"}, checked={"a", "b"})
    row.add_full_size(trial, result, checked={"a", "b"})
    assert row.grade is Grade.SAMPLED
    assert row_detail(space_for(Diary()), row).endswith(text)


def test_a_sampled_row_names_the_scope_of_its_depth_and_not_that_of_its_walks():
    row = DeepRow("crashes", "crash")
    trial = Trial(TrialScope(rules=(("crashes", 1),)), ("a",), work=1)
    row.add_full_size(trial, TrialResult(states=9, covered_steps=5, covered=("a",)), checked={"a"})
    row.add_sample(trial._replace(scope=TrialScope(rules=(("crashes", 2),))), TrialResult(walks=7))
    expected = "1 crash; at full size, no violation within 5 steps; also 7 walks"
    assert row_detail(space_for(Diary()), row) == expected


@pytest.mark.ci
def test_a_row_gives_its_depth_beside_the_smaller_scope_that_holds(tmp_path, command, monkeypatch):
    monkeypatch.setattr("splitbrain.deep.schedule.DEEP_WORK", WORK._replace(pair=12_000))
    name = write_variant(tmp_path, "nodes: int = 4", above='@tolerates(bounds={"nodes": (3,)})')
    options = ["--partitions=0", "--pauses=0", "--drops=0", "--duplicates=0", "--workers=1"]
    rows = {row["name"]: row for row in command.json("check", name, "--deep", *options)["rows"]}
    search = rows["restarts"]["full_size"]
    depth = f"at full size, no violation within {search['steps']} steps"
    assert rows["restarts"]["detail"] == f"1 crash, 1 restart, 3 nodes; {depth}"
    assert (search["scope"]["nodes"], search["properties"]) == (4, ["one_leader"])
    assert rows["nodes=3"]["full_size"] is None


@pytest.mark.ci
def test_a_search_whose_work_goes_to_states_completes_with_reductions(tmp_path):
    space = space_of(write_variant(tmp_path))
    scope = space.scope({"nodes": 4}, {"crashes": 1, "restarts": 1})
    for may_reduce in (False, True):
        trial = Trial(scope, ("one_leader",), 24_000, may_reduce=may_reduce)
        result, _ = run_trial(space, trial, Resources(), lambda: None)
        assert result.is_complete == may_reduce


@pytest.mark.ci
def test_the_restarts_of_the_base_scope_do_not_make_the_row_of_a_lone_crash_hold(
    tmp_path, monkeypatch
):
    monkeypatch.setattr(
        "splitbrain.deep.schedule.DEEP_WORK", WORK._replace(pair=9_000, pairs=50_000)
    )
    body = f"environment = Environment(budget=Budget(crashes=1, restarts=1))\n{ALL}"
    above = '@tolerates(bounds={"nodes": ()})'
    model = build_pings(tmp_path, body, above, 'recoverable(after=["restart"])')
    grades = sb.deep_check(model, drops=0, **ONLY_RESTARTS).grades
    assert (grades["crashes"], grades["restarts"]) == (Grade.UNDETERMINED, Grade.HOLDS)

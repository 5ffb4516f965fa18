"""The order of a deep check's searches, and the commands that repeat them."""

import shlex

import pytest

from splitbrain import at_rest, deep_check, tolerates
from splitbrain.checks.grades import Grade
from splitbrain.deep import workers
from splitbrain.deep.findings import DeepFinding
from splitbrain.deep.schedule import DEEP_WORK
from splitbrain.deep.space import Space, TrialScope
from splitbrain.deep.trials import (
    SETUP_WORK,
    Resources,
    Trial,
    run_trial,
    violation_in,
)
from splitbrain.deep.variations import needed_variation, variations_of
from splitbrain.loading.registry import model_of
from splitbrain.search.hunt.strategies.mix import hunt_seed
from tests.support.counting import Counting, variant
from tests.support.elections import build_variant, space_of, write_variant
from tests.support.places import ROOT

TUTORIAL = str(ROOT / "examples/tutorial.py")
RESTART = {"crashes": 1, "restarts": 1}


@pytest.mark.release
@pytest.mark.parametrize(
    ("kind", "seed"), [("bfs", 0), ("hunt", 3), ("hunt", hunt_seed(1, restarts_first=True))]
)
def test_the_command_of_each_kind_of_search_repeats_its_run(command, kind, seed):
    space = space_of(TUTORIAL)
    trial = Trial(space.scope({}, RESTART), ("one_leader",), 200_000, kind, seed)
    _, report = run_trial(space, trial, Resources(), lambda: None)
    finding = DeepFinding(trial, report, violation_in(report), trial.scope)
    result = command.json(*shlex.split(finding.command(space))[1:])
    assert result["verdict"] == "violated"
    assert result["properties"][0]["trace_length"] == len(finding.result.run) - 1


def test_both_engines_count_the_same_work_and_size():
    space = space_of(TUTORIAL)
    trial = Trial(space.scope({}, {"crashes": 1}), ("one_leader",), 8_000)
    first, _ = workers.run_trial(space, trial, Resources("reference"), lambda: None)
    second, _ = workers.run_trial(space, trial, Resources("table"), lambda: None)
    assert first.parts
    assert first == second


@pytest.fixture
def trials(monkeypatch):
    """The results of all searches after the base scope."""
    results = {}

    def recording(space, trial, *arguments, run=workers.run_trial):
        results[trial], report = run(space, trial, *arguments)
        return results[trial], report

    monkeypatch.setattr(workers, "run_trial", recording)
    return results


NO_FAULTS = {"crashes": 0, "partitions": 0, "pauses": 0, "drops": 0, "duplicates": 0, "workers": 1}


@tolerates(bounds={"nodes": ()})
class Idle(Counting):
    def ready(self, s):
        return False


@pytest.mark.release
def test_thousands_of_partitions_are_only_sampled(trials):
    options = NO_FAULTS.copy()
    del options["partitions"]
    assert deep_check(Idle(nodes=13), **options).grades["partitions"] is Grade.SAMPLED
    searched = [dict(trial.scope.rules) for trial in trials if not trial.takes_walks]
    assert searched
    assert all("cuts" in rules or "partitions" not in rules for rules in searched)


@pytest.mark.release
def test_a_search_that_many_partitions_cut_off_has_spent_its_work():
    space = Space(model_of(Idle), Idle(nodes=10), {}, {}, (), all_properties=False)
    trial = Trial(space.scope({}, {"partitions": 1}), ("low",), 2_000)
    result, _ = workers.run_trial(space, trial, Resources(), lambda: None)
    assert not result.is_complete
    assert result.work >= SETUP_WORK + trial.work


@pytest.mark.release
def test_a_small_model_ends_when_nothing_is_new(tmp_path, trials, monkeypatch):
    monkeypatch.setattr("splitbrain.deep.schedule.DEEP_WORK", DEEP_WORK._replace(walks=10**9))
    model = build_variant(tmp_path, above='@tolerates(bounds={"nodes": ()})')
    deep_check(model, crashes=0, drops=0, duplicates=0, workers=1).assert_passes()
    assert 0 < sum(result.walks for result in trials.values()) < 1000
    assert sum(result.work for result in trials.values()) < 200_000


COUNTS_TWICE = """\
@upon(Vote)
def count(self, s, msg, src):
    votes = s.votes | {(src, sum(vote != s.id and vote[0] == src for vote in s.votes))}
    return Outcome(evolve(s, votes=votes, leads=2 * len(votes) > self.nodes))"""


@pytest.mark.release
@pytest.mark.parametrize(("claim", "grade"), [('"duplicates"', Grade.BUG), ("", Grade.LIMIT)])
def test_a_fault_is_crossed_with_larger_clusters(tmp_path, claim, grade, full_work):
    model = build_variant(tmp_path, COUNTS_TWICE, f"@tolerates({claim})")
    report = deep_check(model, crashes=0, partitions=0, pauses=0, workers=1)
    assert report.grades["duplicates"] is grade
    assert "--nodes" in report.violations[0].command


@pytest.mark.parametrize(
    ("parameters", "rules", "row"),
    [
        ({"nodes": 4}, {}, "nodes=4"),
        ({"nodes": 4}, RESTART, "restarts"),
        ({}, {"crashes": 2}, "crashes"),
        ({}, RESTART | {"lost_disks": 1}, "lost_disks"),
        ({}, RESTART | {"pauses": 1}, None),
    ],
)
def test_a_finding_belongs_to_the_row_of_its_one_fault(tmp_path, parameters, rules, row):
    space = space_of(write_variant(tmp_path))
    variation = needed_variation(space, space.scope(parameters, rules), variations_of(space))
    assert (variation and variation.name) == row


def test_walks_evaluate_an_at_rest_property_only_in_quiescent_states():
    seen = set()

    @at_rest(holds="always")
    def has_counted(nodes):
        seen.update(node.term for node in nodes)
        return True

    model = variant(properties=(has_counted,))()
    space = Space(model_of(type(model)), model, {}, {}, (), all_properties=False)
    result, _ = run_trial(
        space, Trial(TrialScope(), ("has_counted",), 2_000, "hunt"), Resources(), lambda: None
    )
    assert result.walks
    # The initial state is evaluated before the walks.
    assert seen == {0, 2}


def test_a_trial_confirms_the_depth_that_its_row_reports():
    space = space_of(TUTORIAL)
    request = Trial(space.scope({}, RESTART), ("one_leader",), 1).plan(space, Resources()).request
    assert request.confirms_depth
    assert request.reduces_within_work
    assert request.reference_states == 20

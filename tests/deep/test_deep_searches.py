"""The scopes that a deep check combines, and the commands that repeat its searches."""

import shlex

import pytest

from splitbrain.checks.planner import requested_plan
from splitbrain.deep.combinations import pairs
from splitbrain.deep.shrinking import Finding
from splitbrain.deep.space import Space
from splitbrain.deep.steps import steps_of
from splitbrain.deep.trials import Outcome, Resources, Trial, outcome_of, search, violation_in
from splitbrain.loading.registry import find
from splitbrain.search.request import SearchRequest
from tests.support.places import ROOT


def space_of(name):
    model = find(name)
    plan = requested_plan(model, model.build({}), SearchRequest(), {}, (), False)
    return Space.around(plan, (), {}, (), all_properties=False)


@pytest.mark.parametrize("kind", ["bfs", "hunt", "random"])
def test_the_command_of_each_kind_of_search_repeats_its_run(command, kind):
    space = space_of(str(ROOT / "examples/tutorial.py"))
    scope = space.scope({}, {"crashes": 1, "restarts": 1})
    trial = Trial(scope, ("one_leader",), 200_000, kind, seed=0 if kind == "bfs" else 3)
    report = search(space, trial, Resources(reductions=frozenset()), lambda: None)
    finding = Finding(trial, report, violation_in(report))
    result = command.json(*shlex.split(finding.command(space))[1:])
    assert result["verdict"] == "violated"
    assert result["properties"][0]["trace_length"] == len(finding.result.run) - 1


def test_the_command_of_random_walks_allows_as_many_as_were_needed(command):
    space = space_of(str(ROOT / "examples/tutorial.py"))
    scope = space.scope({}, {"crashes": 1, "restarts": 1})
    trial = Trial(scope, ("one_leader",), 200_000, "random")
    report = search(space, trial, Resources(), lambda: None)
    words = shlex.split(Finding(trial, report, violation_in(report)).command(space))[1:]
    assert command(*words) == 12
    assert words[-2] == "--walks"
    assert command(*words[:-1], int(words[-1]) - 1) == 20


def test_random_walks_do_the_same_work_on_both_engines():
    space = space_of("paxos")
    trial = Trial(space.scope({}, {"crashes": 1}), ("agreement",), 8_000, "random")
    first, second = (
        outcome_of(search(space, trial, Resources(engine), lambda: None))
        for engine in ("reference", "table")
    )
    assert first.walks > 1
    assert not first.is_complete
    assert (first.work, first.states, first.walks) == (second.work, second.states, second.walks)


def test_all_numeric_bounds_rise_together_beside_each_fault():
    space = space_of("paxos")
    alone = dict.fromkeys(steps_of(space), Outcome(states=10))
    scopes = [scope for _, scope in pairs(space, alone)]
    assert space.scope({"ballots": 3, "proposers": 3}, {"pauses": 1}) in scopes
    assert space.scope({"ballots": 3}, {"pauses": 1}) not in scopes

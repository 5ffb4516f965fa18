"""The verdict on the clusters that the files allow, and the searches that each of them gets."""

from types import SimpleNamespace

import pytest
from attrs import evolve, field, frozen

from splitbrain.configuration.conclusions import Choice
from splitbrain.failures import sweeping
from splitbrain.failures.sweeping import Case, Finding, Smaller, Sweep
from splitbrain.search.api import Limits
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import SearchRequest
from splitbrain.semantics.stop_reason import StopReason


@frozen
class ScriptedPlan:
    """Stands for a plan whose check has this verdict."""

    nodes: int
    verdict: str = "holds"
    walkable_only: bool = False
    request: SearchRequest = field(factory=SearchRequest)

    @property
    def protocol(self):
        return SimpleNamespace(nodes=self.nodes)

    def searched(self, **changes):
        return evolve(self, request=evolve(self.request, **changes))


def report(verdict, *results, exit_code=0, stopped=None):
    exploration = SimpleNamespace(stopped=stopped, interrupted=False)
    return SimpleNamespace(
        verdict=Verdict(verdict), results=results, exit_code=exit_code, exploration=exploration
    )


@pytest.fixture
def checked(monkeypatch):
    """The plans that are checked, in order. No time passes."""
    plans = []

    def check(plan, progress):
        plans.append(plan)
        return report(plan.verdict)

    monkeypatch.setattr(sweeping, "check", check)
    monkeypatch.setattr(sweeping, "monotonic", lambda: 0.0)
    return plans


def large_case(verdict="undetermined", smaller="holds", *, proves=None, **fields):
    """Five nodes. Unless `proves` is None, three nodes tell something of them."""
    stand_in = None if proves is None else Smaller(ScriptedPlan(3, smaller), proves, "")
    return Case({}, ScriptedPlan(5, verdict, **fields), stand_in)


@pytest.mark.parametrize(
    ("doubt", "searched", "verdict"),
    [
        ("", "holds", "holds"),
        ("a guess", "holds", "undetermined"),
        ("a guess", "violated", "violated"),
    ],
)
def test_a_doubt_withdraws_only_a_pass(doubt, searched, verdict):
    assert Finding(Case({}, None, doubt=doubt), report(searched)).verdict == verdict


@pytest.mark.parametrize(
    ("searched", "kind", "result", "verdict"),
    [
        ("vacuous", "reachable", "holds", "holds"),
        ("vacuous", "reachable", "vacuous", "vacuous"),
        ("vacuous", "invariant", "holds", "vacuous"),
        ("violated", "reachable", "holds", "violated"),
    ],
)
def test_a_reached_goal_makes_only_a_vacuous_case_hold(searched, kind, result, verdict):
    goal = SimpleNamespace(property=SimpleNamespace(kind=kind), verdict=Verdict(result))
    assert Finding(Case({}, None), report(searched, goal)).verdict == verdict


@pytest.mark.parametrize("kind", ["time", "states"])
def test_more_time_is_advised_only_if_time_ran_out(kind):
    finding = Finding(large_case(), report("undetermined", stopped=StopReason(kind, 5)))
    assert ("--time-limit" in finding.reason(None)) == (kind == "time")


@pytest.mark.parametrize(
    ("outcomes", "code"),
    [
        ([("holds", 0), ("holds", 0)], 0),
        ([("holds", 0), ("violated", 12)], 20),
        ([("holds", 0), ("undetermined", 130)], 130),
        ([("holds", 0), ("violated", 75)], 75),
        ([("vacuous", 21), ("vacuous", 21)], 21),
    ],
)
def test_cases_share_an_exit_code_only_if_they_agree_or_one_was_cut_short(outcomes, code):
    findings = tuple(
        Finding(Case({"size": size}, None), report(verdict, exit_code=own_code))
        for size, (verdict, own_code) in enumerate(outcomes)
    )
    assert Sweep((Choice("size", {0: "0", 1: "1"}, "", ""),), findings).exit_code == code


@pytest.mark.parametrize(("proves", "nodes"), [(None, 5), (False, 5), (True, 3)])
def test_a_case_costs_as_much_as_the_cluster_that_can_decide_it(proves, nodes):
    assert large_case(proves=proves).cost[0] == nodes


@pytest.mark.parametrize(
    ("options", "seconds"),
    [({}, 45), ({"limits": Limits(seconds=7)}, 7), ({"checkpoints": "folder"}, None)],
)
def test_the_default_time_limit_yields_to_a_given_one_and_to_checkpoints(
    checked, monkeypatch, options, seconds
):
    monkeypatch.setattr(sweeping, "SECONDS", 45.0)
    sweeping.sweep((), [large_case(request=SearchRequest(**options))])
    assert [plan.request.limits.seconds for plan in checked] == [seconds]


@pytest.mark.parametrize(
    ("second", "given", "states"),
    [("holds", None, None), ("violated", None, sweeping.STATES_FOR_DETAIL), ("violated", 9, 9)],
)
def test_a_case_gets_a_state_limit_once_the_verdicts_differ(checked, second, given, states):
    request = SearchRequest(limits=Limits(states=given))
    verdicts = enumerate(["holds", second, "holds"], 1)
    sweeping.sweep((), [Case({}, ScriptedPlan(*each, request=request)) for each in verdicts])
    assert checked[-1].request.limits.states == states


@pytest.mark.parametrize(
    ("large", "small", "proves", "verdict", "searches"),
    [
        ("undetermined", "holds", None, "undetermined", [(5, 10)]),
        ("undetermined", "violated", True, "violated", [(3, 5)]),
        ("undetermined", "holds", True, "undetermined", [(3, 5), (5, 10)]),
        ("undetermined", "violated", False, "undetermined", [(5, 5), (3, 10)]),
        ("undetermined", "holds", False, "undetermined", [(5, 5), (3, 10)]),
        ("holds", "violated", False, "holds", [(5, 5)]),
    ],
)
def test_a_smaller_cluster_decides_only_by_a_violation_that_carries_over(
    checked, large, small, proves, verdict, searches
):
    """Each search is given by its nodes and its seconds. The first of two gets half the time."""
    finding = sweeping._check(large_case(large, small, proves=proves), Limits(), 10.0, None)
    assert finding.verdict == verdict
    assert [(plan.nodes, plan.request.limits.seconds) for plan in checked] == searches


@pytest.mark.parametrize(
    ("proves", "walkable_only", "asked", "search"),
    [
        (False, True, "bfs", "random"),
        (None, True, "bfs", "bfs"),
        (False, False, "bfs", "bfs"),
        (False, True, "dfs", "dfs"),
    ],
)
def test_random_runs_replace_only_an_infeasible_search_beside_a_smaller_cluster(
    checked, proves, walkable_only, asked, search
):
    request = SearchRequest(search=asked)
    case = large_case(proves=proves, walkable_only=walkable_only, request=request)
    sweeping._check(case, Limits(), None, None)
    assert checked[0].request.search == search

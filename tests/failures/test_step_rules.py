"""When the restarts of a step count as searched and harmless, so that an order may be printed."""

from types import SimpleNamespace

import pytest

from splitbrain.configuration.diagnostics import Diagnostic, Place
from splitbrain.configuration.procedures import Effect, Procedure
from splitbrain.configuration.rules.assumptions import APART, LOSES_DATA, NO_REJOIN, SEARCHED
from splitbrain.configuration.scenarios import NotSearched, Search
from splitbrain.failures import advice_order, step_search
from splitbrain.failures.cells import Cell
from splitbrain.failures.changes import Advice, AdvisedChange
from splitbrain.failures.evaluation import Evaluator
from splitbrain.failures.hazards import Danger
from splitbrain.failures.jobs import Job, JobResult, PropertyResult
from splitbrain.failures.step_search import StepResult, StepSearch, _Harm, _Remedies
from splitbrain.failures.table import Finding
from splitbrain.search.monitor import Verdict

SAFETY = {"split-brain": ("one_leader",)}
RESTART = Search("restart", SAFETY)
SPLIT = _Harm("restart", "split-brain", "one_leader")
INEXPRESSIBLE = step_search._INEXPRESSIBLE


def change(name, *, resolves=None, risks=(), model="ledger", **fields):
    """A change whose procedure sets the parameter of the same name."""
    procedure = Procedure(effect=Effect.RESTART, summary=name, sets={name: True}, **fields)
    made = AdvisedChange(name, set(), set(risks), [procedure], {model}, has_remedy=True)
    if resolves:
        made.hazards = [SimpleNamespace(danger=resolves)]
    return made


def advice_of(*changes):
    return Advice((), (), {each.name: each for each in changes})


def cluster(*entries, servers=3, single="", facts=(), emptied=None, losses=()):
    """Stands for a `Check` with these scenarios."""
    health = SimpleNamespace(doubts=(), losses=losses)
    return SimpleNamespace(
        spec=SimpleNamespace(model="ledger", single=single, health=health),
        rules=SimpleNamespace(
            facts=facts, emptied=emptied, scenarios=lambda values: entries, fixes=lambda *_: ()
        ),
        target=SimpleNamespace(cluster=SimpleNamespace(servers=range(servers))),
        cases=lambda: [{}],
    )


def table(*diagnostics, parts=(), **fields):
    return SimpleNamespace(
        check=cluster(**fields),
        findings=[Finding(diagnostic) for diagnostic in diagnostics],
        cases=[SimpleNamespace(parts=parts)],
        fix=None,
    )


def warning(rule, denies):
    return Diagnostic(rule, "warning", Place("ledger.yml", 1), "it is odd", denies=denies)


def searcher(verdict="holds", *, trace=None, final=True, absent=()):
    """Gives every search the same result."""
    found = {"one_leader": PropertyResult(Verdict(verdict), trace=trace)}
    result = JobResult(found, absent=absent, final=final)
    return SimpleNamespace(run=lambda jobs: dict.fromkeys(jobs, result))


@pytest.fixture
def applied(monkeypatch):
    """The changes with which clusters are searched. They leave each cluster as it is."""
    recorded = []

    def changed_checks(check, changes):
        recorded.append(changes)
        return [check]

    monkeypatch.setattr(step_search, "changed_checks", changed_checks)
    monkeypatch.setattr(Evaluator, "job", lambda *_: Job("ledger", (), (), ("one_leader",)))
    return recorded


def harms(check, *, is_emptied=False, **result):
    return StepSearch((), searcher(**result))._harms(check, {}, is_emptied=is_emptied)


@pytest.mark.parametrize(
    ("result", "expected"),
    [
        ({}, {}),
        ({"verdict": "violated", "trace": SimpleNamespace(steps=range(4))}, {SPLIT: 4}),
        ({"verdict": "vacuous"}, None),
        ({"absent": ("restart",)}, None),
    ],
)
def test_restarts_are_harmless_only_if_they_occur_and_the_properties_hold(
    applied, result, expected
):
    assert harms(cluster(RESTART), **result) == expected


def test_a_search_that_a_limit_has_ended_shows_nothing(applied):
    with pytest.raises(step_search._UnfinishedError):
        harms(cluster(RESTART), final=False)


@pytest.mark.parametrize(
    "entry",
    [
        NotSearched("restart", "it is too large"),
        Search("partition", SAFETY),
        Search("restart", {"availability": ("one_leader",)}),
        Search("restart", SAFETY, real_size=True),
        Search("restart", SAFETY, advisory=True),
    ],
)
def test_only_an_ordinary_search_of_safety_under_restarts_counts(applied, entry):
    assert harms(cluster(entry)) is None


@pytest.mark.parametrize(
    ("fields", "is_emptied", "expected"),
    [
        ({}, True, None),
        ({"emptied": {}}, True, {}),
        ({"emptied": {}, "single": "one voter"}, True, None),
        ({"single": "one voter", "servers": 1}, True, {}),
        ({"single": "one voter"}, False, {}),
    ],
)
def test_an_empty_restart_must_be_searched_unless_the_server_is_alone(
    applied, fields, is_emptied, expected
):
    assert harms(cluster(RESTART, **fields), is_emptied=is_emptied) == expected


@pytest.mark.parametrize("is_emptied", [False, True])
def test_values_that_give_no_cluster_show_nothing(monkeypatch, is_emptied):
    monkeypatch.setattr(step_search, "changed_checks", lambda check, changes: [])
    assert harms(cluster(RESTART, servers=1, emptied={}), is_emptied=is_emptied) is None


def test_the_search_waits_for_each_server_and_empties_it_as_the_model_declares(applied):
    check = cluster(RESTART, facts=("gate",), emptied={"volume": False})
    harms(check)
    harms(check, is_emptied=True)
    assert applied == [{"gate": "rejoined"}, {"gate": "rejoined", "volume": False}]


@pytest.mark.parametrize(
    ("now", "ideal", "is_cause", "obstacle"),
    [
        ({}, None, False, ""),
        ({SPLIT: 4}, {}, True, "its restarts can split the cluster"),
        ({SPLIT: 4}, {SPLIT: 9}, True, ""),
        ({SPLIT: 4}, {SPLIT: 4}, False, ""),
        ({SPLIT: 4}, None, False, INEXPRESSIBLE),
        (None, {}, True, INEXPRESSIBLE),
    ],
)
def test_a_later_change_is_a_cause_if_it_removes_or_delays_a_harm(
    monkeypatch, now, ideal, is_cause, obstacle
):
    def scripted_harms(self, check, values, is_emptied):
        return ideal if "later" in values else now

    monkeypatch.setattr(StepSearch, "_harms", scripted_harms)
    own, later = change("own"), change("later")
    result = StepSearch([table()], None)(advice_of(own, later), [own], [])
    assert result == StepResult(frozenset([later] if is_cause else []), obstacle)


def test_only_the_applied_changes_of_a_model_set_its_parameters():
    own, later, foreign = change("own"), change("later"), change("foreign", model="index")
    remedies = _Remedies(table(), advice_of(own, later, foreign))
    assert remedies.values([own, foreign]) == {"own": True}
    assert remedies.ideal() == {"own": True, "later": True}
    assert remedies.ideal(without=own) == {"later": True}


@pytest.mark.parametrize(
    ("scenario", "question", "verdict", "is_unfinished"),
    [
        ("startup", "split-brain", "undetermined", True),
        ("restart", "data-loss", "undetermined", True),
        ("partition", "data-loss", "undetermined", False),
        ("restart", "availability", "undetermined", False),
        ("restart", "data-loss", "holds", False),
        ("restart", "data-loss", None, False),
    ],
)
def test_an_open_search_of_safety_at_a_start_may_hide_a_finding(
    scenario, question, verdict, is_unfinished
):
    result = PropertyResult(Verdict(verdict)) if verdict else None
    part = Cell(scenario, question, verdict or "not applicable", result=result)
    assert step_search._is_unfinished(table(parts=[part])) == is_unfinished


@pytest.mark.parametrize(
    ("risks", "has_volume", "is_emptied"),
    [([Danger.LOST_DISK], False, True), ([Danger.LOST_DISK], True, False), ([], False, False)],
)
def test_a_replaced_server_returns_empty_until_its_data_persists(risks, has_volume, is_emptied):
    own, volume = change("own", risks=risks), change("volume", resolves=Danger.LOST_DISK)
    earlier = [volume] if has_volume else []
    assert step_search._returns_empty(advice_of(own, volume), [own], earlier) == is_emptied


@pytest.mark.parametrize(
    ("denies", "is_emptied", "is_damage", "is_doubt"),
    [
        (LOSES_DATA, False, False, True),
        (NO_REJOIN, False, False, True),
        (APART, True, False, True),
        (APART, False, False, False),
        (SEARCHED, True, False, False),
        (SEARCHED, False, True, True),
    ],
)
def test_a_finding_that_contradicts_the_search_must_be_resolved_first(
    monkeypatch, denies, is_emptied, is_damage, is_doubt
):
    monkeypatch.setattr(StepSearch, "_harms", lambda *_, is_emptied: {})
    found = warning("remedy", denies)
    own, remedy = change("own", moves_data=is_emptied), change("remedy")
    search = StepSearch([table(found, losses=[found] if is_damage else [])], None)
    advice = advice_of(own, remedy)
    result = search(advice, [own], [])
    assert result.obstacle.endswith("while remedy is unresolved") == is_doubt
    assert result.causes == ({remedy} if is_doubt else set())


@pytest.mark.parametrize(
    ("is_alone", "acts_at_start", "is_resolved"),
    [(True, False, True), (False, True, True), (False, False, False)],
)
def test_a_remedy_in_a_joint_step_counts_only_if_it_acts_at_the_start(
    monkeypatch, is_alone, acts_at_start, is_resolved
):
    monkeypatch.setattr(StepSearch, "_harms", lambda *_, is_emptied: {})
    remedy = change("remedy", acts_at_start=acts_at_start)
    own = [remedy] if is_alone else [remedy, change("other")]
    search = StepSearch([table(warning("remedy", LOSES_DATA))], None)
    assert (search(advice_of(*own), own, []) == StepResult()) == is_resolved


@pytest.mark.parametrize(
    ("has_remedy", "restarts", "is_deadlocked", "obstacle"),
    [
        (True, True, False, "for own, it is unsafe"),
        (True, False, False, ""),
        (True, True, True, ""),
        (False, False, False, "no remedy is known for own"),
    ],
)
def test_an_order_needs_a_remedy_for_each_step_and_a_search_of_each_advised_restart(
    monkeypatch, has_remedy, restarts, is_deadlocked, obstacle
):
    own = change("own", resolves=Danger.LOST_DISK, restarts=restarts)
    own.has_remedy = has_remedy
    steps = [advice_order.Step((own,), (), is_deadlocked)]
    monkeypatch.setattr(advice_order, "sequence", lambda advice, searched: steps)
    unsafe = StepResult(obstacle="it is unsafe")
    assert advice_order._searched_order(advice_of(own), lambda *_: unsafe) == (steps, obstacle)

"""Each condition for "holds", "known limit", "warning" or "verified fix" in a failure table."""

from types import SimpleNamespace

import pytest
from attrs import evolve

from splitbrain.configuration.conclusions import Choice
from splitbrain.configuration.health import MEMBER_DOWN, Health
from splitbrain.configuration.observations import Cause, Outage
from splitbrain.configuration.scenarios import NotSearched, Search
from splitbrain.configuration.settings import Guess, Setting
from splitbrain.configuration.system import Fix
from splitbrain.failures import jobs, sweeping
from splitbrain.failures.cells import Cell, verdict_of
from splitbrain.failures.real_size import PropertyAnswer, combine
from splitbrain.failures.searcher import Searcher
from splitbrain.failures.single_search import configuration_of
from splitbrain.failures.unspecified import Verdicts
from splitbrain.search.api import Limits
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import SearchRequest
from tests.failures.ledger import SYSTEM, checks, scenarios
from tests.failures.scripted import PLACE, THREE, UNSYNCED, finding, judged, ledger, when

pytestmark = pytest.mark.usefixtures("project")

FIVE = "members: [a, b, c, d, e]\n"
LOSS = when("writes_survive", fsync=False, restarts=1)
GUESSED = {"notes": (Guess("it is so", "files/unread"),)}
OUTAGE = Health((Outage(PLACE, Cause.NO_QUORUM, "too few"),))
DEGRADED = Health(losses=(finding(MEMBER_DOWN),), changes={"nodes": 2})


def status(judgement, scenario, question):
    cells = judgement.tables[0].cells
    return next(c.status for c in cells if (c.scenario, c.question) == (scenario, question))


def with_rules(**changes):
    return evolve(SYSTEM, models=(evolve(SYSTEM.models[0], **changes),))


@pytest.mark.ci
def test_a_table_holds_if_every_search_does():
    assert judged(ledger()).exit_code == 0


@pytest.mark.ci
@pytest.mark.parametrize("verdict", ["undetermined", "vacuous"])
def test_an_open_property_outweighs_a_known_limit_in_its_cell(verdict):
    script = when("cache_stays_warm"), when("writes_survive", verdict, restarts=1)
    assert judged(ledger(), *script).exit_code == 20


def test_a_search_in_which_a_fault_never_occurred_does_not_hold():
    assert judged(ledger(), absent=("crash",)).exit_code == 20


def test_faults_and_requests_that_never_occur_are_noticed():
    # Nothing can restart without a crash, and a read-only server takes no request.
    parameters = ("nodes", 1), ("read_only", True)
    job = jobs.Job("ledger", parameters, (("restarts", 1), ("requests", 1)), ("one_writer",))
    result = jobs.run_job(job, SearchRequest(engine="reference"))
    assert {"restart", "client request"} <= {*result.absent}


def test_a_search_that_has_no_time_left_is_undetermined():
    job = jobs.Job("ledger", (), (), ("one_writer",))
    searcher = Searcher(SearchRequest(engine="reference", limits=Limits(seconds=0)))
    searcher.start_cluster()
    assert searcher.run([job])[job].properties["one_writer"].verdict is Verdict.UNDETERMINED


def test_a_table_without_a_searched_cell_does_not_hold():
    assert verdict_of([Cell("startup", "data-loss", "not applicable")]) is Verdict.UNDETERMINED


@pytest.mark.parametrize("instead", [(), (NotSearched("restart", "big", verdict="undetermined"),)])
def test_a_row_without_a_search_does_not_hold(instead):
    rows = [row for row in scenarios({}) if row.scenario != "restart"]
    system = with_rules(scenarios=lambda values: (*rows, *instead))
    assert judged(ledger(system=system)).exit_code == 20


@pytest.mark.ci
@pytest.mark.parametrize(
    ("reference", "expected"),
    [
        (when("writes_survive", restarts=1), "known limit"),
        (when("writes_survive", "undetermined", restarts=1), "undetermined"),
        (when("writes_survive", restarts=0), "error"),
        (when("cache_stays_warm", restarts=1), "error"),
    ],
)
def test_a_known_limit_needs_the_same_violation_in_the_reference(reference, expected):
    prepared = ledger(UNSYNCED, with_rules(fixes=lambda spec, values: ()))
    assert status(judged(prepared, LOSS, reference), "restart", "data-loss") == expected


@pytest.mark.ci
def test_a_required_column_has_no_known_limit():
    prepared = ledger(system=with_rules(fixes=lambda spec, values: ()))
    assert judged(prepared, when("writes_survive"), require=["data-loss"]).exit_code == 12
    declared = evolve(prepared, target=evolve(prepared.target, require=("data-loss",)))
    assert judged(declared, when("writes_survive")).exit_code == 12


@pytest.mark.parametrize(
    ("name", "crashes", "failover_required", "code"),
    [
        ("majority_is_up", 1, False, 0),
        ("majority_is_up", 1, True, 12),
        ("majority_is_up", 0, False, 12),
        ("one_writer", 1, False, 12),
    ],
)
def test_only_a_safe_stop_after_a_fault_is_a_warning(name, crashes, failover_required, code):
    prepared = ledger(FIVE, with_rules(failover_required=failover_required))
    assert judged(prepared, when(name, nodes=5, crashes=crashes)).exit_code == code


@pytest.mark.ci
def test_the_worst_table_decides():
    second = when("one_writer", "undetermined", model="ledger-index")
    assert judged(ledger(THREE + "index: yes\n"), second).exit_code == 20


@pytest.mark.ci
def test_a_problem_of_the_input_leaves_no_verdict():
    assert judged(ledger(THREE + "sync: ${UNSET}\n")).exit_code == 10
    assert judged(evolve(ledger(), problems=(finding(severity="error"),))).exit_code == 10


@pytest.mark.ci
@pytest.mark.parametrize("nodes", [2, 3])
def test_every_unspecified_value_must_hold(nodes):
    judgement = judged(ledger("sync: no\n"), when("one_writer", nodes=nodes, fsync=False))
    assert judgement.verdict == status(judgement, "startup", "split-brain") == "undetermined"


@pytest.mark.parametrize("other", [Verdict.VIOLATED, Verdict.UNDETERMINED])
def test_values_that_all_occur_give_their_worst_verdict(other):
    choice = Choice("a", {1: "1", 2: "2"}, "", "", every=True)
    assert Verdicts([choice], [({"a": 1}, Verdict.HOLDS), ({"a": 2}, other)]).verdict is other


@pytest.mark.parametrize(
    "changes",
    [
        {"workload": GUESSED},
        {"diagnostics": (finding(denies=("data-loss",)),)},
        {"health": Health(notices=(finding(severity="error"),))},
    ],
)
def test_a_doubt_withdraws_holds_from_the_table_and_from_a_single_search(changes):
    prepared = ledger(**changes)
    judgement = judged(prepared)
    assert judgement.verdict == status(judgement, "restart", "data-loss") == "undetermined"
    plan = SimpleNamespace(values=dict)
    (case,) = sweeping.cases_of(configuration_of(prepared.checks[0]), {}, lambda values: plan)
    assert sweeping.Finding(case, report(Verdict.HOLDS)).exit_code == 20


@pytest.mark.ci
@pytest.mark.parametrize(
    ("changes", "is_doubted"),
    [
        ({"diagnostics": (finding("network/wrong-port"),)}, True),
        ({"health": DEGRADED}, True),
        ({"health": Health(notices=(finding("health/terms-differ"),))}, True),
        ({"diagnostics": (finding("storage/no-volume"),)}, False),
    ],
)
def test_a_single_search_needs_an_intact_cluster_and_all_assumptions(changes, is_doubted):
    assert bool(configuration_of(ledger(**changes).checks[0]).doubt) == is_doubted


@pytest.mark.parametrize(("limit", "code"), [("1", 0), ("2", 20), ("34%", 20), ("$N", 20)])
def test_a_rollout_holds_only_if_it_stops_one_server_at_a_time(limit, code):
    rows = [*scenarios({})]
    rows.append(evolve(rows[0], scenario="rolling-restart"))
    workload = {"max_unavailable": Setting("maxUnavailable", limit, PLACE)}
    prepared = ledger(THREE, with_rules(scenarios=lambda values: rows), workload)
    assert judged(prepared).exit_code == code


def test_a_single_node_holds_only_without_a_requirement_an_obstacle_or_a_guess():
    alone = "members: [a]\n"
    assert judged(ledger(alone)).exit_code == 0
    assert judged(ledger(alone), require=["data-loss"]).exit_code == 20
    assert judged(ledger(alone, diagnostics=(finding(denies=("availability",)),))).exit_code == 20
    assert judged(ledger(alone, workload=GUESSED)).exit_code == 20


@pytest.mark.parametrize(
    ("cause", "expected"), [(Cause.NO_QUORUM, "holds"), (Cause.SPLIT_BRAIN, "undetermined")]
)
def test_a_present_outage_is_a_violation(cause, expected):
    judgement = judged(ledger(health=Health((Outage(PLACE, cause, "broken"),))))
    assert judgement.exit_code == 12
    assert status(judgement, "restart", "split-brain") == expected
    assert status(judgement, "restart", "availability") == "undetermined"


@pytest.mark.ci
@pytest.mark.parametrize("nodes", [2, 5])
@pytest.mark.parametrize("verdict", ["holds", "undetermined", "violated"])
def test_a_damaged_cluster_must_hold_both_intact_and_as_it_is(nodes, verdict):
    judgement = judged(ledger(FIVE, health=DEGRADED), when("one_writer", verdict, nodes=nodes))
    assert judgement.verdict == verdict


@pytest.mark.ci
def test_a_damaged_cluster_that_cannot_be_searched_does_not_hold():
    system = evolve(SYSTEM, checks=lambda cluster, given: [] if given else checks(cluster, given))
    assert judged(ledger(system=system, health=DEGRADED)).exit_code == 20


def verified_fix(*script, after=None, **before):
    """The fix of `LOSS`. before, after: changes to the `CheckSpec` without and with it."""

    def changed(cluster, given):
        changes = before | (after or {}) if given else before
        return [evolve(spec, **changes) for spec in checks(cluster, given)]

    system = with_rules(fixes=lambda spec, values: [Fix({"fsync": True}, "sync", PLACE)])
    prepared = ledger(FIVE + "sync: no\n", evolve(system, checks=changed))
    return judged(prepared, LOSS, *script).tables[0].fix


@pytest.mark.parametrize("verdict", ["holds", "undetermined", "violated"])
def test_a_fix_is_verified_only_if_the_whole_table_holds_with_it(verdict):
    fix = verified_fix(when("one_writer", verdict, nodes=5, fsync=True, crashes=0))
    assert bool(fix) == (verdict == "holds")


@pytest.mark.parametrize("after", [{"single": "alone"}, {"health": OUTAGE}])
def test_a_fix_that_leaves_one_node_or_stops_writes_is_not_verified(after):
    assert verified_fix(after=after) is None


@pytest.mark.ci
def test_a_fix_must_hold_for_every_value_that_occurs():
    sizes = (Choice("nodes", {4: "4", 5: "5"}, "", "", every=True),)
    assert verified_fix(unspecified=sizes)
    assert not verified_fix(when("one_writer", nodes=5, fsync=True), unspecified=sizes)


@pytest.mark.ci
def test_a_fix_must_suit_the_damaged_cluster():
    assert verified_fix(health=DEGRADED)
    assert not verified_fix(when("one_writer", nodes=2, fsync=True), health=DEGRADED)
    assert not verified_fix(when("one_writer", nodes=2, fsync=False), health=DEGRADED)


@pytest.mark.ci
def test_a_fix_states_its_conditions_and_its_cost():
    denial = finding(denies=("availability",))
    assert "only if you also resolve ledger/own" in verified_fix(diagnostics=(denial,)).text
    assert "once the cluster has recovered" in verified_fix(health=OUTAGE).text
    stops = when("majority_is_up", nodes=5, fsync=True, restarts=1)
    assert "Cost: unavailable (restart)" in verified_fix(stops).text


def test_a_hunt_counts_only_with_a_violation():
    search = Search("restart", {"data-loss": ()}, hunt_only=True)
    held, violated = (
        PropertyAnswer(Cell("restart", "data-loss", verdict), search, None, jobs.JobResult())
        for verdict in ("holds", "violated")
    )
    assert combine([], [], [held], [search])[0] == []
    assert violated in combine([held], [], [violated], [search])[0]


def test_a_partly_hunted_real_size_does_not_replace_the_reduced_instance():
    search = Search("restart", {"data-loss": ()})
    held = PropertyAnswer(Cell("restart", "data-loss", "holds"), search, None, jobs.JobResult())
    answers, (note,) = combine([held], [held], [], [search, evolve(search, hunt_only=True)])
    assert answers == [held, held]
    assert note.startswith("searched as a reduced instance, and in part at the real size")


def report(verdict, *results, exit_code=0):
    return SimpleNamespace(verdict=verdict, results=results, exit_code=exit_code)


@pytest.mark.parametrize(
    ("verdict", "kind", "result", "expected"),
    [
        ("vacuous", "reachable", "holds", "holds"),
        ("vacuous", "reachable", "vacuous", "vacuous"),
        ("vacuous", "invariant", "holds", "vacuous"),
        ("undetermined", "reachable", "holds", "undetermined"),
    ],
)
def test_a_vacuous_search_holds_only_if_it_reaches_a_goal(verdict, kind, result, expected):
    goal = SimpleNamespace(property=SimpleNamespace(kind=kind), verdict=Verdict(result))
    found = sweeping.Finding(sweeping.Case({}, None), report(Verdict(verdict), goal))
    assert found.verdict is Verdict(expected)


@pytest.mark.parametrize("proves", [False, True])
def test_a_smaller_cluster_that_holds_decides_nothing(proves, monkeypatch):
    real, small = (
        jobs.Job("ledger", (("nodes", n),), (), ()).plan(SearchRequest()) for n in (5, 2)
    )
    verdicts = {5: Verdict.UNDETERMINED, 2: Verdict.HOLDS}
    monkeypatch.setattr(sweeping, "check", lambda plan, _: report(verdicts[plan.protocol.nodes]))
    case = sweeping.Case({}, real, sweeping.Smaller(small, proves, ""))
    assert sweeping._check(case, Limits(), None, None).verdict is Verdict.UNDETERMINED


@pytest.mark.parametrize(("code", "expected"), [(12, 20), (130, 130)])
def test_single_searches_pass_only_if_all_do(code, expected):
    reports = report(Verdict.HOLDS), report(Verdict.VIOLATED, exit_code=code)
    found = (sweeping.Finding(sweeping.Case({"a": n}, None), r) for n, r in enumerate(reports))
    choice = Choice("a", {0: "0", 1: "1"}, "", "")
    assert sweeping.Sweep((choice,), tuple(found)).exit_code == expected

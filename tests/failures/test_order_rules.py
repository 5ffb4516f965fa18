"""An order of remedies is printed only if the searches of its restarts support it."""

import re
from types import SimpleNamespace

import pytest
from attrs import evolve

from splitbrain.configuration.diagnostics import Diagnostic, Place
from splitbrain.configuration.health import MEMBER_DOWN, Health
from splitbrain.configuration.rules.assumptions import (
    APART,
    LOSES_DATA,
    NO_COPY,
    NO_REJOIN,
    SEARCHED,
)
from splitbrain.failures.advice_order import in_safe_order
from splitbrain.failures.cells import Cell
from splitbrain.failures.evaluation import Evaluation
from splitbrain.failures.jobs import JobResult, PropertyResult
from splitbrain.failures.step_search import StepSearch
from splitbrain.failures.table import FailureTable, Finding
from splitbrain.search.monitor import Verdict
from tests.support.systems import audited, write
from tests.systems.advice_fixtures import (
    consul_in_bootstrap_mode,
    edited,
    elasticsearch_with_one_founder,
    etcd,
    grown_etcd,
    kafka_with_one_replica,
    sequence,
)
from tests.systems.projects import project

NO_VOLUME = "storage/no-volume"
MONITOR = "sentinel monitor main 10.0.0.1 6379 2"
SPLIT = "one_leader_can_commit"
ONE_AT_A_TIME = "one server at a time, take its data along, and wait until"


class Searches:
    """Stands for the searcher. `outcome` gives a property's verdict, or the length of its run."""

    def __init__(self, outcome=lambda name, scope: None, **fields):
        self.outcome = outcome
        self.fields = {"final": True} | fields
        self.jobs = []

    def run(self, jobs):
        jobs = list(jobs)
        self.jobs += jobs
        return {job: self._result(job) for job in jobs}

    def _result(self, job):
        scope = dict(job.parameters) | dict(job.environment)
        results = {}
        for name in job.properties:
            outcome = self.outcome(name, scope) or Verdict.HOLDS
            if isinstance(outcome, Verdict):
                results[name] = PropertyResult(outcome)
            else:
                trace = SimpleNamespace(steps=[None] * outcome)
                results[name] = PropertyResult(Verdict.VIOLATED, trace=trace)
        return JobResult(results, **self.fields)


@pytest.fixture
def ordered(tmp_path):
    def order(files, searches, *further, accepted=(), parts=(), health=None, **rules):
        """Return the caution, and the summary of each procedure by its rule."""
        (row,) = audited(write(tmp_path, files))
        tables = []
        for check in row.checks:
            check = evolve(check, rules=evolve(check.rules, **rules))
            if health:
                check = evolve(check, spec=evolve(check.spec, health=health))
            findings = [*map(Finding, (*check.spec.diagnostics, *check.spec.health.losses))]
            if not tables:
                findings += (finding(check.spec.place) for finding in further)
            findings = [evolve(f, procedures=check.procedures(f.diagnostic)) for f in findings]
            cells = tuple(cell for finding in findings for cell in finding.cells)
            cases = (Evaluation({}, cells, parts, (), ()),)
            tables.append(FailureTable(check, Verdict.HOLDS, "", cells, findings, cases=cases))
        caution, tables = in_safe_order(tables, StepSearch(tables, searches), accepted=accepted)
        findings = (finding for table in tables for finding in table.findings)
        return caution, {f.diagnostic.rule: p.summary for f in findings for p in f.procedures}

    return order


def warning(rule, cell="", fix="Change it.", denies=SEARCHED):
    cells = (Cell(*cell.split(), "violated", "warning"),) if cell else ()
    return lambda place: Finding(
        Diagnostic(rule, "warning", place, "bad", fix, denies=denies), cells
    )


def steps(caution):
    return sequence({"caution": caution})


def assert_unordered(caution, summaries, reason):
    assert re.search(f"was not checked: .*{reason}", caution)
    assert "the vendor's guide (" in caution
    assert not re.search("(?i)first|not yet|restart one", " ".join((caution, *summaries.values())))


def founder_splits(name, scope):
    is_founder = scope.get("initial_master_nodes") == "1" and scope.get("lost_disks")
    return 5 if is_founder and name == "one_cluster_forms" else None


def test_a_cause_that_also_replaces_the_containers_joins_the_move(ordered):
    caution, summaries = ordered(elasticsearch_with_one_founder(), Searches(founder_splits))
    assert steps(caution) == [["elasticsearch/separate-bootstrap", NO_VOLUME]]
    assert all("in one edit" in summary for summary in summaries.values())


@pytest.mark.ci
@pytest.mark.parametrize("outcome", [founder_splits, lambda name, scope: None])
def test_an_order_states_what_its_searches_assume_whatever_they_find(ordered, outcome):
    caution, _ = ordered(elasticsearch_with_one_founder(), Searches(outcome))
    assert ONE_AT_A_TIME in caution
    assert caution.endswith("`GET _cluster/health` is green.")


@pytest.mark.ci
def test_an_order_that_only_restarts_servers_states_the_same(ordered):
    unsynced = warning("etcd/unsafe-no-fsync", "restart data-loss")
    caution, _ = ordered(etcd(volume="./e{n}:/data"), Searches(), unsynced)
    assert f"{ONE_AT_A_TIME} `etcdctl endpoint health --cluster`" in caution


@pytest.mark.ci
def test_without_a_violation_the_known_dangers_decide(ordered):
    caution, _ = ordered(elasticsearch_with_one_founder(), Searches())
    assert steps(caution) == [[NO_VOLUME]]


def test_a_cause_without_a_restart_precedes_the_move(ordered):
    def outcome(name, scope):
        return 3 if scope.get("nodes") == 1 and name == "acknowledged_records_survive" else None

    replica = warning("kafka/one-replica")
    caution, summaries = ordered(kafka_with_one_replica(), Searches(outcome), replica)
    assert steps(caution) == [["kafka/one-replica"], [NO_VOLUME]]
    assert "not yet" not in summaries["kafka/one-replica"]


@pytest.mark.parametrize(
    ("founder_steps", "first"), [(6, ["etcd/lists-only-itself", NO_VOLUME]), (14, [NO_VOLUME])]
)
def test_a_harm_of_every_cluster_has_a_cause_only_if_that_shortens_it(
    ordered, founder_steps, first
):
    def outcome(name, scope):
        if name == SPLIT:
            return founder_steps if scope.get("initial_cluster") else 14
        return None

    caution, _ = ordered(grown_etcd(), Searches(outcome))
    assert [sorted(step) for step in steps(caution)] == [first]
    assert ONE_AT_A_TIME in caution


def test_an_upgrade_does_not_join_the_move_because_the_others_still_run_the_old_release(ordered):
    def outcome(name, scope):
        return 9 if name == SPLIT and scope.get("pre_vote") is False else None

    upgrade = warning("consul/pre-vote")
    caution, _ = ordered(consul_in_bootstrap_mode("1.19.2"), Searches(outcome), upgrade)
    assert steps(caution) == [[NO_VOLUME]]
    assert ONE_AT_A_TIME in caution


@pytest.mark.parametrize(
    ("searches", "reason"),
    [
        (Searches(final=False), "did not end"),
        (Searches(absent=("disk-lost",)), "cannot express"),
        (Searches(lambda name, scope: Verdict.VACUOUS), "cannot express"),
    ],
)
def test_a_search_without_a_result_gives_no_order(ordered, searches, reason):
    assert_unordered(*ordered(etcd(), searches, warning("settings/short-timeout")), reason)


def test_a_table_that_may_lack_a_finding_gives_no_order(ordered):
    cut_off = PropertyResult(Verdict.UNDETERMINED)
    parts = (Cell("startup", "split-brain", "undetermined", result=cut_off),)
    assert_unordered(*ordered(etcd(), Searches(), parts=parts), "did not end")


def test_a_model_that_declares_no_empty_restart_gives_no_order(ordered):
    assert_unordered(*ordered(etcd(), Searches(), emptied=None), "cannot express")


def test_the_only_voter_of_a_cluster_is_not_searched_and_so_gets_no_order(ordered):
    files = edited(elasticsearch_with_one_founder(), "node.name: e2", "node.master: 'false'")
    files = edited(files, "node.name: e3", "node.master: 'false'")
    assert_unordered(*ordered(files, Searches()), "cannot express")


def test_a_lone_server_moves_with_its_data(ordered):
    caution, _ = ordered(etcd(members=1), Searches(), warning("settings/short-timeout"))
    assert steps(caution) == [[NO_VOLUME]]
    assert ONE_AT_A_TIME in caution


def test_an_empty_server_needs_peers_that_it_reaches(ordered):
    apart = warning("network/wrong-port", denies=APART)
    assert_unordered(*ordered(etcd(), Searches(), apart), "while network/wrong-port is unresolved")


def test_a_server_that_cannot_rejoin_is_not_moved(ordered):
    renamed = warning("network/generated-name", denies=NO_REJOIN)
    result = ordered(etcd(), Searches(), renamed)
    assert_unordered(*result, "while network/generated-name is unresolved")


def test_a_server_that_cannot_rejoin_is_not_restarted_with_its_data_either(ordered):
    renamed = warning("network/generated-name", denies=NO_REJOIN)
    upgrade = warning("settings/nodes-differ", denies=NO_COPY)
    result = ordered(etcd(volume="./e{n}:/data"), Searches(), renamed, upgrade)
    assert_unordered(*result, "while network/generated-name is unresolved")


def test_a_remedy_that_lets_servers_rejoin_precedes_other_restarts(ordered):
    renamed = warning("network/generated-name", denies=NO_REJOIN)
    unsynced = warning("etcd/unsafe-no-fsync", "restart data-loss")
    caution, _ = ordered(etcd(volume="./e{n}:/data"), Searches(), renamed, unsynced)
    assert steps(caution) == [["network/generated-name"], ["etcd/unsafe-no-fsync"]]


def test_a_finding_that_contradicts_the_search_comes_first(ordered):
    unsafe = warning("elasticsearch/unsafe-setting", denies=LOSES_DATA)
    caution, _ = ordered(project("Elasticsearch", ""), Searches(), unsafe)
    assert steps(caution) == [["elasticsearch/unsafe-setting"], [NO_VOLUME]]


def test_a_member_that_is_down_is_restored_before_another_one_restarts(ordered):
    down = Diagnostic(MEMBER_DOWN, "warning", Place("status.txt", 1), "bad", "Restore it.")
    caution, _ = ordered(etcd(), Searches(), health=Health(losses=(down,)))
    assert steps(caution) == [[MEMBER_DOWN], [NO_VOLUME]]


def test_a_restart_that_an_accepted_finding_makes_harmful_gets_no_order(ordered):
    def outcome(name, scope):
        return 4 if name == SPLIT and scope.get("force_new_cluster") else None

    files = etcd("--force-new-cluster", "./e{n}:/data")
    unsynced = warning("etcd/unsafe-no-fsync", "restart data-loss")
    result = ordered(files, Searches(outcome), unsynced, accepted=["etcd/force-new-cluster"])
    assert_unordered(*result, "its restarts can split the cluster")


def test_a_server_returns_empty_only_if_its_data_does_not_persist(ordered):
    unsynced = warning("etcd/unsafe-no-fsync", "restart data-loss")
    for volume, is_emptied in (("./e{n}:/data", False), ("", True)):
        searches = Searches()
        ordered(etcd(volume=volume), searches, unsynced)
        scopes = [dict(job.environment) for job in searches.jobs]
        assert {bool(scope.get("rollouts")) for scope in scopes} == {True, False}
        assert any(scope.get("lost_disks") for scope in scopes) == is_emptied


@pytest.mark.ci
@pytest.mark.parametrize("volume", ["v#", ""])
def test_a_cluster_without_an_order_needs_no_further_search(ordered, volume):
    searches = Searches()
    assert ordered(project("Elasticsearch", volume), searches)[0] == ""
    assert not searches.jobs


@pytest.mark.ci
def test_a_hazard_without_a_remedy_is_no_step(ordered):
    unknown = warning("etcd/own", "restart data-loss", fix="")
    assert_unordered(*ordered(etcd(), Searches(), unknown), "no remedy is known for etcd/own")


@pytest.mark.ci
def test_a_step_gets_the_procedure_of_its_rule_although_it_names_no_fix(ordered):
    unsynced = warning("etcd/unsafe-no-fsync", "restart data-loss", fix="")
    _, summaries = ordered(etcd(volume="./e{n}:/data"), Searches(), unsynced)
    assert "takes effect at a restart" in summaries["etcd/unsafe-no-fsync"]


def test_replicas_are_added_before_the_minimum_is_raised(ordered):
    findings = map(warning, ("kafka/min-isr-one", "kafka/internal-topics"))
    _, summaries = ordered(project("Kafka", "v#"), Searches(), *findings)
    assert "resolve kafka/internal-topics first" in summaries["kafka/min-isr-one"]
    assert summaries["kafka/internal-topics"].startswith("existing topics")


@pytest.mark.parametrize(
    ("files", "words"),
    [
        ({"sentinel.conf": f"{MONITOR}\nsentinel known-slave main 10.0.0.2 6379"}, "reads bind"),
        (edited(project("Redis", "v#"), "yes", "yes --protected-mode yes"), "SET requirepass"),
    ],
)
def test_each_cause_of_protected_mode_has_its_own_remedy(ordered, files, words):
    _, summaries = ordered(files, Searches())
    assert words in summaries["security/protected-mode"]

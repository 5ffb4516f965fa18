"""`--deep` prefers a search at the real size, and falls back to the reduced instance."""

import shlex

import pytest
from attrs import evolve

from splitbrain.configuration.scenarios import TWO_DOWN, Search, at_real_size
from splitbrain.failures import searcher
from splitbrain.failures.evaluation import Evaluator, Policy
from splitbrain.failures.jobs import JobResult, PropertyResult, run_job
from splitbrain.failures.searcher import Searcher
from splitbrain.search.api import Limits
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import SearchRequest
from tests.support.systems import configured, write

ASKED = {"split-brain": ("one_writer",), "availability": ("majority_is_up",)}


@pytest.fixture(autouse=True)
def short_hunts(monkeypatch):
    monkeypatch.setattr("splitbrain.failures.evaluation.WALKS", 30)


@pytest.fixture
def evaluate(project):
    """Evaluates `node-down` of five servers, whose reduced instance has `small`."""
    write(project, {"ledger.yml": "members: [a, b, c, d, e]\n"})
    (check,) = configured("ledger", "ledger.yml").checks

    def run(deep=True, small=3, crashes=1, asked=ASKED):
        def scenarios(values):
            faults = {"requests": 2, "crashes": 1}
            nodes = small if values["nodes"] == 5 else values["nodes"]
            yield Search("node-down", asked, faults, {"nodes": nodes}, "small")
            if values["nodes"] == 5:
                yield from at_real_size([Search("node-down", asked, faults | {"crashes": crashes})])

        changed = evolve(check, rules=evolve(check.rules, scenarios=scenarios))
        searching = Searcher(SearchRequest(cache=False))
        searching.start_cluster(deep)
        evaluator = Evaluator(changed, searching, Policy(deep))
        return evaluator.evaluate(next(check.cases()), ["node-down"])

    return run


def answers(evaluation):
    """The status of each searched cell, and whether its command has five nodes."""
    return [(cell.status, "--nodes 5" in cell.job.command) for cell in evaluation.cells if cell.job]


def test_the_default_table_searches_only_the_reduced_instance(evaluate):
    evaluation = evaluate(deep=False)
    assert answers(evaluation) == [("holds", False)] * 2 and evaluation.notes == ("small",)


@pytest.mark.release
@pytest.mark.parametrize(("small", "crashes", "status"), [(2, 1, "holds"), (3, 3, "warning")])
def test_the_real_size_decides(evaluate, small, crashes, status):
    evaluation = evaluate(small=small, crashes=crashes)
    assert answers(evaluation) == [("holds", True), (status, True)]
    (note,) = evaluation.notes
    assert note.startswith("searched at the real size: split brain (node-down)")


def test_a_limit_leaves_the_reduced_instance_and_says_so(evaluate, monkeypatch):
    def limited(job, request):
        if job.reduce:
            return JobResult.undetermined(job, "time limit 1 s")
        return run_job(job, request)

    monkeypatch.setattr(searcher, "run_job", limited)
    evaluation = evaluate(small=2)
    assert answers(evaluation) == [("holds", False), ("warning", False)]
    assert "a reduced instance answers" in evaluation.notes[0]
    assert "time limit 1 s" in evaluation.notes[0] and evaluation.notes[2:] == ("small",)
    assert evaluation.notes[1].startswith("hunted at the real size")


def test_a_counterexample_of_an_unfinished_search_counts(evaluate, monkeypatch):
    def limited(job, request):
        result = run_job(job, request)
        unfinished = {"one_writer": PropertyResult(Verdict.UNDETERMINED)} if job.reduce else {}
        return evolve(result, properties={**result.properties, **unfinished})

    monkeypatch.setattr(searcher, "run_job", limited)
    evaluation = evaluate(crashes=3, asked={"availability": ("one_writer", "majority_is_up")})
    assert answers(evaluation) == [("warning", True)]


def test_the_real_size_leaves_time_for_the_reference(evaluate, monkeypatch):
    now, limits = [0.0], []

    def exhausting(job, request):
        limits.append(request.limits.seconds)
        now[0] += request.limits.seconds * job.reduce
        return run_job(job, request)

    monkeypatch.setattr(searcher, "time", type("Time", (), {"time": lambda: now[0]}))
    monkeypatch.setattr(searcher, "run_job", exhausting)
    evaluate(small=4, crashes=3)
    assert limits == [900, 720, 720, 180]


@pytest.mark.release
def test_two_down_does_not_apply_to_a_system_that_leaves_it_out(audit):
    cells = audit("members: [a, b, c, d, e]\n", "--deep")["scenarios"]
    assert [cell["verdict"] for cell in cells if cell["scenario"] == TWO_DOWN] == [
        "not applicable"
    ] * 3


def zen(nodes, quorum, **faults):
    """A search of Elasticsearch, which has a split brain unless the quorum is a majority."""
    parameters = {"nodes": nodes, "minimum_master_nodes": quorum, "established": 1}
    asked = {"split-brain": ("no_lasting_split_brain",)}
    faults = {"partitions": 1, "cuts": "symmetric", **faults}
    return Search("partition", asked, faults, parameters, model="elasticsearch")


@pytest.fixture
def combined(project):
    """Returns the split-brain cell and the notes that some searches give."""
    write(project, {"ledger.yml": "members: [a, b, c, d, e]\n"})
    (check,) = configured("ledger", "ledger.yml").checks

    def run(*searches, deep=True, **options):
        rules = evolve(check.rules, scenarios=lambda values: searches * (values["nodes"] == 5))
        searching = Searcher(SearchRequest(cache=False, **options))
        evaluator = Evaluator(evolve(check, rules=rules), searching, Policy(deep))
        evaluation = evaluator.evaluate(next(check.cases()), ["partition"])
        return evaluation.cells[0], "\n".join(evaluation.notes)

    return run


@pytest.mark.release
def test_a_finding_of_a_hunt_counts_and_its_command_repeats_it(combined, command):
    searches = zen(2, 2), *at_real_size([zen(7, 1)], voters=7)
    assert combined(*searches, deep=False)[0].status == "holds"
    cell, _ = combined(*searches, engine="table", limits=Limits(states=1_000))
    assert cell.status == "error" and "--nodes 7" in cell.job.command
    rerun = command.json(*shlex.split(cell.job.command)[1:])
    assert rerun["search"] == "hunt"
    assert rerun["properties"][0]["trace_length"] == len(cell.result.trace.steps) - 1


@pytest.mark.release
@pytest.mark.parametrize(("reduced", "status"), [([zen(2, 2)], "holds"), ([], "undetermined")])
def test_a_hunt_without_findings_decides_nothing(combined, reduced, status):
    cell, notes = combined(*reduced, *at_real_size([zen(3, 3)], ["partition"]))
    assert cell.status == status and not (cell.job and cell.job.walks)
    assert "cannot rule them out: partition" in notes and "searched" not in notes


@pytest.mark.parametrize(("quorum", "status"), [(2, "holds"), (1, "error")])
def test_restricted_healing_keeps_the_findings_of_the_reduced_instance(combined, quorum, status):
    cell, notes = combined(zen(2, quorum), *at_real_size([zen(3, 3, heal="never")]))
    assert cell.status == status and ("--heal never" in cell.job.command) == (status == "holds")
    assert "at the real size with `check --heal never`: split brain (partition)" in notes


def test_the_real_size_replaces_only_searches_of_its_own_model(combined):
    real = Search("partition", {"split-brain": ("one_writer",)}, {"requests": 1})
    assert combined(*at_real_size([real]))[0].status == "holds"
    assert combined(zen(2, 1), *at_real_size([real]))[0].status == "error"


def test_very_large_clusters_are_not_hunted():
    assert not [*at_real_size([zen(10, 6)], voters=10)]

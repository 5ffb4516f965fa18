"""When the reports of a row and its stored trace are "as expected". No search runs."""

from contextlib import nullcontext
from types import SimpleNamespace

import pytest

from splitbrain.catalogue import regression
from splitbrain.catalogue.catalogue import Bug, Scope
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import DEFERRED_REPLIES
from splitbrain.traces.formats.schedule import Schedule
from splitbrain.traces.replay import Replay

SCOPE = Scope(name="three", story="", distinct=7, transitions=6, depth=2)
BUG = Bug(
    name="RING-1",
    title="",
    property="one_leader",
    source="",
    story="",
    depth=2,
    control_distinct=7,
    control_transitions=6,
)
PLAN = SimpleNamespace(protocol="Ring", environment="no faults")


def report(verdict="holds", *, steps=None, distinct=7, complete=True, dropped=(), reductions=()):
    counts = SimpleNamespace(distinct=distinct, transitions=6, depth=2)
    run = None if steps is None else [None] * (steps + 1)
    return SimpleNamespace(
        verdict=Verdict(verdict),
        results=[SimpleNamespace(verdict=Verdict(verdict), run=run, reason="")],
        dropped=dict(dropped),
        reductions=reductions,
        exploration=SimpleNamespace(
            counts=counts, complete=complete, stopped=None, interrupted=False, failure=None
        ),
    )


VIOLATED = report("violated", steps=2)


@pytest.fixture
def run(monkeypatch, tmp_path):
    def run_row(row, *reports, is_stored=True, departs=None, **stored):
        """Run a row whose checks give these reports. stored: changes to its stored trace."""
        path = tmp_path / "bug.trace"
        if is_stored:
            path.touch()
        fields = {"model": "moved.py:Ring", "property": "one_leader", "steps": ("a", "b")} | stored
        schedule = Schedule(knobs={}, world={}, reason="", start="", **fields)
        catalogue = SimpleNamespace(
            model=None, rows=[SCOPE, BUG], full_name=lambda r: r.name, stored_trace=lambda r: path
        )
        remaining = iter(reports)
        monkeypatch.setattr(regression, "check", lambda plan: next(remaining))
        answers = {
            "find": None,
            "read": catalogue,
            "plan_of_scope": PLAN,
            "plan_of_bug": PLAN,
            "plan_of": PLAN,
            "plan_searches": SimpleNamespace(dropped={"planned": ""}),
            "model_of_bug": SimpleNamespace(name="ring.py:Ring"),
            "record_compared": None,
            "read_trace": schedule,
            "rerun": SimpleNamespace(outcome=Replay(departs)),
        }
        for name, answer in answers.items():
            monkeypatch.setattr(regression, name, lambda *_, answer=answer, **options: answer)
        return regression.run("ring.py", row.name)

    return run_row


def test_a_row_that_meets_every_expectation_passes(run):
    assert run(SCOPE, report()).ok
    assert run(SCOPE, report(dropped={"planned": "it never applies"})).ok
    assert run(BUG, VIOLATED, report()).ok


@pytest.mark.parametrize(
    ("found", "problem"),
    [
        (report("violated"), "the verdict is violated, expected holds"),
        (report(distinct=8), "distinct is 8, expected 7"),
        (report(complete=False), "the search is not complete"),
        (report(dropped={"symmetry": "n1 differs"}), "symmetry does not apply"),
    ],
)
def test_a_scope_needs_its_verdict_its_counts_its_reductions_and_a_whole_search(
    run, found, problem
):
    result = run(SCOPE, found)
    assert not result.ok
    assert problem in result.problems[0]


@pytest.mark.parametrize(
    ("broken", "control", "problem"),
    [
        (report("undetermined", steps=2), report(), "one_leader is not violated"),
        (report("violated"), report(), "one_leader is not violated"),
        (report("violated", steps=3), report(), "depth is 3, expected 2"),
        (VIOLATED, report("vacuous"), "the control does not hold"),
        (VIOLATED, report(distinct=8), "control_distinct is 8, expected 7"),
    ],
)
def test_a_bug_needs_a_counterexample_of_its_length_and_a_control_that_holds(
    run, broken, control, problem
):
    assert problem in run(BUG, broken, control).problems[0]


@pytest.mark.parametrize(
    ("stored", "problem"),
    [
        ({"is_stored": False}, "no counterexample is stored"),
        ({"model": "ring.py:Other"}, "is a trace of ring.py:Other"),
        ({"departs": 1}, "departs at step 1"),
        ({"property": "other"}, "differs from its row"),
        ({"steps": ("a", "b", "c")}, "differs from its row"),
    ],
)
def test_a_bug_needs_a_stored_trace_of_its_own_that_replays(run, stored, problem):
    assert problem in run(BUG, VIOLATED, report(), **stored).stale[0]


@pytest.mark.parametrize(
    ("dropped", "reductions", "is_unusable"),
    [
        ({}, (), False),
        ({DEFERRED_REPLIES: "a reply is read"}, (), True),
        ({DEFERRED_REPLIES: "a reply is read"}, (DEFERRED_REPLIES,), False),
    ],
)
def test_deferred_replies_are_unusable_only_if_no_search_has_kept_them(
    dropped, reductions, is_unusable
):
    unusable = regression._never_applied(report(dropped=dropped, reductions=reductions))
    assert unusable == (dropped if is_unusable else {})


@pytest.mark.parametrize(
    ("rows", "jobs", "place"), [(2, 1, "here"), (1, 2, "here"), (2, 2, "in a worker")]
)
def test_workers_start_only_for_several_rows_and_several_jobs(monkeypatch, rows, jobs, place):
    monkeypatch.setattr(regression, "run", lambda *_: "here")
    monkeypatch.setattr(regression, "worker_pool", nullcontext)
    monkeypatch.setattr(regression, "submit_all", lambda pool, function, calls: calls)
    monkeypatch.setattr(regression, "result_of", lambda future: "in a worker")
    assert [*regression.run_all([("ring.py", "three")] * rows, jobs)] == [place] * rows

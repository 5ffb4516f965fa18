"""Which replay of a stored trace counts, and when a replay shows the trace's claim."""

from types import SimpleNamespace

import pytest
from attrs import evolve

from splitbrain import Simulation
from splitbrain.migrations import adapter_runs, view_forms
from splitbrain.runs import opening
from splitbrain.runs.opening import Attempt, TraceOpener, best_of
from splitbrain.runs.schedule_replay import claimed_property, replay_schedule, unclaimed
from splitbrain.search.failure import NO_FAILURE
from splitbrain.traces.formats.schedule import Schedule
from splitbrain.traces.plain import MODEL_ERROR
from splitbrain.traces.replay import Replay
from tests.support.counting import Counting, low

SCHEDULE = Schedule(
    model="counting",
    knobs={},
    world={},
    property="low",
    reason="term 3",
    start="",
    steps=("a", "b"),
)


def plan_in(form, *, can_export=True, properties=(low,)):
    """Stands for a plan of real code whose views have this form."""
    system = SimpleNamespace(views=lambda state: (), initial_states=lambda: iter([None]))
    plan = SimpleNamespace(
        form=form,
        properties=properties,
        subject=SimpleNamespace(can_export=can_export, merges_states=True, close=lambda: None),
        system=lambda: system,
        replay_systems=lambda: iter([system]),
        with_view_form=plan_in,
    )
    plan.for_single_runs = lambda: plan
    return plan


def claim(reason):
    return SimpleNamespace(reason=reason)


@pytest.mark.parametrize(
    ("stored", "prefers_keys", "form"),
    [
        ({}, False, "live"),
        ({}, True, "keyed"),
        ({"trap": SimpleNamespace()}, False, "keyed"),
        ({"property": MODEL_ERROR}, False, "keyed"),
    ],
)
def test_a_trap_or_a_failure_is_replayed_with_state_keys(stored, prefers_keys, form):
    plan = plan_in("keyed")
    plan.for_single_runs = lambda: plan_in("live")
    assert (
        TraceOpener(evolve(SCHEDULE, **stored), plan, prefers_keys=prefers_keys).plan.form == form
    )


@pytest.mark.parametrize(
    ("fields", "earlier", "form"),
    [
        ({}, Replay(claim=claim("term 3")), "earlier"),
        ({}, Replay(claim=claim("another reason")), "present"),
        ({}, Replay(1, claim=claim("term 3")), "present"),
        ({}, Replay(), "present"),
        ({"can_export": False}, Replay(claim=claim("term 3")), "present"),
        ({"properties": ()}, Replay(claim=claim("term 3")), "present"),
    ],
)
def test_earlier_views_of_real_code_count_only_if_they_show_the_stored_claim(
    monkeypatch, fields, earlier, form
):
    def replay_on(plan, system):
        return Attempt(plan, system, earlier if plan.form == "earlier" else Replay(2), None)

    monkeypatch.setattr(view_forms, "earlier_view_forms", lambda views: ["earlier"])
    opener = TraceOpener(SCHEDULE, plan_in("present", **fields))
    assert opener.best_attempt(replay_on).plan.form == form


@pytest.mark.parametrize("can_export", [False, True])
def test_only_real_code_has_earlier_definitions_of_a_property(monkeypatch, can_export):
    monkeypatch.setattr(opening, "subject_of", lambda model: SimpleNamespace(can_export=can_export))
    monkeypatch.setattr(adapter_runs, "stored_property", lambda prop, reason: "earlier")
    assert opening.as_stored("present", None, "") == ("earlier" if can_export else "present")


@pytest.mark.parametrize(("departures", "best"), [([0, 3, 1], 3), ([3, None, 5], None)])
def test_the_best_attempt_succeeds_or_else_gets_furthest(departures, best):
    attempts = [Attempt(None, None, Replay(departs), None) for departs in departures]
    assert best_of(attempts).outcome.departs == best


def test_only_a_claimed_model_error_has_a_failing_last_step():
    failing = evolve(SCHEDULE, property=MODEL_ERROR)
    assert claimed_property(failing, None) is NO_FAILURE
    assert claimed_property(unclaimed(failing), None) is None
    assert unclaimed(failing).steps == ("a",)
    assert unclaimed(SCHEDULE).steps == ("a", "b")


@pytest.mark.parametrize(("last_term", "why"), [(1, ""), (0, "the run ends in another state")])
def test_a_replay_must_end_in_the_stored_state(last_term, why):
    simulation = Simulation(Counting(nodes=1))
    step = simulation.timeout("n1")
    stored = step.origin.recorder.state([step.origin.state, step.state][last_term])
    schedule = evolve(SCHEDULE, property="", steps=(step.label,))
    outcome = replay_schedule(schedule, simulation.plan, simulation.system, stored).outcome
    assert (outcome.ok, outcome.why) == (not why, why)

"""What follows each outcome of a search, and when `report_of` grants a pass."""

import pytest
from attrs import evolve

from splitbrain.checks.agenda import Turns
from splitbrain.checks.passing import report_of
from splitbrain.checks.reducing.shortcuts import WrongShortcutError
from splitbrain.checks.revision import revised
from splitbrain.checks.run import Runner
from splitbrain.errors import ModelError, NotApplicableError, UnsoundError
from splitbrain.search.request import DEAD_MESSAGES, ECHOES, REDUCTIONS, SYMMETRY
from splitbrain.semantics.calls.merged_views import IncompleteFieldsError, WrongGuessError
from tests.support.agendas import (
    DEAD,
    HOLDS,
    STATES,
    UNDETERMINED,
    VACUOUS,
    VIOLATED,
    agenda_for,
    conditional,
    dead_senders_by_reason,
    finish,
    finished,
    give_way,
    goal,
    other,
    purposes,
    refute,
    result,
    safe,
    verdicts,
    witnessed,
)

ALL = frozenset(REDUCTIONS)
PRECONDITION = evolve(witnessed, name="the precondition of conditional")


@pytest.fixture(autouse=True)
def dead_senders(monkeypatch):
    dead_senders_by_reason(monkeypatch)


def test_a_complete_search_gives_a_pass():
    agenda = finish(agenda_for(safe, witnessed))
    assert agenda.next_job() is None
    assert verdicts(agenda) == {"safe": HOLDS, "witnessed": HOLDS}


def test_an_incomplete_search_gives_only_a_witness_its_pass():
    agenda = finish(agenda_for(safe, witnessed), stopped="states")
    assert verdicts(agenda) == {"safe": UNDETERMINED, "witnessed": HOLDS}


def test_a_goal_without_its_run_gets_no_pass():
    agenda = finish(agenda_for(witnessed), evolve(result(witnessed), run=None))
    assert verdicts(agenda) == {"witnessed": UNDETERMINED}


def test_a_waiting_job_prevents_the_pass_of_its_properties_only():
    agenda = finish(agenda_for(safe, other))
    assert verdicts(evolve(agenda, waiting=agenda_for(safe).waiting)) == {
        "safe": UNDETERMINED,
        "other": HOLDS,
    }


def test_a_revision_leaves_the_old_agenda_as_it_was():
    agenda = agenda_for(goal, network="set", crashes=1)
    outcome = finished(agenda)
    before = repr(agenda), repr(outcome)
    assert purposes(revised(agenda, outcome)) == purposes(revised(agenda, outcome))
    assert (repr(agenda), repr(outcome)) == before


# Last copies and dead senders


def test_a_goal_on_a_set_network_waits_for_the_search_with_last_copies():
    agenda = finish(agenda_for(safe, goal, network="set"))
    job = agenda.next_job()
    assert (job.purpose, job.open, job.plan.environment.crash_mode) == (
        "last-copies",
        (goal,),
        "fading",
    )
    assert verdicts(agenda) == {"safe": HOLDS, "goal": UNDETERMINED}


@pytest.mark.parametrize("verdict", [HOLDS, VACUOUS, UNDETERMINED, VIOLATED])
def test_a_goal_has_the_verdict_of_the_search_with_last_copies(verdict):
    agenda = finish(finish(agenda_for(safe, goal, network="set")), result(goal, verdict))
    assert verdicts(agenda) == {"safe": HOLDS, "goal": verdict}
    assert report_of(agenda).tally.states == 2 * STATES


def test_no_such_search_follows_if_no_second_copy_has_an_effect():
    agenda = finish(agenda_for(goal, network="set"), result(goal, has_second_copies=False))
    assert verdicts(agenda) == {"goal": HOLDS}


def test_a_counterexample_with_a_dead_sender_repeats_the_whole_check():
    first = agenda_for(safe, goal, network="set", crashes=1)
    first = evolve(first, tally=evolve(first.tally, covered_steps={"safe": 5}))
    agenda = finish(first, result(goal, VIOLATED, DEAD), result(safe, reset_readers=()))
    assert (purposes(agenda), agenda.next_job().open) == (["dead-senders"], (safe, goal))
    assert verdicts(agenda)["safe"] is UNDETERMINED
    assert not agenda.is_violated
    assert not agenda.tally.covered_steps
    agenda = finish(agenda, result(safe, VIOLATED))
    assert purposes(agenda) == ["crashed-nodes"]
    assert agenda.is_violated
    assert verdicts(finish(finish(agenda))) == {"safe": VIOLATED, "goal": HOLDS}


@pytest.mark.parametrize("stopped", ["interrupted", "failed"])
def test_a_check_that_ends_early_grants_no_pass_that_owes_a_test(stopped):
    agenda = agenda_for(goal, network="set")
    outcome = finished(agenda)
    exploration = finished(agenda, stopped=stopped).report.exploration
    exploration = evolve(exploration, failure=stopped == "failed" or None)
    agenda = revised(
        agenda, evolve(outcome, report=evolve(outcome.report, exploration=exploration))
    )
    assert agenda.next_job() is None
    assert verdicts(agenda) == {"goal": UNDETERMINED}


# Crashed nodes


@pytest.mark.parametrize(
    ("verdict", "stopped"),
    [
        (VIOLATED, None),
        (UNDETERMINED, "failed"),
        (UNDETERMINED, "time"),
        (HOLDS, "time"),
        (HOLDS, None),
    ],
)
def test_a_property_that_may_see_a_reset_holds_only_if_its_form_does(verdict, stopped):
    agenda = finish(agenda_for(safe, other, crashes=1), result(other, reset_readers=()))
    assert verdicts(agenda) == {"safe": UNDETERMINED, "other": HOLDS}
    agenda = finish(agenda, result(safe, verdict), stopped=stopped)
    is_confirmed = (verdict, stopped) == (HOLDS, None)
    assert verdicts(agenda) == {"safe": HOLDS if is_confirmed else UNDETERMINED, "other": HOLDS}
    assert bool(report_of(agenda).stopped) == (stopped == "time")


def test_a_goal_that_passes_with_last_copies_still_owes_the_test_of_crashed_nodes():
    agenda = finish(agenda_for(goal, network="set", crashes=1))
    assert purposes(agenda) == ["last-copies", "crashed-nodes"]
    assert purposes(finish(agenda)) == ["crashed-nodes"]
    assert purposes(finish(agenda, result(goal, VIOLATED))) == []


@pytest.mark.parametrize("first", [result(goal), result(goal, VIOLATED, DEAD)])
@pytest.mark.parametrize(("last", "verdict"), [(HOLDS, HOLDS), (VIOLATED, UNDETERMINED)])
def test_the_form_for_crashed_nodes_is_itself_searched_with_last_copies(first, last, verdict):
    agenda = finish(finish(finish(agenda_for(goal, network="set", crashes=1))), first)
    assert agenda.next_job().plan.environment.crash_mode == "fading"
    assert verdicts(agenda) == {"goal": UNDETERMINED}
    assert verdicts(finish(agenda, result(goal, last))) == {"goal": verdict}


def test_the_repetition_of_one_form_leaves_the_other_forms_waiting():
    agenda = agenda_for(safe, goal, network="set", crashes=1)
    agenda = finish(agenda, result(goal, has_second_copies=False, reset_readers=()))
    assert [job.named for job in agenda.waiting] == [{goal}, {safe}]
    agenda = finish(agenda, result(goal, VIOLATED, DEAD))
    assert [job.named for job in agenda.waiting] == [{goal}, {safe}]


def test_each_job_has_its_own_limit_on_work():
    agenda = refute(agenda_for(safe, crashes=1), IncompleteFieldsError({}))
    assert agenda.next_job().work == 1
    assert finish(agenda).next_job().work == 0


# Reductions


def test_a_plain_search_that_gives_way_keeps_only_its_violations():
    agenda = give_way(agenda_for(safe, other, reduce_when_large=ALL), result(other, VIOLATED))
    job = agenda.next_job()
    assert (job.open, job.method.reduce, job.method.reduced_after) == ((safe,), ALL, STATES)
    assert verdicts(finish(agenda, result(safe, VACUOUS))) == {"safe": VACUOUS, "other": VIOLATED}


def test_a_violation_cancels_the_later_searches():
    agenda = agenda_for(safe, other, reduce_when_large=ALL, until="violated")
    agenda = give_way(agenda, result(other, VIOLATED))
    assert verdicts(agenda) == {"safe": UNDETERMINED, "other": VIOLATED}


def test_a_refuted_reduction_is_dropped():
    job = refute(agenda_for(safe, reduce=ALL), NotApplicableError(DEAD_MESSAGES, "why")).next_job()
    assert "why" in job.method.dropped[DEAD_MESSAGES]
    assert DEAD_MESSAGES not in job.next_search().reductions


def test_an_error_drops_only_the_reductions_that_nobody_has_asked_for():
    error = ModelError("the model fails")
    with pytest.raises(ModelError):
        refute(agenda_for(safe, reduce=ALL), error)
    agenda = refute(give_way(agenda_for(safe, reduce_when_large=ALL)), error)
    assert not agenda.next_job().next_search().reductions
    with pytest.raises(ModelError):
        refute(agenda, error)


def test_wrong_groups_are_given_up_without_an_error():
    agenda = agenda_for(safe, reduce_when_large=frozenset([SYMMETRY, ECHOES]))
    agenda = give_way(agenda, groups=(agenda.plan.protocol.processes(),))
    assert SYMMETRY in agenda.next_job().next_search().reductions
    job = refute(agenda, UnsoundError("asymmetric")).next_job()
    assert (job.method.has_wrong_groups, job.next_search().reductions) == (True, frozenset())


def test_a_wrong_guess_or_shortcut_is_not_tried_again():
    agenda = refute(agenda_for(safe), WrongGuessError("safe", ("last",)))
    method = refute(agenda, WrongShortcutError({"safe"})).next_job().method
    assert (method.field_corrections, method.failed_shortcuts) == ({"safe": ("last",)}, {"safe"})


def test_a_property_whose_shortcut_has_shown_nothing_stays_open():
    job = finish(agenda_for(safe, other), left_open=frozenset(["safe"])).next_job()
    assert (job.open, job.method.failed_shortcuts) == ((safe,), {"safe"})


# The attempt on a set network


def attempting(*properties):
    agenda = give_way(agenda_for(*properties, reduce=ALL - {"deferred-replies"}))
    assert purposes(agenda) == ["attempt", "asked"]
    assert agenda.next_job().plan.environment.network == "set"
    return agenda


def test_an_attempt_leaves_its_open_properties_to_the_ordinary_search():
    agenda = finish(attempting(safe, other), result(other, UNDETERMINED))
    job = agenda.next_job()
    assert (job.purpose, job.open, job.method.turns) == ("asked", (other,), None)
    assert verdicts(finish(agenda, result(other, VIOLATED))) == {"safe": HOLDS, "other": VIOLATED}


def test_an_attempt_that_gives_way_gets_another_turn():
    agenda = attempting(safe)
    outcome = finished(agenda, result(safe, UNDETERMINED), stopped="large")
    job = revised(agenda, evolve(outcome, turns=Turns(7, 8))).next_job()
    assert (job.purpose, job.open, job.method.turns) == ("asked", (safe,), Turns(7, 8))


@pytest.mark.parametrize("verdict", [HOLDS, VACUOUS])
def test_a_precondition_that_may_need_a_duplicate_gets_a_job(verdict):
    agenda = finish(attempting(conditional), result(PRECONDITION, UNDETERMINED))
    assert purposes(agenda) == ["preconditions", "asked"]
    assert agenda.next_job().plan.environment.network == "bag"
    assert verdicts(finish(agenda, result(PRECONDITION, verdict))) == {"conditional": verdict}


def test_an_error_in_a_detour_discards_all_its_results():
    agenda = finish(attempting(conditional), result(PRECONDITION, UNDETERMINED))
    job = refute(agenda, ModelError("the model fails on a duplicate")).next_job()
    assert (job.purpose, job.open, job.method.turns) == ("asked", (conditional,), None)


def test_each_job_finds_the_symmetry_of_its_own_properties(monkeypatch):
    def find(plan, begun):
        return () if safe in plan.properties else (plan.protocol.processes(),)

    monkeypatch.setattr("splitbrain.checks.run.find_groups_in_time", find)
    prepared = Runner(None, None, 0, None).prepared
    agenda = prepared(agenda_for(safe, goal, network="set", reduce=frozenset([SYMMETRY])))
    assert not agenda.next_job().current_plan.found_groups
    assert prepared(finish(agenda)).next_job().current_plan.found_groups

"""A checkpoint stores the agenda, so the searches that test a result resume too."""

import shutil

import pytest
from attrs import evolve

import splitbrain as sb
from splitbrain.checks.plan import Plan
from splitbrain.checks.stored_agenda import AgendaStore
from splitbrain.errors import AssumptionError, UsageError
from splitbrain.loading.registry import Model
from splitbrain.migrations.checkpoints import stage_of as translated
from splitbrain.search.checkpoints.policy import CheckpointPolicy
from splitbrain.search.request import REDUCTIONS
from splitbrain.table.search.checkpoint import Checkpoint
from tests.support.agendas import (
    UNDETERMINED,
    agenda_for,
    conditional,
    finish,
    give_way,
    goal,
    purposes,
    result,
    safe,
)
from tests.support.clock import Clock
from tests.support.dead_leaders import Failover, the_backup_takes_over
from tests.support.handovers import Handover, ends_served
from tests.support.interruptions import interrupted_checks, resumed_check, stage_of, verdicts
from tests.support.jobs import expire_after_first_job
from tests.support.standbys import has_leader, standby

LEADS = sb.at_rest(has_leader)
CHECKS = [
    ("crashed-nodes", standby(LEADS), LEADS, "undetermined"),
    ("crashed-nodes", standby(LEADS, fails_over=True), LEADS, "holds"),
    ("last-copies", Handover(), ends_served, "violated"),
    ("last-copies", Handover(saves_job=True), ends_served, "holds"),
    ("dead-senders", Failover(), the_backup_takes_over, "holds"),
    ("dead-senders", Failover(patience=-1), the_backup_takes_over, "violated"),
]


def purpose_in(directory):
    return stage_of(directory)["agenda"]["jobs"][0]["question"]["purpose"]


@pytest.fixture
def loaded(monkeypatch):
    """The directories whose checkpoints have been loaded."""
    directories = []

    def load(checkpoint, load=Checkpoint.load):
        directories.append(checkpoint._policy.directory)
        return load(checkpoint)

    monkeypatch.setattr(Checkpoint, "load", load)
    return directories


@pytest.mark.ci
def test_a_search_resumes_after_one_that_has_stored_nothing(tmp_path, loaded):
    prop = sb.at_rest(lambda nodes: any(node.saved_job or not node.has_sent for node in nodes))
    model = Handover(saves_job=True)
    environment = evolve(model.environment, budget=sb.Budget(crashes=1, restarts=1))
    plan = Plan(Model("model", Handover), model, environment, (prop,))
    whole, _ = interrupted_checks(plan, tmp_path, most=1)
    second = tmp_path / "saved" / "next"
    for file in second.glob("checkpoint.*"):
        file.unlink()
    assert verdicts(resumed_check(plan, tmp_path / "saved")) == verdicts(whole)
    assert second / "next" in loaded


@pytest.mark.ci
@pytest.mark.parametrize(("purpose", "model", "prop", "verdict"), CHECKS)
def test_a_further_search_resumes(purpose, model, prop, verdict, tmp_path, loaded):
    plan = Plan(Model("model", type(model)), model, model.world(), (prop,))
    whole, resumptions = interrupted_checks(plan, tmp_path, most=4)
    assert purpose_in(tmp_path / "saved" / "next") == purpose
    assert any(directory.name == "next" for directory in loaded)
    for _, resumed in resumptions:
        assert (verdicts(resumed), resumed.tally.states) == (
            {prop.name: verdict},
            whole.tally.states,
        )


@pytest.mark.ci
def test_a_limit_in_the_search_for_crashed_nodes_keeps_the_checkpoint(tmp_path, monkeypatch):
    model = standby(LEADS, fails_over=True)
    with monkeypatch.context() as patch:
        expire_after_first_job(patch, Clock(patch))
        report = sb.check(model, time_limit=30, checkpoint=tmp_path)
    assert (report.verdict, report.report.stopped.kind) == ("undetermined", "time")
    assert sb.check(model, resume=tmp_path).verdict == "holds"


@pytest.mark.ci
def test_a_finished_check_leaves_no_checkpoint_of_its_further_searches(tmp_path):
    sb.check(
        Handover(saves_job=True), properties=["ends_served"], checkpoint=tmp_path
    ).assert_holds()
    assert not list(tmp_path.iterdir())


@pytest.mark.ci
def test_a_further_search_replaces_no_checkpoint_of_another_check(tmp_path):
    options = {"properties": ["ends_served"], "checkpoint": tmp_path}
    sb.check(Handover(), max_states=3, **options | {"checkpoint": tmp_path / "next"})
    theirs = (tmp_path / "next" / "checkpoint.0").read_bytes()
    with pytest.raises(UsageError, match="contains the checkpoint of another search"):
        sb.check(Handover(saves_job=True), **options)
    assert (tmp_path / "next" / "checkpoint.0").read_bytes() == theirs


@pytest.mark.ci
def test_the_checkpoint_of_another_job_spares_no_search(tmp_path):
    plan = Plan(Model("model", Handover), Handover(), Handover.environment, (ends_served,))
    interrupted_checks(plan, tmp_path, most=1)
    saved = tmp_path / "saved"
    shutil.rmtree(saved / "next")
    # The complete first search, in which the goal holds, now stands in the place of the second.
    shutil.copytree(saved, tmp_path / "first")
    shutil.move(tmp_path / "first", saved / "next")
    assert resumed_check(plan, saved).verdict == "violated"


@pytest.mark.ci
def test_a_further_search_is_not_resumed_as_the_first(tmp_path):
    model = standby(LEADS, fails_over=True)
    plan = Plan(Model("model", type(model)), model, model.world(), (LEADS,))
    interrupted_checks(plan, tmp_path, most=1)
    with pytest.raises(UsageError, match="belongs to a further search"):
        resumed_check(plan, tmp_path / "saved" / "next")


def test_a_search_without_a_checkpoint_leaves_later_jobs_theirs(tmp_path):
    policy = CheckpointPolicy(tmp_path, {}, None)
    policy.part(tmp_path, 0).touch()
    agenda = agenda_for(goal, network="set", crashes=1)
    store = AgendaStore(agenda.plan.searched(checkpoints=policy))
    directories = []
    while job := agenda.next_job():
        store.resumed(agenda)
        directories.append(store.storing(job, job.plan).request.checkpoints.directory)
        agenda = finish(agenda)
    assert directories == [tmp_path.joinpath(*["next"] * depth) for depth in range(4)]


def test_the_search_for_preconditions_takes_no_directory(tmp_path):
    policy = CheckpointPolicy(tmp_path, {}, None)
    policy.part(tmp_path, 0).touch()
    agenda = agenda_for(conditional, safe, reduce=frozenset(REDUCTIONS) - {"deferred-replies"})
    store = AgendaStore(agenda.plan.searched(checkpoints=policy))
    agenda = store.resumed(give_way(store.resumed(agenda)))
    precondition = evolve(conditional.about, name="the precondition of conditional")
    agenda = store.resumed(
        finish(agenda, result(precondition, UNDETERMINED), result(safe, UNDETERMINED))
    )
    assert store.storing(agenda.next_job(), agenda.plan).request.checkpoints is None
    job = store.resumed(finish(agenda)).next_job()
    assert store.storing(job, job.plan).request.checkpoints.directory == tmp_path / "next"


@pytest.mark.ci
def test_the_groups_of_a_larger_scope_are_refused(tmp_path):
    class Alike(sb.Protocol):
        properties = (sb.invariant(has_leader),)

        def initial(self, id):
            return evolve(standby(LEADS).initial(id), leads=True)

        @sb.timeout
        def wake(self, s):
            return sb.Outcome(evolve(s, is_ready=True))

    sb.check(Alike(nodes=4), reduce=True, max_states=2, checkpoint=tmp_path)
    assert stage_of(tmp_path)["search"]["groups"]
    with pytest.raises(UsageError, match="belongs to another search"):
        sb.check(Alike(nodes=3), reduce=True, resume=tmp_path)


def restored(agenda, stage, tmp_path):
    policy = CheckpointPolicy(tmp_path, {}, None, resume=True)
    policy.stage.resume(stage)
    return AgendaStore(agenda.plan.searched(checkpoints=policy)).resumed(agenda)


#: As 0.12.0 has written it.
POSITION = {
    "symmetry": False, "reduce": [*REDUCTIONS], "reduce_when_large": [], "found_groups": [],
    "dropped": ["deferred-replies"], "automatic": [*REDUCTIONS], "failed_shortcuts": ["safe"],
    "field_corrections": {"safe": ["last"]}, "reduced_after": 70, "earlier_states": 900,
    "turns": {"due_states": 64, "ordinary_size": 5e6, "attempt_work": 1000},
    "pass_number": 3, "covered_steps": {"safe": 4}, "covered_if_symmetric": {},
}  # fmt: skip


def test_a_position_of_version_2_becomes_an_attempt_and_its_job(tmp_path):
    attempt = POSITION | {"reduce": ["dead-messages"], "automatic": [], "turns": None}
    search = {"properties": ["safe", "conditional", "the precondition of conditional"]}
    stage = translated({"stage": {"check": POSITION, "attempt": attempt, "search": search}})
    assert stage["agenda"]["jobs"][1]["question"]["open"] == ["safe", "conditional"]
    agenda = agenda_for(safe, conditional, reduce_when_large=frozenset(REDUCTIONS))
    agenda = restored(agenda, stage, tmp_path)
    assert purposes(agenda) == ["attempt", "asked"]
    first, second = (job.method for job in agenda.waiting)
    assert (first.reduce, first.turns) == ({"dead-messages"}, second.turns)
    assert (second.turns.ordinary_work, second.turns.attempt_work) == (64, 3000)
    assert (second.reduced_after, second.failed_shortcuts) == (70, {"safe"})
    assert "deferred-replies" in second.dropped
    tally = agenda.tally
    assert (tally.states, tally.pass_number, tally.covered_steps) == (900, 3, {"safe": 4})


def test_a_checkpoint_removes_no_waiting_job(tmp_path):
    tests = finish(agenda_for(goal, network="set")).waiting
    agenda = agenda_for(safe)
    agenda = evolve(agenda, waiting=(*agenda.waiting, *tests))
    stage = translated({"stage": {"check": POSITION, "search": {}}})
    assert purposes(restored(agenda, stage, tmp_path)) == ["asked", "last-copies"]


def test_a_stored_method_adds_no_reduction_that_the_options_exclude(tmp_path):
    stage = translated({"stage": {"check": POSITION | {"symmetry": True}, "search": {}}})
    method = restored(agenda_for(safe), stage, tmp_path).next_job().method
    assert (method.symmetry, method.reduce) == (False, frozenset())


@pytest.mark.parametrize("is_refuted", [False, True])
def test_a_requested_symmetry_stays_off_only_if_its_groups_were_refuted(is_refuted, tmp_path):
    stage = translated({"stage": {"check": POSITION, "search": {}}})
    stage["agenda"]["jobs"][0]["method"]["has_wrong_groups"] = is_refuted
    job = restored(agenda_for(safe, symmetry=True), stage, tmp_path).next_job()
    assert job.method.symmetry is not is_refuted


@pytest.mark.parametrize("agenda", [{}, {"jobs": [], "tally": {}}, {"jobs": [{"method": 1}]}])
def test_a_damaged_agenda_is_reported(agenda, tmp_path):
    with pytest.raises(AssumptionError, match="this checkpoint is damaged"):
        restored(agenda_for(safe), {"agenda": agenda}, tmp_path)

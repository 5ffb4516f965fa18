"""The rules of the recovery phase, each on one scripted state."""

import random

import attrs
import pytest

from splitbrain import Id, Recovery, request, timeout
from splitbrain.errors import ModelError
from splitbrain.runs.explanations.annotations import repeating_steps
from splitbrain.search.hunt.recovery import progress
from splitbrain.search.hunt.recovery.endings import Ending, endings, surviving_messages
from splitbrain.search.hunt.recovery.membership import Membership
from splitbrain.search.hunt.recovery.phase import SYMPTOM_ROUNDS, Phase
from tests.support.small_raft import SmallRaft, builder_for, elects, new_scheduler

ALL = (0, 1, 2)


def declaring(adapter=SmallRaft, **changes):
    return type("Declaring", (adapter,), {"recovery": attrs.evolve(adapter.recovery, **changes)})


def with_leader(adapter=SmallRaft, **rules):
    """n1 leads and has committed its first entry. n3 has received nothing."""
    scheduler = new_scheduler(adapter.model(), **rules)
    plan = builder_for(scheduler)
    assert elects(plan, 0, [0, 1])
    plan.exchange([0, 1])
    plan.views()
    return scheduler


def cores(scheduler):
    return {ending.core for ending in endings(scheduler.walk.system, scheduler.walk.state)}


def phase_after(scheduler, core=ALL):
    return Phase(scheduler.walk.system, scheduler.walk.state, Ending(core, loses_messages=True))


def missing_stage(adapter):
    phase = phase_after(with_leader(adapter))
    stall = phase.run()
    assert phase.has_recovered == (stall is None)
    return stall and stall.stage


def fault(scheduler, kind, node):
    assert scheduler.attempt_any(scheduler.table.faults(kind), node)


@pytest.mark.ci
def test_half_of_the_nodes_is_no_quorum():
    scheduler = new_scheduler(SmallRaft.model(nodes=4))
    assert {len(core) for core in cores(scheduler)} == {3, 4}
    assert not Membership(scheduler.walk).is_quorum([0, 1])
    assert Membership(scheduler.walk).is_quorum([0, 1, 2])


def test_a_joint_configuration_needs_both_majorities():
    joint = declaring(voters=lambda view: iter([{"n1"}, {"n2"}, set()]))
    membership = Membership(new_scheduler(joint.model()).walk)
    assert membership.is_quorum([0, 1])
    assert not membership.is_quorum([0, 2])


@pytest.mark.parametrize(("old_voters", "is_quorum"), [({"n2"}, True), ({"n2", "n3"}, False)])
def test_an_outdated_configuration_counts_only_at_a_voter(old_voters, is_quorum):
    changing = declaring(voters=lambda view: [{"n1", "n2", "n3"} if view.log else old_voters])
    assert Membership(with_leader(changing).walk).is_quorum([0, 2]) == is_quorum


@pytest.mark.ci
def test_a_node_stays_down_only_if_the_budget_has_a_crash_left():
    assert cores(with_leader(crashes=0)) == {ALL}
    scheduler = with_leader(crashes=1)
    assert cores(scheduler) == {ALL, (0, 1), (1, 2), (0, 2)}
    fault(scheduler, "crash", 1)
    assert cores(scheduler) == {ALL, (0, 2)}
    fault(scheduler, "restart", 1)
    assert cores(scheduler) == {ALL}


def test_a_node_restarts_only_if_the_budget_has_a_restart_left():
    scheduler = with_leader(restarts=1)
    scheduler.reboot(0)
    fault(scheduler, "crash", 1)
    assert cores(scheduler) == {(0, 2)}
    fault(scheduler, "crash", 2)
    assert cores(scheduler) == set()


@pytest.mark.parametrize(("heal", "expected"), [("never", {(0, 1)}), ("any", {ALL})])
def test_a_partition_heals_only_if_the_fault_model_allows_it(heal, expected):
    scheduler = with_leader(partitions=1, heal=heal, crashes=0)
    walk = scheduler.walk
    n1, n2, n3 = walk.system.ids
    walk.take(walk.system.cut(walk.state, frozenset({(n1, n3), (n3, n1), (n2, n3), (n3, n2)})))
    assert cores(scheduler) == expected


@pytest.mark.parametrize("drops", [0, 1, 2])
def test_no_more_messages_are_lost_than_the_budget_allows(drops):
    walk = with_leader(drops=drops).walk
    assert len(walk.state.flight) == 2
    assert len(surviving_messages(walk.system, walk.state, Ending(ALL, True))) == 2 - drops
    assert (Ending(ALL, True) in endings(walk.system, walk.state)) == (drops > 0)


class EmptyHeartbeats(SmallRaft):
    def beat(self):
        for peer in self.peers:
            self.send(peer, "append", self.match[peer], [], self.commit)


class IgnoresReads(SmallRaft):
    def serve_read(self, id):
        pass


class RefusesReads(SmallRaft):
    def serve_read(self, id):
        self.refuse(id)


class NeverAnswersWrites(SmallRaft):
    def propose(self, value, id):
        super().propose(value, None if value else id)


class CommitsWhenIdle(SmallRaft):
    def beat(self):
        self.propose(None, None)


class DropsWrites(CommitsWhenIdle):
    def propose(self, value, id):
        if not value:
            super().propose(value, id)


class QueuesWrites(SmallRaft):
    """Correct. The write has no answer, and is appended only by the next heartbeat."""

    queued = None
    recovery = attrs.evolve(SmallRaft.recovery, write="enqueue")

    @request(when=SmallRaft.leads)
    def enqueue(self):
        self.queued = 7

    def beat(self):
        self.propose(self.queued, None)
        self.queued = None


class FollowersIgnoreReads(SmallRaft):
    @request()
    def read(self, operation):
        if self.leads():
            self.serve_read(operation["id"])
        elif self.id == "n2":
            self.refuse(operation["id"])


@pytest.mark.ci
@pytest.mark.parametrize(
    ("adapter", "stage"),
    [
        (SmallRaft, None),
        (CommitsWhenIdle, None),
        (QueuesWrites, None),
        (DropsWrites, progress.COMMIT),
        (RefusesReads, progress.READ),
    ],
)
def test_the_phase_follows_its_own_requests(adapter, stage):
    assert missing_stage(adapter) == stage


@pytest.mark.ci
@pytest.mark.parametrize(
    ("adapter", "stage", "name"),
    [
        (EmptyHeartbeats, progress.CATCH_UP, "catch_up"),
        (NeverAnswersWrites, progress.ANSWER, "answer"),
        (NeverAnswersWrites, progress.ANSWER, "write"),
        (IgnoresReads, progress.READ, "read"),
    ],
)
def test_a_stage_is_required_unless_it_is_waived(adapter, stage, name):
    assert missing_stage(adapter) == stage
    assert missing_stage(declaring(adapter, waive=name)) is None


@pytest.mark.ci
def test_a_follower_must_answer_or_refuse_a_read():
    assert "waits for n3;" in phase_after(with_leader(FollowersIgnoreReads)).run().text


class StarvesN3(SmallRaft):
    def replicate(self, peer):
        if peer == "n3":
            self.send(peer, "append", 0, [], 0)
        else:
            super().replicate(peer)


class RemovesN3(SmallRaft):
    def send(self, peer, *message):
        if "n3" not in (self.id, peer):
            super().send(peer, *message)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("adapter", "learners", "stage"),
    [
        (StarvesN3, None, progress.CATCH_UP),
        (StarvesN3, lambda view: (), None),
        (RemovesN3, None, None),
        (RemovesN3, lambda view: {"n3"}, progress.CATCH_UP),
    ],
)
def test_a_learner_owes_progress_and_a_removed_node_does_not(adapter, learners, stage):
    adapter = declaring(adapter, voters=lambda view: [{"n1", "n2"}], learners=learners)
    assert missing_stage(adapter) == stage


@pytest.mark.ci
@pytest.mark.parametrize(
    ("result", "stage"), [({1}, None), (set(), progress.GOAL), ("a reason", progress.GOAL)]
)
def test_a_goal_may_be_truthy(result, stage):
    assert missing_stage(declaring(goal=lambda views: result)) == stage


@pytest.mark.ci
def test_the_read_does_not_disturb_a_goal():
    assert missing_stage(declaring(goal=lambda views: len(views[0].log) == 2)) is None


@pytest.mark.parametrize(
    ("changes", "error"),
    [
        ({"voters": lambda view: [Id("n", 1), Id("n", 2)]}, "a list of sets"),
        ({"voters": lambda view: [{1, 2, 3}]}, "a list of sets"),
        ({"voters": lambda view: None}, "a list of sets"),
        ({"learners": lambda view: "n3"}, "a set of nodes"),
        ({"goal": lambda views: (view.leads for view in views)}, "always true"),
        ({"waive": "reads"}, "cannot waive"),
        ({"read": "get"}, "not the name of a @request"),
    ],
)
def test_a_declaration_that_would_disable_a_stage_is_an_error(changes, error):
    with pytest.raises(ModelError, match=error):
        missing_stage(declaring(**changes))


class NeedsBackOff(SmallRaft):
    """A node votes only for a candidate that has asked three times without another in between."""

    requests_seen = ()

    def may_vote_for(self, candidate, position):
        self.requests_seen += ((candidate, self.term),)
        return all((candidate, self.term - back) in self.requests_seen for back in range(3))


def test_a_cluster_that_recovers_with_other_timings_is_not_stuck():
    scheduler = new_scheduler(NeedsBackOff.model())
    assert phase_after(scheduler).run(is_brief=True).stage == progress.LEADER
    assert phase_after(scheduler).run() is None


class RandomTimeouts(SmallRaft):
    """With the same draw in every event, n3 would never time out."""

    recovery = Recovery(periodic=("heartbeat", "tick"))
    last_draw = None

    @timeout(when=lambda self: self.id == "n3" and not self.leads(), times=1)
    def tick(self):
        draw = random.random()
        if self.last_draw not in (None, draw):
            self.campaign()
        self.last_draw = draw


def test_random_numbers_differ_between_the_events_of_a_hunt():
    assert phase_after(new_scheduler(RandomTimeouts.model())).run() is None


def test_stalls_are_grouped_by_symptom_and_a_known_one_ends_early():
    voters = {"voters": lambda view: [{"n1", "n2"}], "learners": lambda view: {"n3"}}
    adapters = (
        IgnoresReads,
        StarvesN3,
        declaring(StarvesN3, **voters),
        declaring(RemovesN3, **voters),
    )
    groups = [phase_after(with_leader(each)).run(is_brief=True).group for each in adapters]
    assert len(set(groups)) == 4
    stall = phase_after(with_leader(EmptyHeartbeats)).run(known_groups=groups)
    assert (stall.group, len(stall.round_starts)) == (groups[1], SYMPTOM_ROUNDS)


@pytest.mark.ci
def test_repeating_steps_show_the_range_of_a_number_that_varies():
    lines = [
        "n1 ask(term 9, last 2)",
        "n2 beat 3",
        "n1 ask(term 11, last 2)",
        "n2 beat 3",
        "n3 once",
    ]
    assert repeating_steps(lines) == (
        ("n1 ask(term 9..11, last 2) (numbers vary)", 2),
        ("n2 beat 3", 2),
    )

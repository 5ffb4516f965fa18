"""The shipped models whose verdicts depend on what a crash does to messages."""

import pytest
from attrs import evolve, frozen

from splitbrain import Outcome, check, poll
from splitbrain.deep.claim import FaultClaim
from splitbrain.deep.space import Space
from splitbrain.loading.registry import find, installed
from splitbrain.models.bully.model import Bully
from splitbrain.models.bully_election.model import BullyElection
from splitbrain.models.kraft.model import Kraft
from splitbrain.models.multi_paxos.model import MultiPaxos
from splitbrain.models.raft_election.model import RaftElection

#: The models that declare clean crashes, with the properties that a deep check spares by that.
SPARED_PROPERTIES = {
    "bully": {"no_lasting_split_brain", "leadership_settles", "leadership_recovers"},
    "bully-election": {"a_leader_is_eventually_elected", "leadership_stabilises"},
    "kraft": {
        "metadata_can_be_committed",
        "metadata_can_be_committed_after_restart",
        "every_voter_rejoins",
    },
    "multi-paxos": {"learners_agree", "what_is_chosen_is_executed"},
    "multi-paxos-leases": set(),
}


@frozen
class CatchesUp(MultiPaxos):
    def chosen_values(self, s):
        return s.chosen

    @poll(reply=chosen_values)
    def catch_up(self, s, replies):
        chosen = s.chosen.union(*replies.values())
        return Outcome(evolve(s, chosen=chosen)) if chosen != s.chosen else ()


@frozen
class LearnsEpochFromReplies(Kraft):
    def current_epoch(self, s):
        return s.epoch

    @poll(reply=current_epoch, when=lambda s: s.leads)
    def begin_quorum_epoch(self, s, replies):
        epoch = max(replies.values(), default=0)
        return Outcome(self.enter(s, epoch), sync=True) if epoch > s.epoch else ()


@frozen
class MissesHeartbeats(Bully):
    def sends_heartbeats(self, s):
        return s.leader == s.id

    @poll(reply=sends_heartbeats, when=lambda s: not s.misses_leader)
    def heartbeat_timeout(self, s, replies):
        has_stepped_down = replies.get(s.leader) is False
        return Outcome(self.idle(s)) if has_stepped_down else ()


@frozen
class AnnouncesAgain(BullyElection):
    def is_asking_in(self, s):
        return s.term if s.leader is None else None

    @poll(reply=is_asking_in, when=lambda s: s.leader == s.id)
    def asked(self, s, replies):
        is_behind = any(term is not None and term > s.term for term in replies.values())
        return Outcome(evolve(s, leader=None)) if is_behind else ()


def space_of(model):
    return Space(model, model.build({}), {}, {}, (), all_properties=False)


def test_all_other_models_get_abrupt_crashes_in_a_deep_check():
    clean = {m.name for m in installed() if "crash_mode" not in space_of(m).implied_losses}
    assert clean == SPARED_PROPERTIES.keys()


@pytest.mark.parametrize("name", SPARED_PROPERTIES)
def test_clean_crashes_spare_no_invariant_with_asynchronous_timing(name):
    space = space_of(find(name))
    scope = space.scope({}, {"crashes": 1, "restarts": 1, "timing": "asynchronous"})
    claimed = FaultClaim(space).properties(space.plan(scope))
    spared = {prop.name for prop in claimed if space.plan(scope, [prop.name]).depends_on_crash_mode}
    assert spared == SPARED_PROPERTIES[name]


@pytest.mark.release
@pytest.mark.parametrize(
    ("model", "completed", "name", "budgets"),
    [
        (MultiPaxos(), CatchesUp(), "learners_agree", {"requests": 1}),
        (Kraft(), LearnsEpochFromReplies(), "metadata_can_be_committed", {}),
        (Bully(), MissesHeartbeats(), "leadership_settles_with_majority", {}),
        (BullyElection(), AnnouncesAgain(), "leadership_stabilises_with_majority", {"crashes": 2}),
    ],
    ids=["multi-paxos", "kraft", "bully", "bully-election"],
)
def test_clean_crashes_stand_for_an_omitted_step(model, completed, name, budgets):
    scope = {"crashes": 1, "requests": 0, "properties": (name,), "workers": 1} | budgets
    assert check(model, **scope).verdict == "holds"
    assert check(model, crash_mode="abrupt", **scope).verdict == "violated"
    assert check(completed, crash_mode="abrupt", **scope).verdict == "holds"


@pytest.mark.parametrize(("fault", "is_limit"), [("crashes", False), ("pauses", True)])
def test_raft_election_claims_a_stable_leader_after_a_crash_but_not_a_pause(fault, is_limit):
    space = space_of(find("raft-election"))
    plan = space.plan(space.scope({}, {fault: 1}))
    assert bool(FaultClaim(space).limit(plan, "leadership_stabilises")) == is_limit


def test_raft_election_stabilises_after_an_abrupt_crash():
    report = check(RaftElection(spread=2), crashes=1, crash_mode="abrupt", workers=1)
    assert report.verdict == "holds"

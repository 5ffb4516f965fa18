"""The controllers of Kafka, each rule by one handler."""

from typing import Any

import pytest
from attrs import evolve, frozen

from splitbrain import check, upon
from splitbrain.models.kraft.model import Granted, Kraft, Role, Voter, VoteRequest
from splitbrain.spec.protocol import Outcome, Send
from splitbrain.spec.values import Id

N1, N2, N3 = (Id("n", number) for number in range(1, 4))
KRAFT = Kraft()


def voter(epoch: int = 1, **fields: Any) -> Voter:
    return Voter(N1, epoch, **fields)


def state(outcome: Any) -> Voter:
    """The voter's state after a single outcome."""
    assert isinstance(outcome.state, Voter)
    return outcome.state


def test_a_vote_is_given_once_in_an_epoch() -> None:
    request = VoteRequest(2, (1, 1))
    given = Outcome(voter(2, voted=N2), [Send(N2, Granted(2))], sync=True)
    assert KRAFT.vote_request(voter(1), request, N2) == given
    assert KRAFT.vote_request(voter(2, voted=N2), request, N2) == given
    assert KRAFT.vote_request(voter(2, voted=N3), request, N2) == Outcome(voter(2, voted=N3))


@pytest.mark.parametrize(
    "s",
    [
        voter(2, leader=N3, role=Role.FOLLOWER),
        voter(2, role=Role.RESIGNED),
        voter(2, log=(1, 1)),
        voter(2, votes=False),
        voter(3),
    ],
)
def test_no_vote(s: Voter) -> None:
    """It knows the leader, has resigned, has the newer log, is no voter, or in a newer epoch."""
    assert KRAFT.vote_request(s, VoteRequest(2, (1, 1)), N2) == Outcome(s)


def test_a_new_epoch_is_entered_also_without_a_vote() -> None:
    s = voter(1, role=Role.LEADER, leader=N1, log=(1, 1))
    assert KRAFT.vote_request(s, VoteRequest(2, (1, 1)), N2) == Outcome(voter(2, log=(1, 1)))


def test_a_leader_begins_with_a_record_of_its_own() -> None:
    s = voter(2, voted=N1, role=Role.CANDIDATE, grants=frozenset({N1}), log=(1,))
    elected = state(KRAFT.vote_response(s, Granted(2), N2))
    assert (elected.role, elected.leader, elected.log) == (Role.LEADER, N1, (1, 2))
    assert KRAFT.vote_response(s, Granted(1), N2) == Outcome(s)


def test_a_pre_vote_needs_a_majority() -> None:
    """KIP-996. A leader refuses a pre-vote, and so does a voter with a newer log."""
    follower = voter(1, leader=N2, role=Role.FOLLOWER, log=(1,))
    leads, behind, ahead = (1, True, (1, 1)), (1, False, (0, 0)), (1, False, (1, 2))
    assert KRAFT.fetch_timeout(follower, {N2: leads, N3: ahead}) == ()
    assert state(KRAFT.fetch_timeout(follower, {N2: leads, N3: behind})).epoch == 2
    before = Kraft(version="3.7")
    assert state(before.fetch_timeout(follower, {N2: leads, N3: ahead})).epoch == 2


def test_a_leader_without_a_majority_resigns() -> None:
    s = voter(1, leader=N1, role=Role.LEADER)
    assert KRAFT.check_quorum(s, {N2: True}) == ()
    assert state(KRAFT.check_quorum(s, {})).role is Role.RESIGNED
    assert Kraft(version="2.8").check_quorum(s, {}) == ()


def test_a_follower_truncates_divergent_entries_then_fetches() -> None:
    s = voter(2, log=(1, 1))
    (cut,) = map(state, KRAFT.fetch(s, {N2: (3, (1, 3), 2)}))
    assert (cut.log, cut.epoch, cut.leader, cut.role) == ((1,), 3, N2, Role.FOLLOWER)
    (fetched,) = map(state, KRAFT.fetch(cut, {N2: (3, (1, 3), 2)}))
    assert (fetched.log, fetched.hw) == ((1, 3), 2)


def test_the_high_watermark_waits_for_a_record_of_the_epoch() -> None:
    s = voter(2, leader=N1, role=Role.LEADER, log=(1, 2))
    assert KRAFT.advance_high_watermark(s, {N2: (2, (1,))}) == ()
    assert KRAFT.advance_high_watermark(s, {N2: (1, (1, 2))}) == ()
    assert state(KRAFT.advance_high_watermark(s, {N2: (2, (1, 2))})).hw == 2


def test_after_a_restart() -> None:
    """`QuorumState.initialize`."""
    assert state(KRAFT.restart(voter(leader=N1))).role is Role.RESIGNED
    assert state(KRAFT.restart(voter(leader=N2))).role is Role.FOLLOWER
    assert state(KRAFT.restart(voter(voted=N1))).role is Role.CANDIDATE
    assert state(KRAFT.restart(voter(voted=N2))).role is Role.UNATTACHED


@pytest.mark.parametrize("version", [0, 1])
def test_a_lost_disk_is_that_of_a_voter_only_without_folder_ids(version: Any) -> None:
    s = evolve(voter(2), voted=N2)
    assert KRAFT.format(s).state == Voter(N1)
    assert Kraft(kraft_version=version).format(s).state == Voter(N1, votes=version == 0)


SETTLED = Kraft(timers="detector", first_leader=1)


def test_a_follower_refuses_pre_votes_until_it_loses_its_leader() -> None:
    leader, follower = SETTLED.initial(N1), SETTLED.initial(N2)
    assert SETTLED.standing(follower) is None
    assert SETTLED.fetch_timeout(follower, {N1: SETTLED.standing(leader)}) == ()
    prospective = state(SETTLED.fetch_timeout(follower, {}))
    assert (prospective.role, prospective.epoch) == (Role.PROSPECTIVE, 1)
    assert SETTLED.fetch_timeout(prospective, {}) == ()
    assert state(SETTLED.fetch_timeout(prospective, {N3: SETTLED.standing(prospective)})).epoch == 2


@pytest.mark.parametrize("version", ["4.0", "3.7"])
def test_the_leader_stays_without_a_fault(version: Any) -> None:
    model = evolve(SETTLED, version=version, epochs=4)
    report = check(model, requests=0, properties=("a_working_leader_is_not_deposed",))
    # No step is possible at all.
    assert (report.verdict, report.distinct) == ("vacuous", 1)


def test_a_restart_forgets_the_initial_high_watermark() -> None:
    assert SETTLED.boot(N2) == Voter(N2)
    assert SETTLED.ready(evolve(SETTLED.initial(N2), hw=0)) == ()
    assert SETTLED.ready(SETTLED.initial(N2)) != ()


def test_the_first_leader_must_exist() -> None:
    with pytest.raises(ValueError, match="first_leader"):
        Kraft(first_leader=4)


@frozen
class FlushesEachEpoch(Kraft):
    @upon(VoteRequest)
    def vote_request(self, s, msg, src):
        outcome = super().vote_request(s, msg, src)
        return evolve(outcome, sync=outcome.sync or outcome.state.epoch > s.epoch)


@pytest.mark.ci
def test_the_limit_of_unflushed_writes_stands_for_an_omitted_flush():
    names = ["metadata_can_be_committed_with_majority", "every_voter_rejoins_with_majority"]
    scope = {"crashes": 1, "restarts": 1, "storage": "write-back", "properties": names}
    assert check(Kraft(nodes=2), **scope).verdict == "violated"
    assert check(FlushesEachEpoch(nodes=2), **scope).verdict == "holds"

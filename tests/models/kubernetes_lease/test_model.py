import pytest
from attrs import evolve

from splitbrain import Id, check, ids
from splitbrain.models.components.clock import Clock
from splitbrain.models.kubernetes_lease.model import (
    APISERVER,
    ApiServer,
    Candidate,
    KubernetesLease,
)

N1, N2 = ids("n", 2)
MODEL = KubernetesLease(client_timeout=5, lost_requests=0)
EXPIRED = Clock(Id("clock", 0))
VALID = EXPIRED.set_ttl(APISERVER, "lease", 13)
HELD = ApiServer(APISERVER, N1, 1)
TAKEN = ApiServer(APISERVER, N2, 2)
LEADER = Candidate(N1, "leading", 1)
RENEWING = evolve(LEADER, phase="renewing")


def after(outcome, component):
    return dict(outcome.others).get(component)


def test_a_candidate_takes_only_an_expired_lease():
    assert MODEL.acquire(Candidate(N2), VALID, HELD) == ()
    outcome = MODEL.acquire(Candidate(N2), EXPIRED, HELD)
    assert outcome.state == Candidate(N2, "leading", 2) and after(outcome, "apiserver") == TAKEN
    assert after(outcome, "clock").ttl(APISERVER, "lease") == 15


def test_a_restarted_holder_waits_unless_it_keeps_its_identity():
    assert MODEL.acquire(Candidate(N1), VALID, HELD) == ()
    assert evolve(MODEL, identity="shared").acquire(Candidate(N1), VALID, HELD).state == LEADER


def test_a_renewal_ends_the_deadline_and_clears_the_error():
    clock = VALID.start(N1, "retry", 0).start(N1, "deadline", 5)
    outcome = MODEL.renew(evolve(RENEWING, error="unreachable"), clock, HELD)
    assert outcome.state == LEADER and after(outcome, "clock").timers == {(N1, "retry", 2)}


def test_a_request_to_an_unreachable_server_hangs_or_is_refused():
    assert MODEL.renew(LEADER, VALID.start(N1, "retry", 1), None) == ()
    outcomes = MODEL.renew(LEADER, VALID.start(N1, "retry", 0), None)
    assert [after(outcome, "clock").timers for outcome in outcomes] == [
        {(N1, "deadline", 10), (N1, "retry", seconds)} for seconds in (5, 2)
    ]


def test_a_leader_that_sees_another_holder_leads_until_its_deadline():
    outcome = MODEL.renew(LEADER, VALID.start(N1, "retry", 0), TAKEN)
    assert outcome.state.error == "held by another" and MODEL.view(outcome.state).leads
    assert not evolve(MODEL, release_on_cancel=True).releases(outcome.state, TAKEN)


def test_a_release_that_hangs_adds_to_the_reaction_time():
    model = evolve(MODEL, release_on_cancel=True, reaction_time=1)
    outcomes = model.give_up(RENEWING, VALID.start(N1, "deadline", 0), None)
    assert [after(o, "clock").timers for o in outcomes] == [{(N1, "exit", 6)}, {(N1, "exit", 1)}]


def test_a_release_frees_the_lease_at_once():
    outcome = evolve(MODEL, release_on_cancel=True).cancel(LEADER, VALID, HELD)
    assert after(outcome, "apiserver").holder is None and not after(outcome, "clock").ttls
    assert after(MODEL.cancel(LEADER, VALID, HELD), "apiserver") is None


@pytest.mark.parametrize(("timeout", "seconds"), [(None, 5), (0, 10), (3, 3), (30, 10)])
def test_a_request_hangs_until_its_timeout_or_the_deadline(timeout, seconds):
    assert KubernetesLease(client_timeout=timeout).hang_time == seconds


def test_without_the_request_timeout_one_lost_request_deposes_the_leader():
    traces = check(KubernetesLease(), crashes=0, restarts=0, partitions=0, requests=0).traces
    assert [*traces] == ["a_working_leader_is_not_deposed"]


@pytest.mark.parametrize("settings", [{"lease_duration": 10}, {"retry_period": 9}])
def test_settings_that_client_go_rejects_are_rejected(settings):
    with pytest.raises(ValueError, match="must be greater than"):
        KubernetesLease(**settings)


@pytest.mark.release
@pytest.mark.parametrize(("lease", "deadline", "retry"), [(15, 10, 2), (20, 9, 4), (137, 107, 26)])
def test_the_search_finds_the_longest_safe_reaction_time(lease, deadline, retry):
    model = evolve(MODEL, lease_duration=lease, renew_deadline=deadline, retry_period=retry)
    longest = lease - deadline - retry
    verdicts = [
        check(evolve(model, reaction_time=seconds), crashes=0, restarts=0, requests=0).verdict
        for seconds in (longest, longest + 1)
    ]
    assert verdicts == ["holds", "violated"]


@pytest.mark.release
def test_the_candidates_are_symmetric():
    model, faults = evolve(MODEL, nodes=3), {"partitions": 0, "requests": 0}
    plain = check(model, reduce=False, **faults)
    reduced = check(model, symmetry=True, reduce=False, **faults)
    assert reduced.verdict == "holds" and reduced.distinct < plain.distinct

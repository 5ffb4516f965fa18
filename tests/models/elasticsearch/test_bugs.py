"""Rules of Zen discovery that were wrong, and what terms add, each by one handler."""

from typing import Any

from attrs import evolve

from splitbrain.models.elasticsearch import bugs
from splitbrain.models.elasticsearch.model import Elasticsearch, Leadership, PingResponse
from splitbrain.models.elasticsearch.node import Cluster, Node, Publication
from splitbrain.models.elasticsearch.publishing import Ack, Commit, Publish, RejoinRequest
from splitbrain.spec.protocol import Outcome, Send
from splitbrain.spec.values import Id
from tests.support.toys import wiped

N1, N2, N3 = (Id("n", number) for number in range(1, 4))
ALL = frozenset({N1, N2, N3})


def state(version: int, master: Id = N1) -> Cluster:
    return Cluster(version, master, 1, ALL)


NEW = state(4)


def node(id: Id, master: Id | None = None) -> Node:
    """A node that has applied a state of n1 (or of its master)."""
    return Node(id, term=1, cluster=state(3, master or N1), master=master)


def test_an_election_that_ignores_versions() -> None:
    answers = {N1: PingResponse(None, 2), N2: PingResponse(None, 3), N3: PingResponse(None, 0)}
    assert Elasticsearch().elect(answers) == N2
    assert bugs.ElectsStaleState().elect(answers) == N1
    assert bugs.ElectsStaleState().elect(answers | {N1: PingResponse(None, 0)}) == N2


def test_a_master_that_hides_its_version_gets_a_rejoin_request() -> None:
    s, newer = node(N2, N2), {N1: Leadership(True, ALL, 4)}
    assert Elasticsearch().pinged_by_another_master(s, newer) == Outcome(evolve(s, master=None))
    hidden = bugs.HidesVersion().pinged_by_another_master(s, newer)
    assert hidden == Outcome(s, [Send(N1, RejoinRequest())])


def test_a_master_of_nobody_stays_until_it_publishes() -> None:
    s, others = node(N1, N1), {N2: N2, N3: N2}
    model = bugs.NeverPublishesUnasked(minimum_master_nodes=2)
    assert model.background_update(s, others) == ()
    assert Elasticsearch(minimum_master_nodes=2).background_update(s, others) != ()


def test_a_round_that_acts_on_old_answers() -> None:
    model: Any = bugs.ActsOnOldAnswers(minimum_master_nodes=2, version="1.7")
    s, first = model.boot(N2), {N3: PingResponse(None, 0)}
    assert model.find_master(s, {}) == ()
    pinging = model.find_master(s, first).state
    assert pinging.answers == frozenset(first.items())
    assert model.find_master(pinging, {N1: PingResponse(N1, 1)}) == ()
    assert model.ping_timeout(pinging).state.leads
    found = evolve(pinging, master=N1)
    assert model.ping_timeout(found) == Outcome(evolve(found, answers=None))


# -- terms ---------------------------------------------------------------------------------


def terms(minimum_master_nodes: int = 2, **parameters: Any) -> Any:
    return bugs.WithTerms(minimum_master_nodes=minimum_master_nodes, **parameters)


def told(version: int, term: int, kept_in: int = 1, master: Id | None = None) -> Any:
    """An answer to a ping."""
    return bugs.VoterResponse(master, version, kept_in, term)


def test_with_terms_joins_count_and_states_are_committed_in_every_version() -> None:
    for version in ("1.3", "1.7", "2.x", "6.x"):
        model = terms(version=version)
        assert model.counts_joins and model.two_phase and not model.joins_candidates


def test_how_a_scope_with_terms_begins() -> None:
    first = terms(established=1).initial(N2)
    assert (first.term, first.accepted, first.cluster) == (1, state(1), state(1))
    assert terms().initial(N2) == bugs.Voter(N2)
    assert terms().view(voter(N1)).term == 2
    assert terms().ping_response(voter(N1, 5)) == told(3, 5)


def voter(id: Id, term: int = 2, **fields: Any) -> bugs.Voter:
    return bugs.Voter(id, term=term, accepted=state(3), **fields)


def test_with_terms_a_candidate_asks_for_votes_in_a_new_term() -> None:
    model = terms()
    s = voter(N1, joins=ALL)
    outcome = model.find_master(s, {N2: told(3, 6), N3: told(2, 2)})
    assert outcome == Outcome(
        voter(N1, 7, target=N1), [Send(N2, bugs.StartJoin(7)), Send(N3, bugs.StartJoin(7))]
    )
    assert model.find_master(s, {N3: told(1, 2, kept_in=2)}) == ()  # n3 has the newer state
    lonely = terms(1).find_master(s, {})
    assert lonely.state.term == 3
    joined = model.find_master(s, {N3: told(3, 2, master=N3)})
    assert joined.sends == (Send(N3, bugs.Vote(2, (1, 3))),)


def test_with_terms_one_vote_per_term() -> None:
    model = terms()
    outcome = model.start_join(voter(N2, master=N3), bugs.StartJoin(3), N1)
    assert outcome == Outcome(voter(N2, 3), [Send(N1, bugs.Vote(3, (1, 3)))])
    assert model.start_join(voter(N2), bugs.StartJoin(2), N1) == Outcome(voter(N2))


def test_with_terms_a_node_with_an_older_state_is_not_elected() -> None:
    model, s = terms(), voter(N1, target=N1)
    won = model.vote(s, bugs.Vote(2, (1, 3)), N2).state
    new = Cluster(4, N1, 2, ALL)
    assert won.publishing == Publication(new) and won.accepted == new
    for refused in (bugs.Vote(2, (1, 4)), bugs.Vote(2, (2, 1)), bugs.Vote(1, (1, 3))):
        assert model.vote(s, refused, N2) == Outcome(s)
    assert model.vote(s, bugs.Vote(3, (1, 1)), N2) == Outcome(voter(N1, 3))


def test_with_terms_a_vote_binds() -> None:
    model = terms()
    new = Cluster(4, N1, 2, ALL)
    kept = model.receive_state(voter(N2), Publish(new), N1)
    assert kept == Outcome(evolve(voter(N2), accepted=new), [Send(N1, Ack(2, 4))])
    later = voter(N2, 3)
    assert model.receive_state(later, Publish(new), N1) == Outcome(later)
    again = evolve(voter(N2), accepted=evolve(new, version=4))
    assert model.receive_state(again, Publish(new), N1) == Outcome(again)
    leader = model.receive_state(voter(N3, 1, master=N3), Publish(new), N1).state
    assert (leader.master, leader.term, leader.accepted) == (None, 2, new)


def test_with_terms_a_commit_is_of_the_own_term() -> None:
    model, new = terms(), Cluster(4, N1, 2, ALL)
    s = evolve(voter(N2), accepted=new)
    done = model.commit(s, Commit(2, 4), N1).state
    assert (done.cluster, done.master) == (new, N1)
    assert model.commit(evolve(s, term=3), Commit(2, 4), N1).state.master is None
    assert model.commit(s, Commit(2, 3), N1) == Outcome(s)
    busy = evolve(s, publishing=Publication(new))
    assert model.rejoin(busy).publishing is None


def test_the_state_that_survives_a_crash() -> None:
    s = evolve(voter(N2, 3, master=N1, pending=frozenset({NEW})), cluster=state(3))
    assert wiped(s) == voter(N2, 3)

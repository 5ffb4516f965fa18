"""The paths of a request through ZooKeeper's servers, and the staging of stale reads."""

import pytest
from attrs import evolve

from splitbrain import ids
from splitbrain.models.zab_reads.model import ZabReads
from splitbrain.models.zab_reads.state import Request, Session
from splitbrain.reproduce.jobs import prepare
from tests.reproduce.samples import bug

N1, N2, N3 = ids("n", 3)
CLIENT, OTHER = ids("client", 2)


def both(outcome):
    """Return the states of the two processes after a joint step."""
    ((_, peer),) = outcome.others
    return outcome.state, peer


def submitted(model, operation, server):
    return both(model.submit(Session(CLIENT, operation, waiting=True), server))


def test_a_follower_responds_to_a_write_only_after_applying_it():
    model = ZabReads()
    session, follower = submitted(model, "write", model.initial(N2))
    follower, leader = both(*model.forward(follower, model.initial(N1)))
    assert leader.applied == 0
    follower, leader = both(model.acknowledge(follower, leader))
    assert leader.applied == 1
    assert model.receive(session, follower) == ()
    session = model.receive(session, model.commit(follower, leader).state).state
    assert session.observed == (CLIENT,)
    assert model.accepts(leader, session)
    assert not model.accepts(follower, session)


def test_a_sync_waits_for_outstanding_proposals_only_at_a_follower():
    model = ZabReads(before_read="sync")
    leader = model.propose(model.initial(N1), Request(OTHER, "write"))
    session, follower = submitted(model, "read", model.initial(N2))
    follower, after = both(*model.forward(follower, leader))
    assert after == leader
    assert model.receive(session, follower) == ()
    assert not model.receive(*submitted(model, "read", leader)).state.waiting


def test_a_vote_closes_the_connections_to_clients_and_to_the_old_leader():
    model = ZabReads()
    session, follower = submitted(model, "read", model.initial(N2))
    follower, candidate = both(model.vote(follower, model.initial(N3)))
    old_leader = model.propose(model.initial(N1), Request(OTHER, "write"))
    assert model.receive(session, follower) == ()
    assert model.acknowledge(follower, old_leader) == ()
    assert model.synchronise(follower, old_leader) == ()
    assert model.submit(evolve(session, server=None), candidate) == ()


@pytest.mark.parametrize(
    ("row", "reader"), [("local-read-is-stale", "n2"), ("sync-at-deposed-leader", "n1")]
)
def test_the_driver_isolates_the_server_that_reads(row, reader):
    blocked = prepare(bug(f"zab-reads/{row}")[0]).script.steps[0].silenced
    assert len(blocked) == 4
    assert all(reader in link for link in blocked)

"""Elections by the oracle, discovery, and losing each other, each rule by one handler.

Sections are those of Junqueira, Reed and Serafini 2011 (DSN) and of Medeiros 2012; names with a dot are
methods of ZooKeeper 3.9.
"""

from typing import Any

import pytest
from attrs import evolve

from splitbrain.models.zab.model import Zab
from splitbrain.models.zab.server import Server
from splitbrain.spec.protocol import Outcome
from splitbrain.spec.values import Id
from tests.models.zab.samples import (
    DISCOVERY,
    FOLLOWING,
    LEADING,
    N1,
    N2,
    N3,
    O1,
    SYNC,
    A,
    B,
    follower,
    leader,
    leadership,
    same,
    server,
    summaries,
    waiting,
)
from tests.support.toys import wiped

# -- the oracle ----------------------------------------------------------------------------


def standing(*servers: Server) -> dict[Id, Any]:
    return {s.id: Zab().standing(s) for s in servers}


def test_a_server_leads_if_a_quorum_that_looks_has_no_better_vote() -> None:
    """Section IV, phase 0: the vote order of FastLeaderElection.totalOrderPredicate."""
    s = server(N2, (A,))
    led = evolve(s, role=LEADING, phase=DISCOVERY, leader=N2)
    assert Zab().oracle(s, standing(server(N1, (A,)))) == (Outcome(led),)
    assert Zab().oracle(s, standing(server(N3, (A,)))) == ()
    assert Zab().oracle(s, standing(server(N1, (), 2))) == ()
    assert Zab().oracle(s, standing(server(N1, (A, B)))) == ()
    assert Zab().oracle(s, {}) == ()
    assert Zab(election="anybody").oracle(s, standing(server(N3, (A, B)))) == (Outcome(led),)
    assert Zab(election="fast").oracle(s, standing(server(N1, (A,)))) == ()


def test_a_server_follows_a_leader_that_it_does_not_beat_or_that_is_past_discovery() -> None:
    s = server(N1, (A,))
    follows = Outcome(evolve(s, role=FOLLOWING, phase=DISCOVERY, leader=N3))
    assert Zab().oracle(s, standing(leader(log=(A,), phase=DISCOVERY))) == (follows,)
    assert Zab().oracle(s, standing(leader(log=(), phase=DISCOVERY))) == ()
    assert Zab().oracle(s, standing(leader(log=(), phase=SYNC))) == (follows,)
    assert Zab().oracle(server(O1), standing(leader(log=()), server(N1), server(N2))) != ()


# -- discovery -----------------------------------------------------------------------------


def presence(*servers: Server) -> dict[Id, Any]:
    return {s.id: Zab().presence(s) for s in servers}


def test_a_new_epoch_is_greater_than_all_that_a_quorum_has_accepted() -> None:
    """Section V, step l.1.1; Leader.getEpochToPropose accepts it before anybody hears of it."""
    s = leader(phase=DISCOVERY, epoch_=0, links=frozenset())
    come = follower(N1, phase=DISCOVERY, accepted=4)
    same(Zab().new_epoch(s, presence(come)), evolve(s, accepted=5, epoch=5))
    same(Zab().new_epoch(evolve(s, accepted=6), presence(come)), evolve(s, accepted=7, epoch=7))
    assert Zab().new_epoch(s, presence(follower(N1, phase=DISCOVERY, leader=N2))) == ()
    assert Zab().new_epoch(s, presence(follower(N1, phase=SYNC))) == ()
    assert Zab().new_epoch(s, {}) == ()
    assert Zab(recovery=False).new_epoch(s, presence(come)) == ()


def test_a_follower_accepts_a_greater_epoch_and_consents_to_it_once() -> None:
    """Section V, step f.1.1; Learner.registerWithLeader."""
    s = evolve(follower(N1, phase=DISCOVERY, pending=None, acked=False), epoch=0)
    proposes = leadership(leader(phase=DISCOVERY, epoch_=2))
    entered = evolve(s, phase=SYNC, epoch=2, accepted=2)
    assert Zab().accept_epoch(s, proposes) == (Outcome(evolve(entered, consents=True)),)
    again = Zab().accept_epoch(evolve(s, accepted=2), proposes)
    same(again, evolve(entered, link=1))
    same(Zab().accept_epoch(evolve(s, accepted=3), proposes), server(N1, accepted=3))
    assert Zab().accept_epoch(s, leadership(leader(phase=DISCOVERY, epoch_=0))) == ()
    assert Zab().accept_epoch(s, leadership(server(N3))) == ()


def test_a_write_of_the_accepted_epoch_that_fails_ends_following() -> None:
    """QuorumPeer.setAcceptedEpoch."""
    model = Zab(failed_writes=1)
    s = evolve(follower(N1, phase=DISCOVERY, pending=None, acked=False), epoch=0)
    proposes = leadership(leader(phase=DISCOVERY, epoch_=2))
    entered = evolve(s, phase=SYNC, epoch=2, accepted=2, consents=True)
    back = server(N1, failures=1)
    assert model.accept_epoch(s, proposes) == (Outcome(entered), Outcome(back))
    again = evolve(s, failures=1)
    assert model.accept_epoch(again, proposes) == (Outcome(evolve(entered, failures=1)),)
    assert model.look(follower(N1, failures=1)) == back
    assert wiped(back) == Server(N1, 1, 1, failures=1)


def test_with_the_consent_of_a_quorum_the_epoch_is_the_leaders() -> None:
    """Section V, step l.1.2; Leader.waitForEpochAck."""
    s = leader(log=(A,), phase=DISCOVERY, epoch_=2, links=frozenset())
    links = frozenset({(N1, 0)})
    through = evolve(s, current=2, phase=SYNC, links=links)
    same(Zab().epoch_acknowledged(s, summaries(waiting(N1, (A,)))), through)
    unwilling = waiting(N1, (A,), consents=False)
    same(Zab().epoch_acknowledged(s, summaries(unwilling)), evolve(s, links=links))
    same(Zab().epoch_acknowledged(s, summaries(waiting(N1, leader=N2))), s)
    same(Zab().epoch_acknowledged(s, summaries(waiting(N1, pending=()))), s)


@pytest.mark.parametrize("ahead", [waiting(N1, (A, B)), waiting(N1, (), 2)])
def test_a_leader_gives_up_before_a_follower_that_is_more_recent(ahead: Server) -> None:
    """Section IV, phase 1; Leader.waitForEpochAck, 'Follower is ahead of the leader'."""
    s = leader(log=(A,), phase=DISCOVERY, epoch_=2, links=frozenset())
    same(Zab().epoch_acknowledged(s, summaries(ahead)), server(N3, (A,)))


def test_a_new_connection_replaces_the_old_one_and_its_acknowledgements() -> None:
    s = leader(acks=frozenset({(N1, (1, 1)), (N2, (1, 1))}))
    again = waiting(N1, link=3)
    renewed = Zab().epoch_acknowledged(s, summaries(evolve(again, epoch=1)))
    links, acks = frozenset({(N1, 3), (N2, 0)}), frozenset({(N2, (1, 1))})
    same(renewed, evolve(s, links=links, acks=acks))


# -- losing each other ---------------------------------------------------------------------


def test_a_follower_leaves_a_leader_that_is_silent_or_gone() -> None:
    s = follower(N1)
    looks = server(N1)
    same(Zab().connection_lost(s, N3), looks)
    assert Zab().connection_lost(s, N2) == ()
    assert Zab().leader_gone(s, leadership(leader())) == ()
    same(Zab().leader_gone(s, {}), looks)
    same(Zab().leader_gone(s, leadership(leader(epoch=2))), looks)
    same(Zab().leader_gone(s, leadership(leader(links=frozenset()))), looks)
    assert Zab().leader_gone(evolve(s, phase=DISCOVERY), leadership(leader(epoch=2))) == ()
    unknown = evolve(waiting(N1, link=1), epoch=1)
    assert Zab().leader_gone(unknown, leadership(leader())) == ()
    assert Zab(recovery=False).leader_gone(s, {}) == ()


def test_a_leader_gives_up_without_a_quorum() -> None:
    """Section V: a leader without a quorum of followers leaves; Leader.lead checks syncLimit."""
    s = leader(acks=frozenset({(N1, (0, 0)), (N2, (0, 0))}))
    one = evolve(s, links=frozenset({(N1, 0)}), acks=frozenset({(N1, (0, 0))}))
    same(Zab().followers_gone(s, presence(follower(N1), server(N2))), one)
    same(Zab().followers_gone(s, presence(server(N1), server(N2))), server(N3))
    same(Zab().followers_gone(s, presence(follower(N1, link=1))), server(N3))
    same(Zab().followers_gone(s, presence(follower(N1), follower(N2))), s)
    assert Zab(recovery=False).followers_gone(s, {}) == ()


def test_in_discovery_a_leader_waits_for_those_that_may_still_consent() -> None:
    """initLimit."""
    s = leader(phase=DISCOVERY, epoch_=2, links=frozenset())
    for helps, peer in (
        (True, server(N1)),
        (False, server(N1, (A,))),
        (False, server(N1, accepted=3)),  # It would reject epoch 2 on every attempt.
        (True, follower(N1, phase=DISCOVERY)),
        (True, waiting(N1)),
        (False, waiting(N1, link=1)),
        (False, follower(N1, leader=N2)),
    ):
        stays = Zab().followers_gone(s, presence(peer)).state == s  # type: ignore[union-attr]
        assert stays == helps, peer

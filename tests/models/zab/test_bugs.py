"""ZooKeeper's historical bugs: each faulty handler is compared with the correct one.

Names with a dot are methods of ZooKeeper, numbers are tickets of its.
"""

from typing import Any

import pytest
from attrs import evolve

from splitbrain.models.zab import bugs
from splitbrain.models.zab.discovery import Presence
from splitbrain.models.zab.election import Notification
from splitbrain.models.zab.model import Commit, Inform, Propose, UpToDate, Zab
from splitbrain.models.zab.server import Role, Server, Vote, Zxid
from splitbrain.models.zab.synchronization import Ack, AckNewLeader, Sync
from splitbrain.spec.protocol import Outcome, Send
from splitbrain.spec.values import Id
from tests.models.zab.samples import (
    BROADCAST,
    DISCOVERY,
    LOOKING,
    N1,
    N2,
    N3,
    O1,
    SYNC,
    A,
    B,
    C,
    follower,
    leader,
    looking,
    same,
    sent,
    server,
    summaries,
    waiting,
    with_more,
)
from tests.support.toys import wiped

# -- elections: 1082, 1419, 1732 -----------------------------------------------------------


def vote(leader: Id, epoch: int = 0, zxid: Zxid = (0, 0)) -> Vote:
    return Vote(leader, epoch, zxid)


def test_votes_in_the_order_of_other_versions() -> None:
    newer, greater = vote(N1, 2, (1, 1)), vote(N2, 1, (1, 1))
    circles = bugs.ElectsInCircles()
    assert circles.better(newer, greater) and circles.better(greater, newer)
    assert circles.better(vote(N1, 1, (1, 2)), vote(N2, 1, (1, 1)))
    assert not circles.better(vote(N1, 1, (1, 2)), vote(N2, 2, (1, 1)))
    by_zxid = bugs.ElectsByZxid()
    assert by_zxid.better(vote(N1, 1, (1, 2)), vote(N2, 2, (1, 1)))
    assert by_zxid.better(greater, newer) and not by_zxid.better(newer, greater)
    by_id = bugs.ElectsById()
    assert by_id.better(vote(N2), vote(N1, 2, (2, 1)))
    assert not by_id.better(vote(N1, 2, (2, 1)), vote(N2))


@pytest.mark.parametrize("bug", [bugs.LeadsFromBehind, bugs.ElectsByZxid, bugs.ElectsById])
def test_a_leader_that_does_not_compare_histories(bug: type[Zab]) -> None:
    """Leader.waitForEpochAck, without 'Follower is ahead of the leader'."""
    s = leader(log=(A,), phase=DISCOVERY, epoch_=2, links=frozenset())
    through = bug().epoch_acknowledged(s, summaries(waiting(N1, (A, B))))
    assert through.state.phase is SYNC  # type: ignore[union-attr]


def test_up_to_3_4_5_the_whole_vote_has_to_be_the_same() -> None:
    """lookForLeader before ticket 1732: termPredicate over votes with their rounds."""
    old, new = bugs.JoinsEqualVotesOnly(election="fast"), Zab(election="fast")
    s = looking(N1, vote(N1))
    told = old.notification(s, Notification(vote(N3), 4, Role.FOLLOWING), N2).state  # type: ignore[union-attr]
    joined = old.notification(told, Notification(vote(N3), 4, Role.LEADING), N3)
    assert (joined.state.leader, joined.state.round) == (N3, 4)  # type: ignore[union-attr]
    for leads in (
        Notification(vote(N3), 5, Role.LEADING),
        Notification(vote(N3, 1), 4, Role.LEADING),
    ):
        assert old.notification(told, leads, N3).state.role is LOOKING  # type: ignore[union-attr]
        assert new.notification(told, leads, N3).state.role is Role.FOLLOWING  # type: ignore[union-attr]


# -- truncation and retained data: 1154, 1551, 2845 ----------------------------------------


def test_without_truncation_a_follower_keeps_its_log() -> None:
    assert bugs.NeverTruncates().plan((A,), (1, 2)) == Sync("DIFF", (1, 2), ())
    third = (1, (3, N3))
    assert bugs.NeverTruncates().plan((A, third), (1, 2)) == Sync("DIFF", (1, 2), (third,))


def test_a_retained_database_lacks_logged_transactions() -> None:
    """ZooKeeperServer.shutdown without fastForwardDataBase."""
    s = follower(N1, (A,), data=())
    assert bugs.KeepsDatabase().look(s) == server(N1, (A,), data=())


def test_an_observer_that_is_informed_early() -> None:
    model, up = bugs.DropsEarlyInforms(), follower(O1)
    early = evolve(up, phase=SYNC, acked=False)
    same(model.inform(early, Inform(A), N3), early)
    same(model.inform(up, Inform(A), N3), evolve(up, log=(A,), data=(A,)))


# -- one thread in the wrong order: 4643, 4646 ---------------------------------------------


def told(**fields: Any) -> Server:
    return waiting(N1, data=(A,), **{"pending": (A,), **fields})


def test_epoch_first() -> None:
    model, s = bugs.WritesEpochFirst(), told()
    assert model.write_log(s) == ()
    early = evolve(s, current=2)
    same(model.write_epoch(s), early)
    written = evolve(early, log=(A,), pending=())
    same(model.write_log(early), written)
    ack = Send(N3, AckNewLeader(2, 0, (1, 1)))
    same(model.write_epoch(written), evolve(written, acked=True), ack)


def test_acknowledgement_first() -> None:
    model, s = bugs.AcknowledgesUnlogged(), told()
    assert model.write_log(s) == ()
    acked = evolve(s, current=2, acked=True)
    same(model.write_epoch(s), acked, Send(N3, AckNewLeader(2, 0, (0, 0))))
    logged = evolve(acked, log=(A,), pending=())
    same(model.write_log(acked), logged, Send(N3, Ack(2, 0, (1, 1))))
    serves, written = follower(N1, (A,), pending=(B,)), follower(N1, (A, B), data=(A,))
    same(model.write_log(serves), written, Send(N3, Ack(1, 0, (1, 2))))


# -- two threads at once: 4685, 3023 -------------------------------------------------------

THREADS = bugs.LogsInSecondThread()


def second(s: Server, **more: Any) -> bugs.TakesFirstAck:
    return with_more(bugs.TakesFirstAck, s, **more)


def test_current_epoch_comes_before_both_threads() -> None:
    """Learner.syncWithLeader of 3.9.1: setCurrentEpoch, then startupWithoutServing."""
    s = second(sent())
    assert THREADS.write_log(s) == ()
    same(THREADS.write_epoch(s), evolve(s, current=2))


def test_then_either_may_be_first() -> None:
    s = second(sent(current=2))
    logged, acked = evolve(s, log=(A, B), pending=()), evolve(s, acked=True)
    ack, ack_new = Send(N3, Ack(2, 0, (1, 2))), Send(N3, AckNewLeader(2, 0, (1, 1)))
    same(THREADS.write_log(s), logged, ack)
    same(THREADS.write_epoch(s), acked, ack_new)
    same(THREADS.write_log(acked), evolve(logged, acked=True), ack)
    late = Send(N3, AckNewLeader(2, 0, (1, 2)))
    same(THREADS.write_epoch(logged), evolve(logged, acked=True), late)
    watches = evolve(s, id=O1)
    same(THREADS.write_log(watches), evolve(watches, log=(A, B), pending=()))


@pytest.mark.parametrize("current", [1, 2])
def test_a_snapshot_is_on_disk_before_the_epoch(current: int) -> None:
    """Learner.syncWithLeader: takeSnapshot, which is no request, so nothing is acknowledged."""
    s = second(sent(current, snapshot=True))
    assert THREADS.write_epoch(s) == ()
    same(THREADS.write_log(s), evolve(s, log=(B,), pending=(), snapshot=False))


def waiting_leader(**more: Any) -> bugs.TakesFirstAck:
    return second(leader(log=(A, B), epoch=2, phase=SYNC), **more)


def test_an_earlier_acknowledgement_is_mistaken_for_that_of_newleader() -> None:
    """LearnerHandler.run, Leader.waitForNewLeaderAck."""
    s, ack = waiting_leader(), Ack(2, 0, (1, 2))
    mistaken = evolve(s, mistaken=frozenset({(N1, 0)}))
    same(THREADS.ack_proposal(s, ack, N1), mistaken)
    for other in (Ack(1, 0, (1, 2)), Ack(2, 1, (1, 2))):
        same(THREADS.ack_proposal(s, other, N1), s)
    after = evolve(s, acks=frozenset({(N1, (1, 1))}))
    same(bugs.LogsInSecondThread(nodes=5).ack_proposal(after, ack, N1), after)
    established = evolve(s, phase=BROADCAST)
    same(THREADS.ack_proposal(established, ack, N1), established)


def test_a_mistaken_connection_is_not_counted_but_served() -> None:
    s = waiting_leader(mistaken=frozenset({(N1, 0)}))
    new, both = AckNewLeader(2, 0, (1, 2)), frozenset({(N1, (1, 2)), (N2, (1, 2))})
    first = THREADS.ack_new_leader(s, new, N1)
    same(first, evolve(s, acks=frozenset({(N1, (1, 2))})))
    up = [Send(id, UpToDate(2, (1, 2))) for id in (N1, N2)]
    established = THREADS.ack_new_leader(first.state, new, N2)  # type: ignore[union-attr]
    same(established, evolve(s, acks=both, phase=BROADCAST), *up)


def presence(*servers: Server) -> dict[Id, Presence]:
    return {s.id: Zab().presence(s) for s in servers}


def test_a_leader_with_mistaken_connections_alone_gives_up() -> None:
    """Leader.waitForNewLeaderAck: initLimit is over."""
    s = waiting_leader(mistaken=frozenset({(N1, 0)}))
    alone = evolve(s, links=frozenset({(N1, 0)}))
    n1, n2 = sent(current=2), evolve(sent(current=2), id=N2)
    outcome = THREADS.followers_gone(alone, presence(n1))
    assert isinstance(outcome, Outcome)
    assert outcome.state == second(server(N3, (A, B), 2, failure=outcome.state.failure))
    assert "n1" in outcome.state.failure and "n2" not in outcome.state.failure
    same(THREADS.followers_gone(s, presence(n1, n2)), s)
    later = evolve(alone, phase=BROADCAST)
    same(THREADS.followers_gone(later, presence(n1)), later)


# -- a queue that is forgotten: 4394 -------------------------------------------------------


def synchronizing(synced: Zxid | None = (1, 2), **fields: Any) -> bugs.ForgetsQueue:
    """A follower that has logged B for NEWLEADER, which is not committed."""
    s = follower(N1, (A, B), phase=SYNC, **{"data": (A,), **fields})
    return with_more(bugs.ForgetsQueue, s, synced=synced)


def test_a_commit_of_a_proposal_logged_for_newleader_finds_nothing() -> None:
    """Learner.syncWithLeader: packetsNotCommitted.clear(), and peekFirst() after it."""
    model, s = bugs.ForgetsProposals(), synchronizing()
    early = evolve(s, acked=False, synced=None)
    same(model.write_epoch(early), s, Send(N3, AckNewLeader(1, 0, (1, 2))))
    why = "COMMIT (1, 2), and the queue is empty"
    failed = with_more(bugs.ForgetsQueue, server(N1, (A, B), failure=why))
    same(model.commit(s, Commit((1, 2)), N3), failed)
    assert model.view(failed).failure == why


@pytest.mark.parametrize(
    "s",
    [
        synchronizing(synced=(1, 1)),
        synchronizing(pending=((1, (3, N3)),)),
        synchronizing(data=(A, B)),
        synchronizing(acked=False),
        synchronizing(synced=None),
    ],
)
def test_a_commit_that_has_a_proposal_to_look_at_is_kept(s: bugs.ForgetsQueue) -> None:
    same(bugs.ForgetsProposals().commit(s, Commit((1, 2)), N3), s)


# -- a thread that outlives its server: 4712 -----------------------------------------------


def test_a_leaked_thread_appends_to_a_log_that_has_since_changed() -> None:
    """LearnerZooKeeperServer.shutdown, which the end of a learner did not call."""
    model = bugs.LeaksLoggingThread(logging="thread")

    def late(s: Server, **more: Any) -> bugs.LogsLate:
        return with_more(bugs.LogsLate, s, **more)

    queued = late(follower(N1, pending=(A,)))
    same(model.propose(late(follower(N1)), Propose(A), N3), queued)
    same(model.write_log(queued), late(follower(N1, (A,), data=())), Send(N3, Ack(1, 0, (1, 1))))
    ended = late(server(N1), late=(A, B))
    assert model.look(late(follower(N1, pending=(A, B)))) == ended
    assert model.look(ended) == ended
    later = evolve(ended, log=(C, A), data=(C,))
    same(model.late_write(later), evolve(later, log=(C, A, B), late=()))
    assert wiped(ended) == late(Server(N1, 1, 1))


# -- epochs that do not fit: 1653, 2307 ----------------------------------------------------


def test_a_server_that_logged_a_later_epoch_than_its_own_does_not_start() -> None:
    """QuorumPeer.loadDataBase."""
    model, s = bugs.RefusesToStart(), Server(N1, 2, 1, (A, C))
    why = "log of epoch 2 > currentEpoch 1"
    same(model.restart(s), evolve(s, role=Role.STOPPED, failure=why))
    same(Zab().restart(s), evolve(s, data=(A, C)))
    same(model.restart(server(N1, (A,), data=())), server(N1, (A,)))
    same(model.restart(Server(N1, 1, 2)), Zab().restart(Server(N1, 1, 2)).state)  # type: ignore[union-attr]
    view = model.view(model.restart(s).state)  # type: ignore[union-attr]
    assert (view.up, view.failure) == (False, why)
    assert (model.view(s).up, model.view(s).failure) == (True, None)


def proposal() -> dict[Id, Any]:
    return {N3: Zab().leadership(leader(phase=DISCOVERY, epoch_=2))}


def in_discovery(**fields: Any) -> bugs.RemembersEpoch:
    """A follower that has accepted epoch 1."""
    s = follower(N1, phase=DISCOVERY, pending=None, acked=False)
    return evolve(with_more(bugs.RemembersEpoch, s), epoch=0, **fields)


def test_a_write_that_fails_leaves_the_epoch_in_memory() -> None:
    """QuorumPeer.setAcceptedEpoch."""
    model, s = bugs.AcceptsInMemoryFirst(failed_writes=1), in_discovery()
    entered = evolve(s, phase=SYNC, epoch=2, accepted=2, consents=True)
    back = with_more(bugs.RemembersEpoch, server(N1, failures=1), remembered=2)
    assert model.accept_epoch(s, proposal()) == (Outcome(entered), Outcome(back))
    assert model.look(back) == back
    assert wiped(back) == with_more(bugs.RemembersEpoch, Server(N1, 1, 1, failures=1))


def test_an_epoch_accepted_in_memory_is_not_written_again() -> None:
    """Learner.registerWithLeader."""
    model, s = bugs.AcceptsInMemoryFirst(), in_discovery(remembered=2)
    same(model.accept_epoch(s, proposal()), evolve(s, phase=SYNC, epoch=2, link=1))
    newer = evolve(s, remembered=3)
    back = with_more(bugs.RemembersEpoch, server(N1), remembered=3)
    same(model.accept_epoch(newer, proposal()), back)
    old = evolve(s, remembered=1)
    entered = evolve(old, phase=SYNC, epoch=2, accepted=2, consents=True)
    assert model.accept_epoch(old, proposal()) == (Outcome(entered),)
    assert model.presence(s).accepted == 2
    leads = with_more(
        bugs.RemembersEpoch,
        leader(phase=DISCOVERY, epoch_=0, links=frozenset()),
        remembered=4,
    )
    come = follower(N1, phase=DISCOVERY)
    same(model.new_epoch(leads, presence(come)), evolve(leads, accepted=5, epoch=5))

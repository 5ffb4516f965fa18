"""Synchronization, and the order of a follower's writes. Each test calls one handler.

Sections are those of Junqueira, Reed and Serafini 2011 (DSN) and of Medeiros 2012; names with a dot are
methods of ZooKeeper 3.9.
"""

from typing import Any

import pytest
from attrs import evolve

from splitbrain.models.zab.model import Propose, Zab
from splitbrain.models.zab.server import Log, Server
from splitbrain.models.zab.synchronization import Ack, AckNewLeader, Sync
from splitbrain.spec.protocol import Outcome, Send
from tests.models.zab.samples import (
    BROADCAST,
    DISCOVERY,
    N1,
    N3,
    O1,
    SYNC,
    A,
    B,
    C,
    follower,
    leader,
    leadership,
    same,
    sent,
    server,
    waiting,
)
from tests.support.toys import wiped

# -- synchronization -----------------------------------------------------------------------


@pytest.mark.parametrize(
    ("data", "peer", "kept", "sync"),
    [
        ((A, B), (1, 2), 500, Sync("DIFF", (1, 2), ())),
        ((A, B), (1, 1), 500, Sync("DIFF", (1, 1), (B,))),
        ((A,), (1, 2), 500, Sync("TRUNC", (1, 1), ())),
        ((), (1, 1), 500, Sync("TRUNC", (0, 0), ())),
        ((A, B), (0, 0), 500, Sync("SNAP", (0, 0), (A, B))),
        ((A, B, C), (1, 1), 1, Sync("SNAP", (0, 0), (A, B, C))),
        ((A, C), (1, 2), 500, Sync("SNAP", (0, 0), (A, C))),
        ((A, (1, (3, N3))), (1, 2), 500, Sync("TRUNC", (1, 1), ((1, (3, N3)),))),
    ],
)
def test_how_a_follower_is_synchronized(data: Log, peer: Any, kept: int, sync: Sync) -> None:
    """Medeiros 2012, section 4.3; LearnerHandler.syncFollower."""
    assert Zab(commit_log_count=kept).plan(data, peer) == sync


def synchronized(s: Server, of: Server, **parameters: Any) -> Server:
    outcome = Zab(**parameters).synchronize(s, leadership(of))
    assert isinstance(outcome, Outcome) and not outcome.sends
    return outcome.state  # type: ignore[no-any-return]


def test_a_follower_cuts_at_once_and_keeps_the_rest_in_memory() -> None:
    """Learner.syncWithLeader: TRUNC goes to disk, proposals wait for NEWLEADER."""
    of = leader(log=(A,), epoch=2, phase=SYNC)
    s = waiting(N1, (A, B))
    assert synchronized(s, of) == evolve(s, log=(A,), data=(A,), pending=())
    of = leader(log=(A, B), epoch=2, phase=SYNC)
    s = waiting(N1, (A,))
    assert synchronized(s, of) == evolve(s, data=(A, B), pending=(B,))
    s = waiting(N1)
    assert synchronized(s, of) == evolve(s, data=(A, B), pending=(A, B), snapshot=True)


def test_synchronization_includes_outstanding_proposals() -> None:
    """Leader.startForwarding; an observer is sent only what is committed."""
    of = evolve(leader(log=(A,), epoch=2, phase=BROADCAST), log=(A, C))
    s = waiting(N1, (A,))
    assert synchronized(s, of) == evolve(s, pending=(C,))
    of = evolve(of, links=frozenset({(O1, 0)}))
    assert synchronized(waiting(O1, (A,)), of).pending == ()


def test_a_follower_waits_for_its_connection_its_epoch_and_the_end_of_discovery() -> None:
    s = waiting(N1)
    for of in (
        leader(epoch=2, phase=SYNC, links=frozenset({(N1, 1)})),
        leader(epoch=3, phase=SYNC),
        leader(epoch=2, phase=DISCOVERY),
    ):
        assert Zab().synchronize(s, leadership(of)) == ()


def told(**fields: Any) -> Server:
    return waiting(N1, data=(A,), **{"pending": (A,), **fields})


ACK = Send(N3, AckNewLeader(2, 0, (1, 1)))


def test_log_then_epoch_then_acknowledgement() -> None:
    """Section V, step f.2.1; Learner.syncWithLeader of 3.9.3."""
    model, s = Zab(), told()
    assert model.write_epoch(s) == ()
    written = evolve(s, log=(A,), pending=())
    same(model.write_log(s), written)
    same(model.write_epoch(written), evolve(written, current=2, acked=True), ACK)


def test_a_snapshot_replaces_the_log() -> None:
    s = told(snapshot=True, log=(B,))
    same(Zab().write_log(s), evolve(s, log=(A,), pending=(), snapshot=False))


# -- a thread that logs ----------------------------------------------------------------------

THREAD = Zab(logging="thread")


def test_a_proposal_waits_for_the_thread_and_is_acknowledged_by_it() -> None:
    """SyncRequestProcessor, SendAckRequestProcessor."""
    s = follower(N1)
    queued = evolve(s, pending=(A,))
    same(THREAD.propose(s, Propose(A), N3), queued)
    same(THREAD.write_log(queued), evolve(s, log=(A,)), Send(N3, Ack(1, 0, (1, 1))))


def test_proposals_logged_before_the_newleader_ack_get_no_ack_of_their_own() -> None:
    s = sent()
    same(THREAD.write_log(s), evolve(s, log=(A, B), pending=()))
    watches = evolve(sent(acked=True), id=O1)
    same(THREAD.write_log(watches), evolve(watches, log=(A, B), pending=()))


def test_an_orderly_shutdown_logs_queued_proposals() -> None:
    """SyncRequestProcessor.shutdown, before fastForwardDataBase."""
    s = follower(N1, pending=(A,))
    assert THREAD.look(s) == server(N1, (A,))
    assert Zab().look(s) == server(N1)
    assert THREAD.look(sent()) == server(N1, (A,), accepted=2)
    assert wiped(s) == Server(N1, 1, 1)

"""ZAB: elect the server with the latest history, copy that history, then broadcast.

Sources: Junqueira, Reed and Serafini, "Zab: High-performance broadcast for primary-backup
systems" (2011), and the order of votes in ZooKeeper's FastLeaderElection.

Each exchange of recovery is one atomic step. No vote is therefore counted late, and the model
omits election rounds and discovery's second comparison of histories. It also omits observers,
snapshots, reads and the data: a proposal is only its zxid.
"""

from typing import NamedTuple

from attrs import evolve, frozen
from zab_guarantees import committed_is_never_lost, skipped_is_discarded

from splitbrain import (
    Budget,
    Environment,
    Id,
    Outcome,
    Protocol,
    Send,
    bound,
    durable,
    meet,
    poll,
    request,
    timeout,
    to,
    tolerates,
    upon,
)


class Zxid(NamedTuple):
    epoch: int
    counter: int


@frozen
class Vote:
    epoch: int
    zxid: Zxid
    id: Id


@frozen
class Proposal:
    zxid: Zxid


@frozen
class Ack:
    zxid: Zxid


@frozen
class Commit:
    zxid: Zxid


@frozen
class Server:
    id: Id
    accepted_epoch: int = durable(0)  # It follows no leader of an earlier epoch.
    epoch: int = durable(0)  # Its history comes from the leader of this epoch.
    history: tuple[Zxid, ...] = durable(())
    committed: frozenset[Zxid] = frozenset()
    vote: Vote | None = None
    leader: Id | None = None
    # Only a leader uses these.
    followers: frozenset[Id] = frozenset()
    acks: frozenset[tuple[Id, Zxid]] = frozenset()
    established: bool = False  # A quorum has synchronized with it.

    def own_vote(self):
        return Vote(self.epoch, max(self.history, default=Zxid(0, 0)), self.id)

    def next_zxid(self):
        return Zxid(self.epoch, 1 + sum(zxid.epoch == self.epoch for zxid in self.history))


@tolerates(
    limits={
        "lost_disks": "ZAB assumes that a server keeps what it has acknowledged.",
        "unflushed_writes": "The model has no flush: each write must be durable at once.",
    }
)
@frozen
class Zab(Protocol[Server]):
    epochs: int = bound(3)

    environment = Environment(network="fifo", budget=Budget(requests=1))
    properties = (committed_is_never_lost, skipped_is_discarded)

    def initial(self, id):
        return Server(id)

    def is_quorum_with(self, peers):
        """Whether a server and these peers are a majority."""
        return 2 * (1 + len(peers)) > self.nodes

    @timeout(limit=lambda self, s: s.accepted_epoch < self.epochs)
    def look(self, s):
        """Election: at any time, a server may give up its role and vote for itself."""
        return Outcome(Server(s.id, s.accepted_epoch, s.epoch, s.history, vote=s.own_vote()))

    def rank(self, vote):
        return vote.epoch, vote.zxid, vote.id

    @meet(when=lambda s: s.vote is not None, reply=lambda peer: peer.vote)
    def compare_votes(self, s, vote):
        """Election: adopt a peer's vote if it is better."""
        if self.rank(vote) <= self.rank(s.vote):
            return ()
        return Outcome(evolve(s, vote=vote))

    @poll(when=lambda s: s.vote == s.own_vote(), link="round-trip")
    def lead(self, s, peers):
        """Discovery: a quorum that votes for this server accepts a new epoch."""
        voters = [peer for peer in peers.values() if peer.vote == s.vote]
        if not self.is_quorum_with(voters):
            return ()
        epoch = 1 + max(voter.accepted_epoch for voter in [s, *voters])
        s = evolve(s, vote=None, accepted_epoch=epoch, epoch=epoch, leader=s.id)
        accepted = {voter.id: evolve(voter, vote=None, accepted_epoch=epoch) for voter in voters}
        return Outcome(s, peers=accepted)

    @meet(when=lambda s: s.leader is None, link="round-trip")
    def synchronize(self, s, peer):
        """Synchronization: replace the history with a leader's, and acknowledge all of it."""
        if peer.leader != peer.id or peer.epoch < s.accepted_epoch:
            return ()
        s = evolve(s, vote=None, accepted_epoch=peer.epoch, epoch=peer.epoch, leader=peer.id)
        s = evolve(s, history=peer.history, committed=peer.committed)
        followers = peer.followers | {s.id}
        peer = evolve(peer, followers=followers, established=self.is_quorum_with(followers))
        return Outcome(s, peer=self.count_acks(peer, s.id, s.history))

    @request(when=lambda s: s.established)
    def propose(self, s):
        """Broadcast: the leader logs a client's write, and proposes it."""
        zxid = s.next_zxid()
        s = evolve(s, history=(*s.history, zxid))
        return Outcome(s, to(sorted(s.followers), Proposal(zxid)))

    @upon(Proposal)
    def log(self, s, msg, src):
        """Log the leader's next proposal. Any other is left over from a closed connection."""
        if src != s.leader or msg.zxid != s.next_zxid():
            return Outcome(s)
        return Outcome(evolve(s, history=(*s.history, msg.zxid)), [Send(src, Ack(msg.zxid))])

    @upon(Ack)
    def ack(self, s, msg, src):
        if not s.established or msg.zxid.epoch != s.epoch:
            return Outcome(s)
        return self.count_acks(s, src, [msg.zxid])

    def count_acks(self, s, follower, zxids):
        """The leader commits each proposal that a quorum has now logged."""
        sends = []
        for zxid in zxids:
            s = evolve(s, acks=s.acks | {(follower, zxid)})
            logged = {peer for peer in s.followers if (peer, zxid) in s.acks}
            if self.is_quorum_with(logged) and zxid not in s.committed:
                s = evolve(s, committed=s.committed | {zxid})
                sends += to(sorted(s.followers), Commit(zxid))
        return Outcome(s, sends)

    @upon(Commit)
    def commit(self, s, msg, src):
        if src != s.leader:
            return Outcome(s)
        return Outcome(evolve(s, committed=s.committed | {msg.zxid}))

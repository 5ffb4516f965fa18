"""Raft with reads that bypass the log: by read index, by leader lease, or unchecked.

Ongaro, "Consensus: Bridging Theory and Practice" (2014), sections 6.4 and 6.4.1; in etcd, ReadIndex
with ReadOnlySafe, and ReadOnlyLeaseBased. The rest of the algorithm is
`splitbrain.models.raft.model`.

A leader serves reads from its own state, so it must know that no other leader has committed newer
entries. Read index: it replies once it has committed an entry of its term (the no-op, which makes
its commit index current) and a majority has acknowledged a heartbeat sent after the read arrived.
Lease: a follower that acknowledges a heartbeat promises not to vote for an election timeout, and a
leader with a majority's promises replies at once.

Timing assumption, for leases only. The lease, measured from sending the heartbeat, expires before
the promise, measured from receiving it. Clock drift must be less than the difference, and a paused
leader must notice the pause; scopes with pauses violate this (see section 6.4.1). The model has no
clocks: a promise can expire at any time after the leader has left that heartbeat round. The
follower reads the leader's round directly, to represent elapsed time, so a scope with leases must
have no partitions (undelivered messages cover them). A promise survives a crash, as if a restarted
server waited for an election timeout.

In a leadership transfer (section 3.10, `transfer`) the target campaigns immediately (TimeoutNow)
and voters ignore their promises, so the leader stops serving lease reads in that term. Unlike in
section 3.10, it does not first update the target's log; a stale target loses the election (section
5.4.1 of the paper). Aborted transfers are omitted.

Abstractions. A version counts committed commands, a read returns the leader's version, and
followers serve no reads.
"""

from typing import Any, Literal

from attrs import asdict, evolve, frozen

from splitbrain import (
    Budget,
    Count,
    Environment,
    Id,
    Outcome,
    Outcomes,
    Send,
    bound,
    durable,
    poll,
    request,
    timeout,
    to,
    tolerates,
    upon,
)
from splitbrain.models.raft.model import NOBODY, NOOP, Raft, RequestVote, Role, Server
from splitbrain.properties import election, replication
from splitbrain.properties.reads import a_read_is_answered, linearizable_reads
from splitbrain.properties.views.logs import ReplicaView
from splitbrain.properties.views.reads import ReadView


@frozen
class Heartbeat:
    """A numbered heartbeat round, with which a leader confirms its leadership."""

    term: int
    round: int


@frozen
class HeartbeatReply:
    """Acknowledges a round. With leases, it also promises not to vote for a time."""

    term: int
    round: int


@frozen
class Promise:
    """A follower's promise not to vote while the leader's lease for this round can last."""

    leader: Id
    term: int
    round: int


@frozen
class TimeoutNow:
    """Makes the target of a leadership transfer campaign at once."""

    term: int


@frozen
class TransferVote(RequestVote):
    """A RequestVote for a leadership transfer, which overrides promises."""


@frozen
class Reader(Server):
    #: A leader's heartbeat round, and the followers that have acknowledged it.
    round: int = 0
    answered: frozenset[Id] = NOBODY
    #: Whether a read is pending, and the versions that reads have returned.
    reading: bool = False
    reads: tuple[int, ...] = ()
    #: Whether a leadership transfer is in progress.
    transferring: bool = False
    promise: Promise | None = durable(None)

    @property
    def version(self) -> int:
        """The number of commands known to be committed."""
        return sum(entry.content != NOOP for entry in self.log[: self.commit])


@frozen(cache_hash=True)
class ReaderView(ReplicaView, ReadView):
    """The view of a server that serves reads."""


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    "unflushed_writes",
    "failed_disks",
    "suspicions",
    limits={
        "lost_disks": "A server that loses its vote and log can vote twice, or elect a stale leader.",
        "pauses, reads=lease": "A paused leader does not notice that its lease has expired.",
        "partitions, reads=lease": "A cut stops the reads that stand for elapsed time.",
    },
    bounds={"start": ("fresh", "settled"), "entries": ()},
)
@frozen
class RaftReads(Raft[Reader]):
    #: How a leader serves reads: after confirmation by a majority, under a lease, or unchecked.
    reads: Literal["index", "lease", "local"] = "index"
    #: Maximum number of heartbeat rounds per term that a leader starts for leases.
    rounds: Count = bound(1)
    start: Literal["fresh", "settled", "figure-8"] = bound("settled")
    noop: bool = True
    #: Enable leadership transfer.
    transfer: bool = False

    server_type = Reader

    environment = Environment(network="set", budget=Budget(requests=2))
    properties = (
        *Raft.properties,
        linearizable_reads,
        a_read_is_answered,
    )

    def promises(self) -> tuple[Any, ...]:
        """Basic safety and the read guarantees. `raft` checks the other properties."""
        return (
            election.election_safety,
            replication.state_machine_safety,
            linearizable_reads,
            a_read_is_answered,
        )

    # -- reads: dissertation, section 6.4 -----------------------------------------------------

    def may_answer(self, s: Reader) -> bool:
        """6.4, step 1: whether the leader has committed an entry of its term."""
        return s.term_at(s.commit) == s.term

    @request(when=lambda s: s.role is Role.LEADER and not s.reading)
    def read(self, s: Reader) -> Outcomes:
        """A client reads from the leader."""
        if not self.may_answer(s):
            return ()
        if self.reads == "local":
            return self.answer(s)
        if self.reads == "lease":
            return self.answer(s) if self.holds_lease(s) else ()
        return self.beat(evolve(s, reading=True))

    def beat(self, s: Reader) -> Outcome:
        """6.4, step 3: start a new round of heartbeats."""
        s = evolve(s, round=s.round + 1, answered=NOBODY)
        return Outcome(s, to(self.others(s), Heartbeat(s.term, s.round)))

    def confirmed(self, s: Reader) -> bool:
        """6.4, step 3: whether a majority has acknowledged this round."""
        return self.enough(s, s.answered | {s.id})

    def answer(self, s: Reader) -> Outcome:
        """6.4, step 5: answer the read from the leader's state machine."""
        return Outcome(evolve(s, reading=False, reads=(*s.reads, s.version)))

    @upon(Heartbeat)
    def heartbeat(self, s: Reader, msg: Heartbeat, src: Id) -> Outcomes:
        """Follow the leader unless its term is stale; with leases, promise not to vote."""
        if msg.term < s.term:
            return Outcome(s)
        follower = self.recognise(s, msg.term, src)
        if self.reads == "lease":
            follower = evolve(follower, promise=Promise(src, msg.term, msg.round))
        return Outcome(follower, [Send(src, HeartbeatReply(follower.term, msg.round))])

    @upon(HeartbeatReply)
    def heartbeat_reply(self, s: Reader, msg: HeartbeatReply, src: Id) -> Outcomes:
        """Count a confirmation for the current round. Replies to earlier rounds predate the read."""
        if s.role is not Role.LEADER or (msg.term, msg.round) != (s.term, s.round):
            return Outcome(s)
        s = evolve(s, answered=s.answered | {src})
        return self.answer(s) if s.reading and self.confirmed(s) else Outcome(s)

    def follow(self, s: Reader, leader: Id | None = None) -> Reader:
        """A leader that steps down drops its pending read."""
        s = super().follow(s, leader)
        return evolve(s, round=0, answered=NOBODY, reading=False, transferring=False)

    # -- leases: dissertation, section 6.4.1 --------------------------------------------------

    def holds_lease(self, s: Reader) -> bool:
        """6.4.1: whether a majority has promised not to vote. A leadership transfer voids the lease
        (3.10)."""
        return self.confirmed(s) and not s.transferring

    @timeout(
        when=lambda s: s.role is Role.LEADER and not s.reading,
        limit=lambda self, s: s.round < self.rounds,
    )
    def renew_lease(self, s: Reader) -> Outcomes:
        """Start a heartbeat round, whose lease replaces the previous one."""
        return self.beat(s) if self.reads == "lease" else ()

    @timeout(when=lambda s: s.role is Role.LEADER and bool(s.answered))
    def lease_ends(self, s: Reader) -> Outcomes:
        """The lease expires by the leader's clock; later replies to this round are ignored."""
        if self.reads != "lease":
            return ()
        return Outcome(evolve(s, round=s.round + 1, answered=NOBODY))

    def in_round(self, s: Reader) -> tuple[int, int]:
        """A leader's term and round. Other servers return a value that matches no promise."""
        return (s.term, s.round) if s.role is Role.LEADER else (0, 0)

    @poll(reply=in_round, when=lambda s: s.promise is not None)
    def promise_ends(self, s: Reader, replies: dict[Id, tuple[int, int]]) -> Outcomes:
        """A follower's promise expires, after the leader's lease."""
        assert s.promise is not None
        if replies.get(s.promise.leader) == (s.promise.term, s.promise.round):
            return ()
        return Outcome(evolve(s, promise=None))

    def barred(self, s: Reader, candidate: Id) -> bool:
        """Whether a promise forbids a vote for this candidate."""
        return s.promise is not None and s.promise.leader != candidate

    def campaign(self, s: Reader) -> Outcome:
        """6.4.1: a server does not campaign while its promise lasts."""
        return Outcome(s) if self.barred(s, s.id) else super().campaign(s)

    @upon(RequestVote)
    def request_vote(self, s: Reader, msg: RequestVote, src: Id) -> Outcomes:
        """6.4.1: a server does not vote while its promise lasts."""
        if self.barred(s, src):
            return Outcome(s, note="has promised not to vote")
        return super().request_vote(s, msg, src)

    # -- leadership transfer: dissertation, section 3.10 --------------------------------------

    @request(when=lambda s: s.role is Role.LEADER and not s.reading and not s.transferring)
    def transfer_leadership(self, s: Reader) -> Outcomes:
        """3.10: an administrator requests a leadership transfer."""
        if not self.transfer or s.term == self.terms:
            return ()
        targets = [id for id in self.others(s) if self.stands(evolve(s, id=id))]
        over = evolve(s, transferring=True)
        return tuple(Outcome(over, [Send(id, TimeoutNow(s.term))]) for id in targets)

    @upon(TimeoutNow)
    def timeout_now(self, s: Reader, msg: TimeoutNow, src: Id) -> Outcomes:
        """3.10: campaign immediately, overriding promises."""
        if msg.term != s.term or s.role is Role.LEADER:
            return Outcome(s)
        stands = super().campaign(s)
        ask = TransferVote(stands.state.term, len(s.log), s.last_term)
        return evolve(stands, sends=to(self.others(s), ask))

    @upon(TransferVote)
    def transfer_vote(self, s: Reader, msg: TransferVote, src: Id) -> Outcomes:
        """3.10, 4.2.3: grant a vote for a transfer despite a promise."""
        return super().request_vote(s, msg, src)

    # -- the view for properties -----------------------------------------------------------

    def view(self, s: Reader) -> ReaderView:
        shown = asdict(evolve(super().view(s), version=s.version), recurse=False)
        return ReaderView(**shown, reading=s.reading, reads=s.reads)

"""ZooKeeper as its clients see it: local reads, forwarded writes, sync, and sessions that move.

A write creates a sequential znode and returns its number. A read lists these znodes. A follower
forwards a write to the leader, and responds once it has applied the transaction. Every server answers
a read from its own data. A session may send each request to another server, which refuses it if the
session has seen a later zxid. A sync makes a follower wait for all that its leader has proposed. It
involves no quorum, and a leader answers its own clients' syncs at once.

Sources: ZooKeeper 3.9.3 (FollowerRequestProcessor, CommitProcessor.needCommit, Leader.processSync,
ZooKeeperServer.processConnectRequest), and "Consistency Guarantees" in ZooKeeper Internals. `nodes`
counts the servers, of which n1 leads at first.

Abstractions: a message between servers and its reply are one step. An election may start at any time,
and a deposed leader may serve for any time; a real one stops after syncLimit ticks. Synchronisation
is atomic, so its bugs are only in `zab`. Omitted are observers, watches, pipelined requests, read-only
mode, and the creation and expiry of sessions.

A leader applies a transaction in the step that commits it, and so before its followers. A real leader
may apply it after them. The result that a read after sync is current with one leader depends on this
assumption: without it, a read at the leader could miss a write to which a follower has responded.
"""

from typing import Annotated, Literal

from attrs import evolve, frozen

from splitbrain import (
    AtLeast,
    Budget,
    Environment,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    bound,
    ids,
    meet,
    request,
    timeout,
    tolerates,
)
from splitbrain.models.zab_reads import guarantees
from splitbrain.models.zab_reads.guarantees import SessionView
from splitbrain.models.zab_reads.state import (
    Request,
    Server,
    Session,
    Transaction,
    Zxid,
    children,
    last_zxid,
    looking,
    request_of,
)
from splitbrain.properties.linearizability import Append, Read
from splitbrain.spec.properties import Property


def is_follower(s: Server) -> bool:
    return s.leader not in (None, s.id)


def follows(s: Server, leader: Server) -> bool:
    """Whether the connection between a follower and this leader is still open."""
    return s.leader == leader.leader == leader.id and s.current_epoch == leader.current_epoch


def unforwarded(s: Server) -> list[Request]:
    return [waiting for waiting in s.requests if waiting.position is None]


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    limits={
        "unflushed_writes": "The model takes each write to be on disk before its reply.",
        "lost_disks": "A server that loses its log can help to elect a leader without a commit.",
    },
)
@frozen
class ZabReads(Protocol[Server | Session]):
    #: The request that a client sends before each read: none, a sync, or a write to another znode.
    before_read: Literal["nothing", "sync", "write"] = "nothing"
    #: The number of client sessions.
    sessions: Annotated[int, AtLeast(1)] = bound(2)
    #: The highest epoch. With 1, the first leader is never replaced.
    epochs: Annotated[int, AtLeast(1)] = bound(2)

    environment = Environment(budget=Budget(requests=2))
    properties = (
        guarantees.linearizable_writes,
        guarantees.monotonic_sessions,
        guarantees.linearizable_operations,
    )

    def promises(self) -> tuple[Property, ...]:
        always = (guarantees.linearizable_writes, guarantees.monotonic_sessions)
        if self.before_read == "write":
            return (*always, guarantees.linearizable_operations)
        return always

    def processes(self) -> tuple[Id, ...]:
        return (*ids("n", self.nodes), *ids("client", self.sessions))

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        return (ids("client", self.sessions),)

    def initial(self, id: Id) -> Server | Session:
        if id.kind == "client":
            return Session(id)
        leader, *followers = ids("n", self.nodes)
        server = Server(id, accepted_epoch=1, current_epoch=1, leader=leader, serving=True)
        if id != leader:
            return server
        return evolve(server, acknowledged=frozenset((follower, 0) for follower in followers))

    def boot(self, id: Id) -> Server | Session:
        return Session(id) if id.kind == "client" else Server(id)

    def quorum(self) -> int:
        return self.nodes // 2 + 1

    # -- a session and its server ------------------------------------------------------------

    @request(when=lambda s: not s.waiting)
    def write(self, s: Session) -> Outcomes:
        """A client starts to create a sequential znode."""
        return Outcome(evolve(s, operation="write", waiting=True))

    @request(when=lambda s: not s.waiting)
    def read(self, s: Session) -> Outcomes:
        """A client starts to list the znodes."""
        return Outcome(evolve(s, operation="read", waiting=True))

    def accepts(self, server: Server, session: Session) -> bool:
        """ZooKeeperServer.processConnectRequest: refuse a client that has seen a later zxid."""
        return session.last_zxid <= last_zxid(server.log[: server.applied])

    @meet(when=lambda s: s.waiting and s.server is None, link="round-trip")
    def submit(self, s: Session, server: Server) -> Outcomes:
        """The session connects to any server that accepts it, and sends its request."""
        assert s.operation is not None
        if not server.serving or not self.accepts(server, s):
            return ()
        new = Request(s.id, s.operation)
        kind = self.kind(new)
        if kind == "write" and server.leader == server.id:
            server = self.propose(server, new)
            new = evolve(new, position=len(server.log))
        elif kind == "read" or server.leader == server.id:
            new = evolve(new, position=0)
        # The new connection replaces one that the session has lost.
        others = frozenset(old for old in server.requests if old.session != s.id)
        server = evolve(server, requests=others | {new})
        note = kind if kind == s.operation else f"{kind}, then read"
        return Outcome(evolve(s, server=server.id), server=server, note=note)

    def kind(self, waiting: Request) -> str:
        """Return the first call of a request: read, sync or write."""
        if waiting.operation == "read" and self.before_read != "nothing":
            return self.before_read
        return waiting.operation

    @meet(when=lambda s: s.server is not None, link="round-trip")
    def receive(self, s: Session, server: Server) -> Outcomes:
        """FinalRequestProcessor: the server responds from its own data, with its last zxid."""
        waiting = request_of(server, s.id)
        if s.server != server.id or waiting is None:
            return ()
        if waiting.position is None or waiting.position > server.applied:
            return ()
        data = server.log[: server.applied]
        if waiting.operation == "write":
            observed = children(data[: waiting.position])
            note = f"created znode {len(observed)}"
        else:
            observed = children(data)
            note = f"znodes listed: {len(observed)}"
        s = evolve(s, waiting=False, server=None, last_zxid=last_zxid(data), observed=observed)
        return Outcome(s, server=evolve(server, requests=server.requests - {waiting}), note=note)

    @timeout(when=lambda s: s.server is not None)
    def connection_loss(self, s: Session) -> Outcomes:
        """The client gives up on a request, which may still take effect."""
        return Outcome(evolve(s, operation=None, waiting=False, server=None))

    # -- broadcast ---------------------------------------------------------------------------

    @meet(when=lambda s: bool(unforwarded(s)), link="round-trip")
    def forward(self, s: Server, leader: Server) -> Outcomes:
        """FollowerRequestProcessor: a follower sends a write or a sync to its leader."""
        if not follows(s, leader):
            return ()
        outcomes = []
        for waiting in sorted(unforwarded(s), key=lambda waiting: waiting.session):
            kind = self.kind(waiting)
            proposer = self.propose(leader, waiting) if kind == "write" else leader
            # The reply to a sync follows the commits of all outstanding proposals.
            forwarded = evolve(waiting, position=len(proposer.log))
            follower = evolve(s, requests=(s.requests - {waiting}) | {forwarded})
            outcomes.append(Outcome(follower, leader=proposer, note=f"{kind} of {waiting.session}"))
        return tuple(outcomes)

    def propose(self, leader: Server, waiting: Request) -> Server:
        """Leader.propose: append a transaction to the leader's log."""
        creator = waiting.session if waiting.operation == "write" else None
        transaction = Transaction(leader.current_epoch, creator)
        return self.try_to_commit(evolve(leader, log=(*leader.log, transaction)))

    def try_to_commit(self, leader: Server) -> Server:
        """Commit all that a quorum has logged. A new leader serves from its first quorum on."""
        lengths = [len(leader.log), *(length for _, length in leader.acknowledged)]
        if len(lengths) < self.quorum():
            return leader
        return evolve(leader, applied=sorted(lengths)[-self.quorum()], serving=True)

    def process_ack(self, leader: Server, follower: Server) -> Server:
        """Leader.processAck: record the length of a follower's log."""
        lengths = dict(leader.acknowledged)
        lengths[follower.id] = len(follower.log)
        return self.try_to_commit(evolve(leader, acknowledged=frozenset(lengths.items())))

    @meet(when=is_follower, link="round-trip")
    def acknowledge(self, s: Server, leader: Server) -> Outcomes:
        """A follower logs and acknowledges the next proposal."""
        if not follows(s, leader) or s.log == leader.log:
            return ()
        s = evolve(s, log=leader.log[: len(s.log) + 1])
        return Outcome(s, leader=self.process_ack(leader, s))

    @meet(
        when=lambda s: is_follower(s) and (s.applied < len(s.log) or not s.serving),
        link="round-trip",
    )
    def commit(self, s: Server, leader: Server) -> Outcomes:
        """A follower applies the next committed transaction, or starts to serve (UPTODATE)."""
        if not follows(s, leader) or not leader.serving:
            return ()
        if not s.serving:
            return Outcome(evolve(s, applied=min(leader.applied, len(s.log)), serving=True))
        if s.applied >= leader.applied:
            return ()
        return Outcome(evolve(s, applied=s.applied + 1))

    # -- a change of leader ------------------------------------------------------------------

    def rank(self, s: Server) -> tuple[int, Zxid, Id]:
        """Return the key by which the election compares servers."""
        return (s.current_epoch, last_zxid(s.log), s.id)

    @meet(limit=lambda self, s: s.accepted_epoch < self.epochs, link="round-trip")
    def vote(self, s: Server, candidate: Server) -> Outcomes:
        """A server leaves its leader, and accepts a new epoch from a server of higher rank."""
        if self.rank(candidate) < self.rank(s):
            return ()
        if not candidate.voters or candidate.accepted_epoch <= s.accepted_epoch:
            candidate = looking(candidate, max(s.accepted_epoch, candidate.accepted_epoch) + 1)
        epoch = candidate.accepted_epoch
        if epoch > self.epochs:
            return ()
        voters = candidate.voters | {candidate.id, s.id}
        if len(voters) >= self.quorum():
            candidate = evolve(looking(candidate, epoch), current_epoch=epoch, leader=candidate.id)
        else:
            candidate = evolve(candidate, voters=voters)
        return Outcome(looking(s, epoch), candidate=candidate, note=f"epoch {epoch}")

    @meet(link="round-trip")
    def synchronise(self, s: Server, leader: Server) -> Outcomes:
        """A server joins an elected leader, and adopts its log."""
        epoch = leader.current_epoch
        if leader.leader != leader.id or epoch < s.accepted_epoch or follows(s, leader):
            return ()
        s = evolve(looking(s, epoch), current_epoch=epoch, log=leader.log, leader=leader.id)
        leader = self.process_ack(leader, s)
        return Outcome(evolve(s, applied=leader.applied, serving=leader.serving), leader=leader)

    def objection(self, environment: Environment) -> str:
        if environment.storage == "write-back":
            return "zab-reads omits the delay between logging and flushing; check zab instead"
        return ""

    def view(self, s: Server | Session) -> SessionView:
        if isinstance(s, Server):
            return SessionView(id=s.id, leads=s.serving and s.leader == s.id)
        view = SessionView(id=s.id, observed=s.observed)
        if s.operation == "write":
            view = evolve(view, operation=Append(s.id), answer=(len(s.observed),))
        elif s.operation == "read":
            view = evolve(view, operation=Read(), answer=(s.observed,))
        return evolve(view, answer=()) if s.waiting else view

"""Raft's messages, server state, options and initial states.

The rules are in `splitbrain.models.raft.model`.
"""

from collections.abc import Hashable
from enum import Enum
from typing import TYPE_CHECKING, Any, ClassVar, Literal

from attrs import evolve, frozen

from splitbrain import Count, Id, Protocol, bound, durable
from splitbrain.errors import UsageError


@frozen
class Entry:
    """A log entry. `content` is a command (None if commands are indistinguishable), NOOP or a
    configuration."""

    term: int
    content: object = None


NOOP = "no-op"


@frozen
class RequestVote:
    """The RequestVote RPC: the candidate's term, lastLogIndex and lastLogTerm."""

    term: int
    last_index: int
    last_term: int


@frozen
class Vote:
    """The result of RequestVote: the voter's term and voteGranted."""

    term: int
    granted: bool = True


@frozen
class PreVote(RequestVote):
    """A RequestVote for the sender's next term, which changes no server's term or vote."""


@frozen
class PreVoteReply:
    """Grants a pre-vote for this term."""

    term: int


@frozen
class AppendEntries:
    """The AppendEntries RPC. `commit` is leaderCommit. A heartbeat has no entries."""

    term: int
    prev_index: int
    prev_term: int
    entries: tuple[Entry, ...] = ()
    commit: int = 0

    @property
    def last_index(self) -> int:
        """The index of the last new entry, up to which the logs match afterwards."""
        return self.prev_index + len(self.entries)


@frozen
class AppendReply:
    """The result of AppendEntries. `match` is the end of the matching prefix on success, and the
    log's length if the consistency check fails."""

    term: int
    match: int = 0
    success: bool = True


class Role(Enum):
    FOLLOWER = "follower"
    PRECANDIDATE = "precandidate"  # has requested pre-votes
    CANDIDATE = "candidate"
    LEADER = "leader"


NOBODY: frozenset[Id] = frozenset()


@frozen
class Server:
    id: Id
    term: int = durable(0)
    #: votedFor: the candidate that received its vote in `term`.
    voted: Id | None = durable(None)
    log: tuple[Entry, ...] = durable(())
    role: Role = Role.FOLLOWER
    #: commitIndex: the number of entries known to be committed.
    commit: int = 0
    #: The peers that have granted it a vote in `term`, or a pre-vote for the next term.
    votes: frozenset[Id] = NOBODY
    #: A leader's matchIndex for each follower, if it can still advance `commit`.
    match: frozenset[tuple[Id, int]] = frozenset()
    #: The known leader of `term`, and whether the failure detector suspects it. Set only with
    #: `timers` = "detector".
    leader: Id | None = None
    silent: bool = False

    @property
    def last_term(self) -> int:
        return self.term_at(len(self.log))

    def term_at(self, index: int) -> int:
        """The term of the entry at a 1-based index; 0 for index 0."""
        return self.log[index - 1].term if index else 0

    @property
    def misses_leader(self) -> bool:
        return self.leader is None or self.silent


if TYPE_CHECKING:
    # typing.TypeVar accepts a default only from Python 3.13.
    from typing_extensions import TypeVar

    #: The class of a server's state, which derived models extend. Raft is Raft[Server].
    S = TypeVar("S", bound=Server, default=Server)
else:
    from typing import TypeVar

    S = TypeVar("S")


@frozen
class Servers(Protocol[S]):
    """Raft's options, bounds and initial states."""

    #: The initial state. "fresh": term 0, empty logs. "settled": all have elected and follow n1 in
    #: term 1; with `noop` all have committed its entry. "figure-8": state (b) of the paper's figure
    #: 8 with three servers: the former leader n1 has an entry of term 1; n2, elected by n3, leads
    #: term 2 and has an entry of that term; n3 has none.
    start: Literal["fresh", "settled", "figure-8"] = bound("fresh")
    #: The highest term.
    terms: Count = bound(2)
    #: The only candidate of each term from 1, such as "1 2 1"; "": any server.
    candidates: str = bound("")
    #: Maximum log length for client entries; 0: bounded only by requests.
    entries: Count = bound(0)
    #: Number of distinct client commands. 0: commands are indistinguishable, which assumes that a
    #: leader never writes an index twice; checking that needs distinct commands.
    commands: Count = 0
    #: Send rejections that report a higher term. Off by default: they add many states, and that
    #: term's RequestVote stays deliverable to every server and has the same effect.
    refusals: bool = False
    #: When the election timer can fire: at any time, or only while the failure detector suspects
    #: the leader, which assumes timely heartbeats.
    timers: Literal["free", "detector"] = "free"
    #: Hold a pre-vote before incrementing the term. Otherwise one server that cannot reach a
    #: healthy leader deposes it.
    pre_vote: bool = False
    #: A leader that cannot reach a majority steps down, and servers with a live leader ignore
    #: candidates. Otherwise a candidate with a higher term deposes a healthy leader.
    check_quorum: bool = False
    #: A new leader immediately appends a no-op. Otherwise entries of earlier terms commit only
    #: after a client request.
    noop: bool = False

    #: The class of a server's state.
    server_type: ClassVar[type[Any]] = Server

    def __attrs_post_init__(self) -> None:
        named = self.candidates.split()
        if named and len(named) < self.terms:
            raise UsageError(
                f"candidates={self.candidates!r}: name one for each of {self.terms} terms"
            )
        known = [str(id.number) for id in self.processes()]
        if unknown := [name for name in named if name not in known]:
            raise UsageError(
                f"candidates={self.candidates!r}: {unknown[0]} is not one of {', '.join(known)}"
            )

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        """Servers are interchangeable unless `start` or `candidates` distinguishes them."""
        if self.start == "figure-8":
            return ()
        groups: dict[Hashable, list[Id]] = {}
        for id in self.processes():
            groups.setdefault(self.kind(id), []).append(id)
        return tuple(tuple(group) for group in groups.values() if len(group) > 1)

    def kind(self, id: Id) -> Hashable:
        """The key of a server's symmetry group."""
        named = self.candidates.split()
        stands = [at for at, name in enumerate(named) if name == str(id.number)]
        return self.start == "settled" and id.number == 1, tuple(stands)

    def boot(self, id: Id) -> S:
        s: S = self.server_type(id)
        return s

    def initial(self, id: Id) -> S:
        s, n1, n2 = self.boot(id), Id("n", 1), Id("n", 2)
        if self.start == "settled":
            s = evolve(s, term=1, voted=n1, leader=self.known(n1))
            s = evolve(s, role=Role.LEADER) if id == n1 else s
            return evolve(s, log=(Entry(1, NOOP),), commit=1) if self.noop else s
        if self.start == "figure-8":
            if id == n1:
                return evolve(s, term=1, voted=n1, log=(Entry(1),))
            if id == n2:
                return evolve(s, term=2, voted=n2, log=(Entry(2),), role=Role.LEADER)
            return evolve(s, term=2, voted=n2)
        return s

    def known(self, leader: Id) -> Id | None:
        """The leader, or None if no rule reads its identity."""
        return leader if self.timers == "detector" else None

    def stands(self, s: Server) -> bool:
        """Whether `candidates` lets this server campaign in the next term."""
        return not self.candidates or self.candidates.split()[s.term] == str(s.id.number)

    def full(self, s: Server) -> bool:
        """Whether the log has reached the bound `entries`."""
        return 0 < self.entries <= len(s.log)

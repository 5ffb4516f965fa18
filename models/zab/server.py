"""The state of a ZooKeeper server in `splitbrain.models.zab.model`, and its quorum rule.

A transaction is (epoch, (counter, proposer)), and its zxid is (epoch, counter). Three files are
durable, and are written separately: acceptedEpoch, currentEpoch and the transaction log, which
includes snapshots here. A crash loses all other state.
"""

from collections.abc import Iterable
from enum import Enum
from typing import TYPE_CHECKING, cast

from attrs import evolve, frozen

from splitbrain import (
    Count,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    Restart,
    bound,
    durable,
    ids,
    setting,
    upon,
)
from splitbrain.errors import ParameterError
from splitbrain.models.zab.quorums import is_quorum, read_groups, read_weights
from splitbrain.spec.added_fields import rebuilt

Txn = tuple[int, tuple[int, Id]]
Zxid = tuple[int, int]
Log = tuple[Txn, ...]
OBSERVER = "o"


def zxid(txn: Txn) -> Zxid:
    epoch, (counter, _) = txn
    return epoch, counter


def last(log: Log) -> Zxid:
    """The zxid of the last transaction; (0, 0) for an empty log."""
    return zxid(log[-1]) if log else (0, 0)


class Role(Enum):
    LOOKING = "looking"
    FOLLOWING = "following"  # or OBSERVING, for an observer
    LEADING = "leading"
    STOPPED = "stopped"  # fails to start, because the data on its disk are inconsistent


class Phase(Enum):
    ELECTION = 0
    DISCOVERY = 1
    SYNCHRONIZATION = 2
    BROADCAST = 3


@frozen
class Vote:
    """A candidate, with its currentEpoch (peerEpoch) and last zxid."""

    leader: Id
    epoch: int
    zxid: Zxid


@frozen
class Heard:
    """The last notification received from a server: its vote, round and role."""

    sender: Id
    vote: Vote
    round: int
    role: Role


@frozen
class Server:
    id: Id
    #: acceptedEpoch: the last epoch that it has accepted in discovery.
    accepted: int = durable(0)
    #: currentEpoch: the last epoch whose initial history it has accepted.
    current: int = durable(0)
    log: Log = durable(())
    #: The connection's number in the accepted epoch, which identifies stale messages. It is durable
    #: because it represents TCP, which never confuses connections after a crash.
    link: int = durable(0)
    role: Role = Role.LOOKING
    phase: Phase = Phase.ELECTION
    leader: Id | None = None
    #: The in-memory database: the applied transactions, which clients can read.
    data: Log = ()
    #: The epoch that it leads, or that its leader has proposed.
    epoch: int = 0
    #: Follower: whether its ACKEPOCH counts towards the quorum, which it does once per epoch.
    consents: bool = False
    #: Follower: transactions received but not yet logged; None before synchronization.
    pending: Log | None = None
    #: Follower: whether `pending` replaces its log (SNAP) or extends it.
    snapshot: bool = False
    #: Follower: whether it has acknowledged NEWLEADER.
    acked: bool = False
    #: Leader: its connections, as (follower, `link` of the follower).
    links: frozenset[tuple[Id, int]] = frozenset()
    #: Leader: the servers that have acknowledged NEWLEADER, with the last zxid that each has
    #: logged.
    acks: frozenset[tuple[Id, Zxid]] = frozenset()
    #: FastLeaderElection only: logicalclock, the current vote, and the notifications of this round
    #: (recvset) and of servers that have decided (outofelection).
    round: int = 0
    vote: Vote | None = None
    votes: frozenset[Heard] = frozenset()
    outside: frozenset[Heard] = frozenset()
    #: The log message of an internal error, or "".
    failure: str = ""
    #: The number of failed writes of acceptedEpoch.
    failures: int = durable(0)

    @property
    def observes(self) -> bool:
        return self.id.kind == OBSERVER

    @property
    def established(self) -> bool:
        """Whether it leads, and a quorum has acknowledged its history."""
        return self.role is Role.LEADING and self.phase is Phase.BROADCAST


if TYPE_CHECKING:
    # typing.TypeVar accepts a default only from Python 3.13.
    from typing_extensions import TypeVar

    #: The class of a server's state, which some faulty variants extend.
    S = TypeVar("S", bound=Server, default=Server)
else:
    from typing import TypeVar

    S = TypeVar("S")


@frozen
class Ensemble(Protocol[S]):
    """`nodes` voting servers, and observers."""

    #: Servers that follow, but are counted in no quorum (peerType=observer).
    observers: Count = bound(0)
    #: Whether a transaction is fsynced before it is acknowledged. If not, a crash is that of the
    #: machine, and can lose the end of the log.
    force_sync: bool = setting("forceSync", True)
    #: Groups of servers by position, as in 1:2:3,4:5:6,7:8:9: a quorum has more than half of the
    #: weight in more than half of them. "": a quorum is a majority.
    groups: str = setting("group.N", "")
    #: The weights of servers within their groups, if not 1, as in 1=3,2=0.
    weights: str = setting("weight.N", "")

    def __attrs_post_init__(self) -> None:
        """Raise ParameterError if the groups do not fit the ensemble."""
        members = {one for group in read_groups(self.groups) for one in group}
        if members and members != {*range(1, self.nodes + 1)}:
            raise ParameterError(
                f"groups: {self.groups} does not have each of the {self.nodes} voting servers, which"
                " ZooKeeper requires"
            )
        if self.weights and not members:
            raise ParameterError("weights: they apply only within groups: set groups too")
        read_weights(self.weights)

    def processes(self) -> tuple[Id, ...]:
        return (*super().processes(), *ids(OBSERVER, self.observers))

    def quorum(self, servers: Iterable[Id]) -> bool:
        """Whether these are more than half of the voting servers, or of the weight in groups."""
        voters = {id.number for id in servers if id.kind != OBSERVER}
        if self.groups:
            return is_quorum(voters, self.groups, self.weights)
        return 2 * len(voters) > self.nodes

    def quorum_for(self, s: S, servers: Iterable[Id]) -> bool:
        """Whether these are a quorum according to the configuration of server `s`."""
        return self.quorum(servers)

    def electorate(self, candidate: Id, reachable: Iterable[Id]) -> set[Id]:
        """Return the reachable servers whose configuration lets them follow a candidate."""
        return set(reachable)

    def fsyncs(self, s: S) -> bool:
        """Whether a server fsyncs its log before it acknowledges."""
        return self.force_sync

    def with_itself(self, s: S, ids: Iterable[Id]) -> str:
        """Format the number of these voters, including the server, out of all voters."""
        return f"{1 + sum(id.kind == s.id.kind for id in ids)} of {self.nodes} with itself"

    # -- startup and changes of role -------------------------------------------------------

    def boot(self, id: Id) -> S:
        """A server with an empty disk."""
        return cast("S", Server(id))

    @upon(Restart)
    def restart(self, s: S) -> Outcomes:
        """QuorumPeer.loadDataBase, after a crash: rebuild the database from the log."""
        if why := self.misfit(s):
            return Outcome(evolve(s, role=Role.STOPPED, failure=why))
        if self.fsyncs(s):
            return Outcome(evolve(s, data=s.log))
        return tuple(
            Outcome(evolve(s, log=s.log[:kept], data=s.log[:kept]), note=f"{lost} not on disk")
            for lost, kept in enumerate(range(len(s.log), -1, -1))
        )

    def misfit(self, s: S) -> str:
        """The inconsistency on disk that prevents startup, or ""."""
        if s.accepted < s.current:
            return f"acceptedEpoch {s.accepted} < currentEpoch {s.current}"
        return ""

    def look(self, s: S) -> S:
        """Drop the leader and followers, and enter LOOKING.

        The database catches up with the log (ZKDatabase.fastForwardDataBase).
        """
        return evolve(
            rebuilt(s, self.boot(s.id)),
            accepted=s.accepted,
            current=s.current,
            log=s.log,
            link=s.link,
            data=s.log,
            round=s.round,
            failures=s.failures,
        )

    def joins(self, s: S, leader: Id) -> S:
        """Enter FOLLOWING, and connect to a leader."""
        return evolve(
            s, role=Role.FOLLOWING, phase=Phase.DISCOVERY, leader=leader, votes=frozenset()
        )

    def leads(self, s: S) -> S:
        """Enter LEADING, and wait for followers."""
        return evolve(s, role=Role.LEADING, phase=Phase.DISCOVERY, leader=s.id, votes=frozenset())

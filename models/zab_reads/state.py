"""The local states of ZooKeeper's servers and client sessions."""

from typing import Literal

from attrs import evolve, frozen

from splitbrain import Id, durable
from splitbrain.models.zab_reads.guarantees import Children

#: A transaction id: the leader's epoch, and the position in the log.
Zxid = tuple[int, int]
Operation = Literal["read", "write"]


@frozen(cache_hash=True)
class Transaction:
    """A log entry. creator: the session whose znode it creates; None if it writes elsewhere."""

    epoch: int
    creator: Id | None


Log = tuple[Transaction, ...]


@frozen(cache_hash=True)
class Request:
    """A request that waits at the server to which its session is connected."""

    session: Id
    operation: Operation
    #: The number of transactions to apply before the response. None until it is forwarded.
    position: int | None = None


@frozen(cache_hash=True)
class Server:
    id: Id
    accepted_epoch: int = durable(0)
    current_epoch: int = durable(0)
    log: Log = durable(())
    #: The number of transactions that are committed and visible to reads.
    applied: int = 0
    #: The leader with which it has synchronised, or itself once it is elected.
    leader: Id | None = None
    #: Whether it accepts clients.
    serving: bool = False
    #: As a candidate, the servers that have accepted its epoch.
    voters: frozenset[Id] = frozenset()
    #: As the leader, each synchronised follower with the length of its log.
    acknowledged: frozenset[tuple[Id, int]] = frozenset()
    requests: frozenset[Request] = frozenset()


@frozen(cache_hash=True)
class Session:
    """A client with at most one request in progress. It keeps its session across a crash."""

    id: Id
    #: The current or last operation.
    operation: Operation | None = None
    waiting: bool = False
    #: The server that has its request.
    server: Id | None = None
    last_zxid: Zxid = durable((0, 0))
    #: The znodes that existed according to the last response.
    observed: Children = durable(())


def last_zxid(log: Log) -> Zxid:
    """Return the id of the last transaction."""
    if not log:
        return (0, 0)
    return (log[-1].epoch, len(log))


def children(log: Log) -> Children:
    """Return the znodes that these transactions create."""
    return tuple(transaction.creator for transaction in log if transaction.creator)


def request_of(server: Server, session: Id) -> Request | None:
    """Return the session's request at this server. There is at most one."""
    return next((request for request in server.requests if request.session == session), None)


def looking(server: Server, epoch: int) -> Server:
    """Return a server that has accepted an epoch, and closed the connections of its clients."""
    return evolve(
        server,
        accepted_epoch=epoch,
        applied=0,
        leader=None,
        serving=False,
        voters=frozenset(),
        acknowledged=frozenset(),
        requests=frozenset(),
    )

"""The messages and the local state of an election with protocol version 0."""

from enum import Enum

from attrs import frozen

from splitbrain import Id, durable

#: The vote by which one member outweighs all others.
VETO = -10000


@frozen(cache_hash=True)
class Fresh:
    """replSetFresh. In every message, `round` stands for the call to which a reply belongs."""

    round: int
    optime: int


@frozen(cache_hash=True)
class FreshReply:
    round: int
    fresher: bool
    veto: bool


@frozen(cache_hash=True)
class Elect:
    """replSetElect."""

    round: int


@frozen(cache_hash=True)
class ElectReply:
    """vote: 1, 0 or VETO."""

    round: int
    vote: int


@frozen(cache_hash=True)
class Heartbeat:
    """The state that a member reports to its peers."""

    id: Id
    primary: bool
    optime: int
    #: Whether it is electable and has a higher priority than some other member.
    preferred: bool


class Role(Enum):
    SECONDARY = "secondary"
    CHECKING = "checking freshness"
    CANDIDATE = "candidate"
    PRIMARY = "primary"


@frozen(cache_hash=True)
class Member:
    id: Id
    role: Role = Role.SECONDARY
    #: The time of its last oplog entry.
    optime: int = durable(0)
    #: The number of elections that it has started.
    round: int = durable(0)
    #: The member for which it has voted within the last 30 seconds.
    lease: Id | None = None
    #: The last heartbeat of each peer that it considers up.
    heartbeats: frozenset[Heartbeat] = frozenset()
    #: The peers whose replies it awaits.
    awaited: frozenset[Id] = frozenset()
    #: The replies to its freshness check, or the sum of its votes. Both include itself.
    tally: int = 0
    #: Whether it has lost its last election.
    lost: bool = False


def peers_up(s: Member) -> frozenset[Id]:
    """Return the peers that answered their last heartbeats."""
    return frozenset(peer.id for peer in s.heartbeats)

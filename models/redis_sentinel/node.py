"""The local states of sentinels and Redis instances in `splitbrain.models.redis_sentinel.model`."""

from enum import Enum
from typing import Any

from attrs import field, frozen

from splitbrain import Id, durable

NOBODY: frozenset[Id] = frozenset()


class Failover(Enum):
    """How far a sentinel is with its failover: SENTINEL_FAILOVER_STATE_... in the source."""

    NONE = "none"
    WAIT_START = "wait start"  # asks for votes
    SELECT_SLAVE = "select slave"  # is elected
    WAIT_PROMOTION = "wait promotion"  # has sent REPLICAOF NO ONE
    RECONF_SLAVES = "reconf slaves"  # has seen the promotion, and tells the other replicas


NONE, WAIT_START, SELECT_SLAVE = Failover.NONE, Failover.WAIT_START, Failover.SELECT_SLAVE
WAIT_PROMOTION, RECONF_SLAVES = Failover.WAIT_PROMOTION, Failover.RECONF_SLAVES


@frozen
class Sentinel:
    """A sentinel. Its durable fields are stored in sentinel.conf."""

    id: Id
    #: `sentinel monitor`: the address of the master. From RECONF_SLAVES on that of the promoted one.
    master: Id = durable()
    #: `known-sentinel`: the others that it has ever heard of.
    known: frozenset[Id] = durable(NOBODY)
    current_epoch: int = durable(0)
    #: The epoch of its last vote.
    leader_epoch: int = durable(0)
    config_epoch: int = durable(0)
    #: The candidate of that vote. This is not in the file.
    leader: Id | None = None
    #: Whether it takes the master for down by itself (S_DOWN).
    down: bool = False
    failover: Failover = NONE
    failover_epoch: int = 0
    #: The sentinels whose votes it has received.
    votes: frozenset[Id] = NOBODY
    #: In WAIT_PROMOTION the replica that was chosen; in RECONF_SLAVES the old master, whose address the
    #: sentinel still answers to.
    other: Id | None = None
    #: Replicas that were cut off for 10 * down-after-milliseconds while the master still answered.
    stale: frozenset[Id] = field(default=NOBODY, kw_only=True)
    #: The master is down, and a failover would find no replica that it can promote.
    stranded: bool = field(default=False, kw_only=True)

    @property
    def address(self) -> Id:
        """The address under which it looks the master up."""
        return self.other if self.failover is RECONF_SLAVES and self.other else self.master


@frozen
class Instance:
    """An instance of Redis. Its role survives, for Sentinel has it rewrite redis.conf."""

    id: Id
    #: `replicaof`; None for a master.
    replica_of: Id | None = durable(None)
    #: Its data: the writes in it, first to last. The settings decide which survive a restart.
    writes: tuple[Any, ...] = durable(())
    #: How many of its writes it has acknowledged as a master.
    acknowledged: int = 0
    #: Replicas of which a master has heard lately (REPLCONF ACK), where a setting needs them.
    good: frozenset[Id] = NOBODY
    #: Whether it has been connected to its master since it was started.
    synced: bool = True
    #: It cannot write its files, and answers writes and PING with MISCONF.
    stalled: bool = field(default=False, kw_only=True)
    #: It has received SIGTERM: it pauses writes, and saves its data before it exits.
    stopping: bool = durable(False)


Process = Sentinel | Instance


@frozen
class Request:
    """SENTINEL is-master-down-by-addr with the sender's id: a request for a vote in this epoch."""

    address: Id
    epoch: int
    known: frozenset[Id]


@frozen
class Opinion:
    """A sentinel's reply to SENTINEL is-master-down-by-addr."""

    address: Id
    down: bool
    leader: Id | None
    leader_epoch: int
    #: The last known epoch in which it has no attempt running, and its config epoch. These are not
    #: sent: they order timeouts, which matters only if the scope allows a second attempt.
    progress: tuple[int, int] | None = field(default=None, kw_only=True)


@frozen
class Hello:
    """A sentinel's announcement of its epoch and of the master."""

    current_epoch: int
    master: Id
    config_epoch: int


@frozen
class Command:
    """The part of a sentinel's state that decides its commands to instances."""

    failover: Failover
    #: The master that it sends clients to, and the instance that it does not command.
    master: Id
    other: Id | None
    down: bool
    config_epoch: int


@frozen
class Info:
    """An instance's reply to INFO replication."""

    replica_of: Id | None
    offset: int
    synced: bool

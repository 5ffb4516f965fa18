"""The local state and the messages of a Redis Cluster node. `splitbrain.models.redis_cluster.model`
describes the protocol."""

from typing import Any, Self

from attrs import frozen

from splitbrain import Id, durable
from splitbrain.spec.derived import DerivedFromIds

NOBODY: frozenset[Id] = frozenset()


class InitialEpoch(DerivedFromIds, int):
    """The configEpoch that a master gets when the cluster is created: its own number."""

    __slots__ = ()

    def parts(self) -> tuple[Id]:
        return (Id("m", int(self)),)

    @classmethod
    def from_parts(cls, parts: tuple[Id]) -> Self:
        [master] = parts
        return cls(master.number)


@frozen
class Election:
    """The epoch in which a replica has asked for votes, and the masters that granted one.

    manual: an operator wants it, so the master need not have failed.
    """

    epoch: int
    manual: bool = False
    votes: frozenset[Id] = NOBODY


@frozen
class Node:
    """A master or a replica. The durable fields, except for the data, are stored in nodes.conf."""

    id: Id
    #: The owner of the slots in this node's table, and its configEpoch.
    owner: Id = durable()
    owner_epoch: int = durable()
    #: currentEpoch: the highest that it has heard of.
    epoch: int = durable()
    #: Its own configEpoch, which counts while it is a master.
    config_epoch: int = durable(0)
    #: lastVoteEpoch, and the candidate of that vote. Redis does not keep the latter, and no rule
    #: reads it.
    voted_epoch: int = durable(0)
    voted: Id | None = durable(None)
    #: The master that it replicates. None: it is a master.
    master: Id | None = durable(None)
    #: Of a replica: masters of the slots that it has marked as FAIL.
    failed: frozenset[Id] = durable(NOBODY)
    #: The writes that it has. The settings decide which of them survive a restart.
    updates: frozenset[Any] = durable(frozenset())
    #: Of the master of the slots: it reaches fewer than a majority of the masters.
    minority: bool = False
    #: Of the master of the slots: it refuses commands (cluster_state:fail).
    down: bool = False
    #: Of the master of the slots: it refuses writes, for too few replicas are connected.
    lonely: bool = False
    #: Of the master of the slots: it holds up writes while a manual failover goes on.
    paused: bool = False
    #: Of a replica: its data are too old for it to replace its master.
    outdated: bool = False
    election: Election | None = None
    #: Of a voter: it has voted for a replica of the owner within the last 2 * cluster-node-timeout.
    has_just_voted: bool = False
    #: It cannot write its files, and answers writes with MISCONF.
    stalled: bool = False
    #: It has received SIGTERM: it pauses writes, and saves its data before it exits.
    stopping: bool = durable(False)

    @property
    def serves(self) -> bool:
        """Whether it answers commands on the slots."""
        return self.owner == self.id and not (self.down or self.stalled)


@frozen
class Header:
    """The header of every message on the cluster bus, which describes its sender."""

    epoch: int
    config_epoch: int
    owner: Id
    owner_epoch: int
    master: Id | None
    asks_for_votes: bool


@frozen
class FailoverAuthRequest:
    """Vote for me in this epoch: my master, whose slots have that configEpoch, is to be
    replaced."""

    epoch: int
    owner_epoch: int


@frozen
class FailoverAuthAck:
    """You have my vote in this epoch."""

    epoch: int


@frozen
class Update:
    """The slots have another configEpoch, or another master, than you say."""

    owner: Id
    owner_epoch: int


@frozen
class ManualFailoverStart:
    """An operator wants me to take your place: hold up writes."""


@frozen
class Paused:
    """Writes are held up, and these are all there are (a PING with the PAUSED flag and the
    offset)."""

    updates: frozenset[Any]

"""The local states of the brokers and the controller in `splitbrain.models.kafka.model`."""

from attrs import frozen

from splitbrain import Id, durable

#: The epoch of each record, first to last. An epoch has one leader, which only appends, so a record is
#: told from all others by its place and its epoch.
Log = tuple[int, ...]


@frozen
class LeaderAndIsr:
    """The leader and the ISR of an epoch. A past epoch keeps its final ISR."""

    leader: Id | None
    isr: frozenset[Id]
    #: The eligible leader replicas, which have left the ISR but have all committed records.
    elr: frozenset[Id] = frozenset()


@frozen
class Controller:
    """The controller, with the partition's state in ZooKeeper: all epochs, the last one in force."""

    id: Id
    epochs: tuple[LeaderAndIsr, ...] = durable()

    @property
    def state(self) -> LeaderAndIsr:
        return self.epochs[-1]

    @property
    def epoch(self) -> int:
        return len(self.epochs) - 1

    @property
    def last_leader(self) -> frozenset[Id]:
        """The most recent leader."""
        leaders = (one.leader for one in reversed(self.epochs))
        return frozenset({next(leader for leader in leaders if leader is not None)})


@frozen
class Broker:
    """A broker with a replica of the partition."""

    id: Id
    log: Log = durable(())
    #: The high watermark: so many records are committed, as far as it knows.
    hw: int = durable(0)
    #: Of the last LeaderAndIsr that it has followed; None while it is not registered.
    epoch: int | None = None
    leader: Id | None = None
    #: As leader: for so many records it has told a producer that all replicas in sync have them.
    acked: int = 0
    #: As follower: it asks its leader where their logs part before it fetches.
    parted: bool = False
    #: A producer that waits for no answer has sent a record that was never appended.
    unheard: bool = False
    #: As leader in `kafka-failover`: the followers whose fetches have stopped arriving.
    silent: frozenset[Id] = frozenset()
    #: In `kafka-failover`: it has restarted, and has not yet seen itself in the ISR.
    rejoining: bool = False

    @property
    def leads(self) -> bool:
        return self.leader == self.id


def common(mine: Log, its: Log) -> int:
    """How many records two logs share from the beginning."""
    both = range(min(len(mine), len(its)))
    return next((at for at in both if mine[at] != its[at]), len(both))

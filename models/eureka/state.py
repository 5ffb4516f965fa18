"""The states of Eureka's servers and of an instance: a part of `splitbrain.models.eureka.model`."""

from enum import Enum

from attrs import evolve, field, frozen

from splitbrain import Id, durable


@frozen
class Entry:
    """The registry entry of the instance. data: the timestamp at which its data were taken."""

    timestamp: int
    data: int
    #: Whether an operator has overridden its status.
    out_of_service: bool = False


class Kind(Enum):
    REGISTER = "register"
    HEARTBEAT = "heartbeat"
    CANCEL = "cancel"
    STATUS = "status"


REGISTER, HEARTBEAT, CANCEL, STATUS = Kind.REGISTER, Kind.HEARTBEAT, Kind.CANCEL, Kind.STATUS


@frozen
class Task:
    """A replication task for another server. entry: the copy that it carries, if it carries one."""

    kind: Kind
    entry: Entry | None = None


Queue = tuple[Task, ...]


class Life(Enum):
    NEW = "new"
    UP = "up"
    GONE = "gone"


@frozen
class Instance:
    """An instance of a service, with its client library."""

    id: Id
    #: When its data last changed (lastDirtyTimestamp), by a clock that no crash turns back.
    timestamp: int = durable(0)
    life: Life = Life.NEW
    #: The server that a sticky client uses.
    home: Id | None = field(default=None, kw_only=True)
    #: How many of its sessions have ended.
    reconnects: int = field(default=0, kw_only=True)


@frozen
class Server:
    id: Id
    entry: Entry | None = None
    #: The pending replication tasks for each other server, oldest first.
    queues: tuple[tuple[Id, Queue], ...] = ()
    #: How many tasks were given up.
    dropped: int = 0
    #: Whether it has restarted, and has yet to copy its peers' registries.
    starting: bool = False


def overridden(s: Server, timestamp: int = 0) -> Server:
    """AbstractInstanceRegistry.statusUpdate: take the instance out of service, if it is listed.

    The timestamp of a task is taken over without its data. Tasks that wait have the same Java object
    as the registry, so they change with it.
    """
    old = s.entry
    if old is None or old.out_of_service:
        return s
    new = Entry(max(old.timestamp, timestamp), old.data, out_of_service=True)
    queues = tuple(
        (peer, tuple(evolve(task, entry=new) if task.entry == old else task for task in queue))
        for peer, queue in s.queues
    )
    return evolve(s, entry=new, queues=queues)


def without(s: Server, peer: Id, task: Task) -> Server:
    """The server without a task for another one."""
    queues = []
    for item in s.queues:
        if item[0] != peer:
            queues.append(item)
        elif rest := tuple([other for other in item[1] if other != task]):
            queues.append((peer, rest))
    return evolve(s, queues=tuple(queues))

"""The state of a Zen2 node, and its messages."""

from string import digits
from typing import Self

from attrs import frozen

from splitbrain import Id, durable
from splitbrain.spec.derived import DerivedFromIds

#: Node ids. A node that loses its data path gets a new one: n1, then n1'. A bootstrap placeholder,
#: which never votes, starts with a question mark.
Voters = frozenset[str]
#: The term and version of a cluster state.
Age = tuple[int, int]
NOBODY: Voters = frozenset()


class Name(DerivedFromIds, str):
    """A node id such as n1', or an update such as n1'.2.1: the id of a process, and a suffix."""

    __slots__ = ()

    def parts(self) -> tuple[Id, str]:
        process = self.partition(".")[0].rstrip("'")
        kind = process.rstrip(digits)
        number = int(process.removeprefix(kind))
        return Id(kind, number), self.removeprefix(process)

    @classmethod
    def from_parts(cls, parts: tuple[Id, str]) -> Self:
        process, suffix = parts
        return cls(f"{process}{suffix}")


def with_suffix(name: str, suffix: str) -> str:
    """Extend a name. Unlike `+`, this preserves the class `Name`."""
    return type(name)(name + suffix)


@frozen(cache_hash=True)
class ClusterState:
    """A cluster state.

    config, committed_config: the last accepted and the last committed voting configuration.
    uuid: identifies the cluster, by its first master.
    """

    term: int = 0
    version: int = 0
    config: Voters = NOBODY
    committed_config: Voters = NOBODY
    excluded: Voters = NOBODY
    members: Voters = NOBODY
    uuid: str = ""
    uuid_committed: bool = False
    updates: frozenset[str] = frozenset()

    @property
    def age(self) -> Age:
        return self.term, self.version

    @property
    def cluster(self) -> str:
        """The committed UUID, which binds a node for good; "" if there is none."""
        return self.uuid if self.uuid_committed else ""


@frozen(cache_hash=True)
class Node:
    id: Id
    name: str = durable("")
    term: int = durable(0)
    accepted: ClusterState = durable(ClusterState())
    #: The operator has removed it for good.
    stopped: bool = durable(False)
    #: The node that it voted for in this term, since it last started.
    voted: Id | None = None
    votes: Voters = NOBODY
    won: bool = False
    #: The state that it is publishing, and the nodes that have accepted it.
    published: ClusterState | None = None
    acks: Voters = NOBODY
    #: Itself as a leader, None as a candidate.
    master: Id | None = None
    #: On a leader, the members of its next state.
    members: Voters = NOBODY
    #: On a leader, the last state that it committed.
    applied: ClusterState | None = None
    #: Its attempts to join, if they are bounded.
    attempts: int = 0
    #: Writes to its data path fail.
    stalled: bool = False

    @property
    def leader(self) -> bool:
        return self.master == self.id

    @property
    def idle_leader(self) -> bool:
        return self.leader and self.published is None

    @property
    def candidate(self) -> bool:
        return self.master is None and not self.stopped


@frozen
class StartJoin:
    """A request to vote in a new term."""

    term: int


@frozen
class Join:
    """A request to join. It is also a vote if `accepted` gives the age of the voter's state."""

    name: str
    term: int
    accepted: Age | None


@frozen
class Publish:
    """The first phase of a publication."""

    state: ClusterState


@frozen
class Accepted:
    """The state is on the sender's disk. `votes`: its vote in this term went to the publisher."""

    name: str
    age: Age
    votes: bool


@frozen
class Commit:
    """The second phase of a publication."""

    age: Age


@frozen
class Peer:
    """The response to discovery, pre-votes and health checks."""

    name: str
    term: int
    master: Id | None
    accepted: Age
    bootstrapped: bool
    cluster: str

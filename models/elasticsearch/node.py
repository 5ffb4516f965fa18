"""The local state of a node in `splitbrain.models.elasticsearch.model`."""

from typing import TYPE_CHECKING

from attrs import frozen

from splitbrain import Id, durable

NOBODY: frozenset[Id] = frozenset()


@frozen
class Cluster:
    """A cluster state. `term` and `master` tell publications apart; Zen compares only versions."""

    version: int = 0
    master: Id | None = None
    term: int = 0
    nodes: frozenset[Id] = NOBODY
    #: Client updates in it, each named by the publication that brought it.
    updates: frozenset[tuple[Id, int, int]] = frozenset()

    @property
    def age(self) -> tuple[int, int]:
        return self.term, self.version


@frozen
class Publication:
    """A state that a master has sent and not committed yet, and the nodes that acknowledged it.

    abandoned: the sender has lost its mastership since, so it will not apply the state itself.
    """

    cluster: Cluster
    acks: frozenset[Id] = NOBODY
    abandoned: bool = False


@frozen
class Node:
    id: Id
    #: Number of its last election. Zen reads it in no rule; it is durable so as to be unique.
    term: int = durable(0)
    #: The state applied.
    cluster: Cluster = Cluster()
    #: The master that it follows; itself when it leads; None while it has no master.
    master: Id | None = None
    #: The node that it has asked to join; itself while it waits for others to join.
    target: Id | None = None
    #: The nodes that have asked to join and are not in the cluster state yet.
    joins: frozenset[Id] = NOBODY
    #: States kept and not committed.
    pending: frozenset[Cluster] = frozenset()
    publishing: Publication | None = None
    #: Ping rounds, where `rounds` bounds them.
    pinged: int = 0
    #: The updates that the gateway has saved.
    saved: frozenset[tuple[Id, int, int]] = durable(frozenset())

    @property
    def leads(self) -> bool:
        return self.master == self.id

    @property
    def busy(self) -> bool:
        """Whether its next cluster state has to wait for the one in flight."""
        return self.publishing is not None

    @property
    def searching(self) -> bool:
        first = self.publishing is not None and not self.publishing.abandoned
        return self.master is None and self.target is None and not first


if TYPE_CHECKING:
    # Python's own knows defaults from 3.13 on only.
    from typing_extensions import TypeVar

    #: Node, or one that remembers more, by other rules than Zen's.
    N = TypeVar("N", bound=Node, default=Node)
else:
    from typing import TypeVar

    N = TypeVar("N")

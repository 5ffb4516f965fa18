"""The cluster bus, by which nodes learn of slot owners and failures.
`splitbrain.models.redis_cluster.model` describes the protocol."""

from collections.abc import Iterable
from typing import Annotated

from attrs import evolve, frozen

from splitbrain import Count, Id, Outcome, Outcomes, bound, ids, poll, setting
from splitbrain.models.redis_cluster.node import Header, Node
from splitbrain.models.redis_common.data import DataNodes
from splitbrain.models.redis_common.per_node import nth
from splitbrain.spec.protocol import AtLeast


@frozen
class Bus(DataNodes[Node]):
    """The shape of the cluster, and the handling of heartbeats."""

    #: Masters with slots; each has a vote. The slots of the first are modelled.
    nodes: Annotated[int, AtLeast(1)] = bound(3)
    #: Replicas of the first master.
    replicas: Count = bound(2)
    #: A replica cannot take over after this many cluster-node-timeouts without its master; 0: no limit.
    cluster_replica_validity_factor: Count = setting("cluster-replica-validity-factor", 10)
    #: Whether a node rejects all commands while some slots have no master.
    cluster_require_full_coverage: bool = setting("cluster-require-full-coverage", True)
    #: Minimum number of connected replicas for a master to accept writes.
    min_replicas_to_write: Count = setting("min-replicas-to-write", 0)

    def masters(self) -> tuple[Id, ...]:
        """The masters at the start."""
        return ids("m", self.nodes)

    def shard(self) -> tuple[Id, ...]:
        """The nodes that hold the data of the slots: their initial master and its replicas."""
        return (*self.masters()[:1], *ids("r", self.replicas))

    def position(self, id: Id) -> int:
        """The node's place in per-node parameters."""
        return id.number + 1 if id.kind == "r" else 1

    def authenticates(self, id: Id) -> bool:
        """Whether a master accepts the node as a replica."""
        return nth(self.can_replicate, self.position(id)) == "yes"

    def lacks_replicas(self, id: Id, replicas: Iterable[Id]) -> bool:
        """Whether min-replicas-to-write stops a master that reaches these replicas."""
        required = int(nth(self.min_replicas, self.position(id)) or self.min_replicas_to_write)
        return sum(map(self.authenticates, replicas)) < required

    def processes(self) -> tuple[Id, ...]:
        return (*self.masters(), *ids("r", self.replicas))

    def voters(self, s: Node) -> frozenset[Id]:
        """The masters with slots, in the table of this node."""
        return frozenset((*self.masters()[1:], s.owner))

    def majority(self) -> int:
        return self.nodes // 2 + 1

    # -- slot ownership --------------------------------------------------------------------

    def header(self, s: Node) -> Header:
        electing = s.election is not None
        return Header(s.epoch, s.config_epoch, s.owner, s.owner_epoch, s.master, electing)

    @poll(reply=header)
    def ping(self, s: Node, replies: dict[Id, Header]) -> Outcomes:
        """clusterProcessPacket: process a round of PING and PONG."""
        highest = max([s.epoch, *(peer.epoch for peer in replies.values())])
        heard = evolve(s, epoch=highest)
        heard = self.update_slots(heard, *self.newest_claim(s, replies))
        for id, peer in sorted(replies.items()):
            if heard.master is None and peer.master is None:
                heard = self.collision(heard, id, peer.config_epoch)
        # A master's currentEpoch matters only when it votes, and the request updates it then.
        news = s.master is not None or heard != evolve(s, epoch=highest)
        return Outcome(heard, sync=True) if news else ()

    def newest_claim(self, s: Node, replies: dict[Id, Header]) -> tuple[int, Id]:
        """The highest configEpoch that a node would hear of now, and whose it is."""
        claims = [
            (peer.owner_epoch, peer.owner)
            for id, peer in replies.items()
            if id == peer.owner or id == s.owner or self.corrects(s, peer)
        ]
        return max([(s.owner_epoch, s.owner), *claims])

    def is_up_to_date(self, s: Node, replies: dict[Id, Header]) -> bool:
        """Whether no news of the slots is under way to the node: that takes less than half a
        second."""
        return self.newest_claim(s, replies)[0] == s.owner_epoch

    def corrects(self, s: Node, peer: Header) -> bool:
        """Whether the peer answers with an UPDATE: the node, or its master, claims slots that have
        another master by now."""
        return s.owner in (s.id, s.master) and peer.owner != s.owner

    def update_slots(self, s: Node, epoch: int, owner: Id) -> Node:
        """clusterUpdateSlotsConfigWith: the highest configEpoch has the slots."""
        if epoch <= s.owner_epoch:
            return s
        lost = s.owner != owner and s.owner in (s.id, s.master)
        s = evolve(s, owner=owner, owner_epoch=epoch)
        return self.follow(s, owner) if lost else s

    def follow(self, s: Node, owner: Id) -> Node:
        """Become a replica of the node that took the last slots of this node, or of its master."""
        # A demoted master has never had a link (repl_down_since is 0), so its data counts as too old.
        demoted = s.master is None and self.cluster_replica_validity_factor > 0
        s = evolve(s, master=owner, election=None, outdated=s.outdated or demoted)
        return evolve(s, minority=False, down=False, lonely=False, paused=False)

    def collision(self, s: Node, peer: Id, config_epoch: int) -> Node:
        """clusterHandleConfigEpochCollision: of two masters with one configEpoch, the one with the
        smaller id takes a new one, asking nobody."""
        return self.bump_epoch(s) if config_epoch == s.config_epoch and s.id < peer else s

    def bump_epoch(self, s: Node) -> Node:
        """Take the next configEpoch without agreement."""
        s = evolve(s, epoch=s.epoch + 1, config_epoch=s.epoch + 1)
        return evolve(s, owner_epoch=s.config_epoch) if s.owner == s.id else s

    # -- failure detection -----------------------------------------------------------------

    @poll(reply=header, when=lambda s: s.owner == s.id or s.master is not None)
    def node_timeout(self, s: Node, replies: dict[Id, Header]) -> Outcomes:
        """Update failure flags and the cluster state after cluster-node-timeout."""
        heard = self.voters(s) & {s.id, *replies}
        if s.owner == s.id:
            return self.update_state(s, heard, replies)
        s = evolve(s, failed=s.failed.difference(replies))
        if s.master in replies:
            return Outcome(s)
        if len(heard) >= self.majority():
            return Outcome(evolve(s, failed=s.failed | {s.owner}))
        return Outcome(evolve(s, outdated=s.outdated or self.cluster_replica_validity_factor > 0))

    def update_state(self, s: Node, heard: frozenset[Id], replies: dict[Id, Header]) -> Outcomes:
        """clusterUpdateState, for the master of the slots."""
        down = self.refuses_commands(len(heard))
        if s.down and not down and not self.is_up_to_date(s, replies):
            return Outcome(s)
        lonely = self.lacks_replicas(s.id, (id for id in replies if replies[id].master == s.id))
        minority = len(heard) < self.majority()
        return Outcome(evolve(s, minority=minority, down=down, lonely=lonely))

    def refuses_commands(self, heard: int) -> bool:
        """Whether the state of the cluster is FAIL for a master that reaches so many, itself
        included.

        Where masters have replicas, these take over the slots of one that is gone.
        """
        covered = bool(self.replicas) or heard == self.nodes
        return heard < self.majority() or (self.cluster_require_full_coverage and not covered)

"""Rules of Redis Cluster that were wrong, or still are, and repairs of the latter.

`bugs.toml` gives the consequence and source of each.
"""

from attrs import asdict, evolve, frozen

from splitbrain import (
    Environment,
    Id,
    Outcome,
    Outcomes,
    Send,
    ids,
    poll,
    request,
    timeout,
    to,
    upon,
)
from splitbrain.models.redis_cluster.model import RedisCluster
from splitbrain.models.redis_cluster.node import (
    NOBODY,
    Election,
    FailoverAuthRequest,
    Header,
    Node,
)
from splitbrain.properties.commit import acknowledged_updates_survive
from splitbrain.semantics.shares import Shares


@frozen
class VotesBeforeSaving(RedisCluster):
    """A vote is sent before it is on disk."""

    def vote(self, s: Node, ack: Send) -> Outcome:
        return Outcome(s, [ack])


@frozen
class WinsBeforeSaving(RedisCluster):
    """A new master announces its configEpoch before it is on disk."""

    def won(self, s: Node, note: str) -> Outcome:
        return Outcome(s, note=note)


@frozen
class ForgetsVotes(RedisCluster):
    """nodes.conf has neither lastVoteEpoch nor currentEpoch."""

    def restart(self, s: Node) -> Outcomes:
        s = evolve(s, epoch=max(s.config_epoch, s.owner_epoch), voted_epoch=0, voted=None)
        return super().restart(s)


@frozen
class LeavesCollisions(RedisCluster):
    """Two masters keep the same configEpoch."""

    def collision(self, s: Node, peer: Id, config_epoch: int) -> Node:
        return s


@frozen
class ExactHalfServes(RedisCluster):
    """A master stops only if a majority is unreachable, so exactly half can keep serving."""

    def refuses_commands(self, heard: int) -> bool:
        return self.nodes - heard >= self.majority()


@frozen
class FailedOver(RedisCluster):
    """Start after a failover that all nodes know of: r1 was elected, and m1 replicates it."""

    def initial(self, id: Id) -> Node:
        s, epoch = super().initial(id), self.nodes + 1
        before, elected = self.shard()[:2]
        s = evolve(s, epoch=epoch, owner=elected, owner_epoch=epoch)
        if id == elected:
            return evolve(s, master=None, config_epoch=epoch)
        if id == before or s.master:
            return evolve(s, master=elected)
        return evolve(s, voted_epoch=epoch, voted=elected)


@frozen
class KeepsElection(FailedOver):
    """An election winner keeps its votes and reuses them in a later election."""

    def initial(self, id: Id) -> Node:
        s = super().initial(id)
        if s.owner != id:
            return s
        votes = frozenset(self.masters()[1:])
        return evolve(s, election=Election(s.epoch, manual=True, votes=votes))

    def replace_master(self, s: Node, epoch: int) -> Node:
        return evolve(super().replace_master(s, epoch), election=s.election)

    def follow(self, s: Node, owner: Id) -> Node:
        return evolve(super().follow(s, owner), election=s.election)

    def has_won(self, s: Node) -> bool:
        return s.master is not None and super().has_won(s)

    def ask_for_votes(self, s: Node, manual: bool = False) -> Outcome:
        if s.election and self.has_won(s):
            return self.won(
                self.replace_master(s, s.election.epoch), "has the votes of an old election"
            )
        return super().ask_for_votes(s, manual)


@frozen
class HasCollided(KeepsElection):
    """Since its election r1 has taken a new configEpoch after a collision."""

    def initial(self, id: Id) -> Node:
        s = super().initial(id)
        return self.bump_epoch(s) if s.owner == id else s


@frozen
class LowersEpoch(HasCollided):
    """A winner adopts the election's epoch even if its own configEpoch is higher."""

    def replace_master(self, s: Node, epoch: int) -> Node:
        return evolve(super().replace_master(s, epoch), config_epoch=epoch, owner_epoch=epoch)


@frozen
class MissedFailover(FailedOver):
    """The last replica was isolated during that failover, and still considers m1 its master."""

    def initial(self, id: Id) -> Node:
        if id == self.shard()[-1]:
            return RedisCluster.initial(self, id)
        return super().initial(id)


@frozen
class VotesForOutdated(MissedFailover):
    """A master does not check the ownership of the slots in a vote request, and only the new owner
    announces a change."""

    def outdated_slots(self, s: Node, msg: FailoverAuthRequest) -> bool:
        return False

    def corrects(self, s: Node, peer: Header) -> bool:
        return False


#: The data of a replica that belonged to another shard before.
FOREIGN = frozenset({"data of another shard"})


@frozen
class Ranked(Header):
    """A header with the replication offset of its sender."""

    offset: int


@frozen
class Reattached(RedisCluster):
    """r2 has moved from another shard and has not synchronised with m1 yet. The replica with the
    most data is elected, because each lower rank waits one second longer."""

    # The update at stake is the data set, so no client needs to write.
    properties = tuple(
        acknowledged_updates_survive if p.name == acknowledged_updates_survive.name else p
        for p in RedisCluster.properties
    )

    def initial(self, id: Id) -> Node:
        s = super().initial(id)
        return evolve(s, updates=FOREIGN) if id == self.shard()[-1] else s

    def header(self, s: Node) -> Header:
        return Ranked(offset=self.offset(s), **asdict(super().header(s), recurse=False))

    def offset(self, s: Node) -> int:
        """How much a node has of its master's data, as it says itself."""
        return 0 if s.updates == FOREIGN else 1

    def replica_failover(self, s: Node, replies: dict[Id, Header]) -> Outcomes:
        for peer in replies.values():
            if (
                isinstance(peer, Ranked)
                and peer.master == s.master
                and peer.offset > self.offset(s)
            ):
                return ()
        return super().replica_failover(s, replies)


@frozen
class KeepsOffset(Reattached):
    """A replica keeps the offset that it had with its former master."""

    def offset(self, s: Node) -> int:
        return 2 if s.updates == FOREIGN else 1


@frozen
class JustStarted(RedisCluster):
    """The nodes have just been started, and all have configEpoch 0. Meanwhile all slots of m1 were
    copied to m2."""

    def initial(self, id: Id) -> Node:
        return evolve(super().initial(id), epoch=0, owner_epoch=0, config_epoch=0)

    @request(when=lambda s: s.id == Id("m", 2) and s.owner != s.id)
    def cluster_setslot(self, s: Node) -> Outcomes:
        """CLUSTER SETSLOT ... NODE: the importing master claims the slots with a configEpoch taken
        without consensus."""
        s = self.bump_epoch(s)
        return Outcome(evolve(s, owner=s.id, owner_epoch=s.config_epoch), sync=True)


@frozen
class ImportsWithoutEpoch(JustStarted):
    """A node with the highest configEpoch does not bump it after an import, even if all nodes share
    it. This predates collision handling."""

    def collision(self, s: Node, peer: Id, config_epoch: int) -> Node:
        return s

    def bump_epoch(self, s: Node) -> Node:
        return s if s.config_epoch == s.epoch else super().bump_epoch(s)


@frozen
class Scheduled(Election):
    """An election that is to begin. Its epoch is still that of the one before."""


@frozen
class CountsLateVotes(RedisCluster):
    """Votes of one epoch count in the next election if they arrive before it starts."""

    @timeout(when=lambda s: type(s.election) is Election)
    def failover_auth_timeout(self, s: Node) -> Outcomes:
        assert s.election
        return Outcome(evolve(s, election=Scheduled(s.election.epoch)))

    @poll(
        reply=RedisCluster.header,
        when=lambda s: s.master in s.failed and type(s.election) is not Election,
        limit=lambda self, s: s.epoch < self.nodes + self.elections,
    )
    def replica_failover(self, s: Node, replies: dict[Id, Header]) -> Outcomes:
        return super().replica_failover(s, replies)

    def ask_for_votes(self, s: Node, manual: bool = False) -> Outcome:
        asked = super().ask_for_votes(s, manual)
        votes = s.election.votes if s.election else NOBODY
        state = evolve(asked.state, election=evolve(asked.state.election, votes=votes))
        return evolve(asked, state=state)

    def has_won(self, s: Node) -> bool:
        return type(s.election) is Election and super().has_won(s)


@frozen
class Fail:
    """This node has failed."""

    node: Id


@frozen
class Report(Header):
    """A header with gossip: whether its sender misses the master of the slots."""

    misses: bool


@frozen
class WithEmptyMasters(RedisCluster):
    """Two more masters, x1 and x2, have no slots yet, and may be cut off from m1 alone."""

    def processes(self) -> tuple[Id, ...]:
        return (*super().processes(), *ids("x", 2))

    def objection(self, environment: Environment) -> str:
        """Those with slots and their replicas reach each other all the time."""
        return "" if environment.budget.partitions == Shares({"m-x": 2}) else "cut m-x links only"


@frozen
class EmptyMastersReport(WithEmptyMasters):
    """Masters without slots cannot vote, but their failure reports count."""

    def header(self, s: Node) -> Header:
        return Report(misses=bool(s.failed), **asdict(super().header(s), recurse=False))

    @poll(reply=RedisCluster.header, when=lambda s: s.id.kind == "x" and not s.failed)
    def report_failure(self, s: Node, replies: dict[Id, Report]) -> Outcomes:
        """markNodeAsFailingIfNeeded: broadcast FAIL once there are enough reports."""
        if s.owner in replies:
            return ()
        reports = 1 + sum(peer.misses for peer in replies.values())
        sends = to(self.others(s), Fail(s.owner)) if reports >= self.majority() else ()
        return Outcome(evolve(s, failed=frozenset({s.owner})), sends)

    @upon(Fail)
    def fail(self, s: Node, msg: Fail, src: Id) -> Outcomes:
        """Mark the master as failed immediately."""
        return Outcome(evolve(s, failed=s.failed | {msg.node}) if s.master else s)


@frozen
class RefusesSilently(RedisCluster):
    """A master that denies a vote for a stale configEpoch does not send the current one."""

    def correct(self, s: Node, replica: Id) -> tuple[Send, ...]:
        return ()

    def ask_for_votes(self, s: Node, manual: bool = False) -> Outcome:
        """Ask in the same epoch each time: a master that refuses does so in every epoch."""
        return super().ask_for_votes(evolve(s, epoch=self.nodes + self.elections - 2), manual)


@frozen
class StaysMaster(RedisCluster):
    """A master stays a master after losing its slots to a node whose shard it does not know."""

    def follow(self, s: Node, owner: Id) -> Node:
        return s if s.master is None else super().follow(s, owner)


@frozen
class WaitsForOutcome(RedisCluster):
    """After a manual failover, a master accepts writes only once it knows the outcome."""

    def manual_failover_timeout(self, s: Node) -> Outcomes:
        return ()

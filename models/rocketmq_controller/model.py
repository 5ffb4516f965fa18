"""RocketMQ 5 in controller mode: a controller elects a group's master from its SyncStateSet.

Follows RIP-44, and ReplicasInfoManager, ReplicasManager, AutoSwitchHAService and GroupTransferService
of RocketMQ 5.3. The rules were compared with running 5.3.3 servers. `nodes`
counts the brokers with one brokerName.

The master asks the controller to remove lagging slaves from the set and to add those that have caught
up. If the master fails, the controller elects a live member, and the set starts again with that broker
alone. There is no lease: a deposed master leads until it hears from the controller. minInSyncReplicas
is tested before a message is appended, and not again before it is acknowledged. Heartbeats do not
report the disk, so a master that cannot write is not replaced.

Abstractions:

- The controllers are one component that never crashes; `rocketmq-dledger` checks their quorum.
- A master has one AlterSyncStateSet outstanding. It is applied at once; the response may be late.
- Any live member may be elected, which covers stale heartbeats and brokerElectionPriority.
- A slave truncates to the prefix that it shares with its master. The real epoch files can truncate
  further, or stop the slave, if a master restarts without the controller noticing.
- A broker that lost its store registers under a new id only after its old id has left the set.
- Consumers, and the confirmOffset that limits them, are omitted. So are name servers.
"""

from collections.abc import Iterator
from typing import Literal

from attrs import evolve, frozen

from splitbrain import (
    Budget,
    Count,
    Environment,
    Expire,
    Id,
    Outcome,
    Outcomes,
    bound,
    poll,
    setting,
    shared,
    timeout,
    tolerates,
    upon,
)
from splitbrain.models.rocketmq.releases import CURRENT, PROPOSED_SET, before, validate
from splitbrain.models.rocketmq.store import NOBODY, Broker, Log, Reports, Store
from splitbrain.properties.election import a_working_leader_is_not_deposed
from splitbrain.properties.rollouts import all_members_rejoin


@frozen
class Controller:
    id: Id
    master: Id | None = None
    epoch: int = 0
    sync_state_set: frozenset[Id] = NOBODY


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    "failed_disks",
    "rollouts",
    "expiries",
    limits={
        "unflushed_writes": "By default a broker acknowledges before it fsyncs; see power_loss.",
        "lost_disks": "The SyncStateSet can shrink to the master, which then has the only copy.",
        "group_becomes_writable, failed_disks": (
            "Heartbeats do not report the disk, so a master that cannot write is not replaced."
        ),
        "group_becomes_writable, crashes": (
            "No master is elected while the only member of the SyncStateSet is down."
        ),
        "group_becomes_writable, rollouts": (
            "No master is elected while the only member of the SyncStateSet is stopped."
        ),
    },
    properties=("group_becomes_writable", "all_members_rejoin"),
)
@frozen
class RocketMQController(Store):
    #: The release. Before 5.1.1 a master does not wait for a slave that is being added to
    #: the set, and brokers are identified by address.
    version: str = CURRENT
    #: Wait for every member of the set instead of inSyncReplicas copies. RocketMQ's default is false.
    all_ack: bool = setting("allAckInSyncStateSet", True)
    #: Elect a broker outside the set if no member is alive.
    unclean_election: bool = setting("enableElectUncleanMaster", False)
    #: The number of brokers with asyncLearner, which never join the set. They are the last ones.
    learners: Count = 0
    #: A healthy slave may lag for haMaxTimeSlaveNotCatchup and leave the set.
    slow_slaves: bool = True
    #: The controller compares the offsets of the last heartbeats. If false, it knows the current ones.
    stale_heartbeats: bool = True
    #: "settled": n1 is the master and the set is full. "fresh": no master has been elected yet.
    start: Literal["settled", "fresh"] = bound("settled")

    environment = Environment(budget=Budget(requests=1, partitions=1))
    properties = (*Store.properties, all_members_rejoin, a_working_leader_is_not_deposed)

    def __attrs_post_init__(self) -> None:
        validate(self.version)
        if self.learners >= self.nodes:
            raise ValueError("at least one broker must not be an asyncLearner")

    @property
    def eligible(self) -> tuple[Id, ...]:
        """The brokers that can join the set."""
        return self.processes()[: self.nodes - self.learners]

    @shared()
    def controller(self, id: Id) -> Controller:
        if self.start == "fresh":
            return Controller(id)
        return Controller(id, self.eligible[0], 1, frozenset(self.eligible))

    def boot(self, id: Id) -> Broker:
        return Broker(id)

    def initial(self, id: Id) -> Broker:
        return self.informed(Broker(id), self.controller(Id("controller", 0)))

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        """The slaves that can join the set are interchangeable."""
        return (self.eligible[1:],) if len(self.eligible) > 2 else ()

    @property
    def copies(self) -> int:
        return 1 if self.all_ack else self.in_sync_replicas

    def awaited(self, s: Broker) -> frozenset[Id]:
        """AutoSwitchHAService.getSyncStateSet: the union of the current and the proposed set."""
        return s.sync_state_set | self.proposal(s) if self.all_ack else NOBODY

    def accepts(self, s: Broker) -> bool:
        """AutoSwitchHAService.inSyncReplicasNums: the larger of the two sets counts."""
        size = max(len(s.sync_state_set), len(self.proposal(s)))
        return s.leads and size >= self.min_in_sync_replicas

    def proposal(self, s: Broker) -> frozenset[Id]:
        """Return the proposed set, if this version takes it into account."""
        return NOBODY if before(self.version, PROPOSED_SET) else s.proposed

    def offset(self, master: Log, slave: Log) -> int:
        """The handshake truncates the slave to the common prefix."""
        return max(end for end in range(len(slave) + 1) if master[:end] == slave[:end])

    def wiped(self, s: Broker) -> Broker:
        """The file brokerIdentity is lost with the store."""
        return evolve(super().wiped(s), registered=before(self.version, PROPOSED_SET))

    def informed(self, s: Broker, controller: Controller) -> Broker:
        """Return the broker in the role that the controller has recorded."""
        s = evolve(s, master=controller.master, proposed=NOBODY, registered=True)
        if s.leads:
            return evolve(s, epoch=controller.epoch, sync_state_set=controller.sync_state_set)
        return evolve(s, epoch=0, sync_state_set=NOBODY, pending=0, acknowledged=0)

    @timeout()
    def sync_metadata(self, s: Broker, controller: Controller) -> Outcomes:
        """A response, a notification or the periodic poll brings the controller's state."""
        if not s.registered and controller.master == s.id:
            return Outcome(s, note="its old id expires", controller=evolve(controller, master=None))
        if controller.master is None or (not s.registered and s.id in controller.sync_state_set):
            return ()
        return Outcome(self.informed(s, controller))

    @upon(Expire)
    def master_inactive(self, s: Controller, peer: Id) -> Outcomes:
        """The master's heartbeats stop, or its connection closes."""
        return Outcome(evolve(s, master=None)) if peer == s.master else ()

    def heartbeat(self, s: Broker) -> int | None:
        """Report the offset, or None if the broker has lost its id."""
        return (0 if self.stale_heartbeats else len(s.log)) if s.registered else None

    def ranks_first(self, offset: int, rivals: list[int]) -> bool:
        """DefaultElectPolicy: the largest offset wins."""
        return all(offset >= rival for rival in rivals)

    @poll(reply=heartbeat)
    def elect_master(
        self, s: Broker, replies: dict[Id, int | None], controller: Controller
    ) -> Outcomes:
        """The controller elects this broker. The first election of a group takes any broker."""
        if controller.master is not None:
            return ()
        offsets = {**replies, s.id: self.heartbeat(s)}
        members = {id for id in controller.sync_state_set if offsets.get(id) is not None}
        anyone = self.unclean_election or not controller.epoch
        candidates = members or (set(offsets) if anyone else set())
        rivals = [offsets[id] or 0 for id in candidates]
        if s.id not in candidates or not self.ranks_first(offsets[s.id] or 0, rivals):
            return ()
        note = "unclean election" if controller.epoch and not members else ""
        controller = evolve(
            controller, master=s.id, epoch=controller.epoch + 1, sync_state_set=frozenset({s.id})
        )
        return Outcome(self.informed(s, controller), note=note, controller=controller)

    @poll(reply=Store.report, when=lambda s: s.leads and not s.proposed)
    def alter_sync_state_set(self, s: Broker, replies: Reports, controller: Controller) -> Outcomes:
        """The controller accepts a set of live brokers from the current master."""
        if controller.master != s.id:
            return ()
        return tuple(
            Outcome(
                evolve(s, proposed=members), controller=evolve(controller, sync_state_set=members)
            )
            for members in self.alterations(s, replies)
            if members != s.sync_state_set and members - {s.id} <= set(replies)
        )

    def alterations(self, s: Broker, replies: Reports) -> Iterator[frozenset[Id]]:
        """Yield the set without disconnected slaves, without a slow one, or with one more."""
        members = s.sync_state_set
        yield members & self.holders(s, replies, 0)
        if self.slow_slaves:
            yield from (members - {id} for id in sorted(members - {s.id}))
        confirmed = len(s.log) - (s.pending if self.all_ack and len(members) > 1 else 0)
        caught_up = self.holders(s, replies, confirmed)
        yield from (members | {id} for id in self.eligible if id in caught_up)

"""RocketMQ in master-slave mode: one broker group with fixed roles and no failover.

Follows CommitLog, GroupTransferService, DefaultHAConnection and DefaultHAClient of RocketMQ 5.3, and
HAConnection of 4.9. The rules of 5.x were compared with running 5.3.3 servers. `nodes`
counts the brokers with one brokerName; the first `masters` of them are masters.

A master appends a message, waits for its disk and its slaves as configured, and responds SEND_OK. No
other response is an acknowledgement. A slave reports the length of its log and receives what follows.
Logs are never compared or truncated. A broker whose disk fails runs on, and stores no further message.

Abstractions:

- A transfer is one step, and so is reading the slaves' offsets and responding.
- Any slave may fall haMaxGapNotInSync behind, so a group that can degrade waits only for
  minInSyncReplicas copies.
- Name servers, consumers and manual promotion are omitted. All slaves replicate from n1.
"""

from typing import Literal

from attrs import frozen

from splitbrain import Budget, Count, Environment, Id, setting, tolerates
from splitbrain.models.rocketmq.releases import CURRENT, QUORUM_ACK, before, validate
from splitbrain.models.rocketmq.store import Broker, Store
from splitbrain.properties.election import one_leader


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    "failed_disks",
    "rollouts",
    limits={
        "unflushed_writes": "By default a broker acknowledges before it fsyncs; see power_loss.",
        "lost_disks": "A master that loses its store stays master, and logs are never compared.",
        "acknowledged_messages_are_online, crashes>1": "Both brokers with a message can be down.",
        "acknowledged_messages_are_online, crashes, rollouts": (
            "Both brokers with a message can be down."
        ),
        "acknowledged_messages_are_online, broker_role=ASYNC_MASTER": (
            "The master acknowledges a message that only it has."
        ),
        "acknowledged_messages_are_online, in_sync_replicas<2": (
            "The master acknowledges a message that only it has."
        ),
    },
    properties=(
        "acknowledged_messages_are_online",
        "acknowledged_records_are_replicated",
        "one_leader",
    ),
)
@frozen
class RocketMQ(Store):
    #: The release. In 4.x a SYNC_MASTER waits for one slave, in 5.x for inSyncReplicas copies.
    version: str = CURRENT
    #: The master's role. An ASYNC_MASTER, RocketMQ's default, waits for no slave.
    broker_role: Literal["SYNC_MASTER", "ASYNC_MASTER"] = setting("brokerRole", "SYNC_MASTER")
    #: The number of brokers whose brokerRole is not SLAVE.
    masters: Count = 1
    #: Wait for as few as minInSyncReplicas copies if slaves lag. Needs enableSlaveActingMaster.
    auto_in_sync_replicas: bool = setting("enableAutoInSyncReplicas", False)
    #: A slave takes over background duties from a failed master. It accepts no messages.
    slave_acting_master: bool = setting("enableSlaveActingMaster", False)
    #: The commit log is replicated externally, so the master waits for no slave.
    duplication: bool = setting("duplicationEnable", False)

    environment = Environment(budget=Budget(requests=2, crashes=1, restarts=1, partitions=1))
    properties = (*Store.properties, one_leader)

    def __attrs_post_init__(self) -> None:
        validate(self.version)
        if self.masters > self.nodes:
            raise ValueError(f"masters must not exceed the {self.nodes} brokers")

    @property
    def copies(self) -> int:
        """CommitLog.needHandleHA and calcNeedAckNums."""
        if self.broker_role == "ASYNC_MASTER":
            return 1
        if before(self.version, QUORUM_ACK):
            return 2
        if self.duplication:
            return 1
        degrades = self.auto_in_sync_replicas and self.slave_acting_master
        return max(1, self.min_in_sync_replicas if degrades else self.in_sync_replicas)

    def initial(self, id: Id) -> Broker:
        if id.number <= self.masters:
            return Broker(id, master=id)
        return Broker(id, master=self.processes()[0] if self.masters else None)

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        """The slaves are interchangeable."""
        slaves = self.processes()[self.masters :]
        return (slaves,) if len(slaves) > 1 else ()

"""Kafka's settings, and how its versions cut the log of a follower.

A follower may have records that its new leader lacks, and has to cut them off. Where, has changed:

- before 0.11, at its own high watermark, which lags behind that of the leader;
- from 0.11, at the end of its last epoch, as the leader tells it (KIP-101);
- from 2.0, where the epochs of both logs part (KIP-279);
- from 2.1, the same, and either side refuses the other if their epochs differ (KIP-320).
"""

from typing import Annotated, Generic, Literal, TypeVar

from attrs import frozen

from splitbrain import AtLeast, Protocol, setting
from splitbrain.models.kafka.partition import Broker, Log, common

S = TypeVar("S")
Version = Literal["3.7", "2.1", "2.0", "0.11", "0.8"]
#: Releases with rules of their own, each up to the next.
VERSIONS = ("0.8", "0.11", "2.0", "2.1", "3.7")


@frozen
class Rules(Protocol[S], Generic[S]):
    #: The producer waits for the whole ISR, the leader, or nothing.
    acks: Literal["all", "1", "0"] = setting("acks", "all")
    #: With acks=all, no record is acknowledged while the ISR is smaller. Kafka's default is 1.
    min_insync_replicas: Annotated[int, AtLeast(1)] = setting("min.insync.replicas", 2)
    #: If no member of the ISR is alive, another replica may lead.
    unclean_leader_election_enable: bool = setting("unclean.leader.election.enable", False)
    #: 1: fsync after every record. 0: the operating system decides when to flush.
    log_flush_interval_messages: Literal[0, 1] = setting("log.flush.interval.messages", 0)
    #: 1: a replica whose removal leaves the ISR below its minimum may still lead (KIP-966).
    eligible_leader_replicas_version: Literal[0, 1] = setting("eligible.leader.replicas.version", 0)
    #: The oldest release with the rules that the brokers follow.
    version: Version = setting("inter.broker.protocol.version", "3.7")

    def since(self, version: str) -> bool:
        return VERSIONS.index(self.version) >= VERSIONS.index(version)

    @property
    def needed(self) -> int:
        """How many replicas must be in sync: since 3.7 no more than there are (KAFKA-15583)."""
        return min(self.min_insync_replicas, self.nodes if self.since("3.7") else 1_000)

    @property
    def fenced(self) -> bool:
        """Whether leaders and followers refuse each other where their epochs differ (KIP-320)."""
        return self.since("2.1")

    def cut(self, s: Broker, its: Log) -> Log:
        """A follower's log without the records that its leader lacks."""
        return s.log[: common(s.log, its) if self.since("2.0") else end_of_epoch(s, its)]


def end_of_epoch(s: Broker, its: Log) -> int:
    """Where the epoch of the follower's last record ends in the leader's log (KIP-101)."""
    if not s.log or not its:
        return s.hw
    if its[-1] == s.log[-1]:
        return len(its)
    return next((at for at, epoch in enumerate(its) if epoch > s.log[-1]), s.hw)

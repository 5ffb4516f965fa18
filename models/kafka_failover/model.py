"""Kafka: one partition under a given set of failures, as the failure table searches it.

The replication rules, versions and sources are those of the model `kafka`, in which any session may
expire at any time. Here a session expires only while its broker is down, paused or cut off from the
controller, so each counterexample shows the failure that causes it. Elections after a failure are
not bounded. Lagging followers and leader rebalancing, which need no failure, occur in the first
`epochs` epochs. `nodes` counts the replicas.

Abstractions:

- The controller does not crash; `kraft` and `zab` check its quorum. Name the role `n` in fault
  budgets, as in `--crashes n=1`.
- A leader acknowledges with acks=all only while it reaches the controller, which holds its ISR. No
  loss is missed: steps on the far side of a symmetric partition commute with those on the
  controller's side, so the search takes them before the partition. `one_broker_acknowledges` does
  count a leader that is cut off.
- From 2.1 on, removing a follower begins no epoch, as in current releases (KAFKA-15021). The model
  `kafka` covers the additional epochs of older ones.
- A leader notices a silent follower at any time. A real one waits until that follower lacks a record.
- A broker whose disk fails exits, as Kafka does once all of its log directories have failed.
- Leadership returns to the preferred replica, n1, whenever that is in sync.
- A rollout stops a broker with its whole log. Controlled shutdown only makes the changes sooner that
  the expiry of its session makes here.
"""

from collections.abc import Iterator, Mapping
from typing import Any, Literal

from attrs import asdict, evolve, frozen

from splitbrain import (
    Budget,
    Count,
    Environment,
    Id,
    Outcome,
    Outcomes,
    ReadinessProbe,
    Restart,
    poll,
    timeout,
    tolerates,
    upon,
)
from splitbrain.models.kafka.model import CONTROLLER, NOBODY, Epochs, Kafka, State
from splitbrain.models.kafka.partition import Broker, Controller, LeaderAndIsr
from splitbrain.models.kafka_failover.guarantees import ReplicaView, every_replica_rejoins
from splitbrain.properties import election, failover
from splitbrain.properties.durability import acknowledged_records_survive

#: The epoch of each registered broker that the controller reaches.
Heartbeats = Mapping[Id, int]


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    "drops",
    "rollouts",
    limits={
        "slow_followers=true, records_can_be_acknowledged, "
        "records_can_be_acknowledged_after_restart": (
            "If healthy followers lag, one failure can take the only in-sync replica."
        ),
        "pauses, records_can_be_acknowledged, records_can_be_acknowledged_after_restart": (
            "The controller stands for a quorum, and no ISR changes while it is paused."
        ),
        "partitions, nodes=2, records_can_be_acknowledged, "
        "records_can_be_acknowledged_after_restart": (
            "One replica is fewer than min.insync.replicas."
        ),
        "partitions, nodes=1, records_can_be_acknowledged, "
        "records_can_be_acknowledged_after_restart": (
            "No other replica can replace one that loses its session."
        ),
        "partial_partitions, records_can_be_acknowledged, "
        "records_can_be_acknowledged_after_restart": (
            "A leader that reaches the controller but no follower is not replaced."
        ),
        "one_way_partitions, records_can_be_acknowledged, "
        "records_can_be_acknowledged_after_restart": (
            "A leader that reaches the controller but no follower is not replaced."
        ),
        "partitions, every_replica_rejoins": "A replica cannot rejoin while it is cut off.",
        "pauses, every_replica_rejoins": (
            "A replica cannot rejoin while it or the controller is paused."
        ),
        "crashes>1, a_running_broker_has_each_record": (
            "A record may be on only min.insync.replicas brokers."
        ),
        "crashes, nodes=1, a_running_broker_has_each_record": "A single replica has no copy.",
        "crashes, min_insync_replicas=1, a_running_broker_has_each_record": (
            "A record may be on the leader alone."
        ),
        "crashes, acks!=all, a_running_broker_has_each_record": (
            "A record may be on the leader alone."
        ),
        "restarts, power_loss=true, log_flush_interval_messages=0, "
        "eligible_leader_replicas_version=0, acknowledged_records_survive, "
        "a_running_broker_has_each_record": (
            "The last in-sync replica leads without its unflushed records (KIP-966)."
        ),
        "restarts>1, power_loss=true, log_flush_interval_messages=0, "
        "acknowledged_records_survive": (
            "Eligible leader replicas tolerate one power loss, not two."
        ),
        "restarts, power_loss=true, log_flush_interval_messages=0, nodes=1, "
        "acknowledged_records_survive": (
            "A power loss takes the unflushed records of the only replica."
        ),
        "lost_disks": (
            "The last in-sync replica leads with an empty log, or the controller, which stands for "
            "a quorum, forgets its epochs."
        ),
        "unflushed_writes": (
            "The controller stands for a quorum that flushes its writes; power_loss models the "
            "brokers' unflushed records."
        ),
        "crashes, records_can_be_acknowledged, topic_becomes_writable": (
            "The controller stands for a quorum, and no ISR changes while it is down."
        ),
        "rollouts, records_can_be_acknowledged, topic_becomes_writable": (
            "The controller stands for a quorum, and no ISR changes while it is down."
        ),
        "crashes, rollouts, a_running_broker_has_each_record": (
            "A record may be on only min.insync.replicas brokers."
        ),
        "rollouts, nodes=1, a_running_broker_has_each_record": "A single replica has no copy.",
    },
    properties=(
        "a_running_broker_has_each_record",
        "records_can_be_acknowledged",
        "records_can_be_acknowledged_after_restart",
        "topic_becomes_writable",
        "every_replica_rejoins",
    ),
    bounds={"nodes": (1, 2, 4, 5)},
)
@frozen
class KafkaFailover(Kafka):
    #: A healthy follower may lag for replica.lag.time.max.ms and leave the ISR.
    slow_followers: bool = True
    #: A crash loses the records that were not fsynced. Otherwise the page cache keeps them.
    power_loss: bool = False
    #: The number of brokers; 0 means enough. With fewer than `nodes` the topic is never created.
    brokers: Count = 0
    #: The condition for the gate `rejoined` of a rollout: registration, or a return to the ISR.
    readiness: Literal["registered", "in-sync"] = "registered"

    environment = Environment(budget=Budget(requests=1, partitions=1))
    properties = (
        failover.one_broker_acknowledges,
        acknowledged_records_survive,
        failover.a_running_broker_has_each_record,
        failover.records_can_be_acknowledged,
        failover.records_can_be_acknowledged_after_restart,
        failover.topic_becomes_writable,
        every_replica_rejoins,
        election.a_working_leader_is_not_deposed,
    )

    leader_or_joiner = Kafka.leader_or_joiner
    isr_or_progress = Kafka.isr_or_progress

    def promises(self) -> tuple[Any, ...]:
        """Check for split brain and data loss by default."""
        return failover.one_broker_acknowledges, acknowledged_records_survive

    @property
    def created(self) -> bool:
        """Whether there is a broker for each replica."""
        return not 0 < self.brokers < self.nodes

    def initial(self, id: Id) -> State:
        """Start with a full ISR, if the topic can be created."""
        if self.created:
            return super().initial(id)
        return Controller(id, (LeaderAndIsr(None, NOBODY),)) if id == CONTROLLER else Broker(id)

    def heartbeat(self, s: Broker) -> int | None:
        """Report the epoch, once the broker has registered."""
        return s.epoch

    # The next three timers of `Kafka` become polls, which see the brokers that are reachable.

    @poll(reply=heartbeat, when=lambda s: s.state.leader is not None)
    def broker_failure(self, s: Controller, replies: Heartbeats) -> Outcomes:  # type: ignore[override]
        """The session of an unreachable broker expires."""
        return tuple(
            Outcome(self.begin(s, state), note=f"the session of {gone} expires")
            for gone in sorted(s.state.isr.difference(replies))
            for state in self.without(s, gone)
        )

    @poll(reply=heartbeat, when=lambda s: s.state.leader is None)
    def broker_startup(self, s: Controller, replies: Heartbeats) -> Outcomes:  # type: ignore[override]
        """An offline partition gets a reachable leader: an eligible one, or else an unclean one."""
        if not self.created:
            return ()
        if clean := sorted((s.state.isr or s.state.elr or s.last_leader).intersection(replies)):
            return tuple(Outcome(self.begin(s, self.elect(s.state, id))) for id in clean)
        return tuple(
            Outcome(self.begin(s, state), note=f"unclean election of {state.leader}")
            for state in self.unclean(s.state)
            if state.leader in replies
        )

    @poll(reply=heartbeat, when=lambda s: len(s.state.isr) > 1)
    def shrink_isr(self, s: Controller, replies: Heartbeats) -> Outcomes:  # type: ignore[override]
        """The leader removes a follower that is slow, or that is about to lose its session."""
        if s.state.leader is None or replies.get(s.state.leader) != s.epoch:
            return ()
        return tuple(
            self.alter(s, s.state.isr - {id}, f"{id} lags behind")
            for id in sorted(s.state.isr - {s.state.leader})
            if (self.slow_followers and s.epoch < self.epochs) or id not in replies
        )

    def current_isr(self, s: State) -> tuple[int, frozenset[Id]] | bool:
        """Report the controller's epoch and ISR, or a broker's presence."""
        return (s.epoch, s.state.isr) if isinstance(s, Controller) else True

    @poll(reply=current_isr, when=lambda s: s.leads)
    def replica_lag_timeout(self, s: Broker, replies: Mapping[Id, Any]) -> Outcomes:
        """The leader notices which followers have stopped or resumed fetching from it."""
        epoch, isr = replies.get(CONTROLLER, (None, NOBODY))
        silent = (s.silent | isr).difference(replies, {s.id})
        if epoch != s.epoch or silent == s.silent:
            return ()
        return Outcome(evolve(s, silent=silent))

    def proposal(self, s: Broker) -> tuple[int | None, frozenset[Id]] | None:
        """Report a leader's epoch and silent followers."""
        return (s.epoch, s.silent) if s.silent else None

    @poll(reply=proposal, when=lambda s: len(s.state.isr) > 1)
    def remove_silent_followers(self, s: Controller, replies: Mapping[Id, Any]) -> Outcomes:
        """The leader removes the followers that do not fetch, even if they keep their sessions."""
        epoch, silent = replies.get(s.state.leader or CONTROLLER, (None, NOBODY))
        if epoch != s.epoch or not (gone := s.state.isr & silent):
            return ()
        note = f"{s.state.leader} gets no fetch from {', '.join(map(str, sorted(gone)))}"
        return self.alter(s, s.state.isr - gone, note)

    def end(self, s: Broker, its: Broker | None) -> int:
        """A silent follower does not catch up."""
        return -1 if its and its.id in s.silent else super().end(s, its)

    def follow(self, s: Broker, epoch: int, leader: Id) -> Broker:
        """Forget the silent followers of the previous epoch."""
        return evolve(super().follow(s, epoch, leader), silent=NOBODY)

    def without(self, s: Controller, gone: Id) -> Iterator[LeaderAndIsr]:
        """Go offline after the last replica of the ISR; `broker_startup` then elects a leader."""
        states = super().without(s, gone)
        return (state for state in states if len(s.state.isr) > 1 or state.leader is None)

    def begin(self, s: Controller, state: LeaderAndIsr) -> Controller:
        """Begin an epoch, unless only a follower leaves.

        Of the ended epoch, only an ISR with which its leader can still acknowledge is kept.
        """
        if self.fenced and state.leader == s.state.leader and state.isr != s.state.isr:
            return self.rewrite(s, state)
        useless = self.fenced and not (s.state.leader and self.awaited(s.state))
        ended = LeaderAndIsr(s.state.leader, NOBODY if useless else s.state.isr)
        return super().begin(self.rewrite(s, ended), state)

    @timeout(when=lambda s: len(s.state.isr) > 1, limit=lambda self, s: s.epoch < self.epochs)
    def leader_rebalance(self, s: Controller) -> Outcomes:
        """The preferred replica is in sync again and takes the leadership back."""
        preferred = self.replicas()[0]
        if preferred not in s.state.isr - {s.state.leader}:
            return ()
        return Outcome(self.begin(s, evolve(s.state, leader=preferred)))

    @poll(reply=Kafka.partition, when=lambda s: s.epoch is not None)
    def leader_and_isr(self, s: Broker, replies: Mapping[Id, Epochs]) -> Outcomes:
        """The controller's request arrives, possibly late."""
        if not self.fenced and s.leader is None and CONTROLLER in replies:
            # Before 2.1 a restarted broker fetches only after the controller has named its leader.
            epoch = len(replies[CONTROLLER]) - 1
            leader = replies[CONTROLLER][epoch].leader
            return Outcome(self.follow(s, epoch, leader)) if leader else ()
        return super().leader_and_isr(s, replies)

    def source(self, s: State) -> Broker | bool | None:
        """Report a leader's log, or the controller's presence."""
        if isinstance(s, Controller):
            return True
        return self.leading(evolve(s, silent=NOBODY))

    @poll(reply=source, when=lambda s: s.epoch is not None)
    def fetch(self, s: Broker, replies: Mapping[Id, Any]) -> Outcomes:
        """A follower truncates or fetches. Only the controller can depose a leader."""
        if s.leads and CONTROLLER not in replies:
            return ()
        return super().fetch(s, {id: its for id, its in replies.items() if id != CONTROLLER})

    @upon(Restart)
    def restart(self, s: Broker) -> Outcomes:
        """A broker restarts with its whole log, unless its machine lost power."""
        s = evolve(s, rejoining=self.readiness == "in-sync")
        return super().restart(s) if self.power_loss else Outcome(s)

    @poll(reply=current_isr, when=lambda s: s.rejoining and s.epoch is not None)
    def rejoin(self, s: Broker, replies: Mapping[Id, Any]) -> Outcomes:
        """A restarted broker sees itself in the ISR."""
        _, isr = replies.get(CONTROLLER, (None, NOBODY))
        return Outcome(evolve(s, rejoining=False)) if s.id in isr else ()

    @upon(ReadinessProbe)
    def ready(self, s: Broker) -> Outcomes:
        """A restarted broker is ready as `readiness` specifies."""
        return () if s.epoch is None or s.rejoining else Outcome(s)

    def awaited(self, state: LeaderAndIsr) -> frozenset[Id] | None:
        """Return the replicas that an acknowledgement waits for, or None if they are too few."""
        if self.acks != "all":
            return NOBODY
        return state.isr if len(state.isr) >= self.needed else None

    def view(self, s: State) -> ReplicaView:
        log = asdict(super().view(s), recurse=False)
        if isinstance(s, Broker):
            return ReplicaView(**log)
        return ReplicaView(**log, awaited=tuple(map(self.awaited, s.epochs)), isr=s.state.isr)

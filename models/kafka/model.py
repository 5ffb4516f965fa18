"""Kafka: can an acknowledged record be lost?

One partition has `nodes` replicas. The controller records its leader, leader epoch and in-sync
replicas (ISR). Producers write to the leader and followers fetch from it. A record is committed once
the whole ISR has it. The leader removes lagging followers from the ISR and adds those that have
caught up. If the leader fails, another member of the ISR leads in a new epoch.

Durability depends on `acks`, `min.insync.replicas`, `unclean.leader.election.enable` and the
replication factor. They mean the same with ZooKeeper and KRaft, except that KRaft had no automatic
unclean election before 3.9. Eligible leader replicas (KIP-966) need KRaft.

Sources: releases 0.8 to 3.9 of apache/kafka (`ReplicaManager`, `Partition`, `KafkaController`,
`PartitionStateMachine`, `AbstractFetcherThread`), KIP-101, 279, 320 and 497, and J. Gustafson's
specifications (hachikuji/kafka-specification), whose published state counts the tests reproduce.

Abstractions:

- The controller and its store are one process. Since 2.1 its writes are conditional on the state's
  version and the controller epoch, so they are totally ordered: see `kafka-controller`. Requests of
  an old controller can still arrive late, so a broker may take an outdated role.
- Any session may expire at any time, whether the broker is down, partitioned or paused;
  `kafka-failover` ties expiry to explicit faults. `--crashes` with `--restarts` is a power loss,
  which loses unflushed records. Any member of the ISR may be elected; Kafka takes the first live one.
- The ISR changes atomically for controller and leader. Since 2.7 (KIP-497) the controller knows
  first; meanwhile the leader waits for the old and the new members, which permits nothing new.
  Before 2.7 the leader wrote to ZooKeeper itself.
- A fetch is one step. A follower learns a new epoch with its first fetch in it, because its role is
  unobservable until then. Before 2.1, when epochs were not compared, that is a separate step.
- A record is identified by its offset and epoch. Idempotent producers, transactions, consumers,
  reassignment and retention are omitted. A follower may exceed replica.lag.time.max.ms at any time.
"""

from collections.abc import Iterator, Mapping
from typing import Any, ClassVar

from attrs import evolve, frozen

from splitbrain import (
    Budget,
    Count,
    Environment,
    Id,
    Outcome,
    Outcomes,
    Restart,
    bound,
    ids,
    meet,
    not_inherited,
    poll,
    request,
    timeout,
    tolerates,
    upon,
)
from splitbrain.models.kafka.partition import Broker, Controller, LeaderAndIsr, common
from splitbrain.models.kafka.rules import Rules
from splitbrain.properties.durability import (
    a_record_is_acknowledged,
    acknowledged_records_are_replicated,
    acknowledged_records_survive,
)
from splitbrain.properties.replication import log_matching
from splitbrain.properties.views.logs import LogView
from splitbrain.spec.properties import Property

CONTROLLER = Id("controller", 0)
State = Broker | Controller
Epochs = tuple[LeaderAndIsr, ...]
NOBODY: frozenset[Id] = frozenset()


def election_note(before: LeaderAndIsr, after: LeaderAndIsr, cause: str) -> str:
    """The cause of a new epoch and, if the leader changes, the reason for the controller's choice."""
    if after.leader == before.leader:
        return cause
    if after.leader is None:
        return f"{cause}; no replica in the ISR can lead"
    if after.leader in before.isr:
        return f"{cause}; elects {after.leader} from the ISR"
    if after.leader in before.elr:
        return f"{cause}; elects {after.leader}, an eligible leader replica"
    return f"{cause}; elects {after.leader} from outside the ISR (unclean)"


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    "drops",
    limits={
        "restarts, acknowledged_records_survive, log_flush_interval_messages=0, "
        "eligible_leader_replicas_version=0": (
            "A restart is a power loss, and the last in-sync replica leads without its unflushed "
            "records (KIP-966)."
        ),
        "restarts>1, acknowledged_records_survive, log_flush_interval_messages=0": (
            "Eligible leader replicas tolerate one power loss, not two."
        ),
        "restarts, acknowledged_records_survive, log_flush_interval_messages=0, nodes=1": (
            "A power loss takes the unflushed records of the only replica."
        ),
        "nodes=1, acknowledged_records_are_replicated": "A single replica has no copy.",
        "lost_disks": (
            "The last in-sync replica leads with an empty log, or the controller, which stands for "
            "a quorum, forgets its epochs."
        ),
        "unflushed_writes": (
            "The controller stands for a quorum that flushes its writes; the model's restarts "
            "already lose the brokers' unflushed records."
        ),
    },
    properties=("log_matching",),
    bounds={"nodes": (1, 2, 4, 5)},
)
@frozen
class Kafka(Rules[State]):
    #: Maximum number of new leader epochs.
    epochs: Count = bound(2)

    environment = Environment(budget=Budget(requests=1))
    properties: ClassVar[tuple[Property, ...]] = (
        acknowledged_records_survive,
        acknowledged_records_are_replicated,
        log_matching,
        a_record_is_acknowledged,
    )

    def promises(self) -> tuple[Any, ...]:
        """Where acks=1 waits for no copy, the loss that comes of it says more than their number."""
        if self.acks == "all" or self.nodes == 1:
            return acknowledged_records_survive, acknowledged_records_are_replicated
        return (acknowledged_records_survive,)

    def replicas(self) -> tuple[Id, ...]:
        """The brokers that have the partition, in the order of its assignment."""
        return ids("n", self.nodes)

    def processes(self) -> tuple[Id, ...]:
        return (CONTROLLER, *self.replicas())

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        """All replicas but the first, which is the preferred leader, are interchangeable."""
        return (self.replicas()[1:],) if self.nodes > 2 else ()

    def boot(self, id: Id) -> State:
        first = LeaderAndIsr(self.replicas()[0], frozenset(self.replicas()))
        return Controller(id, (first,)) if id == CONTROLLER else Broker(id)

    def initial(self, id: Id) -> State:
        """The partition has been created, and everybody knows."""
        s = self.boot(id)
        return evolve(s, epoch=0, leader=self.replicas()[0]) if isinstance(s, Broker) else s

    # -- the controller --------------------------------------------------------------------

    @timeout(when=lambda s: s.state.leader is not None, limit=lambda self, s: s.epoch < self.epochs)
    def broker_failure(self, s: Controller) -> Outcomes:
        """A broker's session expires: it is down, partitioned or paused."""
        outcomes = []
        for gone in sorted(s.state.isr):
            for state in self.without(s, gone):
                note = election_note(s.state, state, f"the session of {gone} ends")
                outcomes.append(Outcome(self.begin(s, state), note=note))
        return tuple(outcomes)

    def without(self, s: Controller, gone: Id) -> Iterator[LeaderAndIsr]:
        """The partition once a broker is gone: another one leads, or else nobody."""
        state = self.sync(s.state, s.state.isr - {gone})
        if state.leader not in (gone, None):
            yield state
            return
        leaders = state.isr or state.elr - {gone}
        yield from (self.elect(state, leader) for leader in sorted(leaders))
        if not state.isr:
            # Without KIP-966 the last one in sync stays so. With it, all that are eligible may be down.
            last = state if self.eligible_leader_replicas_version else s.state
            yield evolve(last, leader=None)
            yield from self.unclean(s.state)

    def sync(self, state: LeaderAndIsr, isr: frozenset[Id]) -> LeaderAndIsr:
        """Change the ISR. While it is below the minimum, a replica that leaves it stays eligible."""
        eligible = self.eligible_leader_replicas_version and len(isr) < self.needed
        return evolve(state, isr=isr, elr=(state.isr | state.elr) - isr if eligible else NOBODY)

    def elect(self, state: LeaderAndIsr, leader: Id) -> LeaderAndIsr:
        return evolve(self.sync(state, state.isr | {leader}), leader=leader)

    def unclean(self, state: LeaderAndIsr) -> Iterator[LeaderAndIsr]:
        """Any other replica, where that is allowed."""
        others = [id for id in self.replicas() if id not in state.isr | state.elr]
        for leader in others if self.unclean_leader_election_enable else ():
            yield LeaderAndIsr(leader, frozenset({leader}))

    @timeout(when=lambda s: s.state.leader is None, limit=lambda self, s: s.epoch < self.epochs)
    def broker_startup(self, s: Controller) -> Outcomes:
        """A broker returns and leads: an eligible one, else the last leader (KIP-966), or any by an
        unclean election."""
        leaders = s.state.isr or s.state.elr or s.last_leader
        clean = (self.elect(s.state, leader) for leader in sorted(leaders))
        return tuple(
            Outcome(self.begin(s, state), note=election_note(s.state, state, "no leader"))
            for state in (*clean, *self.unclean(s.state))
        )

    @timeout(
        when=lambda s: s.state.leader is not None and len(s.state.isr) > 1,
        limit=lambda self, s: s.epoch < self.epochs,
    )
    def leader_rebalance(self, s: Controller) -> Outcomes:
        """Leadership moves to another member of the ISR, as in a preferred leader election."""
        others = sorted(s.state.isr - {s.state.leader})
        return tuple(
            Outcome(self.begin(s, evolve(s.state, leader=id)), note=f"elects {id} from the ISR")
            for id in others
        )

    def begin(self, s: Controller, state: LeaderAndIsr) -> Controller:
        """Write a new epoch to ZooKeeper. The brokers learn of it when they do."""
        return evolve(s, epochs=(*s.epochs, state))

    @timeout(when=lambda s: s.state.leader is not None and len(s.state.isr) > 1)
    def shrink_isr(self, s: Controller) -> Outcomes:
        """The leader drops a follower that has not caught up for replica.lag.time.max.ms."""
        slow = sorted(s.state.isr - {s.state.leader})
        return tuple(self.alter(s, s.state.isr - {id}, f"{id} lags behind") for id in slow)

    def replica(self, s: Broker) -> Broker:
        """The part of a broker's state that other brokers see."""
        return evolve(s, acked=0, unheard=False)

    @not_inherited
    def leader_or_joiner(self, s: Controller, peer: Id, its: Broker) -> Broker | None:
        """Select the current leader, and its followers outside the ISR."""
        state = s.state
        if its.leader != state.leader or (its.epoch != s.epoch and self.fenced):
            return None
        return its if peer == state.leader or peer not in state.isr else None

    @poll(reply=replica, select=leader_or_joiner, when=lambda s: s.state.leader is not None)
    def expand_isr(self, s: Controller, replies: Mapping[Id, Broker]) -> Outcomes:
        """The leader adds a follower that has all committed records and all of older epochs."""
        leader = replies.get(s.state.leader) if s.state.leader else None
        if leader is None or leader.epoch != s.epoch:
            return ()
        start = self.joins_at(leader)
        return tuple(
            outcome
            for id, its in sorted(replies.items())
            if id not in s.state.isr and self.end(leader, its) >= start
            for outcome in self.take_in(s, id)
        )

    def take_in(self, s: Controller, id: Id) -> tuple[Outcome, ...]:
        return (self.alter(s, s.state.isr | {id}, f"{id} has caught up"),)

    def joins_at(self, leader: Broker) -> int:
        """Up to where a follower has the log before it is in sync: KAFKA-7128 added its own epoch."""
        own = sum(epoch != leader.epoch for epoch in leader.log) if self.since("2.1") else 0
        return max(leader.hw, own)

    def alter(self, s: Controller, isr: frozenset[Id], note: str) -> Outcome:
        """Change the ISR within an epoch, for the controller and the leader at once."""
        return Outcome(self.rewrite(s, self.sync(s.state, isr)), note=note)

    def rewrite(self, s: Controller, state: LeaderAndIsr) -> Controller:
        """Write a change within an epoch to ZooKeeper."""
        return evolve(s, epochs=(*s.epochs[:-1], state))

    # -- a broker takes its role ------------------------------------------------------------

    def partition(self, s: Controller) -> Epochs:
        return s.epochs

    @poll(reply=partition, when=lambda s: s.epoch is not None)
    def leader_and_isr(self, s: Broker, replies: Mapping[Id, Epochs]) -> Outcomes:
        """The controller's request arrives. It may be late, or overtaken by the next."""
        epochs = enumerate(replies.get(CONTROLLER, ()))
        own = s.epoch or 0
        newer = [(epoch, state.leader) for epoch, state in epochs if epoch > own]
        return tuple(
            Outcome(self.follow(s, epoch, leader))
            for epoch, leader in newer
            if leader == s.id or (leader and not self.fenced)
        )

    def follow(self, s: Broker, epoch: int, leader: Id) -> Broker:
        """Take a role in a new epoch. Since 2.1 only a leader's high watermark decides anything."""
        hw = 0 if self.fenced and leader != s.id else s.hw
        s = evolve(s, epoch=epoch, leader=leader, acked=0, hw=hw)
        if self.fenced or leader == s.id:
            return evolve(s, parted=False)
        if self.since("0.11"):
            return evolve(s, parted=True)
        return evolve(s, log=s.log[: s.hw])

    @meet(when=lambda s: s.epoch is None, link="round-trip")
    def register(self, s: Broker, controller: Controller) -> Outcomes:
        """A restarted broker registers. The controller first handles it as failed."""
        state, back = controller.state, evolve(s, epoch=controller.epoch)
        if s.id not in state.isr:
            fewer = evolve(state, elr=state.elr - {s.id})
            return Outcome(back, controller=self.rewrite(controller, fewer))
        if state.isr == {s.id} and not self.eligible_leader_replicas_version:
            after = [evolve(state, leader=s.id)]
        else:
            left = self.without(controller, s.id)
            after = [evolve(new, elr=new.elr - {s.id}) for new in left]
        outcomes = []
        for new in after:
            note = election_note(state, new, f"{s.id} has restarted")
            outcomes.append(Outcome(back, controller=self.begin(controller, new), note=note))
        return tuple(outcomes)

    @upon(Restart)
    def restart(self, s: Broker) -> Outcomes:
        """A broker restarts after a power loss, possibly without its unflushed records."""
        kept = [len(s.log)] if self.log_flush_interval_messages else range(len(s.log), -1, -1)
        return tuple(Outcome(evolve(s, log=s.log[:end], hw=min(s.hw, end))) for end in kept)

    # -- the leader ------------------------------------------------------------------------

    @request(when=lambda s: s.leads)
    def produce(self, s: Broker) -> Outcomes:
        """A producer sends a record."""
        note = f"record {len(s.log) + 1}, in epoch {s.epoch or 0}"
        appended = Outcome(evolve(s, log=(*s.log, s.epoch or 0)), note=note)
        lost = Outcome(evolve(s, unheard=True), note="the record is lost in transit")
        return (appended, lost) if self.acks == "0" else appended

    def position(self, s: State) -> Epochs | Broker | None:
        """The controller replies with the ISR of each epoch, and a follower with its progress."""
        if isinstance(s, Controller):
            return s.epochs
        return None if s.leads else self.replica(s)

    @not_inherited
    def isr_or_progress(self, s: Broker, peer: Id, position: Any) -> Epochs | Broker | None:
        """Select the ISR of the leader's epoch, and the followers beyond its high watermark."""
        if peer == CONTROLLER:
            epoch = s.epoch or 0
            return (*[LeaderAndIsr(None, NOBODY)] * epoch, position[epoch])
        return position if self.end(s, position) > s.hw else None

    @poll(reply=position, select=isr_or_progress, when=lambda s: s.leads and s.hw < len(s.log))
    def advance_high_watermark(self, s: Broker, replies: Mapping[Id, Any]) -> Outcomes:
        """The leader commits the records that the whole ISR has, and acknowledges them if the ISR
        is large enough."""
        epochs: Epochs = replies.get(CONTROLLER, ())
        if not epochs or s.epoch is None or (self.fenced and self.acks != "all"):
            return ()
        isr = epochs[s.epoch].isr
        enough = len(isr) >= self.needed
        hw = min([len(s.log), *(self.end(s, replies.get(id)) for id in isr - {s.id})])
        if hw <= s.hw or (self.fenced and not enough):
            return ()
        note = f"in sync {len(isr)} >= min.insync.replicas {self.needed}" if enough else ""
        return Outcome(evolve(s, hw=hw, acked=hw if enough else s.acked), note=note)

    def end(self, s: Broker, its: Broker | None) -> int:
        """Up to where a replica has the log, as far as its leader knows: -1 if it does not fetch."""
        if its is None or its.leader != s.id or its.parted:
            return -1
        if not self.fenced:
            return len(its.log)
        same = common(s.log, its.log)
        return same if its.epoch == s.epoch and same == len(its.log) else -1

    # -- followers -------------------------------------------------------------------------

    def leading(self, s: Broker) -> Broker | None:
        return self.replica(s) if s.leads else None

    @poll(reply=leading, when=lambda s: s.epoch is not None)
    def fetch(self, s: Broker, replies: Mapping[Id, Broker]) -> Outcomes:
        """A follower truncates its divergent records, or fetches the next one."""
        fetched = self.fetched if self.fenced else self.fetched_unfenced
        after = (fetched(s, leader) for _, leader in sorted(replies.items()))
        return tuple(Outcome(new) for new in after if new != s)

    def fetched(self, s: Broker, its: Broker) -> Broker:
        """A broker learns of a newer epoch with its first fetch in it: nobody sees it follow before."""
        if its.epoch is None or s.epoch is None or its.epoch < s.epoch:
            return s
        same = common(s.log, its.log)
        if s.leader != its.id or s.epoch < its.epoch or same < len(s.log):
            return evolve(self.follow(s, its.epoch, its.id), log=s.log[:same])
        return evolve(s, log=its.log[: same + 1])

    def fetched_unfenced(self, s: Broker, its: Broker) -> Broker:
        """Before 2.1, a follower fetches from its assigned leader if that broker believes
        that it leads."""
        if s.leader != its.id:
            return s
        log = its.log[: len(s.log)] if len(s.log) > len(its.log) else s.log
        if s.parted:
            log = self.cut(s, its.log)
        elif len(log) == len(s.log):
            log = (*log, *its.log[len(log) : len(log) + 1])
        return evolve(s, log=log, hw=min(max(s.hw, its.hw), len(log)), parted=False)

    # -- views -----------------------------------------------------------------------------

    def view(self, s: State) -> LogView:
        if isinstance(s, Controller):
            return LogView(id=s.id, member=False)
        log: tuple[tuple[int, Any], ...] = tuple((epoch, None) for epoch in s.log)
        acked = s.acked if self.acks == "all" else len(log) if s.leads else 0
        committed = frozenset(enumerate(log[:acked], 1))
        if s.unheard:
            committed |= {(0, (0, "never appended"))}
        return LogView(
            id=s.id, leads=s.leads, term=s.epoch, follows=s.leader, log=log, committed=committed
        )

"""One Kafka partition, with a controller, in-sync replicas, leader epochs and a high watermark.

A record is represented by the leader epoch in which it was produced.
"""

from attrs import evolve, frozen

from splitbrain import (
    Budget,
    Count,
    Environment,
    FrozenDict,
    Id,
    Outcome,
    Protocol,
    Send,
    bound,
    ids,
    invariant,
    request,
    timeout,
    to,
    upon,
)

EMPTY = FrozenDict()

CONTROLLER = Id("controller", 0)


@frozen
class LeaderAndIsr:
    epoch: int
    leader: Id
    isr: frozenset[Id]


@frozen
class AlterIsr:
    epoch: int
    isr: frozenset[Id]


@frozen
class IsrAltered:
    epoch: int
    isr: frozenset[Id]


@frozen
class Fetch:
    epoch: int
    offset: int
    last_epoch: int


@frozen
class Records:
    epoch: int
    records: tuple[int, ...]
    watermark: int


@frozen
class Diverged:
    epoch: int
    last_epoch: int
    end: int


@frozen
class Controller:
    id: Id
    isr: frozenset[Id]
    epoch: int = 0
    leader: Id | None = None


@frozen
class Broker:
    id: Id
    log: tuple[int, ...] = ()
    watermark: int = 0
    shrinks: int = 0
    epoch: int = 0
    leader: Id | None = None
    isr: frozenset[Id] = frozenset()
    proposed: frozenset[Id] | None = None
    offsets: FrozenDict = EMPTY
    fetching: bool = False


def end_of(log, epoch):
    return sum(record <= epoch for record in log)


def epoch_at(log, offset):
    return log[offset - 1] if offset else 0


def advance(s):
    """Raise the high watermark.

    A replica counts as soon as it is proposed, and until its removal is confirmed.
    """
    followers = (s.isr | (s.proposed or frozenset())) - {s.id}
    reached = min([len(s.log), *(s.offsets.get(id, 0) for id in followers)])
    return evolve(s, watermark=max(s.watermark, reached))


@invariant()
def no_committed_record_is_lost(processes):
    """A leader has every record that was committed in its epoch or before."""
    _, *brokers = processes
    for leader in brokers:
        for other in brokers:
            is_current = leader.leader == leader.id and leader.epoch >= other.epoch
            if is_current and leader.log[: other.watermark] != other.log[: other.watermark]:
                return f"{leader.id} leads without a record below the high watermark of {other.id}"
    return True


@frozen
class Repaired(Protocol):
    epochs: Count = bound(3)
    #: How often each broker may ask to remove a follower.
    shrinks: Count = bound(1)

    environment = Environment(budget=Budget(requests=1))
    properties = (no_committed_record_is_lost,)

    def brokers(self):
        return ids("broker", self.nodes)

    def processes(self):
        return (CONTROLLER, *self.brokers())

    def initial(self, id):
        return Controller(id, frozenset(self.brokers())) if id == CONTROLLER else Broker(id)

    def symmetric(self):
        return (self.brokers(),)

    def has_caught_up(self, s, offset):
        return offset >= s.watermark and offset >= end_of(s.log, s.epoch - 1)

    @timeout(limit=lambda self, s: s.epoch < self.epochs)
    def elect(self, s: Controller):
        return [
            Outcome(
                evolve(s, epoch=s.epoch + 1, leader=id),
                to(self.brokers(), LeaderAndIsr(s.epoch + 1, id, s.isr)),
            )
            for id in self.brokers()
            if id in s.isr and id != s.leader
        ]

    @upon(AlterIsr)
    def alter(self, s: Controller, msg, src):
        if msg.epoch != s.epoch:
            return Outcome(s)
        return Outcome(evolve(s, isr=msg.isr), [Send(src, IsrAltered(s.epoch, msg.isr))])

    @upon(LeaderAndIsr)
    def take_role(self, s: Broker, msg, src):
        if msg.epoch <= s.epoch:
            return Outcome(s)
        s = Broker(s.id, s.log, s.watermark, s.shrinks, msg.epoch, msg.leader)
        return Outcome(advance(evolve(s, isr=msg.isr)) if msg.leader == s.id else s)

    @request(when=lambda s: s.leader == s.id)
    def produce(self, s: Broker):
        return Outcome(advance(evolve(s, log=(*s.log, s.epoch))))

    @timeout(
        when=lambda s: s.leader == s.id and s.proposed is None,
        limit=lambda self, s: s.shrinks < self.shrinks,
    )
    def shrink(self, s: Broker):
        return [
            Outcome(
                evolve(s, proposed=s.isr - {id}, shrinks=s.shrinks + 1),
                [Send(CONTROLLER, AlterIsr(s.epoch, s.isr - {id}))],
            )
            for id in self.brokers()
            if id in s.isr and id != s.id
        ]

    @upon(IsrAltered)
    def confirm(self, s: Broker, msg, src):
        if msg.epoch != s.epoch:
            return Outcome(s)
        return Outcome(advance(evolve(s, isr=msg.isr, proposed=None)))

    @timeout(when=lambda s: s.leader not in (None, s.id) and not s.fetching)
    def fetch(self, s: Broker):
        message = Fetch(s.epoch, len(s.log), epoch_at(s.log, len(s.log)))
        return Outcome(evolve(s, fetching=True), [Send(s.leader, message)])

    @upon(Fetch)
    def serve(self, s: Broker, msg, src):
        if msg.epoch > s.epoch:
            return ()
        if msg.epoch < s.epoch:
            return Outcome(s)
        end = end_of(s.log, msg.last_epoch)
        if end < msg.offset or epoch_at(s.log, end) != msg.last_epoch:
            return Outcome(s, [Send(src, Diverged(s.epoch, epoch_at(s.log, end), end))])
        s, sends = evolve(s, offsets=s.offsets.set(src, msg.offset)), []
        if src not in s.isr and s.proposed is None and self.has_caught_up(s, msg.offset):
            s = evolve(s, proposed=s.isr | {src})
            sends.append(Send(CONTROLLER, AlterIsr(s.epoch, s.proposed)))
        s = advance(s)
        return Outcome(s, [*sends, Send(src, Records(s.epoch, s.log[msg.offset :], s.watermark))])

    @upon(Records)
    def append(self, s: Broker, msg, src):
        if msg.epoch != s.epoch:
            return Outcome(s)
        log = s.log + msg.records
        return Outcome(evolve(s, log=log, watermark=min(msg.watermark, len(log)), fetching=False))

    @upon(Diverged)
    def truncate(self, s: Broker, msg, src):
        if msg.epoch != s.epoch:
            return Outcome(s)
        end = min(msg.end, end_of(s.log, msg.last_epoch))
        return Outcome(evolve(s, log=s.log[:end], watermark=min(s.watermark, end), fetching=False))


@frozen
class Faulty(Repaired):
    """A follower is in sync as soon as it has reached the leader's high watermark (KAFKA-7128)."""

    def has_caught_up(self, s, offset):
        return offset >= s.watermark

"""Zab (Junqueira, Reed and Serafini, 2011): discovery, synchronisation and broadcast.

Any server may try to lead. As in ZooKeeper, a follower keeps its epoch and its history in two files,
and handles nothing between the two writes. A transaction is represented by its epoch.
Zab's channels keep their order, so a message that comes too early waits.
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
    durable,
    invariant,
    request,
    timeout,
    to,
    upon,
)

EMPTY = FrozenDict()


@frozen
class NewEpoch:
    epoch: int


@frozen
class AckEpoch:
    epoch: int
    current: int
    history: tuple[int, ...]


@frozen
class NewLeader:
    epoch: int
    history: tuple[int, ...]


@frozen
class Propose:
    epoch: int
    number: int


@frozen
class Ack:
    epoch: int
    number: int


@frozen
class Commit:
    epoch: int
    number: int


@frozen
class Server:
    id: Id
    accepted: int = durable(0)
    current: int = durable(0)
    history: tuple[int, ...] = durable(())
    delivered: tuple[int, ...] = durable(())
    phase: str = "looking"
    leader: Id | None = None
    writing: NewLeader | None = None
    replies: FrozenDict = EMPTY
    acks: FrozenDict = EMPTY


def join(s, epoch, leader, phase):
    return Server(s.id, epoch, s.current, s.history, s.delivered, phase, leader)


def deliver(s, number):
    return evolve(s, delivered=s.history[:number]) if number > len(s.delivered) else s


def recency(reply):
    return reply.current, reply.history[-1:], len(reply.history)


@invariant()
def primary_integrity(servers):
    """An established leader has every transaction that was delivered in its epoch or before."""
    for leader in servers:
        for other in servers:
            is_current = leader.phase == "leading" and leader.current >= other.accepted
            if is_current and leader.history[: len(other.delivered)] != other.delivered:
                return f"{leader.id} leads without a transaction that {other.id} has delivered"
    return True


@frozen
class Repaired(Protocol[Server]):
    epochs: Count = bound(3)

    environment = Environment(budget=Budget(requests=1, crashes=1, restarts=1))
    properties = (primary_integrity,)

    def initial(self, id):
        return Server(id)

    def symmetric(self):
        return (self.processes(),)

    def first_write(self, s, msg):
        return evolve(s, history=msg.history)

    @timeout(
        when=lambda s: s.phase != "leading" and s.writing is None,
        limit=lambda self, s: s.accepted < self.epochs,
    )
    def campaign(self, s):
        s = join(s, s.accepted + 1, s.id, "discovering")
        s = evolve(s, replies=FrozenDict({s.id: AckEpoch(s.accepted, s.current, s.history)}))
        return Outcome(s, to(self.others(s), NewEpoch(s.accepted)))

    @upon(NewEpoch)
    def promise(self, s, msg, src):
        if s.writing is not None:
            return ()
        if msg.epoch <= s.accepted:
            return Outcome(s)
        s = join(s, msg.epoch, src, "promised")
        return Outcome(s, [Send(src, AckEpoch(msg.epoch, s.current, s.history))])

    @upon(AckEpoch)
    def discover(self, s, msg, src):
        if s.phase != "discovering" or msg.epoch != s.accepted:
            return Outcome(s)
        s = evolve(s, replies=s.replies.set(src, msg))
        if 2 * len(s.replies) <= self.nodes:
            return Outcome(s)
        history = max(s.replies.values(), key=recency).history
        s = evolve(
            s, phase="synchronising", current=s.accepted, history=history, replies=FrozenDict()
        )
        return Outcome(s, to(self.others(s), NewLeader(s.accepted, history)))

    @upon(NewLeader)
    def synchronise(self, s, msg, src):
        if s.writing is not None or msg.epoch > s.accepted:
            return ()
        if msg.epoch < s.accepted or s.phase != "promised" or src != s.leader:
            return Outcome(s)
        return Outcome(evolve(self.first_write(s, msg), writing=msg))

    @timeout(when=lambda s: s.writing is not None)
    def second_write(self, s):
        s = evolve(
            s, current=s.writing.epoch, history=s.writing.history, writing=None, phase="following"
        )
        return Outcome(s, [Send(s.leader, Ack(s.current, len(s.history)))])

    @request(when=lambda s: s.phase == "leading")
    def broadcast(self, s):
        s = evolve(s, history=(*s.history, s.current))
        return Outcome(s, to(self.others(s), Propose(s.current, len(s.history))))

    @upon(Propose)
    def accept(self, s, msg, src):
        if msg.epoch < s.accepted:
            return Outcome(s)
        if msg.epoch > s.accepted or s.phase != "following" or msg.number != len(s.history) + 1:
            return ()
        return Outcome(
            evolve(s, history=(*s.history, msg.epoch)), [Send(src, Ack(msg.epoch, msg.number))]
        )

    @upon(Ack)
    def count(self, s, msg, src):
        if s.phase not in ("synchronising", "leading") or msg.epoch != s.accepted:
            return Outcome(s)
        s = evolve(s, acks=s.acks.set(src, max(msg.number, s.acks.get(src, 0))))
        if 2 * (1 + sum(number >= msg.number for number in s.acks.values())) <= self.nodes:
            return Outcome(s)
        sends = (
            to(self.others(s), Commit(s.current, msg.number))
            if msg.number > len(s.delivered)
            else []
        )
        return Outcome(deliver(evolve(s, phase="leading"), msg.number), sends)

    @upon(Commit)
    def commit(self, s, msg, src):
        if msg.epoch < s.accepted:
            return Outcome(s)
        if msg.epoch > s.accepted or s.phase != "following" or msg.number > len(s.history):
            return ()
        return Outcome(deliver(s, msg.number))


@frozen
class Faulty(Repaired):
    """A follower writes the new epoch before the new history (ZOOKEEPER-4643)."""

    def first_write(self, s, msg):
        return evolve(s, current=msg.epoch)

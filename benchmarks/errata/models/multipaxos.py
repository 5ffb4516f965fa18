"""Multi-Paxos, in which each node is proposer, acceptor and learner.

A ballot is a round and the number of its node.
A command is named after the ballot that first proposed it.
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

Ballot = tuple[int, int]
NO_OP = (0, 0)


@frozen
class Prepare:
    ballot: Ballot


@frozen
class Promise:
    ballot: Ballot
    accepted: FrozenDict


@frozen
class Accept:
    ballot: Ballot
    slot: int
    command: Ballot


@frozen
class Accepted:
    ballot: Ballot
    slot: int


@frozen
class Decide:
    slot: int
    command: Ballot


@frozen
class Node:
    id: Id
    promised: Ballot = durable((0, 0))
    accepted: FrozenDict = durable(FrozenDict())
    decided: FrozenDict = durable(FrozenDict())
    role: str = "follower"
    promises: FrozenDict = EMPTY
    acks: FrozenDict = EMPTY


def observe(s, ballot):
    return (
        evolve(s, promised=ballot, role="follower", acks=FrozenDict()) if ballot > s.promised else s
    )


@invariant()
def agreement(nodes):
    """Nodes decide the same command for each slot."""
    for a in nodes:
        for b in nodes:
            for slot, command in a.decided.items():
                if b.decided.get(slot, command) != command:
                    return f"{a.id} and {b.id} disagree about slot {slot}"
    return True


@frozen
class Repaired(Protocol[Node]):
    nodes: int = 5
    rounds: Count = bound(2)

    environment = Environment(budget=Budget(requests=2))
    properties = (agreement,)

    def initial(self, id):
        return Node(id)

    def first_promises(self, s):
        return FrozenDict({s.id: s.accepted})

    def propose(self, s, slot, command):
        accepted = s.accepted.set(slot, (s.promised, command))
        s = evolve(s, accepted=accepted, acks=s.acks.set(slot, frozenset({s.id})))
        return s, to(self.others(s), Accept(s.promised, slot, command))

    @timeout(when=lambda s: s.role != "leader", limit=lambda self, s: s.promised[0] < self.rounds)
    def campaign(self, s):
        ballot = (s.promised[0] + 1, self.processes().index(s.id) + 1)
        s = evolve(s, promised=ballot, role="candidate", promises=self.first_promises(s))
        return Outcome(s, to(self.others(s), Prepare(ballot)))

    @upon(Prepare)
    def promise(self, s, msg, src):
        if msg.ballot <= s.promised:
            return Outcome(s)
        return Outcome(observe(s, msg.ballot), [Send(src, Promise(msg.ballot, s.accepted))])

    @upon(Promise)
    def collect(self, s, msg, src):
        if s.role != "candidate" or msg.ballot != s.promised:
            return Outcome(s)
        promises = s.promises.set(src, msg.accepted)
        if 2 * len(promises) <= self.nodes:
            return Outcome(evolve(s, promises=promises))
        s, sends = evolve(s, role="leader", promises=FrozenDict()), []
        end = max((slot + 1 for accepted in promises.values() for slot in accepted), default=0)
        for slot in range(end):
            votes = [accepted[slot] for accepted in promises.values() if slot in accepted]
            s, more = self.propose(s, slot, max(votes)[1] if votes else NO_OP)
            sends += more
        return Outcome(s, sends)

    @request(when=lambda s: s.role == "leader")
    def submit(self, s):
        return Outcome(*self.propose(s, len(s.acks), s.promised))

    @upon(Accept)
    def accept(self, s, msg, src):
        if msg.ballot < s.promised:
            return Outcome(s)
        s = evolve(
            observe(s, msg.ballot), accepted=s.accepted.set(msg.slot, (msg.ballot, msg.command))
        )
        return Outcome(s, [Send(src, Accepted(msg.ballot, msg.slot))])

    @upon(Accepted)
    def count(self, s, msg, src):
        if s.role != "leader" or msg.ballot != s.promised or msg.slot in s.decided:
            return Outcome(s)
        s = evolve(s, acks=s.acks.set(msg.slot, s.acks[msg.slot] | {src}))
        if 2 * len(s.acks[msg.slot]) <= self.nodes:
            return Outcome(s)
        _, command = s.accepted[msg.slot]
        return Outcome(
            evolve(s, decided=s.decided.set(msg.slot, command)),
            to(self.others(s), Decide(msg.slot, command)),
        )

    @upon(Decide)
    def learn(self, s, msg, src):
        return Outcome(
            s if msg.slot in s.decided else evolve(s, decided=s.decided.set(msg.slot, msg.command))
        )


@frozen
class Faulty(Repaired):
    """A new ballot keeps the promises of a ballot that failed."""

    def first_promises(self, s):
        return s.promises.set(s.id, s.accepted)

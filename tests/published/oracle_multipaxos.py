"""A replicated register on MultiPaxos, with all that clients see of it.

Rules: the specification MultiPaxos-SMR in tlaplus/Examples, by Guanzhou Hu, with its check that all
answers together are linearizable. Its network is a set of messages that only grows, and leaders count
the answers in it. Here an answer is stored in its sender's state, where the leader reads it.
"""

from collections.abc import Iterable, Sequence
from itertools import permutations
from typing import Literal

from attrs import evolve, frozen

from splitbrain import (
    Environment,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    bound,
    invariant,
    poll,
    shared,
    timeout,
    to,
    upon,
)

#: A ballot, and the command that was voted for in it.
Vote = tuple[int, str]


@frozen(cache_hash=True)
class Prepare:
    ballot: int


@frozen(cache_hash=True)
class Accept:
    ballot: int
    at: int
    command: str


@frozen(cache_hash=True)
class Commit:
    """Its sender is irrelevant."""

    at: int


@frozen(cache_hash=True)
class Slot:
    status: Literal["empty", "preparing", "accepting", "committed"] = "empty"
    command: str = ""
    vote: Vote = (0, "")


@frozen(cache_hash=True)
class Answers:
    """promised: ballots, with the votes before them. accepted: ballots and slots."""

    promised: frozenset[tuple[int, tuple[Vote, ...]]] = frozenset()
    accepted: frozenset[tuple[int, int]] = frozenset()


@frozen(cache_hash=True)
class Replica:
    """value: of the register. committed: how many slots are. prepared: the ballot in which it leads."""

    id: Id
    log: tuple[Slot, ...]
    leader: Id | None = None
    value: str = ""
    committed: int = 0
    prepared: int = 0
    ballot: int = 0
    answers: Answers = Answers()
    done: bool = False


@frozen(cache_hash=True)
class Clients:
    """pending: commands without an answer. seen: a command with what it returned, or with None when it
    was sent. ballots: those that somebody has chosen."""

    id: Id
    pending: tuple[str, ...]
    seen: tuple[tuple[str, str | None], ...] = ()
    ballots: frozenset[int] = frozenset()

    def see(self, command: str, answer: str | None) -> Clients:
        event = (command, answer)
        return self if event in self.seen else evolve(self, seen=(*self.seen, event))


@invariant()
def linearizable(views: Sequence[Replica | Clients]) -> bool:
    """Once all commands have an answer, some order of them explains all answers. [Linearizability]"""
    clients = views[-1]
    assert isinstance(clients, Clients)
    if clients.pending:
        return True
    asked = {c: at for at, (c, answer) in enumerate(clients.seen) if answer is None}
    told = {c: (at, answer) for at, (c, answer) in enumerate(clients.seen) if answer is not None}

    def explains(order: tuple[str, ...]) -> bool:
        value = ""
        for at, command in enumerate(order):
            if told[command][1] != value or any(told[c][0] < asked[command] for c in order[at:]):
                return False
            value = command if command.startswith("w") else value
        return True

    return any(map(explains, permutations(asked)))


def leads(s: Replica) -> bool:
    return s.leader == s.id and s.prepared == s.ballot


@frozen
class MultiPaxos(Protocol[Replica]):
    writes: int = 1
    reads: int = 1
    #: The highest ballot.
    ballots: int = bound(2)

    environment = Environment(network="set")
    properties = (linearizable,)

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        return (self.processes(),)

    def commands(self) -> tuple[str, ...]:
        return (*(f"w{i}" for i in range(self.writes)), *(f"r{i}" for i in range(self.reads)))

    @shared(cut=False)
    def clients(self, id: Id) -> Clients:
        return Clients(id, self.commands())

    def initial(self, id: Id) -> Replica:
        return Replica(id, (Slot(),) * len(self.commands()))

    def view(self, s: Replica | Clients) -> Replica | Clients:
        return s

    def given(self, s: Replica) -> Answers:
        return s.answers

    # -- the first phase -----------------------------------------------------------------------

    def promised(self, s: Replica, ballot: int) -> Replica:
        """The replica once it has promised this ballot."""
        answer = ballot, tuple(slot.vote for slot in s.log)
        log = tuple(
            evolve(slot, status="preparing") if slot.status == "accepting" else slot
            for slot in s.log
        )
        answers = evolve(s.answers, promised=s.answers.promised | {answer})
        return evolve(s, ballot=ballot, log=log, answers=answers)

    @timeout(when=lambda s: s.leader != s.id)
    def stand(self, s: Replica, clients: Clients) -> Outcomes:
        """Choose a ballot that nobody else has."""
        return tuple(
            Outcome(
                evolve(self.promised(s, ballot), leader=s.id, prepared=0),
                to(self.others(s), Prepare(ballot)),
                clients=evolve(clients, ballots=clients.ballots | {ballot}),
            )
            for ballot in range(s.ballot + 1, self.ballots + 1)
            if clients.pending and ballot not in clients.ballots
        )

    @upon(Prepare)
    def prepare(self, s: Replica, msg: Prepare, src: Id, clients: Clients) -> Outcomes:
        if not clients.pending or msg.ballot <= s.ballot:
            return ()
        return Outcome(evolve(self.promised(s, msg.ballot), leader=src))

    def chosen(self, votes: Iterable[Vote]) -> str:
        """The value that must be proposed for a slot with these votes."""
        return max(votes)[1]

    @poll(reply=given, when=lambda s: s.leader == s.id and not s.prepared)
    def lead(self, s: Replica, replies: dict[Id, Answers], clients: Clients) -> Outcomes:
        answers = (s.answers, *replies.values())
        votes = [votes for a in answers for ballot, votes in a.promised if ballot == s.ballot]
        if not clients.pending or 2 * len(votes) <= self.nodes:
            return ()
        log: list[Slot] = []
        sends: list[Accept] = []
        for at, slot in enumerate(s.log):
            command = self.chosen(each[at] for each in votes)
            if slot.status == "preparing" or (slot.status == "empty" and command):
                sends.append(Accept(s.ballot, at, command))
                slot = evolve(slot, status="accepting")
            log.append(evolve(slot, command=command))
        everywhere = [send for message in sends for send in to(self.processes(), message)]
        return Outcome(evolve(s, prepared=s.ballot, log=tuple(log)), everywhere)

    # -- the second phase ----------------------------------------------------------------------

    def accepted(self, s: Replica, ballot: int, at: int, command: str) -> Replica:
        """The replica once it has voted for this command."""
        slot = Slot("accepting", command, (ballot, command))
        answers = evolve(s.answers, accepted=s.answers.accepted | {(ballot, at)})
        return evolve(s, log=(*s.log[:at], slot, *s.log[at + 1 :]), answers=answers)

    @timeout(when=leads)
    def propose(self, s: Replica, clients: Clients) -> Outcomes:
        known = {slot.command for slot in s.log}
        new = [command for command in clients.pending if command not in known]
        empty = [at for at, slot in enumerate(s.log) if slot.status == "empty"]
        if not (new and empty):
            return ()
        at, command = empty[0], new[0]
        sends = to(self.processes(), Accept(s.prepared, at, command))
        after = self.accepted(s, s.prepared, at, command)
        return Outcome(after, sends, clients=clients.see(command, None))

    @upon(Accept)
    def accept(self, s: Replica, msg: Accept, src: Id, clients: Clients) -> Outcomes:
        late = msg.ballot < s.ballot or msg.ballot <= s.log[msg.at].vote[0]
        if not clients.pending or late:
            return ()
        after = self.accepted(s, msg.ballot, msg.at, msg.command)
        return Outcome(evolve(after, leader=src, ballot=msg.ballot))

    # -- commitment ----------------------------------------------------------------------------

    def may_commit(self, s: Replica, at: int) -> bool:
        """Whether this slot is the next one to be committed."""
        return s.committed == at < len(s.log) and s.log[at].status == "accepting"

    def applied(self, s: Replica) -> Replica:
        """The replica once its next slot is committed."""
        at, slot = s.committed, s.log[s.committed]
        value = slot.command if slot.command.startswith("w") else s.value
        log = (*s.log[:at], evolve(slot, status="committed"), *s.log[at + 1 :])
        return evolve(s, log=log, committed=at + 1, value=value)

    @poll(reply=given, when=leads)
    def commit(self, s: Replica, replies: dict[Id, Answers], clients: Clients) -> Outcomes:
        at = s.committed
        votes = sum((s.prepared, at) in a.accepted for a in (s.answers, *replies.values()))
        if not (clients.pending and self.may_commit(s, at)) or 2 * votes <= self.nodes:
            return ()
        command = s.log[at].command
        told = clients.see(command, s.value)
        told = evolve(told, pending=tuple(c for c in told.pending if c != command))
        return Outcome(self.applied(s), to(self.processes(), Commit(at)), clients=told)

    @upon(Commit)
    def learn(self, s: Replica, msg: Commit, clients: Clients) -> Outcomes:
        if not clients.pending or s.leader == s.id or not self.may_commit(s, msg.at):
            return ()
        return Outcome(self.applied(s))

    @timeout(when=lambda s: not s.done)
    def stop(self, s: Replica, clients: Clients) -> Outcomes:
        return () if clients.pending else Outcome(evolve(s, done=True))

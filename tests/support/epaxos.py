"""Recovery of one EPaxos instance, written as a newcomer would: no views, hints or limits.

Source: the explicit-prepare phase of EPaxos (Moraru, Andersen and Kaminsky, SOSP 2013), with separate
ballots for the promise and for the accepted value. It omits the fast path, commit messages and
execution. The dependencies of the command are 0 or 1.
"""

from collections.abc import Sequence

from attrs import evolve, frozen

from splitbrain import Id, Outcome, Protocol, Send, invariant, timeout, to, upon


@frozen
class Replica:
    id: Id
    ballot: int = 0
    accepted_at: int = 0
    deps: int | None = None
    leading: int = 0
    replies: frozenset[tuple[Id, int, int | None]] = frozenset()
    acks: frozenset[Id] = frozenset()
    committed: int | None = None


@frozen
class Prepare:
    ballot: int


@frozen
class PrepareOK:
    ballot: int
    accepted_at: int
    deps: int | None


@frozen
class Accept:
    ballot: int
    deps: int


@frozen
class AcceptOK:
    ballot: int


def same_dependencies(replicas: Sequence[Replica]) -> bool:
    """No two replicas commit different dependencies."""
    return len({replica.committed for replica in replicas} - {None}) <= 1


def joined(s: Replica, ballot: int) -> Replica:
    """The replica after it has given up its own recovery for this ballot."""
    return evolve(s, ballot=ballot, leading=0, replies=frozenset(), acks=frozenset())


@frozen
class EPaxos(Protocol[Replica]):
    #: The highest ballot.
    ballots: int = 3

    properties = (invariant()(same_dependencies),)

    def initial(self, id: Id) -> Replica:
        return Replica(id)

    @timeout(when=lambda self, s: s.ballot < self.ballots and s.committed is None)
    def recover(self, s: Replica) -> Outcome:
        s = joined(s, s.ballot + 1)
        s = evolve(s, leading=s.ballot, replies=frozenset({(s.id, s.accepted_at, s.deps)}))
        return Outcome(s, to(self.others(s), Prepare(s.ballot)))

    @upon(Prepare)
    def prepare(self, s: Replica, msg: Prepare, src: Id) -> Outcome:
        if msg.ballot <= s.ballot:
            return Outcome(s)
        reply = PrepareOK(msg.ballot, s.accepted_at, s.deps)
        return Outcome(joined(s, msg.ballot), [Send(src, reply)])

    @upon(PrepareOK)
    def prepared(self, s: Replica, msg: PrepareOK, src: Id) -> Outcome:
        if msg.ballot != s.leading or s.acks:
            return Outcome(s)
        replies = s.replies | {(src, msg.accepted_at, msg.deps)}
        if 2 * len(replies) <= self.nodes:
            return Outcome(evolve(s, replies=replies))
        accepted = [(ballot, deps) for _, ballot, deps in replies if deps is not None]
        deps = max(accepted)[1] if accepted else s.leading % 2
        s = evolve(s, deps=deps, accepted_at=s.leading, replies=frozenset(), acks=frozenset({s.id}))
        return Outcome(s, to(self.others(s), Accept(s.leading, deps)))

    @upon(Accept)
    def accept(self, s: Replica, msg: Accept, src: Id) -> Outcome:
        if msg.ballot < s.ballot:
            return Outcome(s)
        s = evolve(joined(s, msg.ballot), accepted_at=msg.ballot, deps=msg.deps)
        return Outcome(s, [Send(src, AcceptOK(msg.ballot))])

    @upon(AcceptOK)
    def accepted(self, s: Replica, msg: AcceptOK, src: Id) -> Outcome:
        if msg.ballot != s.leading:
            return Outcome(s)
        acks = s.acks | {src}
        if 2 * len(acks) > self.nodes:
            return Outcome(evolve(s, acks=frozenset(), leading=0, committed=s.deps))
        return Outcome(evolve(s, acks=acks))

"""The competition of Paxos proposers with unbounded ballots, for liveness.

Lamport, "Paxos Made Simple" (2001), sections 2.2 and 2.4. The model `paxos` has bounded ballots,
flexible quorums and separate learners.

A proposer sends Prepare with a new ballot, and with a majority of promises it sends Accept. An acceptor
ignores both once it has promised a higher ballot. A proposer that learns of such a promise retries with
a still higher ballot, so two of them can preempt each other forever. Section 2.4 therefore lets only a
distinguished proposer issue ballots.

Abstractions:

- A proposer retries only when it is preempted, never on a timeout. It learns of that from one atomic
  round of questions, which stands for the acceptors' rejections.
- Proposers are the learners. Each has one value; one that is not distinguished takes no part.
"""

from attrs import evolve, frozen

from splitbrain import (
    Count,
    Environment,
    Epoch,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    Send,
    bound,
    durable,
    epoch_spread,
    ids,
    poll,
    to,
    tolerates,
    upon,
)
from splitbrain.properties.consensus import a_value_is_learned, agreement
from splitbrain.properties.liveness import a_value_is_eventually_learned
from splitbrain.properties.views.consensus import ConsensusView

#: A ballot, and the value that was accepted in it.
Vote = tuple[Epoch, str]


@frozen
class Prepare:
    ballot: Epoch


@frozen
class Promise:
    ballot: Epoch
    vote: Vote | None


@frozen
class Accept:
    ballot: Epoch
    value: str


@frozen
class Accepted:
    ballot: Epoch


@frozen
class Proposer:
    id: Id
    ballot: Epoch | None = durable(None)
    #: The acceptors that have answered in the current phase.
    quorum: frozenset[Id] = frozenset()
    #: In phase 1, the highest vote reported so far.
    highest: Vote | None = None
    #: In phase 2, the proposed value.
    value: str | None = None
    #: Whether it takes part in its ballot.
    active: bool = False
    learned: str | None = None


@frozen
class Acceptor:
    id: Id
    promised: Epoch = durable()
    vote: Vote | None = durable(None)


def _idle(s: Proposer) -> Proposer:
    """A proposer that remembers only its ballot."""
    return evolve(s, quorum=frozenset(), highest=None, value=None, active=False, learned=None)


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    limits={
        "crashes, a_value_is_eventually_learned": (
            "The model does not replace a proposer that has crashed."
        ),
        "pauses, a_value_is_eventually_learned": (
            "The model does not replace a proposer that is paused."
        ),
        "partitions, a_value_is_eventually_learned": (
            "The model does not replace a proposer that is cut off."
        ),
        "unflushed_writes": "The model takes each write to be on disk before its reply.",
        "lost_disks": "An acceptor that loses its promises and votes lets a second value be chosen.",
    },
    voters=("a",),
)
@frozen
class PaxosElection(Protocol[Proposer | Acceptor]):
    #: Number of proposers.
    proposers: Count = bound(2)
    #: How many rounds the ballots of a state may be apart.
    spread: Count = epoch_spread(1)
    #: Only p1 issues ballots.
    distinguished: bool = True

    environment = Environment(network="set")
    properties = (agreement, a_value_is_learned, a_value_is_eventually_learned)

    def acceptors(self) -> tuple[Id, ...]:
        return ids("a", self.nodes)

    def processes(self) -> tuple[Id, ...]:
        return (*ids("p", self.proposers), *self.acceptors())

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        return (self.acceptors(),)

    def initial(self, id: Id) -> Proposer | Acceptor:
        return Proposer(id) if id.kind == "p" else Acceptor(id, Epoch())

    def is_quorum(self, acceptors: frozenset[Id]) -> bool:
        return 2 * len(acceptors) > self.nodes

    def promised(self, s: Acceptor) -> Epoch:
        return s.promised

    def may_propose(self, s: Proposer) -> bool:
        return s.learned is None and (s.id.number == 1 or not self.distinguished)

    @poll(reply=promised, when=may_propose)
    def begin_ballot(self, s: Proposer, promises: dict[Id, Epoch]) -> Outcomes:
        """Phase 1a: start a ballot, or replace one that is preempted by a higher one."""
        known = [*promises.values(), *filter(None, [s.ballot])]
        if not promises or (s.active and max(known) == s.ballot):
            return ()
        ballot = max(known).next(s.id)
        s = evolve(_idle(s), ballot=ballot, active=True)
        return Outcome(s, to(self.acceptors(), Prepare(ballot)))

    @upon(Prepare)
    def prepare(self, s: Acceptor, msg: Prepare, src: Id) -> Outcome:
        """Phase 1b: promise a ballot that is higher than all before."""
        if msg.ballot <= s.promised:
            return Outcome(s)
        return Outcome(evolve(s, promised=msg.ballot), [Send(src, Promise(msg.ballot, s.vote))])

    @upon(Promise)
    def promise(self, s: Proposer, msg: Promise, src: Id) -> Outcome:
        """Phase 2a: with a majority of promises, propose the value of the highest vote, or its own."""
        if not s.active or msg.ballot != s.ballot or s.value is not None:
            return Outcome(s)
        highest = max(filter(None, (s.highest, msg.vote)), default=None)
        s = evolve(s, quorum=s.quorum | {src}, highest=highest)
        if not self.is_quorum(s.quorum):
            return Outcome(s)
        value = highest[1] if highest else f"v{s.id.number}"
        s = evolve(_idle(s), value=value, active=True)
        return Outcome(s, to(self.acceptors(), Accept(msg.ballot, value)))

    @upon(Accept)
    def accept(self, s: Acceptor, msg: Accept, src: Id) -> Outcome:
        """Phase 2b: accept, unless a higher ballot is promised."""
        if msg.ballot < s.promised or s.vote == (msg.ballot, msg.value):
            return Outcome(s)
        s = evolve(s, promised=msg.ballot, vote=(msg.ballot, msg.value))
        return Outcome(s, [Send(src, Accepted(msg.ballot))])

    @upon(Accepted)
    def accepted(self, s: Proposer, msg: Accepted, src: Id) -> Outcome:
        """Learn a value that a majority has accepted."""
        if not s.active or msg.ballot != s.ballot or s.value is None:
            return Outcome(s)
        s = evolve(s, quorum=s.quorum | {src})
        return Outcome(evolve(_idle(s), learned=s.value) if self.is_quorum(s.quorum) else s)

    def view(self, s: Proposer | Acceptor) -> ConsensusView:
        if isinstance(s, Acceptor):
            return ConsensusView(id=s.id)
        learned = frozenset({(1, s.learned)} if s.learned else ())
        return ConsensusView(id=s.id, committed=learned, accepts=False)

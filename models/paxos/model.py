"""Paxos: choose one value despite crashes and message loss.

Lamport, "The Part-Time Parliament" (ACM TOCS 16, 1998), in the terms of "Paxos Made Simple" (2001).
Proposers run ballots with disjoint numbers. Acceptors persist their promises and accepted values.

Phase 1. A proposer sends Prepare with a new number. An acceptor that has seen no higher one
promises to reject lower ballots, and reports its accepted value and ballot. Phase 2. With the
promises of a quorum, the proposer proposes the reported value of the highest ballot, or its own if
none was reported. An acceptor accepts unless it has promised a higher ballot. A value accepted by a
quorum in one ballot is chosen. Its proposer learns it and informs the others (section 2.3, the
distinguished learner).

A chosen value stays chosen because every phase 1 quorum intersects every phase 2 quorum, so a later
proposer adopts it. Howard, Malkhi and Spiegelman, "Flexible Paxos" (2016), showed that this
suffices. Quorums of the same phase may be disjoint, so `phase1_quorums` and `phase2_quorums` are
separate parameters.

Abstractions. Proposers `p1`, `p2`, ... (also the learners) and acceptors `a1`, ... (which `nodes`
counts) are separate processes; co-location would only correlate their crashes. Each proposer has
one client value, `v1`, `v2`, .... It can start a ballot at any time until it learns a value.
`ballots` bounds the numbers; skipping numbers would add no behaviour. The set network covers loss,
duplication and delay. Rejections are not sent, because they would only end a ballot sooner.
Termination is not guaranteed: two proposers can preempt each other forever.
"""

from itertools import combinations
from typing import Any

from attrs import evolve, frozen

from splitbrain import (
    Count,
    Environment,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    Restart,
    Send,
    bound,
    durable,
    ids,
    refines,
    timeout,
    to,
    tolerates,
    upon,
)
from splitbrain.errors import UsageError
from splitbrain.models.paxos import specifications as specs
from splitbrain.properties import consensus as promised
from splitbrain.properties.views.consensus import ConsensusView
from splitbrain.spec.added_fields import rebuilt

#: A value and the ballot in which it was accepted.
Vote = tuple[int, str]


@frozen
class Prepare:
    """Phase 1a: requests a promise for this ballot."""

    ballot: int


@frozen
class Promise:
    """Phase 1b: a promise to reject lower ballots, with the last accepted proposal."""

    ballot: int
    vote: Vote | None


@frozen
class Accept:
    """Phase 2a: proposes a value in this ballot."""

    ballot: int
    value: str


@frozen
class Accepted:
    """Phase 2b: the acceptor has accepted this ballot's proposal."""

    ballot: int


@frozen
class Chosen:
    """Announces the chosen value to a learner."""

    value: str


@frozen
class Proposer:
    id: Id
    #: Its last ballot. It is durable, so that a restart reuses no number.
    ballot: int = durable(0)
    #: Whether it is in phase 1.
    preparing: bool = False
    #: The acceptors that have promised, and the proposals that they reported.
    promises: frozenset[Id] = frozenset()
    reported: frozenset[Vote] = frozenset()
    #: The value that it proposes in phase 2, and the acceptors that have accepted it.
    value: str | None = None
    accepts: frozenset[Id] = frozenset()
    #: The values that it has learned.
    learned: frozenset[str] = frozenset()


@frozen
class Acceptor:
    id: Id
    #: The highest ballot that it has promised.
    promised: int = durable(0)
    #: The last proposal that it has accepted.
    vote: Vote | None = durable(None)


def quorums(text: str, acceptors: tuple[Id, ...]) -> tuple[frozenset[Id], ...]:
    """Parse a quorum system into its minimal quorums. Raises UsageError."""
    count = len(acceptors)
    if text == "majority" or text.isdecimal():
        size = count // 2 + 1 if text == "majority" else int(text)
        if 0 < size <= count:
            return tuple(map(frozenset, combinations(acceptors, size)))
    by_name = {str(id): id for id in acceptors}
    names = [[name.strip() for name in part.split("+")] for part in text.split(",")]
    if not all(name in by_name for part in names for name in part):
        raise UsageError(
            f"{text!r} is not a quorum system of {count} acceptors: write majority, a size (1 to"
            f" {count}), or the quorums by name, as in a1+a2, a1+a3"
        )
    return tuple(frozenset(by_name[name] for name in part) for part in names)


def consensus(model: "Paxos") -> specs.Consensus:
    """Consensus on the values of this model."""
    values = [own_value(Proposer(id)) for id in model.learners()]
    return specs.Consensus(values, quorums(model.phase2_quorums, model.acceptors()))


def voting(model: "Paxos") -> specs.Voting:
    """Voting with the parameters of this model."""
    promising = quorums(model.phase1_quorums, model.acceptors())
    return specs.Voting(model.acceptors(), consensus(model).values, model.ballots, promising)


REFINEMENTS = (
    refines(consensus, specs.chosen_values, folds=[specs.votes_cast]),
    refines(voting, specs.voting_state, folds=[specs.votes_cast]),
)


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    limits={
        "unflushed_writes": "The model takes each write to be on disk before its reply.",
        "lost_disks": "An acceptor that loses its promises and votes lets a second value be chosen.",
    },
    voters=("a",),
)
@frozen
class Paxos(Protocol[Proposer | Acceptor]):
    #: Number of proposers.
    proposers: Count = bound(2)
    #: The highest ballot number.
    ballots: Count = bound(2)
    #: The quorums whose promises a proposer needs: "majority", a size, or a list such as "a1+a2,
    #: a3+a4". If one is disjoint from a phase 2 quorum, two values can be chosen.
    phase1_quorums: str = "majority"
    #: The quorums that must accept a value for it to be chosen, in the same syntax.
    phase2_quorums: str = "majority"
    #: An acceptor repeats its promise for the same ballot, in case the first was lost. This is safe
    #: if no two proposers share a ballot number.
    repeat_promise: bool = False

    environment = Environment(network="set")
    properties = (
        promised.agreement,
        promised.integrity,
        promised.validity,
        promised.one_value_per_ballot,
        promised.ballots_never_fall,
        promised.learners_agree,
        promised.no_needless_ballot,
        promised.a_value_is_learned,
        promised.a_later_ballot_adopts_a_value,
        *REFINEMENTS,
    )

    def promises(self) -> tuple[Any, ...]:
        """All except the refinements, and `no_needless_ballot`, which excludes premature timeouts."""
        return tuple(
            p for p in self.properties if p not in (promised.no_needless_ballot, *REFINEMENTS)
        )

    def __attrs_post_init__(self) -> None:
        for text in (self.phase1_quorums, self.phase2_quorums):
            quorums(text, self.acceptors())

    def acceptors(self) -> tuple[Id, ...]:
        return ids("a", self.nodes)

    def learners(self) -> tuple[Id, ...]:
        return ids("p", self.proposers)

    def processes(self) -> tuple[Id, ...]:
        return (*self.learners(), *self.acceptors())

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        """Acceptors, unless quorums name them; proposers differ by the order of their ballots."""
        texts = self.phase1_quorums, self.phase2_quorums
        alike = all(text == "majority" or text.isdecimal() for text in texts)
        return (self.acceptors(),) if alike else ()

    def initial(self, id: Id) -> Proposer | Acceptor:
        return Proposer(id) if id.kind == "p" else Acceptor(id)

    def is_quorum(self, text: str, ids: frozenset[Id]) -> bool:
        acceptors = self.acceptors()
        # A proof can follow a count of the members, but not a list of all quorums.
        members = ids & frozenset(acceptors)
        if text == "majority":
            return 2 * len(members) > len(acceptors)
        if text.isdecimal():
            return len(members) >= int(text)
        return any(quorum <= ids for quorum in quorums(text, acceptors))

    # -- phase 1 ---------------------------------------------------------------------------

    def next_ballot(self, s: Proposer) -> int:
        """The proposer's next ballot. Proposers use disjoint sets of numbers (2.5)."""
        return s.ballot + self.proposers if s.ballot else s.id.number

    @timeout(
        when=lambda s: not s.learned,
        limit=lambda self, s: self.next_ballot(s) <= self.ballots,
    )
    def begin_ballot(self, s: Proposer) -> Outcomes:
        """Start a new ballot while no value is known to be chosen (2.2, phase 1a)."""
        ballot = self.next_ballot(s)
        s = rebuilt(s, Proposer(s.id, ballot, preparing=True))
        return Outcome(s, to(self.acceptors(), Prepare(ballot)))

    @upon(Prepare)
    def prepare(self, s: Acceptor, msg: Prepare, src: Id) -> Outcomes:
        """Promise, if the number is higher than any promised before (2.2, phase 1b)."""
        again = self.repeat_promise and msg.ballot == s.promised
        if msg.ballot <= s.promised and not again:
            return Outcome(s, note=f"ballot {msg.ballot} <= promised {s.promised}")
        s = evolve(s, promised=msg.ballot)
        return Outcome(s, [Send(src, Promise(msg.ballot, s.vote))])

    @upon(Promise)
    def promise(self, s: Proposer, msg: Promise, src: Id) -> Outcomes:
        """With the promises of a quorum, propose a value (2.2, phase 2a)."""
        if not self.waits_for(s, msg):
            return Outcome(s)
        reported = s.reported | ({msg.vote} if msg.vote else frozenset())
        s = evolve(s, promises=s.promises | {src}, reported=reported)
        return self.ask(s) if self.is_quorum(self.phase1_quorums, s.promises) else Outcome(s)

    def waits_for(self, s: Proposer, msg: Promise) -> bool:
        """Whether a promise is for the current ballot."""
        return s.preparing and msg.ballot == s.ballot

    def ask(self, s: Proposer) -> Outcomes:
        """Propose the value of the highest-numbered reported proposal, or else its own (P2c)."""
        return self.propose(s, max(s.reported)[1] if s.reported else own_value(s))

    def propose(self, s: Proposer, value: str) -> Outcome:
        """Send Accept with this value to all acceptors."""
        heard = ", ".join(f"{value} of ballot {ballot}" for ballot, value in sorted(s.reported))
        note = (
            f"promised by {len(s.promises)}, {f'reported {heard}' if heard else 'nothing reported'}"
        )
        s = rebuilt(s, Proposer(s.id, s.ballot, value=value, learned=s.learned))
        return Outcome(s, to(self.acceptors(), Accept(s.ballot, value)), note)

    # -- phase 2 ---------------------------------------------------------------------------

    @upon(Accept)
    def accept(self, s: Acceptor, msg: Accept, src: Id) -> Outcomes:
        """Accept, unless a higher number was promised (2.2, phase 2b)."""
        if not self.may_accept(s, msg.ballot):
            return Outcome(s, note=f"ballot {msg.ballot} < promised {s.promised}")
        return Outcome(self.cast_vote(s, msg), [Send(src, Accepted(msg.ballot))])

    def may_accept(self, s: Acceptor, ballot: int) -> bool:
        """P1a: whether the acceptor has promised no higher ballot."""
        return ballot >= s.promised

    def cast_vote(self, s: Acceptor, msg: Accept) -> Acceptor:
        """Record an accepted proposal. Accepting a ballot also promises it."""
        return evolve(s, promised=max(s.promised, msg.ballot), vote=(msg.ballot, msg.value))

    @upon(Accepted)
    def accepted(self, s: Proposer, msg: Accepted, src: Id) -> Outcomes:
        """Learn and announce a value that a quorum has accepted (2.3)."""
        value, accepts = s.value, s.accepts | {src}
        if value is None or msg.ballot != s.ballot:
            return Outcome(s)
        if not self.is_quorum(self.phase2_quorums, accepts):
            return Outcome(evolve(s, accepts=accepts))
        others = [id for id in self.learners() if id != s.id]
        s = evolve(s, learned=s.learned | {value}, value=None, accepts=frozenset())
        return Outcome(s, to(others, Chosen(value)), f"accepted by {len(accepts)}")

    @upon(Chosen)
    def chosen(self, s: Proposer, msg: Chosen, src: Id) -> Outcomes:
        """Learn a chosen value from another proposer. A ballot in progress continues."""
        return Outcome(evolve(s, learned=s.learned | {msg.value}))

    # -- crashes ---------------------------------------------------------------------------

    @upon(Restart)
    def restart(self, s: Acceptor) -> Outcomes:
        """Restart with the durable state."""
        return Outcome(s)

    def view(self, s: Proposer | Acceptor) -> ConsensusView:
        if isinstance(s, Acceptor):
            accepted = frozenset({(1, *s.vote)}) if s.vote else frozenset()
            return ConsensusView(id=s.id, ballot=s.promised, accepted=accepted)
        return ConsensusView(
            id=s.id,
            ballot=s.ballot,
            proposed=frozenset({own_value(s)}) if s.ballot else frozenset(),
            committed=frozenset((1, value) for value in s.learned),
            version=int(bool(s.learned)),
            accepts=False,
        )


def own_value(s: Proposer) -> str:
    """The value that this proposer's client submits."""
    return f"v{s.id.number}"

"""One height of Tendermint (Buchman, Kwon and Milosevic, 2018), with one Byzantine validator of four.

Votes for nil only serve to end a round, so they are left out: a round may time out at any moment.
"""

from attrs import evolve, frozen

from splitbrain import (
    Count,
    FrozenDict,
    Id,
    Outcome,
    Protocol,
    bound,
    ids,
    invariant,
    timeout,
    to,
    upon,
)

EMPTY = FrozenDict()

TRAITOR = Id("traitor", 0)
VALUES = ("a", "b")


@frozen
class Proposal:
    round: int
    value: str
    valid_round: int


@frozen
class Prevote:
    round: int
    value: str


@frozen
class Precommit:
    round: int
    value: str


@frozen
class Validator:
    id: Id
    round: int = 0
    step: str = "propose"
    locked: str | None = None
    locked_round: int = -1
    valid: str | None = None
    valid_round: int = -1
    proposals: FrozenDict = EMPTY
    votes: frozenset[tuple[Id, Prevote | Precommit]] = frozenset()
    decision: str | None = None


@frozen
class Traitor:
    id: Id
    sent: frozenset[Proposal | Prevote | Precommit] = frozenset()


@invariant()
def agreement(processes):
    """No two correct validators decide differently."""
    *validators, _ = processes
    return len({v.decision for v in validators} - {None}) < 2 or "both values are decided"


@frozen
class Repaired(Protocol):
    nodes: int = 4
    rounds: Count = bound(3)

    properties = (agreement,)

    def validators(self):
        return ids("v", self.nodes - 1)

    def processes(self):
        return (*self.validators(), TRAITOR)

    def initial(self, id):
        return Traitor(id) if id == TRAITOR else Validator(id)

    def proposer(self, round):
        return self.processes()[round % self.nodes]

    def has_quorum(self, s, vote):
        return 3 * sum(cast == vote for _, cast in s.votes) > 2 * self.nodes

    def may_prevote(self, s, proposal):
        return s.locked_round <= proposal.valid_round or s.locked == proposal.value

    def react(self, s, *messages):
        """Apply the rules of lines 22, 28, 36 and 49 of the paper's algorithm."""
        messages = list(messages)
        proposal = s.proposals.get(s.round)
        if proposal is not None:
            value = proposal.value
            earlier = proposal.valid_round
            if s.step == "propose" and (earlier < 0 or self.has_quorum(s, Prevote(earlier, value))):
                s = evolve(s, step="prevote")
                if self.may_prevote(s, proposal):
                    messages.append(Prevote(s.round, value))
                    s = evolve(s, votes=s.votes | {(s.id, messages[-1])})
            if s.step == "prevote" and self.has_quorum(s, Prevote(s.round, value)):
                messages.append(Precommit(s.round, value))
                s = evolve(s, step="precommit", votes=s.votes | {(s.id, messages[-1])})
                s = evolve(s, locked=value, locked_round=s.round, valid=value, valid_round=s.round)
        for proposal in s.proposals.values():
            if s.decision is None and self.has_quorum(s, Precommit(proposal.round, proposal.value)):
                s = evolve(s, decision=proposal.value)
        peers = [id for id in self.validators() if id != s.id]
        return Outcome(s, [send for message in messages for send in to(peers, message)])

    @timeout(
        when=lambda self, s: (
            s.decision is None and self.proposer(s.round) == s.id and s.round not in s.proposals
        )
    )
    def propose(self, s: Validator):
        proposals = [
            Proposal(s.round, value, s.valid_round) for value in ((s.valid,) if s.valid else VALUES)
        ]
        return [self.react(evolve(s, proposals=s.proposals.set(s.round, p)), p) for p in proposals]

    @timeout(when=lambda s: s.decision is None, limit=lambda self, s: s.round + 1 < self.rounds)
    def next_round(self, s: Validator):
        return self.react(evolve(s, round=s.round + 1, step="propose"))

    @upon(Proposal)
    def on_proposal(self, s: Validator, msg, src):
        if s.decision is not None or src != self.proposer(msg.round) or msg.round in s.proposals:
            return Outcome(s)
        return self.react(evolve(s, proposals=s.proposals.set(msg.round, msg)))

    @upon(Prevote)
    def on_prevote(self, s: Validator, msg, src):
        return Outcome(s) if s.decision else self.react(evolve(s, votes=s.votes | {(src, msg)}))

    @upon(Precommit)
    def on_precommit(self, s: Validator, msg, src):
        return Outcome(s) if s.decision else self.react(evolve(s, votes=s.votes | {(src, msg)}))

    @timeout()
    def lie(self, s: Traitor):
        """Sign any message. The network decides who sees it, and when."""
        messages = []
        for round in range(self.rounds):
            for value in VALUES:
                messages += [Prevote(round, value), Precommit(round, value)]
                if self.proposer(round) == s.id:
                    messages += [Proposal(round, value, earlier) for earlier in range(-1, round)]
        return [
            Outcome(evolve(s, sent=s.sent | {message}), to(self.validators(), message))
            for message in messages
            if message not in s.sent
        ]


@frozen
class Faulty(Repaired):
    """A quorum of prevotes from any earlier round overrides a lock.

    Line 29 of the algorithm lacks its comparison of rounds.
    """

    def may_prevote(self, s, proposal):
        return proposal.valid_round >= 0 or s.locked in (None, proposal.value)

"""Non-blocking atomic commitment: participants decide even if the coordinator crashes.

Babaoglu and Toueg, "Non-blocking atomic commitment" (Mullender, Distributed Systems, 2nd edition,
1993), as specified by ACP_NB and ACP_NB_WRONG in tlaplus/Examples. The coordinator requests votes,
commits if all are yes, and broadcasts the decision. A participant forwards the decision to all
others before deciding. So if any participant has decided, every survivor receives the decision; and
if the coordinator has crashed and no survivor knows a decision, aborting is safe. Two-phase commit
blocks in this case (`splitbrain.models.two_phase_commit.model`).

Timing assumption. The system is synchronous (`timing`): every message is handled before any
timeout. The three timeouts read directly which processes are running and know a decision, to
represent a sufficient wait. Asynchronous timing and partitions violate the assumption, as a
catalogue scope shows. The protocol also assumes reliable links.

Abstractions. A broadcast takes one step per message, so its sender can crash partway. No process
restarts. Votes are nondeterministic, and a participant that votes no decides at once. The processes
are the coordinator `c` and the participants `p1` to `pN`, which `nodes` counts. The tests also
contain the published specification, in which messages are shared variables, the coordinator decides
in a separate step, and the faulty participant can forward "undecided". Its counts therefore differ,
and its counterexample is one step longer.
"""

from attrs import evolve, frozen

from splitbrain import (
    Budget,
    Environment,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    Send,
    durable,
    ids,
    poll,
    timeout,
    tolerates,
    upon,
)
from splitbrain.properties import atomic_commit as promised
from splitbrain.properties.views.transactions import TransactionView

C = Id("c", 0)
COMMIT, ABORT = "committed", "aborted"


@frozen
class VoteRequest:
    """Requests a participant's vote."""


@frozen
class Yes:
    """A yes vote."""


@frozen
class No:
    """A no vote: the participant has aborted."""


@frozen
class Decision:
    """The decision, from the coordinator or forwarded by a participant."""

    outcome: str


@frozen
class Coordinator:
    id: Id
    #: The recipients so far of the current broadcast: first vote requests, then the decision.
    told: frozenset[Id] = frozenset()
    #: The participants that have voted yes.
    yes: frozenset[Id] = frozenset()
    decision: str = ""


@frozen
class Participant:
    id: Id
    voted: bool = durable(False)
    decision: str = durable("")
    #: The decision that it has received, and the participants to which it has forwarded it.
    heard: str = ""
    told: frozenset[Id] = frozenset()


Process = Coordinator | Participant


@tolerates(
    "duplicates",
    limits={
        "restarts, consistent, everybody_decides, never_blocked, everybody_can_decide, "
        "nobody_stays_blocked": (
            "The model omits the recovery protocol: a restarted process forgets the decision that "
            "it was sending."
        ),
        "partitions, consistent, everybody_decides, never_blocked, everybody_can_decide, "
        "nobody_stays_blocked": (
            "The protocol assumes reliable links, and takes an unreachable process for crashed."
        ),
        "drops, consistent, everybody_decides, never_blocked, everybody_can_decide, "
        "nobody_stays_blocked": "The protocol assumes reliable links, and resends nothing.",
        "early_timeouts, consistent": "A participant may abort while a commit is still in flight.",
        "lost_disks": "A participant that loses its disk forgets its vote and its decision.",
        "unflushed_writes": "Votes and decisions are stable, and the model has no separate flush.",
        "pauses, consistent, everybody_decides, never_blocked, everybody_can_decide, "
        "nobody_stays_blocked": (
            "The protocol assumes synchrony, and takes a paused process for crashed."
        ),
    },
)
@frozen
class NonBlockingCommit(Protocol[Process]):
    nodes: int = 2

    environment = Environment(timing="synchronous", links="reliable", budget=Budget(crashes=3))
    properties = (
        promised.consistent,
        promised.commit_needs_all_votes,
        promised.decisions_stay,
        promised.everybody_decides,
        promised.never_blocked,
        promised.everybody_can_decide,
        promised.nobody_stays_blocked,
        promised.a_transaction_commits,
        promised.a_transaction_aborts,
    )

    def participants(self) -> tuple[Id, ...]:
        return ids("p", self.nodes)

    def processes(self) -> tuple[Id, ...]:
        return (C, *self.participants())

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        return (self.participants(),)

    def initial(self, id: Id) -> Process:
        return Coordinator(id) if id == C else Participant(id)

    def send_next(self, s: Process, message: VoteRequest | Decision) -> Outcomes:
        """Continue a broadcast with any one of the remaining recipients."""
        missing = [id for id in self.participants() if id != s.id and id not in s.told]
        return tuple(Outcome(evolve(s, told=s.told | {id}), [Send(id, message)]) for id in missing)

    # -- the coordinator -------------------------------------------------------------------

    @timeout(when=lambda s: not s.decision)
    def ask(self, s: Coordinator) -> Outcomes:
        """Request the votes, one by one."""
        return self.send_next(s, VoteRequest())

    @upon(Yes)
    def yes(self, s: Coordinator, msg: Yes, src: Id) -> Outcomes:
        """Commit, once all have voted yes."""
        if s.decision:
            return Outcome(s)
        s = evolve(s, yes=s.yes | {src})
        if len(s.yes) < self.nodes:
            return Outcome(s)
        return Outcome(self.decided(s, COMMIT), note=f"yes {self.nodes} of {self.nodes}")

    @upon(No)
    def no(self, s: Coordinator, msg: No, src: Id) -> Outcomes:
        """Abort on the first no vote."""
        return Outcome(s if s.decision else self.decided(s, ABORT))

    def decided(self, s: Coordinator, decision: str) -> Coordinator:
        return evolve(s, told=frozenset(), yes=frozenset(), decision=decision)

    def known(self, s: Process) -> str:
        """Reply to a poll with the decision received. A unilateral abort does not count, because no
        process waits for it."""
        return s.decision if isinstance(s, Coordinator) else s.heard

    @poll(reply=known, when=lambda s: not s.decision)
    def vote_is_overdue(self, s: Coordinator, replies: dict[Id, str]) -> Outcomes:
        """Abort if all votes were requested and a participant crashed without voting."""
        missing = [id for id in self.participants() if id not in s.yes]
        if len(s.told) < self.nodes or all(id in replies for id in missing):
            return ()
        return Outcome(self.decided(s, ABORT))

    @timeout(when=lambda s: bool(s.decision))
    def tell(self, s: Coordinator) -> Outcomes:
        """Broadcast the decision, one by one."""
        return self.send_next(s, Decision(s.decision))

    # -- participants ----------------------------------------------------------------------

    @upon(VoteRequest)
    def vote(self, s: Participant, msg: VoteRequest, src: Id) -> Outcomes:
        """Vote yes, or vote no and abort."""
        if s.voted or s.decision:
            return Outcome(s)
        s = evolve(s, voted=True)
        no = Outcome(evolve(s, voted=False, decision=ABORT), [Send(src, No())])
        return (Outcome(s, [Send(src, Yes())]), no)

    @upon(Decision)
    def decision_arrives(self, s: Participant, msg: Decision, src: Id) -> Outcomes:
        """Adopt the first decision received from any process."""
        return Outcome(s if s.heard else self.hear(s, msg.outcome))

    def hear(self, s: Participant, outcome: str) -> Participant:
        """Store a decision for forwarding, without deciding yet."""
        return evolve(s, heard=outcome)

    @timeout(when=lambda s: bool(s.heard))
    def pass_on(self, s: Participant) -> Outcomes:
        """Forward the decision to the other participants, one by one."""
        return self.send_next(s, Decision(s.heard))

    @timeout(when=lambda s: bool(s.heard) and not s.decision)
    def decide(self, s: Participant) -> Outcomes:
        """Decide after forwarding the decision to all others."""
        return Outcome(self.end(s)) if len(s.told) == self.nodes - 1 else ()

    def end(self, s: Participant) -> Participant:
        """Apply the received decision. After a no vote it can only be abort."""
        return evolve(s, decision=s.decision or s.heard)

    @poll(reply=known, when=lambda s: not (s.decision or s.heard))
    def decision_is_overdue(self, s: Participant, replies: dict[Id, str]) -> Outcomes:
        """Abort if the coordinator has crashed and no running process knows a decision."""
        if C in replies or any(replies.values()):
            return ()
        return Outcome(evolve(s, decision=ABORT))

    def view(self, s: Process) -> TransactionView:
        if isinstance(s, Coordinator):
            return TransactionView(id=s.id)
        return TransactionView(id=s.id, decision=s.decision or None, prepared=s.voted)

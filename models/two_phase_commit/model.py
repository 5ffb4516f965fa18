"""Two-phase commit: either all participants of a transaction commit it, or all abort it.

Gray, "Notes on Data Base Operating Systems" (1978), as described by Mohan, Lindsay and Obermarck,
"Transaction Management in the R* Distributed Database Management System" (ACM TODS 11, 1986), and
by Bernstein, Hadzilacos and Goodman, "Concurrency Control and Recovery in Database Systems" (1987,
chapter 7).

Phase one: the coordinator sends Prepare. A participant that can commit forces a record to disk and
votes yes, after which it cannot abort unilaterally. Otherwise it aborts and votes no. Phase two: if
all vote yes, the coordinator forces a commit record and sends Commit. After a no vote or a timeout,
it aborts. Each participant forces and acknowledges the decision. The coordinator then forgets the
transaction, leaving no record.

Recovery. A restarted process reads its last record. A participant without one has lost its work and
aborts. A prepared participant queries the coordinator and blocks until it replies. A coordinator
resends a logged decision; without a record, it answers inquiries with a presumed outcome.

`presumption` selects that outcome. "nothing" is the basic protocol: both outcomes are forced and
acknowledged, so a transaction is unknown only if the coordinator crashed before deciding, and the
answer is "abort". With presumed abort, an abort is neither logged nor acknowledged, and is
forgotten at once. Presumed commit does the same for commits; its coordinator forces a collecting
record before Prepare, to distinguish an interrupted transaction from a forgotten one.

Abstractions. There is one transaction, whose work is already done; votes are nondeterministic. The
processes are the coordinator `tm` and the participants `rm1` to `rmN`, which `nodes` counts.
Timeouts can fire at any time. The set network covers loss, duplication, delay and retransmission.
The end record is not forced in the papers but is never lost here; losing it would only resend the
same decision. Coordinator trees and read-only votes are omitted.
"""

from enum import Enum
from typing import Any, Literal, TypeVar

from attrs import evolve, frozen

from splitbrain import (
    Budget,
    Environment,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    Restart,
    Send,
    durable,
    ids,
    timeout,
    to,
    tolerates,
    upon,
)
from splitbrain.properties import atomic_commit as promised
from splitbrain.properties.views.transactions import TransactionView

TM = Id("tm", 0)


@frozen
class Prepare:
    """Requests a participant's vote."""


@frozen
class Yes:
    """A yes vote: the participant is prepared and will follow the decision."""


@frozen
class No:
    """A no vote: the participant has aborted."""


@frozen
class Commit:
    """The decision to commit."""


@frozen
class Abort:
    """The decision to abort."""


@frozen
class Ack:
    """Acknowledges that the participant has logged the decision."""


@frozen
class Inquire:
    """A prepared participant's request for the decision."""


class Phase(Enum):
    WORKING = "working"  # coordinator: has asked nobody; participant: has not voted
    COLLECTING = "collecting"  # coordinator: votes
    PREPARED = "prepared"  # participant: has voted yes
    COMMITTED = "committed"
    ABORTED = "aborted"
    FORGOTTEN = "forgotten"  # coordinator: knows nothing of the transaction


WORKING, COLLECTING, PREPARED = Phase.WORKING, Phase.COLLECTING, Phase.PREPARED
COMMITTED, ABORTED, FORGOTTEN = Phase.COMMITTED, Phase.ABORTED, Phase.FORGOTTEN
DECISION = {COMMITTED: Commit(), ABORTED: Abort()}


@frozen
class Coordinator:
    id: Id
    #: The last record in its log.
    log: Phase | None = durable(None)
    phase: Phase = WORKING
    #: The participants that have voted yes, and those that have acknowledged the decision.
    yes: frozenset[Id] = frozenset()
    acks: frozenset[Id] = frozenset()


@frozen
class Participant:
    id: Id
    #: The last record in its log.
    log: Phase | None = durable(None)
    phase: Phase = WORKING

    @property
    def known(self) -> Phase:
        """Its phase. For a crashed participant, the phase that its log implies."""
        return (self.log or WORKING) if self.phase is WORKING else self.phase


Process = Coordinator | Participant
P = TypeVar("P", Coordinator, Participant)


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    limits={
        "lost_disks": "A process that loses its log forgets its vote or the decision.",
        "unflushed_writes": "The protocol forces its records, and the model has no separate flush.",
        "partitions, everybody_decides": (
            "A prepared participant blocks while it is cut off from the coordinator."
        ),
    },
)
@frozen
class TwoPhaseCommit(Protocol[Process]):
    #: The outcome that a coordinator presumes for an unknown transaction, which needs no records or
    #: acknowledgements. "nothing": both outcomes need them, and it answers "abort".
    presumption: Literal["nothing", "abort", "commit"] = "nothing"
    #: A prepared participant aborts on a timeout (a heuristic decision in XA). It never blocks, but
    #: may abort a transaction that others have committed.
    heuristic_abort: bool = False
    #: A prepared participant also queries its peers (cooperative termination). This helps if one
    #: has decided or not voted; if all are prepared, they still block.
    ask_peers: bool = False

    environment = Environment(network="set", budget=Budget(crashes=1, restarts=1))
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

    def promises(self) -> tuple[Any, ...]:
        """All except the non-blocking properties, which two-phase commit does not guarantee."""
        blocking = (promised.never_blocked, promised.nobody_stays_blocked)
        return tuple(p for p in self.properties if p not in blocking)

    def participants(self) -> tuple[Id, ...]:
        return ids("rm", self.nodes)

    def processes(self) -> tuple[Id, ...]:
        return (TM, *self.participants())

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        return (self.participants(),)

    def initial(self, id: Id) -> Process:
        return Coordinator(id) if id == TM else Participant(id)

    def presumed(self, outcome: Phase) -> bool:
        """Whether this is the presumed outcome, which needs no records or acknowledgements."""
        return outcome is {"abort": ABORTED, "commit": COMMITTED}.get(self.presumption)

    def force(self, s: P, record: Phase) -> P:
        """Enter a phase, and force its log record before any message is sent."""
        return evolve(s, phase=record, log=record)

    # -- phase one -------------------------------------------------------------------------

    @timeout(when=lambda s: s.phase is WORKING)
    def begin_commit(self, s: Coordinator) -> Outcomes:
        """Start the commit protocol: send Prepare to the participants."""
        if self.presumption == "commit":
            s = self.force(s, COLLECTING)
        return Outcome(evolve(s, phase=COLLECTING), to(self.participants(), Prepare()))

    @upon(Prepare)
    def prepare(self, s: Participant, msg: Prepare, src: Id) -> Outcomes:
        """Force a prepared record and vote yes, or abort and vote no."""
        if s.phase is ABORTED:
            return Outcome(s, [Send(src, No())])
        if s.phase is not WORKING:
            return Outcome(s)
        return (
            Outcome(self.force(s, PREPARED), [Send(src, Yes())]),
            Outcome(evolve(s, phase=ABORTED), [Send(src, No())]),
        )

    @timeout(when=lambda s: s.phase is WORKING)
    def abort_before_vote(self, s: Participant) -> Outcomes:
        """A participant that has not voted may abort, on a timeout or a failure of its work."""
        return Outcome(evolve(s, phase=ABORTED))

    @upon(Yes)
    def yes(self, s: Coordinator, msg: Yes, src: Id) -> Outcomes:
        """Commit, once all have voted yes."""
        if s.phase is not COLLECTING:
            return Outcome(s)
        s = evolve(s, yes=s.yes | {src})
        if not self.may_commit(len(s.yes)):
            return Outcome(s)
        return evolve(self.decide(s, COMMITTED), note=f"yes {len(s.yes)} of {self.nodes}")

    def may_commit(self, votes: int) -> bool:
        """Whether all participants have voted yes, which a commit requires."""
        return votes == self.nodes

    @upon(No)
    def no(self, s: Coordinator, msg: No, src: Id) -> Outcomes:
        """Abort on the first no vote."""
        return self.decide(s, ABORTED) if s.phase is COLLECTING else Outcome(s)

    @timeout(when=lambda s: s.phase is COLLECTING)
    def votes_do_not_come(self, s: Coordinator) -> Outcomes:
        """Abort if a vote does not arrive in time."""
        return self.decide(s, ABORTED)

    # -- phase two -------------------------------------------------------------------------

    def decide(self, s: Coordinator, outcome: Phase) -> Outcome:
        """Force the decision, then send it. A presumed outcome is forgotten without a record."""
        s = self.forget(s) if self.may_forget(outcome, s.acks) else self.force(s, outcome)
        return Outcome(evolve(s, yes=frozenset()), to(self.participants(), DECISION[outcome]))

    def may_forget(self, outcome: Phase, acks: frozenset[Id]) -> bool:
        """Whether the outcome can be forgotten: it is presumed, or all have acknowledged it."""
        return self.presumed(outcome) or len(acks) == self.nodes

    def forget(self, s: Coordinator) -> Coordinator:
        """End the transaction, and leave no record of it."""
        return evolve(s, phase=FORGOTTEN, log=None, acks=frozenset())

    @upon(Commit)
    def commit(self, s: Participant, msg: Commit, src: Id) -> Outcomes:
        """Commit a prepared transaction. An abort cannot be reversed."""
        return self.obey(s, COMMITTED) if s.phase in (PREPARED, COMMITTED) else Outcome(s)

    @upon(Abort)
    def abort(self, s: Participant, msg: Abort, src: Id) -> Outcomes:
        """Abort."""
        return Outcome(s) if s.phase is COMMITTED else self.obey(s, ABORTED)

    def obey(self, s: Participant, outcome: Phase) -> Outcome:
        """Apply the decision. A presumed outcome is neither forced nor acknowledged: after a crash
        the participant is prepared again, and an inquiry gives the same outcome."""
        if self.presumed(outcome):
            return Outcome(evolve(s, phase=outcome))
        return Outcome(self.force(s, outcome), [Send(TM, Ack())])

    @upon(Ack)
    def ack(self, s: Coordinator, msg: Ack, src: Id) -> Outcomes:
        """Forget the transaction once all have acknowledged its outcome."""
        if s.phase not in DECISION:
            return Outcome(s)
        s = evolve(s, acks=s.acks | {src})
        return Outcome(self.forget(s) if self.may_forget(s.phase, s.acks) else s)

    # -- recovery and termination ----------------------------------------------------------

    @upon(Restart)
    def recall_decision(self, s: Coordinator) -> Outcomes:
        """Resend the logged decision, or abort if there is none."""
        if s.log is COLLECTING:
            return self.decide(s, ABORTED)
        if s.log is None:
            return Outcome(evolve(s, phase=FORGOTTEN))
        return Outcome(evolve(s, phase=s.log), to(self.participants(), DECISION[s.log]))

    @upon(Restart)
    def recall_vote(self, s: Participant) -> Outcomes:
        """Recover from the last record. Without one the work is lost: abort."""
        return Outcome(evolve(s, phase=s.log or ABORTED))

    @timeout(when=lambda s: s.phase is PREPARED)
    def inquire(self, s: Participant) -> Outcomes:
        """Request the decision after a timeout."""
        asked = self.others(s) if self.ask_peers else (TM,)
        return Outcome(s, to(asked, Inquire()))

    @upon(Inquire)
    def answer(self, s: Coordinator, msg: Inquire, src: Id) -> Outcomes:
        """Reply with the decision, or with the presumed outcome of a forgotten transaction."""
        outcome = s.phase
        if outcome is FORGOTTEN:
            outcome = COMMITTED if self.presumption == "commit" else ABORTED
        return Outcome(s, [Send(src, DECISION[outcome])] if outcome in DECISION else [])

    @upon(Inquire)
    def answer_peer(self, s: Participant, msg: Inquire, src: Id) -> Outcomes:
        """Reply with the decision. A participant that has not voted aborts first."""
        if s.phase is WORKING:
            s = evolve(s, phase=ABORTED)
        return Outcome(s, [Send(src, DECISION[s.phase])] if s.phase in DECISION else [])

    @timeout(when=lambda s: s.phase is PREPARED)
    def heuristic_decision(self, s: Participant) -> Outcomes:
        """Abort unilaterally after a timeout."""
        return Outcome(self.force(s, ABORTED)) if self.heuristic_abort else ()

    def view(self, s: Process) -> TransactionView:
        if isinstance(s, Coordinator):
            return TransactionView(id=s.id)
        decision = s.known.value if s.known in DECISION else None
        return TransactionView(
            id=s.id, decision=decision, prepared=s.known in (PREPARED, COMMITTED)
        )

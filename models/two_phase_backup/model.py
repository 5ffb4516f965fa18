"""Two-phase commit with a backup for the transaction manager.

M. Demirbas, "TLA+/PlusCal modeling of 2-phase commit transactions" (muratbuffalo.blogspot.com,
December 2017) and "Two-phase commit and beyond" (2018); the specification is 2PCwithBTM in
tlaplus/Examples. Resource managers prepare or abort. The transaction manager may commit if all are
prepared, and abort if one has aborted or failed. It may fail after announcing its decision; the
backup then decides from the resource managers' states.

The decision may be partly applied. The backup may therefore also commit if one resource manager has
committed, and may abort only if none has, because a failure no longer implies that no commit was
announced.

As in the specification, there are no messages: managers read each other's states in atomic polls.
Deciding and announcing are separate steps. Failures are process steps, outside the fault model: one
resource manager may fail permanently before deciding, and the transaction manager after announcing.
This is a strong assumption. If a committed resource manager can crash, the backup aborts, as a
catalogue scope shows. The processes are `tm`, `btm` and `rm1` to `rmN`, which `nodes` counts. The
tests reproduce the specification's published states; this model has the same states, without the
resource managers' termination steps.
"""

from enum import Enum

from attrs import evolve, frozen

from splitbrain import (
    Environment,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    durable,
    ids,
    poll,
    timeout,
    tolerates,
)
from splitbrain.properties import atomic_commit as promised
from splitbrain.properties.views.transactions import TransactionView

TM, BTM = Id("tm", 0), Id("btm", 0)


class Phase(Enum):
    WORKING = "working"
    PREPARED = "prepared"  # a resource manager only
    COMMITTING = "committing"  # a transaction manager only: decided, nobody is told
    ABORTING = "aborting"  # likewise
    COMMITTED = "committed"
    ABORTED = "aborted"
    FAILED = "failed"


WORKING, PREPARED, FAILED = Phase.WORKING, Phase.PREPARED, Phase.FAILED
COMMITTING, ABORTING = Phase.COMMITTING, Phase.ABORTING
COMMITTED, ABORTED = Phase.COMMITTED, Phase.ABORTED
TOLD = {COMMITTING: COMMITTED, ABORTING: ABORTED}


@frozen
class Manager:
    """A transaction manager, its backup, or a resource manager."""

    id: Id
    phase: Phase = durable(WORKING)

    @property
    def decides(self) -> bool:
        """Whether it is the transaction manager or its backup."""
        return self.id in (TM, BTM)


Replies = dict[Id, Phase]


@tolerates(
    limits={
        "crashes, consistent": "The backup aborts if the only committed resource manager is down.",
        "crashes, never_blocked, everybody_can_decide, nobody_stays_blocked": (
            "The specification lets the transaction manager fail only after it announces, and "
            "never the backup."
        ),
        "partitions, consistent": (
            "The backup takes an unreachable, committed resource manager for failed."
        ),
        "pauses, consistent": "The backup takes a paused, committed resource manager for failed.",
        "lost_disks": "A manager that loses its state forgets its vote or the decision.",
        "unflushed_writes": (
            "The specification's states are stable, and the model has no separate flush."
        ),
        "partitions, never_blocked": (
            "A resource manager waits while it is cut off from the decision."
        ),
        "drops, consistent": (
            "The backup takes a committed resource manager whose reply is lost for failed."
        ),
    },
)
@frozen
class TwoPhaseBackup(Protocol[Manager]):
    environment = Environment()
    properties = (
        promised.consistent,
        promised.decisions_stay,
        promised.never_blocked,
        promised.everybody_can_decide,
        promised.nobody_stays_blocked,
        promised.a_transaction_commits,
        promised.a_transaction_aborts,
    )

    def participants(self) -> tuple[Id, ...]:
        return ids("rm", self.nodes)

    def processes(self) -> tuple[Id, ...]:
        return (TM, BTM, *self.participants())

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        return (self.participants(),)

    def initial(self, id: Id) -> Manager:
        return Manager(id)

    # -- resource managers -----------------------------------------------------------------

    @timeout(when=lambda s: not s.decides and s.phase is WORKING)
    def prepare(self, s: Manager) -> Outcomes:
        """Prepare to commit."""
        return Outcome(evolve(s, phase=PREPARED))

    @timeout(when=lambda s: not s.decides and s.phase is WORKING)
    def abort_before_vote(self, s: Manager) -> Outcomes:
        """An unprepared resource manager may abort unilaterally."""
        return Outcome(evolve(s, phase=ABORTED))

    def told(self, s: Manager) -> Phase | None:
        """The decision that a transaction manager has announced."""
        return s.phase if s.decides and s.phase in (COMMITTED, ABORTED) else None

    @poll(reply=told, when=lambda s: not s.decides and s.phase in (WORKING, PREPARED))
    def obey(self, s: Manager, replies: Replies) -> Outcomes:
        """Apply the transaction manager's decision, or the backup's after a failure."""
        return tuple(Outcome(evolve(s, phase=phase)) for phase in replies.values())

    def failed(self, s: Manager) -> Phase | None:
        """Whether a resource manager has failed."""
        return FAILED if s.phase is FAILED and not s.decides else None

    @poll(reply=failed, when=lambda s: not s.decides and s.phase in (WORKING, PREPARED))
    def fail(self, s: Manager, replies: Replies) -> Outcomes:
        """Fail permanently; at most one resource manager does."""
        return () if replies else Outcome(evolve(s, phase=FAILED))

    # -- the transaction manager and its backup --------------------------------------------

    def seen(self, s: Manager) -> Phase | None:
        """The inputs of a decision: the resource managers' states, and the manager's failure."""
        return s.phase if s.phase is FAILED or not s.decides else None

    @poll(reply=seen, when=lambda s: s.decides and s.phase is WORKING)
    def decide(self, s: Manager, replies: Replies) -> Outcomes:
        """Decide from the resource managers' states."""
        if s.id == BTM and TM not in replies:
            return ()
        seen = {id: replies.get(id, FAILED) for id in self.participants()}
        phases = set(seen.values())
        note = ", ".join(
            f"{id} {phase.value}" for id, phase in seen.items() if phase is not PREPARED
        )
        pairs = ((self.may_commit(phases), COMMITTING), (self.may_abort(phases), ABORTING))
        return tuple(
            Outcome(evolve(s, phase=p), note=note or "all prepared") for may, p in pairs if may
        )

    def may_commit(self, seen: set[Phase]) -> bool:
        """canCommit: all are prepared, or one has committed."""
        return seen == {PREPARED} or COMMITTED in seen

    def may_abort(self, seen: set[Phase]) -> bool:
        """canAbort: one has aborted or failed, and none has committed."""
        return bool(seen & {ABORTED, FAILED}) and COMMITTED not in seen

    @timeout(when=lambda s: s.phase in TOLD)
    def tell(self, s: Manager) -> Outcomes:
        """Announce the decision."""
        return Outcome(evolve(s, phase=TOLD[s.phase]))

    @timeout(when=lambda s: s.id == TM and s.phase in (COMMITTED, ABORTED))
    def manager_fails(self, s: Manager) -> Outcomes:
        """The transaction manager fails, which hides its decision."""
        return Outcome(evolve(s, phase=FAILED))

    def view(self, s: Manager) -> TransactionView:
        if s.decides or s.phase is FAILED:
            return TransactionView(id=s.id)
        decision = s.phase.value if s.phase in (COMMITTED, ABORTED) else None
        return TransactionView(
            id=s.id, decision=decision, prepared=s.phase in (PREPARED, COMMITTED)
        )

"""The state of a run: the contenders, the stores, the calls between them and the clock."""

from enum import Enum, auto
from typing import Any, NamedTuple

from attrs import define, evolve, field

from splitbrain.locks.runtime.calls import Call, Reply
from splitbrain.locks.runtime.histories import History
from splitbrain.locks.runtime.process import Identity
from splitbrain.locks.runtime.sites import stable_hash
from splitbrain.locks.units import NEVER


class Timing(NamedTuple):
    """The durations of a check. `Contenders` explains them."""

    lease_ms: int = NEVER
    grace_ms: int = NEVER
    takeover_ms: int = NEVER
    horizon_ms: int = NEVER - 1


class Status(Enum):
    """The phase of a contender's life."""

    LATE = auto()
    RUNNING = auto()
    PAUSED = auto()
    CRASHED = auto()
    ENDED = auto()


class Stage(Enum):
    """The progress of a call."""

    #: It proceeds before time passes, unless its contender is paused.
    READY = auto()
    #: The store keeps it until it can answer, as with BLPOP, or an outage delays its failure.
    BLOCKED = auto()
    #: A fault delays the request or the reply.
    SLOW = auto()


LATE, RUNNING, PAUSED, CRASHED, ENDED = Status
READY, BLOCKED, SLOW = Stage


class Flight(NamedTuple):
    """A call in progress."""

    #: The index of its contender.
    sender: int
    call: Call
    stage: Stage = READY
    #: None until the store has answered.
    reply: Reply | None = None
    #: The time at which it became blocked or slow.
    since_ms: int = 0
    is_awaited: bool = True


@define
class Contender:
    """One process."""

    identity: Identity
    status: Status = LATE
    history: History | None = None
    #: The time of its next timer; NEVER unless it is running.
    timer_ms: int = NEVER
    holds: bool = False
    #: Whether it has tried to get the lock since it last held it.
    is_waiting: bool = False
    #: The end of its last `holding` block, or -1.
    released_ms: int = -1
    #: The operations that it used before its first such block. They identify a further attempt.
    acquisition: tuple[int, ...] = ()
    #: During an outage, the reply to each of its calls.
    outage_reply: Reply | None = None
    #: The start of its pause or outage.
    fault_ms: int = 0
    #: The ends of the grace periods after a pause, and after a slow call outside `holding`.
    pause_grace_ms: int = -1
    delay_grace_ms: int = -1

    @property
    def holds_until_ms(self) -> int:
        """The end of its `holding` blocks."""
        return self.history.observation.holds_until_ms if self.history else 0


class Symptoms(NamedTuple):
    """The facts that can violate a property."""

    #: The holders, if there are several.
    overlap: tuple[str, ...] = ()
    #: Those of them that are in no grace period.
    unexcused: tuple[str, ...] = ()
    is_overdue: bool = False
    error: str = ""


@define
class World:
    """A state. A step changes it in place, so the search copies it at each branch."""

    contenders: list[Contender]
    #: The data of each store.
    data: dict[str, Any]
    #: The remaining number of each fault, without those that are used up.
    budgets: dict[str, int]
    #: The remaining races; None if they are unlimited.
    races: int | None
    #: The contenders that are not yet known to be able to get the lock.
    never_held: tuple[str, ...] = ()
    has_begun: bool = False
    now_ms: int = 0
    flights: list[Flight] = field(factory=list)
    #: While a failover is possible, the data of each store before its last write.
    replicas: dict[str, Any] = field(factory=dict)
    #: The contender whose calls come first in this instant, or -1.
    active: int = -1
    calls_in_instant: int = 0
    has_fault: bool = False
    #: The start of the last fault, while something that began then can still end.
    fault_ms: int = 0
    #: For how long a healthy contender has waited for an unused lock, since the last fault.
    vacant_ms: int = 0
    error: str = ""
    #: How often each kind of step has occurred since the last event, up to the bound `repeats`.
    step_counts: dict[int, int] = field(factory=dict)
    #: Whether the last step was an event or a new kind of write, or reached a deadline.
    is_turning_point: bool = False

    def copy(self) -> "World":
        """An independent state."""
        return evolve(
            self,
            contenders=[evolve(contender) for contender in self.contenders],
            data=dict(self.data),
            budgets=dict(self.budgets),
            flights=list(self.flights),
            replicas=dict(self.replicas),
            step_counts=dict(self.step_counts),
        )

    def forget_unused(self) -> None:
        """Reset the fields that no later step reads, so that more states are equal."""
        if not self.has_pending():
            self.fault_ms = 0
            if not self.budgets and self.races == 0:
                self.step_counts.clear()
        for contender in self.contenders:
            if contender.pause_grace_ms < self.now_ms:
                contender.pause_grace_ms = -1
            if contender.delay_grace_ms < self.now_ms:
                contender.delay_grace_ms = -1

    def digest(self) -> str:
        """A key that covers every field."""
        self.step_counts = dict(sorted(self.step_counts.items()))
        return f"{stable_hash(self):032x}"

    def has_pending(self) -> bool:
        """Whether a fault can still end, or a contender can still start."""
        for contender in self.contenders:
            status = contender.status
            if status is LATE or status is PAUSED or contender.outage_reply:
                return True
            if status is CRASHED and "restarts" in self.budgets:
                return True
        return bool(self.flights) and any(flight.stage is SLOW for flight in self.flights)

    def is_vacant(self) -> bool:
        """Whether a healthy contender waits, and no running one holds the lock."""
        is_wanted = False
        delayed = [each.sender for each in self.flights if each.stage is SLOW and each.is_awaited]
        for index, contender in enumerate(self.contenders):
            if contender.status is not RUNNING:
                continue
            if contender.holds:
                return False
            if contender.is_waiting and not contender.outage_reply and index not in delayed:
                is_wanted = True
        return is_wanted

    def symptoms(self, timing: Timing) -> Symptoms:
        """The input of the properties."""
        is_overdue = self.vacant_ms > timing.takeover_ms
        # A holder whose timer is due may be about to leave its block. It counts after that step.
        holders = [each for each in self.contenders if each.holds and each.timer_ms > self.now_ms]
        if len(holders) < 2:
            return Symptoms((), (), is_overdue, self.error)
        overlap = tuple(each.identity.name for each in holders)
        unexcused = tuple(each.identity.name for each in holders if not self._is_excused(each))
        return Symptoms(overlap, unexcused, is_overdue, self.error)

    def _is_excused(self, holder: Contender) -> bool:
        if holder.status is PAUSED or self.now_ms <= holder.pause_grace_ms:
            return True
        # Code that states its own deadline must also account for the duration of its calls.
        return self.now_ms <= holder.delay_grace_ms and holder.holds_until_ms == NEVER

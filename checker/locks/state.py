"""The state of a run: the contenders, the stores, the calls between them and the clock."""

from collections.abc import Mapping
from enum import Enum, auto
from operator import attrgetter
from typing import Any, NamedTuple

from attrs import define, field, fields_dict

from splitbrain.locks.runtime.calls import Call, Failure, Reply, SessionId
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


class Habits(NamedTuple):
    """What trial runs have shown about a program. `habits.py` finds it out."""

    #: The contenders that get the lock if they run alone.
    able: tuple[int, ...] = ()
    #: Whether a contender can exit because the lock is taken.
    gives_up: bool = False
    #: Whether a failed attempt extends a lease, so that frequent arrivals may keep an orphan alive.
    renews_when_refused: bool = False
    #: The time from the last call of a contender that gives up until it exits.
    exit_delay_ms: int = 0
    #: The time from the start of a contender to its first call, by its index.
    startup_ms: Mapping[int, int] = {}
    #: Whether a waiting contender can sleep through a whole lease.
    polls_rarely: bool = False
    #: Whether a leader enters `holding` once for each piece of its work.
    holds_repeatedly: bool = False
    #: Whether it takes more than one call to get a free lock.
    has_several_calls: bool = False
    #: Whether a contender skips the work once another has finished it, as with a migration.
    runs_once: bool = False
    #: Each `turn` that shows that it does so. There is none if it acts as if the lock were taken.
    skipping_turns: frozenset[int] = frozenset()
    #: Whether the lock stays taken for ever after the work.
    loses_expiry: bool = False
    #: Whether the work is skipped only for a while, so that a much later start must do it again.
    must_run_again: bool = False
    #: The time from the start of a contender until it holds a free lock, by its index.
    acquisition_ms: Mapping[int, int] = {}
    #: The paths at which a contender may oversleep, by the reply of its outage or None.
    polling_paths: Mapping[Reply | None, frozenset[int]] = {}
    #: For how long a holder may need to notice that its session has ended, beyond the grace period.
    notice_ms: int = 0
    #: The time that replaces the rest of that period once a query has failed; None if it stays.
    wind_down_ms: int | None = None
    #: Whether a contender that runs alone enters `holding` with a session that owns a lock.
    is_session_lock: bool = False
    #: Whether there are only two contenders, so that a new process of one must stand for a third.
    lacks_third: bool = False
    #: The possible lengths of the lease, if the lock expires although no store shows when.
    hidden_leases_ms: tuple[int, ...] = ()
    #: The times besides 0 at which a run begins; see `rounding.py`.
    further_beginnings_ms: tuple[int, ...] = ()
    #: When the run without faults has a violation that the horizon may hide; see `long_jobs.py`.
    long_run_ms: int = 0


def turn(history: History) -> int:
    """Identifies the places in the code between which the last step of a history has run."""
    assert history.parent
    return hash((history.parent.observation.path, history.observation.path))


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
    #: Whether the store has executed it, and is about to commit it.
    is_committing: bool = False

    @property
    def is_dropped(self) -> bool:
        """Whether an outage has dropped the request, and its client still waits."""
        return self.stage is BLOCKED and self.reply is Failure.TIMEOUT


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
    #: The ends of the grace periods after a pause, a slow call outside `holding`, and a lost session.
    pause_grace_ms: int = -1
    delay_grace_ms: int = -1
    session_grace_ms: int = -1
    #: For how long the first two can excuse an overlap: the duration of the delays.
    earned_grace_ms: int = NEVER
    #: The first time in the last period at which a call on one of its `lock_sessions` failed.
    notified_ms: int = NEVER
    #: Until when two of its threads or tasks are in `holding`.
    doubly_holds_until_ms: int = 0
    #: Whether it has found that the work is already done, or its `main` has been cancelled.
    skips_work: bool = False
    #: Whether it has written before an outage, and since it started or last held the lock.
    has_written: bool = False
    #: Its sessions that owned a lock when it last entered `holding`.
    lock_sessions: tuple[SessionId, ...] = ()
    #: Whether it had no such session, although the program normally has one.
    lacks_lock: bool = False
    #: Under earlier rules, until when it sleeps between attempts to connect after an outage.
    backs_off_until_ms: int = 0
    #: With `Habits.lacks_third`, whether another one's write may have removed its lock.
    is_overwritten: bool = False
    #: Whether the search has skipped some of its polls.
    has_overslept: bool = False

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
    #: Whether the lock is overdue because of a stalled session.
    is_stalled: bool = False


@define
class LockState:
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
    #: The latest holder, and whether it has entered `holding` again with no other holder in between.
    last_holder: str = ""
    is_holding_routine: bool = False
    #: The contenders of which one starts again whenever the lock has been unused for long.
    possible_newcomers: tuple[int, ...] = ()
    #: The index of that contender once it has started, or -1.
    newcomer: int = -1
    #: For how long the lock has been unused before the arrivals of newcomers.
    orphaned_ms: int = 0
    #: Whether work that runs once has been finished, if only that shows why others skip it.
    is_work_done: bool = False
    #: If polls can be skipped, the contenders that have polled since the last write or event.
    up_to_date: tuple[int, ...] = ()
    #: Whether a paused or unreachable contender had a session with a lock while time last passed.
    is_stalled: bool = False
    #: Whether a fault has ended a session on which a holder may rely.
    has_lost_session: bool = False
    #: The index of the holder whose rival has been replaced to try its lock, or -1.
    tested_holder: int = -1
    #: The time at which a contender has started to do the work again, or 0.
    later_start_ms: int = 0
    #: For the latest write of each kind and each of `Habits.hidden_leases_ms`, when that lease ends.
    hidden_expiries_ms: dict[tuple[int, int], int] = field(factory=dict)
    #: The time at which the run has begun, from which its horizon counts.
    begin_ms: int = 0
    #: Whether no waiter may oversleep, because a trial has shown that skipped polls matter.
    takes_every_poll: bool = False
    #: Whether the run continues until `Habits.long_run_ms`.
    is_long_run: bool = False

    def copy(self) -> LockState:
        """An independent state."""
        state = LockState(*_state_values(self))
        state.contenders = [Contender(*_contender_values(each)) for each in self.contenders]
        state.data = dict(self.data)
        state.budgets = dict(self.budgets)
        state.flights = list(self.flights)
        state.replicas = dict(self.replicas)
        state.step_counts = dict(self.step_counts)
        state.hidden_expiries_ms = dict(self.hidden_expiries_ms)
        return state

    def mark_event(self) -> None:
        """The situation has changed, so no later step is a repetition of an earlier one."""
        self.step_counts.clear()
        self.up_to_date = ()
        self.is_turning_point = True

    def end_faults(self) -> None:
        """Allow no further fault, race or newcomer."""
        self.budgets.clear()
        self.replicas.clear()
        self.races = 0
        self.possible_newcomers = ()

    def abandon(self, flight: Flight) -> None:
        """Nobody will read the reply, but a request that has been sent can still take effect."""
        self.flights.remove(flight)
        if flight.reply is None and flight.stage is not BLOCKED:
            self.flights.append(flight._replace(is_awaited=False))

    def forget_unused(self) -> None:
        """Reset the fields that no later step reads, so that more states are equal."""
        if self.hidden_expiries_ms:
            expiries = sorted(self.hidden_expiries_ms.items())
            self.hidden_expiries_ms = {key: time for key, time in expiries if time >= self.now_ms}
        if not self.has_pending():
            self.fault_ms = 0
            if not self.budgets:
                self.hidden_expiries_ms.clear()
            if not self.budgets and self.races == 0:
                self.step_counts.clear()
                self.last_holder = ""
                self.is_holding_routine = False
        for contender in self.contenders:
            if contender.pause_grace_ms < self.now_ms:
                contender.pause_grace_ms = -1
            if contender.delay_grace_ms < self.now_ms:
                contender.delay_grace_ms = -1
            if contender.pause_grace_ms == contender.delay_grace_ms == -1:
                contender.earned_grace_ms = NEVER
            if contender.session_grace_ms < self.now_ms:
                contender.session_grace_ms = -1
                contender.notified_ms = NEVER
            if contender.backs_off_until_ms <= self.now_ms:
                contender.backs_off_until_ms = 0

    def digest(self) -> str:
        """A key that covers every field."""
        self.step_counts = dict(sorted(self.step_counts.items()))
        contenders, *others = _state_values(self)
        parts = list(map(_contender_values, contenders))
        return f"{stable_hash((parts, others)):032x}"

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
        """Whether somebody wants the lock, and no running contender holds it."""
        for contender in self.contenders:
            if contender.holds and contender.status is RUNNING:
                return False
        return not self.is_work_done and (self.has_waiter() or self.next_newcomer() >= 0)

    def has_waiter(self) -> bool:
        """Whether a healthy contender waits."""
        delayed = [each.sender for each in self.flights if each.stage is SLOW and each.is_awaited]
        for index, contender in enumerate(self.contenders):
            is_healthy = contender.status is RUNNING and not contender.outage_reply
            is_awake = contender.backs_off_until_ms <= self.now_ms
            if is_healthy and is_awake and contender.is_waiting and index not in delayed:
                return True
        return False

    def next_newcomer(self) -> int:
        """The index of the contender that would start again; -1 if none would now."""
        if not self.possible_newcomers or self.has_pending() or self.has_waiter():
            return -1
        ended = [i for i in self.possible_newcomers if self.contenders[i].status is ENDED]
        return max(ended, default=-1)

    def symptoms(self, timing: Timing) -> Symptoms:
        """The input of the properties."""
        is_overdue = self.vacant_ms > timing.takeover_ms
        is_stalled = is_overdue and self.is_stalled
        # A holder whose timer is due may be about to leave its block. It counts after that step.
        holders = [each for each in self.contenders if each.holds and each.timer_ms > self.now_ms]
        blocks = [(each.identity.name, each) for each in holders]
        for each in holders:
            if each.doubly_holds_until_ms > self.now_ms:
                blocks.append((f"another thread or task of {each.identity.name}", each))
        if len(blocks) < 2:
            return Symptoms((), (), is_overdue, self.error, is_stalled)
        overlap = tuple(name for name, _ in blocks)
        # A fault of the lock's owner does not excuse a rival that has entered without the lock.
        has_intruder = any(each.lacks_lock and not self._is_excused(each) for each in holders)
        unexcused = tuple(
            name
            for name, each in blocks
            if not self._is_excused(each) or (has_intruder and each.lock_sessions)
        )
        return Symptoms(overlap, unexcused, is_overdue, self.error, is_stalled)

    def _is_excused(self, holder: Contender) -> bool:
        if holder.status is PAUSED or self.now_ms <= holder.pause_grace_ms:
            return True
        if self.now_ms <= holder.session_grace_ms:
            return True
        # Code that states its own deadline must also account for the duration of its calls.
        return self.now_ms <= holder.delay_grace_ms and holder.holds_until_ms == NEVER


# The search spends much of its time on copies and digests, for which those of attrs are too slow.
_state_values = attrgetter(*fields_dict(LockState))
_contender_values = attrgetter(*fields_dict(Contender))

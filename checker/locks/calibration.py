"""Derives the lease and the other durations of a check from a few single runs."""

from bisect import bisect_left
from typing import NamedTuple

from splitbrain.locks.habits import learn_habits
from splitbrain.locks.long_jobs import LongRun, follow_jobs
from splitbrain.locks.program import Program
from splitbrain.locks.rounding import with_further_beginnings
from splitbrain.locks.rules import HIDDEN_EXPIRIES, LATE_IN_A_SECOND, LEARNED_HABITS, LONG_TRIALS
from splitbrain.locks.runtime.calls import Failure
from splitbrain.locks.state import ENDED, Habits, Timing
from splitbrain.locks.succession import MAX_BISECTION_STEPS, Successions
from splitbrain.locks.trials import MAX_TRIAL_STEPS, LockTrial, initial_state
from splitbrain.locks.units import NEVER, to_ms
from splitbrain.locks.wind_down import wind_down_ms

#: The run of all contenders ends this many leases after its last new step.
MAX_TRIAL_LEASES = 20
#: A long job or a long timeout lasts for more leases. The run therefore continues for this time, as
#: far as this many steps in all allow.
QUIET_MS = 65 * 60_000
MAX_QUIET_STEPS = 3000
#: The steps for which a contender is watched while it cannot reach its stores.
MAX_OUTAGE_STEPS = 300
#: The longest lease that is measured for code which tries only once.
MAX_LEASE_SECONDS = 7 * 24 * 3600
#: The least time scale of a lock that never expires.
MIN_SCALE_MS = 1000


class Calibration(NamedTuple):
    """The result of the trial runs."""

    timing: Timing
    #: The origin of the lease, such as "seen by the store"; "" if the lock never expires.
    lease_origin: str
    #: The contenders that have held the lock in no trial run before the horizon.
    never_held: tuple[str, ...]
    habits: Habits
    #: The errors that were logged, and the requests that were rejected, in runs of one contender.
    complaints: tuple[str, ...]
    #: Why the horizon is too short for a pass; "" if it is not.
    doubt: str


class _Observations(NamedTuple):
    """The trial runs without faults, from which the durations are derived."""

    #: For each contender, the run in which it is alone.
    solos: list[LockTrial]
    #: The indices of the contenders that acquire the lock when they are alone.
    able: list[int]
    is_session_lock: bool
    #: The run in which all start at once.
    together: LockTrial
    #: The longest sleep of a waiting contender in that run.
    longest_sleep_ms: int


def calibrate(
    program: Program,
    nodes: int,
    lease: float | None,
    grace: float | None,
    takeover: float | None,
    seconds: float | None,
    runs_once: bool | None,
) -> Calibration:
    """Derive the durations that are None. The others are in seconds. Call this inside `sandbox`."""
    solos = [LockTrial(program, nodes) for _ in range(nodes)]
    able = [index for index, solo in enumerate(solos) if solo.acquires(index)]
    complaints = tuple(dict.fromkeys(text for solo in solos for text in solo.complaints))
    is_session_lock = any(solos[index].state.contenders[index].lock_sessions for index in able)
    lease_ms: int | None
    if lease is None:
        lease_ms, origin = _derived_lease(program, nodes, solos, able, is_session_lock)
    else:
        lease_ms = to_ms(lease)
        origin = "given"

    together, longest_sleep_ms = _run_together(program, nodes, lease_ms or NEVER)
    if is_session_lock:
        # Other timers may divide the sleep between two polls, and no lease makes up for that.
        longest_sleep_ms = max(longest_sleep_ms, together.longest_poll_ms)
    seen = _Observations(solos, able, is_session_lock, together, longest_sleep_ms)

    # A lock that never expires still needs a time scale: one contender's share of the run.
    lease_ms = lease_ms or max(MIN_SCALE_MS, together.last_news_ms // nodes)
    grace_ms = lease_ms if grace is None else to_ms(grace)
    if takeover is None:
        takeover_ms = _takeover_ms(program, nodes, seen, lease_ms)
    else:
        takeover_ms = to_ms(takeover)
    horizon_ms = _horizon_ms(program, nodes, seen, lease_ms, grace_ms, takeover_ms)
    notice_ms = 0
    stop_ms = None
    if grace is None and is_session_lock:
        # A holder needs time to notice the loss of its session and to stop. A run must outlast that.
        notice_ms = max(together.longest_round_ms, longest_sleep_ms)
        stop_ms = wind_down_ms(program, nodes, able[0], together)
        horizon_ms += max(notice_ms, stop_ms or 0)
    if seconds is not None:
        horizon_ms = to_ms(seconds)
    timing = Timing(lease_ms, grace_ms, takeover_ms, horizon_ms)

    never_held = _never_held(program, nodes, seen, horizon_ms)
    habits = Habits()
    if LEARNED_HABITS.is_in(program.rules):
        habits = _retry_behaviour(program, nodes, seen, timing, runs_once, expires=bool(origin))
        habits = habits._replace(notice_ms=notice_ms, wind_down_ms=stop_ms)
    successions = Successions(program, nodes, able)
    if origin and HIDDEN_EXPIRIES.is_in(program.rules) and not _shows_expiry(program, seen):
        is_exact = origin != "measured"
        acquisition_ms = solos[able[-1]].state.now_ms if able else 0
        exact_ms = (
            (lease_ms,) if is_exact else successions.exact_leases_ms(lease_ms, acquisition_ms)
        )
        habits = habits._replace(hidden_leases_ms=exact_ms)
    if able and LATE_IN_A_SECOND.is_in(program.rules):
        habits = with_further_beginnings(habits, successions)
    long_run = LongRun()
    if able and seconds is None:
        # This continues the trials, so it comes last.
        long_run = follow_jobs(solos[able[0]], together, timing)
    habits = habits._replace(long_run_ms=long_run.violation_ms)
    return Calibration(timing, origin, never_held, habits, complaints, long_run.doubt)


def _shows_expiry(program: Program, seen: _Observations) -> bool:
    """Whether a store is about to let something expire once a contender holds the lock."""
    return any(
        store.next_expiry_ms(seen.solos[index].state.data[name]) < NEVER
        for index in seen.able
        for name, store in program.stores.items()
    )


def _derived_lease(
    program: Program, nodes: int, solos: list[LockTrial], able: list[int], is_session_lock: bool
) -> tuple[int | None, str]:
    """The lease in milliseconds and its origin; None and "" if the lock never expires."""
    seen_ms = {ms for index in able for ms in solos[index].leases_ms}
    # With several durations, some belong to other data than the lock. With none, the code itself
    # may let the lock expire.
    if len(seen_ms) != 1:
        measured_ms = _measured_lease_ms(program, nodes, able, is_session_lock)
        if measured_ms:
            return measured_ms, "measured"
    if seen_ms:
        return max(seen_ms), "seen by the store"
    return None, ""


def _takeover_ms(program: Program, nodes: int, seen: _Observations, lease_ms: int) -> int:
    """The time that a takeover may need: the lease, and then the delay of a waiter."""
    # A waiter may need one poll to notice the last renewal, and another to notice the expiry.
    delay_ms = 2 * seen.longest_sleep_ms
    if seen.is_session_lock:
        # A waiter that has lost its own session must first connect again.
        reconnect_ms = _reconnect_delay_ms(program, nodes, seen.able[-1])
        delay_ms = max(delay_ms, seen.longest_sleep_ms + reconnect_ms)
    if LONG_TRIALS.is_in(program.rules):
        # A leader may keep the lock between its pieces of work.
        delay_ms += seen.together.longest_break_ms
    return lease_ms + max(lease_ms, delay_ms)


def _horizon_ms(
    program: Program,
    nodes: int,
    seen: _Observations,
    lease_ms: int,
    grace_ms: int,
    takeover_ms: int,
) -> int:
    """The time at which a run ends. A violation that comes later is missed."""
    # After the last new step there is time for a long fault, and then for its consequences.
    horizon_ms = seen.together.last_news_ms + takeover_ms + max(takeover_ms, grace_ms) + lease_ms
    if LONG_TRIALS.is_in(program.rules) and seen.able:
        # Code may work without the lock only after all its retries have failed.
        horizon_ms += _time_to_fail_open_ms(program, nodes, seen.able[-1])
    return horizon_ms


def _never_held(
    program: Program, nodes: int, seen: _Observations, horizon_ms: int
) -> tuple[str, ...]:
    """The contenders that hold the lock in no trial before the horizon, where a search ends."""
    trials = (seen.together, *seen.solos)
    return tuple(
        name
        for name in initial_state(program, nodes).never_held
        if all(trial.first_hold_ms.get(name, NEVER) >= horizon_ms for trial in trials)
    )


def _retry_behaviour(
    program: Program,
    nodes: int,
    seen: _Observations,
    timing: Timing,
    runs_once: bool | None,
    *,
    expires: bool,
) -> Habits:
    """The result of `learn_habits`, completed by what the runs without faults have shown."""
    habits = learn_habits(program, nodes, seen.able, timing, runs_once, expires=expires)
    state = seen.together.state
    contenders = [state.contenders[index] for index in seen.able]
    ended = {each.identity.name for each in contenders if each.status is ENDED}
    # To end without ever holding the lock is to give up, unless the job is meant to run only once.
    leaves = not habits.runs_once and not ended.isdisjoint(state.never_held)
    return habits._replace(
        gives_up=habits.gives_up or leaves,
        startup_ms={index: seen.solos[index].first_call_ms for index in seen.able},
        acquisition_ms={index: seen.solos[index].state.now_ms for index in seen.able},
        # Without an expiry, there is no lease to compare with.
        polls_rarely=expires and seen.longest_sleep_ms >= timing.lease_ms,
        holds_repeatedly=seen.together.holds_again,
        is_session_lock=seen.is_session_lock,
        # Only its own session can release a session's lock.
        lacks_third=nodes == 2 and not seen.is_session_lock,
    )


def _run_together(program: Program, nodes: int, lease_ms: int) -> tuple[LockTrial, int]:
    """The run in which all start at once, and the longest sleep of a waiting contender in it."""
    trial = LockTrial(program, nodes)
    for index in reversed(range(nodes)):
        trial.steps.start(trial.state, index)
    longest_sleep_ms = 0
    sleeps_ms = [0] * nodes
    for step, state in enumerate(trial.run()):
        # During a call, a timer is a timeout instead of a sleep.
        calling = {flight.sender for flight in state.flights}
        # A sleep after the last attempt is no interval between polls.
        for index in range(nodes):
            if index in calling or not LEARNED_HABITS.is_in(program.rules):
                longest_sleep_ms = max(longest_sleep_ms, sleeps_ms[index])
        quiet_ms = MAX_TRIAL_LEASES * lease_ms
        if program.session_stores and lease_ms == NEVER:
            quiet_ms = QUIET_MS
        if LONG_TRIALS.is_in(program.rules) and step < MAX_QUIET_STEPS:
            quiet_ms = max(quiet_ms, QUIET_MS)
        if state.now_ms > trial.last_news_ms + quiet_ms and state.flights:
            break
        for index, contender in enumerate(state.contenders):
            if contender.is_waiting and contender.timer_ms < NEVER and index not in calling:
                sleeps_ms[index] = max(sleeps_ms[index], contender.timer_ms - state.now_ms)
    for index, contender in enumerate(trial.state.contenders):
        # Such a contender has slept before its work, or may not have woken yet.
        has_held = contender.identity.name not in trial.state.never_held
        if has_held or contender.timer_ms < NEVER:
            longest_sleep_ms = max(longest_sleep_ms, sleeps_ms[index])
    return trial, longest_sleep_ms


def _time_to_fail_open_ms(program: Program, nodes: int, index: int) -> int:
    """When a contender whose calls all fail works without the lock; 0 if it never does."""
    trial = LockTrial(program, nodes)
    trial.state.contenders[index].outage_reply = Failure.RESET
    holds = trial.acquires(index, MAX_OUTAGE_STEPS)
    if holds and trial.call_count and trial.state.contenders[index].outage_reply:
        return trial.state.now_ms
    return 0


def _reconnect_delay_ms(program: Program, nodes: int, index: int) -> int:
    """The sleep after the first failure to connect; 0 if no attempt follows."""
    trial = LockTrial(program, nodes)
    trial.state.contenders[index].outage_reply = Failure.RESET
    trial.steps.start(trial.state, index)
    for state in trial.run(MAX_OUTAGE_STEPS):
        if trial.call_count and state.flights and state.now_ms > trial.first_call_ms:
            return state.now_ms - trial.first_call_ms
    return 0


def _measured_lease_ms(
    program: Program, nodes: int, able: list[int], is_session_lock: bool
) -> int | None:
    """The time for which a crashed holder excludes another contender; None if that is forever."""
    if not able:
        return None

    def succession_ms(start_seconds: int, max_steps: int = MAX_TRIAL_STEPS) -> int | None:
        return Successions(program, nodes, able).duration_ms(1000 * start_seconds, max_steps)

    # Most locks of sessions never expire, which one short trial shows.
    if is_session_lock and succession_ms(MAX_LEASE_SECONDS, MAX_BISECTION_STEPS) is None:
        return None
    if (waited_ms := succession_ms(0)) is not None:
        return waited_ms
    if succession_ms(MAX_LEASE_SECONDS) is None:
        return None
    # The successor gives up, so find the earliest start at which it succeeds.
    starts = range(MAX_LEASE_SECONDS + 1)
    max_steps = MAX_TRIAL_STEPS
    if (
        LONG_TRIALS.is_in(program.rules)
        and succession_ms(MAX_LEASE_SECONDS, MAX_BISECTION_STEPS) is not None
    ):
        max_steps = MAX_BISECTION_STEPS
    earliest = bisect_left(starts, True, key=lambda at: succession_ms(at, max_steps) is not None)
    return succession_ms(earliest)

"""Learns from trial runs what a contender does if the lock is taken, or the work is done."""

from splitbrain.locks.polling import polling_paths
from splitbrain.locks.program import Program
from splitbrain.locks.rules import EAGER_NEWCOMERS, INTENT_NEEDS_EVIDENCE
from splitbrain.locks.runtime.calls import Reply
from splitbrain.locks.state import ENDED, Habits, Timing
from splitbrain.locks.trials import LockTrial
from splitbrain.locks.units import MAX_PERIOD_MS

#: A contender that is still active after this many steps of a trial is taken to continue.
MAX_STEPS = 1500


def learn_habits(
    program: Program,
    nodes: int,
    able: list[int],
    timing: Timing,
    runs_once: bool | None,
    *,
    expires: bool,
) -> Habits:
    """Learn the retry behaviour of a program.

    Args:
        able: The contenders that get the lock if they run alone.
        runs_once: The user's declaration, if any.
        expires: Whether the lock has a lease.
    """
    if not able:
        return Habits()
    holder = able[0]
    successor = able[-1]

    refused = LockTrial(program, nodes)
    refused.acquires(holder)
    has_several_calls = refused.call_count > 1
    ends_with_session = bool(refused.state.contenders[holder].lock_sessions)
    refused.abandon(holder)
    replies: list[Reply | None] = [None]
    if len(program.stores) == 1:
        replies += program.outage_replies(*program.stores)
    if program.session_stores:
        # A poll changes its session, so it cannot be tried on constant data.
        replies = []
    sleeps = {reply: polling_paths(program, refused.state, timing, reply) for reply in replies}
    # In the same instant, a renewal would change nothing.
    refused.skip(1)
    refused.leases_ms.clear()
    takes_over = refused.acquires(successor, MAX_STEPS)
    habits = Habits(
        able=tuple(able),
        gives_up=not takes_over and refused.state.contenders[successor].status is ENDED,
        renews_when_refused=not takes_over and bool(refused.leases_ms),
        has_several_calls=has_several_calls,
        polling_paths={reply: paths for reply, paths in sleeps.items() if paths},
    )
    if habits.gives_up and EAGER_NEWCOMERS.is_in(program.rules):
        # Its exit is the last news of that trial.
        last_call_ms = max(refused.last_calls_ms.values(), default=0)
        habits = habits._replace(exit_delay_ms=max(0, refused.last_news_ms - last_call_ms))

    later = _after_the_work(program, nodes, holder, timing)
    if later is None:
        return habits
    later.turns.clear()
    deadline_ms = later.state.now_ms + timing.takeover_ms
    if later.acquires(successor, MAX_STEPS):
        return habits
    if not later.has_stopped_trying(successor, refused.last_calls_ms, deadline_ms):
        return habits
    skipping_turns = frozenset(later.turns - refused.turns)
    skips = habits._replace(runs_once=True, skipping_turns=skipping_turns)
    if runs_once:
        return skips
    if not INTENT_NEEDS_EVIDENCE.is_in(program.rules):
        is_guessed = skipping_turns or not expires or _works_after(later, successor, MAX_PERIOD_MS)
        return skips if is_guessed else habits
    # The search starts a contender at the same moment, in case the job depends on the calendar.
    if _works_after(later, successor, max(0, MAX_PERIOD_MS - later.state.now_ms)):
        return skips._replace(must_run_again=True)
    # Code that has its own branch for finished work, or skips it while the lock is free, shows that
    # it runs once. Code that acts as if the lock were taken does not.
    has_own_branch = bool(skipping_turns) and skipping_turns <= later.turns
    is_deliberate = has_own_branch or (ends_with_session and not skipping_turns)
    return skips._replace(loses_expiry=not is_deliberate, must_run_again=runs_once is False)


def _works_after(trial: LockTrial, index: int, duration_ms: int) -> bool:
    trial.remove(index)
    trial.skip(duration_ms)
    trial.turns.clear()
    return trial.acquires(index, MAX_STEPS)


def _after_the_work(program: Program, nodes: int, holder: int, timing: Timing) -> LockTrial | None:
    """A run in which one contender has long finished its work; None if it never does."""
    trial = LockTrial(program, nodes)
    trial.acquires(holder)
    state = trial.state
    for _ in trial.run(MAX_STEPS):
        if trial.holds_again:
            return None
        if state.contenders[holder].status is ENDED or state.now_ms > timing.horizon_ms:
            break
    if state.contenders[holder].holds:
        return None
    trial.remove(holder)
    trial.skip(timing.takeover_ms)
    return trial

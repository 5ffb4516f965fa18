"""Learns from trial runs what a contender does if the lock is taken, or the work is done."""

from splitbrain.locks.polling import polling_paths
from splitbrain.locks.program import Program
from splitbrain.locks.runtime.calls import Reply
from splitbrain.locks.state import ENDED, Habits, Timing
from splitbrain.locks.trials import Trial

#: A contender that is still active after this many steps of a trial is taken to continue.
MAX_STEPS = 1500
#: A job may keep its lock for this long after the work, in order to run once in each period.
MAX_PERIOD_MS = 400 * 24 * 3600 * 1000


def learn_habits(
    program: Program, nodes: int, able: list[int], timing: Timing, may_keep_lock: bool
) -> Habits:
    """able: the contenders that get the lock if they run alone.

    may_keep_lock: whether a lock that stays taken for ever may mark the work as done.
    """
    if not able:
        return Habits()
    holder = able[0]
    successor = able[-1]

    refused = Trial(program, nodes)
    refused.acquires(holder)
    has_several_calls = refused.call_count > 1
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
    if skipping_turns or may_keep_lock or _runs_much_later(later, successor):
        return habits._replace(runs_once=True, skipping_turns=skipping_turns)
    return habits._replace(loses_expiry=True)


def _runs_much_later(trial: Trial, index: int) -> bool:
    trial.remove(index)
    trial.skip(MAX_PERIOD_MS)
    return trial.acquires(index, MAX_STEPS)


def _after_the_work(program: Program, nodes: int, holder: int, timing: Timing) -> Trial | None:
    """A run in which one contender has long finished its work; None if it never does."""
    trial = Trial(program, nodes)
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

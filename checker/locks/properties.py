"""The properties of a lock."""

from collections.abc import Sequence

from attrs import frozen

from splitbrain.spec.properties import invariant, reachable
from splitbrain.spec.values import Id


@frozen
class LockView:
    """The whole run at one moment."""

    id: Id
    time: str
    holders: tuple[str, ...]
    stores: tuple[str, ...]
    #: The holders if there are several, and those of them that are in no grace period.
    overlap: tuple[str, ...]
    unexcused: tuple[str, ...]
    #: The duration `takeover`, if a contender has waited for longer.
    overdue: str
    error: str
    never_held: tuple[str, ...]
    can_be_overdue: bool
    #: Whether the lock is overdue because a paused or unreachable contender keeps its session.
    is_stalled: bool = False


@reachable()
def each_can_hold(views: Sequence[LockView]) -> bool:
    """Each contender enters `node.holding()` in some run."""
    return not views[0].never_held


@reachable()
def takeover_can_fail(views: Sequence[LockView]) -> bool:
    """Each contender enters `node.holding()` in some run, and `seconds` exceeds `takeover`."""
    return views[0].can_be_overdue and not views[0].never_held


def _at_most_one(holders: tuple[str, ...], time: str) -> bool | str:
    return len(holders) < 2 or f"{holders[0]} and {holders[1]} both hold the lock at {time}"


@invariant(about=each_can_hold)
def exclusive(views: Sequence[LockView]) -> bool | str:
    """No two contenders hold the lock, unless one was just paused or got the lock late."""
    return _at_most_one(views[0].unexcused, views[0].time)


@invariant(about=each_can_hold)
def strictly_exclusive(views: Sequence[LockView]) -> bool | str:
    """No two contenders hold the lock. No lease can guarantee this under a long pause."""
    return _at_most_one(views[0].overlap, views[0].time)


@invariant(about=takeover_can_fail)
def taken_over(views: Sequence[LockView]) -> bool | str:
    """While a healthy contender waits, the lock is unused for at most `takeover` seconds."""
    return views[0].is_stalled or _in_time(views[0].overdue)


@invariant(about=takeover_can_fail)
def strictly_taken_over(views: Sequence[LockView]) -> bool | str:
    """The lock is also taken over from the session of a paused or unreachable contender."""
    return _in_time(views[0].overdue)


def _in_time(overdue: str) -> bool | str:
    return not overdue or f"a contender has waited for more than {overdue} for an unused lock"


@invariant(about=each_can_hold)
def no_error(views: Sequence[LockView]) -> bool | str:
    """No assertion fails, and only a fault causes an uncaught exception."""
    return views[0].error or True

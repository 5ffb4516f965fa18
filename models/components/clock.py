"""A clock with timers in whole seconds, for models whose safety depends on the length of timeouts.

Steps take no time. Time advances to the next timer, and only if no timer is due, so a process that
runs handles each timer at its exact time, and timers that are due together fire in every order. A
process that is down or paused misses its timers; they stay due until it handles or cancels them. With
`--expiries`, so does a healthy process.

The search visits only the instants at which a timer ends. That is complete if a step between two of
them is equivalent to the same step at one of them, which a model must ensure.
"""

from typing import Any

from attrs import evolve, frozen

from splitbrain import Expire, Id, Outcome, Outcomes, Protocol, shared, timeout, upon

#: An owner, a name and the remaining seconds.
Timer = tuple[Id, str, int]
#: The remaining time of a timer that its owner has missed.
OVERDUE = -1


@frozen
class Clock:
    """The running timers, which the handlers of a `Timed` model take as `clock`.

    Attributes:
        timers: The timers that their owner must handle.
        ttls: The timers that end without an event.
    """

    id: Id
    timers: frozenset[Timer] = frozenset()
    ttls: frozenset[Timer] = frozenset()

    @property
    def is_settled(self) -> bool:
        """Whether every timer of this instant has been handled or missed."""
        return all(left for _, _, left in self.timers)

    def is_due(self, owner: Id, name: str) -> bool:
        """Return whether the timer `name` of `owner` has ended and has not been handled."""
        return (owner, name, 0) in self.timers or (owner, name, OVERDUE) in self.timers

    def ttl(self, owner: Id, name: str) -> int:
        """Return the remaining seconds of the TTL `name` of `owner`, or 0 if it is not running."""
        return next((ttl[2] for ttl in self.ttls if ttl[:2] == (owner, name)), 0)

    def start(self, owner: Id, name: str, seconds: int) -> "Clock":
        """Return the clock with the timer `name` of `owner` set to end after `seconds`."""
        return evolve(self, timers=_without(self.timers, owner, name) | {(owner, name, seconds)})

    def set_ttl(self, owner: Id, name: str, seconds: int) -> "Clock":
        """Return the clock with the TTL `name` of `owner` set to `seconds`. A value of 0 ends it."""
        ttls = _without(self.ttls, owner, name)
        return evolve(self, ttls=ttls | {(owner, name, seconds)} if seconds else ttls)

    def cancel(self, owner: Id, *names: str) -> "Clock":
        """Return the clock without the timers and TTLs of `owner` that have these `names`, or all."""
        return evolve(
            self,
            timers=_without(self.timers, owner, *names),
            ttls=_without(self.ttls, owner, *names),
        )


def _without(timers: frozenset[Timer], owner: Id, *names: str) -> frozenset[Timer]:
    return frozenset(t for t in timers if t[0] != owner or (names and t[1] not in names))


@frozen
class Timed(Protocol[Any]):
    """Base of models with timers. Handlers take the component as `clock`."""

    @shared(cut=False)
    def clock(self, id: Id) -> Clock:
        """The clock, initially without timers."""
        return Clock(id)

    @timeout(when=lambda s: s.is_settled)
    def advance(self, s: Clock) -> Outcomes:
        """Time passes until the next timer or TTL ends."""
        seconds = min((left for _, _, left in s.timers | s.ttls if left > 0), default=0)
        if not seconds:
            return ()
        timers = frozenset((id, name, max(left - seconds, OVERDUE)) for id, name, left in s.timers)
        ttls = frozenset((id, name, left - seconds) for id, name, left in s.ttls if left > seconds)
        return Outcome(evolve(s, timers=timers, ttls=ttls), label=f"{seconds} s")

    @upon(Expire)
    def miss_timers(self, s: Clock, peer: Id) -> Outcomes:
        """A process that does not run misses the timers that are due."""
        timers = frozenset(
            (id, name, OVERDUE if (id, left) == (peer, 0) else left) for id, name, left in s.timers
        )
        return Outcome(evolve(s, timers=timers), note=f"{peer} misses its timer")

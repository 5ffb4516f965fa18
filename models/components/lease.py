"""Leases: leave to act alone for a while, told by clocks that differ by no more than is agreed.

The time at which a lease ends does not matter, only which process sees the end first. The holder
must, for it stops acting then; the others wait longer, by as much as clocks may differ. A model with
leases has `Leased` for a base, and names the lease in its handlers:

    @timeout(when=lambda s: not s.leads)
    def take_over(self, s: Server, lease: Lease) -> Outcomes:
        return Outcome(evolve(s, leads=True), lease=lease.grant(s.id)) if lease.is_free else ()

A clock is read and not asked, so no partition keeps a process from its lease, and it runs on while a
process stands still. With `--drifts 1` one clock runs otherwise than agreed, and the others see the end
first.

Source: Gray, Cheriton, "Leases: An Efficient Fault-Tolerant Mechanism for Distributed File Cache
Consistency" (1989), section 5, on clocks that fail.
"""

from typing import Any

from attrs import evolve, frozen

from splitbrain import Drift, Id, Outcome, Outcomes, Protocol, shared, timeout, upon


@frozen
class Lease:
    """The state of a lease, which the handlers of a `Leased` model take as `lease`.

    Attributes:
        granted: The holder according to the clocks of the other processes, or `None` once the lease
            has expired for them.
        running: The processes that still hold it by their own clocks. There are several only after
            a clock has drifted.
    """

    id: Id
    granted: Id | None = None
    running: frozenset[Id] = frozenset()

    @property
    def is_free(self) -> bool:
        """Whether it has expired by the clocks of the non-holders, or was never granted."""
        return self.granted is None

    def is_held_by(self, process: Id) -> bool:
        """Return whether `process` still holds the lease by its own clock."""
        return process in self.running

    def grant(self, process: Id) -> "Lease":
        """Return the lease after it is granted to `process`, or renewed for it."""
        assert self.granted in (None, process), f"it is granted to {self.granted}"
        return evolve(self, granted=process, running=self.running | {process})

    def release(self, process: Id) -> "Lease":
        """Return the lease after `process` has released it early."""
        granted = None if self.granted == process else self.granted
        return evolve(self, granted=granted, running=self.running - {process})


@frozen
class Leased(Protocol[Any]):
    """Base of models with a lease, which is named `lease`."""

    @shared(cut=False)
    def lease(self, id: Id) -> Lease:
        """The lease, initially free."""
        return Lease(id)

    @timeout(when=lambda lease: bool(lease.running))
    def end_for_holder(self, s: Lease) -> Outcomes:
        """The lease expires by the holder's clock."""
        return tuple(Outcome(evolve(s, running=s.running - {id})) for id in sorted(s.running))

    @timeout(when=lambda lease: lease.granted and lease.granted not in lease.running)
    def end_for_others(self, s: Lease) -> Outcomes:
        """The lease expires by the other clocks, which wait longer."""
        return Outcome(evolve(s, granted=None))

    @upon(Drift)
    def drift(self, s: Lease) -> Outcomes:
        """Clock drift: the lease expires by the other clocks first."""
        return Outcome(evolve(s, granted=None)) if s.granted in s.running else ()

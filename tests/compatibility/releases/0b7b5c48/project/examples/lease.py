"""A primary and a backup: at most one is active, provided that clock drift is bounded.

A server is active while its lease is valid by its own clock. Try

    splitbrain check examples/lease.py
    splitbrain check examples/lease.py --drifts 1 --out drift.svg
"""

from typing import Any

from attrs import evolve, frozen

from splitbrain import Budget, Environment, Id, Outcome, Outcomes, invariant, reachable, timeout
from splitbrain.models.components.lease import Lease, Leased


@frozen
class Server:
    id: Id
    leads: bool = False


def primaries(views: Any) -> list[Id]:
    """The servers whose lease is valid by their own clock."""
    *servers, lease = views
    return [s.id for s in servers if s.leads and lease.is_held_by(s.id)]


@reachable()
def a_primary_acts(views: Any) -> bool:
    """Some server acts as primary."""
    return bool(primaries(views))


@invariant(about=a_primary_acts)
def one_primary(views: Any) -> bool | str:
    """At most one server acts as primary."""
    found = primaries(views)
    return len(found) < 2 or f"{found[0]} and {found[1]} both act as primary"


@frozen
class PrimaryAndBackup(Leased):
    nodes: int = 2

    environment = Environment(budget=Budget(crashes=1, restarts=1, pauses=1))
    properties = (one_primary,)

    def initial(self, id: Id) -> Server:
        return Server(id)

    @timeout(when=lambda s: not s.leads)
    def take_over(self, s: Server, lease: Lease) -> Outcomes:
        """Become primary once the other server's lease has expired."""
        return Outcome(evolve(s, leads=True), lease=lease.grant(s.id)) if lease.is_free else ()

    @timeout(when=lambda s: s.leads)
    def step_down(self, s: Server, lease: Lease) -> Outcomes:
        return () if lease.is_held_by(s.id) else Outcome(evolve(s, leads=False))

    def view(self, s: Server | Lease) -> Any:
        return s

"""The view of a process in a cluster whose membership changes."""

from attrs import frozen

from splitbrain.properties.views.logs import LogView
from splitbrain.spec.values import Id


@frozen(kw_only=True, cache_hash=True, slots=False)
class MembershipView(LogView):
    """A process whose log defines the cluster membership.

    electors: the sets in each of which it needs a majority to be elected; empty if it is not
    eligible.
    """

    electors: tuple[frozenset[Id], ...] = ()

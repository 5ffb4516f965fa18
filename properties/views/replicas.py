"""The view of a partition's in-sync replicas."""

from attrs import frozen

from splitbrain.properties.views.processes import ProcessView
from splitbrain.spec.values import Id


@frozen(kw_only=True, cache_hash=True, slots=False)
class ReplicasView(ProcessView):
    """A replica, or the controller that records the ISR.

    in_sync: the ISR; None for a replica.
    registered: the unfenced brokers.
    leader: the assigned leader; None if there is none, and for a replica.
    """

    in_sync: frozenset[Id] | None = None
    registered: frozenset[Id] = frozenset()
    leader: Id | None = None

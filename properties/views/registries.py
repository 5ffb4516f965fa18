"""The view of replicated registries and their registered instances."""

from attrs import frozen

from splitbrain.properties.views.processes import ProcessView
from splitbrain.spec.values import Id


@frozen(kw_only=True, cache_hash=True, slots=False)
class RegistryView(ProcessView):
    """A registry server or a service instance.

    listed: (timestamp, data) of the entry that a server has; None without one, and for an instance.
    serves: whether it keeps a registry. waiting: the number of pending replication tasks and
        registry copies. heartbeats: the pending heartbeats, as (server, timestamp).
    out_of_service: whether an operator has overridden the status in the entry.
    alive: of an instance, whether it runs and has registered; None before that, and for a server.
    """

    listed: tuple[int, int] | None = None
    serves: bool = False
    waiting: int = 0
    heartbeats: frozenset[tuple[Id, int]] = frozenset()
    out_of_service: bool = False
    alive: bool | None = None


@frozen(kw_only=True, cache_hash=True, slots=False)
class RegistrarView(ProcessView):
    """A server that lists instances while they renew their leases, or an instance.

    lists: the listed instances; None for an instance.
    bears: the number of simultaneous failures that it evicts; more trigger self-preservation.
    renews: whether an instance has registered.
    """

    lists: frozenset[Id] | None = None
    bears: int = 0
    renews: bool = False

"""The view of a process that accepts writes and replicates them asynchronously."""

from typing import Any

from attrs import frozen

from splitbrain.properties.views.processes import ProcessView
from splitbrain.spec.values import Id

#: Represents everything that was written, replicated and saved before the search starts.
DATA_SET = "the data set"


@frozen(kw_only=True, cache_hash=True, slots=False)
class WriteView(ProcessView):
    """A process that stores data or directs clients to a master.

    takes_writes: whether it would accept a write now.
    writes: the writes that it stores.
    acknowledged: the writes that it has acknowledged.
    sends_to: the master to which it directs clients. sends_epoch: the epoch of that configuration.
    votes: whether it is one of the processes whose majority authorises a failover.
    rejoined: False from a restart until it serves or replicates again.
    """

    takes_writes: bool = False
    writes: frozenset[Any] = frozenset()
    acknowledged: frozenset[Any] = frozenset()
    sends_to: Id | None = None
    sends_epoch: int = 0
    votes: bool = False
    rejoined: bool = True

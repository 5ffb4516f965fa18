"""The view of a process in a cluster that divides slots among several masters."""

from attrs import frozen

from splitbrain.properties.views.commits import UpdateView
from splitbrain.properties.views.writes import WriteView
from splitbrain.spec.values import Id


@frozen(kw_only=True, cache_hash=True, slots=False)
class SlotView(UpdateView, WriteView):
    """A node's view of one set of slots. The leader is the master that serves them.

    member: whether it has their data, as a master or a replica. needed: whether it alone has the
    data of some slots. copies: the master that it replicates. recent: whether its data are recent
    enough to be served. reads: whether it answers reads of the slots. minority: whether it knows that
    it reaches fewer than a majority of the masters.
    """

    needed: bool = False
    copies: Id | None = None
    recent: bool = True
    reads: bool = False
    minority: bool = False

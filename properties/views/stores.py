"""The view of a shared store to which leaders write."""

from attrs import frozen

from splitbrain.properties.views.processes import ProcessView


@frozen(kw_only=True, cache_hash=True, slots=False)
class StoreView(ProcessView):
    """A store or one of its clients.

    wrote: the term of the last accepted write; None for other processes.
    """

    wrote: int | None = None

"""The view of a process in atomic broadcast."""

from attrs import frozen

from splitbrain.properties.views.logs import LogView
from splitbrain.spec.values import Id


@frozen(kw_only=True, cache_hash=True, slots=False)
class BroadcastView(LogView):
    """A process in an atomic broadcast.

    promised: the highest epoch that it has accepted, which it may not have entered yet.
    vote: its current vote, as (round, candidate), in an election in which votes can change.
    failure: its internal error, such as an exception that no injected fault explains.
    """

    promised: int | None = None
    vote: tuple[int, Id] | None = None
    failure: str | None = None

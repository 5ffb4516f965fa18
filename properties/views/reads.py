"""The view of client reads."""

from attrs import frozen

from splitbrain.properties.views.commits import CommitView


@frozen(kw_only=True, cache_hash=True, slots=False)
class ReadView(CommitView):
    """A process that serves reads.

    reading: whether a read is pending.
    reads: the versions that reads returned, in order.
    """

    reading: bool = False
    reads: tuple[int, ...] = ()

"""The view of a replicated log."""

from typing import Any

from attrs import frozen

from splitbrain.properties.views.commits import CommitView
from splitbrain.properties.views.leaders import LeaderView
from splitbrain.spec.values import Id


@frozen(kw_only=True, cache_hash=True, slots=False)
class LogView(LeaderView, CommitView):
    """A process with a log.

    log: its entries, first to last, each a pair of the term in which it was appended and its content;
    None for a process without a log.
    """

    log: tuple[tuple[int, Any], ...] | None = None


@frozen(kw_only=True, cache_hash=True, slots=False)
class ReplicaView(LogView):
    """A process that, as leader, tracks the replication progress of its followers.

    match: their match indexes, as (process, index). Committed indexes may be omitted.
    """

    match: frozenset[tuple[Id, int]] = frozenset()

"""The view of a process that commits and applies states."""

from typing import Any

from attrs import frozen

from splitbrain.properties.views.leaders import LeaderView
from splitbrain.properties.views.processes import ProcessView


@frozen(kw_only=True, cache_hash=True, slots=False)
class CommitView(ProcessView):
    """A process that learns and applies committed states.

    version: of the state that it has applied. committed: the (version, content) pairs that it has
    declared committed, or applied because a leader had; of a log, its (index, entry) pairs.
    """

    version: int | None = None
    committed: frozenset[Any] = frozenset()


@frozen(kw_only=True, cache_hash=True, slots=False)
class UpdateView(LeaderView, CommitView):
    """A process that applies whole states containing client updates.

    updates: those in the applied state. An update is acknowledged once a leader applies it.
    """

    updates: frozenset[Any] = frozenset()

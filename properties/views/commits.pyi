from typing import Any

from attrs import field, frozen

from splitbrain.properties.views.leaders import LeaderView
from splitbrain.properties.views.processes import ProcessView, as_set

@frozen(kw_only=True, cache_hash=True, slots=False)
class CommitView(ProcessView):
    version: int | None = None
    committed: frozenset[Any] = field(default=frozenset(), converter=as_set)

@frozen(kw_only=True, cache_hash=True, slots=False)
class UpdateView(LeaderView, CommitView):
    updates: frozenset[Any] = field(default=frozenset(), converter=as_set)

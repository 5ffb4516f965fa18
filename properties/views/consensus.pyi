from typing import Any

from attrs import field, frozen

from splitbrain.properties.views.commits import CommitView
from splitbrain.properties.views.processes import as_set

@frozen(kw_only=True, cache_hash=True, slots=False)
class ConsensusView(CommitView):
    ballot: int | None = None
    proposed: frozenset[Any] = field(default=frozenset(), converter=as_set)
    accepted: frozenset[Any] = field(default=frozenset(), converter=as_set)
    accepts: bool = True

"""What a user may ask of a search: one record that travels from the command line to the engines."""

from typing import Literal

import attrs

from splitbrain.search.api import Limits, Observer, Search
from splitbrain.search.checkpoint import CheckpointPolicy
from splitbrain.search.sharding import Sharding
from splitbrain.semantics.stop_reason import StopReason

Engine = Literal["auto", "table", "reference"]

#: violated: until a property is violated or all are decided; decided: until all are decided; explored:
#: until every reachable state was met, so that the counts are those of the whole scope.
Until = Literal["violated", "decided", "explored"]

#: What `--reduce` may apply: see docs/reductions.md.
REDUCTIONS = SYMMETRY, DEAD_MESSAGES, DEFERRED_REPLIES = (
    "symmetry", "dead-messages", "deferred-replies",
)  # fmt: skip
#: A model that declares `epoch_spread` always gets this one, and dead-message removal with it.
EPOCH_SHIFT = "epoch-shift"


@attrs.frozen
class SearchRequest:
    """How to search. An engine reads its options here and nowhere else."""

    search: Search = "bfs"
    engine: Engine = "auto"
    #: Count states that differ in the names of processes only once.
    symmetry: bool = False
    #: Of random walks.
    seed: int = 0
    #: Threads of a breadth-first search by the table engine.
    workers: int = 1
    limits: Limits = attrs.field(factory=Limits)
    until: Until = "violated"
    #: Look for runs that never come to rest, once a breadth-first search is complete.
    livelocks: bool = False
    #: The checkpoints of a breadth-first search by the table engine.
    checkpoints: CheckpointPolicy | None = None
    #: When the model began to be loaded from its sources, as `time.time` tells it. Only where this is
    #: known does the table engine begin with what earlier searches have asked, and keep what it asks.
    loaded_at: float | None = None
    #: Whether steps may sleep, see `splitbrain.search.sleep_sets`. No result depends on it: it is for
    #: tests, not for users. None: they do in the table engine, but not in the reference explorer.
    sleep_sets: bool | None = None
    #: Whether the tables of a shipped model may be read from and written to the disk cache.
    cache: bool = True
    #: Lets a breadth-first search by the table engine continue on disk or on a cluster.
    sharding: Sharding | None = None
    #: The `REDUCTIONS` to apply wherever they are sound.
    reduce: frozenset[str] = frozenset()
    #: Whether a shipped model's symmetry may rest on its catalogue: see `splitbrain.search.verified`.
    trusts_catalogue: bool = True

    def find_end(
        self, monitor: Observer, distinct: int = 0, *, level_done: bool = False
    ) -> StopReason | None:
        """Return why a search that has met so many states may end before it expands the next one.

        level_done: whether all states that are no deeper than those met last are known. A breadth-first
        search ends at the first violation only there, so that it tells all properties that break in as
        few steps.
        """
        if self.until != "explored" and monitor.all_decided:
            return StopReason("decided")
        if self.until == "violated" and monitor.violated and (level_done or self.search != "bfs"):
            return StopReason("violated")
        if self.limits.states is not None and distinct >= self.limits.states:
            return StopReason("states", self.limits.states)
        return None

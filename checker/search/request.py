"""The options of a search, as one record from the command line to the engines."""

from typing import Literal

import attrs

from splitbrain.search import thresholds
from splitbrain.search.api import Limits, Observer, Search
from splitbrain.search.checkpoints.policy import CheckpointPolicy
from splitbrain.search.checkpoints.sharding import Sharding
from splitbrain.search.checkpoints.stage import Stage
from splitbrain.semantics.stop_reason import StopReason

Engine = Literal["auto", "table", "reference"]

#: When to stop. violated: at a violation, or once all properties are decided; decided: only the
#: latter; explored: once every reachable state is visited.
Until = Literal["violated", "decided", "explored"]

#: Whether a search uses `search/episodes/`. also: in a hunt, and beside a breadth-first search that is
#: too large. only: a hunt takes nothing else, and such a search pauses where they would begin.
Episodes = Literal["also", "never", "only"]

#: The reductions of `--reduce`: see docs/development/reductions.md.
REDUCTIONS = SYMMETRY, DEAD_MESSAGES, DEFERRED_REPLIES, ECHOES, SET_NETWORK = (
    "symmetry", "dead-messages", "deferred-replies", "echoes", "set-network",
)  # fmt: skip
#: A model that declares `epoch_spread` always gets this one, and dead-message removal with it.
EPOCH_SHIFT = "epoch-shift"


@attrs.frozen
class SearchRequest:
    """How to search. An engine reads its options here and nowhere else."""

    search: Search = "bfs"
    engine: Engine = "auto"
    #: Identify states that differ only by a renaming of processes.
    symmetry: bool = False
    #: The seed of random walks.
    seed: int = 0
    #: Threads of a breadth-first search by the table engine.
    workers: int = 1
    limits: Limits = attrs.field(factory=Limits)
    until: Until = "violated"
    #: After a complete search, judge the runs that never become quiescent.
    livelocks: bool = False
    #: The checkpoints of a breadth-first search by the table engine.
    checkpoints: CheckpointPolicy | None = None
    #: Whether a failure table may read and write cached results.
    cache: bool = True
    #: Lets a breadth-first search by the table engine continue on disk or on a cluster.
    sharding: Sharding | None = None
    #: The `REDUCTIONS` that are wanted. Only the planner reads this.
    reduce: frozenset[str] = frozenset()
    #: Whether a shipped model's symmetry may rest on its catalogue: see
    #: `splitbrain.search.reductions.verified`.
    trusts_catalogue: bool = True
    #: Whether its determinism may then rest on the tests too, so that no call is repeated.
    trusts_determinism: bool = False
    #: The `REDUCTIONS` with which a breadth-first search begins again once it proves large.
    reduce_when_large: frozenset[str] = frozenset()
    #: Whether a catalogue stores the counts. They must then depend on no guess: the search finds no
    #: symmetry, and looks ahead for no message.
    has_stored_counts: bool = False
    #: Whether "holds" needs no step of a handler, as for a cluster that does not notice a fault, or
    #: for an `@eventually` goal that is true at the end of the run from which a search starts.
    may_be_idle: bool = False
    #: Whether a hunt that has not exercised the code may exceed `Limits.walks`, to pass a build.
    seeks_evidence: bool = False
    #: Whether further searches add outages, to which a rule for losses applies although none is here.
    adds_outages: bool = False
    #: Whether a property is vacuous if it exempts every run with some fault of the scope.
    requires_each_fault: bool = True
    #: Whether a search that gives way is confirmed in full, because the depth that it covers counts.
    confirms_depth: bool = False
    #: Whether a plain search gives way to reductions before its states use up `Limits.work`.
    reduces_within_work: bool = False
    #: The states, or random steps, before the table engine takes over.
    reference_states: int = attrs.Factory(lambda: thresholds.STATES_BEFORE_TABLE_ENGINE)
    episodes: Episodes = "also"
    #: See `Monitor.seeks_suspects`.
    seeks_suspects: bool = True

    @property
    def is_stored(self) -> bool:
        """Whether the states are written to files or moved to a cluster."""
        return bool(self.checkpoints or self.sharding)

    @property
    def stage(self) -> Stage | None:
        """That of the checkpoints, which a spilled search also writes without being asked."""
        policy = self.checkpoints or (self.sharding.fallback if self.sharding else None)
        return policy.stage if policy else None

    @property
    def has_levels(self) -> bool:
        """Whether an engine visits the states in order of their depth."""
        return self.search == "bfs"

    @property
    def takes_walks(self) -> bool:
        """Whether an engine follows single runs."""
        return self.search in ("random", "hunt")

    @property
    def stores_no_states(self) -> bool:
        """Whether these are walks, with no option that needs states to be compared."""
        return self.takes_walks and self.engine != "table" and self.limits.states is None

    def find_end(
        self, monitor: Observer, distinct: int = 0, *, level_done: bool = False
    ) -> StopReason | None:
        """Return why a search with this many states may stop before expanding the next.

        level_done: whether the current level is complete. A breadth-first search stops at a
        violation only then, so that it reports every property that fails at that depth.
        """
        if self.until != "explored" and monitor.all_decided:
            return StopReason("decided")
        if self.until == "violated" and monitor.violated and (level_done or not self.has_levels):
            return StopReason("violated")
        if self.limits.states is not None and distinct >= self.limits.states:
            return StopReason("states", self.limits.states)
        return None

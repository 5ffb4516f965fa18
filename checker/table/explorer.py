"""One search by the table engine, with the interface and the results of the reference explorer."""

from collections.abc import Callable
from typing import TYPE_CHECKING, cast

import attrs

from splitbrain.search.api import Counts, Exploration, Progress, Search
from splitbrain.search.livelock import Livelock, Unsought
from splitbrain.search.monitor import Monitor
from splitbrain.search.reductions.symmetry import Symmetry
from splitbrain.search.request import SearchRequest
from splitbrain.search.unspent import unspent_budgets
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Watchdog
from splitbrain.table.encoding.capacities import NORMAL, Capacities
from splitbrain.table.search.base import SearchContext, TableSearch, run_search
from splitbrain.table.search.rest import find_rest
from splitbrain.table.tabulate.tables import SystemTables

if TYPE_CHECKING:
    from splitbrain.table.shards.search import ShardedSearch


def kind(search: Search) -> type[TableSearch]:
    """The class for a kind of search, imported lazily to shorten start-up."""
    match search:
        case "bfs":
            from splitbrain.table.search.bfs import TableBreadthFirst

            return TableBreadthFirst
        case "dfs":
            from splitbrain.table.search.dfs import DepthFirst

            return DepthFirst
        case "random":
            from splitbrain.table.search.random_walks import RandomWalks

            return RandomWalks
    raise ValueError(f"the table engine has no search {search!r}")


class TableExplorer:
    """One search of one system. Actions are counted under their names."""

    kind = staticmethod(kind)

    def __init__(
        self,
        system: System,
        monitor: Monitor,
        request: SearchRequest = SearchRequest(),  # noqa: B008 (it is frozen)
        *,
        symmetry: Symmetry | None = None,
        progress: Progress | None = None,
        watchdog: Watchdog | None = None,
        enough: Callable[[int], StopReason | None] | None = None,
        capacities: Capacities = NORMAL,
        earlier_tables: SystemTables | None = None,
        may_wait: bool = False,
    ) -> None:
        """For the other arguments, see the reference `Explorer`.

        Args:
            earlier_tables: Those of an earlier pass of the same search.
            may_wait: Whether to keep a search that gives way, so that `explore` can continue it.
        """
        limits = request.limits
        self.monitor = monitor
        self.counts = Counts()
        #: The tables, once the search has run.
        self.tables: SystemTables | None = None
        self._may_wait = may_wait
        self._waiting: TableSearch | None = None
        self._context = SearchContext(
            system, monitor, request, symmetry, progress,
            watchdog or Watchdog(limits.seconds, limits.memory), enough, capacities, earlier_tables,
        )  # fmt: skip

    @property
    def is_waiting(self) -> bool:
        """Whether `explore` would continue the search that has given way."""
        return self._waiting is not None

    def begin(self) -> TableSearch:
        """Create the search, or prepare the waiting one, without running it."""
        if search := self._waiting:
            self._waiting = None
            search.workspace.pool.start()
            search.workspace.clock.restart()
            return search
        if self._context.request.sharding:
            from splitbrain.table.shards.search import ShardedSearch

            return ShardedSearch(self._context, self.counts)
        return self.kind(self._context.request.search)(self._context, self.counts)

    def _analyse(
        self, search: TableSearch, stopped: StopReason | None
    ) -> Livelock | Unsought | None:
        """Decide the properties that need the whole graph. Returns the livelock to report."""
        request = self._context.request
        system = self._context.system
        if stopped == StopReason("refuted"):
            return None
        graph = None
        settles = request.livelocks and not request.takes_walks and stopped is None
        # Only the last pass is judged at rest. But the test of a pass changes which messages are dead,
        # and `judge_tables` could then not trace its runs back.
        if settles and (self.monitor.recoverable or not system.has_removed_wrongly()):
            from splitbrain.table.search.livelock import unsettled_states

            graph = unsettled_states(search)
        if self.monitor.recoverable and request.has_levels:
            from splitbrain.table.search.progress import judge_tables

            judge_tables(search, stopped)
        if graph is None or system.has_removed_wrongly():
            return None
        from splitbrain.search.progress.settling import judge_unsettled

        return judge_unsettled(system, self.monitor, graph)

    def explore(self) -> Exploration:
        """Search until completion, a limit or an interrupt. Partial results are kept."""
        request = self._context.request
        try:
            search = self.begin()
        except MemoryError:
            return Exploration(self.counts, StopReason("memory"), 0.0, {})
        livelock: Livelock | Unsought | None = None
        sharded = cast("ShardedSearch", search) if request.sharding else None

        def finish(stopped: StopReason | None) -> StopReason | None:
            nonlocal livelock
            if sharded and sharded.is_detached:
                return stopped
            stopped = stopped or find_rest(search.workspace)
            if stopped is None:
                self.counts.bounded = search.workspace.count_bounded()
                worlds = search.workspace.distinct_worlds()
                self.counts.unspent = unspent_budgets(self._context.system, worlds)
            livelock = self._analyse(search, stopped)
            return stopped

        found = run_search(search, finish)
        exploration = attrs.evolve(found, livelock=livelock)
        if sharded and sharded.is_detached:
            exploration = sharded.conclude(exploration)
        self.tables = search.workspace.tables
        if self._may_wait and exploration.stopped == StopReason("large"):
            self._waiting = search
            return exploration
        # Break reference cycles, so that the states are freed before confirmation.
        vars(search.workspace).clear()
        vars(search).clear()
        return exploration

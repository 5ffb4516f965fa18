"""One search by the table engine, with the interface and the results of the reference explorer."""

from collections.abc import Callable
from typing import TYPE_CHECKING, cast

import attrs

from splitbrain.search.api import Counts, Exploration, Progress, Search
from splitbrain.search.livelock import Livelock, Unsought
from splitbrain.search.monitor import Monitor
from splitbrain.search.request import SearchRequest
from splitbrain.search.symmetry import Symmetry
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Watchdog
from splitbrain.table.encoding.capacities import NORMAL, Capacities
from splitbrain.table.search.base import SearchContext, TableSearch, Workspace, run_search
from splitbrain.table.search.rest import find_rest
from splitbrain.table.search.table_files import TableFile
from splitbrain.table.tabulate.properties import PropertyTables

if TYPE_CHECKING:
    from splitbrain.table.shards.search import ShardedSearch


def kind(search: Search) -> type[TableSearch]:
    """What does this kind of search. Only this is loaded: that takes a part of a small search."""
    match search:
        case "bfs":
            from splitbrain.table.search.bfs import BreadthFirst

            return BreadthFirst
        case "dfs":
            from splitbrain.table.search.dfs import DepthFirst

            return DepthFirst
        case "random":
            from splitbrain.table.search.random_walks import RandomWalks

            return RandomWalks
    raise ValueError(f"the table engine has no search {search!r}")


class TableExplorer:
    """One search of one system. Actions are counted under their names."""

    #: What does a kind of search.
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
        file: TableFile | None = None,
    ) -> None:
        """symmetry: states that it says are renamings of each other count as one. watchdog, enough: see
        `splitbrain.search.exhaustive.Explorer`. file: where its tables are kept, if they are."""
        limits = request.limits
        self.monitor = monitor
        self.counts = Counts()
        self._file = file
        #: What the search has filled in, once it has ended.
        self._tables: PropertyTables | None = None
        self._context = SearchContext(
            system, monitor, request, symmetry, progress,
            watchdog or Watchdog(limits.seconds, limits.memory), enough, capacities,
        )  # fmt: skip

    def begin(self) -> TableSearch:
        """Make the search, which has met no state yet."""
        if self._context.request.sharding:
            from splitbrain.table.shards.search import ShardedSearch

            return ShardedSearch(self._context, self.counts)
        return self.kind(self._context.request.search)(self._context, self.counts)

    def _prepare(self, workspace: Workspace) -> None:
        """Begin with the tables of earlier searches, if there are any."""
        if self._file:
            self._file.is_whole = False
            self._file.restore(workspace)

    def save(self) -> None:
        """Keep the tables for other searches: to be called once the model's answers are confirmed."""
        if self._file and self._tables:
            self._file.save(self._tables)

    def explore(self) -> Exploration:
        """Run the search to its end, a limit or an interrupt (what was found is kept)."""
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
            if request.livelocks and request.search == "bfs" and stopped is None:
                # Imported late: only this needs it.
                from splitbrain.table.search.livelock import find_livelock

                livelock = find_livelock(search)
            if self.monitor.recoverable and request.search == "bfs":
                # Imported late, too.
                from splitbrain.table.search.progress import judge_tables

                judge_tables(search, stopped)
            if self._file:
                self._file.finish(search.workspace)
            return stopped

        found = run_search(search, finish, self._prepare)
        exploration = attrs.evolve(found, livelock=livelock)
        if sharded and sharded.is_detached:
            exploration = sharded.conclude(exploration)
        self._tables = search.workspace.evaluation.tables
        # Its states may take most of the memory, and cycles would keep them; there is more to be asked.
        vars(search.workspace).clear()
        vars(search).clear()
        return exploration

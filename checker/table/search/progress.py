"""Decides the recoverable and liveness properties after a breadth-first search."""

from functools import cache

from splitbrain.search.lasso import Recovery
from splitbrain.search.recovery import is_bounded, judge
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.spec.properties import Property
from splitbrain.table.search.base import TableSearch
from splitbrain.table.search.bfs import BreadthFirst
from splitbrain.table.search.recovery import RecoverySearch


def judge_tables(search: TableSearch, stopped: StopReason | None) -> None:
    """Give the results to the monitor: see `judge`."""
    assert isinstance(search, BreadthFirst)
    workspace, recovery = search.workspace, cache(lambda: RecoverySearch(search))

    def find(prop: Property) -> Recovery:
        if not prop.is_liveness:
            return recovery().find(prop)
        # Imported late: only this needs it.
        from splitbrain.table.search.fair_cycles import CycleSearch

        return CycleSearch(search, prop, stopped is None).find()

    bounded = is_bounded(workspace.system, stopped, workspace.counts)
    judge(workspace.monitor, stopped, find, bounded, workspace.limits.depth)

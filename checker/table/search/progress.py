"""Decides the recoverable and liveness properties after a breadth-first search."""

from functools import cache

from splitbrain.search.lasso import ProgressResult
from splitbrain.search.progress.fair_cycles import find_progress
from splitbrain.search.progress.recovery import Explored, Goal, is_bounded, judge
from splitbrain.semantics.fair_steps import loses_replies_forever
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.spec.properties import Property
from splitbrain.table.search.base import TableSearch
from splitbrain.table.search.bfs import TableBreadthFirst
from splitbrain.table.search.recovery import RecoverySearch


def judge_tables(search: TableSearch, stopped: StopReason | None) -> None:
    """Give the results to the monitor: see `judge`."""
    assert isinstance(search, TableBreadthFirst)
    workspace = search.workspace
    recovery = cache(lambda: RecoverySearch(search))

    def find(prop: Property) -> ProgressResult:
        system = workspace.system
        goal = Goal(system, workspace.monitor, prop)
        if prop.tests_retries and system.bounds:
            # The kernels take each successor for a visited state.
            return find_progress(system, workspace.monitor, prop, _decoded(search))
        if not (prop.is_liveness or goal.has_region):
            return recovery().find(goal)
        from splitbrain.table.search.fair_cycles import CycleSearch

        if not prop.is_liveness:
            region = CycleSearch(search, prop, stopped is None).region()
            return recovery().find(goal, region)
        if not loses_replies_forever(system):  # noqa: SIM102
            if found := CycleSearch(search, prop, stopped is None).find():
                return found
        # The kernels cannot label lost replies, and have a limited number of labels.
        return find_progress(system, workspace.monitor, prop, _decoded(search))

    bounded = is_bounded(workspace.system, stopped, workspace.counts)
    judge(workspace.monitor, stopped, find, bounded, workspace.limits.depth)


def _decoded(search: TableBreadthFirst) -> Explored:
    """The stored states as Python objects."""
    workspace = search.workspace
    store = workspace.store
    runs = workspace.run_finder
    states = [workspace.tables.decode(store.rows.row(at)) for at in range(store.size)]
    numbers = {runs.key(state): at for at, state in enumerate(states)}
    return Explored(states, search.head, numbers, runs.key, runs.run_to)

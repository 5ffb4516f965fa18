"""Large tables continue in a hash map, and only the memory limit ends their growth."""

import attrs
import pytest

from benchmarks.models.raft_election import RaftElection
from splitbrain.search.monitor import Monitor
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Stopped
from splitbrain.table.encoding.capacities import NORMAL
from splitbrain.table.encoding.storage import Lists
from splitbrain.table.explorer import TableExplorer
from splitbrain.table.tabulate.tables import SystemTables

RAFT = RaftElection(nodes=3, max_term=2)


def new_system():
    return System.checking(RAFT, RAFT.environment, RAFT.promises()[:1])


@pytest.mark.parametrize("dense", [0, 400, NORMAL.dense])
def test_the_counts_do_not_depend_on_where_the_entries_are(dense):
    system = new_system()
    capacities = attrs.evolve(NORMAL, dense=dense, entries=2)
    explorer = TableExplorer(
        system, Monitor(system, RAFT.promises()[:1], system.folds), capacities=capacities
    )
    exploration = explorer.explore()
    assert (exploration.complete, exploration.counts.distinct) == (True, 2_855)
    arena = explorer.tables.storage.arena
    assert bool(arena.outgrown) == (dense < NORMAL.dense)
    assert len(arena.tables.deliveries.flat) <= max(dense, 3 * 2 * 3 * 2)


def test_the_tables_do_not_grow_beyond_the_memory_limit():
    arena = SystemTables(new_system(), memory=1 << 20).storage.arena
    with pytest.raises(Stopped) as stopped:
        arena.make_room({"l": 1 << 20})
    assert stopped.value.reason == StopReason("memory", 1 << 20)
    assert arena.sizes["l"] == NORMAL.entries


def test_no_offset_of_a_list_overflows():
    with pytest.raises(MemoryError):
        Lists(NORMAL).reserve(1 << 31)

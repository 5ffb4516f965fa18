"""A breadth-first search whose states are on disk, or on the hosts of a Ray cluster.

`search.py` takes over from the search in memory. `coordinator.py` schedules the pages of states
(`pages.py`) and calls the model. Each `host.py` expands pages, and owns shards of the visited set.

The states are stored in immutable pages, in breadth-first order. Each key of the visited set belongs to
one shard, so a host routes the key of each successor to the owner of that shard. Only the coordinator
calls the model.

The pages alone determine the content of the shards. For example, if a host dies, its shards are rebuilt
from the pages. A task that may end the search is replayed in memory, so that this search reports the
same state as a search in memory.
"""

"""A breadth-first search whose states are on disk, or on the hosts of a Ray cluster.

`search.py` takes over from the search in memory. `coordinator.py` schedules the pages of states
(`pages.py`) and calls the model. Each `host.py` expands pages, and owns shards of the visited set.
"""

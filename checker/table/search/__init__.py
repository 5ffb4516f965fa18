"""Drives the kernels.

`base.py` has the `Workspace` of a search. `bfs.py`, `dfs.py` and `random_walks.py` are its kinds.
`expansion.py` shares a chunk among threads, and `misses.py` fills the entries that they lack. After the
search, `progress.py` and `livelock.py` analyse its graph. `checkpoint.py` stores a search, and
`table_files.py` its tables.
"""

"""The compiled functions, in the subset of Python that `table/native/` translates.

`enabled.py` lists the events of a state, and `successors.py` applies them. `bfs.py` expands a chunk,
`canonical.py` renames its successors, `visited_set.py` inserts them, and `evaluate.py` looks up the
properties. A kernel that lacks a table entry records a miss in `worklists.py`, and skips the state.
"""

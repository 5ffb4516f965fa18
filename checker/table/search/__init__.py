"""Drives the kernels.

`base.py` has the `Workspace` of a search. `bfs.py`, `dfs.py` and `random_walks.py` are its kinds.
`expansion.py` shares a chunk among threads, and `misses.py` fills the entries that they lack. After the
search, `progress.py` and `livelock.py` analyse its graph. `checkpoint.py` stores a search.

**Misses.** Python fills a table entry only while no kernel reads it, and the skipped states are then
expanded again. Every loop that retries in this way calls `RetryGuard.check` (`retries.py`), so that a
miss which is never filled cannot make it run forever.

**Threads.** Each worker expands blocks of a level, and inserts the successors that fall into its own
range of hashes. The new states are then numbered as a single worker would number them. For example, a
search with four workers reports the same counterexample as a search with one worker. The numbers in the
tables, such as the number of a local state, do vary between runs, and must never affect the output.

**Checkpoints.** A checkpoint has the rows and the log of misses, and no Python objects. Replaying the
misses gives the values their numbers again. A checkpoint also has digests of the source files, and
`checker/search/checkpoints/moved_files.py` finds those files again after the installation or the
project has moved. Increase `REVISION` in `checker/search/checkpoints/policy.py` when a change of an
engine alters the states, their numbering or a verdict.
"""

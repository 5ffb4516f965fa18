"""A random search whose step is an *episode*, and which restarts from rare positions.

An episode is a timeout, request, crash or restart, followed by its messages through one smallest
quorum, and cut off at some point. Messages that it has put off can begin a later episode.

For example, Raft's first rule for membership changes loses a committed entry among four servers. That
run has 19 steps, which is beyond a breadth-first search, but it has only seven episodes:

1. n1 campaigns, and n2 and n3 vote. The request to n4 is put off.
2. n1 removes n4. All messages with that entry are put off.
3. The late request reaches n4, which so learns the term.
4. n4 campaigns, and n2 and n3 vote.
5. n4 removes n1, and commits that entry with n3.
6. A late request reaches n1, which so learns the term.
7. n1 campaigns, and wins with the vote of n2 alone.

The search finds such a run piece by piece:

- `episode.py` takes one episode, and yields each `Position` at which it can be cut off.
- `divisions.py` puts a position into cells, by the `shapes.py` of some fields or by the `step_kinds.py`
  that its nodes have taken. "Two leaders have different members" may be one cell.
- `archive.py` keeps the position with the fewest episodes for each cell. The next episode continues the
  last one, or restarts from a cell that has rarely been used.
- A round (`rounds.py`) tends to succeed early or never, so it ends after a fixed amount of work. The
  next one has an empty archive, and draws other `settings.py`.

The loop works on the numbers of `tables.py`, and calls only the handler that it has drawn.
`screening.py` tests the properties after each step.

Nothing here decides a verdict. `search/hunt/episode_trial.py` repeats a suspicious run with the steps
of `System`, and the hunt then judges and shortens it like any walk. A round depends only on its random
numbers, so any process can take it.
"""

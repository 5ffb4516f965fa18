"""Shows the commit index of PySyncObj 0.3.17 falling, with default settings and no model checker.

    python syncobj_falling_commit.py 40000    # values of 40 kB: exits with 1
    python syncobj_falling_commit.py 100      # control: all writes fit into one batch

Only the clock and the transport are replaced, as in `syncobj_lost_write.py`, which has the same cause.
"""

import sys

from syncobj_lost_write import ELECTION, HEARTBEAT, Store, links


def main(size):
    a, b, c = map(Store, "abc")
    a.tick(ELECTION)
    c.receive(a)
    a.receive(c)
    # b misses the first append_entries, and a commits three writes with c.
    links["a", "b"].clear()
    for key in "xyz":
        a.put(key, "." * size)
    for _ in range(3):
        a.tick(HEARTBEAT)
        c.receive(a)
        a.receive(c)
    # b rejects each later message. After the first rejection, a sends all entries.
    b.receive(a)
    a.receive(b, 1)
    a.tick(HEARTBEAT)
    b.receive(a)
    b.tick()
    commit_before = b.raftCommitIndex
    # After the second, a sends them again, and b receives the first batch.
    a.receive(b, 1)
    a.tick(HEARTBEAT)
    b.receive(a, 1)
    print(f"b has applied {b.keys}; its commit index: {commit_before}, then {b.raftCommitIndex}")
    if b.raftCommitIndex < commit_before:
        print("BUG: a follower has deleted committed entries", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main(int(sys.argv[1])))

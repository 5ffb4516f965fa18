"""Shows a quorum of PySyncObj 0.3.17 that commits nothing, with default settings and no model checker.

    python syncobj_stuck.py 40000    # values of 40 kB: exits with 1, because nothing is committed
    python syncobj_stuck.py 100      # control: all writes fit into one batch

Only the clock and the transport are replaced, as in `syncobj_lost_write.py`.
"""

import sys

from syncobj_lost_write import ELECTION, HEARTBEAT, Store, links


def elect(candidate, voter):
    """Messages in flight are lost, and the candidate campaigns until the voter elects it."""
    links.clear()
    while not candidate._isLeader():
        candidate.tick(ELECTION)
        voter.receive(candidate)
        candidate.receive(voter)


def main(size):
    a, b, c = map(Store, "abc")
    # b and c each append an entry 2, and a receives that of c.
    elect(b, c)
    elect(c, a)
    a.receive(c)
    # c stops for good, and no further message is lost.
    # A follower whose last entry conflicts rejects all batches. The first rejection lowers the
    # next index of the leader, and the second raises it again.
    elect(a, b)
    for key in "xyz":
        a.put(key, "." * size)
    a.tick()
    for _ in range(1000):
        a.tick(HEARTBEAT)
        b.receive(a)
        b.tick()
        a.receive(b)
    print(f"a leads: {a._isLeader()}; committed: {a.keys}")
    if not a.keys:
        print("BUG: stuck: the quorum commits nothing", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main(int(sys.argv[1])))

"""Shows PySyncObj 0.3.17 committing a write on two of five nodes and losing it, with no model checker.

    python syncobj_late_reply.py            # exits with 1, because a write is lost
    python syncobj_late_reply.py control    # the late replies never arrive

Only the clock and the transport are replaced, as in `syncobj_lost_write.py`.
"""

import sys

from pysyncobj import FAIL_REASON
from syncobj_lost_write import ELECTION, HEARTBEAT, Store, links

MEMBERS = "abcde"


def exchange(sender, *receivers):
    for receiver in receivers:
        receiver.receive(sender)
        sender.receive(receiver)


def elect(candidate, *voters):
    """Earlier messages to the voters are lost, and the candidate campaigns until they elect it."""
    for voter in voters:
        links[candidate.name, voter.name].clear()
    while not candidate._isLeader():
        candidate.tick(ELECTION)
        exchange(candidate, *voters)


def main(is_control):
    a, b, c, d, e = (Store(name, MEMBERS) for name in MEMBERS)
    outcomes = []

    # In term 1, b stores entries 2 to 4. Its replies are delayed.
    elect(a, b, c)
    a.put("x", 1)
    a.put("y", 1)
    a.tick()
    a.tick(HEARTBEAT)
    b.receive(a)
    # In term 2, c replaces those entries on a.
    elect(c, d, e)
    a.receive(c)
    d.receive(c)
    # In term 3, a has a new entry 4, and only d receives it.
    elect(a, d, e)
    a.put("z", 1, callback=lambda result, error: outcomes.append(error))
    a.tick()
    a.tick(HEARTBEAT)
    exchange(a, d)
    # The replies have no term, so a counts b as the third node with that entry.
    if not is_control:
        a.receive(b)
    a.tick()
    # a and d stop for good. c learns of term 3 from a's request for votes, and is elected again.
    while c._isLeader():
        c.receive(a, 1)
    elect(c, b, e)
    c.put("later", 1)
    for _ in range(10):
        c.tick(HEARTBEAT)
        exchange(c, b, e)

    is_acknowledged = FAIL_REASON.SUCCESS in outcomes
    print(f"a acknowledged z: {is_acknowledged}; a has {a.keys}; c has {c.keys}")
    if is_acknowledged and c.keys == ["later"]:
        print("BUG: an acknowledged write is lost", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main(is_control=sys.argv[1:] == ["control"]))

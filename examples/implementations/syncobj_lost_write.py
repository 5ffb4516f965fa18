"""Shows PySyncObj 0.3.17 losing an acknowledged write, with default settings and no model checker.

    python syncobj_lost_write.py 40000    # values of 40 kB: exits with 1, because a write is lost
    python syncobj_lost_write.py 100      # control: all writes fit into one batch

Only the clock and the transport are replaced. Each link delivers in order, and one message is lost.
"""

import sys
from collections import defaultdict, deque

import pysyncobj.syncobj
from pysyncobj import FAIL_REASON, SyncObj, SyncObjConf, replicated
from pysyncobj.node import Node
from pysyncobj.transport import Transport
from pysyncobj.version import VERSION

ELECTION, HEARTBEAT = 2.0, 0.11
clock = [0.0]
links = defaultdict(deque)
pysyncobj.syncobj.monotonicTime = lambda: clock[0]


class Link(Transport):
    def __init__(self, name):
        super().__init__(None, None, ())
        self.name = name

    def send(self, node, message):
        links[self.name, node.id].append(message)
        return True


class Store(SyncObj):
    def __init__(self, name, members="abc"):
        link, peers = Link(name), [Node(peer) for peer in members if peer != name]
        super().__init__(Node(name), peers, SyncObjConf(autoTick=False), transport=link)
        self.name, self.link, self.keys = name, link, []
        for peer in peers:
            link._onNodeConnected(peer)

    @replicated
    def put(self, key, value):
        self.keys.append(key)

    def tick(self, after=0.0):
        clock[0] += after
        self.doTick()

    def receive(self, sender, count=None):
        queue = links[sender.name, self.name]
        for _ in range(len(queue) if count is None else count):
            self.link._onMessageReceived(Node(sender.name), queue.popleft())


def main(size):
    a, b, c = map(Store, "abc")
    acknowledged = []

    def write(key):
        def done(result, error):
            if error == FAIL_REASON.SUCCESS:
                acknowledged.append(key)

        a.put(key, "." * size, callback=done)

    # b elects a. Nothing from a reaches c.
    a.tick(ELECTION)
    b.receive(a)
    a.receive(b)
    # The first append_entries is lost, so b rejects the next two heartbeats.
    links["a", "b"].clear()
    a.tick(HEARTBEAT)
    a.tick(HEARTBEAT)
    b.receive(a)
    for key in "xyz":
        write(key)
    a.tick()
    # After the first rejection, a sends all entries, and b stores and acknowledges them.
    a.receive(b, 1)
    a.tick(HEARTBEAT)
    b.receive(a)
    # After the second, a sends them again. Then it reads the acknowledgements and commits.
    a.receive(b, 1)
    a.tick(HEARTBEAT)
    a.receive(b)
    a.tick()
    # b gets the first batch again, and deletes the entries after it. Then a stops for good.
    b.receive(a, 1)
    b.tick(ELECTION)
    for _ in range(10):
        c.receive(b)
        b.receive(c)
        b.tick(HEARTBEAT)
        c.tick()

    lost = [key for key in acknowledged if key not in b.keys]
    print(f"PySyncObj {VERSION}: a acknowledged {acknowledged}")
    print(f"b leads: {b._isLeader()}; b has {b.keys}; c has {c.keys}; lost: {lost}")
    if lost:
        print("BUG: an acknowledged write is lost", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main(int(sys.argv[1])))

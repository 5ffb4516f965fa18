"""PySyncObj's own Raft code, checked as it is installed: `pip install pysyncobj==0.3.17`.

Each node is a `SyncObj` with a replicated counter. After every event, its event loop turns once.
The transport is replaced, and the journal is the library's `MemoryJournal`, kept on the node's disk.
Not explored: snapshots, membership changes, leadership transfer, disconnections, the leader's
fallback timeout, and several messages between two turns of the loop.
"""

import logging

import pysyncobj.syncobj as library
from pysyncobj import SyncObj, SyncObjConf, replicated
from pysyncobj.journal import MemoryJournal
from pysyncobj.node import Node
from pysyncobj.transport import Transport

from splitbrain import Environment, Implementation, Recovery, bound, option, request, timeout
from splitbrain.properties.replication import match_index_never_falls
from splitbrain.properties.standard import RAFT
from splitbrain.properties.views.logs import ReplicaView

# Without a handler, Python would print the library's warnings during a search.
logging.getLogger("pysyncobj").addHandler(logging.NullHandler())
# The library has no option for another journal, so `journalFile` carries the journal itself.
library.createJournal = lambda journal: journal
# The pipe only wakes the thread of `autoTick`, which does not run here.
library.PIPE_NOTIFIER_ENABLED = False


class Counter(SyncObj):
    value = 0

    @replicated
    def increment(self):
        self.value += 1


class Wire(Transport):
    def __init__(self, send):
        super().__init__(None, None, ())
        self._send = send

    def send(self, node, message):
        self._send(node.id, message)
        return True


class Server(Implementation):
    #: The highest term in which a node stands for election.
    terms: int = bound(1)
    #: Heartbeats of each node, besides the one that follows its election.
    beats: int = bound(1)
    #: appendEntriesBatchSizeBytes. A write has 6 bytes here, so 7 stands for writes that fill a batch.
    batch: int = option(65536, 65536, 7)
    #: appendEntriesUseBatch. Without it, a write is sent at once instead of with the next heartbeat.
    use_batch: bool = option(True, False)

    environment = Environment(network="fifo")
    properties = (*RAFT, match_index_never_falls)
    recovery = Recovery(periodic="heartbeat", election="election_timeout", write="write")
    # An operating system object, the constant settings, and what only `isReady()` depends on.
    ignore = ("_poller", "__conf", "__leaderCommitIndex", "__onReadyCalled")

    def __init__(self, id, peers, disk, send):
        self.wire, self.journal = Wire(send), disk.setdefault("journal", MemoryJournal())
        conf = SyncObjConf(
            autoTick=False,
            journalFile=self.journal,
            appendEntriesBatchSizeBytes=self.batch,
            appendEntriesUseBatch=self.use_batch,
        )
        self.raft = Counter(Node(id), [Node(peer) for peer in peers], conf, transport=self.wire)
        for peer in peers:
            self.wire._onNodeConnected(Node(peer))
        self.raft.doTick()

    def leads(self):
        return self.raft._isLeader()

    def receive(self, src, message):
        self.wire._onMessageReceived(Node(src), message)
        self.raft.doTick()

    @timeout(
        when=lambda self: not self.leads(), limit=lambda self: self.raft._getTerm() < self.terms
    )
    def election_timeout(self):
        """The election deadline passes."""
        self.raft._SyncObj__raftElectionDeadline = 0
        self.raft.doTick()

    @timeout(when=leads, times="beats")
    def heartbeat(self):
        """The leader's next append_entries is due."""
        self.raft._SyncObj__newAppendEntriesTime = 0
        self.raft.doTick()

    @request(when=leads)
    def write(self):
        """A client increments the counter."""
        self.raft.increment()
        self.raft.doTick()

    def view(self):
        # The journal begins with an entry that every node has.
        log = [(term, "write" if command[1:] else "no-op") for command, _, term in self.journal[1:]]
        commit, leader = self.raft.raftCommitIndex - 1, self.raft._getLeader()
        match = self.raft._SyncObj__raftMatchIndex if self.leads() else {}
        return ReplicaView(
            id=self.id,
            leads=self.leads(),
            term=self.raft._getTerm(),
            follows=leader and leader.id,
            voted=self.raft._SyncObj__votedForNodeId,
            log=log,
            version=commit,
            committed=set(enumerate(log[:commit], 1)),
            match={(node.id, index - 1) for node, index in match.items() if index},
        )

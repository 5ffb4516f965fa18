"""etcd's raft package, go.etcd.io/raft/v3 v3.7.0, checked through `driver.go`. Needs Go 1.27.

Each node is a `RawNode` on a `MemoryStorage`. After every event, the driver handles each `Ready`:
it stores the state and entries, and then sends the messages. Not explored: snapshots, membership
changes, pre-vote, CheckQuorum, reads, asynchronous storage writes, and several inputs in one `Ready`.
"""

from splitbrain import Recovery, Subprocess, bound, request, timeout
from splitbrain.properties.standard import RAFT
from splitbrain.properties.views.logs import LogView


class Etcd(Subprocess):
    #: The highest term in which a node campaigns.
    terms: int = bound(1)
    #: Heartbeats of each node.
    beats: int = bound(0)
    #: False plants a bug in the driver: it does not store the vote.
    stores_vote: bool = True
    #: True plants an incomplete key: `Status()`, which omits the votes received.
    status_key: bool = False

    build_command = ("go", "build", "-o", "driver", ".")
    command = ("./driver",)
    view_class = LogView
    properties = RAFT
    recovery = Recovery(periodic="heartbeat", election="campaign", write="propose")

    @timeout(limit=lambda self: self.view.term < self.terms)
    def campaign(self):
        """A follower or candidate starts an election."""

    @timeout(times="beats")
    def heartbeat(self):
        """The leader's clock ticks."""

    @request()
    def propose(self):
        """A client sends a write to the leader."""

"""A key-value store on etcd's raft 3.7.0, for `--search hunt`. Needs Go 1.27.

Writes go through the log, and reads through `ReadIndex`, at any node that knows a leader. Not explored:
lease-based reads, which rely on clocks, several inputs in one `Ready`, and a partly finished flush:
a crash keeps either all writes of a flush or none.
"""

from splitbrain import Recovery, Subprocess, bound, option, request, timeout
from splitbrain.properties.objects import KeyValue
from splitbrain.properties.standard import RAFT
from splitbrain.properties.views.logs import LogView


class EtcdStore(Subprocess):
    #: Election timeouts of each node.
    campaigns: int = bound(1)
    #: Heartbeats of each node.
    beats: int = bound(0)
    #: How often each node repeats an operation.
    retries: int = bound(0)
    #: How often each node compacts its log, transfers its leadership, and reports each kind of failure.
    chores: int = 2
    #: `raft.Config.PreVote`.
    pre_vote: bool = option(False, True)
    #: `raft.Config.CheckQuorum`.
    check_quorum: bool = option(False, True)
    #: `raft.Config.ElectionTick`: the heartbeats between two checks of the quorum.
    election_ticks: int = option(10, 10, 3)
    #: `raft.Config.MaxInflightMsgs`.
    inflight: int = option(8, 8, 1, 1, 2)
    #: `raft.Config.MaxSizePerMsg`. A message has at least one entry, and a write has about 70 bytes.
    message_bytes: int = option(1 << 20, 1 << 20, 1, 1, 160)
    #: Whether `raft.Config.MaxInflightBytes` has its lowest value, the size of a message.
    limits_inflight_bytes: bool = option(False, False, True)
    #: `raft.Config.MaxCommittedSizePerReady`. 0 is the size of a message.
    apply_bytes: int = option(0, 0, 1)
    #: `raft.Config.MaxUncommittedEntriesSize`. 0 is no limit.
    uncommitted_bytes: int = option(0, 0, 0, 1, 160)
    #: The opposite of `raft.Config.DisableProposalForwarding`.
    forwards: bool = option(True, True, True, False)
    #: Whether writes wait for `flush`, with `raft.Config.AsyncStorageWrites`.
    late_flush: bool = option(False, False, False, True)
    #: Whether committed entries wait for `apply`, with `raft.Config.AsyncStorageWrites`.
    late_apply: bool = option(False, False, False, True)
    #: Fields of `raft.Config` that override those above, as in "MaxInflightMsgs=1 MaxSizePerMsg=1".
    config: str = ""
    #: False plants a bug in the driver: a leader reads without `ReadIndex`.
    confirms_reads: bool = True
    #: False plants a bug in the driver: a read does not wait until its index is applied.
    awaits_index: bool = True

    build_command = ("go", "build", "-o", "driver", ".")
    command = ("./driver",)
    view_class = LogView
    properties = RAFT
    clients = KeyValue()
    recovery = Recovery(
        periodic=("heartbeat", "retry", "snapshot_failed", "flush", "apply"),
        election="campaign",
        write="put",
    )

    @timeout(times="campaigns")
    def campaign(self):
        """The election timeout of a node expires."""

    @timeout(times="beats")
    def heartbeat(self):
        """The leader's clock ticks."""

    @timeout(times="retries")
    def retry(self):
        """A node submits its oldest unanswered operation again."""

    @timeout(times="chores")
    def compact(self):
        """A node replaces its applied entries with a snapshot."""

    @timeout(times="chores")
    def snapshot_failed(self, target):
        """The transport reports that a snapshot was not delivered."""

    @timeout(times="chores")
    def unreachable(self, target):
        """The transport reports that a follower is unreachable."""

    @timeout(times="chores")
    def transfer(self, target):
        """The leader hands over to a follower."""

    @timeout()
    def flush(self):
        """A node makes its writes durable, and sends the messages that waited for that."""

    @timeout()
    def apply(self):
        """A node applies its committed entries."""

    @request()
    def put(self, operation):
        """A client writes a key."""

    @request()
    def compare_and_set(self, operation):
        """A client writes a key if it has the expected value."""

    @request()
    def get(self, operation):
        """A client reads a key."""

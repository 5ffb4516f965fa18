"""The crate `raft` (raft-rs) 0.7.0, checked through `driver.rs`. Needs Rust 1.100.

The driver has no key, so use `--search hunt`. Each node is a `RawNode` whose `Ready` is handled after
every event. `raft_rs_store.py` adds clients and membership changes. Not explored: lease-based reads,
asynchronous fetching of entries, and several inputs in one `Ready`.
"""

from splitbrain import Recovery, Subprocess, bound, option, request, timeout
from splitbrain.properties.standard import RAFT
from splitbrain.properties.views.logs import LogView


class RaftRs(Subprocess):
    #: Elections that each node starts.
    campaigns: int = bound(2)
    #: Heartbeats of each node.
    beats: int = bound(2)
    #: Leadership transfers that each node starts.
    transfers: int = bound(1)
    #: Log compactions of each node.
    compactions: int = bound(1)
    #: Snapshots that each node requests.
    snapshot_requests: int = bound(1)
    #: Transport failures that each node reports.
    reports: int = bound(1)
    #: `Config::pre_vote`.
    pre_vote: bool = option(False, True)
    #: Whether a message can have several entries.
    batches: bool = option(False, True)
    #: Whether writes become durable only at a later `flush`.
    async_writes: bool = option(False, False, False, True)
    #: Whether committed entries wait for `apply`.
    late_apply: bool = option(False, False, False, True)
    #: `Config::election_tick`: the heartbeats after which a leader abandons a transfer.
    election_ticks: int = option(10, 10, 3)
    #: `Config::max_inflight_msgs`.
    inflight: int = option(256, 256, 1, 1, 2)
    #: `Config::check_quorum`.
    check_quorum: bool = option(False, True)
    #: `Config::skip_bcast_commit`.
    skip_bcast_commit: bool = option(False, False, True)
    #: `Config::batch_append`.
    batch_append: bool = option(False, False, True)
    #: Whether `Config::priority` is the number of the node.
    priorities: bool = option(False, False, False, True)
    #: `Config::max_committed_size_per_ready`. 0 is no limit.
    apply_bytes: int = option(0, 0, 1)
    #: `Config::max_uncommitted_size`, which also limits a message. 0 is no limit.
    uncommitted_bytes: int = option(0, 0, 0, 1, 32)

    build_command = ("cargo", "build", "--bin=driver")
    command = ("cargo", "run", "--quiet")
    view_class = LogView
    properties = RAFT
    recovery = Recovery(
        periodic=("heartbeat", "report_failure", "flush", "apply"),
        election="campaign",
        write="propose",
    )

    @timeout(times="campaigns")
    def campaign(self):
        """A follower or candidate starts an election."""

    @timeout(times="beats")
    def heartbeat(self):
        """The leader's clock ticks, and it sends heartbeats."""

    @request()
    def propose(self):
        """A client sends a write to the leader."""

    @timeout(times="transfers")
    def transfer(self):
        """The leader transfers its leadership to the next node."""

    @timeout(times="compactions")
    def compact(self):
        """A node discards the entries that it has applied."""

    @timeout(times="snapshot_requests")
    def request_snapshot(self):
        """A follower asks the leader for a snapshot."""

    @timeout(times="reports")
    def report_failure(self):
        """The leader's transport reports that its messages and snapshots have timed out."""

    @timeout()
    def flush(self):
        """A node makes its writes durable, and sends the messages that waited for that."""

    @timeout()
    def apply(self):
        """A node applies its committed entries."""

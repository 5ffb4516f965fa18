"""openraft 0.10.0-alpha.37, unmodified, with its own tasks and timers. Needs Rust 1.100.

openraft allows several leaders in a term, so the term of a view is 100 × term + the leader's id.
Not explored: lease reads, which rely on clocks, pipelined appends, a volatile state machine, nodes
that join with an empty disk, transfers to learners, and races within one input.
"""

import attrs

from splitbrain import Id, Recovery, Subprocess, bound, option, request, timeout
from splitbrain.properties.objects import KeyValue
from splitbrain.properties.standard import RAFT
from splitbrain.properties.views.logs import LogView


@attrs.frozen(kw_only=True, cache_hash=True, slots=False)
class MemberView(LogView):
    """voters: one group, or the old and the new group of a joint configuration."""

    voters: tuple[tuple[Id, ...], ...] = ()
    learners: frozenset[Id] = frozenset()


def is_voter(self, target):
    return target in map(str, self.view.voters[-1])


def is_other_voter(self, target):
    return target != self.id and is_voter(self, target)


def is_learner(self, target):
    return target in map(str, self.view.learners)


def is_removed(self, target):
    return not is_voter(self, target) and not is_learner(self, target)


def is_dispensable(self, target):
    return is_voter(self, target) and len(self.view.voters[-1]) > 1


class OpenRaft(Subprocess):
    #: Election timeouts of each node.
    campaigns: int = bound(1)
    #: Heartbeats of each node.
    beats: int = bound(1)
    #: Snapshots that the operator requests at each node.
    compactions: int = bound(0)
    #: Leadership transfers of each node.
    transfers: int = 2
    #: Membership changes of each kind that each node proposes.
    changes: int = 2
    #: Whether appends wait for `flush`, and are lost in a crash before it.
    late_flush: bool = option(False, False, True)
    #: The entries between two automatic snapshots. 0 is never.
    snapshot_interval: int = option(0, 0, 3)
    #: Seeds the choices of tokio.
    schedule: int = option(0, 1, 2)

    # Fields of `openraft::Config`. A subclass can add any other.
    enable_pre_vote: bool = option(False, True)
    enable_leader_restore: bool = option(True, True, False)
    max_payload_entries: int = option(300, 1, 2)
    max_in_snapshot_log_to_keep: int = option(0, 0, 2)
    purge_batch_size: int = option(1, 1, 2)

    build_command = ("cargo", "build", "--target-dir=target")
    command = ("target/debug/driver",)
    view_class = MemberView
    properties = RAFT
    clients = KeyValue()
    recovery = Recovery(
        periodic=("heartbeat", "flush"),
        election="campaign",
        write="put",
        voters=lambda view: view.voters,
        learners=lambda view: view.learners,
    )

    @timeout(times="campaigns")
    def campaign(self):
        """Time passes until the node asks for votes."""

    @timeout(times="campaigns")
    def expire(self):
        """The lease that a follower has granted ends, so that it may vote."""

    @timeout(times="beats")
    def heartbeat(self):
        """Time passes until the leader sends heartbeats. Its open calls may time out."""

    @timeout()
    def flush(self):
        """The appends of a node become durable."""

    @timeout(times="compactions")
    def compact(self):
        """A node takes a snapshot, and purges its log."""

    @timeout(times="transfers", when=is_other_voter)
    def transfer(self, target):
        """The leader hands over to a voter."""

    @timeout(times="changes", when=is_removed)
    def add(self, target):
        """The leader makes a removed node a learner."""

    @timeout(times="changes", when=is_learner)
    def promote(self, target):
        """The leader makes a learner a voter."""

    @timeout(times="changes", when=is_dispensable)
    def demote(self, target):
        """The leader makes a voter a learner."""

    @timeout(times="changes", when=is_dispensable)
    def remove(self, target):
        """The leader removes a voter, which keeps running."""

    @request()
    def put(self, operation):
        """A client writes a key."""

    @request()
    def get(self, operation):
        """A client reads a key."""

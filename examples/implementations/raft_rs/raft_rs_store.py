"""A key-value store on raft-rs 0.7.0, with ReadIndex, client retries and membership changes.

Any node takes a client's operation, and the library forwards it. A leader steps down once it is no
longer a voter. A removed node keeps running, and may be added again.
"""

import attrs
import raft_rs

from splitbrain import Id, bound, request, timeout
from splitbrain.properties.objects import KeyValue
from splitbrain.properties.views.logs import LogView


@attrs.frozen(kw_only=True, cache_hash=True, slots=False)
class MemberView(LogView):
    """outgoing: the old voters of a joint configuration."""

    voters: frozenset[Id]
    outgoing: frozenset[Id]
    learners: frozenset[Id] = frozenset()


class Store(raft_rs.RaftRs):
    #: Retries of each node.
    retries: int = bound(2)
    #: Membership changes of each kind that each node proposes.
    changes: int = bound(1)
    #: Whether the retry of a read passes the same context to `read_index`.
    reuses_context: bool = False
    #: Whether the driver enables the events below.
    has_clients: bool = True

    view_class = MemberView
    clients = KeyValue()
    recovery = attrs.evolve(
        raft_rs.RaftRs.recovery,
        periodic=(*raft_rs.RaftRs.recovery.periodic, "retry"),
        voters=lambda view: [view.voters, view.outgoing],
        learners=lambda view: view.learners,
    )

    @request()
    def put(self, operation):
        """A client writes a key. The state machine skips a write that it has already applied."""

    @request()
    def get(self, operation):
        """A client reads a key, once the node has applied the read index."""

    @timeout(times="retries")
    def retry(self):
        """A node submits its unanswered operations again, each at most twice."""

    @timeout(times="changes")
    def change(self, target):
        """The leader removes a voter, promotes a learner, or adds a removed node as a learner."""

    @timeout(times="changes")
    def joint_change(self, target):
        """By joint consensus, the leader makes the target a learner and the next node a voter."""

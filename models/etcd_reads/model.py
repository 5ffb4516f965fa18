"""etcd's linearizable and serializable reads.

Source: etcd 3.6's server/etcdserver/v3_server.go. A linearizable read, the default, uses ReadIndex
as in the model `raft-reads`; etcd never uses lease reads. A serializable read (`etcdctl get
--consistency=s`) returns the state of the member that receives it. `nodes` counts voting members.

Abstraction: linearizable reads go to the leader. A real follower asks the leader for the read index
and waits until it has applied that index.
"""

from typing import Literal

from attrs import frozen

from splitbrain import Outcomes, bound, request, tolerates
from splitbrain.models.raft.model import Role
from splitbrain.models.raft_reads.model import RaftReads, Reader


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    "unflushed_writes",
    "suspicions",
    limits={
        "lost_disks": "A member that loses its vote and log can help to elect a stale leader.",
        "terms_never_fall, unflushed_writes": (
            "The model answers a heartbeat before it syncs the new term."
        ),
    },
    properties=(
        "election_safety",
        "leader_append_only",
        "log_matching",
        "leader_completeness",
        "state_machine_safety",
        "committed_entries_are_durable",
        "terms_never_fall",
        "one_vote_per_term",
        "one_leader_per_term",
    ),
    bounds={"start": ("fresh", "settled"), "candidates": ("",), "entries": (), "rounds": ()},
)
@frozen
class EtcdReads(RaftReads):
    #: The consistency that clients request.
    consistency: Literal["linearizable", "serializable"] = "linearizable"
    #: How the leader serves a linearizable read: by ReadIndex, or from its own state as in etcd 0.4.
    reads: Literal["index", "local"] = "index"
    #: The only candidate of each term; "" for any member.
    candidates: str = bound("1 2")

    @request(when=lambda s: not s.reading)
    def read(self, s: Reader) -> Outcomes:
        """A client reads a key."""
        if self.consistency == "serializable":
            return self.answer(s)
        return super().read(s) if s.role is Role.LEADER else ()

"""Consul's three consistency modes for reads, on top of the model consul.

Sources: Consul's agent/consul/rpc.go (consistentRead) and hashicorp/raft 1.7 (verifyLeader).

A `stale` read is answered by any server, and a `default` read by any server that considers itself the
leader. For a `consistent` read the leader first exchanges heartbeats with a quorum, and must have
applied an entry of its own term. Only that mode is linearizable.

Abstractions: a read, with its round of heartbeats, is one step that returns the number of applied
writes. The lease check may be arbitrarily late, as on a stalled leader. Blocking queries and agent
caches are omitted.
"""

from collections.abc import Sequence
from typing import Any, Literal

from attrs import asdict, evolve, frozen

from splitbrain import (
    Budget,
    Count,
    Environment,
    Id,
    Outcome,
    Outcomes,
    bound,
    poll,
    reachable,
    setting,
    step,
    tolerates,
)
from splitbrain.models.consul.guarantees import ServerView
from splitbrain.models.consul.model import Consul, writes
from splitbrain.models.consul.server import Agent
from splitbrain.models.raft_common.guarantees import Writes, writes_acknowledged


@frozen
class Reader(Agent):
    #: The number of writes in its state machine, and in its answer to a read.
    applied: int = 0
    answer: int | None = None


@frozen(kw_only=True, cache_hash=True)
class ReaderView(ServerView):
    """A server that answers one read."""

    answer: int | None


@reachable(over="process", fields=["answer"])
def a_read_returns_a_write(view: ReaderView) -> bool:
    """Some read returns a written value."""
    return bool(view.answer)


@step(about=a_read_returns_a_write, folds=[writes_acknowledged], fields=["answer"])
def reads_are_current(
    before: Sequence[ReaderView], after: Sequence[ReaderView], acknowledged: Writes
) -> bool | str:
    """A read reflects every acknowledged write. [Consul API documentation, "Consistency modes"]"""
    for old, new in zip(before, after, strict=True):
        if old.answer is None and new.answer is not None and new.answer < len(acknowledged):
            return f"{new.id} answers with {new.answer} of {len(acknowledged)} acknowledged writes"
    return True


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    "failed_disks",
    "rollouts",
    limits={
        "lost_disks": "A server with an empty log keeps its identity, and votes for any candidate.",
        "unflushed_writes": "Consul fsyncs every change, so the model has no separate flush.",
    },
    properties=(
        "one_leader_can_commit",
        "acknowledged_writes_survive",
        "election_safety",
        "commits_reach_a_majority",
        "only_voters_campaign",
    ),
    bounds={"nodes": (1, 2, 4, 5), "established": (0,), "leaver": ()},
)
@frozen
class ConsulReads(Consul):
    #: The consistency mode. The HTTP API uses `default`, and DNS `stale`, unless asked otherwise.
    consistency: Literal["consistent", "default", "stale"] = "consistent"
    #: Only voters confirm leadership. False in hashicorp/raft up to at least 1.7.3.
    verify_voters_only: bool = False
    #: A new leader serves consistent reads only after it has applied an entry of its term.
    read_barrier: bool = True
    cleanup_dead_servers: bool = setting("autopilot.cleanup_dead_servers", False)
    terms: Count = bound(3)

    server_type = Reader
    environment = Environment(budget=Budget(requests=1, partitions=1))
    properties = (reads_are_current, *Consul.properties)

    pre_vote_response = Consul.pre_vote_response

    def promises(self) -> tuple[Any, ...]:
        """The model `consul` checks the other properties."""
        return (reads_are_current,)

    def initial(self, id: Id) -> Reader:
        s = super().initial(id)
        return _apply(s, len(s.log))

    def advance(self, s: Agent) -> Agent:
        s = super().advance(s)
        return _apply(s, s.commit)

    def store(self, follower: Agent, leader: Agent) -> Agent:
        return _apply(super().store(follower, leader), leader.commit)

    def current_term(self, s: Agent) -> int:
        return s.term

    @poll(reply=current_term, when=lambda s: s.answer is None)
    def read(self, s: Reader, replies: dict[Id, int]) -> Outcomes:
        """Answer a client from the local state machine."""
        allowed = {"stale": True, "default": s.leads, "consistent": self.verified(s, replies)}
        return Outcome(evolve(s, answer=s.applied)) if allowed[self.consistency] else ()

    def verified(self, s: Agent, terms: dict[Id, int]) -> bool:
        """Whether a leader that is ready for reads gets enough confirmations before any refusal."""
        counted = s.peers.voters if self.verify_voters_only else s.peers.members
        confirmed = {s.id, *(id for id, term in terms.items() if term <= s.term)} & counted
        ready = s.established if self.read_barrier else s.leads
        return ready and 2 * len(confirmed) > len(s.peers.voters)

    def view(self, s: Agent) -> ReaderView:
        assert isinstance(s, Reader)
        return ReaderView(**asdict(super().view(s), recurse=False), answer=s.answer)


def _apply(s: Agent, index: int) -> Reader:
    assert isinstance(s, Reader)
    return evolve(s, applied=max(s.applied, len(writes(s.log[:index]))))

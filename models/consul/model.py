"""Consul 1.x servers: bootstrap, hashicorp/raft with its leader lease, and autopilot.

Sources: Consul's agent/consul/server_serf.go and leader.go, raft-autopilot, and hashicorp/raft 1.7. The
rules for terms, votes and log conflicts are those of the model `raft`. `nodes` counts the servers that
may vote; client agents take no part.

A server in bootstrap mode starts as a cluster of one. With `bootstrap_expect` above 1, a server that
sees that many empty servers makes all that it sees the first voters. The leader adds other servers as
non-voters, promotes them, and removes those that have left or failed. A server with an empty log votes
for any candidate.

Abstractions: a call and its response are one step, as is a pre-vote round. An append carries all
missing entries. Heartbeats and leases time out only if the peer is unreachable, but may do so
arbitrarily late. Without pre-vote, consecutive campaigns that cannot succeed count as one. During
bootstrap, gossip may show any subset of the servers. A server is identified by its address, which it
keeps if it loses its data. Every change is fsynced. Omitted: snapshots, leadership transfer,
peers.json, node IDs, redundancy zones and federation. See also `consul-reads` and `consul-sessions`.
"""

from collections.abc import Iterable, Iterator
from itertools import combinations
from typing import Any, ClassVar

from attrs import evolve, frozen

from splitbrain import (
    Budget,
    Count,
    Environment,
    Id,
    Outcome,
    Outcomes,
    bound,
    ids,
    poll,
    request,
    setting,
    timeout,
)
from splitbrain.errors import UsageError
from splitbrain.models.consul.bootstrap import expectations
from splitbrain.models.consul.guarantees import (
    ServerView,
    commits_reach_a_majority,
    only_voters_campaign,
)
from splitbrain.models.consul.server import Agent, HashicorpRaft, Peers, Put
from splitbrain.models.raft.model import NOBODY, Entry, Role
from splitbrain.models.raft_common import guarantees
from splitbrain.properties import election


def writes(entries: Iterable[Entry]) -> frozenset[Entry]:
    """Return the entries that clients wrote."""
    return frozenset(entry for entry in entries if isinstance(entry.content, Put))


@frozen
class Consul(HashicorpRaft):
    #: `all` for the number of voters, one number, or one per voter, as in `1,0,0`. 1 is bootstrap mode
    #: (`bootstrap = true`), and 0 is unset.
    bootstrap_expect: str = "all"
    #: The servers find each other, through `retry_join` or `consul join`.
    joined: bool = True
    #: Further servers that never vote.
    read_replicas: Count = 0
    #: The leader removes failed servers, if they are a minority.
    cleanup_dead_servers: bool = setting("autopilot.cleanup_dead_servers", True)
    #: That cleanup leaves at least this many voters.
    min_quorum: Count = setting("autopilot.min_quorum", 0)
    #: A server may leave the configuration before it stops. A leave counts towards --requests.
    leave_on_terminate: bool = False
    #: The only server that may leave; 0 for any.
    leaver: Count = bound(0)
    #: The leader of a cluster that has formed and committed one write; 0 for empty servers.
    established: Count = bound(1)

    server_type: ClassVar[type[Agent]] = Agent
    environment = Environment(budget=Budget(requests=1, crashes=1, restarts=1))
    properties: ClassVar[tuple[Any, ...]] = (
        guarantees.one_leader_can_commit,
        guarantees.acknowledged_writes_survive,
        election.election_safety,
        guarantees.writes_can_resume,
        guarantees.writes_resume_after_restart,
        guarantees.cluster_forms,
        election.no_lasting_split_brain,
        election.leadership_recovers,
        commits_reach_a_majority,
        only_voters_campaign,
    )

    def __attrs_post_init__(self) -> None:
        expectations(self.bootstrap_expect, self.nodes)
        if self.established > self.nodes:
            raise UsageError(f"established={self.established} is not one of {self.nodes} voters")

    def promises(self) -> tuple[Any, ...]:
        """One leader commits, its writes survive, and a majority is enough to continue."""
        return self.properties[:4]

    def processes(self) -> tuple[Id, ...]:
        return ids("n", self.nodes + self.read_replicas)

    def expects(self, id: Id) -> int:
        """Return a server's `bootstrap_expect`."""
        values = expectations(self.bootstrap_expect, self.nodes)
        return values[id.number - 1] if id.number <= self.nodes else 0

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        """Servers with equal settings are interchangeable, except the first leader and the leaver."""
        groups: dict[tuple[bool, int], list[Id]] = {}
        for id in self.processes():
            if id.number not in (self.established, self.leaver):
                groups.setdefault((id.number <= self.nodes, self.expects(id)), []).append(id)
        return tuple(tuple(group) for group in groups.values() if len(group) > 1)

    def found(self, s: Agent, servers: Iterable[Id]) -> Agent:
        """Store the first configuration as entry 1 of term 1."""
        members = frozenset({s.id, *servers})
        voters = frozenset(id for id in members if id.number <= self.nodes)
        return evolve(s, term=1, log=(Entry(1, Peers(voters, members - voters)),))

    def boot(self, id: Id) -> Agent:
        s = self.server_type(id)
        return self.found(s, ()) if self.expects(id) == 1 else s

    def initial(self, id: Id) -> Agent:
        if not self.established:
            return self.boot(id)
        leader = self.processes()[self.established - 1]
        s = self.found(self.server_type(id), self.processes())
        s = evolve(s, term=2, voted=leader, leader=leader, log=(*s.log, Entry(2, Put(leader, 2))))
        return evolve(s, role=Role.LEADER, commit=2) if id == leader else s

    # -- bootstrap ---------------------------------------------------------------------------

    def bootstrap_view(self, s: Agent) -> frozenset[Id] | None:
        """Return the servers with which it has bootstrapped, or None once it must report peers.

        Servers bootstrap concurrently, so its answer "no peers" may predate its own bootstrap.
        """
        return s.peers.members if not s.log or s.term < 2 else None

    def waits(self, s: Agent) -> bool:
        """Whether the server has no Raft state and waits for the expected number of servers."""
        return self.joined and not (s.term or s.abstains) and self.expects(s.id) > 1

    @poll(reply=bootstrap_view, when=waits)
    def bootstrap(self, s: Agent, replies: dict[Id, frozenset[Id]]) -> Outcomes:
        """Bootstrap with the servers seen so far, unless one has peers or expects another number."""
        expected = self.expects(s.id)
        agreeing = sorted(id for id in replies if self.expects(id) in (0, expected))
        subsets = (
            seen for size in range(len(agreeing)) for seen in combinations(agreeing, size + 1)
        )
        # Gossip about a server that has bootstrapped comes with the servers that it had seen.
        views = (seen for seen in subsets if all(replies[id] <= {s.id, *seen} for id in seen))
        outcomes = [
            Outcome(founder, note=f"voters {', '.join(map(str, sorted(founder.peers.voters)))}")
            for founder in (self.found(s, seen) for seen in views)
            if len(founder.peers.voters) >= expected
        ]
        if len(agreeing) < len(replies):
            outcomes.append(Outcome(evolve(s, abstains=True), note="conflicting bootstrap_expect"))
        return tuple(outcomes)

    # -- membership --------------------------------------------------------------------------

    @request(when=lambda self, s: self.leave_on_terminate and self.leaver in (0, s.id.number))
    def leave(self, s: Agent) -> Outcomes:
        """On SIGTERM, announce a leave. The process may stop before or after it is removed."""
        return () if s.leaving else Outcome(evolve(s, leaving=True))

    @timeout(when=lambda s: s.may_reconfigure and s.id not in s.peers.members)
    def retire(self, s: Agent) -> Outcomes:
        """A leader steps down once its own removal is committed."""
        return Outcome(self.follow(s, s.term))

    def health(self, s: Agent) -> tuple[bool, Id | None]:
        return self.alive(s), s.leader

    @poll(reply=health, when=lambda s: s.may_reconfigure and s.id in s.peers.voters)
    def autopilot(self, s: Agent, replies: dict[Id, tuple[bool, Id | None]]) -> Outcomes:
        """Add, promote or remove one server. Without a quorum, the lease ends first."""
        if not (self.joined and self.quorum(s, replies)):
            return ()
        changes = self.changes(s, {**replies, s.id: self.health(s)})
        return tuple(Outcome(self.append(s, peers), label=label) for label, peers in changes)

    def changes(
        self, s: Agent, health: dict[Id, tuple[bool, Id | None]]
    ) -> Iterator[tuple[str, Peers]]:
        """Yield the configurations that the leader may append next."""
        voters, non_voters = s.peers.voters, s.peers.non_voters
        for id in self.processes():
            alive, leader = health.get(id, (False, None))
            if id not in voters | non_voters:
                rival = self.expects(id) == 1 and [*map(self.expects, health)].count(1) > 1
                if alive and not rival:
                    yield f"adds {id}", Peers(voters, non_voters | {id})
            elif not alive:
                if (id in health or self.may_clean_up(voters, id)) and voters != {id}:
                    yield f"removes {id}", Peers(voters - {id}, non_voters - {id})
            elif id in non_voters and id.number <= self.nodes and leader == s.id:
                yield f"promotes {id}", Peers(voters | {id}, non_voters - {id})

    def may_clean_up(self, voters: frozenset[Id], failed: Id) -> bool:
        """Autopilot removes fewer than half of the voters, and keeps `min_quorum`."""
        spare = failed not in voters or len(voters) > max(2, self.min_quorum)
        return self.cleanup_dead_servers and spare

    def view(self, s: Agent) -> ServerView:
        return ServerView(
            id=s.id,
            leads=s.leads,
            term=s.term,
            follows=s.leader,
            cluster=1,
            voters=s.peers.voters if s.role is not Role.FOLLOWER else NOBODY,
            removed=NOBODY,
            writes=writes(s.log),
            acknowledged=writes(s.log[: s.commit]),
            caught_up=s.leads and s.commit == len(s.log),
            campaigns=s.role is Role.CANDIDATE,
        )

"""Consul 1.x servers: bootstrap, hashicorp/raft with its leader lease, and autopilot.

Sources: Consul's agent/consul/server_serf.go and leader.go, raft-autopilot, and hashicorp/raft 1.7. The
rules for terms, votes and log conflicts are those of the model `raft`. `nodes` counts the servers that
may vote; client agents take no part.

A server in bootstrap mode starts as a cluster of one. With `bootstrap_expect` above 1, a server that
sees that many empty servers makes all that it sees the first voters. The leader adds other servers as
non-voters, promotes them, and removes those that have left or failed. A server with an empty log votes
for any candidate. A failed disk hangs: the server stores nothing, but sends and answers heartbeats, so
a leader stays in office. (A disk that returns errors makes it step down or panic, like a crash.)

Abstractions: a call and its response are one step, as is a pre-vote round. An append carries all
missing entries. Heartbeats and leases time out only if the peer is unreachable, but may do so
arbitrarily late. Without pre-vote, consecutive campaigns that cannot succeed count as one. During
bootstrap, gossip may show any subset of the servers. A server keeps its identity if it loses its data,
and gossip spreads a new address at once. A server that the leader cannot reach counts as failed. Every
change is fsynced. A leader that leaves in a rollout steps down without choosing its successor.
Omitted: snapshots, peers.json, redundancy zones and federation. See also `consul-reads` and
`consul-sessions`.
"""

from collections.abc import Iterable, Iterator
from itertools import combinations
from typing import Any, ClassVar, NamedTuple

from attrs import evolve, field, frozen

from splitbrain import (
    Budget,
    Count,
    DiskLost,
    Environment,
    Id,
    Outcome,
    Outcomes,
    ReadinessProbe,
    Restart,
    Terminate,
    bound,
    ids,
    poll,
    request,
    setting,
    timeout,
    tolerates,
    upon,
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


class Health(NamedTuple):
    """The health of a reachable server, as the leader sees it."""

    alive: bool
    leader: Id | None
    moved: bool


def writes(entries: Iterable[Entry]) -> frozenset[Entry]:
    """Return the entries that clients wrote."""
    return frozenset(entry for entry in entries if isinstance(entry.content, Put))


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    "failed_disks",
    "rollouts",
    limits={
        "lost_disks": "A server with an empty log keeps its identity, and votes for any candidate.",
        "unflushed_writes": "Consul fsyncs every change, so the model has no separate flush.",
        "writes_can_resume, cluster_forms, leadership_recovers, failed_disks": (
            "A server whose log store hangs still sends heartbeats, so such a leader stays."
        ),
        "writes_resume_after_restart, every_member_can_vote, no_lasting_split_brain, "
        "failed_disks": ("A server whose log store hangs neither votes nor steps down."),
        "writes_can_resume, cluster_forms, leadership_recovers, rollouts": (
            "Autopilot removes a failed voter, so the next fault can cost the quorum."
        ),
        "writes_can_resume, cluster_forms, leadership_recovers, crashes>1": (
            "Autopilot removes a failed voter, so the next fault can cost the quorum."
        ),
        "writes_can_resume, cluster_forms, leadership_recovers, crashes, pauses": (
            "Autopilot removes a failed voter, so the next fault can cost the quorum."
        ),
        "writes_can_resume, cluster_forms, leadership_recovers, crashes, partitions": (
            "Autopilot removes a failed voter, so the next fault can cost the quorum."
        ),
        "writes_can_resume, writes_resume_after_restart, partitions>1": (
            "Autopilot removes a failed voter, so the next fault can cost the quorum."
        ),
        "writes_can_resume, writes_resume_after_restart, partitions, pauses": (
            "Autopilot removes a failed voter, so the next fault can cost the quorum."
        ),
        "writes_resume_after_restart, partitions, crashes": (
            "Autopilot removes a failed voter, so the next fault can cost the quorum."
        ),
        "writes_resume_after_restart, partitions, rollouts": (
            "Autopilot removes a failed voter, so the next fault can cost the quorum."
        ),
        "writes_can_resume, cluster_forms, leadership_recovers, established=0, crashes": (
            "No server bootstraps until it has seen bootstrap_expect servers."
        ),
        "writes_can_resume, writes_resume_after_restart, established=0, partitions": (
            "No server bootstraps until it has seen bootstrap_expect servers."
        ),
        "writes_can_resume, writes_resume_after_restart, partial_partitions, nodes>3": (
            "No leader is elected if the only server that reaches a majority has an old log."
        ),
    },
    properties=(
        "writes_resume_after_restart",
        "cluster_forms",
        "no_lasting_split_brain",
        "leadership_recovers",
        "commits_reach_a_majority",
        "only_voters_campaign",
        "every_member_can_vote",
    ),
    bounds={"nodes": (1, 2, 4, 5), "established": (0,), "leaver": ()},
)
@frozen
class Consul(HashicorpRaft):
    #: `all` for the number of voters, one number, or one per voter, as in `1,0,0`. 1 is bootstrap mode
    #: (`bootstrap = true`), and 0 is unset.
    bootstrap_expect: str = "all"
    #: The servers find each other, through `retry_join` or `consul join`.
    joined: bool = True
    #: Further servers that never vote. Only Consul Enterprise has them.
    read_replicas: Count = 0
    #: The leader removes failed servers, if they are a minority.
    cleanup_dead_servers: bool = setting("autopilot.cleanup_dead_servers", True)
    #: That cleanup leaves at least this many voters.
    min_quorum: Count = setting("autopilot.min_quorum", 0)
    #: A server may leave the configuration before it stops: in a rollout, or as one of --requests.
    leave_on_terminate: bool = False
    #: The only server that may leave; 0 for any.
    leaver: Count = bound(0)
    #: The leader of a cluster that has formed and committed one write; 0 for empty servers.
    established: Count = bound(1)
    #: A server restarts with a new address, so the leader removes it and adds it as a non-voter. Since
    #: Consul 1.9 the leader only updates the address, which is the same as false.
    new_address: bool = field(default=False, kw_only=True)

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
        election.a_working_leader_is_not_deposed,
        guarantees.every_member_can_vote,
    )

    pre_vote_response = HashicorpRaft.pre_vote_response

    def __attrs_post_init__(self) -> None:
        expectations(self.bootstrap_expect, self.nodes)
        if self.established > self.nodes:
            raise UsageError(f"established={self.established} is not one of {self.nodes} voters")

    def promises(self) -> tuple[Any, ...]:
        """One leader commits, its writes survive, and a majority is enough to continue."""
        return (
            guarantees.one_leader_can_commit,
            guarantees.acknowledged_writes_survive,
            election.election_safety,
            guarantees.writes_can_resume,
        )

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

    def health(self, s: Agent) -> Health:
        return Health(self.alive(s), s.leader, s.moved)

    @poll(reply=health, when=lambda s: s.may_reconfigure and s.id in s.peers.voters)
    def autopilot(self, s: Agent, replies: dict[Id, Health]) -> Outcomes:
        """Add, promote or remove one server. Without a quorum, the lease ends first."""
        if not (self.joined and self.quorum(s, replies)) or self.hands_over(s):
            return ()
        changes = self.changes(s, {**replies, s.id: self.health(s)})
        return tuple(Outcome(self.append(s, peers), label=label) for label, peers in changes)

    def changes(self, s: Agent, health: dict[Id, Health]) -> Iterator[tuple[str, Peers]]:
        """Yield the configurations that the leader may append next."""
        voters, non_voters = s.peers.voters, s.peers.non_voters
        for id in self.processes():
            alive, leader, moved = health.get(id, (False, None, False))
            if id not in voters | non_voters:
                rival = self.expects(id) == 1 and [*map(self.expects, health)].count(1) > 1
                if alive and not rival:
                    yield f"adds {id}", Peers(voters, non_voters | {id})
            elif not alive or (moved and id in voters):
                if (id in health or self.may_clean_up(voters, id)) and voters != {id}:
                    yield f"removes {id}", Peers(voters - {id}, non_voters - {id})
            elif id in non_voters and id.number <= self.nodes and leader == s.id and not moved:
                yield f"promotes {id}", Peers(voters | {id}, non_voters - {id})

    def may_clean_up(self, voters: frozenset[Id], failed: Id) -> bool:
        """Autopilot removes fewer than half of the voters, and keeps `min_quorum`."""
        spare = failed not in voters or len(voters) > max(2, self.min_quorum)
        return self.cleanup_dead_servers and spare

    # -- rollouts ----------------------------------------------------------------------------

    @upon(Terminate)
    def terminate(self, s: Agent) -> Outcome:
        """SIGTERM, or a preStop hook that runs `consul leave`."""
        return Outcome(evolve(s, leaving=self.leave_on_terminate, rollout="stopping"))

    def hands_over(self, s: Agent) -> bool:
        """Whether it is a leader that leaves in a rollout, and has another voter to succeed it."""
        return s.active and s.leaving and s.rollout == "stopping" and len(s.peers.voters) > 1

    @timeout(when=hands_over)
    def transfer_leadership(self, s: Agent) -> Outcome:
        """Step down, so that the next leader removes this server."""
        return Outcome(self.follow(s, s.term))

    @upon(DiskLost)
    def lose_data(self, s: Agent) -> Outcome:
        """The data directory is gone."""
        return Outcome(evolve(self.boot(s.id), rollout=s.rollout))

    @upon(Restart)
    def restart(self, s: Agent) -> Outcome:
        """A new pod has a new address."""
        return Outcome(evolve(s, moved=self.new_address, rollout=s.rollout and "starting"))

    def peer_list(self, s: Agent) -> frozenset[Id]:
        """Return the voters that a server with a leader lists."""
        return s.peers.voters if s.leader else NOBODY

    @poll(reply=peer_list, when=lambda s: s.rollout == "starting" and not s.moved)
    def list_peers(self, s: Agent, replies: dict[Id, frozenset[Id]]) -> Outcomes:
        """The rollout sees that every running server lists this one as a voter."""
        lists = (self.peer_list(s), *replies.values())
        votes = s.id.number > self.nodes or all(s.id in voters for voters in lists)
        return Outcome(evolve(s, rollout=None)) if votes else ()

    @upon(ReadinessProbe)
    def readiness_probe(self, s: Agent) -> Outcomes:
        """Knowing a leader is not enough, because a non-voter does too."""
        return () if s.rollout else Outcome(s)

    def view(self, s: Agent) -> ServerView:
        return ServerView(
            id=s.id,
            leads=s.leads,
            term=s.term,
            follows=s.leader,
            member=s.id.number <= self.nodes,
            cluster=0 if s.stalled else 1,
            voters=s.peers.voters if s.role is not Role.FOLLOWER else NOBODY,
            removed=NOBODY,
            writes=writes(s.log),
            acknowledged=writes(s.log[: s.commit]),
            caught_up=s.active and s.commit == len(s.log),
            campaigns=s.role is Role.CANDIDATE,
        )

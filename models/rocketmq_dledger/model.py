"""RocketMQ's DLedger: the Raft variant behind DLedger mode and the default controller.

Follows DLedgerLeaderElector and DLedgerEntryPusher of dledger 0.3.1.2, which RocketMQ ships from 4.9.5
and 5.1.1 to at least 5.3.3. The rules were checked against that source, not against a running server.
`nodes` counts the entries of dLegerPeers. The rules are those of the model `raft`, except that:

- A voter tests the candidate's log first, and does not adopt the term of a candidate with an older log.
- A leader commits entries of earlier terms by counting replicas.
- A leader with a quorum ignores a larger term in a response.
- Neither votes nor entries are fsynced before the response, whatever flushDiskType says.
- With `timers` = "detector", a server raises its term only if it could win and no peer has a leader.
  With "free" it may do so at any time, which covers every timing.
- A server whose disk fails rejects new entries (DISK_FULL). It still votes, and a leader stays leader.

Abstractions:

- A server adopts a larger term and responds in one step. DLedger first responds TERM_NOT_READY.
- COMPARE, TRUNCATE and APPEND are Raft's AppendEntries with its consistency check.
- A leader is not re-elected in its own term. Unless it lost data, that equals never stepping down,
  except under a partial partition, which needs `steps_down`.
- Leadership transfer to preferredLeaderId is an early election. Its pause of appends is omitted.
"""

from collections.abc import Hashable, Mapping
from typing import Any, ClassVar, Literal

from attrs import asdict, evolve, frozen

from splitbrain import (
    Count,
    DiskFailed,
    Id,
    Outcome,
    Outcomes,
    ReadinessProbe,
    Restart,
    bound,
    poll,
    timeout,
    to,
    tolerates,
    upon,
)
from splitbrain.models.raft.model import AppendEntries, Entry, Raft, RequestVote, Role, Server
from splitbrain.models.rocketmq.releases import CURRENT, DLEDGER_0_2, before, validate
from splitbrain.properties import broker_groups, durability, election, replication
from splitbrain.properties.rollouts import all_members_rejoin
from splitbrain.properties.views.brokers import BrokerView


@frozen
class Member(Server):
    #: ledgerEndTerm, if it differs from the term of the last entry. A restart recomputes it.
    end_term: int = 0
    #: Its disk is full, or otherwise takes no writes.
    stalled: bool = False

    @property
    def last_term(self) -> int:
        return max(self.end_term, self.term_at(len(self.log)))


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    "failed_disks",
    "rollouts",
    "suspicions",
    limits={
        "lost_disks": (
            "A server that loses its vote and log can vote twice, or elect a stale leader."
        ),
        "unflushed_writes": "DLedger fsyncs neither votes nor entries before it responds.",
        "election_safety, failed_disks, restarts": (
            "A server that cannot write still votes, and has forgotten that after a restart."
        ),
        "election_safety, failed_disks, rollouts": (
            "A server that cannot write still votes, and has forgotten that after a restart."
        ),
        "acknowledged_records_survive, state_machine_safety, leader_completeness, failed_disks, "
        "restarts": (
            "A server that cannot write forgets its term in a restart, and follows the old leader."
        ),
        "acknowledged_records_survive, state_machine_safety, leader_completeness, failed_disks, "
        "rollouts": (
            "A server that cannot write forgets its term in a restart, and follows the old leader."
        ),
        "acknowledged_records_survive, state_machine_safety, leader_completeness, terms>3, "
        "commit_own_term=false": (
            "A leader commits entries of earlier terms by counting, as in Raft's figure 8."
        ),
        "leadership_recovers, sends_resume_after_restart, all_members_rejoin, nodes=2": (
            "A member with a larger term and an older log never rejoins (dledger#247)."
        ),
        "leadership_recovers, sends_resume_after_restart, all_members_rejoin, crashes, terms>1, "
        "timers=free": (
            "With these timers, the model omits that a leader without a quorum adopts a larger term."
        ),
    },
    properties=(
        "leader_completeness",
        "leadership_recovers",
        "sends_resume_after_restart",
        "all_members_rejoin",
    ),
    bounds={"start": ("fresh", "settled"), "entries": ()},
)
@frozen
class RocketMQDLedger(Raft[Member]):
    #: The RocketMQ release. Those before 4.8.0 ship dledger 0.1, in which a follower records its
    #: leader's term as that of its last entry, and a voter tests the term first.
    version: str = CURRENT
    #: Commit only entries of the leader's term by counting, as dledger 0.4.0 does.
    commit_own_term: bool = False
    #: A crash may lose the last vote and the end of the log. Otherwise the page cache keeps them.
    power_loss: bool = False
    #: Each server's dLegerPeers if they differ, as in "1,2,3/1,2,3/3".
    peer_lists: str = ""
    #: "settled": n1 leads in term 1. "fresh": term 0. "figure-8": as in the model `raft`.
    start: Literal["fresh", "settled", "figure-8"] = bound("settled")
    #: With "settled", the number of committed entries that only a bare majority has at the start.
    backlog: Count = bound(0)
    #: A leader steps down if no majority answers its heartbeats. DLedger's always does; without it, a
    #: partial partition can leave followers with a leader that cannot commit.
    steps_down: bool = False

    server_type: ClassVar[type[Any]] = Member
    properties: ClassVar[tuple[Any, ...]] = (
        election.election_safety,
        durability.acknowledged_records_survive,
        replication.log_matching,
        replication.state_machine_safety,
        replication.leader_completeness,
        election.a_working_leader_is_not_deposed,
        election.leadership_recovers,
        broker_groups.sends_can_resume,
        broker_groups.sends_resume_after_restart,
        all_members_rejoin,
    )

    def __attrs_post_init__(self) -> None:
        super().__attrs_post_init__()
        validate(self.version)
        numbers = [str(id.number) for id in self.processes()]
        lists = [set(peers.split(",")) for peers in self.peer_lists.split("/")]
        valid = len(lists) == self.nodes and all(
            {own} <= peers <= set(numbers) for own, peers in zip(numbers, lists, strict=True)
        )
        if self.peer_lists and not valid:
            raise ValueError(f"peer_lists needs {self.nodes} lists, each including its own server")

    def promises(self) -> tuple[Any, ...]:
        """Check for split brain and data loss by default."""
        return (
            election.election_safety,
            durability.acknowledged_records_survive,
            replication.log_matching,
            replication.state_machine_safety,
        )

    def kind(self, id: Id) -> Hashable:
        return id if self.peer_lists or self.backlog else super().kind(id)

    def initial(self, id: Id) -> Member:
        s = super().initial(id)
        if self.backlog and self.start == "settled" and id.number <= self.nodes // 2 + 1:
            return evolve(s, log=(Entry(1),) * self.backlog, commit=self.backlog)
        return s

    def members(self, id: Id) -> tuple[Id, ...]:
        """Return a server's dLegerPeers."""
        if not self.peer_lists:
            return self.processes()
        listed = self.peer_lists.split("/")[id.number - 1].split(",")
        return tuple(peer for peer in self.processes() if str(peer.number) in listed)

    def others(self, s: Member) -> tuple[Id, ...]:
        """A server rejects requests from outside its list, so only mutual peers communicate."""
        return tuple(id for id in self.members(s.id) if id != s.id and s.id in self.members(id))

    def electors(self, s: Member) -> int:
        return len(self.members(s.id))

    def enough(self, s: Member, servers: frozenset[Id]) -> bool:
        return 2 * len(servers) > self.electors(s)

    def ballot(self, s: Member) -> Member | None:
        """Respond to a round of votes in the candidate's current term."""
        return s if self.timers == "detector" else None

    @poll(
        reply=ballot,
        when=lambda s: s.role is not Role.LEADER and s.misses_leader,
        limit=lambda self, s: s.term < self.terms and self.stands(s),
    )
    def election_timeout(self, s: Member, replies: Mapping[Id, Member]) -> Outcomes:  # type: ignore[override]
        """Stand in the next term, unless the responses call for a revote in the same one."""
        if self.timers == "detector" and self.revotes(s, replies):
            return ()
        return self.campaign(s)

    @poll(
        reply=ballot,
        when=lambda s: s.role is Role.FOLLOWER and not s.misses_leader,
        link="incoming",
    )
    def heartbeats_stop(self, s: Member, replies: Mapping[Id | None, Member]) -> Outcomes:
        """The leader is reachable, but has restarted or stepped down."""
        resigned = s.leader in replies and replies[s.leader].role is not Role.LEADER
        return Outcome(self.follow(s)) if resigned else ()

    @timeout(when=lambda self, s: s.role is Role.LEADER and self.timers == "detector")
    def heartbeat(self, s: Member) -> Outcomes:
        """A member that has restarted learns its leader from the next heartbeat."""
        return Outcome(s, to(self.others(s), AppendEntries(s.term, 0, 0)))

    def quorum_lost(self, s: Member, replies: dict[Id, bool]) -> Outcomes:
        """sendHeartbeats: a leader that no majority answers becomes a candidate."""
        if self.steps_down and not self.enough(s, frozenset({s.id, *replies})):
            return Outcome(self.follow(s))
        return super().quorum_lost(s, replies)

    def revotes(self, s: Member, replies: Mapping[Id, Member]) -> bool:
        """maintainAsCandidate: a peer has a leader, or too few could vote for this log."""
        request = RequestVote(s.term, len(s.log), s.last_term)
        peers = [replies[id] for id in self.others(s) if id in replies]
        voters = [peer for peer in peers if self.up_to_date(peer, request)]
        if any(voter.term == s.term and not voter.misses_leader for voter in voters):
            return not before(self.version, DLEDGER_0_2)
        return not self.enough(s, frozenset(voter.id for voter in (s, *voters)))

    def decide(self, s: Member, msg: RequestVote, src: Id, up_to_date: bool) -> Outcome:
        """handleVote: since dledger 0.2.0 an older log is rejected before its term is read."""
        if not up_to_date and not before(self.version, DLEDGER_0_2):
            return Outcome(s)
        return super().decide(s, msg, src, up_to_date)

    @upon(AppendEntries)
    def append_entries(self, s: Member, msg: AppendEntries, src: Id) -> Outcome:
        """Append as in Raft. dledger 0.1 then sets ledgerEndTerm to the leader's term."""
        outcome = super().append_entries(s, msg, src)
        if s.stalled and outcome.state.log != s.log:
            return Outcome(self.recognise(s, msg.term, src), note="DISK_FULL")
        if not before(self.version, DLEDGER_0_2) or outcome.state.log == s.log:
            return outcome
        end_term = msg.term if msg.term > outcome.state.log[-1].term else 0
        return evolve(outcome, state=evolve(outcome.state, end_term=end_term))

    def countable(self, s: Member, entry: Entry) -> bool:
        """QuorumAckChecker commits the median watermark, whatever the term of its entry."""
        return not self.commit_own_term or super().countable(s, entry)

    def client_request(self, s: Member) -> Outcomes:
        """The leader appends and replicates a message, unless its disk is full."""
        return () if s.stalled else super().client_request(s)

    @upon(DiskFailed)
    def disk_fails(self, s: Member) -> Outcomes:
        """The store takes no entries, and MemberState.persistTerm only logs its failure."""
        return Outcome(evolve(s, stalled=True))

    @upon(ReadinessProbe)
    def has_leader(self, s: Member) -> Outcomes:
        """The server knows the leader, which only `timers` = "detector" records."""
        return () if self.timers == "detector" and s.misses_leader else Outcome(s)

    @upon(Restart)
    def recover(self, s: Member) -> Outcomes:
        """A server restarts with the data that reached its disk."""
        if not self.power_loss:
            return Outcome(s)
        return tuple(
            Outcome(evolve(s, voted=voted, log=s.log[:end]))
            for voted in dict.fromkeys((s.voted, None))
            for end in range(len(s.log) + 1)
        )

    def view(self, s: Member) -> BrokerView:
        view = evolve(super().view(s), match=frozenset())
        if self.timers == "free":
            view = evolve(view, follows=s.voted)  # The leader is not recorded with these timers.
        copies = self.electors(s) // 2 + 1 if view.leads else None
        return BrokerView(**asdict(view, recurse=False), copies=copies, stalled=s.stalled)

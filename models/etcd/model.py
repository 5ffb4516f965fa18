"""etcd 3.4 to 3.7: bootstrap, Raft with PreVote and CheckQuorum, and the write-ahead log.

Sources: etcd's server/etcdserver/bootstrap.go and storage/wal, and etcd-io/raft. The rules for
terms, votes and log conflicts are those of the model `raft`. `nodes` counts voting members.

A member with an empty data directory derives its cluster ID from `initial-cluster` and the token,
and ignores members with another ID. With the state `new` it exits if a peer reports that it has run
before; if no peer answers in time, it starts. With `existing` it copies the ID from a peer. In both
cases it votes under its old member ID, without its log. Followers and candidates fsync before they
send; a leader may send first, and fsyncs before it counts itself. A member with a failed disk stops:
a write error is fatal, and a write that hangs blocks the loop that sends heartbeats and votes.

Abstractions: a request and its response are one step, as is a PreVote round. An append carries the
whole log, and outlives its leader's office only with `late_appends`. A member that exits with a fatal
error stays down. Snapshots, leadership transfer (also on SIGTERM), watches, quotas and authentication
are omitted. See `etcd-membership`, `etcd-reads` and `etcd-locks` for the other rules.
"""

from collections.abc import Iterable
from functools import cache
from typing import Any, ClassVar, Literal

from attrs import evolve, field, frozen

from splitbrain import (
    Budget,
    Environment,
    Id,
    Outcome,
    Outcomes,
    ReadinessProbe,
    meet,
    poll,
    request,
    setting,
    timeout,
    tolerates,
    upon,
)
from splitbrain.models.etcd.member import Member, Members, Put, Replies, fatal
from splitbrain.models.raft.model import NOOP, AppendEntries, Entry, Raft, RequestVote, Role
from splitbrain.models.raft_common import guarantees
from splitbrain.models.raft_common.guarantees import MemberView
from splitbrain.models.raft_membership.model import majority
from splitbrain.properties import election


@cache
def _raft(timers: Literal["free", "detector"]) -> Raft[Member]:
    return Raft(timers=timers, check_quorum=True)


def _writes(entries: Iterable[Entry]) -> frozenset[Entry]:
    return frozenset(entry for entry in entries if isinstance(entry.content, Put))


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    "unflushed_writes",
    "rollouts",
    limits={
        "lost_disks": "A member without its data exits, or votes under its old ID without its log.",
        "writes_resume_after_restart, cluster_forms, every_member_can_vote, timers=free": (
            "Availability is promised only if no timeout is premature."
        ),
        "writes_can_resume, writes_resume_after_restart, partial_partitions, nodes>3": (
            "No leader is elected if the only member that reaches a majority has an old log."
        ),
    },
    properties=(
        "one_leader_per_term",
        "writes_resume_after_restart",
        "cluster_forms",
        "every_member_can_vote",
    ),
    bounds={"nodes": (1, 2, 4, 5), "first_leader": ()},
)
@frozen
class Etcd(Members):
    #: A member raises its term only if a majority would vote for it. The default since 3.5.
    pre_vote: bool = setting("pre-vote", True)
    #: The backend stores an entry and its consistent index together. False in 3.5.0 to 3.5.2.
    atomic_apply: bool = True
    #: An append may arrive after its sender has stepped down, as when TCP retransmits it after a heal.
    late_appends: bool = field(default=False, kw_only=True)

    environment = Environment(budget=Budget(requests=1, crashes=1, restarts=1))
    properties: ClassVar[tuple[Any, ...]] = (
        guarantees.one_leader_can_commit,
        guarantees.acknowledged_writes_survive,
        election.election_safety,
        guarantees.writes_can_resume,
        guarantees.writes_resume_after_restart,
        guarantees.cluster_forms,
        election.one_leader_per_term,
        election.a_working_leader_is_not_deposed,
        guarantees.every_member_can_vote,
    )

    def promises(self) -> tuple[Any, ...]:
        """Safety under any timing; availability if no timeout is premature."""
        safety = (
            guarantees.one_leader_can_commit,
            guarantees.acknowledged_writes_survive,
            election.election_safety,
        )
        return safety if self.timers == "free" else (*safety, guarantees.writes_can_resume)

    def objection(self, environment: Environment) -> str:
        if environment.budget.rollouts and (environment.gate, self.timers) == ("rejoined", "free"):
            return (
                "the gate rejoined waits until a member hears a leader: add --set timers=detector"
            )
        return ""

    @property
    def raft(self) -> Raft[Member]:
        """The rules that etcd shares with the Raft paper."""
        return _raft(self.timers)

    # -- elections ---------------------------------------------------------------------------

    def status(self, s: Member) -> Member | None:
        """Return the fields that decide a PreVote."""
        role = s.role if s.leads else Role.FOLLOWER
        state = Member(s.id, s.term, log=s.log, role=role, leader=s.leader, cluster=s.cluster)
        return evolve(state, removed=s.removed, learners=s.learners) if s.runs else None

    # Each distinct set of replies costs a call, so a poll of this class gets only what it reads. A
    # subclass, whose rules may read more, gets the whole `status`.

    def _presence(self, s: Member) -> Member | None:
        reply = self.status(s)
        if reply is None or type(self) is not Etcd:
            return reply
        return Member(s.id, role=reply.role, cluster=s.cluster, removed=s.removed)

    def _ballot(self, s: Member) -> Member | None:
        reply = self.status(s)
        if reply is None or type(self) is not Etcd:
            return reply
        if not self.pre_vote or self.raft.ignores_candidates(reply):
            return None
        return evolve(reply, log=(Entry(s.last_term, NOOP),) * len(s.log))

    def connected(self, s: Member, replies: Replies) -> list[Member]:
        """Return the reachable voters that accept this member's messages."""
        peers = (replies[id] for id in sorted(s.voters) if replies.get(id))
        return [peer for peer in peers if peer.cluster == s.cluster and s.id not in peer.removed]

    def quorum(self, s: Member, peers: Iterable[Id]) -> bool:
        """Whether the member and these peers are a majority of its voters."""
        return majority(frozenset({s.id, *peers}), s.voters)

    @poll(reply=_presence, when=lambda s: s.leader is not None and not s.leads, link="incoming")
    def miss_heartbeats(self, s: Member, replies: Replies) -> Outcomes:
        """An election timeout passes without a heartbeat, so the follower accepts candidates."""
        heard = any(peer and peer.id == s.leader and peer.leads for peer in replies.values())
        return () if heard else Outcome(self.raft.follow(s))

    @poll(
        reply=_ballot,
        when=lambda s: s.runs and not s.leads and s.leader is None and s.id in s.voters,
        limit=lambda self, s: s.term < self.terms,
    )
    def election_timeout(self, s: Member, replies: Replies) -> Outcomes:
        """Campaign, after a PreVote round if that is on. A rejection reveals a higher term."""
        if not self.pre_vote:
            return self.campaign(s)
        peers = [peer for peer in self.connected(s, replies) if self.answers(peer, s)]
        terms = sorted({peer.term for peer in peers if peer.term > s.term})
        rejected = tuple(self.saved(self.raft.newer(s, term), "PreVote rejected") for term in terms)
        won = self.quorum(s, (peer.id for peer in peers if self.grants_pre_vote(peer, s)))
        return (self.campaign(s), *rejected) if won else rejected

    def answers(self, voter: Member, candidate: Member) -> bool:
        """CheckQuorum: a leader, or a follower that hears one, ignores requests for votes."""
        return not self.raft.ignores_candidates(voter)

    def up_to_date(self, voter: Member, candidate: Member) -> bool:
        """Whether the candidate's log is at least as up to date as the voter's."""
        asked = RequestVote(candidate.term, len(candidate.log), candidate.last_term)
        return self.raft.up_to_date(voter, asked)

    def grants_pre_vote(self, voter: Member, candidate: Member) -> bool:
        """Whether the voter would elect the candidate in its next term."""
        return voter.term <= candidate.term and self.up_to_date(voter, candidate)

    def campaign(self, s: Member) -> Outcome:
        """Enter the next term and vote for itself."""
        s = evolve(self.raft.newer(s, s.term + 1), role=Role.CANDIDATE, voted=s.id)
        return self.saved(self.counted(s))

    def counted(self, s: Member) -> Member:
        """With a majority of the votes, become the leader and append an empty entry."""
        if not self.quorum(s, s.votes):
            return s
        s = evolve(self.raft.follow(s, s.id), role=Role.LEADER, log=(*s.log, Entry(s.term, NOOP)))
        return self.committed(s)

    def rejection(self, s: Member, peer: Member) -> Outcomes | None:
        """Return the outcome of a request that the peer does not process, or None if it does."""
        if not peer.runs or peer.cluster != s.cluster or peer.id not in s.voters | s.learners:
            return ()
        if s.id in peer.removed:
            return Outcome(fatal(s), note="permanently removed from the cluster")
        if peer.term > s.term:
            return self.saved(self.raft.newer(s, peer.term), "higher term") if s.leads else ()
        return None

    @meet(when=lambda s: s.role is Role.CANDIDATE)
    def request_vote(self, s: Member, peer: Member) -> Outcomes:
        """Ask one voter, which fsyncs its vote before it answers."""
        if (rejected := self.rejection(s, peer)) is not None:
            return rejected
        if peer.id not in s.voters or not self.answers(peer, s):
            return ()
        peer = self.raft.newer(peer, s.term)
        if not (self.raft.may_vote(peer, s.id) and self.up_to_date(peer, s)):
            return Outcome(s, peer=self.saved(peer), note="rejected")
        s = evolve(s, votes=s.votes | {peer.id})
        note = f"votes {1 + len(s.votes)} of {len(s.voters)}"
        return Outcome(self.counted(s), peer=self.saved(evolve(peer, voted=s.id)), note=note)

    @poll(reply=_presence, when=lambda s: s.leads and len(s.voters) > 1)
    def check_quorum(self, s: Member, replies: Replies) -> Outcomes:
        """Step down after an election timeout without responses from a majority."""
        active = self.quorum(s, (peer.id for peer in self.connected(s, replies)))
        return () if active and self.timers == "detector" else Outcome(self.raft.follow(s))

    # -- replication -------------------------------------------------------------------------

    @request(when=lambda s: s.leads)
    def put(self, s: Member) -> Outcomes:
        """A client writes a key."""
        return self.propose(s, Put(len(s.log) + 1, s.id))

    def propose(self, s: Member, content: object) -> Outcome:
        """Append an entry. A single voter commits it at once."""
        return self.advance(evolve(s, log=(*s.log, Entry(s.term, content))))

    def committed(self, s: Member) -> Member:
        """Commit the last entry of the leader's term that a majority has."""
        for index, entry in enumerate(s.log[s.commit :], s.commit + 1):
            holders = (id for id, match in s.match if match >= index)
            if self.raft.countable(s, entry) and self.quorum(s, holders):
                s = evolve(s, commit=index)
        return s

    def advance(self, s: Member) -> Outcome:
        """Commit if possible. The leader's own copy must be on disk by then."""
        new = self.committed(s)
        return self.saved(new, f"commits up to {new.commit}") if new != s else Outcome(s)

    @meet(when=lambda s: s.leads)
    def append(self, s: Member, peer: Member) -> Outcomes:
        """Send the log and the commit index to one member, which fsyncs before it answers."""
        if (rejected := self.rejection(s, peer)) is not None:
            return rejected
        if peer.leads and peer.term == s.term:
            return ()
        match = dict(s.match)
        if match.get(peer.id, 0) > len(peer.log):
            return Outcome(s, peer=fatal(peer), note="panic: tocommit is out of range")
        done = self.advance(evolve(s, match=frozenset({**match, peer.id: len(s.log)}.items())))
        follower = self.saved(self.appended(peer, s))
        return Outcome(done.state, note=done.note, sync=done.sync, peer=follower)

    @meet(when=lambda self, s: self.late_appends and s.runs and s.voted == s.id and not s.leads)
    def late_append(self, s: Member, peer: Member) -> Outcomes:
        """A former leader's entries reach a member without a leader. The response is ignored."""
        if (
            s.last_term != s.term
            or peer.leads
            or peer.leader
            or self.rejection(s, peer) is not None
        ):
            return ()
        follower = self.appended(peer, s)
        return Outcome(s, peer=self.saved(follower)) if follower.log != peer.log else ()

    def appended(self, s: Member, leader: Member) -> Member:
        """Return a follower that has the leader's log, which includes the membership."""
        log = self.raft.merged(s.log, AppendEntries(leader.term, 0, 0, leader.log))
        commit = max(s.commit, leader.commit) if self.uses_commit(s) else s.commit
        s = self.raft.recognise(s, leader.term, leader.id)
        return evolve(s, log=log, commit=min(commit, len(log)), voters=leader.voters)

    def uses_commit(self, s: Member) -> bool:
        """Whether any rule reads this follower's commit index. If none does, it is not updated."""
        return self.has(self.force_new_cluster, s.id) or not self.atomic_apply

    @timeout(when=lambda s: s.runs and (s.applied < s.commit or bool(s.applying)))
    def apply(self, s: Member) -> Outcomes:
        """Without `atomic_apply`, store the consistent index first and the data afterwards."""
        if s.applying:
            return self.saved(evolve(s, backend=s.backend | _writes(s.applying), applying=()))
        entries = s.log[s.applied : s.commit]
        if self.atomic_apply or not _writes(entries):
            return ()
        return self.saved(evolve(s, applied=s.commit, applying=entries), "consistent index only")

    @upon(ReadinessProbe)
    def readiness_probe(self, s: Member) -> Outcomes:
        """/readyz and `endpoint health` need a leader, whose log the member has."""
        return Outcome(s) if s.runs and s.leader else ()

    def view(self, s: Member) -> MemberView:
        return MemberView(
            id=s.id,
            leads=s.leads,
            term=s.term,
            follows=s.leader,
            member=s.id.number in self.eligible(),
            cluster=s.cluster if s.runs else 0,
            voters=s.voters if s.leads else frozenset(),
            removed=s.removed,
            writes=s.backend | _writes((*s.applying, *s.log[s.applied :])),
            acknowledged=_writes(s.log[: s.commit] if s.leads else ()),
            caught_up=s.leads and s.commit == len(s.log),
        )

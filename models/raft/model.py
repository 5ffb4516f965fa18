"""Raft: a majority elects one leader per term, which replicates a log.

Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm", USENIX ATC 2014,
extended version (figure 2 and sections 5.1 to 5.4), with PreVote and CheckQuorum (etcd's names)
from Ongaro's dissertation, "Consensus: Bridging Theory and Practice" (2014, sections 6.2, 9.6 and
4.2.3). `model.py` has the rules; `server.py` the messages, local state, options and initial states;
`bugs.py` the faulty variants. `raft-membership` adds membership changes, `raft-reads` reads that
bypass the log, and `raft-snapshots` snapshots.

A server that sees a higher term adopts it and becomes a follower. On an election timeout it
increments its term, votes for itself and sends RequestVote. A server grants one vote per term,
first come, first served, and only if the candidate's log is at least as up to date as its own. A
candidate with a majority becomes leader. It appends client entries and replicates them
(AppendEntries); a follower accepts them if the previous entry matches, and truncates conflicts. An
entry of the leader's term that a majority stores is committed, with all earlier entries. Entries of
earlier terms are never committed by counting replicas.

Abstractions:

- There are no clocks. With `timers` = "free" a timer can fire at any time, which covers every
  timing. With "detector" it fires only if the leader is suspected, which assumes timely heartbeats,
  the case that pre-vote addresses.
- Entries carry a term, and a command only with `commands`: a leader never writes an index twice, so
  (index, term) identifies an entry.
- There is no nextIndex. A leader immediately sends every message that it could send: each entry and
  a heartbeat when elected, each new entry, and a heartbeat after every prefix when the commit index
  advances. The set network delivers messages at any time, repeatedly or never, which covers every
  nextIndex, retry and loss. On other networks nothing is retransmitted.
- Replies without effect are not sent: rejections in the same term, and acknowledgements of
  heartbeats or of earlier terms' entries (an entry of the leader's term has its own message and
  acknowledgement).
- matchIndex is dropped for committed entries, and entries are applied on commit.
- Snapshots and leadership transfer are omitted.
"""

from collections.abc import Iterable
from typing import Any, ClassVar

from attrs import evolve, frozen

from splitbrain import (
    Budget,
    Environment,
    Id,
    Outcome,
    Outcomes,
    Send,
    Suspect,
    Trust,
    poll,
    request,
    timeout,
    to,
    tolerates,
    upon,
)
from splitbrain.models.raft.server import (
    NOBODY,
    NOOP,
    AppendEntries,
    AppendReply,
    Entry,
    PreVote,
    PreVoteReply,
    RequestVote,
    Role,
    S,
    Server,
    Servers,
    Vote,
)
from splitbrain.properties import election, replication
from splitbrain.properties.commit import applied_versions_never_fall
from splitbrain.properties.views.logs import ReplicaView

# Raft's messages and state can also be imported from this module.
__all__ = [
    "NOBODY",
    "NOOP",
    "AppendEntries",
    "AppendReply",
    "Entry",
    "PreVote",
    "PreVoteReply",
    "Raft",
    "RequestVote",
    "Role",
    "Server",
    "Vote",
]


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    "unflushed_writes",
    "failed_disks",
    "suspicions",
    limits={
        "lost_disks": "A server that loses its vote and log can vote twice, or elect a stale leader.",
    },
    properties=("one_vote_per_term", "one_leader_per_term"),
    bounds={"start": ("fresh", "settled"), "entries": ()},
)
@frozen
class Raft(Servers[S]):
    """Raft's rules. Derived models extend the server state `S`."""

    environment = Environment(network="set", budget=Budget(requests=2))
    properties: ClassVar[tuple[Any, ...]] = (
        election.election_safety,
        replication.leader_append_only,
        replication.log_matching,
        replication.leader_completeness,
        replication.state_machine_safety,
        replication.committed_entries_are_durable,
        election.terms_never_fall,
        applied_versions_never_fall,
        replication.match_index_never_falls,
        replication.an_entry_is_committed,
        replication.a_later_term_commits,
        election.one_vote_per_term,
        election.a_working_leader_is_not_deposed,
        election.one_leader_per_term,
        election.one_leader,
        election.a_leader_can_be_elected,
    )

    def promises(self) -> tuple[Any, ...]:
        """The five properties of figure 3, their supporting invariants and two reachability checks.

        `one_leader` is not guaranteed, because a deposed leader may not know it yet, and
        `a_working_leader_is_not_deposed` needs pre-vote. The other excluded properties hold, but
        need a history variable or a search beyond the bound on terms.
        """
        optional = (
            election.one_vote_per_term,
            election.a_working_leader_is_not_deposed,
            election.one_leader_per_term,
            election.one_leader,
            election.a_leader_can_be_elected,
        )
        return tuple(p for p in self.properties if p not in optional)

    # -- elections: sections 5.1, 5.2 and 5.4.1 ------------------------------------------------

    def newer(self, s: S, term: int) -> S:
        """Section 5.1: a server that sees a higher term adopts it and becomes a follower."""
        return self.follow(evolve(s, term=term, voted=None)) if term > s.term else s

    def follow(self, s: S, leader: Id | None = None) -> S:
        """Convert to follower, of `leader` if it is known."""
        s = evolve(s, role=Role.FOLLOWER, votes=NOBODY, match=frozenset())
        return evolve(s, leader=leader and self.known(leader), silent=False)

    def recognise(self, s: S, term: int, leader: Id) -> S:
        """Section 5.2: a server that receives a message from a current leader becomes its follower.
        It keeps votedFor."""
        return self.follow(self.newer(s, term), leader)

    def enough(self, s: S, servers: frozenset[Id]) -> bool:
        """Sections 5.2 and 5.3: whether `servers` is a majority, which elects and commits."""
        return 2 * len(servers) > self.nodes

    def electors(self, s: S) -> int:
        """The number of voting servers."""
        return self.nodes

    @timeout(
        when=lambda s: s.role is not Role.LEADER,
        limit=lambda self, s: s.term < self.terms and self.stands(s),
    )
    def election_timeout(self, s: S) -> Outcomes:
        """Start an election or a pre-vote when there is no leader or majority in time."""
        if self.timers == "detector" and not s.misses_leader:
            return ()
        if not self.pre_vote:
            return self.campaign(s)
        s = evolve(self.follow(s), role=Role.PRECANDIDATE)
        return Outcome(s, to(self.others(s), PreVote(s.term + 1, len(s.log), s.last_term)))

    def campaign(self, s: S) -> Outcome:
        """Figure 2, candidates: increment the term, vote for itself and send RequestVote."""
        s = evolve(self.newer(s, s.term + 1), role=Role.CANDIDATE, voted=s.id)
        if self.elected(s):
            return self.lead(s)
        ask = RequestVote(s.term, len(s.log), s.last_term)
        return Outcome(s, to(self.others(s), ask), sync=True)

    def ignores_candidates(self, s: S) -> bool:
        """Dissertation 4.2.3: a server with a live leader ignores RequestVote and its term."""
        leads = s.role is Role.LEADER
        return self.check_quorum and (leads or not s.misses_leader)

    def notice_step_down(self, s: S, candidate: Id, term: int) -> S:
        """A leader that campaigns has stepped down, so its heartbeats have stopped."""
        stepped_down = self.check_quorum and candidate == s.leader and term > s.term
        return self.follow(s) if stepped_down else s

    @upon(RequestVote)
    def request_vote(self, s: S, msg: RequestVote, src: Id) -> Outcomes:
        """Grant the vote, or reject a stale candidate."""
        s = self.notice_step_down(s, src, msg.term)
        if self.ignores_candidates(s):
            return Outcome(s, note=f"hears {s.leader or s.id}")
        return self.decide(s, msg, src, self.up_to_date(s, msg))

    def decide(self, s: S, msg: RequestVote, src: Id, up_to_date: bool) -> Outcome:
        """Figure 2, RequestVote: grant the vote if the term is current, votedFor allows it and the
        candidate's log is up to date."""
        s = self.newer(s, msg.term)
        free = self.may_vote(s, src)
        if msg.term == s.term and free and up_to_date:
            return self.grant(s, src)
        note = f"log ends in term {s.last_term}" if free else f"has voted for {s.voted}"
        return Outcome(s, self.refuse(msg.term, src, Vote(s.term, granted=False)), note, sync=True)

    def may_vote(self, s: S, candidate: Id) -> bool:
        """Section 5.2: one vote in a given term, first come, first served."""
        return s.voted in (None, candidate)

    def up_to_date(self, s: S, msg: RequestVote) -> bool:
        """Section 5.4.1, the election restriction: whether the candidate's log is at least as up to
        date as the voter's. This ensures that a leader has every committed entry."""
        return (msg.last_term, msg.last_index) >= (s.last_term, len(s.log))

    def grant(self, s: S, candidate: Id) -> Outcome:
        """Figure 2: persist votedFor before responding."""
        return Outcome(evolve(s, voted=candidate), [Send(candidate, Vote(s.term))], sync=True)

    def refuse(self, term: int, src: Id, refusal: Vote | AppendReply) -> tuple[Send, ...]:
        """Send a rejection only if its term is higher than the request's; others have no effect."""
        return (Send(src, refusal),) if self.refusals and refusal.term > term else ()

    @upon(Vote)
    def vote(self, s: S, msg: Vote, src: Id) -> Outcome:
        """Become leader once a majority has voted for this server in its term."""
        s = self.newer(s, msg.term)
        if s.role is not Role.CANDIDATE or msg.term != s.term or not msg.granted:
            return Outcome(s)
        s = evolve(s, votes=s.votes | {src})
        note = f"votes {1 + len(s.votes)} of {self.electors(s)}"
        if not self.elected(s):
            return Outcome(s, note=note)
        return evolve(self.lead(s), note=note)

    def elected(self, s: S) -> bool:
        return self.enough(s, s.votes | {s.id})

    def lead(self, s: S) -> Outcome:
        """Become leader: replicate the log and send the initial heartbeats (section 5.3)."""
        s = evolve(self.follow(s, s.id), role=Role.LEADER)
        if self.noop:
            s = evolve(s, log=(*s.log, Entry(s.term, NOOP)))
        sends = (*self.appends(s), *self.heartbeats(s, [len(s.log)]))
        return self.committed(s, sends, sync=True)

    # -- PreVote and CheckQuorum: dissertation, sections 9.6 and 6.2 -----------------------

    @upon(PreVote)
    def pre_vote_asked(self, s: S, msg: PreVote, src: Id) -> Outcomes:
        """Grant a pre-vote if the log is up to date, the term is new, and there is no live leader."""
        s = self.notice_step_down(s, src, msg.term)
        hears = s.role is Role.LEADER or (self.timers == "detector" and not s.misses_leader)
        if hears or msg.term <= s.term or not self.up_to_date(s, msg):
            return Outcome(s, note=f"hears {s.leader or s.id}" if hears else "")
        return Outcome(s, [Send(src, PreVoteReply(msg.term))])

    @upon(PreVoteReply)
    def pre_vote_granted(self, s: S, msg: PreVoteReply, src: Id) -> Outcomes:
        """Start the election once a majority has granted a pre-vote."""
        if s.role is not Role.PRECANDIDATE or msg.term != s.term + 1:
            return Outcome(s)
        s = evolve(s, votes=s.votes | {src})
        note = f"{1 + len(s.votes)} of {self.electors(s)} would vote for it"
        return evolve(self.campaign(s), note=note) if self.elected(s) else Outcome(s, note=note)

    def alive(self, s: S) -> bool:
        return True

    @poll(reply=alive, when=lambda s: s.role is Role.LEADER)
    def quorum_lost(self, s: S, replies: dict[Id, bool]) -> Outcomes:
        """A leader that reaches no majority for an election timeout steps down."""
        reached = frozenset(replies) | {s.id}
        if not self.check_quorum or self.enough(s, reached):
            return ()
        return Outcome(self.follow(s), note=f"reaches {len(reached)} of {self.electors(s)}")

    @upon(Suspect, link="incoming")
    def suspect(self, s: S, peer: Id) -> Outcomes:
        """No heartbeat for an election timeout."""
        return Outcome(evolve(s, silent=True)) if peer == s.leader and not s.silent else ()

    @upon(Trust)
    def trust(self, s: S, peer: Id) -> Outcomes:
        """Heartbeats resume."""
        return Outcome(evolve(s, silent=False)) if peer == s.leader and s.silent else ()

    # -- log replication: section 5.3 ------------------------------------------------------

    def appends(self, s: S, after: int = 0) -> tuple[Send, ...]:
        """One AppendEntries for each entry after this index, to every follower."""
        return tuple(
            send
            for k in range(after, len(s.log))
            for send in to(
                self.others(s),
                AppendEntries(s.term, k, s.term_at(k), (s.log[k],), s.commit),
            )
        )

    def heartbeats(self, s: S, after: Iterable[int]) -> tuple[Send, ...]:
        """A heartbeat to every follower for each of these values of nextIndex - 1."""
        return tuple(
            send
            for k in after
            for send in to(self.others(s), AppendEntries(s.term, k, s.term_at(k), commit=s.commit))
        )

    @request(when=lambda s: s.role is Role.LEADER)
    def client_request(self, s: S) -> Outcomes:
        """The leader appends and replicates a client's command."""
        if self.full(s):
            return ()
        if not self.commands:
            return self.append(s, Entry(s.term))
        names = [f"command {number}" for number in range(1, self.commands + 1)]
        return tuple(evolve(self.append(s, Entry(s.term, name)), label=name) for name in names)

    def append(self, s: S, entry: Entry) -> Outcome:
        s = evolve(s, log=(*s.log, entry))
        return self.committed(s, self.appends(s, len(s.log) - 1), sync=True)

    @upon(AppendEntries)
    def append_entries(self, s: S, msg: AppendEntries, src: Id) -> Outcome:
        """Figure 2, AppendEntries, receiver implementation, 1 to 5."""
        if msg.term < s.term:  # 1
            return Outcome(s, self.refuse(msg.term, src, AppendReply(s.term, success=False)))
        s = self.recognise(s, msg.term, src)
        if msg.prev_index > len(s.log) or s.term_at(msg.prev_index) != msg.prev_term:  # 2
            refusal = self.refuse(msg.term, src, AppendReply(s.term, len(s.log), success=False))
            note = f"no entry {msg.prev_index} of term {msg.prev_term}"
            return Outcome(s, refusal, note, sync=True)
        s = evolve(s, log=self.merged(s.log, msg))  # 3 and 4
        s = evolve(s, commit=self.commit_index(s, msg))  # 5
        return Outcome(s, self.acknowledge(s, msg, src), sync=True)

    def merged(self, log: tuple[Entry, ...], msg: AppendEntries) -> tuple[Entry, ...]:
        """Figure 2, AppendEntries 3 and 4: truncate the log at the first conflict, and append the
        new entries.

        Entries that do not conflict stay, because they may have been acknowledged after a delayed
        message was sent.
        """
        theirs = log[: msg.prev_index] + msg.entries
        ours = [entry.term for entry in log[: len(theirs)]]
        return log if ours == [entry.term for entry in theirs] else theirs

    def commit_index(self, s: S, msg: AppendEntries) -> int:
        """Figure 2, AppendEntries 5: commitIndex = min(leaderCommit, index of last new entry).

        Later entries of the follower may be from another leader. commitIndex never decreases.
        """
        return max(s.commit, min(msg.commit, msg.last_index))

    def acknowledge(self, s: S, msg: AppendEntries, src: Id) -> tuple[Send, ...]:
        """Report the matching prefix to the leader, if that can advance its commitIndex."""
        helps = bool(msg.entries) and self.countable(s, msg.entries[-1])
        return (Send(src, AppendReply(s.term, msg.last_index)),) if helps else ()

    # -- committing: sections 5.3 and 5.4.2 ---------------------------------------------------

    @upon(AppendReply)
    def append_reply(self, s: S, msg: AppendReply, src: Id) -> Outcome:
        """Update the follower's matchIndex, and commit entries that a majority stores."""
        s = self.newer(s, msg.term)
        if s.role is not Role.LEADER or msg.term != s.term or not msg.success:
            return Outcome(s)
        known = {**dict(s.match), src: self.match_index(s, msg, src)}
        return self.committed(evolve(s, match=frozenset(known.items())))

    def match_index(self, s: S, msg: AppendReply, src: Id) -> int:
        """Figure 2: the highest entry known to be replicated on a server increases monotonically."""
        return max(dict(s.match).get(src, 0), msg.match)

    def countable(self, s: S, entry: Entry) -> bool:
        """Section 5.4.2: only entries of the leader's term are committed by counting replicas. An
        older entry can be overwritten even if a majority stores it (figure 8)."""
        return entry.term == s.term

    def may_help(self, s: S, match: int) -> bool:
        """Whether a matchIndex can still advance commitIndex."""
        return match > len(s.log) or (match > s.commit and self.countable(s, s.log[match - 1]))

    def replicated(self, s: S, index: int) -> bool:
        """Whether a majority, including the leader, stores the entry."""
        return self.enough(s, frozenset(id for id, match in s.match if match >= index) | {s.id})

    def committed(self, s: S, sends: tuple[Send, ...] = (), sync: bool = False) -> Outcome:
        """Figure 2, leaders: advance commitIndex as far as possible, and send `sends`."""
        before = s.commit
        for index, entry in enumerate(s.log[before:], before + 1):
            if self.countable(s, entry) and self.replicated(s, index):
                s = evolve(s, commit=index)
        s = evolve(s, match=frozenset(pair for pair in s.match if self.may_help(s, pair[1])))
        if s.commit == before:
            return Outcome(s, sends, sync=sync)
        sends += self.heartbeats(s, range(len(s.log) + 1))
        return Outcome(s, sends, f"commits up to {s.commit}", sync)

    # -- the view for properties -----------------------------------------------------------

    def view(self, s: S) -> ReplicaView:
        log = tuple((entry.term, entry.content) for entry in s.log)
        return ReplicaView(
            id=s.id,
            leads=s.role is Role.LEADER,
            term=s.term,
            follows=None if s.misses_leader else s.leader,
            version=s.commit,
            committed=frozenset(enumerate(log[: s.commit], 1)),
            voted=s.voted,
            log=log,
            match=s.match,
        )

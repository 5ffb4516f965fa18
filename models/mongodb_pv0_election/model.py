"""MongoDB's election of about 3.0, message by message: freshness check, vetoes and the vote lock.

A secondary that sees a majority and no primary sends replSetFresh to all peers that it considers up. It
gives up if one knows a later optime, or would veto it. Otherwise it votes for itself and sends
replSetElect. A member that knows a primary, or an electable member of higher priority, vetoes with
-10000 votes. The candidate wins as soon as the sum is a majority, so a late veto has no effect.

There are no terms. Instead a vote is a lease, or lock: for 30 seconds the voter neither stands nor
votes for another member. A loser releases its own vote, but not those that it has received.

Sources: topology_coordinator_impl.cpp, replication_coordinator_impl_elect.cpp, freshness_checker.cpp
and elect_cmd_runner.cpp in mongodb/mongo, from development versions after 3.0. Every member has one
vote.

Earlier releases have other veto rules, so "holds" does not extend to them. In 2.x (consensus.cpp), a
member that knows a primary still votes for a candidate whose optime is later than that primary's.

Abstractions: a round of heartbeats is one step, and its data can be stale afterwards. A call fails
only if its peer is unreachable. A lease outlasts a heartbeat interval, and the election of a
reachable candidate. The random sleeps after a tie are arbitrary delays. A lagging member is less than
10 seconds behind. Of two primaries, either may step down. Omitted are arbiters, configuration
versions, and requests to step down. Writes, rollbacks and election times are in `mongodb-pv0`.

Links are reliable. A real call whose message is lost times out after 30 seconds; here it fails during
the outage, or is answered afterwards.
"""

from collections.abc import Mapping

from attrs import evolve, frozen

from splitbrain import (
    Budget,
    Count,
    Environment,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    Send,
    bound,
    meet,
    poll,
    timeout,
    to,
    tolerates,
    upon,
)
from splitbrain.errors import ParameterError
from splitbrain.models.mongodb_pv0_election import guarantees
from splitbrain.models.mongodb_pv0_election.state import (
    VETO,
    Elect,
    ElectReply,
    Fresh,
    FreshReply,
    Heartbeat,
    Member,
    Role,
    peers_up,
)
from splitbrain.properties.election import (
    no_lasting_split_brain,
    one_leader,
)
from splitbrain.spec.properties import Property

LATEST_OPTIME = 1


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    limits={
        "one_leader, partitions": (
            "A primary that is cut off steps down only at its next heartbeat."
        ),
        "one_leader, pauses": "A paused primary steps down only after it resumes.",
        "one_leader, restarts": (
            "A vote lease is kept in memory, so a restarted member can vote twice."
        ),
        "drops": "A call fails only if its peer is unreachable, so the model has no lost messages.",
    },
    properties=("one_leader", "the_primary_is_fresh"),
    bounds={"nodes": (1, 2, 4, 5)},
)
@frozen
class MongodbPv0Election(Protocol[Member]):
    #: The priority of each member, as in 2,1,1. Empty: all have priority 1.
    priorities: str = ""
    #: The number of members, from n1 on, that lack the last oplog entry at the start.
    lagging: Count = 0
    #: The number of the member that is primary at the start; 0 for none.
    primary: Count = 0
    #: Whether vote leases expire. If false, the run is shorter than 30 seconds.
    leases_expire: bool = True
    #: The number of elections that each member may start.
    rounds: Count = bound(1)

    environment = Environment(links="reliable", budget=Budget(crashes=1))
    properties = (
        no_lasting_split_brain,
        guarantees.a_primary_can_be_elected,
        one_leader,
        guarantees.the_primary_is_fresh,
        guarantees.some_candidate_wins,
    )

    def __attrs_post_init__(self) -> None:
        """Raise ParameterError if a parameter does not fit the number of members."""
        words = self.priorities.split(",")
        if self.priorities and (len(words) != self.nodes or not all(map(str.isdecimal, words))):
            raise ParameterError(
                f"priorities: {self.priorities!r} needs {self.nodes} integers separated by commas"
            )
        if self.lagging >= self.nodes:
            raise ParameterError(f"lagging: at most {self.nodes - 1} of the members can lag")
        if self.primary > self.nodes:
            raise ParameterError(f"primary: there are only {self.nodes} members")

    def promises(self) -> tuple[Property, ...]:
        return (no_lasting_split_brain, guarantees.a_primary_can_be_elected)

    def objection(self, environment: Environment) -> str:
        if environment.budget.drops:
            return "a call fails only if its peer is unreachable; use --partitions, not --drops"
        return ""

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        if self.priorities or self.lagging or self.primary:
            return ()
        return (self.processes(),)

    def initial(self, id: Id) -> Member:
        heartbeats = {member: self.first_heartbeat(member) for member in self.processes()}
        own = heartbeats.pop(id)
        role = Role.PRIMARY if own.primary else Role.SECONDARY
        return Member(id, role, own.optime, heartbeats=frozenset(heartbeats.values()))

    def first_heartbeat(self, id: Id) -> Heartbeat:
        optime = 0 if id.number <= self.lagging else LATEST_OPTIME
        return Heartbeat(id, id.number == self.primary, optime, self.outranks_a_member(id))

    def boot(self, id: Id) -> Member:
        return Member(id)

    # -- rules -------------------------------------------------------------------------------

    def majority(self) -> int:
        return self.nodes // 2 + 1

    def priority(self, id: Id) -> int:
        if not self.priorities:
            return 1
        return int(self.priorities.split(",")[id.number - 1])

    def outranks_a_member(self, id: Id) -> bool:
        return self.priority(id) > min(map(self.priority, self.processes()))

    def sees_majority(self, s: Member) -> bool:
        return 1 + len(s.heartbeats) >= self.majority()

    def may_vote_for(self, s: Member, candidate: Id) -> bool:
        """Whether the vote lease allows this vote."""
        return s.lease in (None, candidate)

    def is_electable(self, s: Member) -> bool:
        """_getMyUnelectableReason."""
        return self.priority(s.id) > 0 and self.sees_majority(s) and self.may_vote_for(s, s.id)

    def status(self, s: Member) -> Heartbeat:
        """Return the reply to a heartbeat."""
        preferred = self.is_electable(s) and self.outranks_a_member(s.id)
        return Heartbeat(s.id, s.role is Role.PRIMARY, s.optime, preferred)

    def known_members(self, s: Member) -> frozenset[Heartbeat]:
        return s.heartbeats | {self.status(s)}

    def known_primaries(self, s: Member) -> list[Heartbeat]:
        """Return the primaries on whose behalf this member vetoes."""
        return [member for member in self.known_members(s) if member.primary]

    def knows_higher_priority(self, s: Member, candidate: Id) -> bool:
        """_getHighestPriorityElectableIndex: whether an electable member outranks the candidate."""
        return any(
            member.preferred and self.priority(member.id) > self.priority(candidate)
            for member in self.known_members(s)
        )

    def knows_later_optime(self, s: Member, optime: int) -> bool:
        """_latestKnownOpTime: a member also speaks for the peers that it considers up."""
        return any(member.optime > optime for member in self.known_members(s))

    def freshness_veto(self, s: Member, candidate: Id) -> str:
        """_shouldVetoMember: return the reason for a veto in the freshness check, or ""."""
        known = {peer.id: peer for peer in s.heartbeats}.get(candidate)
        if known is None or known.primary:
            return "does not see it as a secondary"
        if any(primary.optime >= known.optime for primary in self.known_primaries(s)):
            return "knows a primary"
        if self.knows_higher_priority(s, candidate):
            return "knows a higher priority"
        return ""

    # -- the freshness check -----------------------------------------------------------------

    def should_stand(self, s: Member) -> bool:
        """checkShouldStandForElection. A higher priority elsewhere does not prevent it."""
        sees_primary = any(peer.primary for peer in s.heartbeats)
        return s.role is Role.SECONDARY and self.is_electable(s) and not sees_primary

    @timeout(when=should_stand, limit=lambda self, s: s.round < self.rounds)
    def stand(self, s: Member) -> Outcomes:
        """A secondary starts the freshness check."""
        peers = peers_up(s)
        s = evolve(s, role=Role.CHECKING, round=s.round + 1, awaited=peers, tally=1, lost=False)
        if not peers:
            return self.count_replies(s)
        return Outcome(s, to(sorted(peers), Fresh(s.round, s.optime)))

    @upon(Fresh)
    def on_fresh(self, s: Member, msg: Fresh, src: Id) -> Outcomes:
        """prepareFreshResponse. The vote lease plays no part."""
        veto = self.freshness_veto(s, src)
        reply = FreshReply(msg.round, self.knows_later_optime(s, msg.optime), bool(veto))
        return Outcome(s, Send(src, reply), note=f"veto: {veto}" if veto else "")

    @upon(FreshReply)
    def on_fresh_reply(self, s: Member, msg: FreshReply, src: Id) -> Outcomes:
        """FreshnessChecker: one objection ends the election."""
        if s.role is not Role.CHECKING or msg.round != s.round or src not in s.awaited:
            return Outcome(s)
        if msg.fresher:
            return self.lose(s, "not the freshest")
        if msg.veto:
            return self.lose(s, "vetoed")
        return self.count_replies(evolve(s, awaited=s.awaited - {src}, tally=s.tally + 1))

    def count_replies(self, s: Member) -> Outcome:
        """_onFreshnessCheckComplete: ask for votes once every call has returned or failed."""
        if s.tally + len(s.awaited) < self.majority():
            return self.lose(s, "no majority replies")
        if s.awaited:
            return Outcome(s)
        if not self.may_vote_for(s, s.id):
            return self.lose(s, f"has voted for {s.lease}")
        s = evolve(s, role=Role.CANDIDATE, lease=s.id, awaited=peers_up(s), tally=1)
        if not s.awaited:
            return self.count_votes(s)
        return Outcome(s, to(sorted(s.awaited), Elect(s.round)), note="votes for itself")

    # -- the vote ----------------------------------------------------------------------------

    @upon(Elect)
    def on_elect(self, s: Member, msg: Elect, src: Id) -> Outcomes:
        """prepareElectResponse. Optimes are not compared again."""
        if self.known_primaries(s):
            vote = VETO
            note = "veto: knows a primary"
        elif self.knows_higher_priority(s, src):
            vote = VETO
            note = "veto: knows a higher priority"
        elif not self.may_vote_for(s, src):
            vote = 0
            note = f"has voted for {s.lease}"
        else:
            s = evolve(s, lease=src)
            vote = 1
            note = f"votes for {src}"
        return Outcome(s, Send(src, ElectReply(msg.round, vote)), note=note)

    @upon(ElectReply)
    def on_elect_reply(self, s: Member, msg: ElectReply, src: Id) -> Outcomes:
        """The candidate adds a vote to its tally."""
        if s.role is not Role.CANDIDATE or msg.round != s.round or src not in s.awaited:
            return Outcome(s)
        return self.count_votes(evolve(s, awaited=s.awaited - {src}, tally=s.tally + msg.vote))

    def count_votes(self, s: Member) -> Outcome:
        """ElectCmdRunner: stop at a majority, at a veto, or after the last reply."""
        note = f"votes {s.tally} of {self.nodes}"
        if s.tally >= self.majority():
            return Outcome(evolve(s, role=Role.PRIMARY, awaited=frozenset(), tally=0), note=note)
        if s.tally < 0 or not s.awaited:
            return self.lose(s, note)
        return Outcome(s, note=note)

    def lose(self, s: Member, reason: str) -> Outcome:
        """processLoseElection: a loser releases its vote for itself."""
        if s.lease == s.id:
            s = evolve(s, lease=None)
        s = evolve(s, role=Role.SECONDARY, awaited=frozenset(), tally=0, lost=True)
        return Outcome(s, note=f"loses: {reason}")

    # -- timeouts, heartbeats and replication ------------------------------------------------

    def ping(self, s: Member) -> bool:
        return True

    @poll(reply=ping, when=lambda s: bool(s.awaited))
    def calls_fail(self, s: Member, replies: Mapping[Id, bool]) -> Outcomes:
        """The calls to unreachable peers fail."""
        if s.awaited.issubset(replies):
            return ()
        s = evolve(s, awaited=s.awaited.intersection(replies))
        return self.count_replies(s) if s.role is Role.CHECKING else self.count_votes(s)

    @poll(reply=status)
    def heartbeat(self, s: Member, replies: Mapping[Id, Heartbeat]) -> Outcome:
        """A member learns the states of its peers, which can make a primary step down."""
        s = evolve(s, heartbeats=frozenset(replies.values()))
        if s.role is not Role.PRIMARY:
            return Outcome(s)
        if self.knows_higher_priority(s, s.id):
            reason = "a member of higher priority"
        elif any(peer.primary for peer in s.heartbeats):
            reason = "another primary"
        elif not self.sees_majority(s):
            reason = "no majority"
        else:
            return Outcome(s)
        return Outcome(evolve(s, role=Role.SECONDARY), note=f"steps down: {reason}")

    def election_status(self, s: Member) -> tuple[Heartbeat, bool]:
        """Return a member's heartbeat, and whether it is collecting votes."""
        return (self.status(s), s.role is Role.CANDIDATE)

    def lease_can_expire(self, s: Member) -> bool:
        """A voter's own calls began no later than its vote, and time out after 30 seconds too."""
        return self.leases_expire and s.lease is not None and not s.awaited

    @poll(reply=election_status, when=lease_can_expire)
    def lease_expires(self, s: Member, replies: Mapping[Id, tuple[Heartbeat, bool]]) -> Outcomes:
        """Thirty seconds after a vote, that election is over and heartbeats have shown its result."""
        if any(peer.id == s.lease and collecting for peer, collecting in replies.values()):
            return ()
        if s.heartbeats != {peer for peer, _ in replies.values()}:
            return ()
        return Outcome(evolve(s, lease=None))

    @meet(reply=status, when=lambda s: s.optime < LATEST_OPTIME and s.role is not Role.PRIMARY)
    def catch_up(self, s: Member, source: Heartbeat) -> Outcomes:
        """A lagging member copies the last oplog entry from a peer."""
        if source.optime <= s.optime:
            return ()
        return Outcome(evolve(s, optime=source.optime))

    def view(self, s: Member) -> guarantees.ElectionView:
        leads = s.role is Role.PRIMARY
        return guarantees.ElectionView(
            id=s.id, leads=leads, optime=s.optime, lost=s.lost, lease=s.lease
        )

"""MongoDB up to 3.6: a replica set with protocol version 0, the default before 3.2.

There are no terms: the oplog with the later timestamp is the fresher one. A member that sees no primary
runs a freshness round, which any fresher member aborts, and then asks for votes. A primary or an
electable member of higher priority vetoes it. A vote is a lease of 30 seconds, kept in memory.
Secondaries pull from any fresher sync source and roll back in its favour. A primary steps down when it
sees no majority, a primary that was elected later, or an electable member of higher priority.

Sources: the rules of consensus.cpp (2.x) and topology_coordinator_impl.cpp (3.0) in mongodb/mongo.
`nodes` counts all members, including arbiters.

Abstractions: each round is one step, a lost election changes nothing, heartbeat data is current, and
clocks agree. Every member is within the 10 seconds of lag that make it electable. Members have at most
one vote. A link that fails one way carries nothing, and a member that cannot write to its disk stops.
A voter's veto for a primary that only it can reach is omitted, so partial partitions allow more
elections than the servers hold.
"""

from collections.abc import Mapping

from attrs import evolve, frozen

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
    bound,
    durable,
    meet,
    poll,
    request,
    shared,
    tolerates,
    upon,
)
from splitbrain.models.mongodb import guarantees
from splitbrain.models.mongodb.oplog import Entry, Log, ReplicaSet, last, numbers, synced
from splitbrain.properties.election import no_lasting_split_brain, one_leader
from splitbrain.spec.properties import Property


@frozen(cache_hash=True)
class Clock:
    """Wall-clock time, reduced to the order of elections and the order of writes."""

    id: Id
    elections: int = 0
    writes: int = 0


@frozen(cache_hash=True)
class Member:
    """A mongod. The term of an entry is its writer's election time, which replication ignores."""

    id: Id
    #: As primary, its election time; otherwise 0.
    elected: int = 0
    #: It has passed the freshness round.
    fresh: bool = False
    lease: Id | None = durable(None)
    log: Log = durable(())
    #: It has lost its disk and needs an initial sync.
    empty: bool = durable(False)
    acknowledged: Log = ()


def timestamp(log: Log) -> int:
    return last(log)[1]


def pending(s: Member) -> Log:
    """Return the writes that wait for their write concern."""
    return tuple(e for e in s.log if e.term == s.elected and e not in s.acknowledged)


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    "unflushed_writes",
    "rollouts",
    limits={
        "lost_disks": (
            "A member that loses its oplog helps to elect a primary without an acknowledged write."
        ),
        "acknowledged_writes_survive, acknowledged_writes_exist, requests>1": (
            "Without terms, a deposed primary's later write rolls back an acknowledged one."
        ),
        "a_working_leader_is_not_deposed, no_lasting_split_brain, partial_partitions": (
            "The model omits a voter's veto for a primary that the candidate cannot reach."
        ),
        "a_working_leader_is_not_deposed, no_lasting_split_brain, one_way_partitions": (
            "The model omits a voter's veto for a primary that the candidate cannot reach."
        ),
        "the_newer_primary_prevails, partitions, crashes": (
            "The new primary steps down if it loses its majority, perhaps before the old one does."
        ),
        "the_newer_primary_prevails, partitions, pauses": (
            "The new primary steps down if it loses its majority, perhaps before the old one does."
        ),
        "the_newer_primary_prevails, partitions, rollouts": (
            "The new primary steps down if it loses its majority, perhaps before the old one does."
        ),
    },
    properties=(
        "acknowledged_writes_exist",
        "writes_resume_after_restart",
        "the_newer_primary_prevails",
        "every_member_rejoins",
        "a_working_leader_is_not_deposed",
    ),
    bounds={"nodes": (1, 2, 4, 5)},
)
@frozen
class MongodbPv0(ReplicaSet[Member]):
    #: The write concern: majority or a number of members. The servers' own default is 1.
    w: str = "majority"
    #: A vote lease may expire at any time. If false, the run is shorter than 30 seconds.
    leases_expire: bool = True
    #: A vote lease survives a restart. No release does this.
    durable_lease: bool = False
    #: The number of elections.
    elections: Count = bound(8)

    environment = Environment(budget=Budget(partitions=1, requests=1))
    properties = (
        no_lasting_split_brain,
        guarantees.writes_can_resume,
        guarantees.acknowledged_writes_survive,
        guarantees.acknowledged_writes_exist,
        guarantees.writes_resume_after_restart,
        guarantees.the_newer_primary_prevails,
        one_leader,
        guarantees.every_member_rejoins,
        guarantees.a_working_leader_is_not_deposed,
    )

    def promises(self) -> tuple[Property, ...]:
        return (
            no_lasting_split_brain,
            guarantees.writes_can_resume,
            guarantees.acknowledged_writes_survive,
        )

    @shared(cut=False)
    def clock(self, id: Id) -> Clock:
        return Clock(id, min(self.primary, 1))

    def initial(self, id: Id) -> Member:
        return Member(id, int(id.number == self.primary))

    def boot(self, id: Id) -> Member:
        return Member(id)

    @upon(Restart)
    def restart(self, s: Member) -> Outcomes:
        """A member has forgotten its vote lease."""
        return Outcome(s if self.durable_lease else evolve(s, lease=None))

    @upon(DiskLost)
    def lose_disk(self, s: Member) -> Outcomes:
        """A member loses its oplog."""
        return Outcome(Member(s.id, empty=s.id.number in self.layout.data))

    @upon(ReadinessProbe)
    def probe(self, s: Member) -> Outcomes:
        """A member is PRIMARY, SECONDARY or ARBITER."""
        return () if s.empty else Outcome(s)

    def status(self, s: Member) -> Member:
        return Member(s.id, s.elected, log=s.log, empty=s.empty)

    def outranks(self, peer: Member, s: Member) -> bool:
        return self.priority(peer.id) > self.priority(s.id) and not peer.empty

    def blocked(self, s: Member, peers: Mapping[Id, Member]) -> bool:
        """Whether a candidate is vetoed or reaches no majority."""
        veto = any(peer.elected or self.outranks(peer, s) for peer in peers.values())
        return veto or not self.layout.is_majority(numbers((s.id, *peers)))

    def is_fresher(self, peer: Member, s: Member) -> bool:
        return timestamp(peer.log) > timestamp(s.log)

    def electable(self, s: Member) -> bool:
        return self.priority(s.id) > 0 and not (s.elected or s.fresh or s.empty)

    @poll(reply=status, when=electable)
    def freshness_round(self, s: Member, replies: Mapping[Id, Member]) -> Outcomes:
        """No reachable member is fresher than the candidate or vetoes it."""
        if self.blocked(s, replies) or any(self.is_fresher(peer, s) for peer in replies.values()):
            return ()
        return Outcome(evolve(s, fresh=True))

    @poll(when=lambda s: s.fresh, link="round-trip")
    def elect(self, s: Member, peers: Mapping[Id, Member], clock: Clock) -> Outcomes:
        """The candidate asks for votes. Voters do not compare oplogs again."""
        s = evolve(s, fresh=False)
        quorums = [*self.quorums([id for id, peer in peers.items() if peer.lease in (None, s.id)])]
        if self.blocked(s, peers) or s.lease not in (None, s.id) or not quorums:
            return Outcome(s, label="loses", note=self.loss_reason(s, peers))
        # A lease that may expire at any time prevents nothing, so it is not recorded.
        lease, now = None if self.leases_expire else s.id, clock.elections + 1
        return tuple(
            Outcome(
                evolve(s, elected=now, lease=lease),
                peers={id: evolve(peers[id], lease=lease) for id in quorum},
                clock=evolve(clock, elections=now),
                label="wins",
            )
            for quorum in (quorums if lease else [()])
        )

    def loss_reason(self, s: Member, peers: Mapping[Id, Member]) -> str:
        if not self.layout.is_majority(numbers((s.id, *peers))):
            return "no majority is reachable"
        if self.blocked(s, peers):
            return "vetoed"
        if s.lease not in (None, s.id):
            return "its own vote is still leased to another candidate"
        return "too many votes are still leased to another candidate"

    @bound()
    def few_elections(self, views: guarantees.Views) -> bool:
        return all(view.serving <= self.elections for view in views)

    def yields_to(self, s: Member, primary: Member) -> bool:
        """Of two primaries, the one that was elected earlier steps down (since 2.6)."""
        return s.elected < primary.elected

    @poll(reply=status, when=lambda s: s.elected > 0)
    def relinquish(self, s: Member, replies: Mapping[Id, Member]) -> Outcomes:
        """A primary steps down."""
        if not self.layout.is_majority(numbers((s.id, *replies))):
            cause = "no majority"
        elif any(peer.elected and self.yields_to(s, peer) for peer in replies.values()):
            cause = "another primary"
        elif any(self.outranks(peer, s) for peer in replies.values()):
            cause = "a member of higher priority"
        else:
            return ()
        return Outcome(evolve(s, elected=0, acknowledged=()), note=cause)

    @request(when=lambda s: s.elected > 0)
    def write(self, s: Member, clock: Clock) -> Outcomes:
        """A client writes to a primary."""
        now = clock.writes + 1
        new = evolve(s, log=(*s.log, Entry(s.elected, now, s.id)))
        return Outcome(new, clock=evolve(clock, writes=now), sync=self.j)

    @meet(reply=status, when=lambda self, s: not s.elected and s.id.number in self.layout.data)
    def pull(self, s: Member, source: Member) -> Outcomes:
        """A secondary fetches from a member with a later timestamp."""
        if not self.layout.may_sync(s.id.number, source.id.number, source.elected > 0):
            return ()
        if s.empty and not source.empty and source.id.number in self.layout.data:
            return Outcome(
                evolve(s, log=source.log, empty=False), label="initial sync", sync=self.j
            )
        if timestamp(source.log) <= timestamp(s.log):
            return ()
        log, label = synced(s.log, source.log)
        return Outcome(evolve(s, log=log), label=label, sync=self.j)

    @poll(reply=status, when=lambda s: bool(pending(s)))
    def acknowledge(self, s: Member, replies: Mapping[Id, Member]) -> Outcomes:
        """The oldest waiting write satisfies its write concern, whomever the holders voted for."""
        entry = pending(s)[0]
        holders = (id for id, peer in replies.items() if entry in peer.log)
        if not self.layout.satisfies(numbers((s.id, *holders))):
            return ()
        return Outcome(evolve(s, acknowledged=(*s.acknowledged, entry)), note=f"w: {self.layout.w}")

    def view(self, s: Member) -> guarantees.MemberView:
        # `log` stays empty: a primary's next write has the latest timestamp, so all members follow it.
        return guarantees.MemberView(
            id=s.id,
            leads=s.elected > 0,
            serving=s.elected,
            writes=s.log,
            acknowledged=s.acknowledged,
            concern=(self.members, self.w),
            chaining=self.chaining,
            syncing=s.empty,
        )

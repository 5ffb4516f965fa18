"""MongoDB 4.4 and later: logless and forced reconfiguration of a replica set.

A configuration is not an oplog entry. It has a term and a version, and a newer one replaces an older
one through heartbeats. A primary may change the voters once a majority has its configuration and its
term, and the current voters have committed the writes of earlier configurations. Voters reject a
candidate with an older configuration, and a new primary rewrites its configuration with its own term.
A forced reconfiguration runs on any member and skips these checks.

Sources: Schultz, Dardik and Tripakis, "Design and Analysis of a Logless Dynamic Reconfiguration
Protocol" (2021), and its specification MongoRaftReconfig. `nodes` counts the servers that can become
voters. Without --requests the oplogs stay empty, which gives MongoLoglessDynamicRaft.

Abstractions: elections and quorum checks are single steps, and any member may stand at any time, so
the model needs no partitions. Catch-up, priorities and `newlyAdded` are omitted. A link that fails one
way carries nothing, and a member that cannot write to its disk stops.
"""

from collections.abc import Iterable, Iterator, Mapping
from itertools import combinations

from attrs import evolve, frozen

from splitbrain import (
    Budget,
    Cluster,
    Count,
    Environment,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    bound,
    durable,
    meet,
    poll,
    request,
    timeout,
    tolerates,
)
from splitbrain.models.mongodb.guarantees import (
    MemberView,
    a_working_leader_is_not_deposed,
    acknowledged_writes_survive,
)
from splitbrain.models.mongodb.oplog import Entry, Log, last, synced
from splitbrain.properties.election import election_safety
from splitbrain.spec.added_fields import rebuilt
from splitbrain.spec.properties import Property

Voters = frozenset[Id]
#: The term of a forced configuration, and the least that it adds to the version.
FORCED, JUMP = -1, 10_000


@frozen(cache_hash=True)
class Config:
    voters: Voters
    term: int = 0
    version: int = 1

    def is_newer(self, other: "Config") -> bool:
        if FORCED in (self.term, other.term):
            return self.version > other.version
        return (self.term, self.version) > (other.term, other.version)


@frozen(cache_hash=True)
class Member:
    id: Id
    config: Config = durable(Config(frozenset()))
    term: int = durable(0)
    log: Log = durable(())
    leads: bool = False
    acknowledged: Log = ()


def majority(voters: Voters) -> int:
    return len(voters) // 2 + 1


def in_term(s: Member, term: int) -> Member:
    return rebuilt(s, Member(s.id, s.config, term, s.log))


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    limits={
        "lost_disks": (
            "A member that loses its term, configuration and oplog can vote twice, or elect a"
            " primary without a committed write."
        ),
        "unflushed_writes": (
            "The model omits the journal, and takes every change of a member to be durable at once."
        ),
    },
)
@frozen
class MongodbReconfig(Protocol[Member]):
    #: The number of voters in the first configuration; 0 for every non-empty set of servers.
    voters: Count = 1
    #: A reconfiguration adds or removes exactly one voter. If false, it may make any change for which
    #: all old and new majorities overlap, as in the specification.
    single_change: bool = True
    #: An operator may run rs.reconfig(config, {force: true}).
    force: bool = False
    #: n2 is an arbiter.
    arbiter: bool = False
    #: The highest term.
    terms: Count = bound(2)
    #: The highest configuration version.
    versions: Count = bound(3)

    environment = Environment(budget=Budget(requests=1))
    properties = (election_safety, acknowledged_writes_survive, a_working_leader_is_not_deposed)

    def promises(self) -> tuple[Property, ...]:
        return election_safety, acknowledged_writes_survive

    def __attrs_post_init__(self) -> None:
        if self.voters > self.nodes:
            raise ValueError("voters must not exceed nodes")

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        parts = self.processes()[: self.voters], self.processes()[self.voters :]
        groups = (tuple(sorted(self.data(part))) for part in parts)
        return tuple(group for group in groups if len(group) > 1)

    def data(self, ids: Iterable[Id]) -> Voters:
        """Return the data-bearing members among these."""
        return frozenset(id for id in ids if not (self.arbiter and id.number == 2))

    def voter_sets(self) -> Iterator[Voters]:
        for size in range(1, self.nodes + 1):
            yield from map(frozenset, combinations(self.processes(), size))

    def clusters(self) -> Iterator[Cluster]:
        first = frozenset(self.processes()[: self.voters])
        for voters in [first] if first else self.voter_sets():
            yield Cluster(Member(id, Config(voters)) for id in self.processes())

    def boot(self, id: Id) -> Member:
        return Member(id)

    # -- elections ---------------------------------------------------------------------------

    def accepts_config(self, voter: Member, candidate: Member) -> bool:
        return not voter.config.is_newer(candidate.config)

    def rewritten(self, config: Config, term: int) -> Config:
        return config if config.term == FORCED else evolve(config, term=term)

    @poll(
        when=lambda self, s: s.id in self.data(s.config.voters),
        limit=lambda self, s: s.term < self.terms,
        link="round-trip",
    )
    def elect(self, s: Member, peers: Mapping[Id, Member]) -> Outcomes:
        """A member wins a majority of its own configuration."""
        term, voters = s.term + 1, s.config.voters
        willing = [
            id
            for id, peer in peers.items()
            if id in voters
            and peer.term < term
            and last(peer.log) <= last(s.log)
            and self.accepts_config(peer, s)
        ]
        return tuple(
            Outcome(
                rebuilt(s, Member(s.id, self.rewritten(s.config, term), term, s.log, leads=True)),
                peers={id: in_term(peers[id], term) for id in quorum},
                note=f"term {term}",
            )
            for quorum in combinations(willing, majority(voters) - 1)
        )

    def term_of(self, s: Member) -> int:
        return s.term

    @meet(reply=term_of)
    def learn_term(self, s: Member, term: int) -> Outcomes:
        """A member learns a later term. A primary steps down."""
        return Outcome(in_term(s, term)) if term > s.term else ()

    # -- configurations ----------------------------------------------------------------------

    def config_of(self, s: Member) -> Config:
        return s.config

    @meet(reply=config_of, when=lambda s: not s.leads)
    def install_config(self, s: Member, config: Config) -> Outcomes:
        """A secondary installs a newer configuration."""
        return Outcome(evolve(s, config=config)) if config.is_newer(s.config) else ()

    def config_quorum(self, voters: Voters) -> int:
        return majority(voters)

    def term_quorum(self, voters: Voters) -> int:
        return majority(voters)

    def is_replicated(self, s: Member, entry: Entry, members: Iterable[Member]) -> bool:
        """Whether a write majority has an entry and is in the primary's term."""
        voters = s.config.voters
        copies = sum(m.id in voters and m.term == s.term and entry in m.log for m in members)
        return copies >= min(majority(voters), len(self.data(voters)))

    def oplog_committed(self, s: Member, members: list[Member]) -> bool:
        """Whether the current voters have committed every entry that may have been acknowledged."""
        if s.acknowledged:
            return self.is_replicated(s, s.acknowledged[-1], members)
        return all(entry.term == s.term for entry in s.log)

    def allows(self, old: Voters, new: Voters) -> bool:
        if self.single_change:
            return len(old ^ new) == 1
        shared = max(majority(old) - len(old - new), 0) + max(majority(new) - len(new - old), 0)
        return shared > len(old & new)

    def endangers_writes(self, old: Voters, new: Voters) -> bool:
        """Whether a new voter and the arbiter could outvote the only copy of a committed write."""
        return len(self.data(old)) < majority(old) and len(self.data(new)) > 1

    def status(self, s: Member) -> Member:
        return in_term(s, s.term)

    def below_version_bound(self, s: Member) -> bool:
        return s.config.version % JUMP < self.versions

    @poll(reply=status, when=lambda s: s.leads, limit=below_version_bound)
    def reconfigure(self, s: Member, replies: Mapping[Id, Member]) -> Outcomes:
        """A primary changes the voters once its configuration is committed."""
        old = s.config.voters
        members = [member for member in (s, *replies.values()) if member.id in old]
        if (
            sum(member.config == s.config for member in members) < self.config_quorum(old)
            or sum(member.term == s.term for member in members) < self.term_quorum(old)
            or not self.oplog_committed(s, members)
        ):
            return ()
        return tuple(
            Outcome(evolve(s, config=Config(new, s.term, s.config.version + 1)))
            for new in self.voter_sets()
            if s.id in new and self.allows(old, new) and not self.endangers_writes(old, new)
        )

    @timeout(when=lambda self, s: self.force, limit=below_version_bound)
    def force_reconfigure(self, s: Member) -> Outcomes:
        """An operator forces a configuration on a member."""
        return tuple(
            Outcome(evolve(s, config=Config(new, FORCED, s.config.version + JUMP + 1)))
            for new in self.voter_sets()
            if s.id in new and not self.endangers_writes(s.config.voters, new)
        )

    # -- replication -------------------------------------------------------------------------

    @request(when=lambda s: s.leads)
    def write(self, s: Member) -> Outcomes:
        """A client writes to a primary."""
        return Outcome(evolve(s, log=(*s.log, Entry(s.term, len(s.log) + 1, s.id))))

    def log_of(self, s: Member) -> Log:
        return s.log

    @meet(reply=log_of, when=lambda self, s: not s.leads and bool(self.data([s.id])))
    def pull(self, s: Member, source: Log) -> Outcomes:
        """A secondary fetches from a member with a newer oplog."""
        if last(source) <= last(s.log):
            return ()
        log, label = synced(s.log, source)
        return Outcome(evolve(s, log=log), label=label)

    @poll(
        reply=status,
        when=lambda s: s.leads and last(s.log)[0] == s.term and s.acknowledged != s.log[-1:],
    )
    def acknowledge(self, s: Member, replies: Mapping[Id, Member]) -> Outcomes:
        """A primary commits its newest write."""
        if not self.is_replicated(s, s.log[-1], (s, *replies.values())):
            return ()
        return Outcome(evolve(s, acknowledged=s.log[-1:]))

    def view(self, s: Member) -> MemberView:
        serving = s.term if s.leads else 0
        return MemberView(
            id=s.id,
            leads=s.leads,
            term=s.term,
            serving=serving,
            writes=s.log,
            acknowledged=s.acknowledged,
            voters=s.config.voters if s.leads else frozenset(),
        )

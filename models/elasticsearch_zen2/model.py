"""Zen2: cluster coordination in Elasticsearch 7 and later, and in OpenSearch.

A node without a cluster state bootstraps once it has discovered a majority of its
`cluster.initial_master_nodes`. A candidate that wins a pre-vote starts an election in a new term, and
needs a majority of both the committed and the accepted voting configuration. The master publishes
cluster states in two phases, and adapts the voting configuration to the live nodes. A node that has
committed a cluster UUID never joins another cluster. A node that loses its data path gets a new node
id, and may bootstrap again.

A node whose disk fails runs on, but can neither vote nor accept a state. Since 7.9 it reports itself as
unhealthy, and stays out of the cluster. Before, it is removed and joins again without end
(elastic/elasticsearch#45286). The model bounds its joins by `rounds`, or by one, and omits the
elections that it starts and cannot win.

`nodes` counts master-eligible nodes. Sources: the specification ZenWithTerms
(elastic/elasticsearch-formal-models), and CoordinationState, Coordinator, Reconfigurator,
FsHealthService and ClusterBootstrapService of 7.3 to 8.x.

Abstractions: discovery, a pre-vote round and a round of health checks are each atomic. A master accepts
its own state before it sends it. Nodes of different committed clusters ignore each other. An excluded
master steps down without naming a successor. The disk health check notices a failure at once. Omitted:
lag detection, upgrades from version 6, the `elasticsearch-node` tool, and write-back storage (the
server fsyncs every change). Documents are in the model `elasticsearch-shards`.
"""

from collections.abc import Iterator
from itertools import combinations
from typing import Any

from attrs import evolve, frozen

from splitbrain import (
    Budget,
    Cluster,
    Count,
    DiskFailed,
    DiskLost,
    Environment,
    Id,
    Outcome,
    Outcomes,
    ReadinessProbe,
    Send,
    bound,
    poll,
    setting,
    timeout,
    to,
    tolerates,
    upon,
)
from splitbrain.errors import UsageError
from splitbrain.models.elasticsearch.guarantees import (
    a_master_is_available,
    a_master_returns,
    the_cluster_forms,
)
from splitbrain.models.elasticsearch_zen2.guarantees import (
    Zen2View,
    committed_updates_survive,
    one_cluster_forms,
)
from splitbrain.models.elasticsearch_zen2.publication import Publication
from splitbrain.models.elasticsearch_zen2.state import (
    NOBODY,
    ClusterState,
    Join,
    Name,
    Node,
    Peer,
    StartJoin,
    Voters,
    with_suffix,
)
from splitbrain.models.elasticsearch_zen2.topology import bootstrap_lists, numbers
from splitbrain.properties.commit import committed_states_agree
from splitbrain.properties.election import (
    a_leader_is_elected,
    a_working_leader_is_not_deposed,
    election_safety,
    leadership_recovers,
    no_lasting_split_brain,
)
from splitbrain.properties.rollouts import all_members_rejoin

Replies = dict[Id, Peer | None]


@tolerates(
    "one_way_partitions",
    "failed_disks",
    "rollouts",
    "early_timeouts",
    "reordering",
    limits={
        "lost_disks": (
            "A node that loses its data path and still has cluster.initial_master_nodes can"
            " bootstrap a second cluster."
        ),
        "the_cluster_forms, leadership_recovers, crashes, established=0": (
            "The first voting configuration may have only a bare majority of the nodes, and then"
            " needs each of them."
        ),
        (
            "the_cluster_forms, leadership_recovers, all_members_rejoin, failed_disks,"
            " established=0"
        ): (
            "The first voting configuration may have only a bare majority of the nodes, and then"
            " needs each of them."
        ),
        "the_cluster_forms, leadership_recovers, rollouts, established=0": (
            "The first voting configuration may have only a bare majority of the nodes, and then"
            " needs each of them."
        ),
        "the_cluster_forms, leadership_recovers, all_members_rejoin, failed_disks, crashes": (
            "A node that cannot write does not vote, so a crash beside it can cost the quorum."
        ),
        "the_cluster_forms, leadership_recovers, all_members_rejoin, failed_disks, rollouts": (
            "A node that cannot write does not vote, so stopping another can cost the quorum."
        ),
        "the_cluster_forms, leadership_recovers, all_members_rejoin, failed_disks>1": (
            "Nodes that cannot write do not vote, so two of them can cost the quorum."
        ),
        "unflushed_writes": (
            "The model omits write-back storage, because the server fsyncs every change."
        ),
    },
    properties=(
        "election_safety",
        "committed_states_agree",
        "the_cluster_forms",
        "leadership_recovers",
        "all_members_rejoin",
    ),
    bounds={"nodes": (1, 2, 4, 5), "rounds": ()},
)
@frozen
class ElasticsearchZen2(Publication):
    #: The bootstrap list: all, self, none, auto (no discovery settings), or node numbers such as "1,2",
    #: where 0 is an entry that matches no node. Slashes separate per-node lists: "1/all/all".
    initial_master_nodes: str = setting("cluster.initial_master_nodes", "all")
    #: The seed hosts let the nodes find each other.
    discovery: bool = True
    #: The master of a cluster that has already formed and committed one update; 0 for empty nodes.
    established: Count = bound(0)
    #: The highest term in which a candidate starts an election.
    terms: Count = bound(8)
    #: Join attempts of each node, which asynchronous timing needs to be finite; 0 for no bound.
    rounds: Count = bound(0)
    #: A node that cannot write stays out of the cluster, as since 7.9 and in OpenSearch.
    disk_health_check: bool = True

    environment = Environment(
        timing="synchronous",
        network="fifo",
        cuts=("symmetric", "intersecting"),
        budget=Budget(partitions=1, requests=1),
    )
    properties = (
        one_cluster_forms,
        no_lasting_split_brain,
        committed_updates_survive,
        a_leader_is_elected,
        election_safety,
        committed_states_agree,
        a_master_is_available,
        a_master_returns,
        the_cluster_forms,
        leadership_recovers,
        all_members_rejoin,
        a_working_leader_is_not_deposed,
    )

    def __attrs_post_init__(self) -> None:
        bootstrap_lists(self.initial_master_nodes, self.nodes)
        numbers(self.retired, self.nodes)
        if (
            self.established in numbers(self.voting_only, self.nodes)
            or self.established > self.nodes
        ):
            raise UsageError(f"established={self.established} is not a node that can be master")

    def promises(self) -> tuple[Any, ...]:
        """One cluster forms, has one master, and keeps its acknowledged updates."""
        return (
            one_cluster_forms,
            no_lasting_split_brain,
            committed_updates_survive,
            a_leader_is_elected,
        )

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        """Nodes with one role and bootstrap list, of which each list names all or none."""
        # A subclass may single out a node or make plain names, so it declares its own groups.
        if type(self) is not ElasticsearchZen2:
            return ()
        lists = bootstrap_lists(self.initial_master_nodes, self.nodes)
        groups: dict[tuple[object, ...], list[Id]] = {}
        for id, own_list in zip(self.processes(), lists, strict=True):
            is_master = id.number == self.established
            role = is_master, self.among(id, self.voting_only), self.among(id, self.retired)
            is_listed = tuple(id.number in (listed or ()) for listed in lists)
            groups.setdefault((role, own_list, is_listed), []).append(id)
        return tuple(tuple(group) for group in groups.values() if len(group) > 1)

    def search_advice(self) -> str:
        if self.established:
            return ""
        return (
            "to start from a formed cluster, which is a much smaller scope: add --set established=1"
        )

    def _initial_name(self, id: Id) -> str:
        """A process's first node id, which is renamed with it if nodes are interchangeable."""
        return Name(id) if self.symmetric() else str(id)

    def boot(self, id: Id) -> Node:
        return Node(id, self._initial_name(id))

    def clusters(self) -> Iterator[Cluster]:
        """Of an even number of established nodes, any follower may be the one without a vote."""
        ids = self.processes()
        if not self.established:
            yield Cluster(map(self.boot, ids))
            return
        for voters in combinations(ids, self.nodes - 1 + self.nodes % 2):
            if ids[self.established - 1] in voters:
                config = frozenset(map(self._initial_name, voters))
                yield Cluster(self.member(id, config) for id in ids)

    def member(self, id: Id, config: Voters) -> Node:
        """Return a node of the established cluster."""
        master = self.processes()[self.established - 1]
        members = frozenset(map(self._initial_name, self.processes()))
        uuid = self._initial_name(master)
        state = ClusterState(1, 1, config, config, members=members, uuid=uuid)
        state = evolve(state, uuid_committed=True, updates=frozenset({with_suffix(uuid, ".1.1")}))
        s = Node(id, self._initial_name(id), 1, state, voted=master, master=master)
        return evolve(s, votes=members, won=True, members=members, applied=state) if s.leader else s

    @upon(DiskLost)
    def lose_data_path(self, s: Node) -> Outcomes:
        """The node id is stored in the data path, so the node returns as a new one."""
        return Outcome(Node(s.id, with_suffix(s.name, "'"), stopped=s.stopped))

    @upon(DiskFailed)
    def disk_fails(self, s: Node) -> Outcomes:
        """The data path becomes read-only."""
        return Outcome(evolve(s, stalled=True))

    @timeout(when=lambda s: s.stalled and s.leader)
    def publication_fails(self, s: Node) -> Outcomes:
        """A master that cannot accept its own next state steps down."""
        return Outcome(self.step_down(s))

    def healthy(self, s: Node) -> bool:
        """FsHealthService: an unhealthy node fails all checks, and neither joins nor pre-votes."""
        return not (s.stalled and self.disk_health_check)

    @upon(ReadinessProbe)
    def has_joined(self, s: Node) -> Outcomes:
        """The node has a master, and no departed node id is left in the voting configuration."""
        return Outcome(s) if s.master and s.accepted.committed_config <= s.accepted.members else ()

    # -- discovery -------------------------------------------------------------------------

    def peer(self, s: Node) -> Peer | None:
        state = s.accepted
        reply = Peer(s.name, s.term, s.master, state.age, bool(state.config), state.cluster)
        return reply if self.healthy(s) and not s.stopped else None

    def discovered(self, s: Node, replies: Replies) -> dict[Id, Peer]:
        """Return the peers that a candidate finds, without those of other clusters."""
        return {
            id: peer
            for id, peer in sorted(replies.items())
            if peer and self.discovery and len({s.accepted.cluster, peer.cluster} - {""}) < 2
        }

    def node_id(self, s: Node) -> str:
        return "" if s.stopped else s.name

    @poll(reply=node_id, when=lambda s: s.candidate and not (s.accepted.config or s.stalled))
    def bootstrap(self, s: Node, replies: dict[Id, str]) -> Outcomes:
        """Set the first voting configuration, with whichever majority of the list is found first."""
        ids = self.processes()
        listed = bootstrap_lists(self.initial_master_nodes, self.nodes)[ids.index(s.id)]
        found = {ids.index(id) + 1: name for id, name in replies.items() if name and self.discovery}
        configs = [{s.name}, {s.name, *found.values()}] if listed is None else []
        if listed and ids.index(s.id) + 1 in listed:
            matching = sorted(name for number, name in found.items() if number in listed)
            configs = [
                {s.name, *others, *(f"?{n}" for n in range(1, len(listed) - size))}
                for size in range(len(listed) // 2, len(listed))
                for others in combinations(matching, size)
            ]
        return tuple(
            Outcome(
                self.with_initial_config(s, frozenset(config)),
                note=f"voters {', '.join(sorted(config))}",
            )
            for config in configs
        )

    @poll(
        reply=peer,
        when=lambda self, s: s.candidate and self.healthy(s),
        limit=lambda self, s: s.attempts < max(self.rounds, 1),
    )
    def join_master(self, s: Node, replies: Replies) -> Outcomes:
        """Ask a discovered master for membership, with a vote if its term is new."""
        s, outcomes = evolve(s, attempts=s.attempts + bool(self.rounds or s.stalled)), []
        for id, peer in self.discovered(s, replies).items():
            if peer.master == id and s.accepted.cluster in ("", peer.cluster):
                voter = self.enter_term(s, peer.term, id)
                if s.stalled and peer.term > s.term:
                    continue
                join = Join(s.name, max(s.term, peer.term), s.accepted.age if voter else None)
                outcomes.append(Outcome(voter or s, [Send(id, join)]))
        return tuple(outcomes)

    # -- elections -------------------------------------------------------------------------

    @poll(
        reply=peer,
        when=lambda s: s.candidate and bool(s.accepted.config) and not s.stalled,
        limit=lambda self, s: s.term < self.terms,
    )
    def start_election(self, s: Node, replies: Replies) -> Outcomes:
        """Hold a pre-vote among the nodes without another master, then request votes."""
        peers = self.discovered(s, replies)
        free = [peer for peer in peers.values() if peer.master in (None, s.id)]
        support = {s.name, *(peer.name for peer in free if self.up_to_date(s, peer.accepted))}
        if not (self.may_stand(s, peers) and self.election_quorum(s, frozenset(support))):
            return ()
        return self.request_votes(s, 1 + max([s.term, *(peer.term for peer in free)]), [*peers])

    def may_stand(self, s: Node, peers: dict[Id, Peer]) -> bool:
        """A voting-only node stands only to pass on a state that the full masters lack."""
        if not self.among(s.id, self.voting_only):
            return not self.is_excluded(s)
        full = [peer for id, peer in peers.items() if not self.among(id, self.voting_only)]
        return bool(full) and all(p.accepted < s.accepted.age or not p.bootstrapped for p in full)

    def request_votes(self, s: Node, term: int, peers: list[Id]) -> Outcome:
        """Start a term with the node's own vote."""
        s = self.enter_term(s, term, s.id) or s
        own = self.admit(s, Join(s.name, term, s.accepted.age), s.id)
        return Outcome(own.state, (*to(peers, StartJoin(term)), *own.sends), own.note)

    @upon(StartJoin)
    def vote(self, s: Node, msg: StartJoin, src: Id) -> Outcomes:
        """Vote for the first candidate of a higher term."""
        voter = None if s.stopped else self.enter_term(s, msg.term, src)
        return Outcome(
            voter or s, [Send(src, Join(s.name, msg.term, s.accepted.age))] if voter else []
        )

    @upon(Join)
    def join(self, s: Node, msg: Join, src: Id) -> Outcomes:
        """Count a vote or add a member. A master that sees a higher term holds a new election."""
        if s.leader and msg.term > s.term:
            return self.request_votes(s, msg.term + 1, sorted({src, *self.recipients(s)}))
        return self.admit(s, msg, src) if s.leader or s.candidate else Outcome(s)

    def admit(self, s: Node, msg: Join, src: Id) -> Outcome:
        """A new member replaces any old one at its address. A winner publishes its first state."""
        counted = self.count_vote(s, msg)
        if counted is None and (msg.accepted is not None or not s.leader):
            return Outcome(s)
        s = counted or s
        if not s.won:
            return Outcome(s)
        joined = {msg.name} if s.leader else s.votes
        known = (*sorted(s.members or s.accepted.members), *sorted(joined))
        members = frozenset({self.address(name): name for name in known}.values())
        elected = evolve(s, master=s.id, members=members)
        return Outcome(elected) if s.leader else self.publish(elected, s.accepted)

    # -- fault detection -------------------------------------------------------------------

    def followers(self, s: Node) -> Voters:
        return s.members if self.healthy(s) else NOBODY

    @poll(reply=followers, when=lambda s: s.master is not None and not s.leader)
    def check_leader(self, s: Node, replies: dict[Id, Voters]) -> Outcomes:
        """Become a candidate if the master is unreachable, has stepped down or has dropped it."""
        return (
            () if s.master and s.name in replies.get(s.master, ()) else Outcome(self.step_down(s))
        )

    def following(self, s: Node) -> Id | None:
        return s.master if self.healthy(s) else None

    @poll(reply=following, when=lambda s: s.idle_leader)
    def check_followers(self, s: Node, replies: dict[Id, Id | None]) -> Outcomes:
        """Publish a state without the members that are unreachable or no longer follow."""
        gone = {
            name
            for name in s.accepted.members - {s.name}
            if replies.get(self.address(name)) != s.id
        }
        return self.publish(evolve(s, members=s.members - gone), s.accepted) if gone else ()

    def view(self, s: Node) -> Zen2View:
        state = s.applied
        return Zen2View(
            id=s.id,
            leads=state is not None,
            term=s.term,
            follows=s.master,
            member=not s.stopped,
            committed=frozenset([(state.version, (s.name, state.term))] if state else []),
            updates=state.updates if state else frozenset(),
            cluster=s.accepted.cluster,
            stored=s.accepted.updates,
        )

"""Zen discovery: master election and cluster state publication in Elasticsearch before version 7.

A node without a master pings the others, and joins the master that they report. If there is none and at
least `discovery.zen.minimum_master_nodes` nodes respond, itself included, it picks the best candidate:
the lowest id, or since 5.0 the highest cluster state version. The master publishes cluster states,
which list the members. It drops members that do not answer its pings, and steps down if too few remain.
A member looks for a new master if its own is unreachable or no longer lists it.

Zen has no votes and no terms. Version 7 and later are in the model `elasticsearch-zen2`.
`nodes` counts master-eligible nodes. The module `rules` has the sources and the version differences.

Abstractions: a ping round is atomic. Fault detection uses the engine's failure detector, and a "not
master" response is an atomic read. Timeouts fire when no message can be delivered or, with asynchronous
timing, at any moment within `rounds`. A join is sent only to a node that answered the ping, and a
rejected join equals a lost one. A node that has found another master during a join does not ping again.
A cluster state consists of its version, members and client updates; an election counter replaces its
random stateUUID. A crashed node restarts empty unless `gateway` is set. A node whose disk fails runs on
without saving its state. An orderly shutdown is a crash, which the others may detect at once. Omitted:
discovery.zen.publish_timeout, which only logs a warning.
"""

from typing import Any, ClassVar, cast

from attrs import evolve, field, frozen

from splitbrain import (
    Budget,
    Count,
    DiskFailed,
    Environment,
    Id,
    Outcome,
    Outcomes,
    ReadinessProbe,
    Send,
    Suspect,
    bound,
    poll,
    timeout,
    tolerates,
    upon,
)
from splitbrain.errors import UsageError
from splitbrain.models.elasticsearch.guarantees import (
    a_master_is_available,
    a_master_returns,
    masters_do_not_diverge,
    the_cluster_forms,
)
from splitbrain.models.elasticsearch.node import NOBODY, Cluster, N, Node
from splitbrain.models.elasticsearch.publishing import Publisher
from splitbrain.properties.commit import (
    a_state_is_committed,
    acknowledged_updates_survive,
    applied_versions_never_fall,
    committed_states_agree,
    majority_updates_survive,
    replicated_updates_survive,
)
from splitbrain.properties.election import (
    a_leader_is_elected,
    a_working_leader_stays,
    leadership_recovers,
    leadership_settles,
    no_lasting_split_brain,
    one_leader,
)
from splitbrain.properties.rollouts import all_members_rejoin
from splitbrain.properties.views.commits import UpdateView


@frozen
class Join:
    """A request to join a master or a candidate."""


@frozen
class PingResponse:
    """The node's master, and the version of its cluster state."""

    master: Id | None
    version: int
    saved: frozenset[tuple[Id, int, int]] = field(default=frozenset(), kw_only=True)


@frozen
class Leadership:
    """Whether a node is master, and the nodes and version of its cluster state."""

    leads: bool
    nodes: frozenset[Id]
    version: int


@tolerates(
    "one_way_partitions",
    "failed_disks",
    "rollouts",
    "suspicions",
    limits={
        (
            "no_lasting_split_brain, masters_do_not_diverge, leadership_settles,"
            " leadership_recovers, all_members_rejoin, replicated_updates_survive, nodes>3,"
            " minimum_master_nodes<3"
        ): (
            "minimum_master_nodes is not a majority of so many nodes, so each side of a partition"
            " elects a master."
        ),
        "replicated_updates_survive, restarts>1, gateway=false": (
            "Nodes that restart with empty data directories can elect a master without the"
            " cluster state."
        ),
        "replicated_updates_survive, rollouts, gateway=false": (
            "Nodes that restart with empty data directories can elect a master without the"
            " cluster state."
        ),
        # One partition or pause alone reverts no version, nor does it with a single update of a
        # formed cluster. The bug stale-master-regains-authority shows there.
        **{
            f"applied_versions_never_fall, {conditions}": (
                "A node without a master accepts a cluster state that is older than its own, so any"
                " number of acknowledged updates can be lost. See the bug"
                " elasticsearch/stale-master-reverts-updates; version 7 fixes it."
            )
            for conditions in (
                "partitions>1",
                "partitions, pauses",
                "partitions, crashes",
                "partitions, rollouts",
                "partitions, suspicions",
                "partitions, requests>1",
                "partitions, requests>0, established=0",
                "pauses>1",
                "pauses, crashes",
                "pauses, rollouts",
                "pauses, suspicions",
                "pauses, requests>1, established=0",
            )
        },
        "drops": "The model takes a connection to lose messages only in a partition or a crash.",
    },
    properties=(
        "leadership_settles",
        "leadership_recovers",
        "applied_versions_never_fall",
        "replicated_updates_survive",
        "masters_do_not_diverge",
        "a_master_is_available",
        "a_master_returns",
        "the_cluster_forms",
        "all_members_rejoin",
    ),
    bounds={"rounds": (), "established": (1, 2)},
)
@frozen
class Elasticsearch(Publisher[N]):
    #: The master of a cluster that has already formed; 0 for nodes that have just started.
    established: Count = bound(0)
    #: Ping rounds of each node, a bound of the scope for asynchronous timing; 0: no bound.
    rounds: Count = bound(0)
    #: The established cluster starts with one update that every node has applied.
    updated: bool = bound(False)

    #: Zen has no terms. The counter replaces the stateUUID, so counterexamples do not show it.
    _auxiliary_fields: ClassVar[tuple[str, ...]] = ("term",)

    environment = Environment(
        timing="synchronous",
        network="fifo",
        detector="perfect",
        cuts=("symmetric", "intersecting"),
        budget=Budget(partitions=1),
    )
    properties = (
        no_lasting_split_brain,
        leadership_settles,
        leadership_recovers,
        committed_states_agree,
        majority_updates_survive,
        acknowledged_updates_survive,
        applied_versions_never_fall,
        one_leader,
        a_leader_is_elected,
        a_state_is_committed,
        replicated_updates_survive,
        masters_do_not_diverge,
        a_master_is_available,
        a_master_returns,
        the_cluster_forms,
        all_members_rejoin,
        a_working_leader_stays,
    )

    def __attrs_post_init__(self) -> None:
        if not 0 <= self.established <= self.nodes:
            raise UsageError(f"established={self.established} is not one of the {self.nodes} nodes")

    def promises(self) -> tuple[Any, ...]:
        """The documented guarantee of minimum_master_nodes: it avoids split brains. That it saves
        committed states is not true in all of these versions; such properties are asked for by name."""
        return (no_lasting_split_brain, a_leader_is_elected)

    def boot(self, id: Id) -> N:
        """A node that knows of no cluster."""
        return cast("N", Node(id))

    def search_advice(self) -> str:
        if self.established:
            return ""
        return (
            "to start from a formed cluster, which is a much smaller scope: add --set established=1"
        )

    def initial(self, id: Id) -> N:
        s = self.boot(id)
        if not self.established:
            return s
        master = self.processes()[self.established - 1]
        updates = frozenset([(master, 1, 1)] if self.updated else [])
        cluster = Cluster(1, master, 1, frozenset(self.processes()), updates)
        return self.save(evolve(s, term=int(id == master), cluster=cluster, master=master))

    # -- looking for a master --------------------------------------------------------------

    def ping_response(self, s: N) -> PingResponse:
        return PingResponse(s.master, s.cluster.version, saved=s.saved)

    def elect(self, candidates: dict[Id, PingResponse]) -> Id:
        """ElectMasterService.electMaster: the best of those that answered."""
        return min(candidates, key=lambda id: (self.rank(candidates[id].version), id))

    def rank(self, version: int) -> int:
        """The criterion that precedes the lowest id: since 5.0 the highest state version
        (pull request 20384); from 1.4 to 2.x, whether a node has been in a cluster before
        (hasJoinedOnce)."""
        if self.elects_newest_state:
            return -version
        return int(self.prefers_former_members and version == 0)

    @poll(
        reply=ping_response,
        when=lambda s: s.searching,
        limit=lambda self, s: not self.rounds or s.pinged < self.rounds,
    )
    def find_master(self, s: N, replies: dict[Id, PingResponse]) -> Outcomes:
        """ZenDiscovery.findMaster and innerJoinCluster: ping, then join a master or become it."""
        candidates = self.candidates(s, replies)
        masters = {reply.master for reply in replies.values() if reply.master is not None}
        if self.ignores_self_as_master:
            # A node does not elect itself merely because others still report it as their master.
            masters -= {s.id}
        count = len(candidates)
        if not self.on(s).enough(count) and not (masters and self.joins_master_without_quorum):
            return ()
        s = evolve(s, pinged=s.pinged + 1 if self.rounds else 0)
        target = min(masters) if masters else self.elect(candidates)
        if target == s.id:
            note = f"finds no master and picks itself; {self.on(s).quorum_text(count)}"
            return self.stand(s, replies, note)
        known = replies if masters else candidates
        if target not in known or not (masters or self.joins_candidates):
            return ()
        return Outcome(evolve(s, target=target, joins=NOBODY), [Send(target, self.join_request(s))])

    def candidates(self, s: N, replies: dict[Id, PingResponse]) -> dict[Id, PingResponse]:
        """The candidates: all nodes that answer, and the node itself."""
        return {**replies, s.id: self.ping_response(s)}

    @property
    def joins_candidates(self) -> bool:
        """Whether the best candidate is joined before it is master: since 1.4."""
        return self.since("1.7")

    def join_request(self, s: N) -> object:
        """The message with which a node asks to join a master."""
        return Join()

    def stand(self, s: N, replies: dict[Id, PingResponse], note: str) -> Outcome:
        """Become master: at once, or since 2.0 when enough others have joined."""
        if not s.cluster.version:  # Gateway.performStateRecovery
            saved = max([s.saved, *(replies[id].saved for id in sorted(replies))], key=len)
            s = evolve(s, cluster=evolve(s.cluster, updates=saved))
        if self.counts_joins:
            return self.elected(evolve(s, target=s.id), note)
        return self.become_master(s, note)

    @timeout(when=lambda s: s.target is not None and not s.busy)
    def join_timeout(self, s: N) -> Outcomes:
        """discovery.zen.join_timeout, or master_election.wait_for_joins_timeout: ping again."""
        return Outcome(evolve(s, target=None, joins=NOBODY))

    @upon(Join)
    def join(self, s: N, msg: Join, src: Id) -> Outcomes:
        """NodeJoinController.handleJoinRequest."""
        if s.leads or (s.busy and s.target == s.id):
            s = evolve(s, joins=s.joins | {src})
            return Outcome(s) if s.busy else self.publish(s, s.cluster.nodes | s.joins)
        if self.counts_joins and s.master is None and s.target in (None, s.id):
            return self.elected(evolve(s, joins=s.joins | {src}))
        return Outcome(s)

    def elected(self, s: N, note: str = "") -> Outcome:
        """NodeJoinController.checkPendingJoinsAndElectIfNeeded."""
        if s.target != s.id or s.busy or len(s.joins) < self.on(s).others_needed():
            return Outcome(s, note=note)
        how = "is elected master" if s.joins else "elects itself master"
        return self.become_master(s, f"{how}; {self.on(s).quorum_text(len(s.joins) + 1)}")

    def become_master(self, s: N, note: str) -> Outcome:
        """Publish a master's first state, with the nodes of its last state and those that joined."""
        s = self.begin_term(s)
        known = s.cluster.nodes if self.inherits_members else NOBODY
        return self.publish(s, known | s.joins | {s.id}, note=note)

    def begin_term(self, s: N) -> N:
        """The node as it becomes master: its elections are numbered, to tell its publications apart."""
        return evolve(s, term=s.term + 1)

    # -- losing the master -----------------------------------------------------------------

    @upon(Suspect, link="round-trip")
    def node_or_master_gone(self, s: N, peer: Id) -> Outcomes:
        """Fault detection: a node loses its master, or the master drops a member."""
        if peer == s.master:
            return self.master_gone(s)
        if not s.leads or s.busy or peer not in s.cluster.nodes:
            return ()
        nodes = s.cluster.nodes - {peer}
        if self.on(s).enough(len(nodes)):
            return self.publish(s, nodes, note="stays master and removes the unreachable node")
        quorum = self.on(s).quorum_text(len(nodes))
        return Outcome(self.rejoin(self.with_nodes(s, nodes)), note=f"steps down; {quorum}")

    def with_nodes(self, s: N, nodes: frozenset[Id]) -> N:
        """The node with this list of nodes. Since 5.2 only a master removes one, by publishing."""
        return (
            s
            if self.only_master_removes_nodes
            else evolve(s, cluster=evolve(s.cluster, nodes=nodes))
        )

    def master_gone(self, s: N) -> Outcomes:
        """ZenDiscovery.handleMasterGone."""
        left = s.cluster.nodes - {s.master}
        note = "the master left"
        s = self.with_nodes(s, left)
        if self.pings_again or not self.on(s).enough(len(left)):
            return Outcome(self.rejoin(s, clear=True), note=note)
        note += f"; picks the next without pinging; {self.on(s).quorum_text(len(left))}"
        best = min(left)
        if best != s.id:
            return Outcome(evolve(s, master=best, pending=frozenset()), note=note)
        return self.publish(evolve(self.begin_term(s), pending=frozenset()), left, note=note)

    def leadership(self, s: N) -> Leadership:
        return Leadership(s.leads, s.cluster.nodes, s.cluster.version)

    @poll(reply=leadership, when=lambda s: s.master is not None and not s.leads)
    def ping_master(self, s: N, replies: dict[Id, Leadership]) -> Outcomes:
        """MasterFaultDetection: "not master" and "you are not in my state" count as its failure."""
        master = replies.get(s.master) if s.master else None
        if master is None or (master.leads and s.id in master.nodes):
            return ()
        return self.master_gone(s)

    @poll(reply=leadership, when=lambda s: s.leads)
    def pinged_by_another_master(self, s: N, replies: dict[Id, Leadership]) -> Outcomes:
        """NodesFaultDetection since 1.4: a ping from another master, max_pings_from_another_master
        times."""
        for id, peer in sorted(replies.items()):
            if peer.leads and s.id in peer.nodes and self.detects_rival_pings:
                return self.another_master(s, id, self.pinged_version(peer.version))
        return ()

    def pinged_version(self, version: int) -> int:
        """The state version in a master's ping: -1 before 5.6.10 and 6.3.0 (pull request 30810)."""
        return version if self.pings_carry_version else -1

    # -- disks and rollouts ----------------------------------------------------------------

    @upon(DiskFailed)
    def disk_fails(self, s: N) -> Outcomes:
        """GatewayMetaState ignores a failed write, and fault detection does not test the disk."""
        return Outcome(s)

    @upon(ReadinessProbe)
    def has_joined(self, s: N) -> Outcomes:
        """_cluster/health responds once the node has a master."""
        return Outcome(s) if s.master else ()

    # -- views -----------------------------------------------------------------------------

    def view(self, s: N) -> UpdateView:
        applied = (s.cluster.version, (s.cluster.master, s.cluster.term))
        return UpdateView(
            id=s.id,
            leads=s.leads,
            follows=s.master,
            version=s.cluster.version,
            committed=frozenset({applied}) if s.cluster.version else frozenset(),
            updates=s.cluster.updates,
        )

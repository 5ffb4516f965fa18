"""Redis Cluster: masters own hash slots, and elect a replica to replace a failed master.

Each master owns some of the 16384 slots. Nodes gossip the owner of each slot with its configEpoch, and
the highest epoch wins. A master has failed if a majority of masters cannot reach it within
cluster-node-timeout. Its replicas then request votes in a new currentEpoch. A master votes once per
epoch, and never for a replica whose master has already lost the slots. A master that cannot reach a
majority rejects commands. A master that loses its slots becomes a replica of their new owner.

Unlike in Raft, votes do not protect data: a master acknowledges a write before replicating it, and
voters do not compare replication offsets.

Follows src/cluster_legacy.c of Redis 8.0 (commit 4f8cdc2, October 2024), whose functions the handlers
name. `splitbrain.models.redis_cluster.bugs` has the rules that differ in other releases or in Valkey.

Abstractions. One shard is modelled: m1 and its replicas r1, r2 and so on. The other masters vote and
may fail; if masters have replicas, these are assumed to replace them. A round of pings is one step.
Votes are messages, which may be delayed, lost or duplicated. All earlier data is one update, "the data
set", and each client write is another.

A timeout may fire at any moment; only the order of durations matters. A ping is faster than the half
second that a replica waits before an election, and than a master's rejoin delay. An election ends
after 2 * cluster-node-timeout, during which a voter supports no other replica of the same master.

Only symmetric partitions are accepted. All nodes on one side then see the same failures, so PFAIL and
FAIL are one step, and voters accept a replica's claim that its master has failed.

A node that cannot write its append-only file or snapshot rejects writes, but still answers pings, so no
replica takes over; with appendfsync always it exits. A real node also exits once it has to save
nodes.conf. The model's runs on, but neither votes nor stands for election.
"""

from typing import Any, ClassVar

from attrs import evolve, frozen

from splitbrain import (
    Budget,
    DiskFailed,
    Environment,
    Id,
    Outcome,
    Outcomes,
    ReadinessProbe,
    Restart,
    Terminate,
    poll,
    request,
    setting,
    tolerates,
    upon,
)
from splitbrain.models.redis_cluster.failover import Failover
from splitbrain.models.redis_cluster.node import InitialEpoch, Node
from splitbrain.models.redis_common import availability
from splitbrain.properties.commit import (
    acknowledged_updates_survive,
    an_update_is_acknowledged,
    replicated_updates_survive,
)
from splitbrain.properties.election import (
    a_leader_is_elected,
    a_vote_is_given,
    a_working_leader_stays,
    election_safety,
    no_lasting_split_brain,
    one_vote_per_term,
    terms_never_fall,
)
from splitbrain.properties.slots import (
    a_majority_has_agreed,
    one_master_remains,
    only_the_masters_replicas_take_over,
    slots_are_served,
    slots_can_be_served,
    stale_reads_end,
    the_cluster_continues,
    the_elected_master_stays,
    the_last_failover_wins,
    the_minority_stops,
    writes_are_copied,
)
from splitbrain.properties.views.slots import SlotView
from splitbrain.properties.views.writes import DATA_SET
from splitbrain.properties.writes import (
    a_client_writes,
    acknowledged_writes_survive,
    no_lasting_second_master,
    one_master_after_healing,
    the_data_set_survives,
    writes_are_accepted,
    writes_resume_after_restart,
    writes_resume_unaided,
)


@tolerates(
    "unflushed_writes",
    "failed_disks",
    "rollouts",
    limits={
        "lost_disks": (
            "A node that loses nodes.conf forgets its votes and epochs; a real one would return"
            " with a new id."
        ),
        (
            "no_lasting_split_brain, no_lasting_second_master, stale_reads_end, restarts,"
            " partitions"
        ): (
            "A replaced master that restarts during a partition can count a majority by its"
            " outdated table."
        ),
        "no_lasting_split_brain, no_lasting_second_master, stale_reads_end, partitions>1": (
            "A second partition can leave a replaced master with a majority that has voted, but has"
            " not heard of the winner."
        ),
        "the_last_failover_wins, restarts, partitions": (
            "A replaced master serves again if it reaches no node that knows its successor."
        ),
        "the_last_failover_wins, restarts, pauses": (
            "A replaced master serves again if it reaches no node that knows its successor."
        ),
        "only_the_masters_replicas_take_over, elections>1": (
            "A replica can replace the winner of an election before the masters have heard of it."
        ),
        "terms_never_fall, failed_disks": (
            "The winner of an election that cannot save its epoch never serves, and loses that epoch"
            " when it stops."
        ),
        "replicated_updates_survive, failed_disks, rollouts, requests>0, appendonly=false": (
            "A master that cannot write its snapshot at shutdown restarts without its last writes."
        ),
        "replicated_updates_survive, restarts, requests>0, appendonly=false": (
            "A master that restarts from a snapshot has lost its last writes, and its replicas"
            " copy it."
        ),
        "slots_are_served, slots_can_be_served, writes_resume_after_restart, failed_disks": (
            "A node that cannot write still answers pings, so no replica replaces it."
        ),
        "every_node_rejoins, failed_disks": "A node that cannot write does not replicate again.",
    },
    properties=(
        "stale_reads_end",
        "terms_never_fall",
        "the_last_failover_wins",
        "only_the_masters_replicas_take_over",
        "a_majority_has_agreed",
        "the_elected_master_stays",
        "no_lasting_second_master",
        "one_master_after_healing",
        "the_data_set_survives",
        "writes_resume_after_restart",
        "every_node_rejoins",
    ),
    bounds={"replicas": (0, 1, 3)},
    voters=("m",),
)
@frozen
class RedisCluster(Failover):
    #: Writes are logged to the append-only file.
    appendonly: bool = setting("appendonly", False)
    #: Snapshots are enabled: a restart keeps the data set, without the latest writes.
    save: bool = setting("save", True)
    #: Whether a node that rejects commands (cluster_state:fail) still answers reads.
    cluster_allow_reads_when_down: bool = setting("cluster-allow-reads-when-down", False)

    environment = Environment(network="set", budget=Budget(crashes=1, partitions=1))
    properties: ClassVar[tuple[Any, ...]] = (
        election_safety,
        one_vote_per_term,
        no_lasting_split_brain,
        the_minority_stops,
        slots_are_served,
        slots_can_be_served,
        one_master_remains,
        replicated_updates_survive,
        # The data set counts as an update, but it is no evidence about client writes.
        evolve(acknowledged_updates_survive, about=a_client_writes),
        acknowledged_writes_survive,
        the_cluster_continues,
        stale_reads_end,
        writes_are_copied,
        terms_never_fall,
        the_last_failover_wins,
        only_the_masters_replicas_take_over,
        a_majority_has_agreed,
        the_elected_master_stays,
        a_working_leader_stays,
        a_leader_is_elected,
        a_vote_is_given,
        an_update_is_acknowledged,
        no_lasting_second_master,
        one_master_after_healing,
        the_data_set_survives,
        writes_resume_unaided,
        writes_resume_after_restart,
        writes_are_accepted,
        availability.writes_resume_in_partition,
        availability.writes_resume_in_partition_after_restart,
        availability.every_node_rejoins,
        availability.a_working_leader_is_not_deposed,
    )

    def world(self) -> Environment:
        """Where nothing is on a disk, a restart is what loses data. For the other masters one
        that has crashed is as one that is cut off, so with many masters there is a cut alone."""
        if not self.appendonly and not self.save:
            return evolve(self.environment, budget=Budget(crashes=1, restarts=1))
        if self.nodes > 3:
            return evolve(self.environment, budget=Budget(partitions=1))
        return self.environment

    def objection(self, environment: Environment) -> str:
        """Where some reach a node that others do not, reports of failures would have to be counted."""
        budget, cuts = environment.budget, environment.cuts
        if budget.partitions and (cuts != ("symmetric",) or not isinstance(budget.partitions, int)):
            return "the Redis Cluster model supports only symmetric partitions"
        return ""

    def promises(self) -> tuple[Any, ...]:
        elections = (
            (one_vote_per_term,) if self.replicas and not self.cluster_replica_no_failover else ()
        )
        return (
            election_safety,
            *elections,
            no_lasting_split_brain,
            the_minority_stops,
            slots_are_served,
            slots_can_be_served,
            one_master_remains,
            replicated_updates_survive,
            a_leader_is_elected,
        )

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        """The masters of the other shards, whose configEpochs only BUMPEPOCH tells apart.

        Replicas are not interchangeable: if their configEpochs collide, the smaller id wins.
        """
        # A subclass may single out a master or compute with its epoch, so it declares its own groups.
        if type(self) is not RedisCluster or self.command == "bumpepoch" or self.nodes < 3:
            return ()
        return (self.masters()[1:],)

    def _initial_epoch(self, master: Id) -> int:
        """A master's first configEpoch, which is renamed with it if it is interchangeable."""
        if any(master in group for group in self.symmetric()):
            return InitialEpoch(master.number)
        return master.number

    def boot(self, id: Id) -> Node:
        """A node that comes back, and has heard of nobody yet."""
        first = self.masters()[0]
        replica = id.kind == "r"
        return Node(
            id,
            owner=first,
            owner_epoch=1,
            epoch=self.nodes,
            config_epoch=0 if replica else self._initial_epoch(id),
            master=first if replica else None,
            updates=frozenset({DATA_SET}) if id in self.shard() else frozenset(),
            down=id == first,
            outdated=replica and self.cluster_replica_validity_factor > 0,
        )

    def initial(self, id: Id) -> Node:
        s = self.boot(id)
        if s.master and not self.authenticates(id):
            return evolve(s, updates=frozenset())
        return evolve(s, down=False, outdated=False)

    # -- data ------------------------------------------------------------------------------

    def exits_on_failed_disk(self, id: Id) -> bool:
        return self.mode(self.position(id), self.appendonly, self.save) == "aof-always"

    @upon(DiskFailed)
    def disk_error(self, s: Node) -> Outcomes:
        """A node with an append-only file or snapshots rejects writes."""
        if self.mode(self.position(s.id), self.appendonly, self.save) == "none":
            return Outcome(s)
        return Outcome(evolve(s, stalled=True), note="MISCONF")

    @upon(Terminate)
    def shutdown(self, s: Node) -> Outcomes:
        """Pause writes, and wait for the replicas for at most shutdown-timeout."""
        return Outcome(evolve(s, stopping=True))

    @upon(ReadinessProbe)
    def probe(self, s: Node) -> Outcomes:
        """The cluster's state is ok, and a replica has recent data."""
        return Outcome(s) if self.has_rejoined(s) else ()

    def has_rejoined(self, s: Node) -> bool:
        """A node that cannot authenticate had not joined before its restart either."""
        return not s.down and not (s.outdated and self.authenticates(s.id))

    @upon(Restart)
    def restart(self, s: Node) -> Outcomes:
        """Load the data from disk. A master does not serve until it has rejoined."""
        durability = self.durability(self.position(s.id), self.appendonly, self.save, s.stopping)
        kept = s.updates
        if durability != "all":
            kept = kept & {DATA_SET} if durability == "old" else frozenset()
        aged = s.master is not None and self.cluster_replica_validity_factor > 0
        return Outcome(evolve(s, updates=kept, down=s.owner == s.id, outdated=aged, stopping=False))

    def data(self, s: Node) -> frozenset[Any] | None:
        """The data that a master offers to its replicas."""
        return None if s.master else s.updates

    @poll(reply=data, when=lambda s: s.master is not None and not s.stalled)
    def replicate(self, s: Node, replies: dict[Id, frozenset[Any]]) -> Outcomes:
        """Replace the replica's data with the master's."""
        assert s.master is not None
        if s.master not in replies or not self.authenticates(s.id):
            return ()
        return Outcome(evolve(s, updates=replies[s.master], outdated=False))

    @request(when=lambda s: s.serves and not (s.lonely or s.paused or s.stopping))
    def write(self, s: Node) -> Outcomes:
        """Execute a write, and acknowledge it before any replica has it."""
        written = sum(update != DATA_SET and update[0] == s.id for update in s.updates)
        return Outcome(evolve(s, updates=s.updates | {(s.id, written + 1)}))

    # -- views -----------------------------------------------------------------------------

    def view(self, s: Node) -> SlotView:
        return SlotView(
            id=s.id,
            leads=s.serves,
            term=s.config_epoch,
            follows=s.owner,
            voted=s.voted,
            voted_in=s.voted_epoch,
            member=s.id in self.shard(),
            updates=s.updates,
            votes=s.id in self.masters(),
            needed=not self.replicas,
            copies=s.master,
            recent=not s.outdated,
            reads=s.owner == s.id and (not s.down or self.cluster_allow_reads_when_down),
            takes_writes=s.serves and not (s.lonely or s.stopping),
            writes=s.updates,
            acknowledged=frozenset(u for u in s.updates if u != DATA_SET and u[0] == s.id),
            sends_to=s.owner,
            sends_epoch=s.owner_epoch,
            rejoined=self.has_rejoined(s),
            minority=s.minority,
        )

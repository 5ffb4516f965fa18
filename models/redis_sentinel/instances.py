"""The instances of Redis that sentinels watch: one master, and replicas that copy it.

A master executes a write and tells the client at once; replicas copy it afterwards (`replicate`).
A sentinel's command takes effect in one step of the instance that obeys it.
"""

from typing import Any

from attrs import evolve, field, frozen

from splitbrain import (
    Count,
    DiskFailed,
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
    upon,
)
from splitbrain.errors import UsageError
from splitbrain.models.redis_common.data import DataNodes
from splitbrain.models.redis_common.per_node import nth, per_node
from splitbrain.models.redis_sentinel.node import (
    NONE,
    RECONF_SLAVES,
    WAIT_PROMOTION,
    Command,
    Info,
    Instance,
    Process,
)
from splitbrain.properties.views.writes import DATA_SET
from splitbrain.spec.protocol import BOUND, SETTING


def _priorities(instance: Any, attribute: Any, value: str) -> None:
    try:
        numbers = [int(one) for one in value.split(",")]
    except AttributeError, ValueError:
        numbers = [-1]
    if min(numbers) < 0:
        raise UsageError(
            f"replica_priority: {value!r} should be non-negative integers, as in 100,0"
        )


@frozen
class Instances(DataNodes[Process]):
    #: Replicas of the master at the start.
    replicas: Count = bound(2)
    #: Connected replicas that a master needs to accept writes; 0 disables the check.
    min_replicas_to_write: Count = field(default=0, metadata={SETTING: "min-replicas-to-write"})
    #: Per instance, master first. The lowest number is promoted first; 0 is never promoted.
    replica_priority: str = field(
        default="100", validator=_priorities, metadata={SETTING: "replica-priority"}
    )
    #: Writes are logged to the append-only file.
    appendonly: bool = field(default=False, metadata={SETTING: "appendonly"})
    #: Snapshots are enabled: a restart keeps the writes up to the last snapshot.
    save: bool = field(default=True, metadata={SETTING: "save"})
    #: A write is acknowledged once this many replicas have it (WAIT); 0: immediately.
    wait: Count = 0
    #: Per instance, master first: no if it rejects the sentinels' password or renames their commands.
    accepts_commands: str = per_node("yes", "yes|no")
    #: An instance always restarts as a replica without a master, as in a RedisFailover resource.
    restarts_as_replica: bool = field(default=False, kw_only=True)
    #: The instances start with a data set, which `the_data_set_survives` needs.
    data_set: bool = field(default=False, kw_only=True, metadata={BOUND: True})

    def instances(self) -> tuple[Id, ...]:
        """The instances; the first one is the first master."""
        return ids("redis", self.replicas + 1)

    def priority(self, id: Id) -> int:
        """`replica-priority` of an instance."""
        return int(nth(self.replica_priority, id.number))

    def required_replicas(self, id: Id) -> int:
        """`min-replicas-to-write` of an instance."""
        return int(nth(self.min_replicas, id.number) or self.min_replicas_to_write)

    def authenticates(self, id: Id) -> bool:
        """Whether a master accepts the instance as a replica."""
        return nth(self.can_replicate, id.number) == "yes"

    def obeys(self, id: Id) -> bool:
        """Whether the instance executes the transaction with which a sentinel changes its role."""
        return nth(self.accepts_commands, id.number) == "yes"

    def initial_instance(self, id: Id) -> Instance:
        """Return an instance after the initial synchronisation."""
        first, *replicas = self.instances()
        writes = (DATA_SET,) if self.data_set else ()
        if id != first:
            return Instance(id, first, writes if self.authenticates(id) else ())
        good = filter(self.authenticates, replicas) if self.required_replicas(id) else ()
        return Instance(id, None, writes, good=frozenset(good))

    def info(self, s: Instance) -> Info:
        """The reply to INFO."""
        return Info(s.replica_of, len(s.writes), s.synced)

    def healthy_info(self, s: Instance) -> Info | None:
        """INFO, if PING gets a valid reply. For a sentinel, MISCONF is as good as none."""
        return None if s.stalled else self.info(s)

    # -- writes ----------------------------------------------------------------------------

    @request(when=lambda s: s.replica_of is None)
    def write(self, s: Instance) -> Outcomes:
        """Execute a write, and acknowledge it before any replica has it."""
        if not self.takes_writes(s):
            return ()
        number = sum(write != DATA_SET for write in s.writes) + 1
        return Outcome(evolve(s, writes=(*s.writes, (s.id, number))))

    def takes_writes(self, s: Instance) -> bool:
        """Whether a write is executed: else the answer is READONLY, NOREPLICAS or MISCONF."""
        active = s.replica_of is None and not (s.stalled or s.stopping)
        return active and len(s.good) >= self.required_replicas(s.id)

    def data(self, s: Instance) -> tuple[Any, ...] | None:
        """The data that a replica gets from its master. One that has yet to sync itself
        answers NOMASTERLINK."""
        return s.writes if s.synced or s.replica_of is None else None

    @poll(reply=data, when=lambda s: s.replica_of is not None and not s.stalled)
    def replicate(self, s: Instance, replies: dict[Id, tuple[Any, ...]]) -> Outcomes:
        """Replace the replica's data with the master's."""
        if not self.authenticates(s.id):
            return ()
        if s.replica_of not in replies or (s.synced and replies[s.replica_of] == s.writes):
            return ()
        return Outcome(evolve(s, writes=replies[s.replica_of], synced=True))

    def ack(self, s: Instance) -> Info | None:
        """REPLCONF ACK: up to where a replica has copied its master."""
        return self.healthy_info(s)

    @poll(reply=ack, when=lambda s: s.replica_of is None)
    def count_replicas(self, s: Instance, replies: dict[Id, Info]) -> Outcomes:
        """Count the replicas that have acknowledged within min-replicas-max-lag, and answer WAIT."""
        copies = {
            id: info.offset
            for id, info in replies.items()
            if info.replica_of == s.id and self.authenticates(id)
        }
        now = s
        if self.required_replicas(s.id):
            now = evolve(now, good=frozenset(copies))
        if self.wait and sum(offset >= len(s.writes) for offset in copies.values()) >= self.wait:
            now = evolve(now, acknowledged=len(s.writes))
        return () if now == s else Outcome(now)

    # -- roles -----------------------------------------------------------------------------

    def command(self, s: Process) -> Command | Info:
        """A sentinel replies with its possible commands, and an instance with its actual role."""
        if isinstance(s, Instance):
            return self.info(s)
        return Command(s.failover, s.master, s.other, s.down, s.config_epoch)

    def _command_or_role(self, s: Process) -> Command | Info:
        """`command` without the details that `replicaof` ignores, which saves most of its calls. An
        override may read them."""
        reply, cls = self.command(s), type(self)
        if cls.replicaof is not Instances.replicaof:
            return reply
        if isinstance(reply, Info):
            return Info(s.id if reply.replica_of else None, 0, True)
        if (cls.lists, cls.repairs) != (Instances.lists, Instances.repairs):
            return reply
        if reply.failover in (WAIT_PROMOTION, RECONF_SLAVES):
            return reply
        return evolve(reply, failover=NONE, other=None)

    @poll(reply=_command_or_role)
    def replicaof(self, s: Instance, replies: dict[Id, Command | Info]) -> Outcomes:
        """Execute a sentinel's REPLICAOF."""
        if s.stalled or not self.obeys(s.id):
            return ()
        masters = {
            id for id, one in replies.items() if isinstance(one, Info) and not one.replica_of
        }
        masters |= set() if s.replica_of else {s.id}
        commands = [one for one in replies.values() if isinstance(one, Command)]
        wanted: dict[Id | None, None] = {}
        for one in commands:
            if one.failover is WAIT_PROMOTION and one.other == s.id:
                wanted[None] = None
            elif one.failover is RECONF_SLAVES:
                if s.id not in (one.master, one.other):
                    wanted[one.master] = None
            elif self.lists(one, s.id) and self.repairs(one, commands) and one.master in masters:
                wanted[one.master] = None
        return tuple(
            Outcome(self.demoted(s, master))
            if master
            else Outcome(self.promoted(s), note="NO ONE: it is a master now")
            for master in wanted
            if master != s.replica_of
        )

    def lists(self, one: Command, id: Id) -> bool:
        """Whether a sentinel has an instance on its list of replicas."""
        return id != one.master

    def repairs(self, one: Command, others: list[Command]) -> bool:
        """Whether a sentinel would by now have put an instance right that does not follow its master.

        It waits for at least 8 seconds, in which every reachable sentinel sends Hello four times. It
        therefore knows their configurations, and any replica that they have promoted.
        """
        return not one.down and all(
            other.config_epoch <= one.config_epoch and other.failover is not WAIT_PROMOTION
            for other in others
        )

    def demoted(self, s: Instance, master: Id) -> Instance:
        """REPLICAOF master."""
        return evolve(s, replica_of=master, good=frozenset(), acknowledged=0)

    def promoted(self, s: Instance) -> Instance:
        """REPLICAOF NO ONE."""
        return evolve(s, replica_of=None)

    def exits_on_failed_disk(self, id: Id) -> bool:
        return (
            id.kind == "redis" and self.mode(id.number, self.appendonly, self.save) == "aof-always"
        )

    @upon(DiskFailed)
    def disk_error(self, s: Process) -> Outcomes:
        """An instance with an append-only file or snapshots rejects writes. A sentinel runs on."""
        if isinstance(s, Instance) and self.mode(s.id.number, self.appendonly, self.save) != "none":
            return Outcome(evolve(s, stalled=True), note="MISCONF")
        return Outcome(s)

    @upon(Terminate)
    def shutdown(self, s: Instance) -> Outcomes:
        """Pause writes, and wait for the replicas for at most shutdown-timeout."""
        return Outcome(evolve(s, stopping=True))

    @upon(ReadinessProbe)
    def probe(self, s: Process) -> Outcomes:
        """A replica has synchronised with its master. A master or a sentinel is ready at once."""
        return () if isinstance(s, Instance) and not self.has_rejoined(s) else Outcome(s)

    def has_rejoined(self, s: Instance) -> bool:
        """A node that cannot authenticate had not joined before its restart either."""
        return s.synced or s.replica_of is None or not self.authenticates(s.id)

    @upon(Restart)
    def load(self, s: Instance) -> Outcomes:
        """Restart from the snapshot or the append-only file."""
        if self.restarts_as_replica:
            s = self.demoted(s, s.id)
        s = evolve(s, synced=s.replica_of is None)
        return tuple(Outcome(evolve(s, writes=s.writes[:n], stopping=False)) for n in self.kept(s))

    def kept(self, s: Instance) -> tuple[int, ...]:
        """How many of its writes may be in the files: all, those up to a snapshot, or none."""
        durability = self.durability(s.id.number, self.appendonly, self.save, s.stopping)
        if durability == "old":
            return tuple(range(s.writes.count(DATA_SET), len(s.writes) + 1))
        return (len(s.writes),) if durability == "all" else (0,)

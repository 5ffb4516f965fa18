"""Historical bugs of Redis Sentinel, and a repair of the flaw that all its versions have.

`bugs.toml` gives the consequence and source of each.
"""

from attrs import evolve, frozen

from splitbrain import Id, Outcome, Outcomes, Restart, durable, poll, upon
from splitbrain.models.redis_sentinel.model import RedisSentinel
from splitbrain.models.redis_sentinel.node import (
    NONE,
    RECONF_SLAVES,
    SELECT_SLAVE,
    Command,
    Hello,
    Info,
    Instance,
    Process,
    Sentinel,
)

# -- rules that were wrong -----------------------------------------------------------------


@frozen
class CountsWhoReplied(RedisSentinel):
    """The majority is computed from the sentinels that voted in the epoch, as before 2.8.0."""

    def needed(self, s: Sentinel, heard: int) -> int:
        return max(heard // 2 + 1, self.quorum)


@frozen
class ForgetsVote(RedisSentinel):
    """A sentinel has its epoch and its vote in memory only, as before 2.8.8."""

    @upon(Restart)
    def read_file(self, s: Sentinel) -> Outcomes:
        """Begin with the epoch of the configuration, the only one in the file."""
        return Outcome(evolve(s, current_epoch=s.config_epoch, leader_epoch=0))


@frozen
class LosesFile(RedisSentinel):
    """A sentinel restarts with the file that it was first given, as a container without a volume."""

    @upon(Restart)
    def read_file(self, s: Sentinel) -> Outcomes:
        """Restart with the original configuration file."""
        return Outcome(self.initial(s.id))


@frozen
class ComparesPortOnly(RedisSentinel):
    """A master that moves to another host and keeps its port is not noticed, as before 2.8.1."""

    def same_address(self, s: Sentinel, hello: Hello) -> bool:
        return True


@frozen
class Misled(Sentinel):
    """A sentinel whose file may list the master as a replica of itself."""

    lists_master: bool = durable(False)


@frozen
class ListsMasterAsReplica(RedisSentinel):
    """The file that is written during a failover lists the promoted replica as a replica of itself,
    as before 2.8.22 and 3.0.4."""

    def initial(self, id: Id) -> Process:
        s = super().initial(id)
        return Misled(s.id, s.master, s.known) if isinstance(s, Sentinel) else s

    def recognise(self, s: Sentinel) -> Sentinel:
        after = super().recognise(s)
        assert isinstance(after, Misled)
        return evolve(after, lists_master=True)

    def switch(self, s: Sentinel, master: Id) -> Sentinel:
        after = super().switch(s, master)
        assert isinstance(after, Misled)
        return evolve(after, lists_master=False)

    def command(self, s: Process) -> Command | Info:
        found = super().command(s)
        if isinstance(found, Command) and isinstance(s, Misled) and s.lists_master:
            return evolve(found, other=s.master) if s.failover is NONE else found
        return found

    def lists(self, one: Command, id: Id) -> bool:
        return super().lists(one, id) or one.other == one.master


# -- repairs that no version has, or not as the only way -----------------------------------


@frozen
class CountsOwnEpoch(RedisSentinel):
    """Votes count only in the epoch in which the failover was started (pull request 2230)."""

    def counted(self, s: Sentinel) -> int:
        return s.failover_epoch


@frozen
class KnowsAll(RedisSentinel):
    """The number of voters is configured, not discovered."""

    def needed(self, s: Sentinel, heard: int) -> int:
        return max(self.nodes // 2 + 1, self.quorum)


@frozen
class ReplicasWithoutFile(RedisSentinel):
    """Only the master has a file, and a replica restarts empty. No rule of Redis is changed."""

    def kept(self, s: Instance) -> tuple[int, ...]:
        return (len(s.writes),) if s.replica_of is None else (0,)


@frozen
class RefusesNeverSynced(ReplicasWithoutFile):
    """A replica that has not been connected to its master since it was started is not promoted."""

    def electable(self, s: Sentinel, id: Id, info: Info) -> bool:
        return info.synced and super().electable(s, id, info)

    def promoted(self, s: Instance) -> Instance:
        return super().promoted(s) if s.synced else s


@frozen
class PausesMaster(RedisSentinel):
    """SENTINEL FAILOVER pauses writes until a replica has caught up, like COORDINATED in Valkey 9.
    A master whose process is paused counts as not synchronised."""

    @poll(reply=RedisSentinel.command, when=lambda s: s.replica_of is None and s.synced)
    def pause(self, s: Instance, replies: dict[Id, Command | Info]) -> Outcomes:
        """FAILOVER: take no more writes."""
        commands = (one for one in replies.values() if isinstance(one, Command))
        asked = any(one.failover is SELECT_SLAVE and one.master == s.id for one in commands)
        return Outcome(evolve(s, synced=False)) if asked else ()

    def takes_writes(self, s: Instance) -> bool:
        return s.synced and super().takes_writes(s)

    @poll(reply=RedisSentinel.info, when=lambda s: s.failover is SELECT_SLAVE)
    def select_replica(self, s: Sentinel, replies: dict[Id, Info]) -> Outcomes:
        master = replies.get(s.master)
        if master is None or master.synced:
            return ()
        whole = {id: one for id, one in replies.items() if one.offset >= master.offset}
        return super().select_replica(s, whole) if len(whole) > 1 else ()


@frozen
class EndsFailover(RedisSentinel):
    """A failover ends after failover-timeout even if the promoted replica does not answer."""

    @poll(reply=RedisSentinel.info, when=lambda s: s.failover is RECONF_SLAVES)
    def failover_end(self, s: Sentinel, replies: dict[Id, Info]) -> Outcomes:
        return Outcome(self.switch(s, s.master))

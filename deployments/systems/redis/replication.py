"""Settings outside the models that interrupt replication, or lose data after a failover."""

import re
from collections.abc import Iterator, Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Denial, Diagnostic
from splitbrain.configuration.rules.assumptions import (
    FALSE_FAILOVER,
    LOSES_DATA,
    NO_COPY,
    NO_FAILOVER,
    SEARCHED,
    SECOND_WRITER,
)
from splitbrain.configuration.rules.inputs import (
    known_text,
    require_known,
)
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.settings import Setting
from splitbrain.systems.redis.roles import at_address, is_sentinel, master_of
from splitbrain.systems.redis.settings import argument, last, named, words

_UNITS = {"": 1, "b": 1, "k": 10**3, "m": 10**6, "g": 10**9, "kb": 2**10, "mb": 2**20, "gb": 2**30}
_REPLICA_BUFFER = 256 * 2**20
#: Sentinels and cluster nodes ping their peers about once a second.
_PING_PERIOD = 1000


def findings(servers: Sequence[Node]) -> Iterator[Diagnostic]:
    """Yield the warnings for timeouts, limits and chains of replicas."""
    instances = [node for node in servers if not is_sentinel(node)]
    for node in servers:
        for line in named(node, "sentinel down-after-milliseconds", "cluster-node-timeout"):
            yield from _short_delay_starts_failover(line)
    for node in instances:
        yield from _idle_link_times_out(node)
        yield from _replica_buffer_overflows(node)
        yield from _all_replicas_count_as_stale(node)
        yield from _minimum_of_replicas_is_disabled(node)
        yield from _demoted_master_accepts_writes(node)
        yield from _chained_replica_is_never_promoted(node, instances)
        yield from _promoted_replica_evicts_keys(node, instances)


@rule(FALSE_FAILOVER)
def _short_delay_starts_failover(line: Setting) -> Iterator[Diagnostic]:
    """A healthy master is replaced between two pings."""
    if 0 < _amount(line) < _PING_PERIOD:
        message = (
            f"{line.name} is {_amount(line)} ms, so a short delay starts a failover, which"
            " can lose the last writes"
        )
        yield Diagnostic("redis/short-timeout", "warning", line.place, message, "Set 5000.")


def _amount(line: Setting | None, at: int = -1, default: int = -1) -> int:
    """Return a number with an optional unit of memory, or else -1. Raises if it is unknown."""
    if line is None:
        return default
    require_known(argument(line, at))
    arguments = " ".join(words(line)).lower().split()
    match = re.fullmatch(r"(\d{1,18})([kmg]?b?)", "".join(arguments[at:][:1]))
    return int(match[1]) * _UNITS[match[2]] if match else -1


def _warning(line: Setting, message: str, fix: str, denies: Denial | None = None) -> Diagnostic:
    return Diagnostic(
        "redis/replication-setting", "warning", line.place, message, fix, denies=denies
    )


@rule(NO_COPY)
def _idle_link_times_out(node: Node) -> Iterator[Diagnostic]:
    """A replica drops its link between two pings of its master."""
    timeout = last(node, "repl-timeout")
    period = last(node, "repl-ping-replica-period")
    if (line := timeout or period) and 0 < _amount(timeout, -1, 60) <= _amount(period, -1, 10):
        message = "repl-timeout does not exceed repl-ping-replica-period, so idle links time out"
        yield _warning(line, message, "Set repl-timeout 60 and repl-ping-replica-period 10.")


@rule(NO_COPY)
def _replica_buffer_overflows(node: Node) -> Iterator[Diagnostic]:
    """The master disconnects a replica before it has synchronised."""
    limits = named(node, "client-output-buffer-limit")
    of_replicas = [s for s in limits if re.match(r"(?i)replica|slave", " ".join(words(s)))]
    if of_replicas:
        line = of_replicas[-1]
        if 0 < _amount(line, 1) < _REPLICA_BUFFER // 2:
            message = (
                "client-output-buffer-limit for replicas is far below the default of 256mb; under"
                " load they are disconnected, and may never finish a synchronisation"
            )
            yield _warning(line, message, "Raise it.")


@rule(NO_FAILOVER)
def _all_replicas_count_as_stale(node: Node) -> Iterator[Diagnostic]:
    """Detecting a master's failure takes longer than its replicas stay eligible."""
    factor = last(node, "cluster-replica-validity-factor")
    if factor and _amount(factor) in (1, 2):
        message = f"with so low a {factor.name}, every replica may count as too old to take over"
        yield _warning(factor, message, "Set 10, or 0 for no limit.", denies=NO_FAILOVER)


@rule(SEARCHED)
def _minimum_of_replicas_is_disabled(node: Node) -> Iterator[Diagnostic]:
    """A master without replicas keeps accepting writes."""
    lag = last(node, "min-replicas-max-lag")
    if lag and _amount(lag) == 0 and _amount(last(node, "min-replicas-to-write")) > 0:
        message = "min-replicas-max-lag 0 disables min-replicas-to-write"
        yield _warning(lag, message, "Set min-replicas-max-lag 10.", denies=SEARCHED)


@rule(SECOND_WRITER)
def _demoted_master_accepts_writes(node: Node) -> Iterator[Diagnostic]:
    """Clients keep writing to a former master."""
    if (line := last(node, "replica-read-only")) and known_text(line) == "no":
        message = (
            f"with {line.name} no, clients that stay connected to a demoted master keep writing,"
            " and those writes are lost"
        )
        yield _warning(line, message, "Remove it.", denies=SECOND_WRITER)


def _master(node: Node, instances: Sequence[Node]) -> Node | None:
    """Return the other instance that a node replicates, if its address leads to only one."""
    address = master_of(node)
    masters = at_address(instances, address) if address else []
    return masters[0] if len(masters) == 1 and masters[0] is not node else None


@rule(NO_COPY)
def _chained_replica_is_never_promoted(
    node: Node, instances: Sequence[Node]
) -> Iterator[Diagnostic]:
    """The sentinels know only the master's own replicas."""
    line = last(node, "replicaof")
    master = _master(node, instances)
    if line and master and _master(master, instances):
        message = (
            "this instance replicates a replica, so the sentinels do not discover or promote it"
        )
        yield _warning(line, message, "Replicate the master.")


@rule(LOSES_DATA)
def _promoted_replica_evicts_keys(node: Node, instances: Sequence[Node]) -> Iterator[Diagnostic]:
    """A replica has less memory than the data of its master needs."""
    memory = last(node, "maxmemory")
    master = _master(node, instances)
    of_master = last(master, "maxmemory") if master else None
    if not (memory and of_master) or memory.text == of_master.text:
        return
    if 0 < _amount(memory) < _amount(of_master):
        message = "maxmemory is below the master's, so after a failover keys may be evicted"
        yield _warning(memory, message, "Give all instances the same maxmemory.", denies=LOSES_DATA)

"""Settings outside the models that interrupt replication, or lose data after a failover."""

import re
from collections.abc import Iterator, Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Denial, Diagnostic
from splitbrain.configuration.rules.assumptions import (
    LOSES_DATA,
    NO_FAILOVER,
    SEARCHED,
    SECOND_WRITER,
)
from splitbrain.configuration.settings import Setting
from splitbrain.models.systems.redis.roles import at_address, is_sentinel, master_of
from splitbrain.models.systems.redis.settings import last, named, words

_UNITS = {"": 1, "b": 1, "k": 10**3, "m": 10**6, "g": 10**9, "kb": 2**10, "mb": 2**20, "gb": 2**30}
_REPLICA_BUFFER = 256 * 2**20
#: Sentinels and cluster nodes ping their peers about once a second.
_PING_PERIOD = 1000


def findings(servers: Sequence[Node]) -> Iterator[Diagnostic]:
    """Yield the warnings for timeouts, limits and chains of replicas."""
    instances = [node for node in servers if not is_sentinel(node)]
    for node in servers:
        for line in named(node, "sentinel down-after-milliseconds", "cluster-node-timeout"):
            if 0 < _amount(line) < _PING_PERIOD:
                message = (
                    f"{line.name} is {_amount(line)} ms, so a short delay starts a failover, which"
                    " can lose the last writes"
                )
                yield Diagnostic("redis/short-timeout", "warning", line.place, message, "Set 5000.")
    for node in instances:
        yield from _link(node)
        yield from _relation(node, instances)


def _amount(line: Setting | None, at: int = -1, default: int = -1) -> int:
    """Return a number with an optional unit of memory, or -1 if it is unresolved."""
    if line is None:
        return default
    arguments = " ".join(words(line)).lower().split()
    match = re.fullmatch(r"(\d{1,18})([kmg]?b?)", "".join(arguments[at:][:1]))
    return int(match[1]) * _UNITS[match[2]] if match else -1


def _warning(line: Setting, message: str, fix: str, denies: Denial | None = None) -> Diagnostic:
    return Diagnostic(
        "redis/replication-setting", "warning", line.place, message, fix, denies=denies
    )


def _link(node: Node) -> Iterator[Diagnostic]:
    timeout = last(node, "repl-timeout")
    period = last(node, "repl-ping-replica-period")
    if (line := timeout or period) and 0 < _amount(timeout, -1, 60) <= _amount(period, -1, 10):
        message = "repl-timeout does not exceed repl-ping-replica-period, so idle links time out"
        yield _warning(line, message, "Set repl-timeout 60 and repl-ping-replica-period 10.")
    limits = named(node, "client-output-buffer-limit")
    for line in [s for s in limits if re.match(r"(?i)replica|slave", " ".join(words(s)))][-1:]:
        if 0 < _amount(line, 1) < _REPLICA_BUFFER // 2:
            message = (
                "client-output-buffer-limit for replicas is far below the default of 256mb; under"
                " load they are disconnected, and may never finish a synchronisation"
            )
            yield _warning(line, message, "Raise it.")
    factor = last(node, "cluster-replica-validity-factor")
    if factor and _amount(factor) in (1, 2):
        message = f"with so low a {factor.name}, every replica may count as too old to take over"
        yield _warning(factor, message, "Set 10, or 0 for no limit.", denies=NO_FAILOVER)
    lag = last(node, "min-replicas-max-lag")
    if lag and _amount(lag) == 0 and _amount(last(node, "min-replicas-to-write")) > 0:
        message = "min-replicas-max-lag 0 disables min-replicas-to-write"
        yield _warning(lag, message, "Set min-replicas-max-lag 10.", denies=SEARCHED)
    if (line := last(node, "replica-read-only")) and line.text.lower() == "no":
        message = (
            f"with {line.name} no, clients that stay connected to a demoted master keep writing,"
            " and those writes are lost"
        )
        yield _warning(line, message, "Remove it.", denies=SECOND_WRITER)


def _relation(node: Node, instances: Sequence[Node]) -> Iterator[Diagnostic]:
    address = master_of(node)
    line = last(node, "replicaof")
    masters = at_address(instances, address) if address else []
    if not line or len(masters) != 1 or masters[0] is node:
        return
    above = master_of(masters[0])
    if above and len(top := at_address(instances, above)) == 1 and top != masters:
        message = (
            "this instance replicates a replica, so the sentinels do not discover or promote it"
        )
        yield _warning(line, message, "Replicate the master.")
    memory = last(node, "maxmemory")
    if memory and 0 < _amount(memory) < _amount(last(masters[0], "maxmemory")):
        message = "maxmemory is below the master's, so after a failover keys may be evicted"
        yield _warning(memory, message, "Give all instances the same maxmemory.", denies=LOSES_DATA)

"""Explanations, fixes and warnings for Redis Sentinel."""

from collections.abc import Iterator, Sequence
from itertools import permutations, starmap

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.rules.assumptions import (
    APART,
    NO_COPY,
    NO_COPY_BACK,
    NO_FAILOVER,
    NOT_A_QUESTION,
    SEARCHED,
    SECOND_WRITER,
)
from splitbrain.configuration.rules.inputs import (
    known_text,
    require_address,
    require_comparable,
)
from splitbrain.configuration.rules.quorum import Member, is_local, voter_warnings
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.scenarios import STABLE_LEADER, TWO_DOWN, Violation
from splitbrain.configuration.settings import ON_DOCKER
from splitbrain.configuration.system import CheckSpec, Fix, Values
from splitbrain.systems.redis.access import replication_denied, without_channel
from splitbrain.systems.redis.advice import (
    AVAILABILITY,
    acl_cause,
    data_fixes,
    explain_replicas,
    explain_safety,
    finding,
)
from splitbrain.systems.redis.roles import is_service_name
from splitbrain.systems.redis.searches import profiles
from splitbrain.systems.redis.sentinel.monitors import MasterView
from splitbrain.systems.redis.sentinel.scenarios import votes_needed
from splitbrain.systems.redis.settings import MONITOR, argument, last, named, release, words
from splitbrain.traces.wording.scope import amount

#: The interval, in milliseconds, at which a sentinel polls the replica that it promotes.
_INFO_PERIOD = 1000
_LOW_QUORUM = "with quorum 1, one sentinel can replace a master that all others still reach"
_CREDENTIALS = (
    "sentinel auth-pass does not match requirepass",
    "give sentinel auth-pass and requirepass the same value on every node",
)
#: The problem and the fix, by the directive that causes it.
_CAUSES = {
    "rename-command": (
        "rename-command hides a command that the sentinels send",
        "remove this rename-command, or map it with sentinel rename-command on every sentinel",
    ),
    "myid": (
        "sentinel myid is the same on every node",
        "delete sentinel myid from the copied file",
    ),
}


def _cause(spec: CheckSpec, parameter: str) -> tuple[str, str]:
    if cause := acl_cause(spec, parameter):
        return cause, "correct the ACL user"
    value = spec.parameters.get(parameter)
    directive = value.origin.text.partition(" (")[0] if value else ""
    return _CAUSES.get(directive.removeprefix("sentinel "), _CREDENTIALS)


def _barred(values: Values) -> list[bool]:
    return [node["replica_priority"] == "0" for node in profiles(values, ["replica_priority"])[1:]]


def explain(spec: CheckSpec, violation: Violation) -> Diagnostic | None:
    """Name the setting behind a violation."""
    values = violation.values
    two_masters = violation.property in ("one_master_after_healing", "no_lasting_second_master")
    if two_masters and violation.scenario == "restart-all":
        message = (
            "a replaced master restarts as a master, and accepts writes beside the new one until a"
            " sentinel is up to demote one of them"
        )
        return finding(spec, "unwatched-master", "", message, "Start the sentinels first.")
    if violation.property == STABLE_LEADER:
        return finding(spec, "sentinel-low-quorum", "quorum", _LOW_QUORUM)
    if violation.property not in AVAILABILITY:
        return explain_safety(spec, violation)
    if not values["same_master"]:
        message = "this sentinel monitors a replica, and keeps sending clients to it"
        return finding(spec, "sentinel-address", "same_master", message)
    if violation.scenario == "startup" or not values["replicas"]:
        return explain_replicas(spec, violation)
    if values["isolated"]:
        message = f"{_cause(spec, 'isolated')[0]}, so the sentinels never agree on a new master"
        return finding(spec, "sentinel-isolated", "isolated", message)
    if "no" in values["accepts_commands"]:
        message = f"{_cause(spec, 'accepts_commands')[0]}, so a failover never completes"
        return finding(spec, "sentinel-access", "accepts_commands", message)
    if all(_barred(values)):
        message = "every replica has replica-priority 0, so a failed master is never replaced"
        return finding(spec, "replica-priority", "replica_priority", message)
    if votes_needed(values) >= values["nodes"]:
        return _explain_quorum(spec, values)
    if violation.scenario == TWO_DOWN and votes_needed(values) > values["nodes"] - 2:
        message = (
            f"a failover needs {votes_needed(values)} of"
            f" {amount(values['nodes'], 'sentinels')}, so none"
            " happens if two fail with the master"
        )
        return finding(spec, "sentinel-quorum", "quorum", message)
    return explain_replicas(spec, violation)


def _explain_quorum(spec: CheckSpec, values: Values) -> Diagnostic:
    nodes = values["nodes"]
    quorum = values["quorum"]
    effect = "no failover happens if a sentinel fails with the master"
    if votes_needed(values) > nodes:
        effect = "a failed master is never replaced"
    if quorum > nodes or quorum == nodes > 2:
        parameter = "quorum"
        cause = f"the quorum is {quorum} of {amount(nodes, 'sentinels')}"
    elif values["phantoms"]:
        known = nodes + values["phantoms"]
        parameter = "phantoms"
        running = "1 sentinel runs" if nodes == 1 else f"{nodes} sentinels run"
        cause = f"{running}, but {known} count as voters"
    else:
        needed = "the only sentinel" if nodes == 1 else "both sentinels"
        parameter = "nodes"
        cause = f"a majority needs {needed}"
    return finding(spec, "sentinel-quorum", parameter, f"{cause}, so {effect}")


def fixes(spec: CheckSpec, values: Values) -> Iterator[Fix]:
    """Yield candidate fixes, smallest first."""
    nodes = values["nodes"]
    if nodes < 3:
        yield Fix(
            {"nodes": 3, "quorum": 2}, "run 3 sentinels with quorum 2", spec.location("nodes")
        )
    elif values["quorum"] > (majority := nodes // 2 + 1):
        text = f"set the quorum of sentinel monitor to {majority} on every sentinel"
        yield Fix({"quorum": majority}, text, spec.location("quorum"))
    for parameter, sound, text in (
        ("phantoms", 0, "run SENTINEL RESET on each sentinel in turn"),
        ("same_master", True, "monitor the master's address on every sentinel"),
        ("isolated", 0, _cause(spec, "isolated")[1]),
        ("accepts_commands", "yes", _cause(spec, "accepts_commands")[1]),
    ):
        if values[parameter] != sound:
            yield Fix({parameter: sound}, text, spec.location(parameter))
    if any(_barred(values)):
        text = "set replica-priority 100 on every data node"
        yield Fix({"replica_priority": "100"}, text, spec.location("replica_priority"))
    yield from data_fixes(spec, values)


def warnings(
    views: Sequence[MasterView], nodes: Sequence[Node], sentinels: int, quorum: int
) -> Iterator[Diagnostic]:
    """Yield the risks that the table does not show. `sentinels` is 0 if their number is unknown."""
    first = views[0]
    place = views[0].line.place
    if sentinels > 2:
        known = sorted({address for view in views for address in view.known("known-sentinel")})
        members = [Member(host, port, place) for host, port in known]
        members += [Member("", "", place)] * sentinels
        yield from voter_warnings(members[:sentinels], "sentinels")
    yield from _one_sentinel_starts_failover(first, sentinels, quorum)
    yield from _masters_share_epoch(first)
    yield from _failover_times_out(first)
    yield from _former_master_cannot_authenticate(nodes)
    yield from _replicas_reject_each_other(nodes)
    yield from _passwords_differ(views, nodes)
    yield from _sentinels_never_meet(first, nodes[0])
    yield from _master_has_loopback_address(first)
    yield from _sentinel_rejects_host_name(first)
    yield from _stopped_master_loses_its_name(first)
    yield from _master_is_its_own_replica(views)


@rule(SEARCHED)
def _one_sentinel_starts_failover(
    first: MasterView, sentinels: int, quorum: int
) -> Iterator[Diagnostic]:
    """A single sentinel that loses contact replaces a healthy master."""
    place = first.line.place
    if quorum == 1 and sentinels != 1:
        yield Diagnostic("redis/sentinel-low-quorum", "warning", place, _LOW_QUORUM)


@rule(SECOND_WRITER)
def _masters_share_epoch(first: MasterView) -> Iterator[Diagnostic]:
    """Votes for the failover of one master count for that of another."""
    place = first.line.place
    if len(masters := named(first.node, MONITOR)) > 1 and masters[0] is first.line:
        message = (
            f"{len(masters)} masters share one epoch, so simultaneous failovers can elect two leaders"
            " (redis-sentinel/votes-of-another-epoch)"
        )
        yield Diagnostic("redis/sentinel-shared-epoch", "warning", place, message)


@rule(NO_FAILOVER)
def _failover_times_out(first: MasterView) -> Iterator[Diagnostic]:
    """A sentinel abandons each failover before it sees the promotion."""
    timeout = first.option("failover-timeout")
    if (
        timeout
        and known_text(argument(timeout, 1)).isdecimal()
        and int(words(timeout)[1]) <= _INFO_PERIOD
    ):
        message = "failover-timeout can expire before the promotion is observed"
        yield Diagnostic("redis/sentinel-timeout", "warning", timeout.place, message, "Set 180000.")


@rule(NO_COPY_BACK)
def _former_master_cannot_authenticate(nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """The first master never replicates its successor."""
    if line := replication_denied(nodes[0], nodes[1]):
        message = "the master has no matching masterauth, so it cannot replicate after a failover"
        fix = "Set masterauth on the master too."
        yield Diagnostic(
            "redis/replication-auth", "warning", line.place, message, fix, denies=NO_COPY_BACK
        )


@rule(NO_COPY)
def _replicas_reject_each_other(nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """A promoted replica gets no replicas."""
    denials = starmap(replication_denied, permutations(nodes[1:], 2))
    if line := next(filter(None, denials), None):
        message = (
            "the replicas' masterauth does not match their requirepass, so none can replicate the"
            " one that is promoted"
        )
        fix = "Set both on every instance."
        yield Diagnostic("redis/replication-auth", "warning", line.place, message, fix)


@rule()
def _passwords_differ(views: Sequence[MasterView], nodes: Sequence[Node]) -> list[Diagnostic]:
    """An instance rejects a replica or a sentinel. The search covers this for known passwords."""
    offered = [last(node, "masterauth") for node in nodes if not named(node, "masteruser")]
    offered += [view.option("auth-pass") for view in views if not view.option("auth-user")]
    for required in filter(None, (last(node, "requirepass") for node in nodes)):
        for password in filter(None, offered):
            require_comparable([argument(required, -1), argument(password, -1)])
    return []


@rule(APART)
def _sentinels_never_meet(first: MasterView, master: Node) -> Iterator[Diagnostic]:
    """The sentinels may not use the channel on which they announce themselves."""
    if line := without_channel(master, first.option("auth-user")):
        message = (
            "since Redis 7, this user may not use the channel __sentinel__:hello, so the sentinels"
            " never discover each other"
        )
        fix = "Add &__sentinel__:hello."
        yield Diagnostic("redis/sentinel-access", "warning", line.place, message, fix)


@rule(APART)
def _master_is_its_own_replica(views: Sequence[MasterView]) -> Iterator[Diagnostic]:
    """A sentinel lists the master among its replicas.

    Sentinel never records this itself: it is left over when only the monitor line is edited.
    """
    for view in views:
        for line in view.options("known-replica", "known-slave"):
            require_address(view.node, line)
            if tuple(word.lower() for word in words(line)[1:]) == view.address:
                message = (
                    f"{line.name} lists the master, so the sentinel makes it a replica of itself"
                )
                fix = "Stop the sentinel and delete the line."
                yield Diagnostic("redis/sentinel-address", "warning", line.place, message, fix)


@rule(NOT_A_QUESTION)
def _master_has_loopback_address(monitor: MasterView) -> Iterator[Diagnostic]:
    """The sentinels send remote clients to their own hosts."""
    host = monitor.address[0]
    place = monitor.line.place
    if is_local(host):
        message = (
            f"the master's address {host} is unusable for clients and sentinels on other hosts"
        )
        yield Diagnostic("redis/sentinel-address", "warning", place, message, denies=NOT_A_QUESTION)


def _resolves_names(node: Node) -> bool:
    return known_text(last(node, "sentinel resolve-hostnames")) not in ("", "no")


@rule(APART)
def _sentinel_rejects_host_name(monitor: MasterView) -> Iterator[Diagnostic]:
    """A sentinel exits because its master's address is a name."""
    host = monitor.address[0]
    node = monitor.node
    place = monitor.line.place
    if node.fragment or node.volume or release(node) < (6, 2):
        return
    if (is_service_name(host) or host == "localhost") and not _resolves_names(node):
        message = (
            "since 6.2, Sentinel does not start with a host name unless resolve-hostnames is on"
        )
        fix = "Add: sentinel resolve-hostnames yes"
        # A public image without a version is pulled in its current release.
        if node.image and node.image.complete:
            yield Diagnostic("network/name-not-resolved", "error", place, message, fix)
        else:
            yield Diagnostic("redis/sentinel-address", "warning", place, message, fix)


@rule(NO_FAILOVER)
def _stopped_master_loses_its_name(monitor: MasterView) -> Iterator[Diagnostic]:
    """The sentinels block on the name of the failed master."""
    host = monitor.address[0]
    node = monitor.node
    place = monitor.line.place
    docker = node.workload.private_network and node.workload.platform in ON_DOCKER
    if docker and is_service_name(host) and release(node) >= (6, 2) and _resolves_names(node):
        message = (
            f"Docker removes the name {host} when its container stops; Sentinel's look-ups of it"
            " then block, which can keep it in TILT mode and prevent the failover"
        )
        yield Diagnostic(
            "redis/sentinel-address",
            "warning",
            place,
            message,
            "Use a fixed address.",
            denies=NO_FAILOVER,
        )

"""Warnings, explanations and fixes for Eureka."""

import re
from collections.abc import Iterator, Mapping, Sequence

from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.formats.spring import canonical
from splitbrain.configuration.rules.assumptions import (
    APART,
    SEARCHED,
)
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.scenarios import PARTIAL_PARTITION, Violation
from splitbrain.configuration.schema import Value
from splitbrain.configuration.system import CheckSpec, Fix, Values
from splitbrain.systems.eureka import pitfalls
from splitbrain.systems.eureka.servers import EurekaServer, is_misspelt_zone
from splitbrain.systems.eureka.settings import (
    COMPARES,
    HOST,
    MY_URL,
    PRESERVATION,
    URLS,
    ZONES,
)
from splitbrain.systems.eureka.topology import PeerTopology

RULES = {
    "eureka/above-threshold": "Too few instances are unreachable to start self-preservation.",
    "eureka/missing-peer": "A server does not list every other server.",
    "eureka/same-hostname": "A server skips a peer that has its own host name.",
    "eureka/not-forwarded": "A server misses the registrations at a peer that it cannot reach.",
    "eureka/self-preservation": "A partition evicts running instances.",
    "eureka/stale-data": "Heartbeats do not repair stale data.",
    "eureka/starts-empty": "A restarted server does not copy a peer's registry.",
    "eureka/unavailable-replica": "The dashboard shows a running peer as unavailable.",
    "eureka/zone-spelling": "The key defaultZone is misspelt.",
}
_OWN_NAMES = f"Give each server its own {HOST}, or set {MY_URL}."
_CONVERGENCE = ("registries_converge", "lookups_can_succeed", "quiet_registries_agree")


def missing_peers(servers: Sequence[EurekaServer], found: PeerTopology) -> Iterator[Diagnostic]:
    """Describe each pair of servers without replication from one to the other."""
    for index, server in enumerate(servers):
        own = found.addresses[index]
        for number, other in enumerate(found.addresses, 1):
            if number == index + 1 or number in found.peers[index]:
                continue
            if number in found.skipped[index]:
                message = (
                    f"{own} takes {other} for itself by its host name, so nothing is copied there"
                )
                yield Diagnostic("eureka/same-hostname", "error", server.place, message, _OWN_NAMES)
            else:
                message = (
                    f"{own} does not list {other if other != own else 'its other replicas'}, and"
                    " replication is not forwarded, so its registrations never arrive there"
                )
                fix = "List all other servers on every server."
                yield Diagnostic("eureka/missing-peer", "error", server.place, message, fix)


def warnings(
    servers: Sequence[EurekaServer], parameters: Mapping[str, Value]
) -> Iterator[Diagnostic]:
    """Yield the warnings that do not depend on a search."""
    yield from _misspelt_zone_is_ignored(servers)
    yield from dict.fromkeys(pitfalls.warnings(servers))
    if parameters["nodes"].value == 1:
        yield from _intended_peer_runs_alone(servers[0])
    yield from _server_restarts_empty(parameters)


@rule(SEARCHED)
def _misspelt_zone_is_ignored(servers: Sequence[EurekaServer]) -> Iterator[Diagnostic]:
    """A server replicates to none of the peers that it lists under default-zone."""
    settings = (s for server in servers for s in server.node.document.settings.values())
    for setting in dict.fromkeys(filter(is_misspelt_zone, settings)):
        message = f"{setting.name} has no effect, because zone names are taken literally"
        yield Diagnostic(
            "eureka/zone-spelling", "warning", setting.place, message, "Write defaultZone."
        )


@rule(SEARCHED)
def _server_restarts_empty(parameters: Mapping[str, Value]) -> Iterator[Diagnostic]:
    """A restarted server answers before it has a registry."""
    retries = parameters.get("registry_sync_retries")
    if retries and retries.place and not retries.value:
        message = (
            "a restarted server copies nothing, and lists no instance until the next heartbeats"
        )
        fix = "Leave register-with-eureka, fetch-registry and registry-sync-retries at their defaults."
        yield Diagnostic("eureka/starts-empty", "warning", retries.place, message, fix)


@rule(APART)
def _intended_peer_runs_alone(server: EurekaServer) -> Iterator[Diagnostic]:
    """A server has no peers, although its settings suggest that it should."""
    used = server.lists()
    for key, setting in server.node.document.settings.items():
        if setting in used or is_misspelt_zone(setting):
            continue
        if key.startswith(canonical(URLS)) and setting.text not in [s.text for s in used]:
            message = f"{setting.name} has no effect: its zone is not among {ZONES}REGION"
            fix = "List the zones of all servers there."
            yield Diagnostic("eureka/missing-peer", "warning", setting.place, message, fix)
        elif key.endswith("defaultzone") and not used:
            message = f"{setting.name} has no effect, so the server has no peers"
            fix = f"Write {URLS}defaultZone."
            yield Diagnostic("eureka/zone-spelling", "warning", setting.place, message, fix)
    if used and re.fullmatch(r"(?:peer|replica)[-_]?\d+", name := server.node.workload.name):
        message = f"{name} lists only itself, so it copies its registrations nowhere"
        fix = "List all other servers."
        yield Diagnostic("eureka/missing-peer", "warning", server.place, message, fix)


def explain(spec: CheckSpec, violation: Violation) -> Diagnostic | None:
    """Name the setting behind a violation."""
    values = violation.values
    if violation.property == "live_instances_stay" and not values["enable_self_preservation"]:
        gap = "a partition" if "partition" in violation.scenario else "a gap in heartbeats"
        message = f"{PRESERVATION} is false, so {gap} longer than a lease evicts running instances"
        place = spec.location("enable_self_preservation")
        return Diagnostic("eureka/self-preservation", "error", place, message, "Set it to true.")
    if violation.property == "live_instances_stay":
        message = "self-preservation does not start while renewals stay above its threshold"
        return Diagnostic("eureka/above-threshold", "error", spec.place, message)
    if violation.property in _CONVERGENCE and not values["peers_found"]:
        message = (
            "the servers share a host name and take each other for themselves, so nothing is copied"
        )
        return Diagnostic("eureka/same-hostname", "error", spec.place, message, _OWN_NAMES)
    if violation.property in _CONVERGENCE and values["peers"]:
        cause: Diagnostic | None = spec.context
        return cause
    if violation.property == "lookups_can_succeed" and violation.scenario == PARTIAL_PARTITION:
        message = (
            "replication is not forwarded, so a server misses the instances of an unreachable peer"
        )
        return Diagnostic("eureka/not-forwarded", "error", spec.place, message)
    stale = violation.property in ("registries_converge", "heartbeats_bring_newer_data")
    if stale and not values["sync_when_timestamp_differs"]:
        message = f"{COMPARES} is false, so a server that misses an update keeps the old data"
        place = spec.location("sync_when_timestamp_differs")
        return Diagnostic("eureka/stale-data", "error", place, message, "Set it to true.")
    return None


def fixes(spec: CheckSpec, values: Values) -> Iterator[Fix]:
    """Yield the changes that may remove an error."""
    for parameter, value, text in (
        ("enable_self_preservation", True, f"set {PRESERVATION} to true"),
        ("sync_when_timestamp_differs", True, f"set {COMPARES} to true"),
        ("peers_found", True, f"give each server its own {HOST}"),
        ("peers", "", "list all other servers on every server, each by a host name of its own"),
    ):
        if values[parameter] != value:
            cause = spec.context if parameter == "peers" else None
            yield Fix(
                {parameter: value}, text, cause.location if cause else spec.location(parameter)
            )

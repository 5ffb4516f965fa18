"""Settings with which the members of a replica set cannot reach or authenticate each other."""

import re
from collections.abc import Iterator
from contextlib import suppress
from itertools import chain, islice

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import Diagnostic, InputError
from splitbrain.configuration.facts import Address, Directory, Facts
from splitbrain.configuration.formats.javascript_values import GAP
from splitbrain.configuration.rules.assumptions import NO_REJOIN
from splitbrain.configuration.rules.causes import finding
from splitbrain.configuration.rules.pitfalls import plain
from splitbrain.configuration.rules.reachability import is_bridged, is_loopback, is_remote_ip
from splitbrain.configuration.system import Values
from splitbrain.configuration.versions import Release
from splitbrain.models.systems.mongodb import concerns
from splitbrain.models.systems.mongodb.config import read_members
from splitbrain.models.systems.mongodb.images import BITNAMI, OFFICIAL, mode
from splitbrain.models.systems.mongodb.replica_sets import ReplicaSet, replica_sets
from splitbrain.models.systems.mongodb.settings import ENGINE, PATH, SCHEMA, last, port
from splitbrain.models.systems.mongodb.shell import RECONFIG, Script

_RENAMED = (
    "the member is listed under its container's generated name or address, so a new container with"
    " the same data is not in the replica set"
)


def facts(cluster: Cluster, given: Values) -> Iterator[Facts]:
    """Yield the facts about the servers of each replica set."""
    for name, found in replica_sets(cluster):
        members = read_members(found.config, concerns.release(found))
        listed = members if len(members) > 1 else ()
        remote = len({m.port for m in listed}) < len(listed) or any(
            is_remote_ip(m.host) for m in listed
        )
        # Beside running servers, a settings file that none of them reads decides nothing.
        for node in [node for node in found.servers if node.process] or found.servers:
            yield Facts(
                node,
                tuple(_listeners(node)),
                peers=tuple(
                    Address(m.host * (GAP not in m.host), m.port, m.place, "the replica set")
                    for m in listed
                ),
                remote=remote and not any(is_loopback(member.host) for member in listed),
                directories=tuple(_directories(node)),
                # Since 5.0, also a set of one member needs its key file to start.
                refusals=tuple(_authentication(node) if listed or _release(node) >= (5,) else ()),
                group=name,
            )


def _release(node: Node) -> Release:
    return node.workload.release if node.workload.version or node.image is OFFICIAL else ()


def _listeners(node: Node) -> Iterator[Address]:
    bind = last(node, "net.bindIp bind_ip net.bindIpAll bind_ip_all")
    process = node.process
    direct = process and process.overrides_entrypoint and process.program == "mongod"
    if bind:
        for host in re.split(r"\s*,\s*", bind.text):
            yield Address(host, port(node), bind.place, bind.name)
    elif direct and node.image is OFFICIAL and node.workload.release >= (3, 6):
        setting = "the default without the image's entry point"
        yield Address("localhost", port(node), node.place, setting)
    else:
        yield Address("", port(node), node.place, "")


def _directories(node: Node) -> Iterator[Directory]:
    with suppress(InputError):
        path = SCHEMA.value(node, PATH).value
        if SCHEMA.value(node, ENGINE).value not in ("inMemory", "ephemeralForTest"):
            yield Directory(
                path, SCHEMA.find(node, PATH), node.image is OFFICIAL and path == "/data/db"
            )


def own_names(found: ReplicaSet) -> Iterator[Diagnostic]:
    """Warn about the first member that lists itself under a name that does not last or resolve."""
    origin = found.origin
    servers = found.servers
    final = isinstance(origin, Script) and RECONFIG not in origin.commands
    if final and servers and found.config.get("_id").data == GAP:
        # rs.initiate() without a configuration takes a bound address, or else the host name.
        binds = (last(node, "net.bindIp bind_ip") for node in servers)
        if all(not b or b.text == "0.0.0.0" for b in binds) and all(map(_is_renamed, servers)):
            fix = "Give rs.initiate() the members, or set the container's hostname."
            yield finding(
                "network/generated-name",
                found.config.place,
                _RENAMED,
                fix,
                "warning",
                denies=NO_REJOIN,
            )
    yield from islice(chain.from_iterable(map(_advertised, servers)), 1)


def _advertised(node: Node) -> Iterator[Diagnostic]:
    """Bitnami's image lists a member under this variable, or else under its host name or address."""
    if not (node.process and (role := mode(node))):
        return
    variable = "MONGODB_ADVERTISED_HOSTNAME"
    workload = node.workload
    if not (setting := node.process.variable(variable)):
        if _is_renamed(node) and not any(map(is_remote_ip, workload.aliases)):
            yield finding(
                "network/generated-name",
                role.place,
                _RENAMED,
                f"Set {variable}.",
                "warning",
                denies=NO_REJOIN,
            )
    elif workload.default_bridge and plain(setting) == workload.name.lower() != workload.hostname:
        message = (
            f"{variable} is the container's name, which does not resolve on Docker's default"
            " network, so the member does not find itself"
        )
        yield finding(
            "network/default-bridge",
            setting.place,
            message,
            "Give it that name with --hostname.",
            "warning",
        )


def _is_renamed(node: Node) -> bool:
    """Whether a container's data outlasts its generated host name."""
    if node.workload.hostname or not is_bridged(node):
        return False
    try:
        return node.storage(SCHEMA.value(node, PATH).value).kind == "persistent"
    except InputError:
        return False


def _authentication(node: Node) -> Iterator[Diagnostic]:
    auth = last(node, "security.authorization auth noauth")
    internal = last(node, "security.keyFile keyFile security.clusterAuthMode clusterAuthMode")
    enabled = auth and auth.name != "noauth" and auth.text in ("enabled", "true")
    if auth and enabled and not internal and node.image is not BITNAMI:
        message = "authorization is enabled without a key file, so the members reject each other"
        yield finding(
            "security/no-key", auth.place, message, "Set security.keyFile on every member."
        )

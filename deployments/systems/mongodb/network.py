"""Settings with which the members of a replica set cannot reach or authenticate each other."""

import re
from collections.abc import Iterator

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.facts import Address, Directory, Facts
from splitbrain.configuration.formats.javascript_values import GAP
from splitbrain.configuration.rules.assumptions import APART, NO_REJOIN
from splitbrain.configuration.rules.causes import finding
from splitbrain.configuration.rules.inputs import require_address, require_known
from splitbrain.configuration.rules.pitfalls import plain
from splitbrain.configuration.rules.reachability import is_bridged, is_loopback, is_remote_ip
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.system import Values
from splitbrain.spec.releases import Release
from splitbrain.systems.mongodb.config import read_members
from splitbrain.systems.mongodb.facts import release
from splitbrain.systems.mongodb.images import BITNAMI, STANDARD, mode
from splitbrain.systems.mongodb.replica_sets import ReplicaSet, replica_sets
from splitbrain.systems.mongodb.settings import ENGINE, PATH, SCHEMA, data_path, last, port
from splitbrain.systems.mongodb.shell import RECONFIG, MongoScript

_ADVERTISED = "MONGODB_ADVERTISED_HOSTNAME"
_BIND_ALL = "net.bindIpAll bind_ip_all"
_BIND = f"net.bindIp bind_ip {_BIND_ALL}"
_USUAL = ("/data/db", "/data/configdb")
_RENAMED = (
    "the member is listed under its container's generated name or address, so a new container with"
    " the same data is not in the replica set"
)


def facts(cluster: Cluster, given: Values) -> Iterator[Facts]:
    """Yield the facts about the servers of each replica set."""
    for name, found in replica_sets(cluster):
        members = read_members(found.config, release(found))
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
                    Address("" if GAP in m.host else m.host, m.port, m.place, "the replica set")
                    for m in listed
                ),
                remote=remote and not any(is_loopback(member.host) for member in listed),
                directories=tuple(_directories(node)),
                # Since 5.0, also a set of one member needs its key file to start.
                refusals=tuple(
                    _authorization_lacks_a_key_file(node)
                    if listed or _release(node) >= (5,)
                    else ()
                ),
                group=name,
                address_settings=(last(node, _BIND), last(node, "net.port port")),
            )


def _release(node: Node) -> Release:
    return node.workload.release if node.workload.version or node.image in STANDARD else ()


def _listeners(node: Node) -> Iterator[Address]:
    bind = last(node, _BIND)
    process = node.process
    direct = process and process.overrides_entrypoint and process.program == "mongod"
    if bind and bind.name in _BIND_ALL.split():
        yield Address("", port(node), bind.place, bind.name)
    elif bind:
        for host in re.split(r"\s*,\s*", bind.text):
            yield Address(host, port(node), bind.place, bind.name)
    elif direct and node.image in STANDARD and node.workload.release >= (3, 6):
        setting = "the default without the image's entry point"
        yield Address("localhost", port(node), node.place, setting)
    else:
        yield Address("", port(node), node.place, "")


def _directories(node: Node) -> Iterator[Directory]:
    if SCHEMA.value(node, ENGINE).value in ("inMemory", "ephemeralForTest"):
        return
    setting = SCHEMA.find(node, PATH)
    yield Directory(setting.text if setting else data_path(node), setting, usual=_USUAL)


def own_names(found: ReplicaSet) -> Iterator[Diagnostic]:
    """Warn about the first member that lists itself under a name that does not last or resolve."""
    yield from _set_is_initiated_with_a_generated_name(found)
    warnings: list[Diagnostic] = []
    for node in found.servers:
        warnings += _member_advertises_a_generated_name(node)
        warnings += _member_cannot_resolve_its_own_name(node)
    by_rule = {warning.rule: warning for warning in reversed(warnings)}
    yield from by_rule.values()


@rule(NO_REJOIN)
def _set_is_initiated_with_a_generated_name(found: ReplicaSet) -> Iterator[Diagnostic]:
    """A new container with the same data is not in the replica set."""
    origin = found.origin
    servers = found.servers
    final = isinstance(origin, MongoScript) and RECONFIG not in origin.commands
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


@rule(NO_REJOIN)
def _member_advertises_a_generated_name(node: Node) -> Iterator[Diagnostic]:
    """A new container is not in the set: by default, Bitnami's image lists its name or address."""
    if not (node.process and (role := mode(node))) or node.process.variable(_ADVERTISED):
        return
    if not any(map(is_remote_ip, node.workload.aliases)) and _is_renamed(node):
        fix = f"Set {_ADVERTISED}."
        yield finding("network/generated-name", role.place, _RENAMED, fix, "warning", NO_REJOIN)


@rule(APART)
def _member_cannot_resolve_its_own_name(node: Node) -> Iterator[Diagnostic]:
    """On Docker's default network, a member does not find itself under its container's name."""
    workload = node.workload
    if not (node.process and mode(node) and workload.default_bridge):
        return
    setting = node.process.variable(_ADVERTISED)
    require_address(node, setting)
    if setting and plain(setting) == workload.name.lower() != workload.hostname:
        message = (
            f"{_ADVERTISED} is the container's name, which does not resolve on Docker's default"
            " network, so the member does not find itself"
        )
        fix = "Give it that name with --hostname."
        yield finding("network/default-bridge", setting.place, message, fix, "warning")


def _is_renamed(node: Node) -> bool:
    """Whether a container's data outlasts its generated host name."""
    if node.workload.hostname or not is_bridged(node):
        return False
    return node.storage(data_path(node)).kind == "persistent"


@rule(APART)
def _authorization_lacks_a_key_file(node: Node) -> Iterator[Diagnostic]:
    """The members cannot authenticate, and reject each other."""
    auth = last(node, "security.authorization auth noauth")
    internal = last(node, "security.keyFile keyFile security.clusterAuthMode clusterAuthMode")
    if not auth or auth.name == "noauth" or internal or node.image is BITNAMI:
        return
    require_known(auth)
    if auth.text in ("enabled", "true"):
        message = "authorization is enabled without a key file, so the members reject each other"
        yield finding(
            "security/no-key", auth.place, message, "Set security.keyFile on every member."
        )

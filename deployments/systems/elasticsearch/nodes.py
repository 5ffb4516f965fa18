"""The role, identity, storage and placement of nodes."""

from collections.abc import Sequence
from contextlib import suppress
from posixpath import dirname, join, normpath

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.conclusions import Membership
from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.process import Storage
from splitbrain.configuration.settings import Platform, Setting, boolean, items
from splitbrain.systems.elasticsearch import hosts, names
from splitbrain.systems.elasticsearch.images import data_directory
from splitbrain.systems.elasticsearch.settings import SCHEMA, enabled, known, listed


def eligible(node: Node) -> bool:
    """Whether a node is master-eligible. `node.client` counts only without `node.master`."""
    if roles := known(node, names.ROLES):
        return bool({"master", "cluster_manager"} & {*listed(roles)})
    master = known(node, names.MASTER)
    return boolean(master) if master else not enabled(node, names.CLIENT)


def may_be_eligible(node: Node) -> bool:
    """Whether a node is master-eligible, or its roles are unknown."""
    try:
        return eligible(node)
    except InputError:
        return True


def voting_only(node: Node) -> Setting | None:
    """Return the setting that makes a node voting-only, if there is one."""
    if roles := known(node, names.ROLES):
        return roles if "voting_only" in listed(roles) else None
    return known(node, names.VOTING_ONLY) if enabled(node, names.VOTING_ONLY) else None


def holds_data(node: Node) -> bool:
    """Whether a node can hold shards."""
    if roles := known(node, names.ROLES):
        return any(role.startswith("data") for role in listed(roles))
    return not known(node, names.DATA) or enabled(node, names.DATA)


def standalone(node: Node) -> Setting | None:
    """Return the setting because of which a node joins no other, if there is one."""
    for name in (names.TYPE, names.MODE):
        if (setting := known(node, name)) and setting.value in ("single-node", "local"):
            return setting
    return known(node, names.LOCAL) if enabled(node, names.LOCAL) else None


def membership(node: Node) -> Membership:
    """Return the evidence by which nodes are grouped."""
    name = hosts.node_name(node).lower()
    cluster = SCHEMA.find(node, names.CLUSTER)
    peers: set[str] = set()
    alone = False
    with suppress(InputError):
        alone = standalone(node) is not None
        peers = {host for host, _ in hosts.seeds(node)} - {hosts.LOOPBACK}
        if not peers and (initial := known(node, names.INITIAL)):
            peers = {entry.lower() for entry in listed(initial)} - {name}
    return Membership(
        name,
        frozenset(hosts.own_addresses(node) | {name} - {""}),
        frozenset(peers),
        alone=alone,
        overrides=bool(node.fragment),
        tokens=frozenset({node.place.file} if node.workload.platform is Platform.API else ()),
        cluster=cluster.text if cluster and not cluster.missing else "",
    )


def in_container(node: Node) -> bool:
    """Whether a node runs in a container, with a network and a file system of its own."""
    return bool(node.volume or node.contained)


def data_paths(node: Node) -> list[str]:
    """Return the directories that hold a node's data."""
    paths = [data_directory(node)]
    if in_container(node) and (setting := known(node, names.DATA_PATH)):
        return [normpath(join(dirname(paths[0]), path)) for path in items(setting)] or paths
    return paths


def storage(node: Node) -> Storage:
    """Return the least durable storage among a node's data paths."""
    setting = SCHEMA.find(node, names.DATA_PATH)
    if setting and not in_container(node):
        storages = [*map(node.host_storage, listed(setting) or [""])]
    else:
        storages = [*map(node.storage, data_paths(node))]
    return min(storages, key=lambda found: found.kind != "ephemeral")


def ephemeral(node: Node) -> Storage | None:
    """Return the storage of a node's data path if a restart empties it."""
    found = storage(node)
    return found if found.kind == "ephemeral" else None


def placement(voters: Sequence[Node], size: int) -> list[str]:
    """Return each voter's host or zone ("" if unspecified), or [] unless there are several."""
    found = [node.workload.host for node in voters]
    if not any(found) and voters:
        with suppress(InputError):
            found = [host for host, _ in hosts.seeds(voters[0])]
        if len({*found}) == len(found):
            return []
    return found if len(found) == size and len({*found}) > 1 else []

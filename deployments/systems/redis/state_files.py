"""The files in which sentinels and cluster nodes keep their identity and their view of the others."""

import posixpath
from collections.abc import Iterator, Sequence

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import Denial, Diagnostic, InputError, Place
from splitbrain.configuration.facts import Directory
from splitbrain.configuration.process import Storage
from splitbrain.configuration.rules.assumptions import (
    FORGETS,
    NO_RECOVERY,
    SHARES_FILES,
)
from splitbrain.configuration.rules.causes import finding
from splitbrain.configuration.rules.inputs import (
    require_address,
)
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.settings import Platform
from splitbrain.systems.redis import data, fallbacks
from splitbrain.systems.redis.command import REPLICATE, server_program
from splitbrain.systems.redis.roles import is_cluster_node, is_sentinel
from splitbrain.systems.redis.saved_roles import (
    OWN_FILE,
    can_rewrite,
    role_lost_in_restart,
    settings_path,
    start_sends_replicaof,
)
from splitbrain.systems.redis.sentinel.facts import watched_instances
from splitbrain.systems.redis.settings import SCHEMA, is_unresolved, named, text_of


def findings(cluster: Cluster, servers: Sequence[Node]) -> Iterator[Diagnostic]:
    """Yield the state that nodes cannot write, lose in a restart, or share."""
    instances = [node for node in servers if not is_sentinel(node)]
    sentinels = [node for node in servers if is_sentinel(node)]
    # A check of a Redis Cluster leaves out the sentinels beside it.
    if cluster.model != "redis-cluster":
        groups = list(watched_instances(cluster.nodes))
        watched = list(dict.fromkeys(node for group in groups for node in group))
        for node in sentinels:
            yield from _sentinel_loses_state(node)
        for node in watched:
            yield from role_lost_in_restart(node)
        for node in cluster.nodes:
            if node.fragment == REPLICATE:
                yield from start_sends_replicaof(node, watched)
        for group in groups:
            yield from fallbacks.instances_start_as_masters(group, sentinels)
        for node in (*watched, *sentinels):
            yield from fallbacks.start_falls_back_to_stale_role(node, sentinels)
        yield from _nodes_share_settings_file([*sentinels, *watched])
    yield from _servers_share_data_files(instances)
    for node in filter(is_cluster_node, instances):
        yield from _restarted_node_loses_its_cluster(node)


def _warning(place: Place, message: str, fix: str, denies: Denial | None = None) -> Diagnostic:
    return Diagnostic("redis/state-file", "warning", place, message, fix, denies=denies)


def _settings_storage(node: Node) -> Storage | None:
    path = settings_path(node)
    return node.storage(path) if path and node.contained else None


@rule()
def _sentinel_loses_state(node: Node) -> Iterator[Diagnostic]:
    """A sentinel cannot save its id and its master, or does not find them after a restart."""
    storage = _settings_storage(node)
    if storage and storage.read_only and node.process and server_program(node.process):
        message = "Sentinel exits at once, because its settings file is read-only"
        yield finding("storage/read-only", storage.place, message, OWN_FILE)
        return
    if storage and storage.kind == "ephemeral":
        yield from _sentinel_returns_with_new_id(node, storage.place)
    yield from role_lost_in_restart(node)


@rule(SHARES_FILES)
def _nodes_share_settings_file(nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """Containers rewrite one file, so one restarts with the id or the role of another."""
    writers: dict[object, Node] = {}
    for node in nodes:
        storage = _settings_storage(node)
        if not (storage and storage.source.name) or not can_rewrite(node):
            continue
        # A host path of Kubernetes is a different folder on each machine.
        if node.workload.published is None and storage.source.kind != "claim":
            continue
        key = node.workload.scope, node.workload.machine, storage.source
        if writers.setdefault(key, node) is node:
            continue
        if is_sentinel(node):
            message = (
                "several sentinels rewrite one file, so those that read it later take"
                " the same sentinel myid and count as one voter"
            )
            yield _warning(storage.place, message, OWN_FILE, denies=SHARES_FILES)
        else:
            message = (
                "several instances rewrite one file, so one can restart in the role of another"
            )
            yield _warning(storage.place, message, OWN_FILE)


@rule(FORGETS)
def _sentinel_returns_with_new_id(node: Node, place: Place) -> Iterator[Diagnostic]:
    """Every restart adds a voter that never answers again."""
    address = named(node, "sentinel announce-ip")
    if not named(node, "sentinel myid") and (not address or is_unresolved(address[-1])):
        message = (
            "a restarted sentinel loses its file and returns with a new id and address; the others"
            " keep counting the old one, until no failover gets a majority"
        )
        fix = "Keep sentinel.conf on a persistent volume, or give each pod a fixed sentinel myid."
        yield _warning(place, message, fix)


@rule(FORGETS)
def _restarted_node_loses_its_cluster(node: Node) -> Iterator[Diagnostic]:
    """A node loses nodes.conf, or finds only stale addresses in it."""
    path = text_of(node, "cluster-config-file", "nodes.conf")
    if node.contained and path.startswith("$"):
        require_address(node, *named(node, "cluster-config-file"))
    storage = node.storage(path) if posixpath.isabs(path) else data.storage(node)
    announced = named(node, "cluster-announce-ip")
    if storage.kind == "ephemeral":
        message = (
            "the cluster-config-file (nodes.conf) is lost in a restart, so the node returns with a"
            " new id and does not rejoin"
        )
        yield _warning(storage.place, message, "Put that file on a persistent volume.")
    elif (
        node.workload.platform is Platform.KUBERNETES
        and node.workload.private_network
        and node.process
        and server_program(node.process)
        and (not announced or is_unresolved(announced[-1]))
    ):
        message = (
            "nodes.conf records pod IP addresses, which change; if all pods restart together, no"
            " node finds the others, and the cluster stays down until CLUSTER MEET"
        )
        fix = "Announce a stable address, or rewrite the addresses in nodes.conf at the start."
        yield _warning(node.place, message, fix, denies=NO_RECOVERY)


def _file_option(node: Node) -> tuple[str, str]:
    """Return the option that names the file which no two servers can share, and its value."""
    name, default = (
        ("cluster-config-file", "nodes.conf")
        if is_cluster_node(node)
        else ("dbfilename", "dump.rdb")
    )
    return name, text_of(node, name, default)


def data_files(node: Node) -> Iterator[Directory]:
    """Yield that file, and `dir` if the file is elsewhere, unless the instance stores nothing."""
    name, file = _file_option(node)
    if not _may_store(node):
        return
    for line in named(node, "dir")[-1:] + named(node, name)[-1:]:
        if is_unresolved(line):
            # The shared rules report it if it can matter.
            yield Directory(posixpath.join(text_of(node, "dir", "."), file), line)
            return
    directory = data.directory(node)
    setting = SCHEMA.find(node, "dir")
    if not posixpath.isabs(file):
        yield Directory(posixpath.normpath(posixpath.join(directory, file)), setting)
        return
    yield Directory(posixpath.normpath(file), named(node, name)[-1])
    if _may_persist(node):
        yield Directory(directory, setting, exclusive=False)


def _may_store(node: Node) -> bool:
    try:
        return is_cluster_node(node) or _may_persist(node)
    except InputError:
        return True


def _may_persist(node: Node) -> bool:
    try:
        return bool(data.persistence(node, {}).value != "none")
    except InputError:
        return True


@rule(SHARES_FILES)
def _servers_share_data_files(instances: Sequence[Node]) -> Iterator[Diagnostic]:
    """Servers with different ports name the same files, and overwrite them if they share a host."""
    groups: dict[object, list[Node]] = {}
    for node in instances:
        if node.contained:
            continue
        for directory in data_files(node):
            setting = directory.setting
            is_known = setting and not is_unresolved(setting) and directory.path.startswith("/")
            if is_known and directory.exclusive and named(node, "dir"):
                groups.setdefault(directory.path, []).append(node)
    for nodes in groups.values():
        if len({text_of(node, "port") for node in nodes}) == len(nodes) > 1:
            message = (
                f"servers with different ports have the same dir and {_file_option(nodes[0])[0]}, so"
                " on one host they lock or overwrite each other's files"
            )
            yield _warning(
                named(nodes[1], "dir")[-1].place,
                message,
                "Give each its own dir.",
                denies=SHARES_FILES,
            )

"""Joins the parts of a Redis deployment that separate projects or scripts start."""

import os
import re
from collections import defaultdict
from collections.abc import Hashable, Mapping, Sequence

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.grouping.namesakes import MIN_VOTERS, Hosts, separated
from splitbrain.configuration.rules.quorum import is_local, parse_address
from splitbrain.configuration.settings import Guess, Platform
from splitbrain.configuration.sources import variant_of
from splitbrain.configuration.system import Grouping
from splitbrain.host import ospath
from splitbrain.host.ospath import Path
from splitbrain.systems.redis import roles
from splitbrain.systems.redis.cluster.mentions import MENTION, add_mentions
from splitbrain.systems.redis.cluster.topology import members
from splitbrain.systems.redis.distribution import STOCK_MONITOR
from splitbrain.systems.redis.settings import (
    HOSTS,
    MONITOR,
    SCHEMA,
    is_placeholder,
    named,
    words,
)

Group = list[Node]
#: Limit on the incomplete groups that are compared with each other.
_MAX_PARTS = 200


def grouping(nodes: Sequence[Node], shared: Grouping) -> list[Group]:
    """Join the projects of several hosts, and then sentinels to the instances that they monitor."""
    mentions = [node for node in nodes if node.fragment == MENTION]
    nodes = _without_service_copies([node for node in nodes if node.fragment != MENTION])
    groups = _with_other_hosts([part for group in shared(nodes) for part in _by_mode(group)])
    groups = separated(groups, _hosts, _have_own_sentinels)
    groups = [_without_stock_image(_without_original(group)) for group in groups]
    groups = [_if_connected(group) for group in groups]
    groups = _with_creation(_with_added_nodes(groups))
    groups = _with_state(groups)
    add_mentions([group for group in groups if "cluster" in _roles(group)], mentions)
    return _with_instances(groups, nodes)


def _hosts(node: Node) -> Hosts:
    listed = (parse_address(peer)[0] for peer in roles.listed_addresses(node))
    return Hosts(frozenset(roles.own_hosts(node)), frozenset(listed))


def _have_own_sentinels(parts: Sequence[Group]) -> bool:
    """Whether each part has enough sentinels for a failover of its own master."""
    return all(sum(map(roles.is_sentinel, part)) >= MIN_VOTERS for part in parts)


def _with_other_hosts(groups: list[Group]) -> list[Group]:
    """Join the projects that each run one host of a deployment."""
    hosts: dict[Hashable, Group] = defaultdict(list)
    for number, group in enumerate(groups):
        hosts[_host_key(group) or number] += group
    return list(hosts.values())


def _with_instances(groups: list[Group], nodes: Sequence[Node]) -> list[Group]:
    """Join sentinels to the masters and replicas that they monitor, unless beside a Redis Cluster."""
    unwatched = [g for g in groups if _roles(g) and _roles(g) <= {"master", "replica"}]
    sharded = {node.workload.scope for node in nodes if node.process and _role(node) == "cluster"}
    watching = []
    for group in groups:
        if "sentinel" in _roles(group) and group[0].workload.scope not in sharded:
            watching.append(group)
        elif _roles(group) == {"sentinel"}:
            guess = Guess(
                "the monitored master is no node of the Redis Cluster beside it",
                "members/separate-master",
            )
            group[:] = [node.assuming(guess) for node in group]
    joined = _add_instances(watching, unwatched) if len(unwatched) <= _MAX_PARTS else set()
    return [group for group in groups if "sentinel" in _roles(group) or group[0] not in joined]


def _add_instances(watching: Sequence[Group], unwatched: Sequence[Group]) -> set[Node]:
    """Extend each group of sentinels by its instances, and return the nodes of all these groups."""
    used = _sentinel_folders(watching)
    joined: set[Node] = set()
    # A plain file comes last, and gets only the instances that no deployed sentinel monitors.
    for group in sorted(watching, key=lambda group: group[0].process is None):
        free = unwatched
        if not group[0].process:
            free = [other for other in free if other[0] not in joined]
            # A spare file beside those in use does not belong to another project's containers.
            if Path(group[0].place.file).parent in used:
                free = [other for other in free if not other[0].image]
        for role in ("master", "replica"):
            group += _instances(group, free, role)
        joined.update(group)
    return joined


def _sentinel_folders(watching: Sequence[Group]) -> set[Path]:
    """Return the folders of the containers in these groups, and of their `monitor` lines."""
    containers = [node for group in watching for node in group if node.image]
    folders = {Path(node.place.file).parent for node in containers}
    for node in containers:
        for line in named(node, MONITOR):
            folders.update(Path(line.place.file).parents[:2])
    return folders


def _if_connected(group: Group) -> Group:
    """It is a guess that projects on private networks are one cluster, if only numbers suggest it."""
    isolated = [
        node
        for node in group
        if node.workload.private_network and "cluster-announce-ip" not in node.document.settings
    ]
    areas = {roles.shared_folder(Path(node.place.file).absolute().parent) for node in isolated}
    if len(areas) < 2 or _roles(group) != {"cluster"}:
        return group
    guess = Guess("the nodes of the numbered folders form one cluster", "members/numbered-folders")
    return [node.assuming(guess) for node in group]


def _by_mode(group: Group) -> list[Group]:
    """Separate the files of a Redis Cluster from those of sentinels that only lie among them."""
    if any(node.process for node in group) or not {"cluster", "sentinel"} <= _roles(group):
        return [group]
    others = [node for node in group if not node.fragment and _role(node) != "cluster"]
    return [[node for node in group if node not in others], others]


def _without_service_copies(nodes: Sequence[Node]) -> Group:
    """Leave out NAME-service.conf, which starts the node of NAME.conf as a Windows service."""

    def deciding(node: Node) -> list[object]:
        lines = ((SCHEMA.spec(s.name), s) for s in node.document.directives if s.name != "dir")
        return [s.value for spec, s in lines if s.name == "port" or not (spec and spec.ignored)]

    plain = {node.place.file: node for node in nodes if not node.process}
    return [
        node
        for node in nodes
        if (other := plain.get(re.sub(r"[.-]service\.conf$", ".conf", node.place.file), node))
        and (other.place.file == node.place.file or deciding(other) != deciding(node))
    ]


def _without_original(group: Group) -> Group:
    """Leave out an unused sentinel.conf if the rewritten copies know only each other."""
    plain = [
        node for node in group if roles.is_sentinel(node) and not (node.process or node.fragment)
    ]
    ids = {line.text for node in plain for line in named(node, "sentinel myid")}
    known = {
        "".join(words(line)[-1:])
        for node in plain
        for line in named(node, "sentinel known-sentinel")
    }
    fresh = [node for node in plain if not named(node, "sentinel myid")]

    def masters(nodes: Group) -> set[tuple[str, ...]]:
        return {words(line)[::3] for node in nodes for line in named(node, MONITOR)}

    copied = masters(fresh) <= masters([node for node in plain if node not in fresh])
    original = len(fresh) == 1 and len(ids) > 2 and ids == known and copied
    return [node for node in group if not (original and node in fresh)]


def _without_stock_image(group: Group) -> Group:
    """Leave out a Dockerfile's stock sentinel if a file beside it has the real settings."""
    stock = [
        node
        for node in group
        if node.workload.platform is Platform.DOCKERFILE and not node.unknown
        if [" ".join(words(line)) for line in named(node, MONITOR)] == [STOCK_MONITOR]
    ]
    rest = [node for node in group if node not in stock]
    return rest if _monitored(rest) - _monitored(stock) else group


def _with_added_nodes(groups: list[Group]) -> list[Group]:
    """Join nodes that are too few for a Redis Cluster to the only one in their folder."""
    folders: dict[Hashable, list[Group]] = defaultdict(list)
    for number, group in enumerate(groups):
        counted = _roles(group) == {"cluster"} and all(
            n.process and (n.count or not n.process.image) for n in group if not n.fragment
        )
        file = group[0].place.file
        folders[(os.path.dirname(file), variant_of(file)) if counted else number].append(group)
    return [group for parts in folders.values() for group in _joined_parts(parts)]


def _joined_parts(parts: list[Group]) -> list[Group]:
    """Return the clusters that the groups of one folder form."""
    wholes = [part for part in parts if len(Cluster(tuple(part)).servers) > 2]
    rest = [node for part in parts if part not in wholes for node in part]
    # Several variants of a project may run the same nodes.
    clusters = {frozenset(n.place for n in part if not n.fragment) for part in wholes}
    # compose.yml runs six nodes, and compose-add.yml two more.
    if len(clusters) == 1:
        return [whole + rest for whole in wholes]
    # add.sh starts two nodes, and restart.sh one.
    if not wholes and {n.workload.platform for n in rest if not n.fragment} == {Platform.SCRIPT}:
        return [rest]
    return parts


def _with_creation(groups: list[Group]) -> list[Group]:
    """Move a stray `--cluster create`, with its script's other commands, to what it creates."""
    sharded = defaultdict(list)
    for group in groups:
        if "cluster" in _roles(group):
            for folder in Path(group[0].place.file).parents[:2]:
                sharded[folder].append(group)
    for group in groups:
        if "cluster" in _roles(group):
            continue
        for node in [node for node in group if named(node, HOSTS)]:
            targets = _created_by(node, sharded)
            has_creation = any(named(other, HOSTS) for target in targets for other in target)
            if targets and not has_creation:
                moved = [*_other_commands(node, group), node]
                group[:] = [n for n in group if n not in moved]
                for target in targets:
                    target += moved
    return [group for group in groups if group]


def _created_by(command: Node, sharded: Mapping[Path, list[Group]]) -> list[Group]:
    """Return the clusters of a command. `sharded` has those in each folder or directly below it."""
    folders = Path(command.place.file).parents
    hosts = {host.partition(":")[0] for line in named(command, HOSTS) for host in words(line)}
    # scripts/create.sh names the services r1 to r6 of compose.yaml.
    if hosts and len(folders) > 1:
        above = sharded.get(folders[1], [])
        if by_name := [g for g in above if hosts <= {node.workload.name for node in g}]:
            return by_name
    # create.sh lies beside the only cluster, as in 7000/redis.conf to 7003/redis.conf.
    beside = sharded.get(folders[0], [])
    return beside if len(beside) == 1 else []


def _other_commands(creation: Node, group: Group) -> Group:
    """Return the commands of the same script that create no cluster, such as `add-node`."""
    script = [node for node in group if node.fragment and node.place.file == creation.place.file]
    return [node for node in script if not named(node, HOSTS)]


def _with_state(groups: list[Group]) -> list[Group]:
    """Join the nodes.conf files in data folders to the nearest cluster above that has their ports."""
    sharded = defaultdict(list)
    for group in groups:
        if "cluster" in _roles(group):
            sharded[Path(group[0].place.file).parent].append(group)
    sharded_anywhere = bool(sharded)
    for state in groups:
        if _roles(state):
            continue
        used = {member.address[1] for node in state for member in members(node)} - {"0"}
        folders = Path(state[0].place.file).parents[:4] if members(state[0]) else ()
        above = ([g for g in sharded[folder] if _may_listen(g, used)] for folder in folders)
        if len(owners := next(filter(None, above), [])) == 1:
            owners[0] += state
        # A node that was only started once leaves a file that describes no cluster.
        if len(owners) == 1 or (sharded_anywhere and folders and not used):
            state.clear()
    return [group for group in groups if group]


def _may_listen(group: Group, ports: set[str]) -> bool:
    own = {port for node in group for port in roles.ports(node)}
    return ports <= own or any(map(is_placeholder, own))


def _role(node: Node) -> str:
    if roles.is_sentinel(node):
        return "sentinel"
    return "cluster" if roles.is_cluster_node(node) else "replica" if _master(node) else "master"


def _master(node: Node) -> roles.Address | None:
    try:
        return roles.master_of(node)
    except InputError:  # The check of the node's cluster reports it.
        return "", ""


def _roles(group: Group) -> set[str]:
    return {_role(node) for node in group if not node.fragment}


def _possible_roles(group: Group) -> set[str]:
    """Like `_roles`, but instances whose `replicaof` is decided at run time may hold the master."""
    lines = (line for node in group for line in named(node, "replicaof", "slaveof"))
    elected = len(group) > 1 and any("condition" in name for s in lines for name in s.missing)
    return _roles(group) | ({"master"} if elected else set())


def _monitored(group: Group) -> set[roles.Address]:
    lines = (words(line) for node in group for line in named(node, MONITOR))
    return {(line[1].lower(), line[2]) for line in lines if len(line) > 2}


def _host_key(group: Group) -> Hashable:
    """Return what the projects of a deployment's hosts share; None for a whole deployment."""
    servers = [node for node in group if not node.fragment]
    if not 0 < len(servers) <= 2 or not all(node.process and node.count for node in servers):
        return None
    path = Path(servers[0].place.file).absolute()
    area = roles.shared_folder(path.parent), variant_of(str(path))
    if _roles(group) == {"cluster"}:
        # Two nodes are no cluster, so folders that differ by a number are those of hosts.
        return re.sub(r"\d+$", "", area[0]), area[1]
    addresses = _monitored(group)
    remote = all(not (roles.is_service_name(host) or is_local(host)) for host, _ in addresses)
    return (area, frozenset(addresses)) if addresses and remote else None


def _instances(sentinels: Group, unwatched: Sequence[Group], role: str) -> Group:
    """Return the nearest instances that the monitored address leads to."""
    nearest = _nearest_groups(sentinels, unwatched, role)
    # master/compose.yml runs a container that ignores master/conf/redis.conf.
    if sentinels[0].process and any(group[0].image for group in nearest):
        nearest = [group for group in nearest if group[0].process]
    # A project that runs its own master does not get replicas from files that nothing starts.
    if any(node.image and _role(node) == "master" for node in sentinels if not node.fragment):
        nearest = [group for group in nearest if group[0].process]
    # blue/ and green/ each run a master with the monitored name, so neither is chosen.
    if len(nearest) > 1 and (role == "master" or any(len(group) > 1 for group in nearest)):
        return []
    return [node for group in nearest for node in group]


def _nearest_groups(sentinels: Group, unwatched: Sequence[Group], role: str) -> list[Group]:
    """Return the closest groups, at most two folders up, that may supply a missing role."""
    addresses = _monitored(sentinels)
    file = ospath.abspath(sentinels[0].place.file)
    ranked: dict[int, list[Group]] = defaultdict(list)
    for group in unwatched:
        other = ospath.abspath(group[0].place.file)
        distance = ospath.relpath(file, ospath.commonpath([file, other])).count("/")
        fits = role in _possible_roles(group) and _roles(group).isdisjoint(_roles(sentinels))
        near = other != file and distance <= 2 and variant_of(file) == variant_of(other)
        if fits and near and any(_leads_to(address, group) for address in addresses):
            ranked[distance].append(group)
    return ranked[min(ranked)] if ranked else []


def _leads_to(address: roles.Address, group: Group) -> bool:
    host = address[0]
    if not is_placeholder(host) and address in map(_master, group):
        return True
    if roles.is_service_name(host):
        return bool(roles.at_address(group, address))
    # An IP address may be that of any container.
    replicated = _possible_roles(group) == {"master", "replica"} and all(
        node.image for node in group
    )
    return replicated or any("master" in node.workload.name for node in group)

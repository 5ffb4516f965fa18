"""What the files and the pasted output say about the nodes of a Redis Cluster."""

import re
from collections.abc import Iterator, Mapping, Sequence
from pathlib import PurePath

from attrs import field, frozen

from splitbrain.configuration.cluster import Node
from splitbrain.systems.redis.cluster.topology import (
    ClusterMember,
    ClusterShape,
    members,
    topologies,
)
from splitbrain.systems.redis.command import make_node
from splitbrain.systems.redis.roles import at_address, master_of
from splitbrain.systems.redis.settings import (
    SCHEMA,
    named,
    rejected,
    text_of,
    validate,
)


@frozen
class ClusterLayout:
    """One cluster's shape, with the servers whose settings its members have."""

    shape: ClusterShape
    servers: Sequence[Node]
    #: The server of each member for which the files show it.
    identified: Mapping[ClusterMember, Node] = field(factory=dict)

    @property
    def node_count(self) -> int:
        """The number of nodes, or 0 if a file may stand for several."""
        servers = self.servers
        # Six or more plain files, such as 7000/redis.conf to 7005/redis.conf, each have a port.
        has_file_per_node = len({text_of(node, "port") for node in servers}) == len(servers) >= 6
        return len(servers) if has_file_per_node or all(node.count for node in servers) else 0

    @property
    def is_started_by_creator(self) -> bool:
        """Whether the file that gives the shape also starts all servers."""
        return all(node.count and node.place.file == self.shape.place.file for node in self.servers)

    @property
    def spare_servers(self) -> Sequence[Node]:
        """The servers whose settings a member may have if it is not identified."""
        spare = [node for node in self.servers if node not in self.identified.values()]
        return spare or self.servers


@frozen(kw_only=True)
class RedisClusterFacts:
    """The nodes in cluster mode of one deployment. They may form several clusters."""

    #: The servers, the lists of members, and the commands.
    nodes: Sequence[Node]
    #: The nodes with settings, or else one that has the defaults.
    servers: Sequence[Node]
    #: The input has a server's settings, and not only members or commands.
    has_settings: bool
    #: The clusters that lists of members or commands describe.
    shapes: Sequence[ClusterShape]

    @property
    def is_single(self) -> bool:
        """Whether there is one container that no peer can join, as with `ports: [6379:6379]`."""
        return not self.shapes and len(self.servers) == 1 and _is_closed(self.servers[0])

    @property
    def has_too_few_masters(self) -> bool:
        """Whether each cluster has replicas for all its masters, but fewer than three masters."""
        return bool(self.shapes) and all(
            0 < len(shape.shards) < 3 and min(map(len, shape.shards)) > 1 for shape in self.shapes
        )

    def layouts(self) -> Iterator[ClusterLayout]:
        """Yield the layout of each described cluster, or else of each group of servers."""
        if self.shapes:
            for shape in self.shapes:
                yield ClusterLayout(shape, self.servers, _identify(shape, self.nodes, self.servers))
        else:
            for group in _workloads(self.servers):
                yield ClusterLayout(ClusterShape(group[0], group[0].place), group)


def read_facts(nodes: Sequence[Node]) -> RedisClusterFacts:
    """Raises InputError if a server would not start, or the cluster cannot be created."""
    servers = [node for node in nodes if not node.fragment]
    for node in servers:
        _validate_server(node)
    return RedisClusterFacts(
        nodes=nodes,
        shapes=topologies(nodes),
        servers=servers or [make_node(nodes[0].workload, ())],
        has_settings=bool(servers),
    )


def _validate_server(node: Node) -> None:
    """Raise an error if the server would not start in cluster mode."""
    validate(node)
    SCHEMA.value(node, "cluster-enabled")
    if master_of(node):
        raise rejected(named(node, "replicaof", "slaveof")[-1], "not allowed in cluster mode")
    port = text_of(node, "port")
    if re.fullmatch(r"\d{5}", port) and int(port) > 55535 and not named(node, "cluster-port"):
        raise rejected(named(node, "port")[-1], "the bus port, 10000 higher, exceeds 65535")


def _is_closed(node: Node) -> bool:
    """Whether a container's fixed port allows only one of it, and no peer can reach its bus."""
    published = node.workload.published
    port = text_of(node, "port", "6379")
    ports = {port, text_of(node, "tls-port")}
    return (
        bool(node.count and node.workload.private_network and published)
        and all(outer.isdecimal() and inner in ports for outer, inner in published or ())
        and not named(node, "cluster-announce-ip", "cluster-announce-hostname")
    )


def _workloads(servers: Sequence[Node]) -> list[Sequence[Node]]:
    """Separate workloads if each is large enough to be a cluster with replicas."""
    groups: dict[object, list[Node]] = {}
    for node in servers:
        groups.setdefault((node.place, node.workload.name), []).append(node)
    return [*groups.values()] if all(len(group) >= 6 for group in groups.values()) else [servers]


def _identify(
    shape: ClusterShape, nodes: Sequence[Node], servers: Sequence[Node]
) -> dict[ClusterMember, Node]:
    """Match members to settings, by address or by the nodes.conf in the same folder."""
    folders = {
        member.id: PurePath(node.place.file).parent
        for node in nodes
        for member in members(node)
        if "myself" in member.flags
    }
    found = {}
    for member in (member for shard in shape.shards for member in shard):
        beside = [n for n in servers if PurePath(n.place.file).parent == folders.get(member.id)]
        if len(matches := at_address(servers, member.address) or beside) == 1:
            found[member] = matches[0]
    return found

"""A node's role and addresses, and the evidence by which nodes are grouped."""

import re
from collections.abc import Sequence
from contextlib import suppress
from string import digits

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.conclusions import Membership
from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.grouping.machines import machine_among
from splitbrain.configuration.rules.quorum import is_local
from splitbrain.configuration.settings import Platform
from splitbrain.configuration.sources import Source
from splitbrain.host.ospath import Path
from splitbrain.systems.redis.command import REPLICATE
from splitbrain.systems.redis.settings import (
    ADDED_REPLICA,
    HOSTS,
    MASTERS,
    MEMBER,
    MONITOR,
    SCHEMA,
    is_placeholder,
    last,
    named,
    text_of,
    upstream,
    words,
)

Address = tuple[str, str]
CLUSTER_HINT = (
    r"sentinel(?!\W+enabled\W+false)|(?:redis|valkey)[-_ ]?(?:enterprise)?(?:cluster|ha\b)|redis-trib"
    r"|cluster[-_]enabled\W+(?!no|false)\w|--cluster create|create-cluster"
    r"|(?:mode|topology)\W+(?:cluster|replication)"
)
_DECISIVE = re.compile(r"(?mi)^[ \t]*(?:cluster-enabled[ \t]+[\"']?yes|sentinel[ \t]+monitor[ \t])")
#: A folder that is named after one node, as opposed to a deployment.
_NODE_FOLDER = re.compile(
    r"(?i)(?:redis|valkey|sentinel|master|primary|slave|replica|node|host|server|[\d._-])+[a-z]?"
    r"|[a-z]\d+|.*\d{4,5}"
)


def recognise(source: Source) -> bool:
    """Whether a text is a redis.conf or a sentinel.conf."""
    if source.basename.endswith((".yml", ".yaml", ".json", ".md", ".properties")):
        return False
    if ".conf" in source.basename and _DECISIVE.search(source.text):
        return True
    names = [name.lower() for name in re.findall(r"(?m)^[ \t]*([A-Za-z]\S*)", source.text)]
    specs = [spec for name in names if (spec := SCHEMA.spec(name))]
    generic = ("user", "include", "dir")
    typical = any(not spec.ignored and spec.name not in generic for spec in specs)
    hinted = re.search("redis|valkey|sentinel|master|slave|replica", source.basename.lower())
    return bool(specs and (typical or hinted)) and 2 * len(specs) >= len(names)


def is_sentinel(node: Node) -> bool:
    """Whether a node is a sentinel, or the output of one."""
    return any(name.partition(" ")[0] == "sentinel" for name in node.document.settings)


def is_cluster_node(node: Node) -> bool:
    """Whether a node is, may be, or describes a member of a Redis Cluster."""
    enabled = text_of(node, "cluster-enabled", "no").lower() != "no"
    return not is_sentinel(node) and (
        enabled or bool(named(node, MEMBER, HOSTS, MASTERS, ADDED_REPLICA))
    )


def is_cluster(cluster: Cluster) -> bool:
    """Whether nodes may elect a master. Caches and plain replication do not, even if unreadable."""
    if any(is_sentinel(node) or is_cluster_node(node) for node in cluster.nodes):
        return True
    if any(
        name.startswith(("cluster-en", "cluster_en")) and not SCHEMA.spec(name)
        for node in cluster.nodes
        for name in node.document.settings
    ):
        return True
    unread = [node for node in cluster.servers if node.unknown or named(node, "include")]
    return sum(bool(node.count) for node in unread) > 2 or any(map(_suggests_cluster, unread))


def _suggests_cluster(node: Node) -> bool:
    process = node.process
    if process is None and node.unknown:
        return True
    hints = [node.workload.name, Path(node.place.file).name, text_of(node, "include")]
    if process:
        hints += [word.text for word in (process.image, *process.argv) if word]
        hints += process.environment
        with suppress(InputError):
            scripts = [process.files.read(w.text) for w in process.argv if w.text.endswith(".sh")]
            if any(script and re.search(f"(?i){CLUSTER_HINT}", script.text) for script in scripts):
                return True
    return bool(re.search(r"(?i)sentinel|cluster(?!\.local)|redis-ha", " ".join(hints)))


def master_of(node: Node) -> Address | None:
    """Return the address in a node's `replicaof`."""
    return upstream(line) if (line := last(node, "replicaof")) else None


def ports(node: Node) -> set[str]:
    """Return the ports on which a data node is reached."""
    others = named(node, "tls-port", "replica-announce-port", "cluster-announce-port")
    return {text_of(node, "port", "6379"), *(setting.text for setting in others)}


def own_hosts(node: Node) -> set[str]:
    """Return the names and addresses at which other machines reach a node."""
    own = named(node, "bind", "replica-announce-ip", "slave-announce-ip", "cluster-announce-ip")
    hosts = node.workload.names | {word for setting in own for word in words(setting)}
    return {host.lower() for host in hosts if host and not (is_local(host) or is_placeholder(host))}


def is_service_name(host: str) -> bool:
    """Whether a host names a service. Other hosts may reach any node through a published port."""
    numeric = re.fullmatch(r"[\d.]+|.*:.*|.*\.docker\.internal", host)
    return not (numeric or is_local(host) or is_placeholder(host))


def _announces_other_port(node: Node, address: Address) -> bool:
    """Whether a node shares the host of an address, but is published on another port."""
    own = {*ports(node), *(outer for outer, _ in node.workload.published or ())}
    # Behind a mapping that the files do not show, any port may lead to a master.
    default = address[1] if address[1] in own or not named(node, "replicaof", "slaveof") else ""
    return any(
        text_of(node, f"{role}-announce-ip") == address[0]
        and text_of(node, f"{role}-announce-port", default) != address[1]
        for role in ("replica", "slave")
    )


def at_address(nodes: Sequence[Node], address: Address) -> list[Node]:
    """Return the nodes that an address names: by host, or else by a port that only one has."""
    host, port = address
    if not is_service_name(host):
        nodes = [node for node in nodes if not _announces_other_port(node, address)]
    by_host = [node for node in nodes if host in own_hosts(node)]
    by_host = by_host or [node for node in nodes if host.partition(".")[0] in own_hosts(node)]
    by_port = [node for node in by_host or nodes if port in ports(node)]
    if by_host:
        return by_port or by_host
    distinct = len(by_port) == 1 < len(nodes)
    return by_port if distinct and not (is_service_name(host) and by_port[0].image) else []


def shared_folder(folder: Path) -> str:
    """Return a pattern that is equal for the folders of the nodes of one deployment."""
    return "/".join("*" if _NODE_FOLDER.fullmatch(name) else name for name in folder.parts)


def membership(node: Node) -> Membership:
    """Group broadly: a master's file names no peer, and published ports hide which node is meant.

    The checks then select the nodes of each master and of each cluster.
    """
    kind = "cluster" if is_cluster_node(node) else "replication"
    # The pods of an operator's resource or of a chart.
    if node.volume:
        return Membership(cluster=node.workload.name)
    if node.workload.platform is Platform.DOCKERFILE and node.fragment == "command":
        return Membership(tokens=_tokens(node, kind))
    if node.workload.scope and (node.process or node.fragment == REPLICATE):
        return Membership(names=frozenset({f"any {kind}"}))
    # A container runs `redis-cli -h store CONFIG SET save ''`, which may concern either kind.
    if node.fragment and node.unknown:
        return Membership(peers=frozenset({"any cluster", "any replication"}))
    if node.fragment == "command":
        hosts = {host.lower() for line in named(node, HOSTS, ADDED_REPLICA) for host in words(line)}
        by_name = any(is_service_name(host.partition(":")[0]) for host in hosts)
        return Membership(peers=frozenset(hosts if by_name else {"any cluster"}))
    return _file_membership(node, kind)


def listed_addresses(node: Node) -> set[str]:
    """Return the masters and sentinels on other machines that a node names, as HOST:PORT."""
    lines = named(node, MONITOR, "sentinel known-sentinel")
    addresses = [words(line)[1:3] for line in lines]
    addresses += [words(line) for line in named(node, "replicaof", "slaveof")]
    return {":".join(a).lower() for a in addresses if len(a) == 2 and not is_local(a[0])}


def _file_membership(node: Node, kind: str) -> Membership:
    """Outside a project, nodes belong together by the addresses that they name and by folder."""
    peers = listed_addresses(node)
    tokens = _tokens(node, kind)
    if kind == "cluster" and _is_file_of_host(node):
        # orders-1/ and billing-1/ are hosts of two clusters.
        folders = Path(node.place.file).absolute().parent.parts
        stems = [name.rstrip(digits) for name in folders if name[-1].isdigit()]
        tokens |= {f"a host of the cluster {stems}"}
    return Membership(peers=frozenset(peers), tokens=tokens)


def _is_file_of_host(node: Node) -> bool:
    """alpha/redis.conf has its machine's address, so its folder is a host and not a deployment."""
    # In east/7001.conf and west/7001.conf, the number is the node and the folder its cluster.
    if any(character.isdigit() for character in Path(node.place.file).name):
        return False
    addresses = (
        word for line in named(node, "cluster-announce-ip", "bind") for word in words(line)
    )
    return bool(machine_among(node, (address.removeprefix("-") for address in addresses)))


def _tokens(node: Node, kind: str) -> frozenset[str]:
    shared = shared_folder(Path(node.place.file).absolute().parent)
    return frozenset({f"{kind} in {shared}", *(words(line)[0] for line in named(node, MEMBER))})

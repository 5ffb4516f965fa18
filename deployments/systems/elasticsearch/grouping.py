"""Adds the installed version to each cluster, and joins groups that are meant as one cluster."""

import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.grouping.namesakes import MIN_VOTERS, Hosts, separated
from splitbrain.configuration.grouping.proximity import folder, share_out
from splitbrain.configuration.rules.inputs import known_text
from splitbrain.configuration.rules.pitfalls import amount, by_name
from splitbrain.configuration.scanning import contains
from splitbrain.configuration.settings import Document, Platform, Setting, Workload
from splitbrain.configuration.sources import Source, variant_of
from splitbrain.configuration.system import Grouping
from splitbrain.systems.elasticsearch import bootstrap, hosts
from splitbrain.systems.elasticsearch.distribution import ANY_RELEASE
from splitbrain.systems.elasticsearch.names import (
    DATA_PATH,
    EXPECTED,
    EXPECTED_MASTERS,
    HOSTS,
    MINIMUM,
    PROVIDERS,
    RECOVER_MASTERS,
    TYPE,
)
from splitbrain.systems.elasticsearch.nodes import (
    eligible,
    in_container,
    membership,
    storage,
)
from splitbrain.systems.elasticsearch.releases import is_older_than, release
from splitbrain.systems.elasticsearch.settings import SCHEMA

PACKAGE = "package"
#: Those of the server, of its images, and of the example in the stock file.
_DEFAULT_NAMES = ("", "elasticsearch", "opensearch", "docker-cluster", "my-application")
_COUNTS_OF_VOTERS = (MINIMUM, EXPECTED_MASTERS, RECOVER_MASTERS)
_COUNTS_OF_NODES = (
    EXPECTED,
    "gateway.expected_data_nodes",
    "gateway.recover_after_nodes",
    "gateway.recover_after_data_nodes",
)
#: Archives of the server, package repositories, and provisioning variables.
_VERSION = re.compile(
    r"(?im)(?<![\w-])elasticsearch(?:-oss)?-(\d\.\d+)\.\d+[\w-]{0,20}(?:\.\w+)?\.(?:gz|zip|deb|rpm)\b"
    r"|elastic(?:search)?\.(?:co|org)/(?:packages|elasticsearch)/(?:oss-)?(\d(?:\.\d+)?)(?:\.x)?/"
    r"|\b(?:es|elastic|elasticsearch)_version[ =:\"']{1,5}([2-9]\b|1\.\d)"
)


def packages(source: Source) -> Iterator[Node]:
    """Yield a fragment for each version of Elasticsearch that a text installs."""
    if not contains("elastic|es_version", source.text):
        return
    for number, line in enumerate(source.text.split("\n"), 1):
        if (match := _VERSION.search(line)) and not line.lstrip().startswith("#"):
            place = source.place(number)
            version = Setting("the package", "".join(match.groups("")), place)
            yield Node(Workload(place), Document(source.file, {PACKAGE: version}), PACKAGE)


def grouping(nodes: Sequence[Node], shared: Grouping) -> list[list[Node]]:
    """Return the nodes of each cluster."""
    members = [node for node in nodes if node.fragment != PACKAGE]
    groups = _joined(shared([node for node in members if not _is_tribe(node)] or members))
    groups = separated(groups, _hosts, _are_default_clusters)
    groups = _without_repeated_nodes(groups)
    groups = _without_preparations(groups)
    share_out((node for node in nodes if node.fragment == PACKAGE), groups)
    return groups


def _joined(parts: Iterable[list[Node]]) -> list[list[Node]]:
    """Join the groups that the shared rules keep apart, but that are meant as one cluster."""
    rules = (
        _list_each_other,
        _bootstrap_together,
        _are_roles,
        _are_hosts,
        _are_namesakes,
        _are_numbered,
    )
    groups: list[list[Node]] = []
    for group in parts:
        # Groups are in the order of their files, so those of one cluster are adjacent.
        if groups and any(joins(groups[-1], group) for joins in rules):
            groups[-1] += group
        else:
            groups.append(group)
    return groups


def _hosts(node: Node) -> Hosts:
    return Hosts(frozenset(hosts.own_names(node)), membership(node).peers)


def _are_default_clusters(parts: Sequence[list[Node]]) -> bool:
    """Whether each part forms a cluster without the others. A chosen name shows one cluster."""
    nodes = [node for part in parts for node in part]
    if any(membership(node).cluster not in _DEFAULT_NAMES for node in nodes):
        return False
    if any(SCHEMA.find(node, PROVIDERS) for node in nodes):
        return False
    with suppress(InputError):
        # A part without a bootstrap list waits for one that has it.
        founding = {any(map(bootstrap.entries, part)) for part in parts}
        return len(founding) == 1 and all(_is_complete(part, nodes) for part in parts)
    return False


def _is_complete(part: Sequence[Node], nodes: Sequence[Node]) -> bool:
    """Whether a part of the nodes counts on no others. Raises InputError."""
    servers = [node for node in part if not node.fragment]
    voters = sum(map(eligible, servers))
    initial = {entry.lower() for node in servers for entry in bootstrap.entries(node)}
    foreign = (entry for entry in initial if not any(hosts.reaches(entry, n) for n in servers))
    if any(hosts.reaches(entry, node) for entry in foreign for node in nodes):
        return False

    def most(names: Sequence[str]) -> int:
        return max(amount(known_text(by_name(node, name))) for node in part for name in names)

    needed = max(MIN_VOTERS, len(initial), most(_COUNTS_OF_VOTERS))
    return voters >= needed and len(servers) >= most(_COUNTS_OF_NODES)


def _without_repeated_nodes(groups: list[list[Node]]) -> list[list[Node]]:
    """An override file repeats the node of its host, which has already joined the other hosts."""
    spread = {_identity(n) for g in groups if len({folder([m]) for m in g}) > 1 for n in g}
    return [group for group in groups if len(group) > 1 or _identity(group[0]) not in spread]


def _without_preparations(groups: list[list[Node]]) -> list[list[Node]]:
    """Drop the groups that only install or start a server that other files configure."""
    configured = [group for group in groups if not all(map(_only_prepares, group))]
    if not configured:
        return groups
    # Settings files that nothing starts are what a package or a bare command is for:
    # start.sh has `bin/elasticsearch -d`, and the settings are in conf/a/elasticsearch.yml.
    if any(not node.process for group in configured for node in group):
        return configured
    # image/docker-entrypoint.sh lies beside a compose.yaml that runs the official image.
    return [group for group in groups if group in configured or not _is_entry_point(group[0])]


def _is_tribe(node: Node) -> bool:
    """Whether a node without a vote is only a client of several clusters."""
    with suppress(InputError):
        joins = any(re.match(r"tribe\..+\.cluster\.name", name) for name in node.document.settings)
        return joins and not (node.unknown or eligible(node))
    return False


def _only_prepares(node: Node) -> bool:
    """Whether a node is an unused entry point, an untouched package, or a bare start command."""
    settings = node.document.settings
    process = node.process
    untouched = ANY_RELEASE in node.document.commented and {*settings} <= {DATA_PATH, "path.logs"}
    bare = (
        process and not (settings or process.unknown) and node.workload.platform is Platform.SCRIPT
    )
    return _is_entry_point(node) or bool(bare or (untouched and not node.unknown))


def _is_entry_point(node: Node) -> bool:
    """An image's entry point that no container uses deploys nothing."""
    return node.place.file.endswith("docker-entrypoint.sh") and not in_container(node)


def _identity(node: Node) -> object:
    with suppress(InputError):
        return node.place, node.unknown, storage(node).kind, *node.document.settings.values()
    return node


def _bootstrap_together(first: list[Node], second: list[Node]) -> bool:
    """Whether a, b and c list only each other as seed hosts, but x, y and z as initial voters too."""
    ours, theirs = ({*map(hosts.node_name, group)} - {""} for group in (first, second))
    if ours & theirs or membership(first[0]).cluster != membership(second[0]).cluster:
        return False
    with suppress(InputError):
        initial = [{e for node in g for e in bootstrap.entries(node)} for g in (first, second)]
        return bool(initial[0] & theirs or initial[1] & ours) and _are_near(first, second)
    return False


def _are_hosts(first: list[Node], second: list[Node]) -> bool:
    """Whether distinct nodes with a project each share their cluster name and a seed host."""
    nodes = first + second
    a = membership(first[0])
    b = membership(second[0])
    scopes = {node.workload.scope for node in nodes}
    names = {*map(hosts.node_name, nodes)} - {""}
    linked = a.peers & b.peers and a.cluster == b.cluster != ""
    return bool(linked) and len(scopes) == len(names) == len(nodes) and _are_near(first, second)


def _are_namesakes(first: list[Node], second: list[Node]) -> bool:
    """Whether files with one node name are for different hosts, of which each lists the other."""
    ours, theirs = ({a for node in g for a in hosts.own_addresses(node)} for g in (first, second))
    a = membership(first[0])
    b = membership(second[0])
    mutual = a.peers & theirs and b.peers & ours and not ours & theirs
    return bool(mutual) and a.name == b.name and _are_near(first, second)


def _are_numbered(first: list[Node], second: list[Node]) -> bool:
    """Whether containers before version 7 differ only by a number, and leave discovery unset."""
    nodes = first + second
    with suppress(InputError):
        kinds = {(n.place.file, n.workload.scope, release(n), membership(n).cluster) for n in nodes}
        return (
            len(kinds) == len({re.sub(r"[-_]?\d+$", "", n.workload.name) for n in nodes}) == 1
            and len({node.workload.name for node in nodes}) == len(nodes)
            and all(in_container(node) and is_older_than(node, (7,)) for node in nodes)
            and not any(SCHEMA.find(n, name) for n in nodes for name in (HOSTS, PROVIDERS, TYPE))
        )
    return False


def _are_near(first: list[Node], second: list[Node]) -> bool:
    """Whether two groups lie in one folder or in sibling folders, and are of one variant."""
    variants = {variant_of(group[0].place.file) for group in (first, second)}
    return sum(map(str.__ne__, folder(first).parts, folder(second).parts)) < 2 and len(variants) < 2


def _are_roles(first: list[Node], second: list[Node]) -> bool:
    """Whether one group has the voters of the other, as with a script or a project for each role."""
    a = membership(first[0])
    b = membership(second[0])
    linked = a.peers & (b.peers | b.names) or b.peers & a.names or not (a.peers and b.peers)
    with suppress(InputError):
        one_votes = any(map(eligible, first)) != any(map(eligible, second))
        return bool(
            one_votes and linked and _are_near(first, second) and a.cluster == b.cluster != ""
        )
    return False


def _list_each_other(first: list[Node], second: list[Node]) -> bool:
    """Whether distinct nodes of one deployment were kept apart only by their cluster names."""
    a = first[0]
    b = second[0]
    if a.workload.scope != b.workload.scope or not _are_near(first, second):
        return False
    names = [{name for node in g for name in hosts.own_names(node)} for g in (first, second)]
    peers = [{peer for node in g for peer in membership(node).peers} for g in (first, second)]
    mutual = peers[0] & names[1] and peers[1] & names[0] and not names[0] & names[1]
    return bool(mutual) and membership(a).cluster != membership(b).cluster

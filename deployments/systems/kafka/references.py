"""Facts about a cluster in other files: Connect's topics, Spring's acks and the installed release."""

import re
from collections.abc import Iterator, Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.grouping.proximity import (
    join_hosts,
    nearest,
    without_init_scripts,
    without_launchers,
)
from splitbrain.configuration.scanning import contains
from splitbrain.configuration.settings import Setting, Workload
from splitbrain.configuration.sources import Source
from splitbrain.configuration.system import Grouping
from splitbrain.systems.kafka.facts import membership
from splitbrain.systems.kafka.fragments import APPLICATION, CONNECT, DOWNLOAD, fragment

_CONNECT = re.compile(
    r"(?mi)^[ \t-]*(?:name: *|e +)?[\"']?(?:CONNECT_)?((?:config|offset|status)[._]storage"
    r"[._]replication[._]factor)[\"']?(?:\s+value)? *[:=] *[\"']?(\d{1,4})\b"
)
_ACKS = re.compile(
    r"(?m)^(?:spring\.kafka\.producer\.(?:properties\.)?| +)acks *[:=] *[\"']?([01])\b"
)
_OF_CLIENTS = (CONNECT, APPLICATION)
_DOWNLOAD = re.compile(r"(?m)^[^#\n]{0,300}?\bkafka_2\.\d+-(\d+\.\d+\.\d+)")


def references(source: Source) -> Iterator[Node]:
    """Yield a fragment for each such line."""
    is_connect = contains("storage.replication.factor", source.text)
    if is_connect:
        for match in _CONNECT.finditer(source.text):
            place = source.place_at(match.start(1))
            name = match[1].lower().replace("_", ".")
            yield fragment(CONNECT, Workload(place), [Setting(name, match[2], place)])
    if source.basename.startswith("application") and (acks := _ACKS.search(source.text)):
        place = source.place_at(acks.start(1))
        yield fragment(APPLICATION, Workload(place), [Setting(APPLICATION, acks[1], place)])
    downloads = _DOWNLOAD.finditer(source.text) if "kafka_2." in source.text else ()
    for release, at in {m[1]: m.start(1) for m in downloads}.items():
        place = source.place_at(at)
        yield fragment(DOWNLOAD, Workload(place), [Setting(DOWNLOAD, release, place)])


def grouping(nodes: Sequence[Node], shared: Grouping) -> list[list[Node]]:
    """Group the servers, then add each reference to the cluster that it concerns."""
    nodes = without_launchers(without_init_scripts(nodes), ("server.properties",))
    groups = shared([node for node in nodes if node.fragment not in (*_OF_CLIENTS, DOWNLOAD)])
    groups = join_hosts(groups, membership)
    clusters = [group for group in groups if not all(node.fragment for node in group)]
    for node in nodes:
        if node.fragment in _OF_CLIENTS:
            _add_client(node, clusters)
    if downloads := [node for node in nodes if node.fragment == DOWNLOAD]:
        for cluster in clusters:
            _add_download(cluster, downloads)
    return groups


def _add_client(client: Node, clusters: Sequence[list[Node]]) -> None:
    """Add a client to the cluster in its own file, or else to the nearest, unless there are several."""
    beside = [g for g in clusters if any(n.place.file == client.place.file for n in g)]
    targets = beside or nearest([client], clusters)
    if len(targets) == 1:
        targets[0].append(client)


def _add_download(cluster: list[Node], downloads: Sequence[Node]) -> None:
    """Give servers on hosts the release of the nearest downloads, if these agree."""
    if any(node.workload.version or node.volume or node.contained for node in cluster):
        return
    found = [node for (node,) in nearest(cluster, ([node] for node in downloads))]
    if len({node.document.settings[DOWNLOAD].text for node in found}) == 1:
        cluster.append(found[0])

"""Connection strings, which show the servers that a deployment takes for one ensemble."""

import os
import re
from collections.abc import Iterator, Sequence

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.grouping.proximity import (
    join_hosts,
    without_init_scripts,
    without_launchers,
)
from splitbrain.configuration.rules.quorum import is_local, parse_address
from splitbrain.configuration.settings import Document, Setting, Workload
from splitbrain.configuration.sources import Source, variant_of
from splitbrain.configuration.system import Grouping
from splitbrain.systems.zookeeper.id_files import share_out_id_files
from splitbrain.systems.zookeeper.inputs import ID_FILE
from splitbrain.systems.zookeeper.servers import membership

CLIENT = "connection string"
_CONNECT = "zookeeper.connect"
_BROKER = re.compile(
    r"(?m)^[ \t-]*(?:name: *|e +|env +)?[\"']?KAFKA_(?:CFG_)?ZOOKEEPER_CONNECT[\"']?(?:\s+value)?"
    r" *[:=] *[\"']?([\w.:-]+(?:, ?[\w.:-]+)*)(?=[/\s\"']|$)"
)


def references(source: Source) -> Iterator[Node]:
    """Yield the connection string of each Kafka container."""
    for match in _BROKER.finditer(source.text):
        place = source.place_at(match.start(1))
        settings = {_CONNECT: Setting(_CONNECT, match[1], place)}
        yield Node(Workload(place), Document(source.file, settings), CLIENT)


def _hosts(client: Node) -> set[str]:
    addresses = client.document.settings[_CONNECT].text.split(",")
    return {host for host, _ in map(parse_address, addresses) if not is_local(host)}


def _is_named(node: Node, client: Node) -> bool:
    names = {node.workload.hostname.lower(), *node.workload.aliases}
    return node.place.file == client.place.file and not names.isdisjoint(_hosts(client))


def _without_idle_files(nodes: Sequence[Node]) -> list[Node]:
    """Drop Kafka's zookeeper.properties if nothing starts it, and other machines are an ensemble."""
    machines = [n for n in nodes if n.workload.hostname and not n.contained]
    listed = {parse_address(peer)[0] for node in machines for peer in membership(node).peers}
    listed |= {host.partition(".")[0] for host in listed}
    idle = {
        node
        for node in machines
        if listed
        and not (node.process or node.volume or node.unknown or membership(node).peers)
        and "zookeeper.properties" in node.document.file
        and listed.isdisjoint(node.workload.names)
    }
    return [node for node in nodes if node not in idle]


def _join_local(groups: list[list[Node]]) -> list[list[Node]]:
    """Join the files of one folder whose lists overlap, if their servers can run side by side."""

    def values(group: Sequence[Node], name: str) -> set[str]:
        settings = (s for node in group for s in node.document.settings.values())
        return {f"{s.name}={s.text}" for s in settings if s.name.startswith(name)}

    folders: dict[object, list[list[Node]]] = {}
    for group in groups:
        if any(node.count or membership(node).peers for node in group):
            continue
        file = group[0].place.file
        lines = values(group, "server.")
        earlier = folders.setdefault((os.path.dirname(file), variant_of(file)), [])
        candidates = earlier if len(lines) > 1 else ()
        for other in candidates:
            ports = values(other, "clientPort") & values(group, "clientPort")
            listed = values(other, "server.")
            # More files than members describe alternatives.
            fits = len(other) + len(group) <= len(lines | listed)
            if len(lines & listed) > 1 and fits and not ports:
                other += group
                group.clear()
                break
        else:
            earlier.append(group)
    return list(filter(None, groups))


def _with_unlisted(groups: list[list[Node]]) -> list[list[Node]]:
    """Join a zoo1.cfg without a list to zoo2.cfg and zoo3.cfg beside it, if they list server 1."""

    def numbered(node: Node) -> tuple[str, str]:
        match = re.fullmatch(r"(.*\D)(\d{1,3})(\.\w+)", node.document.file)
        return (match[1] + match[3], f"server.{int(match[2])}") if match else ("", "")

    lacking: dict[tuple[str, str], list[Node]] = {}
    for group in groups:
        files = {numbered(node) for node in group if not (node.fragment or node.image)}
        if len(files) > 1 and (stem := min(files)[0]) == max(files)[0]:
            listed = {(stem, name) for node in group for name in node.document.settings}
            lacking |= dict.fromkeys(listed - files, group)
    for group in groups:
        if len(group) != 1 or group[0].image:
            continue
        alone = not any(name.startswith("server.") for name in group[0].document.settings)
        if alone and (ensemble := lacking.pop(numbered(group[0]), None)):
            ensemble.append(group.pop())
    return list(filter(None, groups))


def grouping(nodes: Sequence[Node], shared: Grouping) -> list[list[Node]]:
    """Join the standalone servers that one connection string lists: they were meant to be one."""
    id_files = [node for node in nodes if node.fragment == ID_FILE]
    nodes = [node for node in nodes if node.fragment != ID_FILE]
    nodes = without_launchers(nodes, ("zoo.cfg", "zookeeper.properties"))
    nodes = _without_idle_files(without_init_scripts(nodes))
    groups = join_hosts(shared([node for node in nodes if node.fragment != CLIENT]), membership)
    groups = _with_unlisted(_join_local(groups))
    by_file: dict[str, list[list[Node]]] = {}
    for group in groups:
        by_file.setdefault(group[0].place.file, []).append(group)
    for client in nodes:
        if client.fragment != CLIENT:
            continue
        first: dict[str, list[Node]] = {}
        for group in by_file.get(client.place.file, ()):
            if named := [node for node in group if _is_named(node, client)]:
                target = first.setdefault(named[0].workload.scope, group)
                if target is group:
                    group.append(client)
                elif not (membership(named[0]).peers and membership(target[0]).peers):
                    target += group
                    group.clear()
    share_out_id_files(id_files, groups)
    return list(filter(None, groups))


def warnings(cluster: Cluster, voters: int) -> Iterator[Diagnostic]:
    """Warn if brokers depend on one server."""
    clients = [node for node in cluster.nodes if node.fragment == CLIENT]
    rule = "zookeeper/one-server-used"
    if voters == 1 and len(clients) > 1:
        message = "several brokers use this one server: while it is down, no partition fails over"
        yield Diagnostic(rule, "warning", cluster.place, message, "Run 3 servers.")
    if voters <= 1:
        return
    for client in clients:
        if len(_hosts(client)) == sum(_is_named(node, client) for node in cluster.servers) == 1:
            message = f"{_CONNECT} lists one of {voters} servers, so the broker fails with it"
            yield Diagnostic(rule, "warning", client.place, message, "List all servers.")
            return

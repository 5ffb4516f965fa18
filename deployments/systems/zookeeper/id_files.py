"""The myid files to which no dataDir leads, such as zk1/data/myid beside zk1/conf/zoo.cfg."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import suppress

from attrs import evolve

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import Diagnostic, InputError
from splitbrain.configuration.grouping.proximity import nearest
from splitbrain.configuration.rules.assumptions import APART
from splitbrain.configuration.rules.runner import rule
from splitbrain.systems.zookeeper.inputs import ID_FILE, SERVER_LIST
from splitbrain.systems.zookeeper.servers import ZooServer, read_server
from splitbrain.systems.zookeeper.settings import MYID


def share_out_id_files(files: Sequence[Node], groups: Sequence[list[Node]]) -> None:
    """Add each file that no server reads to the nearest groups, if they lack an id."""
    if not files:
        return
    servers: dict[Node, ZooServer] = {}
    for node in (node for group in groups for node in group if not node.fragment):
        with suppress(InputError):  # `checks` reports it.
            servers[node] = read_server(node)
    read = {server.myid.place.file for server in servers.values() if server.myid}
    for file in files:
        if file.place.file in read:
            continue
        near = [servers[node] for (node,) in nearest([file], ([node] for node in servers))]
        closest = {server.node for server in near if not (server.myid or server.standalone)}
        for group in groups:
            if not closest.isdisjoint(group):
                group.append(file)


def read_servers(cluster: Cluster) -> list[ZooServer]:
    """Resolve the servers. A plain file gets the only myid in its host's folder. Raises InputError."""
    lists = [node for node in cluster.nodes if node.fragment == SERVER_LIST]
    nodes = cluster.servers
    servers = {node: read_server(node, lists) for node in nodes}
    found = defaultdict(list)
    for file in _files(cluster):
        closest = nearest([file], ([node] for node in nodes))
        # A file that is the only one may be shared by all hosts.
        if len(closest) == 1 < len(nodes):
            found[closest[0][0]].append(file.document.settings[MYID])
    for node, ids in found.items():
        if len(ids) == 1 and not (node.process or servers[node].myid):
            servers[node] = evolve(servers[node], myid=ids[0])
    return list(servers.values())


@rule(APART)
def unused_file_has_a_wrong_id(
    cluster: Cluster, servers: Sequence[ZooServer]
) -> Iterator[Diagnostic]:
    """A server whose id the files do not determine cannot join if it has this file."""
    unidentified = [server for server in servers if not (server.myid or server.standalone)]
    if not unidentified:
        return
    listed = {id for server in unidentified for id in server.listed.entries}
    taken = {server.id for server in servers}
    read = {server.myid.place.file for server in servers if server.myid}
    for file in _files(cluster):
        if file.place.file in read:
            continue
        id = int(file.document.settings[MYID].text)
        if id in taken or id not in listed:
            problem = "is also that of another server" if id in taken else "is not in the list"
            message = f"myid {id} {problem}, so a server that has this file cannot join"
            fix = "Give each server the number of its own server.N line."
            yield Diagnostic("zookeeper/myid", "warning", file.place, message, fix)
        taken.add(id)


def _files(cluster: Cluster) -> list[Node]:
    return [node for node in cluster.nodes if node.fragment == ID_FILE]

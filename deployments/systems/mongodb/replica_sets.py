"""Combines servers, scripts and shell output into replica sets."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import PurePath

from attrs import evolve, frozen

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.conclusions import Membership
from splitbrain.configuration.diagnostics import InputError, Place, UnknownValueError
from splitbrain.configuration.formats.javascript_values import GAP, Value
from splitbrain.configuration.grouping.machines import machine_among
from splitbrain.configuration.rules.pitfalls import plain
from splitbrain.configuration.rules.quorum import is_local
from splitbrain.systems.mongodb import images
from splitbrain.systems.mongodb.config import address, known
from splitbrain.systems.mongodb.fragments import (
    CONF,
    DEFAULTS,
    PACKAGE,
    STATUS,
    URI,
    Description,
)
from splitbrain.systems.mongodb.precedence import ASK, described, session_of
from splitbrain.systems.mongodb.settings import (
    SCHEMA,
    SET,
    last,
    named_servers,
    port,
    replica_set,
)
from splitbrain.systems.mongodb.shell import (
    CONCERN,
    QUOTED,
    RUNBOOK,
    Initiation,
    MongoScript,
    MongoSession,
    hosts_of,
)


@frozen
class ReplicaSet:
    """A replica set, with its servers and write concerns."""

    origin: Node
    config: Value
    servers: Sequence[Node]
    #: Cluster-wide default write concerns.
    concerns: Sequence[Value]
    #: Those of connection strings.
    clients: Sequence[Value]
    #: Each member initiates a set of its own, although they are meant to be one.
    separate: bool = False
    added_arbiter: Place | None = None
    #: Commands that are assumed not to run, and the versions of installed packages.
    skipped: Sequence[Place] = ()
    packages: Sequence[Value] = ()


def membership(node: Node) -> Membership:
    """Servers join by the name of their set; fragments also by the hosts that they mention."""
    if not isinstance(node, MongoScript | Description):
        # Files in numbered folders, such as mongo1/conf/mongod.conf, belong to different hosts.
        folders = PurePath(node.place.file).parts[-3:-1]
        name = "/".join(folder for folder in folders if folder[-1].isdigit())
        # So do alpha/mongod.conf and bravo/mongod.conf, if they bind different addresses.
        bound = plain(last(node, "net.bindIp bind_ip"))
        name += machine_among(node, bound.split(","))
        unresolved = frozenset(s.text for s in SCHEMA.all(node, SET) if s.missing)
        return Membership(
            "" if node.process else name, cluster=replica_set(node), tokens=unresolved
        )
    target = node.target if isinstance(node, MongoScript) else ""
    peers = {":".join(address(host)) for host in (*node.hosts, target) if host and GAP not in host}
    tokens = {f"{node.place.file} {target}"} if target else set()
    folder = str(PurePath(node.place.file).parent)
    if node.fragment in (CONF, STATUS, DEFAULTS):
        tokens |= {f"output in {folder}"}
    return Membership(peers=frozenset(peers), cluster=node.name, tokens=frozenset(tokens))


def is_cluster(cluster: Cluster) -> bool:
    """A standalone mongod and a client are no replica set."""
    unread = [node for node in cluster.servers if node.unknown]
    if len(unread) > 1 or any(map(_may_replicate, unread)):
        return True
    configured = any(
        node.fragment not in ("", URI, PACKAGE, RUNBOOK) and not _sets_majority(node)
        for node in cluster.nodes
    )
    return configured or any(SCHEMA.find(node, SET) for node in cluster.servers)


def _may_replicate(node: Node) -> bool:
    """Whether a server whose settings are unknown shows signs of a replica set."""
    if not (process := node.process):
        return True
    return images.MODE in process.environment or any("--replSet" in w.text for w in process.argv)


def _sets_majority(node: Node) -> bool:
    """Whether a fragment says no more than that the default write concern is majority or unset."""
    if isinstance(node, Description) and node.fragment == DEFAULTS:
        return node.content.get("w").data in (None, "majority")
    if isinstance(node, MongoScript) and node.commands == {CONCERN}:
        with suppress(InputError):
            session = MongoSession()
            session.apply(node)
            return all(concern.get("w").data == "majority" for concern in session.concerns)
    return False


def server_of(servers: Sequence[Node], host: str, number: str) -> Node | None:
    """Return the server at an address, if the files identify it."""
    named = named_servers(servers, host)
    found = named if len(named) == 1 else [n for n in named or servers if port(n) == number]
    return found[0] if len(found) == 1 and (named or len(servers) > 1) else None


def replica_sets(cluster: Cluster) -> Iterator[tuple[str, ReplicaSet]]:
    """Yield each replica set with its name. `check --config` may give the files of several."""
    names = {node: membership(node).cluster for node in cluster.nodes}
    certain = [name for node, name in names.items() if node.fragment not in (QUOTED, RUNBOOK)]
    distinct = [*dict.fromkeys(filter(None, certain if any(certain) else names.values()))] or [""]
    for name in distinct:
        others = [node for node in cluster.servers if names[node] not in ("", name)]
        nodes = [
            node
            for node in cluster.nodes
            if names[node] == name
            or not (
                names[node]
                or (isinstance(node, MongoScript) and server_of(others, *address(node.target)))
            )
        ]
        if is_cluster(part := evolve(cluster, nodes=tuple(nodes))):
            yield from ((name, found) for found in _assemble(part))


def _final_starts(servers: Sequence[Node]) -> list[Node]:
    """A container may start its server several times, for example first without authentication."""
    commands = {n: n.process.argv if n.process and n.process.image else () for n in servers}
    final = {(node.workload, port(node)): commands[node] for node in servers}
    return [n for n in servers if commands[n] == final[n.workload, port(n)]]


def _assemble(cluster: Cluster) -> Iterator[ReplicaSet]:
    servers = _final_starts([node for node in cluster.servers if SCHEMA.find(node, SET)])
    session = session_of(cluster, servers)
    if not session.sets:
        raise UnknownValueError(
            cluster.place, "the members of this replica set are not in the files", ASK
        )
    _require_complete(cluster, servers, [*session.earlier, *session.sets])
    concerns = [
        d.content for d in described(cluster, DEFAULTS) if d.content.data
    ] + session.concerns
    clients = described(cluster, URI)
    merged = _meant_as_one(session.sets, servers, clients)
    packages = [node.content for node in described(cluster, PACKAGE)]
    initiated = [merged] if merged else [*session.earlier, *session.sets]
    for found in initiated:
        hosts = {*hosts_of(found.config)}
        own = [c.content for c in clients if _may_connect(c, hosts)]
        yield ReplicaSet(
            found.origin,
            found.config,
            servers,
            concerns,
            own,
            bool(merged),
            found.added_arbiter,
            session.skipped,
            packages,
        )


def _may_connect(client: Description, members: set[tuple[str, str]]) -> bool:
    """Whether a connection string may be for this set. A published port hides the member's name."""
    hosts = {address(host)[0] for host in client.hosts}
    indirect = any(is_local(host) or "$" in host for host in hosts) and client.content.entries
    return bool(client.name or len(client.hosts) > 1 or hosts & {*dict(members)} or indirect)


def _require_complete(
    cluster: Cluster, servers: Sequence[Node], sets: Sequence[Initiation]
) -> None:
    """Every server must be a member, and every member must run with --replSet."""
    hosts = [host for found in sets for host in hosts_of(found.config)]
    _require_replication(cluster, servers, hosts)
    for found in sets:
        known(found.config.get("members"), "members")
    running = sum(node.count or 0 for node in servers)
    hosts = [
        host
        for n, host in enumerate(hosts)
        if GAP in "".join(host) or host not in hosts[:n] or is_local(host[0])
    ]
    if hosts and running > len(hosts) and sets[0].origin.fragment != CONF:
        message = (
            f"{running} servers run with this replica set's name, but the files add only"
            f" {len(hosts)} to it"
        )
        raise UnknownValueError(sets[0].config.place, message, "Add the output of rs.conf().")


def _require_replication(
    cluster: Cluster, servers: Sequence[Node], hosts: Sequence[tuple[str, str]]
) -> None:
    """Raise if one of these addresses belongs to a standalone mongod."""
    members = {node.workload for node in servers}
    mongods = [
        *servers,
        *(
            n
            for n in cluster.servers
            if n.image is not images.SIDECAR and n.workload not in members
        ),
    ]
    for host in hosts:
        node = None if is_local(host[0]) else server_of(mongods, *host)
        if node and node not in servers:
            raise InputError(
                node.place, "this member runs without --replSet, so it cannot join the replica set"
            )


def _meant_as_one(
    sets: Sequence[Initiation], servers: Sequence[Node], clients: Sequence[Description]
) -> Initiation | None:
    """Merge one-member sets if they are replicas of one workload, or a client lists them together."""
    hosts = [host for found in sets for host in hosts_of(found.config)]
    if not len(sets) == len(hosts) == len({*hosts}) > 1:
        return None
    replicas = (
        len(servers) > 1 and len({node.workload.name for node in servers}) == 1 and servers[0].image
    )
    if not (replicas or any(len({*hosts} & {*map(address, c.hosts)}) > 1 for c in clients)):
        return None
    if any(isinstance(found.origin, MongoScript) and found.origin.conditional for found in sets):
        raise UnknownValueError(
            sets[0].config.place,
            "which server runs rs.initiate() is decided at run time",
            "Add the output of rs.conf().",
        )
    members = [{"_id": n, "host": ":".join(host)} for n, host in enumerate(hosts)]
    return Initiation(
        sets[0].origin, Value.of(sets[0].config.place, {"_id": GAP, "members": members})
    )

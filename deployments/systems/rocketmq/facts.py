"""Broker groups and controller quorums: their members, versions, storage and hosts."""

import re
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from os.path import basename

from attrs import frozen

from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.diagnostics import ContradictionError, InputError, Place, refusal
from splitbrain.configuration.facts import Directory
from splitbrain.configuration.java import system_properties
from splitbrain.configuration.process import Process, Storage
from splitbrain.configuration.rules.quorum import Member, is_local, parse_address
from splitbrain.configuration.schema import Value, derived
from splitbrain.configuration.settings import Setting
from splitbrain.configuration.system import Values
from splitbrain.models.rocketmq.releases import (
    COMMIT_LOG_BELOW_ROOT,
    DLEDGER,
    DLEDGER_0_2,
    QUORUM_ACK,
)
from splitbrain.spec.releases import release_of
from splitbrain.systems.rocketmq.launch import IMAGES, program
from splitbrain.systems.rocketmq.settings import (
    CLUSTER,
    CONTROLLER_MODE,
    CONTROLLER_PEERS,
    DLEDGER_MODE,
    JRAFT_PEERS,
    NAME,
    PARAMETERS,
    PEERS,
    ROLE,
    UNCLEAN,
    RocketmqServer,
)

#: A file without a process is a broker's or a controller's if it has one of these.
BROKER_MARKS = (NAME, CLUSTER, ROLE, PEERS, CONTROLLER_MODE, "flushDiskType", "brokerIP1")
CONTROLLER_MARKS = (CONTROLLER_PEERS, JRAFT_PEERS, UNCLEAN)
_HOMES = ("/home/rocketmq", "/root")
_OWN_ID = {
    PEERS: "dLegerSelfId",
    CONTROLLER_PEERS: "controllerDLegerSelfId",
    JRAFT_PEERS: "jRaftServerId",
}
Peers = dict[str, Member]


def kind(server: RocketmqServer) -> str:
    """Return "broker", "controller", or "" for a name server or a client."""
    if process := server.node.process:
        return "controller" if program(process)[0] in ("controller", "nameserver") else "broker"
    if any(map(server.written, BROKER_MARKS)):
        return "broker"
    return "controller" if any(map(server.written, CONTROLLER_MARKS)) else ""


def modes(server: RocketmqServer) -> list[str]:
    """Return the modes that a broker enables. Releases that predate a mode ignore its setting."""
    since = {DLEDGER_MODE: DLEDGER, CONTROLLER_MODE: QUORUM_ACK}
    return [mode for mode in since if server[mode] and not server.predates(since[mode])]


def group_key(server: RocketmqServer) -> tuple[str, str]:
    """Return the cluster name and the group name. The latter defaults to the host name."""
    if kind(server) == "controller":
        return "", server.written("controllerDLegerGroup") or server.written("jRaftGroupId")
    name = server.written(NAME) or server.written("dLegerGroup")
    return server.written(CLUSTER) or "DefaultCluster", name


def ledger_of(server: RocketmqServer) -> str:
    """Identify a DLedger group. Its members replicate even if their brokerName differs."""
    return server.written(PEERS) and f"{server.written('dLegerGroup')} {server.written(PEERS)}"


def layout_of(server: RocketmqServer) -> str:
    """Return the intended mode. In different deployments, other modes are alternatives."""
    return next(filter(server.written, (PEERS, "controllerAddr")), "")


@frozen
class ServerGroup:
    """The brokers with one brokerName, or the controllers of one quorum."""

    name: str
    servers: Sequence[RocketmqServer]
    #: The values of `--set` and `--nodes`, which replace those in the files.
    given: Values

    @property
    def place(self) -> Place:
        """Where its first server is defined."""
        return self.servers[0].node.place

    @property
    def deployed(self) -> bool:
        """Whether the files run these servers, instead of only configuring them."""
        return all(server.node.count for server in self.servers)

    @property
    def lanes(self) -> tuple[str, ...]:
        """The servers' names for diagrams."""
        nodes = (server.node for server in self.servers)
        return tuple(
            node.workload.hostname or node.workload.name or basename(node.place.file)
            for node in nodes
        )

    def common(self, name: str) -> Value:
        """Return the value that all servers share. Raises ContradictionError if they differ."""
        first, *others = (server.value(name) for server in self.servers)
        for server, other in zip(self.servers[1:], others, strict=True):
            if other.value != first.value:
                places = first.place or self.place, other.place or server.node.place
                message = f"{name} is {first.value} here but {other.value} at {places[1]}"
                raise ContradictionError(f"{message}; set it alike in the whole group", *places)
        return first

    def parameters(self, *names: str) -> dict[str, Value]:
        """Return these parameters from their settings, except those that `--set` gives."""
        return {name: self.common(PARAMETERS[name]) for name in names if name not in self.given}

    def weakest(self, parameter: str, weak: object) -> dict[str, Value]:
        """Return a parameter with the value `weak` if any server has it."""
        if parameter in self.given:
            return {}
        values = [server.value(PARAMETERS[parameter]) for server in self.servers]
        return {parameter: next((value for value in values if value.value == weak), values[0])}

    def version(self) -> dict[str, Value]:
        """Return the oldest version as a parameter, or nothing unless every server has a tag."""
        tags = [tag for server in self.servers if (tag := server.node.workload.version)]
        if len(tags) == len(self.servers):
            oldest = min(tags, key=lambda tag: release_of(tag.text))
            return {"version": derived(oldest.text, "the image tag", oldest.place)}
        return {}

    def ephemeral(self, *names: str) -> dict[str, Value]:
        """Return whether a server loses its data, which is in the first of these paths that is set."""
        if "ephemeral" not in self.given:
            for server in self.servers:
                for storage in _storages(server, names):
                    if storage.kind == "ephemeral":
                        return {"ephemeral": derived(True, storage.description, storage.place)}
        return {}

    @property
    def hosts(self) -> list[str]:
        """The machine of each server, or "" if the files do not give it."""
        return [s.node.workload.host or s.written("brokerIP1") for s in self.servers]


@frozen(kw_only=True)
class RocketmqFacts:
    """The servers of one cluster, without name servers.

    A group reads a setting only when asked, so an unresolved one matters only if its mode needs it.
    """

    broker_groups: Sequence[ServerGroup]
    controller_groups: Sequence[ServerGroup]

    @property
    def controllers(self) -> list[RocketmqServer]:
        """The controllers of all quorums."""
        return [server for group in self.controller_groups for server in group.servers]


def read_facts(cluster: Cluster, given: Values) -> RocketmqFacts:
    """Sort the servers into their groups."""
    return RocketmqFacts(
        broker_groups=_groups(cluster, given, "broker"),
        controller_groups=_groups(cluster, given, "controller"),
    )


def _peers(server: RocketmqServer, name: str) -> Peers:
    """Parse `id-host:port;...`, or jRaft's `host:port,...`."""
    place = server.value(name).place or server.node.place
    peers = {}
    separator = "," if name == JRAFT_PEERS else ";"
    for entry in server[name].rstrip(";").split(separator):
        id, _, address = (entry, "", entry) if name == JRAFT_PEERS else entry.partition("-")
        host, port = parse_address(address)
        if not (host and port.isdigit()) or id in peers:
            message = f"{name} needs distinct entries such as n0-host:40911, but has {entry!r}"
            raise InputError(place, message)
        if name == PEERS:
            _require_broker_starts(server, id, host, place)
        peers[id] = Member(host, port, place)
    return peers


def _require_broker_starts(server: RocketmqServer, id: str, host: str, place: Place) -> None:
    """A broker parses all but the first character of its id as a Java int."""
    if not re.fullmatch(r".[0-9]{1,10}", id) or int(id[1:]) >= 2**31:
        problem = f"the dLegerSelfId {id!r} is not one letter and a number"
        raise refusal(
            place, problem, "Use n0, n1 and n2, also in dLegerPeers.", "{}: a broker exits"
        )
    if "-" in host and server.predates(DLEDGER_0_2):
        message = f"before {DLEDGER_0_2}, a broker cuts {host} at its hyphen, and exits"
        raise InputError(place, message, "List IP addresses, or upgrade.")


def peer_lists(group: ServerGroup, name: str) -> dict[str, Peers]:
    """Return each server's peers by its own id."""
    lists: dict[str, Peers] = {}
    for server in group.servers:
        own = server.value(_OWN_ID[name])
        peers = _peers(server, name)
        if own.value not in peers or own.value in lists:
            problem = "is used twice" if own.value in lists else f"is not in {name}"
            message = f"{_OWN_ID[name]} {own.value!r} {problem}, so this server cannot join"
            raise InputError(own.place or server.node.place, message)
        lists[own.value] = peers
    return lists


def per_host(hosts: Sequence[str], place: Place, first: bool = False) -> dict[str, Value]:
    """Return how many servers fail with the fullest host, or with that of the `first` server."""
    counts = Counter(hosts)
    if not 1 < len(counts) < len(hosts) or any(not host or is_local(host) for host in hosts):
        return {}
    host = hosts[0] if first else counts.most_common(1)[0][0]
    return {"per_host": derived(counts[host], f"servers on {host}", place)}


def _storages(server: RocketmqServer, names: Sequence[str]) -> list[Storage]:
    node = server.node
    if not (node.process and node.contained):
        return [node.host_storage(path) for path in _written_paths(server, names) or [""]]
    storages = [*map(node.storage, _paths(server, node.process, names))]
    if any(server[name] for name in _honoured(server, names)):
        return storages
    return [storage for storage in storages if storage.kind != "ephemeral"] or storages


def _honoured(server: RocketmqServer, names: Sequence[str]) -> Sequence[str]:
    apart = server.predates(COMMIT_LOG_BELOW_ROOT) and names[0] == "storePathCommitLog"
    return names[:1] if apart else names


def _deciding(server: RocketmqServer, names: Sequence[str]) -> Setting | None:
    """Return the first of these settings that a server has and honours."""
    written = (name for name in _honoured(server, names) if server.written(name))
    return server.node.document.settings.get(next(written, ""))


def _written_paths(server: RocketmqServer, names: Sequence[str]) -> list[str]:
    setting = _deciding(server, names)
    return server.written(setting.name).split(",") if setting else []


def _paths(server: RocketmqServer, process: Process, names: Sequence[str]) -> list[str]:
    """Return the paths that the first of these settings gives, or else each possible default."""
    if paths := next(filter(None, (server[name] for name in _honoured(server, names))), ""):
        return [*paths.split(",")]
    options = system_properties(process, ("JAVA_OPT", "JAVA_OPT_EXT"))
    homes = [option.text for option in options if option.name == "user.home"][-1:]
    if kind(server) == "controller":
        prefix = "Dledger" if server.predates("5.2.0") else server["controllerType"]
        folder = f"{prefix}Controller"
    else:
        folder = "store/commitlog" if names[0] == "storePathCommitLog" else "store"
    # The user of another image is unknown; a volume below either home shows which it is.
    usual = _HOMES[:1] if server.node.image is IMAGES[0] else _HOMES
    return [f"{home}/{folder}" for home in homes or usual]


def directories(server: RocketmqServer) -> Iterator[Directory]:
    """Yield the directories of a server's log and of its other state."""
    node = server.node
    for names in _stores(server):
        setting = _deciding(server, names)
        if not (node.process and node.contained):
            yield from (Directory(path, setting) for path in _written_paths(server, names))
            continue
        try:
            paths = _paths(server, node.process, names)
            if not setting:
                paths = [min(paths, key=lambda path: node.storage(path).kind != "persistent")]
        except InputError as error:
            yield Directory("", unknown=error)
            continue
        yield from (Directory(path, setting) for path in paths)


def _stores(server: RocketmqServer) -> Iterator[tuple[str, ...]]:
    """Yield the settings that can give each directory, in the order of their precedence."""
    if kind(server) == "controller":
        yield ("controllerStorePath",)
        return
    if DLEDGER_MODE not in modes(server):
        yield ("storePathCommitLog", "storePathRootDir")
    elif server.written("storePathDLedgerCommitLog"):
        yield ("storePathDLedgerCommitLog",)
    # The root has the lock, the topics, the consumers' offsets and DLedger's vote.
    yield ("storePathRootDir",)
    if CONTROLLER_MODE in modes(server):
        files = ("storePathEpochFile", "storePathBrokerIdentity")
        yield from ((name,) for name in files if server.written(name))


def _groups(cluster: Cluster, given: Values, wanted: str) -> list[ServerGroup]:
    """Return the groups of the servers of one kind."""
    found: dict[tuple[object, str], list[RocketmqServer]] = defaultdict(list)
    ledgers: dict[object, tuple[str, str]] = {}
    layouts: dict[object, str] = {}
    for node in cluster.servers:
        tag = node.workload.version
        server = RocketmqServer(node, given.get("version") or (tag.text if tag else ""))
        if kind(server) == wanted:
            scope, name = ledgers.setdefault(ledger_of(server) or node, group_key(server))
            layout = layouts.setdefault((scope, name, node.workload.scope), layout_of(server))
            found[(scope, layout) if name or wanted == "controller" else node, name].append(server)
    return [ServerGroup(name, servers, given) for (_, name), servers in found.items()]

"""Which Eureka servers form a cluster, and which of them replicates to which."""

from collections.abc import Mapping, Sequence

from attrs import frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.conclusions import Membership
from splitbrain.configuration.diagnostics import UnknownValueError
from splitbrain.configuration.rules.quorum import is_local
from splitbrain.systems.eureka.servers import EurekaServer, ServerAddress, numbered_alike
from splitbrain.systems.eureka.settings import HOST, REGISTER

#: The list of a server that sets none. It counts only if a server of the cluster is there.
_DEFAULT_URL = ServerAddress("localhost", "8761")


@frozen
class PeerTopology:
    """The servers in the files, then those that are only listed. They are numbered from 1.

    Attributes:
        peers, skipped: For each server in the files, those that it replicates to and takes for
            itself.
        doubtful: A server skips a peer if its machine has a certain name.
        guessed: The listed addresses that were taken for a server without a matching host name.
    """

    addresses: Sequence[ServerAddress]
    peers: Sequence[set[int]]
    skipped: Sequence[set[int]]
    doubtful: bool
    guessed: Sequence[ServerAddress]


@frozen
class _ListEntry:
    """An address in the caller's list, and the server in the files that evidently has it."""

    caller: EurekaServer
    address: ServerAddress
    owner: EurekaServer | None

    @property
    def leads_nowhere(self) -> bool:
        """Whether it is another port of localhost in a container."""
        return not self.owner and self.caller.is_container and is_local(self.address.host)

    @property
    def is_used(self) -> bool:
        """A misspelt zone, such as default-zone, shows the members, but replicates to none."""
        return bool(self.caller.lists()) or self.address is _DEFAULT_URL


def _key(address: ServerAddress) -> ServerAddress:
    return (
        ServerAddress("localhost", address.port)
        if is_local(address.host or "localhost")
        else address
    )


def _uses_default(server: EurekaServer) -> bool:
    """Whether a server on another port registers at the default URL, because it lists none."""
    registers = server.text(REGISTER) != "false" and not (server.lists() or server.is_container)
    return registers and server.address.port not in ("", _DEFAULT_URL.port)


def _lists(caller: EurekaServer, other: EurekaServer) -> bool:
    return (_uses_default(caller) and other.address.port == _DEFAULT_URL.port) or any(
        other.is_at(address, caller)
        or (other.known_peers() and caller.address.port != address.port == other.address.port)
        or address in other.known_peers()
        for address in caller.known_peers()
    )


def _are_numbered(first: EurekaServer, second: EurekaServer) -> bool:
    """Whether profiles such as peer1 and peer2 have no host names, and list other machines."""
    return numbered_alike(first.node.workload.name, second.node.workload.name) and all(
        server.known_peers() and not (server.address.host or server.node.process)
        for server in (first, second)
    )


def _is_local_only(server: EurekaServer) -> bool:
    hosts = [peer.host for peer in server.known_peers()] or [server.address.host or "localhost"]
    return not server.is_container and all(map(is_local, hosts))


def _are_variants(first: EurekaServer, second: EurekaServer) -> bool:
    """Whether two configurations are for one address, as `dev` and `prod` may be."""
    if first.node.process and first.node.workload.scope == second.node.workload.scope:
        return False
    if first.address.port != second.address.port or _are_numbered(first, second):
        return False
    if not (first.address.host or second.address.host):
        return not any(
            b.is_at(peer, a)
            for a, b in ((first, second), (second, first))
            for peer in a.known_peers()
        )
    # Servers that list only localhost share a machine, on which one of them can have the port.
    if all(map(_is_local_only, (first, second))) and bool(first.known_peers()) != bool(
        second.known_peers()
    ):
        return True
    return _key(first.address) == _key(second.address) or any(
        not server.known_peers() and not server.find(HOST) for server in (first, second)
    )


def clusters(servers: Sequence[EurekaServer]) -> list[list[EurekaServer]]:
    """Group servers that list each other, share a peer, or are replicas of one workload."""

    def linked(first: EurekaServer, second: EurekaServer) -> bool:
        replicas = first.is_container and first.node.place == second.node.place
        return (
            replicas
            or _are_numbered(first, second)
            or _lists(first, second)
            or _lists(second, first)
        )

    groups: list[list[EurekaServer]] = []
    for server in sorted(servers, key=lambda server: not server.known_peers()):
        joined = [server]
        for group in [group for group in groups if any(linked(server, other) for other in group)]:
            if not any(_are_variants(ours, theirs) for ours in joined for theirs in group):
                groups.remove(group)
                joined += group
        groups.append(sorted(joined, key=servers.index))
    return groups


def _guesses(
    servers: Sequence[EurekaServer], unclaimed: list[ServerAddress]
) -> dict[ServerAddress, EurekaServer]:
    """Give each server that no list names an unclaimed address with its port."""
    guessed: dict[ServerAddress, EurekaServer] = {}
    for server in servers:
        if any(server.is_at(address, caller) for caller in servers for address in caller.listed()):
            continue
        # A profile such as peer1 is one of several, so the only address that it lists is a peer's.
        if len(servers) == len(unclaimed) == 1 and server.node.workload.name[-1:].isdigit():
            continue
        own = server.address
        free = [a for a in unclaimed if a not in guessed and a.has_port(own.port)]
        anonymous = is_local(own.host or "localhost") and not server.is_container
        port_is_unique = len(free) == 1 and len({address.port for address in unclaimed}) > 1
        if free and (anonymous or (own.port and port_is_unique)):
            guessed[min(free, key=server.listed().count)] = server
    return guessed


def _owner(
    address: ServerAddress, caller: EurekaServer, servers: Sequence[EurekaServer]
) -> EurekaServer | None:
    owners = [server for server in servers if server.is_at(address, caller)]
    if caller in owners and (is_local(address.host) or caller.skips(address)):
        return caller
    if len(owners) > 1:
        raise UnknownValueError(
            caller.place,
            f"{address} leads to any of {len(owners)} servers, so the peers of each are not known",
            "List every server by a name of its own.",
        )
    return next(iter(owners), None)


def _entries(servers: Sequence[EurekaServer]) -> list[_ListEntry]:
    """Return the entries of all lists, then the default URL of each server without a list."""
    entries = [
        _ListEntry(caller, address, _owner(address, caller, servers))
        for caller in servers
        for address in caller.listed()
    ]
    for caller in servers:
        # Profile a has port 8761 and lists b, which lists nothing.
        if not caller.lists():
            owners = [s for s in servers if s.address.port and s.is_at(_DEFAULT_URL, caller)]
            entries += [_ListEntry(caller, _DEFAULT_URL, s) for s in owners if s is not caller]
    return [entry for entry in entries if not entry.leads_nowhere]


def _number_servers(
    servers: Sequence[EurekaServer],
    entries: Sequence[_ListEntry],
    guessed: Mapping[ServerAddress, EurekaServer],
) -> tuple[list[ServerAddress], list[int]]:
    """Return each server's address, preferably as listed, and the number that each entry leads to."""
    addresses = [
        ServerAddress(s.address.host or s.node.workload.hostname, s.address.port) for s in servers
    ]
    absent = [address for address in _unclaimed(entries) if address not in guessed]
    addresses += absent
    numbers = []
    for entry in entries:
        key = _key(entry.address)
        server = entry.owner or guessed.get(key)
        index = servers.index(server) if server else len(servers) + absent.index(key)
        if server is not entry.caller or not addresses[index].host or key in guessed:
            addresses[index] = entry.address
        numbers.append(index + 1)
    return addresses, numbers


def _unclaimed(entries: Sequence[_ListEntry]) -> list[ServerAddress]:
    return list(dict.fromkeys(_key(entry.address) for entry in entries if not entry.owner))


def topology(servers: Sequence[EurekaServer]) -> PeerTopology:
    """Resolve every listed address. Raises InputError."""
    entries = _entries(servers)
    guessed = _guesses(servers, _unclaimed(entries))
    addresses, numbers = _number_servers(servers, entries, guessed)
    peers: list[set[int]] = [set() for _ in servers]
    skipped: list[set[int]] = [set() for _ in servers]
    doubtful = False
    for entry, number in zip(entries, numbers, strict=True):
        index = servers.index(entry.caller)
        is_own = number == index + 1
        if is_own or not entry.is_used:
            continue
        skips = entry.caller.skips(entry.address)
        if skips:
            skipped[index].add(number)
        else:
            peers[index].add(number)
        # A server without a host name lists localhost:8761 and localhost:8762.
        if skips is None and _key(entry.address).host == _key(addresses[index]).host:
            doubtful = True
    return PeerTopology(addresses, peers, skipped, doubtful, list(guessed))


def membership(node: Node) -> Membership:
    """Describe a server for grouping. `clusters` divides the result again."""
    server = EurekaServer(node)
    peers = {str(_key(address)) for address in server.known_peers()}
    if _uses_default(server):
        peers |= {str(_DEFAULT_URL)}
    own = {str(ServerAddress(host, server.address.port)) for host in server.hosts}
    tokens = set() if node.process else {node.workload.scope}
    if not server.is_container:
        ports = {address.port for address in server.known_peers()} - {server.address.port}
        tokens |= {f"port {port}" for port in (*ports, server.address.port) if ports}
        if _uses_default(server) or server.address.port == _DEFAULT_URL.port:
            tokens.add(f"port {_DEFAULT_URL.port}")
        own.add(str(_key(server.address)))
    name = node.workload.hostname or str(server.address)
    return Membership(name, frozenset(own), frozenset(peers), tokens=frozenset(tokens))

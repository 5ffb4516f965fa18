"""What the files say about the Eureka servers that run together."""

from collections.abc import Iterator, Sequence

from attrs import evolve, frozen

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import UnknownValueError
from splitbrain.configuration.facts import Address, Facts
from splitbrain.configuration.formats.spring import canonical
from splitbrain.configuration.settings import Setting, refuse_misspelt, require_variables, with_id
from splitbrain.configuration.system import Values
from splitbrain.systems.eureka import settings as names
from splitbrain.systems.eureka.inputs import OVERRIDDEN
from splitbrain.systems.eureka.servers import EurekaServer, ServerAddress
from splitbrain.systems.eureka.settings import SCHEMA
from splitbrain.systems.eureka.topology import PeerTopology, clusters, topology


@frozen(kw_only=True)
class EurekaFacts:
    """The servers of one cluster."""

    #: The servers in the files.
    servers: Sequence[EurekaServer]
    topology: PeerTopology
    #: The number of servers that are configured or listed.
    size: int
    #: `--nodes` gives no other size, so the servers can be told apart.
    is_as_listed: bool

    @property
    def absent_peers(self) -> Sequence[ServerAddress]:
        """The listed servers that are not in the files."""
        return self.topology.addresses[len(self.servers) :]

    @property
    def has_overridden_address(self) -> bool:
        """Whether a file replaces a server's port or host name further down."""
        return any(with_id(server.node.workload.notes, OVERRIDDEN) for server in self.servers)


def read_facts(servers: Sequence[EurekaServer], given: Values) -> EurekaFacts:
    """Read one group of servers. Raises InputError if the files do not show their peers."""
    for server in servers:
        _validate(server)
    found = topology(servers)
    size = len(found.addresses)
    return EurekaFacts(
        servers=servers, topology=found, size=size, is_as_listed=given.get("nodes", size) == size
    )


def groups_of(nodes: Sequence[Node]) -> Sequence[Sequence[EurekaServer]]:
    """Return the sets of servers that run together."""
    # Every file of an application yields the same profiles.
    distinct = {n if n.process else (n.workload.scope, n.workload.name): n for n in nodes}
    return clusters([EurekaServer(node) for node in distinct.values()])


def group_name(group: Sequence[EurekaServer]) -> str:
    return ", ".join(server.node.workload.name or str(server.address) for server in group)


def server_facts(cluster: Cluster, given: Values) -> Iterator[Facts]:
    """Yield the facts about each server for the shared rules. It keeps its registry in memory."""
    for group in groups_of(cluster.servers):
        for server in group:
            listener = Address("", server.address.port, server.node.place, names.PORT)
            listed = server.known_peers() if len(group) > 1 else ()
            peers = tuple(Address(a.host, a.port, server.place, "serviceUrl") for a in listed)
            own = tuple(_address_settings(server))
            yield Facts(
                server.node, (listener,), peers=peers, group=group_name(group), address_settings=own
            )


def _address_settings(server: EurekaServer) -> Iterator[Setting]:
    for name in (names.PORT, names.IP if server.prefers_ip else names.HOST):
        if setting := server.find(name):
            # Spring Cloud looks up the machine's own name and address.
            unset = tuple(v for v in setting.missing if not v.startswith("spring.cloud.client."))
            yield evolve(setting, missing=unset)


def _validate(server: EurekaServer) -> None:
    settings = server.node.document.settings
    spellings = [names.PRESERVATION, names.COMPARES]
    if not server.lists():
        spellings.append(names.URLS + "defaultZone")
    for name in spellings:
        similar = {k: s for k, s in settings.items() if abs(len(k) - len(canonical(name))) < 3}
        refuse_misspelt(similar, {canonical(name): name})
    if (dns := SCHEMA.value(server.node, names.DNS)).value:
        raise UnknownValueError(
            dns.place or server.place, "the peers come from DNS, not from the files"
        )
    if SCHEMA.all(server.node, names.ZONES + "*"):
        require_variables(filter(None, [server.find(names.REGION)]))

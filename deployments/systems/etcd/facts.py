"""What the files and the pasted output say about an etcd cluster."""

from collections.abc import Sequence

from attrs import frozen

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.settings import Platform, Workload
from splitbrain.configuration.system import Values
from splitbrain.systems.etcd import releases, roster
from splitbrain.systems.etcd.kubeadm import STACKED
from splitbrain.systems.etcd.members import EtcdServer, read_server, validate
from splitbrain.systems.etcd.roster import Seat
from splitbrain.systems.etcd.settings import SCHEMA

STATE = "initial-cluster-state"
TOKEN = "initial-cluster-token"


@frozen(kw_only=True)
class EtcdFacts:
    """The members of one cluster."""

    #: The servers and the pasted output, without proxies.
    nodes: Sequence[Node]
    #: The voting members that the input shows.
    seats: Sequence[Seat]
    #: The number of voters, which `--nodes` overrides.
    size: int
    #: One file stands for any number of members, as with kubeadm or a discovery service.
    is_size_open: bool
    #: The members are those that `etcdctl` reports.
    is_from_output: bool
    #: kubeadm runs a member on each control plane node.
    is_stacked: bool
    versions: releases.Versions
    #: Where the members are listed.
    place: Place

    @property
    def is_single(self) -> bool:
        """Whether the cluster has only one member."""
        return self.size == 1 and not self.is_size_open

    @property
    def has_all_seats(self) -> bool:
        """Whether each voter has a seat, so that their settings can be told apart."""
        return self.size == len(self.seats) and not self.is_size_open

    @property
    def is_state_open(self) -> bool:
        """Whether the initial-cluster-state of some member is unresolved."""
        return not all(seat.server.resolved(STATE) for seat in self.seats)

    @property
    def absent_neighbours(self) -> list[str]:
        """The listed members that are not in the files, but must share a private network with them."""
        seats = self.seats
        if not all(_is_enclosed(seat.server.node.workload) for seat in seats if seat.present):
            return []
        internal = (seat for seat in seats if "." not in seat.host or ".svc" in seat.host)
        return [seat.name for seat in internal if seat.listed and not seat.present]

    @property
    def shared_address(self) -> str:
        """A variable from which all Compose services take their peer URL, as in http://${IP}:2380."""
        urls = [
            seat.server.find("initial-advertise-peer-urls")
            for seat in self.seats
            if seat.present and seat.server.node.workload.platform is Platform.COMPOSE
        ]
        if len(urls) < 2 or not (urls[0] and all(url and url.text == urls[0].text for url in urls)):
            return ""
        return next((name for name in urls[0].missing if name.isupper() and name != "HOSTNAME"), "")


def read_facts(cluster: Cluster, given: Values) -> EtcdFacts | None:
    """Return None if all nodes are v2 proxies. Raises InputError if a server would not start."""
    nodes = [node for node in cluster.nodes if not _is_proxy(node)]
    if not nodes:
        return None
    servers = [read_server(node) for node in nodes if not node.fragment]
    for server in servers:
        validate(server)
    output = roster.authority([read_server(node) for node in nodes if node.fragment], servers)
    is_stacked = not output and servers[0].node.document.format == STACKED
    if output:
        seats = roster.from_output(output, servers)
        may_have_more = False
    elif any(server.discovery for server in servers):
        seats = roster.from_discovery(servers)
        may_have_more = is_stacked or not _finds_own_pods(servers[0])
    else:
        seats = roster.from_lists(servers)
        may_have_more = is_stacked
    return EtcdFacts(
        nodes=nodes,
        seats=seats,
        size=given.get("nodes", len(seats)),
        is_size_open=may_have_more and len(seats) == 1 and "nodes" not in given,
        is_from_output=output is not None,
        is_stacked=is_stacked,
        place=(output or seats[0].server).place(),
        versions=releases.of(nodes),
    )


def _is_proxy(node: Node) -> bool:
    return SCHEMA.value(node, "proxy").value in ("on", "readonly")


def _finds_own_pods(server: EtcdServer) -> bool:
    """Whether its DNS domain is the Service of its own StatefulSet, whose size is known."""
    workload = server.node.workload
    domain = server.text("discovery-srv")
    named = f"{workload.hostname}.{domain}" in workload.aliases
    return bool(domain and named and workload.platform is Platform.KUBERNETES and server.node.count)


def _is_enclosed(workload: Workload) -> bool:
    """Whether it is a pod, or a Compose service that no other machine reaches."""
    if workload.platform is not Platform.COMPOSE:
        return workload.platform is Platform.KUBERNETES and workload.private_network
    if workload.published is None or workload.virtual_ip or workload.host:
        return False
    return all(inner != "2380" for _, inner in workload.published)

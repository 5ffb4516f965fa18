"""What the files and the pasted output say about each master that sentinels monitor."""

from collections.abc import Iterator, Sequence

from attrs import evolve, frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.formats.directives import overlay
from splitbrain.configuration.rules.quorum import is_local
from splitbrain.configuration.settings import Setting, Workload
from splitbrain.configuration.system import Values
from splitbrain.systems.redis import data
from splitbrain.systems.redis.command import REPLICATE, make_node
from splitbrain.systems.redis.roles import (
    at_address,
    is_cluster_node,
    is_sentinel,
    is_service_name,
    master_of,
)
from splitbrain.systems.redis.sentinel.instances import Instances, find_instances
from splitbrain.systems.redis.sentinel.monitors import (
    MasterView,
    by_master,
    check_peer_passwords,
)
from splitbrain.systems.redis.settings import (
    OBSERVED,
    named,
    text_of,
    validate,
    words,
)


@frozen(kw_only=True)
class SentinelFacts:
    """One master, with its replicas and its sentinels."""

    #: Each sentinel's view of the master, the most recent configuration first.
    views: Sequence[MasterView]
    #: One view of each other master in the same files.
    other_masters: Sequence[MasterView]
    instances: Instances
    #: The instances that may be the master. Those without persistence, the worst case, come first.
    masters: list[Node]
    #: The master and at least one replica. A role without a file has the settings of the other.
    data_nodes: Sequence[Node]
    #: Lines from pasted output: the master's name, and its numbers of replicas and of sentinels.
    reports: Sequence[Setting]

    @property
    def place(self) -> Place:
        """Where the master is monitored."""
        return self.views[0].line.place

    @property
    def sentinels(self) -> list[Node]:
        """The sentinels in the files, without pasted output."""
        return [view.node for view in self.views if not view.node.fragment]

    @property
    def replicas(self) -> list[Node]:
        """The instances that replicate the master, or else the other possible masters."""
        return list(self.instances.replicas) or self.masters[1:]

    @property
    def best_informed(self) -> MasterView:
        """The view of the sentinel that has recorded the most peers."""
        return max(self.views, key=lambda view: len(set(view.known("known-sentinel"))))

    @property
    def are_sentinels_deployed(self) -> bool:
        """Whether the files say how often each sentinel runs."""
        return all(node.count for node in self.sentinels)

    @property
    def are_instances_deployed(self) -> bool:
        """Whether the files have the master, and say how often each instance runs."""
        view = self.views[0]
        if not self.masters:
            return False
        # One script starts all nodes, with `sentinel monitor m 127.0.0.1 6379 1`.
        is_one_host = self.is_enclosed(view) and is_local(view.address[0])
        return is_one_host or all(node.count for node in self.instances.nodes)

    @property
    def is_replica_scale_open(self) -> bool:
        """Whether the container of some replica runs an unknown number of times."""
        return any(node.image and not node.count for node in self.instances.replicas)

    @property
    def has_all_sentinels(self) -> bool:
        """Whether the sentinels in the files are taken to be all that run."""
        if self.is_enclosed(self.best_informed):
            return True
        # A file with one sentinel and one instance may be that of one host among several.
        if self.are_sentinels_deployed and self.masters and len(self.instances.nodes) > 1:
            return True
        sentinels = self.sentinels
        have_own_ports = len({text_of(node, "port") for node in sentinels}) == len(sentinels)
        is_scale_open = any(node.process and not node.count for node in sentinels)
        return len(sentinels) > 1 and (have_own_ports or not is_scale_open)

    def is_enclosed(self, view: MasterView) -> bool:
        """Whether no other host can take part.

        An operator runs the nodes, the master's name is that of a container beside the sentinel, or
        one command starts a master and replicas on loopback.
        """
        own = view.node.workload
        host = view.address[0]
        if is_local(host) and view.node.process and self.instances.replicas:
            return all(node.workload.place == own.place for node in self.instances.nodes)
        return bool(view.node.volume) or any(
            own.private_network and view.node.count and is_service_name(host)
            for node in self.instances.masters
            if node.workload.scope == own.scope and host in node.workload.names
        )


def read_facts(nodes: Sequence[Node], given: Values) -> Iterator[SentinelFacts]:
    """Yield the facts of each master in turn. Raises InputError for invalid or unknown settings."""
    groups = by_master([node for node in nodes if is_sentinel(node)])
    servers = _with_commanded_roles(nodes, groups)
    reports = [line for node in nodes for line in named(node, OBSERVED)]
    for views in groups:
        others = [group[0] for group in groups if group is not views]
        instances = find_instances(views[0], servers, others)
        for node in instances.nodes:
            validate(node)
        check_peer_passwords(views)
        masters = sorted(
            instances.masters, key=lambda n: data.persistence(n, given).value != "none"
        )
        # `INFO replication` does not name its master, so it counts only if there is no other.
        names = (views[0].name,) if others else (views[0].name, "")
        yield SentinelFacts(
            views=views,
            other_masters=others,
            instances=instances,
            masters=masters,
            data_nodes=_data_nodes(masters, instances.replicas, views[0].line.place),
            reports=[line for line in reports if words(line)[0] in names],
        )


def _data_nodes(masters: Sequence[Node], replicas: Sequence[Node], place: Place) -> list[Node]:
    if replicas:
        return [(masters or replicas)[0], *replicas]
    if len(masters) > 1:
        return list(masters)
    only = masters[0] if masters else make_node(Workload(place), ())
    return [only, only]


def watched_instances(nodes: Sequence[Node]) -> Iterator[list[Node]]:
    """Yield each monitored master with its replicas. A failover can change their roles."""
    nodes = [node for node in nodes if not is_cluster_node(node)]
    groups = by_master([node for node in nodes if is_sentinel(node)])
    servers = _with_commanded_roles(nodes, groups)
    for views in groups:
        others = [group[0] for group in groups if group is not views]
        watched = find_instances(views[0], servers, others).nodes
        yield [node for node in servers if node in watched]


def _with_commanded_roles(
    nodes: Sequence[Node], groups: Sequence[Sequence[MasterView]]
) -> list[Node]:
    """Return the instances, with the roles that REPLICAOF commands give them."""
    servers = [node for node in nodes if not (node.fragment or is_sentinel(node))]
    masters = [node for views in groups for node in at_address(servers, views[0].address)]
    for command in nodes:
        if command.fragment != REPLICATE:
            continue
        host, port = words(command.document.settings["target"])
        addressed = at_address(servers, (host, port))
        if addressed:
            node = addressed[0]
            # Other scripts may test a failover, or change the roles after one.
            initial = not (master_of(node) or node in masters)
            if initial or (command.count and command.workload.scope == node.workload.scope):
                document = overlay(node.document, (command.document.settings["replicaof"],))
                servers[servers.index(node)] = evolve(node, document=document)
    return servers

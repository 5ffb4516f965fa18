"""What the files and the pasted output say about a Consul datacenter."""

import re
from collections.abc import Sequence

from attrs import frozen

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.health import Health, facts_of, of_majority
from splitbrain.configuration.images import split_reference
from splitbrain.configuration.observations import Down
from splitbrain.configuration.rules.quorum import Member, parse_address
from splitbrain.configuration.schema import Value, derived
from splitbrain.configuration.settings import Setting
from splitbrain.configuration.system import Values
from splitbrain.systems.consul import bitnami
from splitbrain.systems.consul.inputs import JOIN
from splitbrain.systems.consul.launch import OFFICIAL
from splitbrain.systems.consul.output import MEMBERS, PEERS, name_of
from splitbrain.systems.consul.servers import enabled, membership, servers_of
from splitbrain.systems.consul.settings import CLEANUP, MIN_QUORUM, SCHEMA


@frozen(kw_only=True)
class ConsulFacts:
    """The servers of one datacenter. The input may show only some; `sizing.py` counts them."""

    #: The agents, join commands and pasted output.
    cluster: Cluster
    #: The servers in the files.
    servers: Sequence[Node]
    #: Those that vote, with the promoted ones last.
    voters: Sequence[Node]
    #: Those that are configured as read replicas.
    replicas: Sequence[Node]
    #: The read replicas that vote, because they do not run Consul Enterprise.
    promoted: Sequence[Node]
    #: Whether the read replicas run Consul Enterprise. If None, they are taken to.
    enterprise: Value | None
    #: The voters that the output of the running cluster lists.
    live_voters: Sequence[Member]

    @property
    def has_join_command(self) -> bool:
        """Whether something runs `consul join`."""
        return any(node.fragment == JOIN for node in self.cluster.nodes)

    @property
    def are_voters_deployed(self) -> bool:
        """Whether each voter is one server, and not a file that any number of hosts may share."""
        return all(node.count for node in self.voters)

    @property
    def has_unconfirmed_autopilot(self) -> bool:
        """Whether the files have an autopilot setting that the pasted output does not show."""
        shown = {name for node in self.cluster.replies for name in node.document.settings}
        unshown = {CLEANUP, MIN_QUORUM} - shown
        return any(SCHEMA.find(node, name) for node in self.voters for name in unshown)

    def health(self, size: int) -> Health:
        """Return the present state. A server that is down counts only while it is a voter."""
        voters = {name_of(str(peer.value), peer.name) for peer in _listed_voters(self.cluster)}
        facts = [f for f in facts_of(self.cluster) if not isinstance(f, Down) or f.name in voters]
        return of_majority(facts, size)


def read_facts(cluster: Cluster, given: Values) -> ConsulFacts | None:
    """Return None for client agents. Raises InputError for invalid or contradictory input."""
    servers = servers_of(cluster)
    replicas = [node for node in servers if enabled(node, "read_replica")]
    enterprise = _edition(replicas, given)
    promoted = [] if enterprise is None or enterprise.value else replicas
    live = [Member(*parse_address(peer.name), peer.place) for peer in _listed_voters(cluster)]
    if not (servers or live):
        return None
    _require_one_datacenter(servers)
    return ConsulFacts(
        cluster=cluster,
        servers=servers,
        voters=[*(node for node in servers if node not in replicas), *promoted],
        replicas=replicas,
        promoted=promoted,
        enterprise=enterprise,
        live_voters=live,
    )


def _edition(replicas: Sequence[Node], given: Values) -> Value | None:
    """Return whether the read replicas run Consul Enterprise; None if nothing shows it."""
    if "enterprise" in given or not replicas:
        return derived(given.get("enterprise", True), "--set")
    for node in replicas:
        image = node.process.image if node.process else None
        if SCHEMA.find(node, "license_path") or (
            image and re.search(r"-enterprise|[-+]ent\b", image.text)
        ):
            return derived(True, "an Enterprise image or license", node.place)
        name = split_reference(image.text)[0] if image and not image.missing else ""
        if image and (OFFICIAL.matches(name) or bitnami.IMAGE.matches(name)):
            return derived(False, "the image has the community edition", image.place)
    return None


def _listed_voters(cluster: Cluster) -> list[Setting]:
    lists = [node for node in cluster.nodes if node.fragment == PEERS]
    lists = lists or [node for node in cluster.nodes if node.fragment == MEMBERS]
    peers = lists[0].document.settings if lists else {}
    for other in lists:
        if other.document.settings.keys() != peers.keys():
            raise InputError(other.place, f"these voters differ from those at {lists[0].place}")
    return [*peers.values()]


def _require_one_datacenter(servers: Sequence[Node]) -> None:
    names = {name: node for node in servers if (name := membership(node).cluster)}
    if len(names) > 1:
        message = (
            f"these servers are in the datacenters {', '.join(names)}, and cannot join each other"
        )
        raise InputError(
            [*names.values()][1].place,
            message,
            "Give them one datacenter, or check each on its own.",
        )

"""What the files, option lists and API output say about a cluster, with one node per server.

`read_facts` reads what all versions share. The other records are read only when a check needs them,
because an unresolved value raises InputError, and must not do so where it cannot matter.
"""

import re
from collections.abc import Iterator, Mapping, Sequence

from attrs import evolve, frozen

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import ContradictionError, Place, UnknownValueError
from splitbrain.configuration.health import facts_of
from splitbrain.configuration.schema import Value
from splitbrain.configuration.settings import Document, Platform, Setting, require_variables
from splitbrain.configuration.system import Values
from splitbrain.systems.elasticsearch import bootstrap, hosts
from splitbrain.systems.elasticsearch.distribution import ANY_RELEASE, ASSUMED
from splitbrain.systems.elasticsearch.grouping import PACKAGE
from splitbrain.systems.elasticsearch.names import (
    CLIENT,
    CLUSTER,
    HOSTS,
    INITIAL,
    INITIAL_MANAGERS,
    MASTER,
    MINIMUM,
    PROVIDERS,
    TYPE,
)
from splitbrain.systems.elasticsearch.nodes import eligible, in_container, storage
from splitbrain.systems.elasticsearch.output import (
    CAT_NODES,
    CLUSTER_SETTINGS,
    DATA_ROW,
    voters_of,
)
from splitbrain.systems.elasticsearch.releases import is_opensearch, runs_zen2
from splitbrain.systems.elasticsearch.settings import SCHEMA, known, listed, reject_misplaced
from splitbrain.systems.elasticsearch.voters import Voters, count, is_deployed

#: The parameter of the Zen model that replaces the setting.
QUORUM = "minimum_master_nodes"


@frozen(kw_only=True)
class ElasticsearchFacts:
    """The static and dynamic settings of a cluster."""

    #: The servers with their static settings; one without any if there is only API output.
    nodes: Sequence[Node]
    #: The settings changed at run time.
    dynamic: Mapping[str, Setting]
    #: The voters' role letters in `_cat/nodes`.
    running: Sequence[Setting]
    #: The size of the voting configuration, which includes voters that are down; or 0.
    configured: int
    #: The role letters of the nodes in `_cat/nodes` that take new documents.
    data: Sequence[Setting]
    #: The release or the settings of some node are those of version 7 or later.
    has_zen2_node: bool

    @property
    def has_zen2_roles(self) -> bool:
        """Whether `_cat/nodes` shows role letters that came with version 7."""
        return any({*row.text} - {*"mdic-"} for row in self.running)

    @property
    def voters(self) -> list[Node]:
        """The master-eligible nodes in the files. Raises InputError if a role is unresolved."""
        return [*filter(eligible, self.nodes)]

    @property
    def are_replicas(self) -> bool:
        """Whether there are several nodes, all from one definition, such as a StatefulSet."""
        return len(self.nodes) > 1 and len({node.place for node in self.nodes}) == 1

    @property
    def are_services(self) -> bool:
        """Whether each node runs once without a replica count, as a Compose service does."""
        return all(
            n.workload.replicas and n.workload.replicas.form == "implied" for n in self.nodes
        )

    @property
    def assumes_stock_file(self) -> bool:
        """Whether a script edits a settings file that is not among the checked files."""
        return any(ASSUMED in node.document.commented for node in self.nodes)

    def stated_size(self, given: Values) -> Voters | None:
        """Return the number of voters if an option or the running cluster states it."""
        if "nodes" in given:
            return Voters(given["nodes"], given["nodes"], "--nodes")
        rows = self.running
        if rows and self.configured > len(rows):
            return Voters(self.configured, self.configured, "the size of the voting configuration")
        return (
            Voters(len(rows), len(rows), f"counted in _cat/nodes ({rows[0].place})")
            if rows
            else None
        )


def read_facts(cluster: Cluster, given: Values) -> ElasticsearchFacts:
    """Raises InputError if the settings are misplaced, incomplete or of different clusters."""
    reported = list(_fragments(cluster, CLUSTER_SETTINGS))
    nodes = _servers(cluster, reported)
    _validate(nodes)
    listings = [[*n.document.settings.values()] for n in cluster.nodes if n.fragment == CAT_NODES]
    configured = voters_of(facts_of(cluster))
    if listings and not configured:
        # The voting configuration shrinks as nodes leave, but not below three.
        configured = min(sum(map(eligible, nodes)), 3)
    rows = max(listings, key=len, default=[])
    return ElasticsearchFacts(
        nodes=nodes,
        dynamic={setting.name: setting for setting in reported if setting.form != "defaults"},
        running=[row for row in rows if row.form != DATA_ROW],
        configured=configured,
        data=[row for row in rows if row.form == DATA_ROW],
        has_zen2_node=any(runs_zen2(node, comments="version" not in given) for node in nodes),
    )


def _servers(cluster: Cluster, reported: Sequence[Setting]) -> list[Node]:
    """Layer the settings. Lists of options apply to the YAML files, if there are any."""
    nodes = list(cluster.servers)
    lists = [node for node in nodes if node.document.format == "lines" and not node.process]
    options: dict[str, Setting] = {}
    if len(lists) < len(nodes):
        nodes = [node for node in nodes if node not in lists]
        options = {name: s for node in lists for name, s in node.document.settings.items()}
    if not nodes:
        # There is only API output, such as that of `_cluster/settings?include_defaults`.
        defaults = {s.name: s for s in reported if s.form == "defaults" and s.value}
        nodes = [evolve(cluster.nodes[0], document=Document(cluster.place.file, defaults))]
    nodes = [
        evolve(node, document=evolve(node.document, settings={**node.document.settings, **options}))
        for node in nodes
    ]
    return [_with_facts(_with_host_name(_installed(node, cluster))) for node in nodes]


def _installed(node: Node, cluster: Cluster) -> Node:
    """Give a node the version of the packages beside it, if they agree and its settings fit."""
    found = [evolve(node.workload, version=version) for version in _fragments(cluster, PACKAGE)]
    majors = {workload.release[: 2 if workload.release < (2,) else 1] for workload in found}
    official = node.volume or (node.image and node.image.complete)
    if node.workload.version or official or is_opensearch(node) or len(majors) != 1:
        return node
    modern = runs_zen2(node)
    has_zen = any(".zen." in name for name in node.document.settings)
    if (modern or has_zen) and modern != (min(majors) >= (7,)):
        return node
    return evolve(node, workload=found[0])


def _with_host_name(node: Node) -> Node:
    """The container runtime and the server's start script export HOSTNAME."""
    name = node.workload.hostname
    settings = dict(node.document.settings)
    overridden = node.process and "HOSTNAME" in node.process.environment
    if name and in_container(node) and not overridden:
        for key, setting in settings.items():
            if {*setting.missing} == {"HOSTNAME"}:
                text = ",".join(setting.value) if isinstance(setting.value, tuple) else setting.text
                settings[key] = evolve(setting, value=text.replace("${HOSTNAME}", name), missing=())
    return evolve(node, document=evolve(node.document, settings=settings))


def _with_facts(node: Node) -> Node:
    """In a list of nodes, an unknown name or address of a known host still counts as one entry."""
    settings = dict(node.document.settings)
    for setting in (*SCHEMA.all(node, HOSTS), *SCHEMA.all(node, INITIAL)):
        if setting.missing and all(map(hosts.FACT.match, setting.missing)):
            entries = (re.sub(r"[${}]", "", entry) for entry in listed(evolve(setting, missing=())))
            settings[setting.name] = evolve(setting, value=tuple(entries), missing=())
    return evolve(node, document=evolve(node.document, settings=settings))


def _fragments(cluster: Cluster, kind: str) -> Iterator[Setting]:
    return (s for n in cluster.nodes if n.fragment == kind for s in n.document.settings.values())


def _validate(nodes: Sequence[Node]) -> None:
    for node in nodes:
        reject_misplaced(node)
        finders = (SCHEMA.find(node, name) for name in (HOSTS, PROVIDERS, TYPE))
        if ASSUMED in node.document.commented and not any(finders):
            message = "this script edits a settings file that is not among the checked files"
            raise UnknownValueError(node.place, message, "Provide the finished file instead.")
    named = [s for node in nodes if (s := node.document.settings.get(CLUSTER)) and not s.missing]
    for name in named:
        if name.text != named[0].text:
            raise ContradictionError(
                f"{CLUSTER} is {named[0].text} at {named[0].place} but {name.text} at {name.place};"
                " it must be the same on every node",
                named[0].place,
                name.place,
            )


@frozen(kw_only=True)
class ZenFacts:
    """The voters of a cluster before version 7, and their minimum_master_nodes."""

    nodes: Sequence[Node]
    #: The master-eligible nodes; all nodes if options give both the size and the minimum.
    voters: Sequence[Node]
    #: The minimum of each voter, or of each node if none votes. Empty if an option gives it.
    static_minimums: Sequence[Value]
    #: The minimum that was set at run time.
    dynamic_minimum: Setting | None

    @property
    def is_from_output(self) -> bool:
        """Whether there is only API output, without the settings of any node."""
        return bool(self.nodes[0].fragment)

    @property
    def discovery_line(self) -> Place:
        """The line at which a missing setting would be added."""
        nodes = self.voters or self.nodes
        return next((s.place for node in nodes for s in SCHEMA.all(node, HOSTS)), nodes[0].place)

    @property
    def role_line(self) -> Place:
        """The line that decides whether the first node votes."""
        first = self.nodes[0]
        return (SCHEMA.find(first, MASTER) or SCHEMA.find(first, CLIENT) or first).place


def read_zen_facts(facts: ElasticsearchFacts, given: Values) -> ZenFacts:
    """Raises InputError for an unresolved setting that no option replaces."""
    nodes = facts.nodes
    _require_resolved(nodes, given)
    voters = nodes if {"nodes", QUORUM} <= given.keys() else facts.voters
    static = [] if QUORUM in given else [SCHEMA.value(node, MINIMUM) for node in voters or nodes]
    return ZenFacts(
        nodes=nodes,
        voters=voters,
        static_minimums=static,
        dynamic_minimum=facts.dynamic.get(MINIMUM),
    )


def _require_resolved(nodes: Sequence[Node], given: Values) -> None:
    """Report all missing variables at once."""
    needed = [] if QUORUM in given else [MASTER, CLIENT, MINIMUM]
    if "nodes" not in given:
        needed += [MASTER, CLIENT, HOSTS]
    require_variables(s for node in nodes for name in needed for s in SCHEMA.all(node, name))


@frozen(kw_only=True)
class Zen2Facts:
    """The voters of a cluster since version 7."""

    #: The master-eligible nodes in the files, up to the smallest possible size.
    voters: Sequence[Node]
    size: Voters
    #: The bootstrap list, else the seed hosts, else the first voter.
    place: Place
    #: API output shows the cluster's nodes, so it has formed.
    is_running: bool

    @property
    def is_size_open(self) -> bool:
        """Whether the files allow several numbers of voters."""
        return self.size.least != self.size.most

    @property
    def largest(self) -> int:
        """The largest number of voters that is checked."""
        return self.size.most or max(self.size.least, 3)

    @property
    def has_absent_voters(self) -> bool:
        """Whether some voters have no settings of their own in the input."""
        return len(self.voters) < self.largest

    @property
    def is_from_output(self) -> bool:
        """Whether there is only API output, without the settings of any node."""
        return bool(self.voters[0].fragment)

    @property
    def bootstrap_list(self) -> Setting | None:
        """The list of the first voter that has one. Raises InputError if it is unresolved."""
        return next(filter(None, map(bootstrap.setting_of, self.voters)), None)

    @property
    def had_bootstrap_list(self) -> bool:
        """Whether some voter has its list commented out."""
        return any(map(_had_list, self.voters))

    @property
    def data_outlives_edits(self) -> bool:
        """Whether some voter keeps its data when its settings change. Raises InputError."""
        return any(map(_outlives_edits, self.voters))


def read_zen2_facts(facts: ElasticsearchFacts, given: Values) -> Zen2Facts | None:
    """Return None if no node is master-eligible. Raises InputError."""
    voters = facts.voters
    if not voters:
        return None
    size = _count_for_zen2(facts, voters, given)
    voters = voters[: size.least]
    lines = (s for name in (INITIAL, HOSTS) for node in voters for s in SCHEMA.all(node, name))
    return Zen2Facts(
        voters=voters,
        size=size,
        place=next(lines, voters[0]).place,
        is_running=bool(facts.running) or voters[0].workload.platform is Platform.API,
    )


def _count_for_zen2(facts: ElasticsearchFacts, voters: Sequence[Node], given: Values) -> Voters:
    """Count as for Zen. The bootstrap list is further evidence, since it names only voters."""
    if stated := facts.stated_size(given):
        return stated
    size = count(facts.nodes, closed=True)
    if size.most and is_deployed(facts.nodes):
        # The services a, b and c list only `main`, which another Compose file runs.
        extends = _joins_other_services(facts)
        more = len(bootstrap.match(voters, size.least).unmatched) if extends else 0
        why = f"{size.why}, and {more} more in {INITIAL}"
        return Voters(size.least + more, size.most + more, why) if more else size
    listed = max(len(bootstrap.entries(node)) for node in voters)
    if listed > 1 and (listed > size.least or size.least != size.most):
        why = f"the entries of {INITIAL}" if listed >= size.least else size.why
        return Voters(max(listed, size.least), max(listed, size.least), why)
    replicated = in_container(voters[0]) and voters[0].workload.scope
    if len(facts.nodes) == 1 and not (_looks_elsewhere(voters[0]) or replicated):
        return size if size.most else Voters(1, 1, "no seed host names another node")
    # The file of node b lists only a, so there are at least two voters.
    others = 0 if size.most else len(bootstrap.match(voters, len(voters)).unmatched)
    return evolve(size, least=max(size.least, len(voters) + others))


def _joins_other_services(facts: ElasticsearchFacts) -> bool:
    """Whether these services have only those of another Compose file as seed hosts."""
    nodes = facts.nodes
    seeds = {host for node in nodes for host, _ in hosts.seeds(node)}
    seeds = {hosts.FACT.sub("", host) for host in seeds}
    here = any("." in host or hosts.reaches(host, node) for host in seeds for node in nodes)
    return bool(seeds) and facts.are_services and not here


def _looks_elsewhere(node: Node) -> bool:
    own = {hosts.LOOPBACK, hosts.node_name(node).lower(), *hosts.own_addresses(node)}
    return bool(known(node, PROVIDERS) or {host for host, _ in hosts.seeds(node)} - own)


def _had_list(node: Node) -> bool:
    """Whether the bootstrap list is commented out, as the vendor advises once a cluster has formed."""
    commented = node.document.commented
    return ANY_RELEASE not in commented and any(
        name in commented for name in (INITIAL, INITIAL_MANAGERS)
    )


def _outlives_edits(node: Node) -> bool:
    """Whether the data survives a change of the settings, which replaces a container."""
    return not in_container(node) or storage(node).kind == "persistent"

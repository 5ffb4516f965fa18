"""Combines a cluster's files, option lists and API output into one node per server."""

import re
from collections.abc import Iterator, Mapping, Sequence

from attrs import evolve, frozen

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import ContradictionError, UnknownValueError
from splitbrain.configuration.health import facts_of
from splitbrain.configuration.settings import Document, Setting
from splitbrain.configuration.system import Values
from splitbrain.models.systems.elasticsearch.distribution import ASSUMED
from splitbrain.models.systems.elasticsearch.grouping import PACKAGE
from splitbrain.models.systems.elasticsearch.hosts import FACT
from splitbrain.models.systems.elasticsearch.names import CLUSTER, HOSTS, INITIAL, PROVIDERS, TYPE
from splitbrain.models.systems.elasticsearch.nodes import eligible, in_container
from splitbrain.models.systems.elasticsearch.output import (
    CAT_NODES,
    CLUSTER_SETTINGS,
    DATA_ROW,
    voters_of,
)
from splitbrain.models.systems.elasticsearch.releases import is_opensearch, runs_zen2
from splitbrain.models.systems.elasticsearch.settings import SCHEMA, listed, reject_misplaced
from splitbrain.models.systems.elasticsearch.voters import Voters


@frozen
class Layers:
    """The static and dynamic settings of a cluster."""

    #: The servers with their static settings; one without any if there is only API output.
    nodes: Sequence[Node]
    #: The settings changed at run time.
    dynamic: Mapping[str, Setting]
    #: The voters' role letters in `_cat/nodes`.
    running: Sequence[Setting]
    #: The size of the voting configuration, which includes voters that are down; or 0.
    configured: int = 0
    #: The role letters of the nodes in `_cat/nodes` that take new documents.
    data: Sequence[Setting] = ()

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


def combine(cluster: Cluster) -> Layers:
    """Layer the settings. Lists of options apply to the YAML files, if there are any."""
    nodes = list(cluster.servers)
    lists = [node for node in nodes if node.document.format == "lines" and not node.process]
    options: dict[str, Setting] = {}
    if len(lists) < len(nodes):
        nodes = [node for node in nodes if node not in lists]
        options = {name: s for node in lists for name, s in node.document.settings.items()}
    reported = list(_fragments(cluster, CLUSTER_SETTINGS))
    defaults = {s.name: s for s in reported if s.form == "defaults" and s.value and not nodes}
    nodes = [
        evolve(node, document=evolve(node.document, settings={**node.document.settings, **options}))
        for node in nodes
        or [evolve(cluster.nodes[0], document=Document(cluster.place.file, defaults))]
    ]
    nodes = [_with_facts(_with_host_name(_installed(node, cluster))) for node in nodes]
    _validate(nodes)
    dynamic = {setting.name: setting for setting in reported if setting.form != "defaults"}
    listings = [[*n.document.settings.values()] for n in cluster.nodes if n.fragment == CAT_NODES]
    # The voting configuration shrinks as nodes leave, but not below three.
    configured = voters_of(facts_of(cluster)) or min(
        sum(map(eligible, nodes if listings else ())), 3
    )
    rows = max(listings, key=len, default=[])
    data = [row for row in rows if row.form == DATA_ROW]
    return Layers(nodes, dynamic, [row for row in rows if row.form != DATA_ROW], configured, data)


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
        if setting.missing and all(map(FACT.match, setting.missing)):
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

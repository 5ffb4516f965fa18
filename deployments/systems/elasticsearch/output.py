"""API output: nodes, cluster settings, cluster health and the voting configuration."""

import re
from collections.abc import Iterator, Mapping, Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.formats.pastes import Paste
from splitbrain.configuration.formats.replies import split_replies
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.health import Health, census, reply
from splitbrain.configuration.observations import (
    REPLICAS,
    VOTERS,
    Cause,
    Claim,
    Count,
    Down,
    Fact,
    Member,
    Observation,
    Outage,
    Role,
    Terms,
    Unread,
    View,
)
from splitbrain.configuration.settings import Document, Platform, Setting, Workload
from splitbrain.configuration.sources import Source
from splitbrain.systems.elasticsearch.names import CLUSTER, NAME, ROLES
from splitbrain.traces.characters import printable

CAT_NODES = "_cat/nodes"
CLUSTER_SETTINGS = "_cluster/settings"
#: The form of a row of `_cat/nodes` that stands for a data node.
DATA_ROW = "data node"
KEYWORDS = (
    r"active_shards|_not_discovered_exception|last_committed_config|cluster(?:.{1,9}blocks|_uuid)"
)
#: The roles of facts, beside voters and the copies of shards.
_CONFIGURED = "voting configuration"
_OTHERS = "nodes"
#: The sections of `_cluster/settings`, lowest precedence first.
_LAYERS = ("defaults", "persistent", "transient")
#: The default columns: address, statistics, role letters, role names (OpenSearch), master, name.
_ROW = re.compile(
    r"[\w.:\-]+((?:\s+[\d.\-]+){0,6})\s+([a-z]+|-)\s+(?:(?:[a-z_,]{2,}|-)\s+)?([*mx\-])\s+(\S.*)"
)
_HEALTH_ROW = re.compile(r"\d{10}\s+[\d:]{8}\s+\S+\s+(green|yellow|red)\s+(\d+).*")
_HEADER = re.compile(r"(?:host|ip)\s.*\s(?:master|cluster_manager)\s+name|epoch\s+timestamp\s+cl.*")
#: A header, or a row that begins with an address or has statistics.
TABLE = re.compile(
    rf"(?m)^(?=.{{1,1000}}$)(?:(?=.*\d[ .]+\d){_ROW.pattern}|{_HEALTH_ROW.pattern}"
    rf"|{_HEADER.pattern})$".replace(r"\s", r"[ \t]")
)
_DOCUMENT = re.compile(r"(?m)^[{\[]")
_EXPLAIN = "Ask `_cluster/allocation/explain` why."
_SIGN = re.compile(
    r'"(?:persistent|transient|cluster_name|node\.(?:role|total)|last_committed_config)"\s*:'
    r'|"(?:master|cluster_manager)_not_discovered_exception"'
)


def read_output(paste: Paste) -> Sequence[Node] | None:
    """Return the nodes, fragments and facts in API output, or None for any other text."""
    source = paste.source
    table = paste.find(TABLE)
    is_json = paste.find(_DOCUMENT) and _SIGN.search(source.text)
    if not (table or is_json):
        return None
    has_header = table and _HEADER.fullmatch(table[0])
    documents = list(_documents(source))
    rows = _node_rows(documents, labelled=bool(has_header or is_json))
    distinct = [*{(row.get("name").text or id(row)): row for row in rows}.values()]
    nodes = [node for document in documents for node in _nodes(source, document)]
    if rows:
        nodes += _cat_nodes(source, distinct)
    facts: list[Observation] = [*_node_facts(distinct), *map(_member, rows)]
    for document in documents:
        facts += _facts(document)
    views = list(_cluster_ids(documents))
    if facts or len(views) > 1:
        facts += views
    if not (nodes or facts or has_header):
        return None
    facts += _unread(documents)
    return [*nodes, reply(source.place(), facts)] if facts else nodes


def _documents(source: Source) -> Iterator[Tree]:
    """Yield each JSON document, element of a JSON list, row of a table, and other line."""
    for part in split_replies(source):
        if part.elements:
            yield from part.elements
        elif part.data:
            yield _row(part) or part


def _node_rows(documents: Sequence[Tree], *, labelled: bool) -> list[Tree]:
    """Return the rows of `_cat/nodes`. Without names of columns, only statistics identify them."""
    rows = [document for document in documents if document.get("node.role") and _mark(document)]
    identified = labelled or any(row.get("heap.percent") for row in rows)
    return rows if identified and any(map(_votes, rows)) else []


def _cluster_ids(documents: Sequence[Tree]) -> Iterator[View]:
    for document in documents:
        uuid = document.get("cluster_uuid")
        if uuid.text not in ("", "_na_"):
            yield View(uuid.place, printable(uuid.text))


def _unread(documents: Sequence[Tree]) -> Iterator[Unread]:
    for line in documents:
        if line.text and not _HEADER.fullmatch(line.text.strip()):
            yield Unread(line.place, "expected a row of _cat/nodes with its default columns")


def flatten(tree: Tree, prefix: str = "", form: str = "") -> Iterator[Setting]:
    """Yield the values of a nested mapping under their dotted names."""
    for key, value in tree.entries.items():
        name = prefix + printable(key)
        if isinstance(value.data, Mapping):
            yield from flatten(value, f"{name}.", form)
        elif value:
            yield Setting(name, value.setting(name).value, value.place, form=form)


def voters_of(facts: Sequence[Fact]) -> int:
    """Return the size of the voting configuration, or 0 if no reply shows it."""
    return max(
        (f.number for f in facts if isinstance(f, Count) and f.role == _CONFIGURED), default=0
    )


def health_of(facts: Sequence[Fact], voters: int, modern: bool) -> Health:
    """Return the health of a cluster with this many master-eligible nodes."""
    working, health = census(facts, voters)
    health |= census(facts, 0, _OTHERS)[1]
    if modern and working == 2 < voters:
        # The voting configuration does not shrink below three.
        health |= Health(changes={"nodes": 3, "retired": "2", "exclusions": False})
    elif working < voters:
        health |= Health(changes={"nodes": working})
    if copies := census(facts, 0, REPLICAS)[1].losses:
        health |= Health(losses=copies, changes={"shard_copies": 1})
    return health


def _row(line: Tree) -> Tree | None:
    """Convert a row of `_cat/nodes` or `_cat/health` to the form of its JSON output."""
    if match := _ROW.fullmatch(line.text.strip()):
        keys = ("heap.percent", "node.role", "master", "name")
        cells = dict(zip(keys, match.groups(), strict=True))
    elif match := _HEALTH_ROW.fullmatch(line.text.strip()):
        cells = {"status": match[1], "node.total": match[2]}
    else:
        return None
    return Tree(line.place, {key: Tree(line.place, text or None) for key, text in cells.items()})


def _fragment(source: Source, settings: Mapping[str, Setting], kind: str) -> Node:
    workload = Workload(source.place(), Platform.API)
    return Node(workload, Document(source.file, settings), kind)


def _settings(root: Tree) -> dict[str, Setting]:
    return {s.name: s for layer in _LAYERS for s in flatten(root.get(layer), form=layer)}


def _nodes(source: Source, root: Tree) -> list[Node]:
    if root.entries and root.entries.keys() <= {*_LAYERS}:
        return [_fragment(source, _settings(root), CLUSTER_SETTINGS)]
    entries = root.get("nodes").entries.values() if root.get("cluster_name") else ()
    return [_node(root, node) for node in entries if node.get("settings")]


def _mark(row: Tree) -> str:
    return (row.get("master") or row.get("cluster_manager")).text


def _votes(row: Tree) -> bool:
    """Before 5.0 the master column marks the eligible nodes."""
    return "m" in row.get("node.role").text or _mark(row) in ("*", "m")


def _cat_nodes(source: Source, rows: Sequence[Tree]) -> list[Node]:
    """Return a fragment with the role letters of each master-eligible node and each data node."""
    voters = {
        str(number): row.get("node.role").setting(printable(row.get("name").text))
        for number, row in enumerate(filter(_votes, rows))
    }
    data = {
        f"data {number}": Setting("node.role", roles.text, roles.place, form=DATA_ROW)
        for number, roles in enumerate(row.get("node.role") for row in rows)
        if {*roles.text} & {*"dhs"}  # data, data_hot, data_content
    }
    return [_fragment(source, voters | data, CAT_NODES)]


def _node_facts(rows: Sequence[Tree]) -> Iterator[Observation]:
    silent = [row for row in rows if not row.entries.get("heap.percent", True)]
    for row in silent:
        name = printable(row.get("name").text)
        role = VOTERS if _votes(row) else _OTHERS
        yield Down(row.place, name, "did not answer", role)
    if rows:
        yield Claim(rows[0].place, "the number of nodes", str(len(rows)))
        yield Count(rows[0].place, sum(_votes(row) and row not in silent for row in rows))


def _member(row: Tree) -> Member:
    name = printable(row.get("name").text)
    role = Role.LEADER if _mark(row) == "*" else Role.LEADERLESS
    return Member(row.place, name, name, role, Terms("node", "master"))


def _colour(root: Tree) -> str:
    """Return the status in the reply of `_cluster/health` or `_cat/health`."""
    return root.get("status").text if root.get("number_of_nodes") or root.get("node.total") else ""


def _facts(root: Tree) -> Iterator[Observation]:
    yield from _health_facts(root)
    for name, block in _settings(root).items():
        if name.startswith("cluster.blocks.read_only") and block.text == "true":
            yield Outage(block.place, Cause.BLOCKED, f"{name} is true", "Set it to null.")
    yield from _voter_facts(root)


def _health_facts(root: Tree) -> Iterator[Observation]:
    """Yield what `_cluster/health`, `_cat/health` or the reply to a failed request shows."""
    place = root.get("status").place
    colour = _colour(root)
    found = (root.get(f"discovered_{name}").text for name in ("master", "cluster_manager"))
    if root.get("error", "type").text.endswith("_not_discovered_exception") or "false" in found:
        yield Outage(place, Cause.NO_LEADER, "no node is the master")
    elif error := root.get("error", "root_cause"):
        yield Unread(error.place, "this request failed, so the state of the cluster is unknown")
    elif colour == "red":
        problem = "the status is red: a primary shard is unassigned"
        yield Outage(place, Cause.OFFLINE, problem, _EXPLAIN)
    elif colour == "yellow":
        state = "is unassigned, so the status is yellow"
        yield Down(place, "a replica shard", state, REPLICAS, fix=_EXPLAIN)
    size = (root.get("number_of_nodes") or root.get("node.total")).text
    if colour and re.fullmatch(r"[0-9]{1,9}", size):
        yield from (Count(place, int(size)), Claim(place, "the number of nodes", size))
    if colour and (name := root.get("cluster_name").text):
        yield Claim(place, "the cluster's name", name)


def _voter_facts(root: Tree) -> Iterator[Observation]:
    """Yield the voters in the replies of `_nodes` and `_cluster/state`."""
    nodes = root.get("nodes").entries.values() if root.get("cluster_name") else ()
    roles = [
        {role.text for role in node.get("roles").elements} for node in nodes if node.get("settings")
    ]
    if len(roles) > 1 and any(roles):
        yield Count(
            root.place, sum(not own.isdisjoint(("master", "cluster_manager")) for own in roles)
        )
    if voters := root.get("metadata", "cluster_coordination", "last_committed_config"):
        yield Count(voters.place, len(voters.elements), _CONFIGURED)
        yield View(voters.place, members=frozenset(printable(id.text) for id in voters.elements))


def _node(root: Tree, node: Tree) -> Node:
    settings = {setting.name: setting for setting in flatten(node.get("settings"))}
    fields = {CLUSTER: root.get("cluster_name"), NAME: node.get("name"), ROLES: node.get("roles")}
    settings |= {name: value.setting(name) for name, value in fields.items() if value}
    version = node.get("version")
    # Elasticsearch 1 and 2 report no roles.
    forked = node.get("roles") and version.text[:2] in ("1.", "2.", "3.")
    workload = Workload(
        node.place,
        Platform.API,
        printable(node.get("name").text),
        version.setting("opensearch" if forked else "elasticsearch"),
        Setting("replicas", "1", node.place),
        scope=node.place.file,
    )
    return Node(workload, Document(node.place.file, settings, workload=workload))

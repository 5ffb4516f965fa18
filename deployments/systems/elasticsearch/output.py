"""API output: `GET _nodes`, `GET _cat/nodes` and `GET _cluster/settings`."""

import re
from collections.abc import Iterator, Mapping, Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.formats.tree import Tree, load
from splitbrain.configuration.process import Files
from splitbrain.configuration.settings import Document, Setting, Workload
from splitbrain.configuration.sources import Source
from splitbrain.errors import ConfigurationError
from splitbrain.models.systems.elasticsearch.names import CLUSTER, NAME, ROLES
from splitbrain.traces.characters import printable

WRAPPING = "API output"
CAT_NODES, CLUSTER_SETTINGS = "_cat/nodes", "_cluster/settings"
#: The sections of `_cluster/settings`, lowest precedence first.
_LAYERS = ("defaults", "persistent", "transient")
#: The default columns: address, statistics, role letters, role names (OpenSearch), master, name.
_ROW = re.compile(
    r"[\w.:\-]+(?:\s+[\d.\-]+){1,6}\s+([a-z]+|-)\s+(?:(?:[a-z_,]{2,}|-)\s+)?([*m\-])\s+(\S.*)"
)
_JSON = re.compile(r'"(?:persistent|transient|cluster_name|node\.role)"\s*:')


def read_output(source: Source, environ: Mapping[str, str], files: Files) -> Sequence[Node] | None:
    """Return the nodes or the fragment in API output, or None for any other text."""
    if source.text.lstrip()[:1] not in ("{", "["):
        return _cat_nodes(source, _table(source))
    try:
        root = load(source)[0] if _JSON.search(source.text) else Tree(source.place())
    except ConfigurationError:
        return None
    if root.entries and root.entries.keys() <= {*_LAYERS}:
        settings = {s.name: s for layer in _LAYERS for s in flatten(root.get(layer), form=layer)}
        return [_fragment(source, settings, CLUSTER_SETTINGS)]
    if root.get("cluster_name"):
        entries = root.get("nodes").entries.values()
        return [_node(root, node) for node in entries if node.get("settings")] or None
    return _cat_nodes(source, root.elements)


def flatten(tree: Tree, prefix: str = "", form: str = "") -> Iterator[Setting]:
    """Yield the values of a nested mapping under their dotted names."""
    for key, value in tree.entries.items():
        name = prefix + printable(key)
        if isinstance(value.data, Mapping):
            yield from flatten(value, f"{name}.", form)
        elif value:
            yield Setting(name, value.setting(name).value, value.place, form=form)


def _fragment(source: Source, settings: Mapping[str, Setting], kind: str) -> Node:
    return Node(Workload(source.place(), WRAPPING), Document(source.file, settings), kind)


def _table(source: Source) -> list[Tree]:
    """Convert the rows of `_cat/nodes` to the form of its JSON output."""
    rows: list[Tree] = []
    started = False
    for number, line in enumerate(map(str.strip, source.text.splitlines()), 1):
        place = source.place(number)
        if match := _ROW.fullmatch(line):
            cells = zip(("node.role", "master", "name"), match.groups(), strict=True)
            rows.append(Tree(place, {key: Tree(place, text) for key, text in cells}))
        elif re.fullmatch(r"(?:host|ip)\s.*\s(?:master|cluster_manager)\s+name", line):
            started = True
        elif line and started:
            raise InputError(place, "expected a row of _cat/nodes with its default columns")
        elif line:
            return []
    return rows


def _cat_nodes(source: Source, rows: Sequence[Tree]) -> list[Node] | None:
    """Return a fragment with the role letters of each master-eligible node."""
    marks = [(row.get("master") or row.get("cluster_manager")).text for row in rows]
    if "*" not in marks or not all(row.get("node.role") for row in rows):
        return None
    voters = {
        str(number): row.get("node.role").setting(printable(row.get("name").text))
        for number, (row, mark) in enumerate(zip(rows, marks, strict=True))
        # Before 5.0 the master column marks the eligible nodes.
        if "m" in row.get("node.role").text or mark in ("*", "m")
    }
    return [_fragment(source, voters, CAT_NODES)]


def _node(root: Tree, node: Tree) -> Node:
    settings = {setting.name: setting for setting in flatten(node.get("settings"))}
    fields = {CLUSTER: root.get("cluster_name"), NAME: node.get("name"), ROLES: node.get("roles")}
    settings |= {name: value.setting(name) for name, value in fields.items() if value}
    version = node.get("version")
    # Elasticsearch 1 and 2 report no roles.
    forked = node.get("roles") and version.text[:2] in ("1.", "2.", "3.")
    workload = Workload(
        node.place,
        WRAPPING,
        printable(node.get("name").text),
        version.setting("opensearch" if forked else "elasticsearch"),
        Setting("replicas", "1", node.place),
        scope=node.place.file,
    )
    return Node(workload, Document(node.place.file, settings, workload=workload))

"""Which Consul servers form one datacenter, beyond the shared evidence."""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import product

from attrs import evolve

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import Cause, InputError, unknown
from splitbrain.configuration.grouping.namesakes import MIN_VOTERS, Hosts, separated
from splitbrain.configuration.settings import DEFINITIONS, Guess, Platform
from splitbrain.configuration.sources import variant_of
from splitbrain.configuration.system import Grouping
from splitbrain.host.ospath import Path, commonpath
from splitbrain.systems.consul.empty_mounts import on_host
from splitbrain.systems.consul.files import is_server
from splitbrain.systems.consul.launch import CLIENT, absent_folder
from splitbrain.systems.consul.run_consul import with_sizes
from splitbrain.systems.consul.servers import (
    addresses,
    are_addressed,
    expectation,
    joins,
    literal,
    membership,
    unmatched_joins,
)
from splitbrain.systems.consul.settings import SCHEMA

_TEMPLATE = re.compile(r"\.(?:j2|erb|te?mpl(?:ate)?|t?f?tpl)$")
#: Limit on the servers in bootstrap mode that other servers are compared with.
_MAX_FOUNDERS = 50


def grouping(nodes: Sequence[Node], shared: Grouping) -> list[list[Node]]:
    """Servers that join each other are one cluster, even if their names or datacenters conflict."""
    groups: list[list[Node]] = []
    nodes = _without_sidecars(_with_empty_folders(with_sizes(nodes)))
    for group in shared(_without_parts(nodes)):
        # Only recent groups are tried, which keeps large trees linear.
        for other in groups[-8:]:
            if _are_neighbours(group, other) and (_joins(group, other) or _joins(other, group)):
                other.extend(group)
                break
        else:
            groups.append(group)
    groups = separated(groups, _hosts, _are_default_datacenters)
    groups = [part for group in groups for part in _by_datacenter(group)]
    groups = [part for group in groups for part in _without_lone_agents(group)]
    groups = _with_founders([part for group in groups for part in _by_size(group)])
    groups = _with_remote_members(groups)
    return [_unless_only_guessed(group) for group in _doubting_founders(groups)]


def _hosts(node: Node) -> Hosts:
    member = membership(node)
    return Hosts(member.names, member.peers)


def _are_default_datacenters(parts: Sequence[list[Node]]) -> bool:
    """Whether each part has the servers that it expects. A chosen name shows one datacenter."""
    if any(membership(node).cluster not in ("", "dc1") for part in parts for node in part):
        return False
    sizes = map(_expectations, parts)
    return all(len(each) >= MIN_VOTERS and 0 < max(each) <= len(each) for each in sizes)


def _with_empty_folders(nodes: Sequence[Node]) -> Sequence[Node]:
    """Guess that the absent folders of units and scripts decide nothing, if their flags bootstrap.

    A file that nothing loads may be from such a folder.
    """
    folders = {node: folder for node in nodes if not node.count and (folder := absent_folder(node))}
    unused = any(not (node.process or node.fragment) for node in nodes)
    if unused or not any(_expectations([*folders])):
        return nodes
    guesses = [on_host(f) for f in sorted({*folders.values()})]
    return [
        evolve(node, unknown=()).assuming(*guesses) if node in folders else node
        for node in nodes
        if node not in folders or is_server(node.document)
    ]


def _without_sidecars(nodes: Sequence[Node]) -> Sequence[Node]:
    """Guess that an application's unread command does not make the client beside it a server."""
    scopes = {node.workload.scope for node in nodes if node.count and is_server(node.document)}
    guesses = defaultdict(list)
    sidecars = set()
    for node in nodes:
        if not node.unknown or not node.count or node.workload.scope not in scopes:
            continue
        client = joins(node) and not (is_server(node.document) or "consul" in node.workload.name)
        if client and all(problem.cause is Cause.UNREAD_CODE for problem in node.unknown):
            sidecars.add(node)
            guesses[node.workload.scope].append(
                Guess(f"the agent of {node.workload.name} is a client", "members/client")
            )
    kept = (node for node in nodes if node not in sidecars)
    return [
        n.assuming(*guesses[n.workload.scope]) if n.workload.scope in guesses else n for n in kept
    ]


def _doubting_founders(groups: list[list[Node]]) -> Iterator[list[Node]]:
    """A file in bootstrap mode may start the cluster that other files of its folder join.

    A template that nothing renders does not show how many hosts get it.
    """

    def area(group: Sequence[Node]) -> object:
        return _folder(group), membership(group[0]).cluster, variant_of(group[0].place.file)

    plain = [group for group in groups if not any(n.count or n.fragment for n in group)]
    joining = {area(g): g[0] for g in plain if any(map(joins, g)) and not _is_founder(g)}
    for group in groups:
        guess = None
        lone = _is_founder(group) and not group[0].count
        if lone and (other := joining.get(area(group))):
            guess = Guess(
                f"the servers of {other.place.file} do not join this one", "members/not-joined"
            )
        elif lone and _TEMPLATE.search(group[0].place.file):
            guess = Guess("only one server gets this template", "members/one-founder")
        yield [node.assuming(guess) for node in group] if guess else group


def _unless_only_guessed(group: list[Node]) -> list[Node]:
    """Refuse agents that are clients only by a guess, if no server's row can carry it."""
    cluster = Cluster(tuple(group))
    if cluster.servers or not cluster.guesses:
        return group
    message = f"this agent is a client only if {cluster.guesses[0]}"
    fix = "Check the server's configuration directory instead."
    return [
        evolve(node, fragment="", unknown=(unknown(node.place, message, fix),))
        if node.fragment == CLIENT
        else node
        for node in group
    ]


def _without_parts(nodes: Sequence[Node]) -> Sequence[Node]:
    """Leave out the launchers, copies and images that other nodes account for."""
    nodes = _without_launchers(nodes)
    nodes = _without_unloaded_files(nodes)
    nodes = _without_copied_files(nodes)
    nodes = _without_copied_scripts(nodes)
    nodes = _without_unmounted_files(nodes)
    return _without_base_images(nodes)


def _without_launchers(nodes: Sequence[Node]) -> Sequence[Node]:
    if any(is_server(node.document) for node in nodes if not node.fragment):
        return [node for node in nodes if not _only_names_settings(node)]
    return nodes


def _without_unloaded_files(nodes: Sequence[Node]) -> list[Node]:
    started = {_machine(node) for node in nodes if node.process and is_server(node.document)}
    started.discard(None)
    return [n for n in nodes if n.process or n.fragment or _machine(n) not in started]


def _without_copied_files(nodes: Sequence[Node]) -> list[Node]:
    deployed = defaultdict(set)
    for node in nodes:
        if node.count:
            for essence in _essences(node):
                deployed[essence].add(literal(node, "datacenter"))
    return [n for n in nodes if n.count or n.unknown or not _is_copy(n, deployed)]


def _without_copied_scripts(nodes: Sequence[Node]) -> list[Node]:
    provisioned = {_script(n) for n in nodes if n.workload.platform in DEFINITIONS} - {None}
    return [n for n in nodes if n.workload.scope != n.place.file or _script(n) not in provisioned]


def _without_unmounted_files(nodes: Sequence[Node]) -> list[Node]:
    containers = [node for node in nodes if node.contained and not node.fragment]
    projects: set[Path] = set()
    undecided: set[Path] = set()
    for node in containers:
        folder = _folder([node])
        if node.count:
            projects.add(folder)
            if _file_name(node):
                projects.add(Path(node.document.settings["server"].place.file).absolute().parent)
        if node.unknown:
            undecided |= {folder, folder.parent}
    return [node for node in nodes if not _is_unmounted(node, projects, undecided)]


def _without_base_images(nodes: Sequence[Node]) -> list[Node]:
    built = {_program_file(node) for node in nodes if node.count}
    return [
        node
        for node in nodes
        if node.workload.platform is not Platform.DOCKERFILE or _program_file(node) not in built
    ]


def _is_unmounted(node: Node, projects: set[Path], undecided: set[Path]) -> bool:
    """Whether a file that cannot bootstrap is meant for the containers of the project beside it.

    undecided: the projects that get no verdict, and may get this file in a way that is not known.
    """
    if node.process or node.count or node.unknown or _expectations([node]) != [0]:
        return False
    directory = node.document.settings.get("data_dir")
    near = {_folder([node]), _folder([node]).parent}
    official = directory.text == "/consul/data" if directory else not joins(node)
    return bool(near & undecided or (official and near & projects))


def _machine(node: Node) -> object:
    """Return a key for the provisioned machine of a node, which runs no file that it does not load."""
    workload = node.workload
    return (workload.scope, workload.name) if node.count and not node.volume else None


def _by_datacenter(group: list[Node]) -> list[list[Node]]:
    """Separate sets of servers whose datacenters are different unresolved variables."""
    parts = defaultdict(list)
    for node in group:
        if not node.fragment:
            setting = node.document.settings.get("datacenter")
            parts[setting.text if setting and setting.missing else ""].append(node)
    if "" in parts or len(parts) < 2 or min(map(len, parts.values())) < 2:
        return [group]
    return list(parts.values())


def _without_lone_agents(group: list[Node]) -> list[list[Node]]:
    """Separate development agents that join nothing and name different datacenters."""
    lone = all("-dev" in node.document.settings and not joins(node) for node in group)
    names = {literal(node, "datacenter") for node in group} - {""}
    return [[node] for node in group] if lone and len(names) == len(group) else [group]


def _with_remote_members(groups: list[list[Node]]) -> list[list[Node]]:
    """Add pods that cannot bootstrap to the only cluster whose qualified name they join."""
    owners = defaultdict(list)
    for group in groups:
        if not any(_expectations(group)):
            continue
        for name in {name for node in group for name in node.workload.names if "." in name}:
            owners[name, variant_of(group[0].place.file)].append(group)
    kept = []
    for group in groups:
        follows = {*_expectations(group)} == {0} and group[
            0
        ].workload.platform is Platform.KUBERNETES
        keys = [
            (name, variant_of(group[0].place.file)) for name in unmatched_joins(group) if follows
        ]
        found = [*{id(owner): owner for key in keys for owner in owners[key]}.values()]
        if len(found) == 1:
            found[0].extend(group)
        else:
            kept.append(group)
    return kept


def _by_size(group: list[Node]) -> list[list[Node]]:
    """Separate files that name no host and expect different sizes or no peer: they are alternatives."""
    sizes = (
        []
        if any(n.process or n.count or membership(n).name for n in group)
        else _expectations(group)
    )
    # Bootstrap mode is how the first server of a cluster starts.
    first = any(map(joins, group)) and any(
        "bootstrap" in n.document.settings and size == 1
        for n, size in zip(group, sizes, strict=False)
    )
    if sizes == [1, 1] and len(group) == 2 and not any(map(joins, group)):
        guess = Guess(
            "the two files in bootstrap mode are not used together", "members/one-founder"
        )
        return [[node.assuming(guess)] for node in group]
    if len(sizes) == len({*sizes} - {0}) == len(group) and not first:
        guess = Guess(
            "the files that expect different numbers of servers are not used together",
            "members/different-sizes",
        )
        joined = len(group) > 1 and any(map(joins, group))
        return [[node.assuming(guess) if joined else node] for node in group]
    return [group]


def _only_names_settings(node: Node) -> bool:
    """Whether a unit or script runs an agent whose role is in files that are checked on their own."""
    causes = {problem.cause for problem in node.unknown}
    absent = bool(causes) and causes <= {Cause.ABSENT_SETTINGS, Cause.NO_ROLE}
    return absent and not (node.count or is_server(node.document))


def _program_file(node: Node) -> object:
    """Return the file that names a node's program, such as the Dockerfile of its base image."""
    return node.process.argv[0].place.file if node.process and node.process.argv else node


def _is_copy(node: Node, deployed: Mapping[object, set[str]]) -> bool:
    """Whether an unused file repeats a deployed server, whose datacenters are given by essence."""
    name = literal(node, "node_name") or ("" if joins(node) else _file_name(node))
    datacenters = deployed.get((name, _deciding(node)), set())
    return bool(datacenters) and literal(node, "datacenter") in {"", *datacenters}


def _essences(node: Node) -> Iterable[object]:
    """Return the name and the deciding settings that a copy of a server's file may have."""
    names = filter(None, (literal(node, "node_name"), _file_name(node)))
    return product(names, (_deciding(node), _deciding(node, flags=False)))


def _file_name(node: Node) -> str:
    role = node.document.settings.get("server")
    return Path(role.place.file).name if role and not role.form else ""


def _script(node: Node) -> object:
    """Return a key that a copy of a script shares. One in bootstrap mode may run on further hosts."""
    if node.unknown or not node.place.file.endswith(".sh") or _expectations([node]) < [2]:
        return None
    return Path(node.place.file).name, literal(node, "datacenter"), joins(node), _deciding(node)


def _deciding(node: Node, flags: bool = True) -> frozenset[object]:
    specs = (
        (SCHEMA.spec(s.name), s) for s in node.document.settings.values() if flags or not s.form
    )
    return frozenset(
        (s.name, s.value) for spec, s in specs if spec and not (spec.ignored or spec.partial)
    )


def _with_founders(groups: list[list[Node]]) -> list[list[Node]]:
    """Join servers that cannot bootstrap to the nearest lone server that does so on its own host."""
    founders = [group for group in groups if _is_founder(group)][:_MAX_FOUNDERS]
    kept = []
    for group in groups:
        fitting = [f for f in founders if _follows(group, f)]
        depths = [len(commonpath(map(_folder, (group, f)))) for f in fitting]
        if fitting and depths.count(max(depths)) == 1:
            fitting[depths.index(max(depths))].extend(group)
        else:
            kept.append(group)
    return kept


def _folder(group: Sequence[Node]) -> Path:
    return Path(group[0].place.file).absolute().parent


def _expectations(group: Sequence[Node]) -> list[int]:
    with suppress(InputError):
        return [expectation(n).value for n in group if not n.fragment and is_server(n.document)]
    return []


def _is_founder(group: Sequence[Node]) -> bool:
    alone = not group[0].count or group[0].workload.platform is Platform.DOCKER
    return alone and _expectations(group) == [1] and "-dev" not in group[0].document.settings


def _follows(group: Sequence[Node], founder: Sequence[Node]) -> bool:
    if {*_expectations(group)} != {0} or not unmatched_joins(group):
        return False
    ours, theirs = (variant_of(g[0].place.file) for g in (group, founder))
    datacenters = {membership(g[0]).cluster for g in (group, founder)} - {""}
    return ours == theirs and len(datacenters) < 2


def _joins(first: Sequence[Node], second: Sequence[Node]) -> bool:
    return any(unmatched_joins(first) & addresses(node) for node in second)


def _are_neighbours(*groups: Sequence[Node]) -> bool:
    """Whether they are in one deployment, or in sibling folders with distinct addresses."""
    nodes = [node for group in groups for node in group]
    if nodes[0].workload.scope and len({node.workload.scope for node in nodes}) == 1:
        return True
    if not {node.place for node in groups[0]}.isdisjoint(node.place for node in groups[1]):
        return False  # variants, such as two inventories
    areas = {(Path(n.place.file).parent.parent, variant_of(n.place.file)) for n in nodes}
    return len(areas) == 1 and are_addressed(nodes)

"""Which nodes need a row of their own."""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import suppress

from attrs import evolve

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import Cause, unknown
from splitbrain.configuration.grouping.proximity import nearest
from splitbrain.configuration.rules.validation import blockers
from splitbrain.configuration.settings import Guess, Platform, with_id
from splitbrain.configuration.sources import variant_of
from splitbrain.configuration.system import Grouping
from splitbrain.errors import ConfigurationError
from splitbrain.host.ospath import Path
from splitbrain.systems.etcd import growth
from splitbrain.systems.etcd.embedded import KUBEADM, SIGNS
from splitbrain.systems.etcd.kubeadm import SINGLE, STACKED
from splitbrain.systems.etcd.members import membership, read_server
from splitbrain.systems.etcd.settings import ENVIRONMENT_FILE, SCHEMA, from_variables
from splitbrain.systems.etcd.unread import ROLE, VARIABLES

#: Settings that change the verdict if a unit adds them to an environment file.
_OVERRIDES = re.compile(
    r"(?i)force.new.cluster|no.fsync|pre.vote|config.file|discovery|proxy|existing|=\w+://[^,]*,[^,]*="
)
_SHARED = ("initial-cluster-state", "force-new-cluster", "unsafe-no-fsync", "pre-vote")
_CLIENT = re.compile(r"(?:^|[-_])(?:init|setup|seed\w+|backup|defrag|client|cli)\b|ctl\b")


def grouping(nodes: Sequence[Node], shared: Grouping) -> list[list[Node]]:
    """Report each distribution and each unrendered role once, and leave out what only serves others."""
    additions = [node for node in nodes if node.fragment == growth.ADDITION]
    nodes = _without_helpers([node for node in nodes if node.fragment != growth.ADDITION])
    nodes = _without_spare_files(_without_idle_units(nodes))
    members = _members(nodes)
    embedded = _distributions(nodes, members)
    groups = [part for group in shared(members) for part in _alternatives(group)]
    groups = [part for group in groups for part in _without_strays(group)]
    groups = growth.with_founders(_with_listed_files(_without_copies(groups)))
    groups = growth.unless_joined(groups, [*filter(_may_join, members)], additions)
    return [*_by_role([_unless_mixed(group, groups) for group in groups]), *embedded]


def _members(nodes: Sequence[Node]) -> list[Node]:
    """Return each member once. A settings file stands for the commands that only load it."""
    files = [node for node in nodes if not (node.fragment or node.process)]
    loaded = {node: _loaded(node, files) for node in nodes}
    commands = defaultdict(list)
    for node in nodes:
        for file in loaded[node]:
            commands[file].append(node)
    rest = [n for n in nodes if n.document.format not in SIGNS and not loaded[n]]
    rest = [_started_by(n, commands[n]) for n in rest if not _is_base_image(n)]
    rest = [n for n in rest if n.document.format != VARIABLES] or rest
    return list({_identity(node): node for node in rest}.values())


def _distributions(nodes: Sequence[Node], members: Sequence[Node]) -> list[list[Node]]:
    """Return a group for each distribution, such as k3s, that runs an etcd besides these members."""
    signs = [node for node in nodes if not _is_played(node, members)]
    signs = [node for node in signs if node.document.format != KUBEADM or not members]
    groups = ([node for node in signs if node.document.format == name] for name in SIGNS)
    return [group for group in groups if group]


def _is_played(inventory: Node, members: Sequence[Node]) -> bool:
    """Whether the project of an inventory like Kubespray's has a role for its members too."""
    if inventory.document.format != "Kubespray":
        return False
    folders = Path(inventory.place.file).absolute().parents
    project = next((f.parent for f in folders[:3] if f.name.startswith("inventor")), folders[0])
    roles = (n.place.file for n in members if ROLE.match(n.place.file) and not n.workload.hostname)
    return any(Path(file).absolute().is_relative_to(project) for file in roles) or any(
        node.workload.scope.endswith(f" {inventory.place.file}") for node in members
    )


def _without_helpers(nodes: Sequence[Node]) -> list[Node]:
    """Guess that a client's container, whose command is not read, starts no further member."""
    servers = [node for node in nodes if node.process and not node.unknown]
    guesses = defaultdict(list)
    helpers = set()
    for helper in filter(_is_client, nodes):
        for server in servers:
            if server.workload.scope == helper.workload.scope:
                guesses[server].append(
                    Guess(
                        f"{helper.workload.name} ({helper.place}) is only a client",
                        "members/client",
                    )
                )
                helpers.add(helper)
    return [n.assuming(*guesses[n]) if n in guesses else n for n in nodes if n not in helpers]


def _without_idle_units(nodes: Sequence[Node]) -> list[Node]:
    """Guess that a unit runs only on the machines that get settings for it, if some do."""
    units = defaultdict(list)
    for node in nodes:
        if node.workload.machine and not node.unknown:
            units[node.workload.scope, node.workload.place].append(node)
    idle: set[Node] = set()
    guesses: dict[Node, Guess] = {}
    for group in units.values():
        bare = {node for node in group if not node.document.settings}
        if bare and len(bare) < len(group):
            names = ", ".join(sorted(node.workload.machine for node in bare))
            guesses |= dict.fromkeys(
                group, Guess(f"etcd is not started on {names}", "members/idle-machine")
            )
            idle |= bare
    return [n.assuming(guesses[n]) if n in guesses else n for n in nodes if n not in idle]


def _without_spare_files(nodes: Sequence[Node]) -> list[Node]:
    """Guess that a machine does not start the member that it runs again from another file."""
    running = {}
    kept = {node: node for node in nodes}
    for node in sorted(nodes, key=lambda node: not node.process):
        name = node.document.settings.get("name")
        workload = node.workload
        if not (name and workload.machine) or node.unknown:
            continue
        key = workload.scope, workload.machine, name.text
        if node.process:
            running[key] = node
        elif server := running.get(key):
            kept[server] = kept[server].assuming(
                Guess(f"nothing loads {node.place.file}", "files/not-loaded")
            )
            del kept[node]
    return [*kept.values()]


def _is_client(node: Node) -> bool:
    """Whether a container with an unread command has a client's name or variables, and no member's."""
    process = node.process
    if not (process and process.image and process.unknown and node.workload.scope):
        return False
    flags = re.findall(r"--?(\w[\w-]*)", " ".join(word.text for word in process.argv))
    given = (*from_variables(process.environment.values()), *flags)
    configured = any(spec and not spec.ignored for spec in map(SCHEMA.spec, given))
    named = _CLIENT.search(node.workload.name) or "ETCDCTL_ENDPOINTS" in process.environment
    return bool(named) and not (configured or process.unknown_environment)


def _may_join(node: Node) -> bool:
    state = SCHEMA.find(node, "initial-cluster-state")
    return bool(state and (state.missing or state.text == "existing")) and _is_open(node)


def _is_base_image(node: Node) -> bool:
    """Whether a Dockerfile leaves the member's name and peers to whoever runs it."""
    specs = ((name, SCHEMA.spec(name)) for name in node.document.settings)
    given = {name for name, spec in specs if spec and not spec.ignored}
    local = given <= {"data-dir", "wal-dir", "listen-peer-urls"}
    return node.workload.platform is Platform.DOCKERFILE and local and not node.unknown


def _identity(node: Node) -> object:
    """Return a key that is equal for a kubeadm file and for a script's copy with the same member."""
    document = node.document
    workload = node.workload
    if document.format not in (SINGLE, STACKED) or workload.replicas:
        return node
    settings = tuple((name, setting.text) for name, setting in document.settings.items())
    return node.place, document.format, settings, workload.release, node.volume, node.unknown


def lacks_environment_file(node: Node) -> bool:
    """Whether a node is a unit whose EnvironmentFile is not among the files under that name."""
    absent = with_id(node.workload.notes, "optional-file")
    unknown = node.process and node.process.unknown_environment
    return node.workload.platform in (Platform.SYSTEMD, Platform.SCRIPT) and bool(absent or unknown)


def _loaded(node: Node, files: Sequence[Node]) -> list[Node]:
    """If a host's command only starts etcd with an absent file, return such files beside it."""
    if not node.process or node.process.unknown or node.process.image:
        return []
    words = (*(word.text for word in node.process.argv), *node.process.environment)
    if [problem.cause for problem in node.unknown] == [Cause.ABSENT_SETTINGS]:
        kind = "yaml"
    elif lacks_environment_file(node) and not _OVERRIDES.search(" ".join(words)):
        kind = ENVIRONMENT_FILE
    else:
        return []
    candidates = [file for file in files if file.document.format == kind]
    if beside := [file for file in candidates if _is_beside(node, file)]:
        return beside
    # A unit that passes on ETCD_INITIAL_CLUSTER needs a file that sets it.
    listed = node.document.settings.get("initial-cluster")
    name = "ETCD_INITIAL_CLUSTER"
    passes = listed and listed.text == f"${{{name}}}"
    listing = ([f] for f in candidates if passes and "initial-cluster" in f.document.settings)
    return [file for (file,) in nearest([node], listing)]


def _is_beside(command: Node, file: Node) -> bool:
    folder = Path(command.place.file).parent
    path = Path(file.place.file)
    return folder in path.parents[:2] or path.parent.parent == folder.parent


def _started_by(file: Node, commands: Sequence[Node]) -> Node:
    """Give a file the release of the commands that load it. Only a unit beside it is certain to."""
    for node in commands:
        workload = evolve(file.workload, version=file.workload.version or node.workload.version)
        file = evolve(file, workload=workload)
        if (
            node.unknown
            or node.workload.platform is not Platform.SYSTEMD
            or not _is_beside(node, file)
        ):
            file = file.assuming(
                Guess(f"{node.place} starts etcd with {file.place.file}", "files/launcher")
            )
    return file


def _alternatives(group: list[Node]) -> list[list[Node]]:
    """Split templates that outnumber their members: one stands for all with its deciding values."""
    with suppress(ConfigurationError):
        files = [n for n in group if not (n.process or n.fragment or n.count or n.unknown)]
        servers = [server for server in map(read_server, files) if server.peers and not server.name]
        size = max((len(server.peers) for server in servers), default=0)
        named = {s.name for s in map(read_server, group) if s.name in s.peers}
        if len(servers) > size or (servers and len(named) >= size):
            first: dict[object, Node] = {}
            for server in servers:
                first.setdefault((*server.peers, *map(server.text, _SHARED)), server.node)
            guess = Guess(
                "all members are made from templates with these settings", "members/one-template"
            )
            rest = [node for node in group if all(node is not s.node for s in servers)]
            return [*([node.assuming(guess)] for node in first.values()), *filter(None, [rest])]
    return [group]


def _without_strays(group: list[Node]) -> list[list[Node]]:
    """Split off a host's file whose name is not listed, if other files have all listed members."""
    with suppress(ConfigurationError):
        servers = [*map(read_server, group)]
        unlisted = (s for s in servers if len(s.peers) > 1 and s.name and s.name not in s.peers)
        strays = [server.node for server in unlisted if not server.node.count]
        rest = [node for node in group if node not in strays]
        if strays and len(rest) >= max(len(server.peers) for server in servers):
            guess = Guess(f"{strays[0].place} has not joined this cluster", "members/not-joined")
            return [[node.assuming(guess) for node in rest], strays]
    return [group]


def _without_copies(groups: Sequence[list[Node]]) -> list[list[Node]]:
    """Leave out a lone member of a larger cluster that another file of its folder starts alike."""
    seen: set[object] = set()
    copies = []
    for group in sorted(
        groups, key=lambda group: (-len(group), bool(variant_of(group[0].place.file)))
    ):
        members = [_member(node) for node in group]
        if len(group) == 1 and members[0] in seen:
            copies.append(group)
        seen.update(members)
    return [group for group in groups if group not in copies]


def _with_listed_files(groups: list[list[Node]]) -> list[list[Node]]:
    """Join a script's only member to the files in its folder that configure its listed peers."""
    for started in [g for g in groups if len(g) == 1 and g[0].process and not g[0].count]:
        others = [group for group in groups if all(_is_listed(node, started[0]) for node in group)]
        if len(others) == 1:
            others[0] += started
            groups = [group for group in groups if group is not started]
    return groups


def _is_listed(file: Node, started: Node) -> bool:
    ours = file.document.file
    theirs = started.document.file
    if file.process or file.fragment or Path(ours).parent != Path(theirs).parent:
        return False
    with suppress(ConfigurationError):
        member = membership(file)
        lister = membership(started)
        listed = bool(member.names) and member.names <= lister.peers - lister.names
        return listed and member.peers <= lister.peers and variant_of(ours) == variant_of(theirs)
    return False


def _unless_mixed(group: list[Node], groups: Sequence[list[Node]]) -> list[Node]:
    """Refuse files with different lists if another file of their folder defines the same member."""
    files = {node.place.file for node in group}
    with suppress(ConfigurationError):
        lists = {membership(node).peers for node in group if not node.fragment}
        if len(lists) < 2 or len(files) < len(group):
            return group
        folders = {Path(file).parent for file in files}
        ours = {address for node in group for address in membership(node).names}
        outsiders = (n for g in groups if g is not group for n in g if not n.fragment)
        for other in outsiders:
            if Path(other.place.file).parent in folders and ours & membership(other).names:
                message = "several files define this member, and its peers have different lists"
                problem = unknown(other.place, message, "Name the files to `check etcd --config`.")
                return [evolve(node, unknown=node.unknown or (problem,)) for node in group]
    return group


def _member(node: Node) -> object:
    """Return a key that is equal for two nodes if one check covers both."""
    with suppress(ConfigurationError):
        server = read_server(node)
        specs = ((SCHEMA.spec(name), s) for name, s in node.document.settings.items())
        settings = {(s.name, s.text, s.missing) for spec, s in specs if not (spec and spec.ignored)}
        if len(server.peers) > 1 and not (node.unknown or node.fragment):
            folder = Path(node.place.file).parent
            return folder, frozenset(settings), server.release, bool(server.ephemeral())
    return node


def _by_role(groups: Sequence[list[Node]]) -> Iterator[list[Node]]:
    """Join the roles of one folder, and the machines of one definition, whose members are unknown.

    Unrendered templates follow a playbook's run that has no verdict either.
    """
    joined: dict[object, list[Node]] = defaultdict(list)
    keys: dict[object, object] = {}
    for group in sorted(groups, key=lambda g: (not g[0].workload.scope, _is_bare_template(g[0]))):
        first = group[0]
        scope = group[0].workload.scope
        role = ROLE.match(first.place.file)
        listed = first.document.settings.get("initial-cluster")
        area = (
            re.sub(r"(?<=\broles/)[^/]+/$", "", role[1])
            if role
            else listed and scope and listed.place
        )
        belongs = area in keys and all(map(_is_bare_template, group))
        if belongs or ((role or area) and all(map(_is_open, group))):
            earlier = keys.setdefault(area, (area, scope))
            joined[(area, scope) if scope else earlier] += group
        else:
            yield group
    yield from joined.values()


def _is_bare_template(node: Node) -> bool:
    """Whether it is an unrendered template without a list, which another file of its role may add."""
    unlisted = not (node.workload.scope or "initial-cluster" in node.document.settings)
    return unlisted and node.place.file.endswith(".j2")


def _is_open(node: Node) -> bool:
    try:
        listed = read_server(node).peers
    except ConfigurationError:
        return True
    problems = () if listed else blockers(Cluster((node,)), SCHEMA, frozenset())
    misspelt = any(problem.rule == "input/misspelt-setting" for problem in problems)
    return bool(node.unknown) or misspelt or (lacks_environment_file(node) and not listed)

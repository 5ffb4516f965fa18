"""Tests for settings files that only repeat a deployment, or that a vendored release ships."""

import glob
import os
import re
from collections import defaultdict
from collections.abc import Sequence
from contextlib import suppress
from fnmatch import fnmatchcase

from attrs import evolve

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import Cause
from splitbrain.configuration.grouping.clusters import membership
from splitbrain.configuration.grouping.entries import AuditEntry
from splitbrain.configuration.rules.quorum import is_local, parse_address
from splitbrain.configuration.settings import Platform, Setting
from splitbrain.configuration.sources import variant_of
from splitbrain.configuration.system import CheckSpec, SystemSpec
from splitbrain.errors import ConfigurationError
from splitbrain.host.ospath import Path

_PLACEHOLDER = re.compile(r"\$\{[^}]*\}|\$\w+|\{+[^{}]*\}+|<[^<>]*>|[%@]+\w+[%@]+|\b[A-Z_]{2,}\b")
_COPIES = {"sample", "example", "template", "bak", "bk", "orig", "dist"}
_TEMPLATE = re.compile(r"(?i)te?mpl|\.tpl\b|example|default")


def may_exist(system: SystemSpec, nodes: Sequence[Node]) -> bool:
    """Whether any of the tests below can hold among these nodes."""
    passive = any(_is_loose(n) or _is_image(n) or _is_unread_script(n) for n in nodes)
    return passive and any(node.process or _is_shipped(system, node) for node in nodes)


def is_stock(part: AuditEntry, other: AuditEntry) -> bool:
    """Whether a release's unedited files lie beside others."""
    running = _is_running(other.cluster)
    return _is_sample(part.system, part.cluster, running) and not _is_sample(
        other.system, other.cluster, running
    )


def is_entry_point(part: AuditEntry, owner: AuditEntry) -> bool:
    """Whether an unread script's server reads only paths at which containers have files."""
    script = part.cluster
    deployed = owner.cluster
    if not (all(map(_is_unread_script, script.nodes)) and _is_running(deployed)):
        return False

    def paths(cluster: Cluster) -> set[str]:
        processes = (node.process for node in cluster.servers if node.process)
        return {w.text for p in processes for w in p.argv[1:] if re.fullmatch(r"/\S+\.\w+", w.text)}

    contained = all(map(_is_container, deployed.servers)) and _are_related(script, deployed)
    # A script that edits the file or adds settings may start another cluster.
    absent = all(p.cause is Cause.ABSENT_SETTINGS for n in script.nodes for p in n.unknown)
    plain = absent and not any(s.value for n in script.nodes for s in n.document.settings.values())
    harmless = plain or any(node.unknown for node in deployed.servers)
    read = paths(script)
    return contained and harmless and bool(read) and read <= paths(deployed)


def is_copy(part: AuditEntry, owner: AuditEntry) -> bool:
    """Whether files have the settings of deployed servers, apart from placeholders."""
    return _may_serve(part, owner) and _repeats(part.system, part.cluster, owner.cluster)


def is_spare(part: AuditEntry, owner: AuditEntry) -> bool:
    """Whether files lie among those of containers or name only them, and give the same checks."""
    pair = part.system, part.cluster, owner.cluster
    if not _may_serve(part, owner):
        return False
    if _lies_among_containers(*pair) and _is_no_other_cluster(*pair):
        return True
    return _names_only(*pair) and _same_checks(*pair)


def _may_serve(part: AuditEntry, owner: AuditEntry) -> bool:
    servers = part.servers
    deployed = owner.cluster
    return (
        all(_is_loose(node) or _is_image(node) for node in servers)
        and any(node.process for node in deployed.nodes)
        and not (_is_image(servers[0]) and _is_image(owner.servers[0]))
        and (bool(deployed.size) or not any(node.process for node in servers if _is_loose(node)))
        and _are_related(part.cluster, deployed)
    )


def _is_running(cluster: Cluster) -> bool:
    return any(node.process for node in cluster.nodes) and not _is_image(cluster.servers[0])


def _is_loose(node: Node) -> bool:
    """Whether a node is only a settings file, or a script that starts one server from it."""
    started = node.process and not (node.workload.platform is Platform.SCRIPT and _has_file(node))
    return not (started or node.volume or node.fragment or node.unknown or node.count)


def _is_unread_script(node: Node) -> bool:
    return node.workload.platform is Platform.SCRIPT and bool(node.unknown) and not node.count


def _has_file(node: Node) -> bool:
    return not any(setting.form for setting in node.document.settings.values() if setting.value)


def _is_container(node: Node) -> bool:
    return bool(node.image or (node.process and node.process.image))


def _is_image(node: Node) -> bool:
    return node.workload.platform is Platform.DOCKERFILE and not node.unknown


def _is_shipped(system: SystemSpec, node: Node) -> bool:
    """Whether a file is in a vendored release, or is named like a saved original."""
    path = Path(node.place.file)
    release = system.distribution
    return release is not None and (
        bool(re.search("default|orig", path.name))
        or any(os.path.exists(folder / release.marker) for folder in path.parents[:3])
    )


def _is_sample(system: SystemSpec, cluster: Cluster, running: bool) -> bool:
    """running: the files start other servers of this system."""
    release = system.distribution
    servers = cluster.servers
    # Several copies of a release that form one cluster are its hosts.
    if not release or len({Path(node.place.file).parent for node in servers}) > 1:
        return False
    settings = (item for node in servers for item in node.document.settings.items())
    built = any(map(_is_image, servers))
    edited = (
        re.search(release.edited, f"{name}={s.text}") or (built and s.missing)
        for name, s in settings
    )
    return not any(edited) and all(
        (_is_image(node) or (_is_loose(node) and not node.process))
        and (running or _is_shipped(system, node))
        for node in servers
    )


def _are_related(copy: Cluster, deployed: Cluster) -> bool:
    """Whether files belong to a deployment, as opposed to another environment beside it."""
    ours, theirs = (Path(cluster.place.file).absolute() for cluster in (copy, deployed))
    environments = {*variant_of(str(ours))} - {*variant_of(str(theirs))} - _COPIES
    folders = {Path(file).absolute().parent for file in deployed.files}
    nested = any(folder in ours.parents or ours.parent in folder.parents for folder in folders)
    return not environments and (nested or ours.parent.name.startswith(("conf", "template")))


def _names_only(system: SystemSpec, unused: Cluster, deployed: Cluster) -> bool:
    """Whether all peers in some files are containers with other settings, or their peers."""
    if not all(n.count and _is_container(n) and not n.unknown for n in deployed.servers):
        return False
    members = (membership(system, node) for node in unused.servers)
    peers = (peer for member in members for peer in member.peers or member.names)
    hosts = {parse_address(peer)[0] for peer in peers}
    workloads = [node.workload for node in deployed.servers]
    names = {name.lower() for w in workloads for name in (w.name, w.hostname, *w.aliases)}
    as_files = (membership(system, evolve(node, process=None)) for node in deployed.servers)
    names |= {parse_address(peer)[0] for member in as_files for peer in member.peers}
    return bool(hosts) and hosts <= names and not any(map(is_local, hosts))


def _lies_among_containers(system: SystemSpec, unused: Cluster, deployed: Cluster) -> bool:
    """Whether files that nothing starts lie beside those of several containers."""
    servers = deployed.servers
    folders = {Path(file).parent for file in deployed.files}
    if len(servers) < 2 or not all(map(_is_container, servers)):
        return False
    return all(not n.process and _is_beside(system, n.place.file, folders) for n in unused.nodes)


def _is_no_other_cluster(system: SystemSpec, unused: Cluster, deployed: Cluster) -> bool:
    """Whether the hosts and settings of unused files show no cluster besides the containers."""
    servers = deployed.servers
    peers = {peer for node in unused.nodes for peer in membership(system, node).peers}
    hosts = {parse_address(peer)[0] for peer in peers if not _PLACEHOLDER.search(peer)}
    finished = sum(not _is_template(system, node) for node in unused.nodes)
    # The containers may use them in a way that is not understood, and then have no verdict.
    undecided = any(node.unknown for node in servers)
    if hosts and hosts <= {name for node in servers for name in node.workload.names}:
        return not finished or undecided
    if not (peers or finished) and all(_has_copy(servers[0], node) for node in unused.nodes):
        return True  # The template serves an option that the containers do not use.
    local = not hosts or (len(peers) == 1 and all(map(is_local, hosts)))
    few = local and finished < (2 if peers else 3)
    # Files that name no host may be deployed anywhere, so the project's check must cover them.
    return few and (undecided or _same_checks(system, unused, deployed, whole=True))


def _has_copy(container: Node, node: Node) -> bool:
    with suppress(ConfigurationError):
        if files := container.files:
            copies = map(files.read, files.find(Path(node.place.file).name))
            return any(copy and copy.file == node.place.file for copy in copies)
    return False


def _is_template(system: SystemSpec, node: Node) -> bool:
    specs = ((system.schema.spec(name), s) for name, s in node.document.settings.items())
    deciding = (s.text for spec, s in specs if s.name == "port" or (spec and not spec.ignored))
    unfilled = any(re.search(r"\$\w|\{ ?\w+ ?\}", text) for text in deciding)
    return unfilled or bool(_TEMPLATE.search(Path(node.place.file).name))


def _is_beside(system: SystemSpec, file: str, others: set[Path]) -> bool:
    folder = Path(file).parent
    generic = re.fullmatch(r"conf(?:igs?)?|templates?", folder.name) or system.is_name(folder.name)
    return folder in others or (bool(generic) and folder.parent in others)


def _same_checks(
    system: SystemSpec, unused: Cluster, deployed: Cluster, whole: bool = False
) -> bool:
    """Whether files agree with a deployment on every parameter that they determine.

    whole: the files may be a server's only settings, so that their defaults count.
    """

    def agrees(ours: CheckSpec, theirs: CheckSpec) -> bool:
        # Files that do not even give the size are a part of a deployment, so unset means nothing.
        replicas = ours.parameters.get("replicas")
        unsized = ours.unspecified or (replicas and replicas.origin.kind == "assumed")
        partial = unsized and not whole
        open_kinds = ("assumed", "default") if partial else ("assumed",)
        return ours.may_repeat(theirs) and all(
            name in theirs.parameters and theirs.parameters[name].value == parameter.value
            for name, parameter in ours.parameters.items()
            if parameter.origin.kind not in open_kinds
            # Such files may remain from only some of the servers.
            if not (name == "nodes" and partial and len(unused.servers) == parameter.value)
        )

    with suppress(ConfigurationError):
        checks = system.checks(deployed, {})
        return all(any(agrees(c, other) for other in checks) for c in system.checks(unused, {}))
    return False


def _repeats(system: SystemSpec, copy: Cluster, deployed: Cluster) -> bool:
    """Whether each file has the settings of a deployed server, and implies no other size."""
    copies = defaultdict(list)
    for node in copy.servers:
        originals = frozenset(n for n in deployed.servers if _is_copy(system, node, n))
        if not originals:
            return False
        copies[originals].append(node)
    return all(len(nodes) in (1, len(originals)) for originals, nodes in copies.items())


def _is_copy(system: SystemSpec, copy: Node, server: Node) -> bool:
    ours = copy.document.settings
    theirs = server.document.settings
    added = (system.schema.spec(name) for name, s in theirs.items() if not (name in ours or s.form))
    lines = server.document.directives or tuple(theirs.values())
    return not any(spec and not (spec.ignored or spec.partial) for spec in added) and all(
        any(line.name == setting.name and _fits(setting, line) for line in lines)
        for setting in copy.document.directives or ours.values()
        # A server that rewrites its file drops the lines that have default values.
        if setting.name in theirs
        or not ((spec := system.schema.spec(setting.name)) and spec.ignored)
    )


def _fits(template: Setting, setting: Setting) -> bool:
    parts = (glob.escape(part) for part in _PLACEHOLDER.split(template.text))
    # A server may have rewritten its file with the addresses of the hosts that it named.
    resolved = re.sub(r"(?<= )\d+(?:\.\d+){3}", "[a-z]*", glob.escape(setting.text))
    return (
        template.text == setting.text
        or fnmatchcase(setting.text, "*".join(parts))
        or fnmatchcase(template.text, resolved)
    )

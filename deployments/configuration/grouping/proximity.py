"""Finds the nodes whose files lie closest to those of a cluster."""

import os
import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from functools import lru_cache
from itertools import takewhile
from pathlib import PurePath

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.conclusions import Membership
from splitbrain.configuration.diagnostics import Cause
from splitbrain.configuration.settings import Guess
from splitbrain.configuration.sources import variant_of
from splitbrain.host import ospath

#: How many folders below their common folder two files of one project may lie.
_REACH = 4


def folder(group: Sequence[Node]) -> PurePath:
    """Return the absolute folder of a group's first server, or else of its first fragment."""
    node = next((node for node in group if not node.fragment), group[0])
    return _parent(ospath.abspath(node.place.file))


@lru_cache(maxsize=4096)
def _parent(path: str) -> PurePath:
    return PurePath(path).parent


def nearest(group: Sequence[Node], candidates: Iterable[list[Node]]) -> list[list[Node]]:
    """Return the candidates within reach that share the deepest folder with a group."""
    here = folder(group).parts
    by_depth = defaultdict(list)
    for candidate in candidates:
        there = folder(candidate).parts
        depth = sum(takewhile(bool, map(str.__eq__, here, there)))
        if max(len(here), len(there)) - depth <= _REACH:
            by_depth[depth].append(candidate)
    return by_depth[max(by_depth, default=0)]


def share_out(fragments: Iterable[Node], groups: Sequence[list[Node]]) -> None:
    """Add each fragment to the groups that are nearest to it."""
    for fragment in fragments:
        for group in nearest([fragment], groups):
            group.append(fragment)


def join_hosts(
    groups: Iterable[list[Node]], membership: Callable[[Node], Membership]
) -> list[list[Node]]:
    """Join deployments that list the same peers, wherever their files are, if no node name repeats."""
    joined: list[list[Node]] = []
    parts: dict[object, list[tuple[list[Node], list[str]]]] = defaultdict(list)
    for group in groups:
        joined.append(group)
        members = [membership(node) for node in group if node.count and not node.fragment]
        peers = frozenset(peer for member in members for peer in member.peers)
        if len(members) < len(peers) and all(member.name for member in members):
            key = peers, variant_of(ospath.abspath(group[0].place.file))
            parts[key].append((group, [member.name for member in members]))
    for (first, names), *others in parts.values():
        names = names + [name for _, own in others for name in own]
        if len(set(names)) != len(names):
            continue
        for group, _ in others:
            first += group
            group.clear()
    return list(filter(None, joined))


def without_init_scripts(nodes: Sequence[Node]) -> list[Node]:
    """Drop the server of a script or unit that only repeats those of provisioned machines.

    It has exactly their lines, or it has none and is an unused template of their Ansible roles.
    """

    def lines(node: Node) -> frozenset[object]:
        return frozenset((s.name, s.text, s.place) for s in node.document.settings.values())

    def roles(file: str) -> str:
        match = re.match(r"(.*/roles)/[^/]+/templates/", ospath.abspath(file))
        return match[1] if match else ""

    def repeats(node: Node) -> bool:
        if not node.process or node.process.image or node.workload.hostname or node.fragment:
            return False
        if not node.document.settings and roles(node.place.file) in rendered:
            return True
        return not node.unknown and lines(node) in installed

    machines = [node for node in nodes if node.workload.hostname]
    installed = {lines(node) for node in machines if not node.process}
    rendered = {roles(node.document.file) for node in machines} - {""}
    return [node for node in nodes if not repeats(node)]


def without_launchers(nodes: Sequence[Node], files: Sequence[str]) -> list[Node]:
    """Drop commands that only start a server from a file of which the tree has the host's copy.

    The file is absent from the command's path, or edited by hand there. The copy is checked on its
    own, and states this guess.

    Args:
        files: The usual names of the system's settings files.
    """
    copies = [n for n in nodes if not (n.process and n.unknown) and not (n.fragment or n.count)]
    notes: dict[Node, list[str]] = defaultdict(list)
    dropped = set()
    for node in nodes:
        name = _absent_file(node)
        if name is not None and name in files:
            named = ([n] for n in copies if os.path.basename(n.document.file) == name)
            if len(found := nearest([node], named)) == 1:
                notes[found[0][0]].append(
                    Guess(f"{node.place} starts this {name}", "files/launcher")
                )
                dropped.add(node)
    return [n.assuming(*notes[n]) if n in notes else n for n in nodes if n not in dropped]


def _absent_file(node: Node) -> str | None:
    """Return the name of the file in a host's command, if it sets nothing and lacks only that file."""
    if not node.process or node.process.image or node.workload.hostname or not node.unknown:
        return None
    name = os.path.basename(node.process.argv[-1].text) if node.process.argv else ""
    lacks_file = all(
        problem.cause is Cause.BY_HAND
        or (problem.cause is Cause.ABSENT_SETTINGS and problem.subject.endswith(name))
        for problem in node.unknown
    )
    return name if lacks_file and not node.document.settings else None

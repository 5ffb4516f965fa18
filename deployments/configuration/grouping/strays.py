"""Hosts that a mistake in their files keeps out of the cluster beside them.

Such a host and the rest of its cluster would each be checked as if the other had the right settings.
"""

import re
from collections import defaultdict
from collections.abc import Hashable, Sequence

from attrs import evolve

from splitbrain.configuration.grouping.candidates import HOST_DEPTH, Group, GroupCandidate
from splitbrain.configuration.grouping.machines import machine_among
from splitbrain.configuration.settings import Guess

#: In a path, marks the files of a server that is meant to run alone.
STANDALONE = re.compile(r"(?i)single|stand.?alone")


def with_strays(groups: list[Group]) -> list[Group]:
    """Join each cluster with the hosts beside it that repeat an id, or lack the list of members."""
    for depth in range(HOST_DEPTH + 1):
        areas: dict[Hashable, list[Group]] = defaultdict(list)
        for group in groups:
            for area in dict.fromkeys(server.siblings(depth) for server in _servers(group)):
                areas[area].append(group)
        for neighbours in areas.values():
            _join_namesakes(neighbours)
            _join_unlisted(neighbours)
        groups = [group for group in groups if group]
    return groups


def _join_namesakes(neighbours: Sequence[Group]) -> None:
    """host3/ is a copy of host2/ that still has its id: both name the same cluster."""
    by_cluster: dict[Hashable, list[Group]] = defaultdict(list)
    for group in neighbours:
        for key in dict.fromkeys(map(_cluster_key, _servers(group))):
            by_cluster[key].append(group)
    by_cluster.pop(None, None)
    for parts in by_cluster.values():
        present = sorted(filter(None, parts), key=len, reverse=True)
        if len(present) > 1 and _are_hosts(present):
            _move(present[1:], present[0])


def _cluster_key(server: GroupCandidate) -> Hashable:
    """Return what a named server says of its cluster; None if that does not reach other hosts."""
    member = server.membership
    remote = machine_among(server.node, member.peers)
    if member.alone or not (member.name and (remote or member.cluster_ids)):
        return None
    return member.cluster, member.peers, member.cluster_ids


def _are_hosts(parts: Sequence[Group]) -> bool:
    """Whether groups with a common name are hosts, and not variants such as ssl/ and plain/."""
    files = [file for part in parts for file in {s.node.place.file for s in _servers(part)}]
    if len({*files}) < len(files):
        return False  # Two inventories or profiles use one definition.
    if any(len({s.membership.machine for s in _servers(part)}) > 1 for part in parts[1:]):
        return False  # east/ and west/ each have a whole cluster.
    members = [server.membership for part in parts for server in _servers(part)]
    if all(member.machine for member in members):
        return len({(member.name, member.machine) for member in members}) == len(members)
    # The files do not give their machines, but there is one file for each listed member.
    complete = len(files) == len(members) == len(members[0].peers)
    return complete and len({member.name for member in members}) > 1


def _join_unlisted(neighbours: Sequence[Group]) -> None:
    """alpha/ and bravo/ list three members, and charlie/ has a server that lists none."""
    unlisted = [group for group in neighbours if _is_unlisted(group)]
    lacking = [group for group in neighbours if _vacancies(group) > 0]
    if sum(map(_vacancies, lacking)) != len(unlisted):
        return
    if len(lacking) == 1:
        _move(unlisted, lacking[0])
        return
    # Two clusters side by side each lack a member, and nothing tells which server is whose.
    guess = Guess("this server is no member of the clusters beside it", "members/separate")
    for group in unlisted:
        group[:] = [evolve(each, node=each.node.assuming(guess)) for each in group]


def _is_unlisted(group: Group) -> bool:
    """Whether it is one server that has no list, and no address that the others would have listed."""
    servers = _servers(group)
    if len(servers) != 1:
        return False
    member = servers[0].membership
    node = servers[0].node
    if not member.lacks_list or member.names or node.unknown:
        return False
    return not STANDALONE.search("/".join(node.place.file.split("/")[-2:]))


def _vacancies(group: Group) -> int:
    """Return how many listed members have no file, if several others have one each."""
    servers = _servers(group)
    lists = {server.membership.peers for server in servers}
    files = {server.node.place.file for server in servers}
    if len(lists) != 1 or not 1 < len(files) == len(servers):
        return 0
    return len(lists.pop()) - len(servers)


def _servers(group: Group) -> Group:
    return [candidate for candidate in group if not candidate.node.fragment]


def _move(strays: Sequence[Group], cluster: Group) -> None:
    for stray in strays:
        cluster.extend(stray)
        stray.clear()

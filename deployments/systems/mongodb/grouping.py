"""Matches servers with the scripts that configure them.

A server lists no peers, so only a script shows which servers belong together. Scripts are often run by
hand, and lie anywhere in the project.
"""

import re
from collections import defaultdict
from collections.abc import Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.grouping.namesakes import MIN_VOTERS, Hosts, separated
from splitbrain.configuration.grouping.proximity import folder, nearest, share_out
from splitbrain.configuration.rules.pitfalls import plain
from splitbrain.configuration.sources import variant_of
from splitbrain.configuration.system import Grouping
from splitbrain.systems.mongodb import images
from splitbrain.systems.mongodb.config import address, rejected
from splitbrain.systems.mongodb.fragments import CONF, PACKAGE, RESOURCE, STATUS, URI
from splitbrain.systems.mongodb.replica_sets import membership
from splitbrain.systems.mongodb.settings import SCHEMA, SET, last, named_servers
from splitbrain.systems.mongodb.shell import INITIATE, QUOTED, RUNBOOK, MongoScript

Group = list[Node]


def grouping(nodes: Sequence[Node], shared: Grouping) -> list[Group]:
    """Return the nodes of each replica set."""
    loose = (QUOTED, RUNBOOK, PACKAGE)
    groups = shared([node for node in nodes if node.fragment not in loose])
    clients = [group for group in groups if all(node.fragment == URI for node in group)]
    groups = [group for group in groups if _has_set(group) or _servers(group)]
    _reject_misnamed(groups)
    _adopt_scripts(groups)
    _adopt_quoted(groups, nodes)
    groups = separated(_join_members(groups), _hosts, _are_sets)
    sets = [*filter(_has_set, groups)]
    for node in (node for group in clients for node in group):
        for group in nearest([node], (g for g in sets if _name([node]) == _name(g) != "")):
            group.append(node)
    share_out((node for node in nodes if node.fragment == PACKAGE), sets)
    return groups


def _hosts(node: Node) -> Hosts:
    bound = plain(last(node, "net.bindIp bind_ip")).lower().replace(",", " ").split()
    listed = (address(peer)[0] for peer in membership(node).peers)
    return Hosts(node.workload.names | {*bound}, frozenset(listed))


def _are_sets(parts: Sequence[Group]) -> bool:
    """Whether each part has servers, and its own rs.initiate() with enough members."""
    return all(
        _servers(part) and _is_initiated(part) and _size(part) >= MIN_VOTERS for part in parts
    )


def _servers(group: Group) -> Group:
    return [node for node in group if not node.fragment]


def _scripts(group: Sequence[Node]) -> list[MongoScript]:
    return [node for node in group if isinstance(node, MongoScript)]


def _name(group: Group) -> str:
    return next(filter(None, (membership(node).cluster for node in group)), "")


def _variant(group: Group) -> tuple[str, ...]:
    return variant_of(group[0].place.file)


def _has_set(group: Group) -> bool:
    return any(node.fragment not in ("", URI) or SCHEMA.find(node, SET) for node in group)


def _is_initiated(group: Group) -> bool:
    return any(INITIATE in script.commands for script in _scripts(group)) or any(
        node.fragment in (CONF, STATUS, RESOURCE)
        or node.image is images.SIDECAR
        or images.mode(node)
        for node in group
    )


def _members(group: Group, scripts: Sequence[MongoScript]) -> set[str]:
    """Return the hosts in the scripts that name servers of a group."""
    hosts = {address(host)[0] for s in scripts for host in (*s.hosts, s.target)}
    servers = _servers(group)
    return {host for host in hosts if named_servers(servers, host)}


def _fits(group: Group, donor: Group) -> bool:
    """Whether the scripts of `donor` may be meant for the servers of a group."""
    names = (_name(group), _name(donor))
    named = _members(group, _scripts(donor))
    size = _size(donor)
    if not _servers(donor):
        return names[0] == names[1] if all(names) else bool(named) or size > 1
    inside = folder(_scripts(donor)).is_relative_to(folder(group))
    inside |= {node.place for node in _servers(group)} == {node.place for node in _servers(donor)}
    variant = folder(group) == folder(donor) and _services(group) == _services(donor) != {""}
    further = _running(group) == 1 and _running(donor) < size
    return names[0] == names[1] and bool(
        (named and inside) or variant or further or _is_spare(group)
    )


def _restarts(group: Group, donor: Group) -> bool:
    """Whether a script only starts the servers again that another script has set up."""
    on_host = all(n.process and not (n.process.image or n.unknown) for n in _servers(group + donor))
    ours, theirs = (
        {frozenset((s.name, s.text) for s in n.document.settings.values()) for n in _servers(nodes)}
        for nodes in (group, donor)
    )
    return on_host and ours <= theirs and not _scripts(group)


def _services(group: Group) -> set[str]:
    return {node.workload.name for node in _servers(group) if SCHEMA.find(node, SET)}


def _size(group: Group) -> int:
    """Return the number of members that the scripts of a group mention."""
    initial = [script.hosts for script in _scripts(group) if INITIATE in script.commands]
    added = {host for script in _scripts(group) for host in script.hosts}.difference(*initial)
    return max(map(len, initial), default=0) + len(added)


def _running(group: Group) -> int:
    return sum(node.count or 0 for node in _servers(group) if SCHEMA.find(node, SET))


def _is_spare(group: Group) -> bool:
    """Whether a group has only settings files and images, which run no particular server."""
    return all(node.count is None and not node.unknown for node in _servers(group))


def _reject_misnamed(groups: list[Group]) -> None:
    """A server of Bitnami's image cannot join a primary whose set has another name."""
    automatic = [group for group in groups if images.mode(group[0])]
    for group in automatic:
        node = group[0]
        host = (
            node.process.variables.get("MONGODB_INITIAL_PRIMARY_HOST", "") if node.process else ""
        )
        peers = (other for other in automatic if other[0].workload.scope == node.workload.scope)
        primary = next((g for g in (group, *peers) if named_servers(g, host.lower())), group)
        if not _agree(_name(group), _name(primary)) and primary in groups:
            error = rejected(node.place, "MONGODB_REPLICA_SET_NAME differs from the primary's")
            primary += [evolve(node, unknown=(error.diagnostic,)), *group[1:]]
            groups.remove(group)


def _attach_changes(groups: Sequence[Group], donors: Sequence[Group]) -> list[Group]:
    """Add loose scripts that only change a set to the nearest set above them, and return them."""
    used = []
    for group in groups:
        if not _scripts(group) or _servers(group) or group in donors:
            continue
        above = (d for d in donors if folder(group).is_relative_to(folder(d)))
        near = nearest(group, (d for d in above if _agree(_name(group), _name(d))))
        if len({*map(_name, near)}) == 1:
            used.append(group)
            for donor in near:
                donor += group
    return used


def _adopt_scripts(groups: list[Group]) -> None:
    """Give each set that nothing initiates the nearest scripts that fit."""
    donors = [group for group in groups if _scripts(group) and _is_initiated(group)]
    waiting = [group for group in groups if _awaits_script(group)]
    used = _attach_changes(groups, donors)
    for group in waiting:
        # start.sh runs the same mongod commands as setup.sh, which also initiates the set.
        if nearest(group, (donor for donor in donors if _restarts(group, donor))):
            used.append(group)
        else:
            used += _adopt(group, _best_donors(group, donors))
    orphans = [donor for donor in donors if not _servers(donor) and donor not in used]
    for group in waiting:
        used += _adopt_misnamed(group, orphans)
    groups[:] = [group for group in groups if group not in used]


def _awaits_script(group: Group) -> bool:
    return bool(_servers(group)) and _has_set(group) and not _is_initiated(group)


def _best_donors(group: Group, donors: Sequence[Group]) -> list[Group]:
    """Return the nearest donors that fit, or none if they name different sets."""
    found = nearest(group, (donor for donor in donors if _fits(group, donor)))
    # alpha/dev/ and alpha/prod/ each have a script, and both are equally near to bravo/dev/.
    found = [donor for donor in found if _variant(donor) == _variant(group)] or found
    found = [donor for donor in found if _members(group, _scripts(donor))] or found
    return found if len({_name(donor) for donor in found}) == 1 else []


def _adopt(group: Group, donors: Sequence[Group]) -> list[Group]:
    """Add the donors' fragments to a group, and return the donors that have nothing else."""
    group += dict.fromkeys(node for donor in donors for node in donor if node.fragment)
    return [donor for donor in donors if not _servers(donor)]


def _adopt_misnamed(group: Group, orphans: Sequence[Group]) -> list[Group]:
    """Add an error for the scripts that list a group's servers under another name, and return them."""
    if not _name(group) or _is_initiated(group):
        return []
    # compose.yaml runs a, b and c with --replSet rs0, and init.js lists them with _id: "other".
    donors = nearest(group, (d for d in orphans if len(_members(group, _scripts(d))) > 1))
    for donor in donors:
        script = _scripts(donor)[0]
        error = rejected(script.place, "_id differs from the replica set name of its servers")
        group.append(evolve(script, name="", unknown=(error.diagnostic,)))
    return donors


def _adopt_quoted(groups: list[Group], nodes: Sequence[Node]) -> None:
    """Offer each set the nearest quoted commands. Those of a program may form a set of their own."""
    read = {s.place.file for s in _scripts(nodes) if not s.quoted}
    sets = [(group, _name(group)) for group in groups if _has_set(group)]
    offers: dict[int, list[Group]] = defaultdict(list)
    for script in _scripts(nodes):
        if not script.quoted or script.place.file in read:
            continue
        for group in _addressees(script, [group for group, _ in sets]):
            offers[id(group)].append([script])
        known = nearest([script], (group for group, name in sets if _agree(name, script.name)))
        creates = re.search(r"(?s)members|initiate.*rs\.add", script.source.text)
        if creates and not known and script.fragment == QUOTED:
            groups.append([script])
    for group, _ in sets:
        group += [node for (node,) in nearest(group, offers[id(group)])]


def _agree(*names: str) -> bool:
    return len({*names} - {""}) < 2


def _addressees(script: MongoScript, sets: Sequence[Group]) -> list[Group]:
    """Quoted commands concern the nearest sets. Among several, they must name a set or a server."""
    near = nearest([script], sets)
    fitting = [group for group in near if _agree(_name(group), script.name)]
    named = [group for group in fitting if _members(group, [script])]
    if not script.name and len({*map(_name, near)}) > 1:
        return named
    return [group for group in fitting if not named or group in named or _running(group) < 2]


def _join_members(groups: Sequence[Group]) -> list[Group]:
    """Join the groups that run different members of one script. Otherwise they are variants."""
    result: list[Group] = []
    by_script: dict[MongoScript, list[Group]] = defaultdict(list)
    for group in sorted(groups, key=_is_spare):
        scripts = [s for s in _scripts(group) if INITIATE in s.commands]
        scripts = [s for s in scripts if not s.quoted] or scripts
        others = ((s, other) for s in scripts for other in by_script[s])
        if target := next((other for s, other in others if _complements(group, other, s)), None):
            target += [node for node in group if node not in target]
        else:
            result.append(group)
            for script in scripts:
                by_script[script].append(group)
    return sorted(result, key=groups.index)


def _complements(group: Group, other: Group, script: MongoScript) -> bool:
    if not _agree(_name(group), _name(other)):
        return False
    room = _running(group + other) <= _size(other)
    return _is_spare(group) or (
        room and _members(group, [script]).isdisjoint(_members(other, [script]))
    )

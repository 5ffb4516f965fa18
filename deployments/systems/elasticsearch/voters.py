"""Counts the master-eligible nodes, which no setting does.

Two or more seed hosts are taken as the whole cluster, plus the node itself if its address is not among
them. One seed host proves nothing: it may be one of many, or a name for many.
"""

import re
from collections.abc import Iterator, Sequence

from attrs import evolve, frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic, InputError, Place
from splitbrain.configuration.rules.assumptions import FORGETS
from splitbrain.configuration.rules.quorum import Member, voter_warnings
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.settings import Setting, integer, require_variables
from splitbrain.systems.elasticsearch import hosts, names
from splitbrain.systems.elasticsearch.hosts import LOOPBACK
from splitbrain.systems.elasticsearch.nodes import eligible, ephemeral
from splitbrain.systems.elasticsearch.settings import known

VOTER = "master-eligible node"
#: A larger number of master-eligible nodes is taken as a mistake.
MAX_VOTERS = 200


@frozen
class Voters:
    """The range of sizes that the files allow, and why."""

    least: int
    most: int | None
    why: str
    #: Counted from seed hosts, which may be only some of the nodes.
    from_seeds: bool = False
    #: Their names, if all are named.
    hosts: tuple[str, ...] = ()


def count(nodes: Sequence[Node], *, closed: bool = False) -> Voters:
    """Return the number of master-eligible nodes. Raises InputError.

    closed: a seed host without a domain that matches no workload is a leftover, not a further node.
    """
    if is_deployed(nodes):
        found = _from_workloads(nodes, closed=closed)
    else:
        found = _from_files(nodes) if len(nodes) > 1 else _from_seeds(nodes[0])
    for setting in _all(nodes, names.EXPECTED_MASTERS):
        if (number := integer(setting)) > found.least or (number == found.least != found.most):
            return Voters(number, number, f"{setting.name} ({setting.place})")
    if found.most is not None:
        return found
    least = max([found.least, *map(integer, _all(nodes, names.RECOVER_MASTERS))])
    totals = [total for total in map(integer, _all(nodes, names.EXPECTED)) if total >= least]
    return evolve(found, least=least, most=min(totals, default=None))


def is_deployed(nodes: Sequence[Node]) -> bool:
    """Whether the files run the whole cluster. A lone service may run on each of many machines."""
    replicas = [node.workload.replicas for node in nodes if node.workload.replicas]
    require_variables(n.workload.replicas for n in nodes if n.workload.replicas and eligible(n))
    if len(nodes) > 1 or not replicas or replicas[0].form != "implied":
        return bool(replicas)
    node = nodes[0]
    others = any(
        host != LOOPBACK and not hosts.reaches(host, node) for host, _ in hosts.seeds(node)
    )
    needs_others = any(s.text not in ("-1", "0", "1") for s in _all(nodes, names.MINIMUM))
    kind = known(node, names.TYPE)
    cloud = known(node, names.PROVIDERS) or (kind and kind.text not in ("zen", "multi-node"))
    return not (others or needs_others or cloud)


def _from_seeds(node: Node) -> Voters:
    setting = known(node, names.HOSTS)
    peers = hosts.seeds(node)
    if setting is None or not peers:
        return Voters(1, None, f"{node.document.file} lists no seed hosts")
    least, most = _unlisted_self(node)
    doubtful = hosts.doubtful_entries(node)
    what = f"{setting.name} ({setting.place})"
    if len(peers) < 2 and not doubtful:
        return Voters(1 + least, None, f"the one host in {what} may be a seed, or a name for many")
    why = f"the {len(peers)} hosts of {what} are taken as the whole cluster"
    if most > 0:
        why += ", plus this node, which appears not to be among them"
    labels = () if least else hosts.short_names([*peers.values()])
    return Voters(len(peers) + least, len(peers) + most + doubtful, why, True, labels)


def _unlisted_self(node: Node) -> tuple[int, int]:
    """Return the least and the most that a node adds to its seed hosts; -1 if it is listed twice."""
    peers = hosts.seeds(node)
    own = hosts.own_addresses(node)
    listed = {host for host, _ in peers}
    on_loopback = (LOOPBACK, hosts.own_port(node)) in peers
    if any(hosts.reaches(host, node) for host in listed):
        return (-1, -1) if on_loopback and own & listed else (0, 0)
    if not eligible(node):
        return 0, 0
    if LOOPBACK in listed:
        has_port = any(name in node.document.settings for name in names.PORTS)
        return (1, 1) if has_port and listed == {LOOPBACK} and not on_loopback else (0, 0)
    if own and len({hosts.is_address(host) for host in own | listed}) == 1:
        return 1, 1
    stems = {re.sub(r"\d+", "#", hosts.label(host)) for host in listed}
    return 0, int(len(peers) > 1 and re.sub(r"\d+", "#", hosts.node_name(node).lower()) in stems)


def _from_files(nodes: Sequence[Node]) -> Voters:
    """Count from several files: one per node, or one per role if they name no nodes."""
    voters = [node for node in nodes if eligible(node)]
    listed = len({peer for node in nodes for peer in hosts.seeds(node)})
    per_role = not voters or (len(voters) == 1 and not all(map(hosts.node_name, nodes)))
    named = len(voters) == 1 and hosts.node_name(voters[0]) and voters[0].workload.platform
    if per_role and named and listed > 1:
        return Voters(1, listed - 1, "one voter is named; the other seed hosts may be data nodes")
    if listed > (1 if per_role else len(nodes)):
        return Voters(listed, listed, f"the {listed} seed hosts are taken as the whole cluster")
    if per_role:
        return Voters(1, None, "the files do not name the master-eligible nodes")
    why = f"counted from {', '.join(node.document.file for node in voters)}"
    return Voters(len(voters), len(voters), why, hosts=labels(voters))


def _from_workloads(nodes: Sequence[Node], *, closed: bool) -> Voters:
    voters = [node for node in nodes if eligible(node)]
    number = sum(node.count or 0 for node in voters)
    workloads = ", ".join(dict.fromkeys(f"{n.workload.name} ({n.place})".strip() for n in voters))
    if any(node.count is None for node in voters):
        return Voters(
            max(number, 1), None, f"the files do not give the replica count of {workloads}"
        )
    if not number:
        raise InputError(
            nodes[0].place, "no master-eligible node runs here", "Give their files too."
        )
    if further := _seeds_elsewhere(nodes, voters, closed=closed):
        why = f"{workloads}, and {further} more among the seed hosts"
        return Voters(number + further, number + further, why)
    return Voters(number, number, f"counted from {workloads}", hosts=labels(voters))


def _seeds_elsewhere(nodes: Sequence[Node], voters: Sequence[Node], *, closed: bool) -> int:
    """Count the voters' seed hosts that none of these workloads can account for."""
    peers = {peer for node in voters for peer in hosts.seeds(node) if peer[0] != LOOPBACK}
    outside = {peer for peer in peers if not any(hosts.reaches(peer[0], node) for node in nodes)}
    sets = {node.workload.name for node in nodes}
    outside -= {peer for peer in outside if hosts.label(peer[0]).rpartition("-")[0] in sets}
    # The services a, b and c have the seed hosts a,b,c,d: d is a leftover.
    outside -= {peer for peer in outside if closed and "." not in peer[0]}
    # An unmatched host may be another name of a node here that no seed host matches one to one.
    matches = ([node for node in nodes if hosts.reaches(host, node)] for host, _ in peers)
    named = {found[0] for found in matches if len(found) == 1}
    unnamed = len(nodes) - len(named)
    return max(len(outside) - unnamed, 0)


def labels(nodes: Sequence[Node]) -> tuple[str, ...]:
    """Return distinct names for diagrams, or () if there are none."""
    found = [hosts.node_name(n) or n.workload.hostname or n.workload.name for n in nodes]
    return tuple(found) if all(found) and len({*found}) == len(found) else ()


def _all(nodes: Sequence[Node], name: str) -> list[Setting]:
    return [setting for node in nodes if (setting := known(node, name))]


def quorum_warnings(size: int, machines: Sequence[str], place: Place) -> Iterator[Diagnostic]:
    """Warn about the number of voters and their shared hosts. `machines` is empty if unknown."""
    members = [Member(machine, "", place) for machine in machines or [""] * size]
    return voter_warnings(members, f"{VOTER}s")


@rule(FORGETS)
def voter_restarts_empty(voters: Sequence[Node]) -> Iterator[Diagnostic]:
    """The cluster is lost if half of the voters restart together."""
    if disk := next(filter(None, map(ephemeral, voters)), None):
        message = (
            f"the data path of a master-eligible node is on {disk.description}: the cluster is lost if"
            " half of the voters lose theirs together (see `audit --deep`)"
        )
        fix = "Use a persistent volume."
        yield Diagnostic("elasticsearch/ephemeral-storage", "warning", disk.place, message, fix)

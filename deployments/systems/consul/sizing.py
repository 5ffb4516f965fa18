"""Decides how many voters a datacenter has, of which the files may show only some."""

from collections.abc import Sequence
from contextlib import suppress

from attrs import evolve

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.container import MAX_REPLICAS
from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.rules.quorum import is_local
from splitbrain.configuration.schema import Value, assumed, derived
from splitbrain.configuration.settings import Platform
from splitbrain.configuration.system import Values
from splitbrain.systems.consul import wording
from splitbrain.systems.consul.facts import ConsulFacts
from splitbrain.systems.consul.files import is_server
from splitbrain.systems.consul.joining import finds_own_replicas
from splitbrain.systems.consul.servers import (
    enabled,
    expectation,
    is_in_bootstrap_mode,
    joins,
    membership,
    own_address,
    unmatched_joins,
)
from splitbrain.systems.consul.settings import ADDRESSES, JOINS


def count_voters(facts: ConsulFacts, given: Values) -> Value:
    """Use --nodes, the pasted output, a complete deployment or the settings, in that order."""
    voters = facts.voters
    live = facts.live_voters
    if not (voters or live):
        raise wording.only_read_replicas(facts.cluster.place)
    if "nodes" in given:
        size = derived(given["nodes"], "--nodes")
    elif live:
        joining = (_listed(node) for node in voters if is_in_bootstrap_mode(node))
        if (known := max([len(voters), *joining])) > len(live):
            raise wording.too_few_live_voters(live, known)
        size = derived(len(live), "voters among the Raft peers", live[0].location)
    elif _is_complete(voters):
        size = derived(len(voters), "servers in the deployment", voters[0].place)
    else:
        size = _inferred_size(voters)
    if not 0 < size.value <= MAX_REPLICAS:
        raise wording.size_out_of_range(size.place or facts.cluster.place)
    return size


def evident_size(cluster: Cluster) -> int | None:
    """Count the servers, unless some may be clients or the deployment may have more."""
    agents = cluster.servers
    if not cluster.size:
        return None
    if not all(is_server(node.document) for node in agents):
        # The replicas of one workload have one role.
        alike = len({(node.place, node.workload.name) for node in agents}) == 1
        return cluster.size if alike and len(agents) > 1 else None
    with suppress(InputError):
        # A server whose start is unknown may be missing from the count.
        enough = cluster.size >= max(expectation(node).value for node in agents)
        return cluster.size if enough and _is_complete(agents) else None
    return cluster.size if len(agents) > 1 else None


def _is_complete(voters: Sequence[Node]) -> bool:
    """Whether the files run all voters, so that none joins them from elsewhere."""
    if len(voters) == 1:
        return _is_deployed_alone(voters[0]) if voters[0].count else _is_standalone(voters[0])
    if not all(node.count for node in voters):
        return False
    platforms = {node.workload.platform for node in voters}
    if platforms in ({Platform.VAGRANT}, {Platform.TERRAFORM}, {Platform.CLOUDFORMATION}):
        return True
    if any(_is_per_host(node, voters) for node in voters):
        return False
    are_replicas = len({node.place for node in voters}) == 1
    return len(_outside_joins(voters)) <= len(voters) or are_replicas


def _is_standalone(node: Node) -> bool:
    """A development agent, or an image in bootstrap mode, is alone if it joins nothing."""
    is_image = node.workload.platform is Platform.DOCKERFILE or _is_unique(node)
    needs_no_peer = enabled(node, "-dev") or (is_image and is_in_bootstrap_mode(node))
    return needs_no_peer and not joins(node) and not node.workload.replicas


def _is_deployed_alone(node: Node) -> bool:
    """Whether the only server of a deployment is also the only one of its cluster."""
    platform = node.workload.platform
    if platform is Platform.VAGRANT:
        return True
    # Unless it bootstraps, a module or stack of one server may be called for each of several.
    if platform in (Platform.TERRAFORM, Platform.CLOUDFORMATION) and is_in_bootstrap_mode(node):
        return True
    outside = _outside_joins([node])
    # A StatefulSet `c` of one pod, with `-bootstrap -retry-join=c-2.c.default.svc`.
    if is_in_bootstrap_mode(node):
        return all(finds_own_replicas(host, node) for host in outside)
    if joins(node):
        return not outside
    # The first server of several hosts needs no join: `-bootstrap-expect=3` on the host's network.
    return _is_enclosed(node)


def _outside_joins(voters: Sequence[Node]) -> set[str]:
    return {host for host in unmatched_joins(voters) if not is_local(host)}


def _is_enclosed(node: Node) -> bool:
    """Whether a Compose service publishes neither Raft nor gossip, so that no other host joins it."""
    ports = node.workload.published
    settings = node.document.settings
    if ports is None or node.workload.platform is Platform.DOCKER:
        return False
    moved = settings.keys() & {"ports.server", "ports.serf_lan", *ADDRESSES}
    return not (moved or {inner for _, inner in ports} & {"8300", "8301"})


def _is_unique(node: Node) -> bool:
    """Whether a fixed port allows one such container on a host, and no other host can join it."""
    ports = node.workload.published or ()
    closed = {inner for _, inner in ports}.isdisjoint(("8300", "8301"))
    moved = node.document.settings.keys() & {"ports.server", "ports.serf_lan"}
    fixed = any(outer.isdecimal() for outer, _ in ports)
    return closed and not moved and fixed and node.workload.default_bridge


def _is_per_host(node: Node, voters: Sequence[Node]) -> bool:
    """Whether a script starts one container and is told whom to join, as on any number of hosts."""
    lone = sum(other.place.file == node.place.file for other in voters) == 1
    told = any(setting.missing for setting in map(node.document.settings.get, JOINS) if setting)
    return lone and told and node.workload.platform is Platform.DOCKER


def _inferred_size(voters: Sequence[Node]) -> Value:
    """Take the most that the files, a join list or bootstrap_expect show, unless more may run."""
    expect = max(map(expectation, voters), key=lambda value: value.value)
    listed = max(map(_listed, voters))
    size = max(len(voters), listed, expect.value)
    place = expect.place or voters[0].place
    # A named server in bootstrap mode says nothing about the others.
    is_only_first = size > 1 and len(voters) == expect.value == 1 and membership(voters[0]).name
    if not expect.value or is_only_first:
        raise wording.unknown_size(place, is_bootstrap_known=False)
    # One file with `bootstrap_expect = 1` and `retry_join = ["provider=aws"]`.
    joins_uncounted = size == 1 and _outside_joins(voters)
    has_unlisted_joiners = listed < 2 and _has_shared_joiner(voters)
    if joins_uncounted or has_unlisted_joiners or _has_uncounted_containers(voters, expect.value):
        raise wording.unknown_size(place, is_bootstrap_known=True)
    are_nameless = not any(node.count or membership(node).name for node in voters)
    if are_nameless and size == listed == 2 and expect.value == 1:
        return evolve(assumed(3, wording.LISTS_OTHERS), place=voters[0].place)
    if size > max(len(voters), listed):
        return evolve(assumed(size, wording.expected_servers_run(size)), place=expect.place)
    return derived(size, "servers in the files and their join lists", voters[0].place)


def _has_uncounted_containers(voters: Sequence[Node], expected: int) -> bool:
    # Like a settings file, an image that expects several servers is for that many.
    if expected > 1 and all(node.workload.platform is Platform.DOCKERFILE for node in voters):
        return False
    return any(node.contained and not node.count for node in voters)


def _has_shared_joiner(voters: Sequence[Node]) -> bool:
    """Whether any number of hosts may share the command that joins a server in bootstrap mode.

    For example, first/up.sh has `-bootstrap`, and rest/up.sh has `-join $FIRST`.
    """
    shared = (node for node in voters if not node.count or _is_per_host(node, voters))
    has_joiner = any(not (is_in_bootstrap_mode(node) or membership(node).name) for node in shared)
    return has_joiner and any(map(is_in_bootstrap_mode, voters))


def _listed(node: Node) -> int:
    """Count a server's join list, and the server itself if a list of IP addresses lacks it."""
    hosts = {host for host in joins(node) if not is_local(host)}
    if node.workload.hostname and not node.process:
        return len(hosts | {node.workload.hostname})
    own = {own_address(node)}
    numeric = all(host.replace(".", "").isdigit() and not is_local(host) for host in hosts | own)
    return len(hosts | own if numeric and len(hosts) > 1 else hosts)

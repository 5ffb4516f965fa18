"""Applies the rules to a cluster, and gives each finding to the checks that it concerns."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import partial
from itertools import product

from attrs import evolve

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.facts import Facts
from splitbrain.configuration.rules import storage
from splitbrain.configuration.rules.assumptions import (
    APART,
    NOT_A_SCENARIO,
    UNDECLARED,
    denied_questions,
    with_denial,
)
from splitbrain.configuration.rules.causes import finding
from splitbrain.configuration.rules.network import PeerNetwork
from splitbrain.configuration.rules.reachability import (
    is_bridged,
    is_foreign_name,
    is_machine,
    is_remote_ip,
)
from splitbrain.configuration.rules.releases import release_is_unknown
from splitbrain.configuration.rules.runner import merge_unchecked, rule, run
from splitbrain.configuration.system import CheckSpec, SystemSpec, Values


def with_findings(
    system: SystemSpec, cluster: Cluster, specs: Sequence[CheckSpec], given: Values
) -> list[CheckSpec]:
    """Add the findings to the checks of their servers. Raises InputError.

    A finding that denies an assumption goes to all of those checks, and any other to the first.
    """
    groups: dict[str, list[Facts]] = {}
    if specs:
        for server in system.facts(cluster, given):
            groups.setdefault(server.group, []).append(server)
    found = {"": _own_findings(system, cluster, specs)}
    specs = list(specs)
    # A system's own finding of a cause is more specific than the shared one.
    explained = {(d.rule, d.severity) for d in found[""]}
    for group, servers in groups.items():
        network = PeerNetwork(servers)
        own = found.setdefault(group, [])
        for server in servers:
            own += server.refusals
            own += _container_listens_on_a_foreign_address(server)
        checks = _checks_of(group, specs)
        if len(servers) > 1 or not all(specs[index].single for index in checks):
            own += (d for d in network.findings() if (d.rule, d.severity) not in explained)
            own += _containers_share_a_name(network)
            for guess, index in product(network.guesses(), checks):
                specs[index] = evolve(specs[index], assumptions=(*specs[index].assumptions, guess))
    for server, diagnostic in storage.findings([s for servers in groups.values() for s in servers]):
        found[server.group].append(diagnostic)
    return _distributed(system, found, specs)


def _own_findings(
    system: SystemSpec, cluster: Cluster, specs: Sequence[CheckSpec]
) -> list[Diagnostic]:
    """Return the findings of the system's own rules; for single nodes, only those about storage."""
    if all(spec.single for spec in specs):
        return [*_unsaved(system, cluster, specs)]
    found = run(f"the rules of {system.title}", UNDECLARED, partial(system.findings, cluster))
    return [*found, *release_is_unknown(system, cluster)]


def _checks_of(group: str, specs: Sequence[CheckSpec]) -> Sequence[int]:
    """Return the indices of the checks that are named after a group of servers, or else of all."""
    named = [index for index, spec in enumerate(specs) if group and spec.name == group]
    return named or range(len(specs))


def _distributed(
    system: SystemSpec, found: Mapping[str, Sequence[Diagnostic]], specs: Sequence[CheckSpec]
) -> list[CheckSpec]:
    """Give the findings of each group of servers to its checks. The group "" is the whole cluster."""
    specs = [evolve(spec, diagnostics=_declared(system, spec.diagnostics)) for spec in specs]
    for group, diagnostics in found.items():
        distinct = _distinct(
            d for d in _declared(system, diagnostics) if d.rule not in system.exempt
        )
        for position, index in enumerate(_checks_of(group, specs)):
            known = specs[index].diagnostics
            new = (d for d in distinct if (not position or denied_questions(d)) and d not in known)
            specs[index] = evolve(specs[index], diagnostics=(*known, *new))
    return [evolve(spec, diagnostics=merge_unchecked(spec.diagnostics)) for spec in specs]


def _declared(system: SystemSpec, findings: Iterable[Diagnostic]) -> tuple[Diagnostic, ...]:
    return tuple(with_denial(finding, system.denials) for finding in findings)


def _unsaved(
    system: SystemSpec, cluster: Cluster, specs: Sequence[CheckSpec]
) -> Iterator[Diagnostic]:
    """Apply `SystemSpec.storage`, unless a check has its own finding about storage."""
    explained = any(d.rule.startswith("storage/") for spec in specs for d in spec.diagnostics)
    if explained:
        return
    for node in cluster.servers:
        yield from _data_is_on_no_volume(system, node)


@rule(NOT_A_SCENARIO)
def _data_is_on_no_volume(system: SystemSpec, node: Node) -> Iterator[Diagnostic]:
    """A single node loses its data when its container is removed."""
    return storage.no_volume(node, system.storage(node))


@rule(APART)
def _container_listens_on_a_foreign_address(server: Facts) -> Iterator[Diagnostic]:
    """A server exits because it cannot bind an address that its container does not have."""
    node = server.node
    if not is_bridged(node):
        return
    fixed = sorted(filter(is_remote_ip, node.workload.aliases))
    fix = "Listen on the container's address, or on 0.0.0.0."
    for own in (*server.listeners, *server.bound):
        is_machine_ip = node.workload.published and is_machine(own.host, [node])
        if fixed and is_remote_ip(own.host) and own.host not in fixed:
            message = f"the server listens on {own.host}, but its container has {fixed[0]}"
            message += ": it does not start"
            yield finding("startup/foreign-address", own.place, message, fix)
        elif is_machine_ip or is_foreign_name(own.host, node):
            # A network that the files do not define may still give the container that address.
            message = (
                f"the server listens on {own.host}, which the files do not give to its container,"
                " so it may not start"
            )
            yield finding("startup/foreign-address", own.place, message, fix, "warning")


@rule(APART)
def _containers_share_a_name(network: PeerNetwork) -> Iterator[Diagnostic]:
    """Compose starts only one of them.

    The services of one file may be started one by one, each on its own machine.
    """
    owners: dict[object, object] = {}
    if network.spans_machines():
        return
    for workload in (node.workload for node in network.nodes):
        name = workload.container_name
        container = (workload.place, workload.replica)
        if (
            name
            and owners.setdefault((workload.scope, workload.machine, name.text), container)
            != container
        ):
            message = (
                f"several containers have the name {name.text}, so Compose does not start them"
            )
            yield finding("startup/container-name", name.place, message, "Remove container_name.")


def _distinct(findings: Iterable[Diagnostic]) -> list[Diagnostic]:
    """Keep each message once, with all its locations."""
    distinct: dict[str, Diagnostic] = {}
    for found in findings:
        first = distinct.setdefault(found.message, found)
        if found.severity == "error" != first.severity:
            distinct[found.message] = found
        elif found.location not in (first.location, *first.related):
            distinct[found.message] = evolve(first, related=(*first.related, found.location))
    return [*distinct.values()]

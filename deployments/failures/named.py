"""`check MODEL --config`: the named files form one cluster."""

import os
from collections import defaultdict
from collections.abc import Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.diagnostics import Diagnostic, Place, unknown
from splitbrain.configuration.discovery.inventory import Inventory
from splitbrain.configuration.grouping.clusters import cluster_of
from splitbrain.configuration.limits import ReadLimits
from splitbrain.configuration.secrets import Secrets
from splitbrain.errors import ConfigurationError, UsageError
from splitbrain.failures.preparation import (
    Prepared,
    Target,
    parse_option,
    prepare_within,
    without_secret_parameters,
)
from splitbrain.failures.systems import installed_systems, system_of
from splitbrain.loading.registry import Model
from splitbrain.traces.characters import printable


def prepare_named(
    model: Model,
    names: Sequence[str],
    options: Sequence[tuple[str, str]],
    secrets: Secrets,
    time_limit: float | None = None,
) -> Prepared:
    """Return at least one check. Raises ConfigurationError, or UsageError for a wrong option.

    secrets: receives those of the files.
    """
    installed = installed_systems()
    system, name = system_of(model, installed)
    target = Target(system, Cluster((), model=name), substitute=model)
    for option in options:
        value = parse_option(target, *option)
        for repeated in value.keys() & target.given.keys():
            raise UsageError(f"{repeated} is given twice")
        target = evolve(target, given={**target.given, **value})
    others = [other for other in installed if other.title != system.title]
    inventory = Inventory(
        [system, *others],
        os.environ,
        expected=system,
        secrets=secrets,
        limits=ReadLimits.of(time_limit),
    ).read(names)
    nodes = inventory.nodes(system)
    cluster = cluster_of(system, nodes, name)
    unread = [problem for problem in inventory.skipped if problem.location.file in names]
    problems = [*inventory.found.problems, *unread] or _variants(cluster)
    if nodes and not problems:
        prepared = without_secret_parameters(
            prepare_within(evolve(target, cluster=cluster), inventory.limits), secrets
        )
        for check in prepared.checks:
            if model.name != name and check.model is not model:
                raise ConfigurationError(
                    f"{check.spec.place}: this cluster needs {check.model.name}, not {model.name}"
                )
        if prepared.checks:
            return prepared
        problems = list(prepared.problems)
    problems = problems or [_no_cluster(inventory, system.title, names[0])]
    raise ConfigurationError("\n".join(map(str, problems[:5])))


def _variants(cluster: Cluster) -> list[Diagnostic]:
    """Reject a file whose servers run in several profiles or namespaces: they are not one cluster."""
    scopes = defaultdict(set)
    for node in cluster.servers:
        scopes[node.place.file].add(node.workload.scope)
        if len(scopes[node.place.file] - {""}) > 1:
            message = "this file describes several deployments (profiles, overlays or namespaces)"
            return [unknown(node.place, message, "Use splitbrain audit, which checks each.")]
    return []


def _no_cluster(inventory: Inventory, title: str, name: str) -> Diagnostic:
    titles = dict.fromkeys(system.title for system, _ in inventory.found.nodes)
    message = f"no node of {title} was found"
    if title in titles:
        message = f"this describes no {title} cluster, only clients or servers without failover"
    elif titles:
        message += f", but nodes of {', '.join(titles)}"
    return unknown(Place(printable(name), 1), message)

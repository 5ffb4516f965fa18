"""`check MODEL --config`: the named files form one cluster."""

import os
from collections import defaultdict
from collections.abc import Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.diagnostics import Diagnostic, Place, unknown
from splitbrain.configuration.discovery.inventory import Inventory
from splitbrain.configuration.discovery.provisioning import format_of
from splitbrain.configuration.discovery.relevance import is_deployment
from splitbrain.configuration.grouping.clusters import cluster_of
from splitbrain.configuration.limits import LimitExceeded, ReadLimits, reading
from splitbrain.configuration.secrets import Secrets
from splitbrain.configuration.sources import STANDARD_INPUT, read_source
from splitbrain.configuration.system import SystemSpec
from splitbrain.errors import ConfigurationError, UsageError
from splitbrain.failures.preparation import (
    Prepared,
    Target,
    parse_option,
    prepare_within,
    without_secret_parameters,
)
from splitbrain.failures.systems import installed_systems, shipped_system, system_of
from splitbrain.loading.registry import Model
from splitbrain.traces.characters import printable
from splitbrain.traces.formats.files import require_expendable


def prepare_named(
    model: Model,
    names: Sequence[str],
    options: Sequence[tuple[str, str]],
    secrets: Secrets,
    time_limit: float | None = None,
    outputs: Sequence[str] = (),
) -> Prepared:
    """Return at least one check. Raises ConfigurationError, or UsageError for a wrong option.

    secrets: receives those of the files.
    outputs: the files that the command will write. TraceError is raised if the cluster uses one.
    """
    own = shipped_system(model)
    limits = ReadLimits.of(time_limit)
    installed = [own] if own and _concern_only(own, names, limits) else installed_systems()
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
        limits=limits,
    ).read(names)
    nodes = inventory.nodes(system)
    cluster = cluster_of(system, nodes, name)
    for output in outputs:
        require_expendable(output, (*inventory.used, *cluster.files), is_named=True)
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


def _concern_only(system: SystemSpec, names: Sequence[str], limits: ReadLimits) -> bool:
    """Whether these are plain settings files that a system recognises by itself.

    No other system is asked about such a file, so none has to be loaded.
    """
    # A pipe can be read only once.
    if STANDARD_INPUT in names or not all(map(os.path.isfile, names)):
        return False
    try:
        with limits.enforced():
            if any(map(_may_deploy, names)):
                return False
        trial = Inventory([system], os.environ, limits=limits).read(names)
    except ConfigurationError, LimitExceeded:
        return False
    claimed = {node.place.file for node in trial.nodes(system)}
    are_claimed = all(source.file in claimed for source in trial.named)
    return are_claimed and not (trial.found.problems or trial.secrets.may_depend_on_products)


def _may_deploy(name: str) -> bool:
    """Whether a file has a format that can deploy any system, such as a script or a manifest."""
    source = read_source(name)
    with reading(source.place()):
        return is_deployment(source) or bool(format_of(source))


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

"""The rules about releases that are newer than all that is known of their system."""

from collections.abc import Iterator

from attrs import evolve

from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.diagnostics import UNKNOWN, Diagnostic, Refusal
from splitbrain.configuration.health import observations_of
from splitbrain.configuration.observations import Version
from splitbrain.configuration.rules.assumptions import UNDECLARED
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.rules.validation import unknown_names
from splitbrain.configuration.system import SystemSpec
from splitbrain.configuration.versions import is_newer
from splitbrain.spec.releases import release_of

UNKNOWN_RELEASE = "version/unknown-release"


def for_release(system: SystemSpec, cluster: Cluster, problem: Diagnostic) -> Diagnostic:
    """Withdraw the claim that a server refuses its input, unless all servers run known releases."""
    for node in cluster.servers or cluster.nodes:
        newest = system.newest_release(node)
        may_be_newer = newest and node.workload.release[:2] > release_of(newest)[:2]
        if may_be_newer and isinstance(problem, Refusal):
            message = f"{problem.problem}. Release {newest} does not accept this; a later one may"
            rule_id = UNKNOWN if is_newer(node.workload.release, newest) else problem.rule
            return evolve(problem, rule=rule_id, message=message)
    return problem


@rule()
def release_is_unknown(system: SystemSpec, cluster: Cluster) -> Iterator[Diagnostic]:
    """A node runs a release whose defaults, rules and bugs may differ from the known ones."""
    reported = [seen for seen in observations_of(cluster) if isinstance(seen, Version)]
    for node in cluster.servers or cluster.nodes:
        newest = system.newest_release(node)
        versions = [*reported]
        if stated := node.workload.version:
            versions.append(Version(stated.place, stated.text))
        for version in versions:
            if newest and is_newer(release_of(version.text), newest):
                message = (
                    f"version {version.text} is newer than {newest}, the newest release that"
                    f" splitbrain knows. It is checked as {newest}, and its own bugs are unknown"
                )
                # Such a setting may be new, and change what the cluster does.
                denies = UNDECLARED if any(unknown_names(cluster, system.schema)) else None
                message += ", as is the effect of the unknown settings" if denies else ""
                yield Diagnostic(UNKNOWN_RELEASE, "warning", version.place, message, denies=denies)

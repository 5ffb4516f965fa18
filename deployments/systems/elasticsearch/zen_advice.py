"""Explanations and fixes for violations of the Zen model."""

from collections.abc import Iterator

from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.scenarios import PARTIAL_PARTITION, Violation
from splitbrain.configuration.system import CheckSpec, Fix, Values
from splitbrain.systems.elasticsearch import shard_scenarios
from splitbrain.systems.elasticsearch.facts import QUORUM
from splitbrain.systems.elasticsearch.names import MINIMUM
from splitbrain.systems.elasticsearch.releases import LABELS
from splitbrain.systems.elasticsearch.zen_scenarios import (
    DIVERGED,
    LAST_WRITE,
    OLD_WRITE,
    UNAVAILABLE,
)

_DIVERGE = "Both accept writes, and one side's writes are lost when they are reunited"


def explain(spec: CheckSpec, violation: Violation) -> Diagnostic | None:
    """Name the cause of a violation."""
    if of_shard := shard_scenarios.explain(spec, violation):
        return of_shard
    values = violation.values
    name = violation.property
    nodes = values["nodes"]
    quorum = values[QUORUM]
    version = values["version"]
    setting = f"{MINIMUM} is {'not set' if quorum == -1 else quorum}"
    if values["minimums"]:
        setting += f" on some nodes ({values['minimums']})"
    split = name in ("no_lasting_split_brain", DIVERGED) or "both lead" in violation.reason
    place = spec.location(QUORUM)
    fix = ""
    if split and 2 * quorum <= nodes:
        enough = "one node alone" if quorum <= 1 else f"{quorum} nodes of {nodes}"
        rule = "minimum-too-low"
        fix = "Set it to a majority of the master-eligible nodes."
        message = (
            f"{setting}, so {enough} can elect a master, and a partition leaves two. {_DIVERGE}"
        )
    elif split and version != "6.x":
        rule = "old-election"
        fix = "Upgrade: version 5 repairs it."
        message = (
            f"in version {LABELS[version]} an old master can remain beside the new one. {_DIVERGE}"
        )
    elif quorum > nodes:
        rule = "never-forms"
        message = f"{setting}, but only {nodes} may become master"
    elif name in UNAVAILABLE and violation.scenario == PARTIAL_PARTITION and 2 < quorum < nodes:
        rule = "no-quorum"
        message = "if all nodes reach only one, that one may keep choosing a node without a quorum"
        fix = "Upgrade to the latest patch of 7.17."
    elif name in UNAVAILABLE and quorum > 1:
        rule = "no-quorum"
        message = (
            f"{setting}, and too few of the {nodes} master-eligible nodes remain to elect a master"
        )
        if quorum > nodes // 2 + 1:
            fix = f"Set it to {nodes // 2 + 1}."
    elif name == OLD_WRITE and values.get("ephemeral"):
        rule = "ephemeral-storage"
        place = spec.location("ephemeral")
        message = (
            "master-eligible nodes restart with an empty data path, and the cluster state is lost"
        )
    elif name in (LAST_WRITE, OLD_WRITE):
        rule = "lost-update"
        message = (
            "before version 7, failovers can lose any number of acknowledged cluster state updates"
        )
    else:
        return None
    return Diagnostic(f"elasticsearch/{rule}", "error", place, message, fix)


def fixes(spec: CheckSpec, values: Values) -> Iterator[Fix]:
    """Yield candidate fixes, smallest first."""
    majority = values["nodes"] // 2 + 1
    if values[QUORUM] != majority or values["minimums"]:
        text = f"set {MINIMUM}: {majority} on all {values['nodes']} master-eligible nodes"
        yield Fix({QUORUM: majority}, text, spec.location(QUORUM))
    if values["version"] != "6.x":
        yield Fix(
            {"version": "6.x"}, "upgrade to the latest patch of Elasticsearch 6.8", spec.place
        )
    if values["ephemeral"]:
        yield Fix(
            {"ephemeral": False}, "put path.data on a persistent volume", spec.location("ephemeral")
        )

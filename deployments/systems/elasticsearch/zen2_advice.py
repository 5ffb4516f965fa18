"""Explanations and fixes for violations of the Zen2 model."""

from collections.abc import Iterator

from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.scenarios import Violation
from splitbrain.configuration.system import CheckSpec, Fix, Values
from splitbrain.systems.elasticsearch import shard_scenarios
from splitbrain.systems.elasticsearch.names import INITIAL, SEEDS
from splitbrain.systems.elasticsearch.zen2 import LISTS
from splitbrain.systems.elasticsearch.zen2_scenarios import VoterLayout
from splitbrain.systems.elasticsearch.zen_scenarios import UNAVAILABLE

_SEPARATE = "Each accepts writes, and they can never be merged"


def explain(spec: CheckSpec, violation: Violation) -> Diagnostic | None:
    """Name the cause of a violation."""
    if of_shard := shard_scenarios.explain(spec, violation):
        return of_shard
    unavailable = violation.property in UNAVAILABLE
    cause = _lost_disk(violation) or (_no_master if unavailable else _two_clusters)(violation)
    if cause is None:
        return None
    rule, parameter, message = cause
    return Diagnostic(f"elasticsearch/{rule}", "error", spec.location(parameter), message)


def _lost_disk(violation: Violation) -> tuple[str, str, str] | None:
    if "disk-lost" not in violation.actions:
        return None
    consequence = {
        "committed_updates_survive": "acknowledged cluster state updates are lost",
        **dict.fromkeys(UNAVAILABLE, "its vote is lost for good and no master can be elected"),
    }.get(violation.property, f"{INITIAL} lets it bootstrap a second cluster")
    message = f"a master-eligible node restarts with an empty data path, so {consequence}"
    return "ephemeral-storage", "ephemeral", message


def _no_master(violation: Violation) -> tuple[str, str, str]:
    values = violation.values
    layout = VoterLayout.of(values)
    if not values["discovery"]:
        return (
            "never-forms",
            "discovery",
            f"{SEEDS} is not set, so the nodes cannot find each other",
        )
    if layout.voting_only and layout.size - len(layout.voting_only) <= layout.size // 2:
        return (
            "no-quorum",
            "voting_only",
            "the remaining nodes are voting-only, and cannot be master",
        )
    if not (layout.founders or values["formed"]):
        problem = "is not set" if values[LISTS] == "none" else "does not match enough node names"
        return "never-forms", LISTS, f"{INITIAL} {problem}, so a new cluster never elects a master"
    message = (
        f"the fault can leave the {layout.size} master-eligible nodes without a voting majority"
    )
    return "no-quorum", "nodes", f"{message}, so writes stop"


def _two_clusters(violation: Violation) -> tuple[str, str, str] | None:
    values = violation.values
    if not VoterLayout.of(values).can_split:
        return None
    cause = f"{INITIAL} differs between the nodes"
    if "auto" in values[LISTS]:
        cause = f"{INITIAL} and {SEEDS} are not set"
    elif not values["discovery"]:
        cause = "the nodes do not look for each other"
    return "separate-bootstrap", LISTS, f"{cause}, so they bootstrap separate clusters. {_SEPARATE}"


def fixes(spec: CheckSpec, values: Values) -> Iterator[Fix]:
    """Yield candidate fixes, smallest first."""
    if values["ephemeral"] != "none" or values["ephemeral_copies"]:
        place = spec.location("ephemeral_copies" if values["ephemeral"] == "none" else "ephemeral")
        yield Fix(
            {"ephemeral": "none", "ephemeral_copies": 0},
            "put path.data on a persistent volume",
            place,
        )
    changes: dict[str, object] = {}
    edits = []
    if values[LISTS] != "all":
        edits.append(f"set {INITIAL} on every master-eligible node to the node.name of all of them")
    if not values["discovery"]:
        changes["discovery"] = True
        edits.append(f"list the master-eligible nodes in {SEEDS}, without discovery.type")
    if edits:
        yield Fix({LISTS: "all", **changes}, " and ".join(edits), spec.location(LISTS))
    if values["voting_only"] != "none":
        yield Fix(
            {"voting_only": "none"}, "remove the voting_only role", spec.location("voting_only")
        )
    if values["nodes"] < 3:
        yield Fix(
            {"nodes": 3, LISTS: "all"},
            f"run 3 master-eligible nodes, all listed in {INITIAL}",
            spec.place,
        )

"""Explanations and fixes for violations in a replica set."""

from collections.abc import Iterator

from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.scenarios import STABLE_LEADER, Violation
from splitbrain.configuration.system import CheckSpec, Fix, Values
from splitbrain.models.mongodb.topology import MAJORITY
from splitbrain.systems.mongodb.scenarios import LOSS, layout_of

RULES = {
    "mongodb/weak-write-concern": "A write is acknowledged on too few members to survive a failover.",
    "mongodb/write-concern-stalls": "The remaining members cannot satisfy the write concern.",
    "mongodb/no-primary": "The remaining members cannot elect a primary.",
    "mongodb/no-sync-source": "No candidate may sync from the member with the newest oplog.",
    "mongodb/arbiter-flapping": "An arbiter helps to depose a healthy primary.",
    "mongodb/protocol-version-0": "Protocol version 0 can roll back a majority-acknowledged write.",
    "mongodb/ephemeral-storage": "A member loses its oplog and its last vote when it restarts.",
    "mongodb/unjournaled-writes": "Writes are acknowledged before they are journaled.",
    "mongodb/initiated-separately": "Every server initiates a replica set of its own.",
    "mongodb/multiple-arbiters": "A replica set has more than one arbiter.",
}
#: A rule, the parameter that locates it, the consequence, and an unverified fix.
Cause = tuple[str, str, str, str]


def explain(spec: CheckSpec, violation: Violation) -> Diagnostic | None:
    """Name the cause of a violation."""
    if not (cause := _cause(violation)):
        return None
    rule, parameter, message, fix = cause
    if (
        rule == "weak-write-concern"
        and (w := spec.parameters.get("w"))
        and w.origin.kind == "assumed"
    ):
        message = f"{w.origin.text}; {message}"
    return Diagnostic(f"mongodb/{rule}", "error", spec.location(parameter), message, fix)


def _cause(violation: Violation) -> Cause | None:
    if violation.values.get("initiated_separately"):
        message = (
            "every server initiates a replica set of its own, so each is primary and their"
            " data diverges"
        )
        return "initiated-separately", "initiated_separately", message, ""
    if "disk-lost" in violation.actions:
        message = "a member restarts with an empty dbPath, which loses its writes and its last vote"
        return "ephemeral-storage", "ephemeral", message, ""
    if violation.property == LOSS:
        return _loss(violation)
    if violation.property == STABLE_LEADER and violation.values.get("arbiter_veto") is False:
        message = (
            "in this release an arbiter votes against a healthy primary, so one broken link causes"
            " election after election (SERVER-27125)"
        )
        return (
            "arbiter-flapping",
            "arbiter_veto",
            message,
            "Upgrade to the latest patch of 3.2 or later.",
        )
    if not violation.property.startswith("writes_"):
        return None
    if "no writable primary" in violation.reason and (cause := _no_sync_source(violation)):
        return cause
    fix = "Run at least three electable data-bearing voters on separate hosts."
    if "no writable primary" in violation.reason:
        return (
            "no-primary",
            "members",
            "the remaining members lack a majority or an electable member, so there is no primary",
            fix,
        )
    w = layout_of(violation.values).w
    message = (
        f"too few data-bearing members without a delay remain for w: {w}, so writes block or fail"
    )
    return "write-concern-stalls", "w", message, fix if w == MAJORITY else "Use w: majority."


def _no_sync_source(violation: Violation) -> Cause | None:
    """A shortest counterexample copies an entry only if it matters which member has it."""
    layout = layout_of(violation.values)
    if "pull" not in violation.actions or (layout.chaining and not layout.unindexed):
        return None
    outcome = "if it has the newest write when the primary is lost, there is no new primary"
    if layout.unindexed:
        message = f"no candidate syncs from a member with buildIndexes: false; {outcome}"
        return "no-sync-source", "members", message, "Replace it by a member that builds indexes."
    message = f"without chaining, no candidate syncs from a member of priority 0; {outcome}"
    return "no-sync-source", "chaining", message, "Set chainingAllowed: true."


def _loss(violation: Violation) -> Cause:
    values = violation.values
    layout = layout_of(violation.values)
    if violation.scenario == "power-loss" and not values["j"]:
        return (
            "unjournaled-writes",
            "j",
            "writes are acknowledged before they are journaled, so a power loss erases them",
            "",
        )
    if layout.w == MAJORITY and not values["protocol_version"]:
        message = (
            "protocol version 0 has no terms, so a deposed primary can acknowledge a"
            " majority write that is later rolled back"
        )
        return "protocol-version-0", "protocol_version", message, ""
    message = (
        f"with w: {layout.w} a member that lacks an acknowledged write can become"
        " primary, and the write is rolled back"
    )
    return "weak-write-concern", "w", message, ""


def fixes(spec: CheckSpec, values: Values) -> Iterator[Fix]:
    """Yield candidate fixes, smallest first."""
    layout = layout_of(values)
    if values.get("initiated_separately"):
        text = "run rs.initiate() on one server only, listing all members"
        yield Fix({"initiated_separately": False}, text, spec.place)
    if layout.w != MAJORITY:
        text = "add w=majority to the connection strings"
        yield Fix({"w": MAJORITY}, text, spec.location("w"))
    if not values["protocol_version"]:
        yield Fix(
            {"protocol_version": 1},
            "set protocolVersion: 1, on MongoDB 3.4 or later",
            spec.location("protocol_version"),
        )
    if values["ephemeral"] != "none":
        yield Fix(
            {"ephemeral": "none"}, "put dbPath on a persistent volume", spec.location("ephemeral")
        )
    if not layout.chaining:
        yield Fix({"chaining": True}, "set chainingAllowed: true", spec.location("chaining"))
    if layout.electable != layout.everyone or values["nodes"] < 3:
        size = min(max(values["nodes"], 3), 7)
        yield Fix(
            {"members": ",".join("1" * size)},
            f"run {size} electable data-bearing voters",
            spec.location("members"),
        )
    if not values["j"] and layout.w == MAJORITY:
        yield Fix({"j": True}, "write with j: true", spec.location("j"))

"""Settings and layouts outside the models that cause needless elections, or keep members apart."""

import re
from collections.abc import Iterator, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Denial, Diagnostic, Severity
from splitbrain.configuration.rules.assumptions import (
    APART,
    FALSE_FAILOVER,
    NO_COPY,
    NO_REJOIN,
    NOT_A_SCENARIO,
)
from splitbrain.configuration.rules.causes import finding
from splitbrain.configuration.rules.inputs import require_comparable
from splitbrain.configuration.rules.pitfalls import (
    SHORT_TIMEOUT,
    Pitfall,
    below,
    harmful,
    mixed_versions,
    plain,
)
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.versions import is_newer
from splitbrain.spec.releases import release_of
from splitbrain.systems.mongodb.config import known
from splitbrain.systems.mongodb.images import STANDARD
from splitbrain.systems.mongodb.replica_sets import ReplicaSet
from splitbrain.systems.mongodb.settings import last

NEWEST_RELEASE = "8.3"
#: No upgrade skips one of these. It can skip the releases between two of them, such as 8.1.
_MAJORS = "2.2 2.4 2.6 3.0 3.2 3.4 3.6 4.0 4.2 4.4 5.0 6.0 7.0 8.0"
_FLOATING = {"2": "2.6", "3": "3.6", "4": "4.4", "8": NEWEST_RELEASE}
_PITFALLS = (
    Pitfall(
        "replication.oplogSizeMB oplogSize",
        below(100),
        "a member that is down briefly may become too stale to catch up",
        denies=NO_REJOIN,
    ),
)


def findings(found: ReplicaSet) -> list[Diagnostic]:
    """Return the findings of a replica set, each problem once."""
    nodes = [node for node in found.servers if node.process] or found.servers
    pinned = [*map(_with_series, nodes)]
    all_found = [
        *harmful(nodes, _PITFALLS),
        *mixed_versions(pinned, 2, *_effect_of_mixing(pinned)),
        *_election_timeout_is_short(found),
        *_only_some_members_have_a_key_file(nodes),
        *_only_some_members_use_tls(nodes),
    ]
    return _without_repeats(all_found)


def _without_repeats(warnings: Sequence[Diagnostic]) -> list[Diagnostic]:
    """Keep the first finding with each message, at the position of the last."""
    by_message: dict[str, Diagnostic] = {}
    for warning in warnings:
        first = by_message.pop(warning.message, warning)
        by_message[warning.message] = first
    return list(by_message.values())


@rule(FALSE_FAILOVER)
def _election_timeout_is_short(found: ReplicaSet) -> Iterator[Diagnostic]:
    """A short pause starts an election, which can roll back writes."""
    timeout = found.config.get("settings").get("electionTimeoutMillis")
    known(timeout, "electionTimeoutMillis")
    if isinstance(timeout.data, int | float) and timeout.data <= 2000:
        message = (
            f"electionTimeoutMillis is {timeout.data:.0f}, so a short pause starts an election,"
            " which can roll back writes that are not on a majority"
        )
        yield Diagnostic(
            SHORT_TIMEOUT,
            "warning",
            timeout.place,
            message,
            "Use the default.",
            denies=FALSE_FAILOVER,
        )


def _severity(nodes: Sequence[Node]) -> Severity:
    """Only with the official image do the files show all of a member's options."""
    return "error" if all(node.process and node.image in STANDARD for node in nodes) else "warning"


@rule(APART)
def _only_some_members_have_a_key_file(nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """Members with a key file reject those without."""
    severity = _severity(nodes)
    keys = [last(node, "security.keyFile keyFile") for node in nodes]
    moving = any(
        last(node, "security.transitionToAuth transitionToAuth")
        or plain(last(node, "security.clusterAuthMode clusterAuthMode")).endswith("x509")
        for node in nodes
    )
    if (key := next(filter(None, keys), None)) and not (all(keys) or moving):
        message = "only some members have a key file, so they reject the others"
        yield finding(
            "security/key-mismatch", key.place, message, "Give all members the same one.", severity
        )


@rule(APART)
def _only_some_members_use_tls(nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """Members that require TLS reject those that connect without it."""
    severity = _severity(nodes)
    modes = [last(node, "net.tls.mode net.ssl.mode tlsMode sslMode") for node in nodes]
    strict = next((mode for mode in modes if plain(mode).startswith("require")), None)
    if strict and any(not mode or plain(mode).startswith(("disabled", "allow")) for mode in modes):
        message = "some members require TLS, but others connect without it"
        yield finding(
            "security/tls-mismatch", strict.place, message, "Give all members one mode.", severity
        )
    else:
        require_comparable(modes)


def _with_series(node: Node) -> Node:
    """Replace a tag such as `5` or `latest` by the newest series that it can mean."""
    version = node.workload.version or (node.process and node.process.image)
    floating = version and re.fullmatch(r"(\d+)(-.*)?|(.*library/)?mongo(:latest)?", version.text)
    if not (version and floating):
        return node
    series = _FLOATING.get(floating[1], f"{floating[1]}.0") if floating[1] else NEWEST_RELEASE
    return evolve(node, workload=evolve(node.workload, version=evolve(version, value=series)))


def _effect_of_mixing(nodes: Sequence[Node]) -> tuple[str, Denial]:
    """Only the releases of one upgrade step are known to replicate with each other."""
    series = [node.workload.release[:2] for node in nodes if node.workload.version]
    newest = max(series, default=(0,))
    if is_newer(newest, NEWEST_RELEASE):
        return "they are not known to replicate with each other", NO_COPY
    oldest = min(series, default=newest)
    if any(oldest < release_of(major)[:2] < newest for major in _MAJORS.split()):
        return "they are more than one upgrade apart, and cannot run together", NO_COPY
    return "an older member is cut off once the feature version is raised", NOT_A_SCENARIO

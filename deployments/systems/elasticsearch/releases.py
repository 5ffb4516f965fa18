"""Infers the release from the image, or else from the settings that only some releases accept.

Sources: the code of 1.4.6, 1.7.6, 2.4.1, 5.5.0, 6.3.2 and 6.8.8, and the lists of breaking changes.
Since 5.0 a node refuses to start with an unknown name. A name that ends in a dot is a prefix.
"""

import re
from collections.abc import Iterable, Iterator, Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.conclusions import Choice
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.rules.assumptions import APART
from splitbrain.configuration.schema import Value, derived
from splitbrain.configuration.versions import Evidence, Span, deciding, possible
from splitbrain.spec.releases import EVER, Release
from splitbrain.systems.elasticsearch.distribution import ANY_RELEASE
from splitbrain.systems.elasticsearch.names import CLIENT, LOCAL, MODE, REJOIN, TYPE

#: The releases that each version of the Zen model covers.
RELEASES: dict[str, Span] = {
    "1.3": ((0,), (1, 4)),
    "1.7": ((1, 4), (2,)),
    "2.x": ((2,), (5,)),
    "6.x": ((5,), (7,)),
}
LABELS = {"1.3": "before 1.4", "1.7": "1.4 to 1.7", "2.x": "2", "6.x": "5 or 6"}

MISFIT = "elasticsearch/version"
BEGINNING: Release = (0,)
#: The releases that accept a name.
SPANS: dict[str, Span] = {
    REJOIN: ((1, 4), (2,)),
    "path.work": (BEGINNING, (2,)),
    "script.disable_dynamic": (BEGINNING, (2,)),
    **dict.fromkeys(
        (
            *(CLIENT, LOCAL, MODE, "node.bench", "index.", "threadpool.", "bootstrap.mlockall"),
            *("discovery.zen.ping.multicast.", "discovery.zen.ping.timeout", "gateway.type"),
            *("discovery.zen.initial_ping_timeout", "discovery.zen.master_election.filter_client"),
            *("discovery.zen.master_election.filter_data", "path.plugins", "script.indexed"),
            *("script.groovy.", "marvel.", "shield.", "watcher."),
        ),
        (BEGINNING, (5,)),
    ),
    "cloud.aws.": (BEGINNING, (6,)),
    "http.enabled": (BEGINNING, (7,)),
    "path.repo": ((1, 5), EVER),
    "path.scripts": ((2,), (6,)),
    "discovery.zen.master_election.wait_for_joins_timeout": ((2,), EVER),
    "discovery.zen.publish_diff.enable": ((2,), EVER),
    "bootstrap.memory_lock": ((2, 4), EVER),
    **dict.fromkeys(
        (
            *("node.attr.", "node.ingest", "node.ml", "thread_pool.", "xpack.", "ingest."),
            *("bootstrap.system_call_filter", "reindex.remote.", "script.stored"),
            *("search.remote.", "script.allowed_types", "script.allowed_contexts"),
            *("discovery.zen.commit_timeout", "discovery.zen.hosts_provider"),
            "discovery.zen.master_election.ignore_non_master_pings",
            "discovery.zen.publish.max_pending_cluster_states",
            "discovery.zen.ping.unicast.hosts.resolve_timeout",
        ),
        ((5,), EVER),
    ),
    "cluster.remote.": ((6, 5), EVER),
    "opendistro_security.": ((6, 5), EVER),
    "search.max_buckets": ((6, 2), EVER),
    "script.max_compilations_rate": ((6,), EVER),
    "transport.port": ((6,), EVER),
}

#: Names that were added with Zen2 or later.
SINCE_7 = (
    *("discovery.seed_hosts", "discovery.seed_providers", "discovery.seed_resolver."),
    *("discovery.find_peers_interval", "discovery.request_peers_timeout", "discovery.probe."),
    *("discovery.cluster_formation_warning_timeout", "cluster.initial_master_nodes"),
    *("cluster.auto_shrink_voting_configuration", "cluster.max_voting_config_exclusions"),
    *("cluster.no_master_block", "cluster.election.", "cluster.fault_detection."),
    *("cluster.follower_lag.timeout", "cluster.join.timeout", "cluster.publish.timeout"),
    *("node.roles", "node.voting_only", "node.transform", "node.remote_cluster_client"),
    *("indices.breaker.total.use_real_memory", "ingest.geoip.downloader."),
    *("xpack.security.enrollment.", "xpack.security.autoconfiguration."),
)
#: Names of OpenSearch, a fork of 7.10.
OPENSEARCH = (
    *("plugins.", "cluster.initial_cluster_manager_nodes", "cluster.no_cluster_manager_block"),
    *("compatibility.override_main_response_version", "opensearch."),
)


def under(name: str, names: Iterable[str]) -> bool:
    """Whether a name is one of these names, or starts with one of these prefixes."""
    return any(name.startswith(other) if other.endswith(".") else name == other for other in names)


def is_opensearch(node: Node) -> bool:
    """Whether a node runs OpenSearch, judging by its image, else by its file."""
    image = node.process.image if node.process else None
    named = image.text if image else node.workload.version.name if node.workload.version else ""
    if re.search("opensearch|elasticsearch", named):
        return "opensearch" in named
    return bool(re.search(r"(?:^|[/\\])opensearch[^/\\]*$", node.document.file)) or any(
        under(setting.name, OPENSEARCH)
        or (setting.name == "node.roles" and "cluster_manager" in setting.text)
        for setting in node.document.settings.values()
    )


def release(node: Node) -> Release:
    """Return the Elasticsearch release that the image or resource specifies, or ()."""
    if is_opensearch(node):
        return (7, 10, 2)
    found = node.workload.release
    return () if found == EVER else found


def is_older_than(node: Node, limit: Release) -> bool:
    """Whether the files specify a release, and it is before `limit`."""
    found = release(node)
    return bool(found) and found < limit


def runs_zen2(node: Node, comments: bool = True) -> bool:
    """Whether a node is version 7 or later.

    Args:
        comments: Also trust the comments of the stock file.
    """
    if known := release(node):
        return known >= (7,)
    document = node.document
    comments = comments and ANY_RELEASE not in document.commented
    names = (*document.settings, *(document.commented if comments else ()))
    kind = document.settings.get(TYPE)
    return any(under(name, SINCE_7 + OPENSEARCH) for name in names) or bool(
        kind and kind.value == "multi-node"
    )


def zen_version(nodes: Sequence[Node], warnings: list[Diagnostic]) -> Value | Choice:
    """Return the version of the Zen model, or the versions that the files allow."""
    found = [clue for node in nodes for clue in evidence(node)]
    conflict = ""
    why = "the files do not specify the version"
    if images := list(_images(nodes)):
        if odd := next((clue for clue in found if not possible(RELEASES, [clue, images[0]])), None):
            conflict = f"{odd.what} is not supported by {images[0].what}"
        found = images
    versions = possible(RELEASES, found)
    if not versions:
        versions = tuple(v for v, span in RELEASES.items() if any(e.allows(span) for e in found))
        conflict = _why_no_version_fits(found)
        why = conflict
    elif len(versions) < len(RELEASES):
        why = _why_only(versions, found)
    if conflict:
        denies = APART if "6.x" in versions else None
        warnings.append(Diagnostic(MISFIT, "warning", nodes[0].place, conflict, denies=denies))
    if len(versions) == 1:
        return derived(versions[0], why)
    return Choice("version", {v: LABELS[v] for v in reversed(versions)}, why, "--set version=...")


def _why_no_version_fits(found: Sequence[Evidence]) -> str:
    old = next((e for e in found if not e.allows(RELEASES["6.x"])), found[0])
    new = next((e for e in found if e is not old and e.allows(RELEASES["6.x"])), found[-1])
    return f"{old.what} and {new.what} belong to different versions"


def _why_only(versions: Sequence[str], found: Sequence[Evidence]) -> str:
    """Name the evidence that rules out each of the other versions."""
    others = [span for name, span in RELEASES.items() if name not in versions]
    return "from " + " and ".join(dict.fromkeys(deciding(span, found)[0].what for span in others))


def _images(nodes: Sequence[Node]) -> Iterator[Evidence]:
    for node in nodes:
        if (version := node.workload.version) and (known := release(node)):
            what = (
                version.name if version.text in version.name else f"{version.name} {version.text}"
            )
            yield Evidence(f"{what} ({version.place})", ((known, (*known, 1)),))


def evidence(node: Node) -> Iterator[Evidence]:
    """Yield the settings and syntax that only some releases accept."""
    document = node.document
    for setting in document.settings.values():
        what = f"{setting.name} ({setting.place})"
        for name, span in SPANS.items():
            if under(setting.name, (name,)):
                yield Evidence(what, (span,))
        if setting.value is None:
            yield Evidence(
                f"{setting.name} without a value ({setting.place})", ((BEGINNING, (5,)),)
            )
        if setting.name == TYPE and setting.value == "single-node":
            yield Evidence(f"{TYPE}: single-node ({setting.place})", (((5,), EVER),))
        if setting.form == "-E":
            yield Evidence(f"-E{setting.name} ({setting.place})", (((5,), EVER),))
        if setting.form == "-Des.":
            yield Evidence(f"-Des.{setting.name} ({setting.place})", ((BEGINNING, (5,)),))
    for name, place in document.commented.items():
        # An old file may serve a new version, never the other way round.
        since = max((s for key, (s, _) in SPANS.items() if under(name, (key,))), default=BEGINNING)
        if since > BEGINNING:
            yield Evidence(f"#{name} ({place}), commented out", ((since, EVER),))
    if document.tab:  # refused since late in 1.4 (issue 8259), in comments too
        yield Evidence(f"a tab ({document.tab})", ((BEGINNING, (1, 4)), ((6,), EVER)))

"""The Kafka release that a cluster runs, and the catalogued bugs that it still has."""

import re
from collections.abc import Iterator, Mapping, Sequence

from attrs import frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic, Place
from splitbrain.configuration.schema import Value, assumed, derived
from splitbrain.configuration.settings import Setting
from splitbrain.spec.releases import EVER, Release, release_of
from splitbrain.systems.kafka.fragments import DOWNLOAD, TOPIC_ID
from splitbrain.systems.kafka.settings import (
    BOOTSTRAP,
    ID,
    PROTOCOL,
    ROLES,
    SCHEMA,
    ZOOKEEPER,
    literal,
    property_name,
)

#: The release that introduced the names with these prefixes.
_INTRODUCED: Mapping[tuple[str, ...], Release] = {
    ("config.providers", "replica.selector.class"): (2, 4),
    ("zookeeper.ssl.", "zookeeper.clientCnxnSocket"): (2, 5),
    (ROLES, ID, TOPIC_ID, "controller.quorum.", "metadata.log.", "remote.log."): (2, 8),
    ("socket.listen.backlog.size", "group.coordinator.", "early.start.listeners"): (3, 2),
    (BOOTSTRAP,): (3, 9),
}
#: The last release that has these names.
_REMOVED: Mapping[tuple[str, ...], Release] = {
    ("replica.lag.max.messages",): (0, 8),
    ("port", "host.name", "advertised.port", "advertised.host.name"): (2, 8),
}
#: Each bug with its ticket, the release that fixed it, and whether it needs KRaft (None: any mode).
_BUGS = (
    ("kafka-isr/version-kept", "KAFKA-1382", (0, 8, 2), False),
    ("kafka/truncation-to-high-watermark", "KIP-101", (0, 11), None),
    ("kafka/quick-changes-of-leader", "KIP-279", (2, 0), None),
    ("kafka/late-role", "KIP-320", (2, 1), None),
    ("kafka/joins-before-own-epoch", "KAFKA-7128", (2, 1), None),
    ("kafka-controller/old-controller-writes", "KAFKA-6082", (2, 1), False),
    ("kafka-isr/role-half-taken", "KAFKA-9769", (2, 7), False),
    ("kafka-isr/unheard-replica-joins", "KIP-841", (3, 3), True),
    ("kafka/restarted-while-proposed", "KIP-903", (3, 5), True),
    ("kafka/last-replica-standing", "KIP-966", (4, 1), None),
)


@frozen
class ReleaseRange:
    """The releases that the files allow. `source` is the setting that names one, if any."""

    oldest: Release
    newest: Release
    source: Setting | None = None

    def rules(self, versions: Sequence[str]) -> list[str]:
        """Return the model versions in this range. Both lists start with the newest."""
        starts = [release_of(version)[:2] for version in versions[:-1]]
        first, last = (sum(end < start for start in starts) for end in (self.newest, self.oldest))
        return list(versions[first : last + 1])

    def value(self, version: str) -> Value:
        """Return a model version with its origin."""
        if self.source:
            return derived(version, f"Kafka {self.source.text}", self.source.place)
        return assumed(version, "the newest Kafka release that the files allow")


def releases(nodes: Sequence[Node]) -> ReleaseRange:
    """Return the oldest release that a node names, or else the range that its settings allow."""
    named = list(filter(None, map(_named_release, nodes)))
    if named := named or [n.document.settings[DOWNLOAD] for n in nodes if n.fragment == DOWNLOAD]:
        source = min(named, key=lambda setting: release_of(setting.text))
        return ReleaseRange(release_of(source.text), release_of(source.text), source)
    zookeeper = any(SCHEMA.find(node, ZOOKEEPER) and not literal(node, ROLES) for node in nodes)
    newest = (3, 9) if zookeeper else EVER
    if any(node.volume or _is_latest(node) for node in nodes):
        return ReleaseRange(newest, newest)
    names = {property_name(name) for node in nodes for name in node.document.settings}
    since = (r for prefixes, r in _INTRODUCED.items() if any(n.startswith(prefixes) for n in names))
    oldest = max(since, default=(0,))
    until = (r for removed, r in _REMOVED.items() if r >= oldest and names.intersection(removed))
    return ReleaseRange(oldest, min(until, default=max(oldest, newest)))


def _is_latest(node: Node) -> bool:
    image = node.process.image if node.process and node.image and node.image.complete else None
    return bool(image and not image.missing and "@" not in image.text)


def _named_release(node: Node) -> Setting | None:
    version = node.workload.version
    protocol = SCHEMA.find(node, PROTOCOL)
    if protocol and release_of(protocol.text) < ((2, 1) if version else EVER):
        return protocol
    if version and release_of(version.text) != EVER:
        return version
    for setting in node.document.settings.values():
        # Data often lies in the unpacked distribution, as in /opt/kafka_2.13-2.6.0/data.
        if folder := re.search(r"kafka_2\.\d+-(\d+\.\d+\.\d+)", setting.text):
            return Setting(setting.name, folder[1], setting.place)
    return None


def known_bugs(found: ReleaseRange, kraft: bool, fallback: Place) -> Iterator[Diagnostic]:
    """Name the catalogued bugs that even the newest possible release has."""
    bugs = [
        f"{name} ({ticket}, until {'.'.join(map(str, fixed))})"
        for name, ticket, fixed, mode in _BUGS
        if found.newest < fixed and mode in (None, kraft)
    ]
    if bugs:
        yield Diagnostic(
            "kafka/known-bugs",
            "warning" if found.newest < (2, 1) else "note",
            found.source.place if found.source else fallback,
            f"known bugs of this release: {', '.join(bugs)}",
            "See splitbrain bugs show NAME.",
        )

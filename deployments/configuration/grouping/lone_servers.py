"""Single servers that look like members of one cluster, although nothing that was read joins them."""

import re
from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence

from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.grouping.clusters import membership
from splitbrain.configuration.settings import Guess
from splitbrain.configuration.sources import lower_text
from splitbrain.configuration.system import SystemSpec
from splitbrain.host import ospath
from splitbrain.host.ospath import Path
from splitbrain.traces.characters import printable

#: The number in the name of one host's folder or file.
_HOST = re.compile(r"(?i)(node|host|server|machine|vm|peer)[-_]?\d+")
_ADDRESSES = re.compile(r"(?<![\w.-])[\w.-]+:\d+(?:, ?(?:\w+://)?[\w.-]+:\d+)+")
#: Monitoring lists unrelated servers together.
_MONITORING = re.compile(r"\btargets\b")


def guesses(
    system: SystemSpec, singles: Sequence[Cluster], files: Collection[Path]
) -> Iterator[tuple[Cluster, Guess]]:
    """Yield the servers of one deployment that are numbered alike, or that a file lists together."""
    deployments = defaultdict(list)
    for cluster in singles:
        if not cluster.servers:
            continue
        workload = cluster.servers[0].workload
        member = membership(system, cluster.servers[0])
        if workload.scope and workload.name and not member.alone:
            deployments[_HOST.sub(r"\1", workload.scope), member.cluster].append(cluster)
    for clusters in deployments.values():
        if len(clusters) < 2:
            continue
        for members, evidence in (*_numbered(clusters), *_listed(clusters, files)):
            guess = Guess(
                f"{len(members)} servers are separate although {evidence}", "members/separate"
            )
            yield from ((cluster, guess) for cluster in members)


def _numbered(clusters: Sequence[Cluster]) -> Iterator[tuple[list[Cluster], str]]:
    """A pair is often the two ends of a mirror, and other numbers are versions."""
    alike = defaultdict(list)
    for cluster in clusters:
        workload = cluster.servers[0].workload
        alike[re.sub(r"\d+", "", workload.name), workload.release].append(cluster)
    for members in alike.values():
        if len(members) > 2:
            yield members, "they are numbered like the members of a cluster"


def _listed(
    clusters: Sequence[Cluster], files: Collection[Path]
) -> Iterator[tuple[list[Cluster], str]]:
    """Find the first list of addresses, below the deployment's folder, that names several."""
    folder = ospath.commonpath([Path(c.place.file).absolute().parent for c in clusters])
    for path in files:
        if not path.absolute().is_relative_to(folder):
            continue
        for number, line in enumerate(lower_text(path).split("\n"), 1):
            if _MONITORING.search(line):
                continue
            for addresses in _ADDRESSES.findall(line):
                hosts = set(re.findall(r"([\w.-]+):\d", addresses))
                named = {c: frozenset(hosts & c.servers[0].workload.names) for c in clusters}
                if len({*named.values()} - {frozenset()}) > 1:
                    place = Place(printable(str(path)), number)
                    yield [c for c in clusters if named[c]], f"{place} lists them together"
                    return

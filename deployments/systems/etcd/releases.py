"""The catalogued bugs that etcd releases have."""

from collections.abc import Iterator, Mapping, Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic, Place, UnknownValueError
from splitbrain.configuration.rules.assumptions import LOSES_DATA
from splitbrain.configuration.schema import Value, derived
from splitbrain.configuration.settings import items
from splitbrain.configuration.versions import Span
from splitbrain.spec.releases import Release, release_of

Versions = Mapping[Release, Place]
_SPLIT_APPLY: Span = ((3, 5), (3, 5, 3))
_BUFFERED_WAL: Span = ((3, 4, 10), (3, 4, 16))
#: Bugs outside the failure table, by their names in the catalogue.
_ANY_SIZE: dict[str, list[Span]] = {"lock-granted-after-expiry": [((3,), (3, 5))]}
#: These lose acknowledged writes.
_SINGLE: dict[str, list[Span]] = {
    "single-member-acknowledges-before-fsync": [((3,), (3, 4, 21)), ((3, 5), (3, 5, 5))],
    "consistent-index-ahead-of-data": [_SPLIT_APPLY],
}
_CLUSTER: dict[str, list[Span]] = {
    "late-replies-confirm-leader": [
        ((3, 4, 20), (3, 4, 42)),
        ((3, 5), (3, 5, 28)),
        ((3, 6), (3, 6, 9)),
    ],
    "deposed-leader-revokes-lease": [((3,), (3, 4, 31)), ((3, 5), (3, 5, 13))],
}


def of(nodes: Sequence[Node]) -> Versions:
    """Return the releases that image tags and `endpoint status` show."""
    settings = (
        node.document.settings.get("versions") if node.fragment else node.workload.version
        for node in reversed(nodes)
    )
    return {release_of(text): s.place for s in settings if s for text in items(s)}


def _within(versions: Versions, *spans: Span) -> Place | None:
    return next((versions[v] for v in versions for since, end in spans if since <= v < end), None)


def parameters(versions: Versions) -> Iterator[tuple[str, Value]]:
    """Yield the parameters that depend on the release."""
    if place := _within(versions, ((), (3,))):
        raise UnknownValueError(place, "clusters of etcd 2 and older are not modelled")
    if place := _within(versions, _SPLIT_APPLY):
        yield "atomic_apply", derived(False, "etcd 3.5.0 to 3.5.2", place)
    if place := _within(versions, _BUFFERED_WAL):
        yield "buffered_wal", derived(True, "etcd 3.4.10 to 3.4.15", place)


def assumptions(versions: Versions) -> Iterator[str]:
    """Yield what is assumed about the release."""
    if not versions:
        yield "etcd is 3.5.3 or later; the files do not give its version"
    elif min(versions) < (3, 4):
        yield "this release bootstraps and elects as etcd 3.4 does"


def warnings(versions: Versions, single: bool) -> Iterator[Diagnostic]:
    """Name the bugs that the failure table does not cover."""
    bugs = (_SINGLE if single else _CLUSTER) | _ANY_SIZE
    found = {name: place for name, spans in bugs.items() if (place := _within(versions, *spans))}
    if found:
        message = f"this release has known bugs outside the failure table: {', '.join(found)}"
        fix = (
            "Upgrade to the latest patch of a maintained series;"
            " `splitbrain bugs show NAME` describes each."
        )
        denies = LOSES_DATA if found.keys() & _SINGLE else None
        first = next(iter(found.values()))
        yield Diagnostic("etcd/known-bug", "warning", first, message, fix, denies=denies)

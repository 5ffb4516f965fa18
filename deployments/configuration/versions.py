"""The releases of a system that are consistent with its files."""

from collections.abc import Iterable, Mapping, Sequence

from attrs import frozen

from splitbrain.spec.releases import EVER, Release, release_of

#: From one release on, up to another that is no longer meant.
Span = tuple[Release, Release]


@frozen
class Evidence:
    """Something in the files that only some releases understand."""

    #: The setting and its place.
    what: str
    #: The releases that understand it.
    spans: tuple[Span, ...]

    def allows(self, span: Span) -> bool:
        """Whether some release of the span understands it."""
        return any(since < span[1] and span[0] < until for since, until in self.spans)


def possible(releases: Mapping[str, Span], evidence: Iterable[Evidence]) -> tuple[str, ...]:
    """The names of the releases that understand all of it, in the order of `releases`."""
    found = list(evidence)
    return tuple(name for name, span in releases.items() if all(e.allows(span) for e in found))


def deciding(span: Span, evidence: Sequence[Evidence]) -> list[Evidence]:
    """The evidence in the files that excludes the releases of this span."""
    return [one for one in evidence if not one.allows(span)]


def is_newer(release: Release, series: str) -> bool:
    """Whether a release is certainly later than a series. The tags `latest` and `8` may mean "8.8"."""
    stated = tuple(number for number in release if number not in EVER)
    return stated[:2] > release_of(series)[:2]

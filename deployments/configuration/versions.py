"""Which releases of a system can have been meant by what stands in its files."""

import re
from collections.abc import Iterable, Mapping, Sequence

from attrs import frozen

Release = tuple[int, ...]
#: From one release on, up to another that is no longer meant.
Span = tuple[Release, Release]
EVER: Release = (999,)


@frozen
class Evidence:
    """Something in the files that only some releases understand.

    what: the setting and its place. spans: the releases that understand it.
    """

    what: str
    spans: tuple[Span, ...]

    def allows(self, span: Span) -> bool:
        """Whether some release of the span understands it."""
        return any(since < span[1] and span[0] < until for since, until in self.spans)


def possible(releases: Mapping[str, Span], evidence: Iterable[Evidence]) -> tuple[str, ...]:
    """The names of the releases that understand all of it, in the order of `releases`."""
    found = list(evidence)
    return tuple(name for name, span in releases.items() if all(e.allows(span) for e in found))


def deciding(span: Span, evidence: Sequence[Evidence]) -> list[Evidence]:
    """What in the files excludes the releases of this span."""
    return [one for one in evidence if not one.allows(span)]


def release_of(version: str) -> Release:
    """Parse a version such as `3.9.2`. A partial one, like the tag `3.9`, is its latest patch."""
    match = re.match(r"v?([0-9]{1,4}(?:\.[0-9]{1,4}){0,2})", version)
    return (*map(int, match[1].split(".")), *EVER)[:3] if match else EVER

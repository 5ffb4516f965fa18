"""Selects catalogued bugs by a system's usual name, a release and words."""

import re
from collections.abc import Sequence

from attrs import frozen

from splitbrain.catalogue.catalogue import Bug, Catalogue
from splitbrain.errors import UsageError
from splitbrain.spec.releases import EVER, Release, release_of

#: The systems whose models do not begin with their name, and the beginnings of those models' names.
_MODELS = {
    "zookeeper": ("zab",),
    "zk": ("zab",),
    "kafka": ("kafka", "kraft"),
    "opensearch": ("elasticsearch-zen2", "elasticsearch-shards"),
    "valkey": ("redis",),
    "sentinel": ("redis-sentinel",),
    "mongo": ("mongodb",),
    "postgres": ("patroni",),
    "postgresql": ("patroni",),
    "k8s": ("kubernetes",),
}
#: The release from which a fork with numbers of its own descends.
_FORKS: dict[str, Release] = {"opensearch": (7, 10, 2)}
#: The first release with a model's protocol, and the first without it.
_LIFETIMES: dict[str, tuple[Release, Release]] = {
    "elasticsearch": ((), (7,)),
    "elasticsearch-zen2": ((7,), EVER),
    "kafka-controller": ((), (4,)),
    "kraft": ((2, 8), EVER),
    "mongodb-pv0": ((), (4,)),
}
_NUMBER = r"\d+(?:\.\d+)+"
_FIXED = re.compile(
    rf"\b(?:(?:fixed|repaired|done) in(?: [a-z]+)?|before|until) ({_NUMBER}(?:(?:,| and) {_NUMBER})*)"
)


def fixed_in(bug: Bug) -> list[str]:
    """Return the releases that a bug's source, or else its control, names as having the fix."""
    if match := _FIXED.search(bug.source):
        return re.findall(_NUMBER, match[1])
    return re.findall(_NUMBER, str(bug.control.get("version", ""))) if "version" in bug.set else []


def is_fixed(fixes: Sequence[str], release: Release) -> bool:
    """Whether a release has a fix: that of its own minor version, or the newest one."""
    releases, padded = [*map(release_of, fixes)], (*release, 0, 0, 0)
    own = [fix for fix in releases if fix[:2] == padded[:2]]
    return bool(releases) and padded >= max(own or releases)


def models_of(system: str, catalogues: Sequence[Catalogue]) -> list[Catalogue]:
    """Return the catalogues of a system or a model, and of its variants."""
    starts = tuple(f"{name}-" for name in _MODELS.get(system, (system,)))
    return [c for c in catalogues if f"{c.system}-".startswith(starts)]


@frozen
class Query:
    """The terms of a search. Empty fields match everything."""

    system: str = ""
    release: Release = ()
    words: tuple[str, ...] = ()

    @classmethod
    def parse(cls, terms: Sequence[str], catalogues: Sequence[Catalogue]) -> "Query":
        """The first name of a system and a version number are not words. Raises UsageError."""
        words = [word for term in terms for word in term.lower().split()]
        system = next((word for word in words if models_of(word, catalogues)), "")
        numbers = [word for word in words if re.fullmatch(r"v?(?:\d{1,4}(?:\.\w+)+|\d\d?)", word)]
        if numbers[1:] or (numbers and not (system or len(catalogues) == 1)):
            raise UsageError("give one release and its system, as in: splitbrain bugs etcd 3.5.2")
        release = release_of(numbers[0].removeprefix("v").removesuffix(".x")) if numbers else ()
        rest = tuple(word for word in words if word not in (system, *numbers))
        return cls(system, _FORKS.get(system, release) if release else (), rest)

    def select(self, catalogues: Sequence[Catalogue]) -> list[tuple[Catalogue, Bug]]:
        """Return the bugs that have every word, and that the release is not known to lack."""
        own = models_of(self.system, catalogues) if self.system else catalogues
        rows = ((catalogue, bug) for catalogue in own for bug in catalogue.bugs)
        return [row for row in rows if self._may_occur(*row) and self._has_words(*row)]

    def _may_occur(self, catalogue: Catalogue, bug: Bug) -> bool:
        since, until = _LIFETIMES.get(catalogue.system, ((), EVER))
        is_real = bug.kind != "textbook-mutation" and since <= self.release < until
        return not self.release or (is_real and not is_fixed(fixed_in(bug), self.release))

    def _has_words(self, catalogue: Catalogue, bug: Bug) -> bool:
        about = (bug.title, bug.story, bug.source, bug.property, bug.kind, *bug.ids, *bug.set)
        text = " ".join((catalogue.full_name(bug), *about, *bug.control)).lower()
        return all(word in text for word in self.words)

"""The pages of the manual."""

from tests.support.places import ROOT

DOCS = ROOT / "docs"
#: What docs/make_site.py writes. Git ignores it, so it may be absent or stale.
BUILT = ("index.md", "reference/catalogue.md", "reference/cli-reference.md", "traces")


def is_built(path):
    return any(path.resolve().is_relative_to(DOCS / name) for name in BUILT)


MANUAL = sorted(page for page in DOCS.rglob("*.md") if not is_built(page))

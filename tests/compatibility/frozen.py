"""Access to the fixtures of past releases."""

import json
import tarfile
from pathlib import Path

RELEASES = Path(__file__).parent / "releases"


def recorded(release, name):
    """The content of one of a release's JSON files."""
    return json.loads((RELEASES / release / name).read_text(encoding="utf-8"))


def archived(release, name):
    """The text of each file in one of a release's archives, by path."""
    with tarfile.open(RELEASES / release / name) as archive:
        return {m.name: archive.extractfile(m).read().decode() for m in archive if m.isfile()}

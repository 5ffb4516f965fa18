"""Installed models are found by the entry points of their packages."""

from pathlib import Path

import pytest

from splitbrain.loading.entry_points import entry_points

PACKAGE = """\
[console_scripts]
pull = nowhere:main

[splitbrain.models]
# push = commented:Out
my_ring = theirs.ring : Ring

[others]
token = nowhere:Token
"""


@pytest.fixture
def package(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Another package that has models."""
    info = tmp_path / "theirs-1.0.dist-info"
    info.mkdir()
    (info / "METADATA").write_text("Metadata-Version: 2.1\nName: theirs\nVersion: 1.0\n")
    (info / "entry_points.txt").write_text(PACKAGE)
    monkeypatch.syspath_prepend(str(tmp_path))


@pytest.mark.usefixtures("package")
def test_a_third_party_model_is_found_beside_the_shipped_ones() -> None:
    entries = entry_points()
    assert entries["my-ring"].module == "theirs.ring"
    assert entries.keys() & {"paxos", "pull", "push", "token"} == {"paxos"}

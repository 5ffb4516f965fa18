"""Installed models are found in the files of their packages as `importlib.metadata` finds them."""

from pathlib import Path

import pytest

from splitbrain.loading.entry_points import EntryPoint, entry_points, find_entry_point

PACKAGE = """\
[console_scripts]
pull = nowhere:main

[splitbrain.models]
# push = commented:Out
my_ring = theirs.ring : Ring
paxos = theirs.paxos:Paxos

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


def test_all_installed_models_are_found() -> None:
    entries = entry_points()
    assert "paxos" in entries
    assert {name: find_entry_point(name) for name in entries} == entries


@pytest.mark.usefixtures("package")
def test_a_third_party_package_is_found() -> None:
    found = find_entry_point("my-ring")
    assert found == EntryPoint("my_ring", "theirs.ring : Ring") == entry_points()["my-ring"]
    assert found.module == "theirs.ring"


@pytest.mark.usefixtures("package")
@pytest.mark.parametrize("name", ["pull", "push", "token", "paxos"])
def test_the_quick_lookup_skips_other_groups_and_duplicates(name: str) -> None:
    assert find_entry_point(name) is None

"""What the guide for authors of models shows works as it stands there."""

import re
import tomllib
from pathlib import Path
from typing import Any

import pytest

from tests.support.cli_samples import Command
from tests.support.places import ROOT

GUIDE = "".join(
    (ROOT / f"docs/authors/{page}.md").read_text(encoding="utf-8")
    for page in ("your-own-model", "model-reference")
)


def blocks(language: str) -> list[str]:
    """The examples in this language, in order."""
    return re.findall(rf"^```{language}\n(.*?)^```$", GUIDE, re.M | re.S)


def test_the_examples_in_python_run(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(ROOT)
    names: dict[str, Any] = {}
    for block in blocks("python"):
        exec(block, names)
    assert names["one_leader"].about is names["has_leader"]
    names["test_one_leader"]()


def test_the_catalogue_can_be_blessed(
    capsys: pytest.CaptureFixture[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (catalogue,) = blocks("toml")
    assert {"scope", "bug"} == set(tomllib.loads(catalogue))
    (tmp_path / "election.py").write_text("\n\n".join(blocks("python")[:3]))
    (tmp_path / "election.toml").write_text(catalogue)
    monkeypatch.chdir(tmp_path)
    command = Command(capsys)
    for name in ("bless", "regress"):
        assert command(name, "--model", "election.py", "--jobs", 1) == 0, command.out + command.err

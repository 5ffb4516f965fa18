"""The example of a register on several nodes."""

from pathlib import Path

import pytest

from tests.support.cli_samples import Command
from tests.support.places import ROOT


@pytest.mark.ci
def test_a_register_is_linearizable_only_if_reads_are_written_back(
    command: Command, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(ROOT)
    register = "examples/replicated_register.py"
    assert len((ROOT / register).read_text().splitlines()) < 60
    assert command("check", register, "--drops", 1) == 0
    picture = tmp_path / "register.svg"
    assert command("check", register, "--set", "write_back=false", "--out", picture) == 12
    assert "n3 receives 0 from Read()" in " ".join(command.out.split())
    assert picture.read_text() == (ROOT / "docs/images/replicated-register.svg").read_text()

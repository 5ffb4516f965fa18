"""`splitbrain warmup`."""

from pathlib import Path

import pytest

from splitbrain.cli.main import run
from splitbrain.table.native import cache as compiling
from splitbrain.table.native import kernel_cache


def test_it_compiles_missing_kernels_and_names_the_cache(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    done: list[str] = []
    monkeypatch.setattr(compiling, "compiled", lambda search="all": bool(done))
    monkeypatch.setattr(compiling, "compile_all", lambda: done.append("all"))
    monkeypatch.setattr(kernel_cache, "folders", lambda: (tmp_path / "kernels",))
    assert run(["warmup"]) == 0 and done == ["all"]
    assert f"cached in {tmp_path / 'kernels'}" in capsys.readouterr().out.replace("\n", "")
    assert run(["warmup"]) == 0 and done == ["all"]
    assert "already" in capsys.readouterr().out


def test_without_a_writable_cache_it_suggests_a_fix(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(compiling, "compiled", lambda search="all": False)
    monkeypatch.setattr(kernel_cache, "folders", lambda: ())
    assert run(["warmup"]) == 2
    assert "set XDG_CACHE_HOME" in capsys.readouterr().err

"""An installed model reads its own settings through a `Reader`."""

from pathlib import Path

from tests.support.systems import write

PLUGIN = Path(__file__).with_name("ballot_plugin")


def test_audit_and_check_use_the_reader_of_an_installed_model(tmp_path, command, monkeypatch):
    files = {
        "METADATA": "Name: ballot\nVersion: 1.0\n",
        "entry_points.txt": "[splitbrain.models]\nballot=ballot_model:Ballot\n",
    }
    monkeypatch.syspath_prepend(write(tmp_path / "ballot-1.0.dist-info", files).parent)
    monkeypatch.syspath_prepend(PLUGIN)
    assert command("audit", PLUGIN / "ballot/a", "--jobs", 1) == 12
    assert "sync is off" in command.out
    assert command("check", "ballot", "--config", PLUGIN / "ballot/b/ballot.yml") == 0

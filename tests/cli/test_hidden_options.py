"""Options that no user needs are absent from the help, and keep working."""

import pytest


@pytest.mark.parametrize(
    "options",
    [
        ["--auto-reduce"],
        ["--engine", "reference"],
        ["--checkpoint-every", "5", "--checkpoint", "saved"],
    ],
    ids=lambda options: options[0],
)
def test_a_hidden_option_still_works(options, command, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert command("check", "--help") == 0
    assert "--max-memory" in command.out and options[0] not in command.out
    assert command("check", "paxos", "--set=ballots=1", "--property=agreement", *options) == 0

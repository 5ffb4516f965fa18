"""The command fixes its hash seed, unless the user has set one. A driver does not inherit it."""

import os
import subprocess
import sys

import pytest

from splitbrain.host import hash_seed

ADAPTER = """
import os, sys
from splitbrain import Subprocess, timeout
from splitbrain.properties.election import terms_never_fall
from splitbrain.properties.views.leaders import LeaderView

print("checker", sys.flags.hash_randomization, hash("text"))
DRIVER = '''
import json, os
open("seed", "w").write(os.environ.get("PYTHONHASHSEED", "none"))
while input(): print(json.dumps(dict(key="k", view=dict(leads=False))), flush=True)
'''

class Worker(Subprocess):
    command = [sys.executable, "-c", DRIVER]
    view_class = LeaderView
    properties = [terms_never_fall]

    @timeout(times=1)
    def tick(self): ...
"""


@pytest.mark.parametrize(
    ("seed", "is_random"), [(None, 0), ("", 0), ("0", 0), ("7", 1), ("random", 1)]
)
def test_only_a_seed_of_the_user_reaches_a_driver(tmp_path, seed, is_random):
    (tmp_path / "worker.py").write_text(ADAPTER)
    environment = {name: value for name, value in os.environ.items() if name != "PYTHONHASHSEED"}
    if seed is not None:
        environment["PYTHONHASHSEED"] = seed
    command = [
        sys.executable,
        "-m",
        "splitbrain",
        "check",
        "worker.py",
        "--nodes=1",
        "--engine=reference",
    ]
    done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True)
    assert f"checker {is_random} " in done.stdout + done.stderr
    assert (tmp_path / "seed").read_text() == (seed or "none")


@pytest.fixture
def starts(monkeypatch):
    """The commands that would replace this process."""
    commands = []

    def refuse(program, command, environment):
        commands.append(command)
        raise PermissionError

    monkeypatch.delenv("PYTHONHASHSEED", raising=False)
    monkeypatch.setattr(os, "execve", refuse)
    monkeypatch.setattr(sys, "platform", "linux")
    monkeypatch.setattr(sys, "argv", ["splitbrain", "check", "raft"])
    monkeypatch.setattr(sys, "orig_argv", ["python", "-X", "utf8", "splitbrain", "check", "raft"])
    return commands


def test_the_command_goes_on_if_it_cannot_start_again(starts):
    hash_seed.restart_with_fixed_seed()
    assert starts == [[sys.executable, "-X", "utf8", "splitbrain", "check", "raft"]]
    assert "PYTHONHASHSEED" not in os.environ


@pytest.mark.parametrize(
    ("name", "value"),
    [("executable", ""), ("executable", None), ("orig_argv", ["python", "tool.py"])],
)
def test_only_the_command_itself_starts_again(starts, monkeypatch, name, value):
    monkeypatch.setattr(sys, name, value)
    hash_seed.restart_with_fixed_seed()
    assert not starts


def test_windows_runs_the_command_as_a_child(starts, monkeypatch):
    code = "import sys; sys.exit(7 + sys.flags.hash_randomization)"
    monkeypatch.setattr(sys, "orig_argv", ["python", "-c", code, "check", "raft"])
    monkeypatch.setattr("signal.signal", lambda *_: None)
    with monkeypatch.context() as windows, pytest.raises(SystemExit) as exited:
        windows.setattr(sys, "platform", "win32")
        hash_seed.restart_with_fixed_seed()
    assert (exited.value.code, starts) == (7, [])

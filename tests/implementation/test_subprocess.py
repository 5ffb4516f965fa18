"""`Subprocess`: verdicts through a driver, drivers that misbehave, and processes left behind."""

import gc
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from splitbrain.implementation.drivers import driver
from splitbrain.implementation.stepping import key_test
from tests.support.processes import HUNG, assert_ended, wait_for

ADAPTER = """
from splitbrain import Subprocess, timeout
from splitbrain.properties.election import election_safety
from splitbrain.properties.views.leaders import LeaderView

class Voter(Subprocess):
    fault: str = ""

    command = {command!r}
    reply_timeout = {hung}
    view_class = LeaderView
    properties = (election_safety,)

    @timeout()
    def stand(self):
        pass
"""


@pytest.fixture
def adapter(tmp_path, monkeypatch):
    """The adapter's file. After the test, no driver and no child of one may be running."""
    monkeypatch.setattr(key_test, "LEAST_STEPS", 100)
    command = [sys.executable, "-S", str(Path(__file__).with_name("driver.py")), "pids"]
    (tmp_path / "voter.py").write_text(ADAPTER.format(command=command, hung=HUNG))
    yield tmp_path / "voter.py"
    gc.collect()  # A driver that was started to write a trace lives as long as its model.
    assert_ended(tmp_path / "pids")


@pytest.mark.release
def test_verdicts(adapter, command):
    faults = "--crashes", 1, "--restarts", 1
    assert command("check", adapter, *faults) == 0
    assert "the state key passed" in command.out
    found = command.json("check", adapter, *faults, "--set", "fault=forget")
    assert (found["verdict"], found["properties"][0]["trace_length"]) == ("violated", 8)
    assert found["notes"] == ["traces were confirmed on long-lived nodes"]


@pytest.mark.parametrize(
    ("fault", "message"), [("short-key", "incomplete state key"), ("chance", "not deterministic")]
)
def test_an_unsound_key_is_an_error(adapter, command, fault, message):
    assert command("check", adapter, "--nodes", 4, "--set", f"fault={fault}") == 75
    assert message in command.err


@pytest.mark.release
@pytest.mark.parametrize(
    ("fault", "message"),
    [
        pytest.param("exit", "exited with code 1 stderr: out of luck", marks=pytest.mark.ci),
        ("kill", "was killed by signal 9"),
        ("text", "not one line of JSON (Expecting value) reply: elected!"),
        ("twice", "not one line of JSON (Extra data)"),
        ('{"view": "omit"}', "lacks `view`"),
        pytest.param('{"key": 1}', "`key` is not a string", marks=pytest.mark.ci),
        ('{"send": []}', 'unknown key `send` (did you mean "sends"?)'),
        pytest.param('{"enabled": ["run"]}', "`enabled` has 'run'", marks=pytest.mark.ci),
        ('{"view": {"lead": true}}', "unexpected keyword argument 'lead'"),
        ('{"sends": [{"to": "n7", "message": 1}]}', "'n7' is not one of n1, n2, n3"),
    ],
)
def test_a_failure_names_the_inputs(adapter, command, fault, message):
    assert command("check", adapter, "--set", f"fault={fault}") == 75
    printed = " ".join((command.out + command.err).split())
    assert message in printed
    assert "inputs of n1: 1. start 2. stand 3. yes from n2" in printed


@pytest.mark.release
def test_a_hang_is_an_error(adapter, command, monkeypatch):
    # The deadline passes once the driver hangs, however slow the machine is.
    hung = adapter.with_name("pids.hung")
    monkeypatch.setattr(driver, "POLL_SECONDS", 0.01)
    monkeypatch.setattr(driver, "monotonic", lambda: 2 * HUNG if hung.exists() else 0)
    assert command("check", adapter, "--set", "fault=hang") == 75
    printed = " ".join((command.out + command.err).split())
    assert f"no reply within reply_timeout = {HUNG} s" in printed
    assert "3. yes from n2" in printed


def test_a_missing_program_is_an_error(tmp_path, command):
    (tmp_path / "voter.py").write_text(ADAPTER.format(command=["./absent"], hung=HUNG))
    assert command("check", tmp_path / "voter.py") == 75
    assert f"./absent cannot be started in {tmp_path}" in command.err


@pytest.mark.release
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
def test_no_process_outlives_the_checker(adapter, number):
    main = "from splitbrain.cli.main import main; main()"
    words = [sys.executable, "-c", main, "check", adapter, "--set", "fault=hang"]
    with subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as checker:
        wait_for(adapter.with_name("pids.hung"), checker)
        checker.send_signal(number)
        assert checker.wait(HUNG) in (130, -signal.SIGKILL)

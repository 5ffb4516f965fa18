"""`build_command` and `process_per_node`."""

import gc
import json
import sys
import time

import pytest

from splitbrain.checks.hunt_runner import hunting
from splitbrain.implementation.drivers import builds
from splitbrain.loading.transfer import MARK
from tests.support.processes import assert_ended

#: Its node leads if the process has served an earlier node.
DRIVER = """
import json, os, sys

with open("pids", "a") as file:
    print(os.getpid(), file=file)
node_count = 0
for line in sys.stdin:
    if not json.loads(line).get("continue"):
        node_count += 1
    view = {"leads": node_count > 1 and "global" in sys.argv}
    print(json.dumps({"view": view, "continue": True, "key": "k"}), flush=True)
"""
ADAPTER = """
import sys
from splitbrain import Subprocess, timeout
from splitbrain.properties.election import one_leader
from splitbrain.properties.views.leaders import LeaderView

class Node(Subprocess):
    build_command = ["sh", "-c", "echo compiling | tee -a builds; cp source driver.py"]
    command = [sys.executable, "-S", "driver.py"]
    view_class = LeaderView
    properties = (one_leader,)

    @timeout(times=1)
    def tick(self): ...
"""
HUNT = "--search=hunt", "--walks=3"


@pytest.fixture
def check(tmp_path, command):
    def check(*options, workers=1, **members):
        lines = [f"    {name} = {value!r}\n" for name, value in members.items()]
        (tmp_path / "built.py").write_text("".join([ADAPTER, *lines]))
        return command("check", tmp_path / "built.py", f"--workers={workers}", *options)

    (tmp_path / "source").write_text(DRIVER)
    return check


@pytest.mark.release
@pytest.mark.parametrize(("options", "code"), [(HUNT, 20), ((), 21)])
def test_a_check_builds_once_and_shows_the_output(check, command, tmp_path, options, code):
    assert check("--json", *options) == code
    assert json.loads(command.out)["exit_code"] == code
    assert "\n  compiling\n" in command.err
    assert (tmp_path / "builds").read_text() == "compiling\n"


def test_workers_do_not_build(check, tmp_path, monkeypatch):
    monkeypatch.setattr(hunting, "ALONE_SECONDS", 0)
    monkeypatch.delenv(MARK)
    assert check("--search=hunt", "--walks=20", workers=2) == 20
    assert len((tmp_path / "pids").read_text().split()) > 1
    assert (tmp_path / "builds").read_text() == "compiling\n"


def test_a_build_does_not_count_against_the_time_limit(check, command, tmp_path, monkeypatch):
    def clock():
        """The command and its build seem to have begun a day ago."""
        if (tmp_path / "builds").exists():
            return time.monotonic()
        return time.monotonic() - 86_400

    monkeypatch.setattr(builds, "monotonic", clock)
    monkeypatch.setattr("splitbrain.cli.main.monotonic", clock)
    assert check(*HUNT, "--time-limit=3600", "--json") == 20
    assert json.loads(command.out)["walks"] == 3


def test_a_silent_build_shows_progress(check, command, monkeypatch):
    monkeypatch.setattr(builds, "PROGRESS_SECONDS", 0)
    assert check(build_command=["cp", "source", "driver.py"]) == 21
    assert "still building" in command.err


@pytest.mark.parametrize(
    ("build", "problem"),
    [
        (["no-such-compiler"], "cannot be started"),
        (["./source"], "Permission denied"),
        (["sh", "-c", "echo syntax error >&2; exit 3"], "exited with code 3 syntax error"),
        (["sh", "-c", "kill $$"], "killed by signal 15"),
    ],
)
def test_a_failed_build_never_runs_an_old_driver(check, command, tmp_path, build, problem):
    (tmp_path / "driver.py").write_text(DRIVER)
    assert check(*HUNT, build_command=build) == 75
    assert problem in " ".join((command.out + command.err).split())
    assert not (tmp_path / "pids").exists()


@pytest.mark.parametrize(
    "member",
    [
        "build_command = 'cargo build'",
        "build_command: str = 'cargo build'",
        "def build_command(self): ...",
        "@timeout(times=1)\n    def build_command(self): ...",
        "process_per_node: str = 'no'",
        "search_advice: int = 1",
    ],
)
def test_a_reserved_name_is_refused(command, tmp_path, member):
    (tmp_path / "own.py").write_text(f"{ADAPTER}\n    {member}\n")
    assert command("check", tmp_path / "own.py", "--workers=1", *HUNT) == 75
    assert "rename it" in command.err


@pytest.mark.parametrize("is_isolated", [True, False])
def test_a_process_for_each_node_separates_global_state(check, tmp_path, is_isolated):
    driver = [sys.executable, "-S", "driver.py", "global"]
    outcome = check(*HUNT, command=driver, process_per_node=is_isolated)
    assert (outcome == 20) == is_isolated
    gc.collect()
    assert_ended(tmp_path / "pids")


def test_a_trace_replays_with_parameters_that_have_reserved_names(command, tmp_path):
    members = {"build_command: str": "make", "process_per_node: str": "no", "search_advice: int": 1}
    lines = [f"    {member} = {value!r}\n" for member, value in members.items()]
    (tmp_path / "driver.py").write_text(DRIVER)
    (tmp_path / "own.py").write_text("".join([ADAPTER, *lines]))
    (tmp_path / "run.trace").write_text(
        'model = "own.py:Node"\ndefault = {}\nworld = {}\n'
        'set = {build_command = "ninja", process_per_node = "yes", search_advice = 2}\n\n1 n1 tick\n'
    )
    assert command("replay", tmp_path / "run.trace", "--model", tmp_path / "own.py") == 0

"""The harness for threaded Go: its limits, clocks and random numbers."""

import json
import shutil
from pathlib import Path

import pytest

from tests.support.places import ROOT
from tests.support.toolchains import ENVIRONMENT, require, run, write_harness

STARTER = ROOT / "examples/implementations/starters/go_threads"
START = {"type": "start"}
ACT = {"type": "timeout", "name": "act"}
IDLE = {"type": "timeout", "name": "idle"}
RESTART = "--crashes=1", "--restarts=1"

pytestmark = pytest.mark.release


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("go") / "node"
    shutil.copytree(Path(__file__).with_name("go_harness"), folder)
    write_harness("go-threads", folder)
    shutil.copy(STARTER / "go.mod", folder)
    require(["go", "list", "testing/synctest"], folder)
    result = run(["go", "build", "-o", "driver", "."], folder)
    assert result.returncode == 0, result.stderr
    return folder


@pytest.fixture
def check(folder, command):
    def check(action, *options, search="hunt", walks=10):
        limits = f"--search={search}", "--workers=1", f"--walks={walks}", "--time-limit=3600"
        return command("check", folder / "adapter.py", f"--set=action={action}", *limits, *options)

    return check


@pytest.fixture
def varied(monkeypatch):
    monkeypatch.setitem(ENVIRONMENT, "SPLITBRAIN_RANDOM", "varied")


def request(*inputs, id="n1", nodes=("n1", "n2"), **parameters):
    return {
        "id": id,
        "nodes": nodes,
        "parameters": {"action": "draw"} | parameters,
        "inputs": inputs,
        "continue": inputs[0] != START,
    }


def serve(folder, *requests):
    return run([folder / "driver"], folder, "\n".join(map(json.dumps, requests)))


def draws(folder, *requests):
    result = serve(folder, *requests)
    assert (result.returncode, result.stderr) == (0, "")
    return [json.loads(line)["sends"][0]["label"] for line in result.stdout.splitlines()]


@pytest.mark.parametrize("search", ["hunt", "random"])
@pytest.mark.parametrize("action", ["pooled_timer", "pooled_channel", "stored_time"])
def test_correct_code_has_no_finding(check, action, search):
    assert check(action, *RESTART, search=search) == 20


def test_a_hunt_begins_after_the_initialization_of_packages(check):
    assert check("uptime") == 20


@pytest.mark.parametrize(
    ("action", "advice"),
    [
        ("global_channel", "package variables"),
        ("global_ticker", "package variables"),
        ("global_group", "package variables"),
        ("global_cond", "package variables"),
        ("cleanup", "finalizer"),
        ("global_name", "Register global names once"),
        ("second_wait", "Only Timeout may call"),
        ("after_crash", "had already crashed"),
        ("stop", "had already crashed"),
    ],
)
def test_a_limit_of_the_harness_is_an_error(check, command, action, advice):
    assert check(action, *RESTART) == 75
    output = " ".join((command.out + command.err).split())
    assert "a limit of the harness" in output
    assert advice in output
    assert "node.go:" in output


@pytest.mark.parametrize(("action", "text"), [("panic", "a bug"), ("fatal", "unlocked mutex")])
def test_a_failure_of_the_library_is_a_finding(check, command, action, text):
    assert check(action) == 12
    assert text in " ".join(command.out.split())


def test_a_panic_after_a_restart_is_not_reworded(folder):
    result = serve(folder, request(START, START, ACT, action="panic"))
    assert "\npanic: a bug\n" in result.stderr
    assert "limit of the harness" not in result.stderr


def test_draws_differ_between_inputs_nodes_restarts_and_schedules(folder, varied):
    requests = [
        request(START, ACT),
        *[request(ACT)] * 20,
        request(ACT, START, ACT),
        request(START, ACT, id="n2"),
        request(START, ACT, schedule=1),
    ]
    assert len(set(draws(folder, *requests))) == len(requests)


def test_draws_ignore_other_nodes_and_inputs_that_drew_nothing(folder, varied):
    [expected] = draws(folder, request(START, ACT, ACT))
    requests = request(START, IDLE, ACT), request(START, ACT, id="n2"), request(IDLE, IDLE, ACT)
    assert draws(folder, *requests)[-1] == expected


def test_draws_repeat_outside_hunts(folder):
    first, second = draws(folder, request(START, ACT), request(ACT))
    assert first == second


def test_one_process_serves_different_clusters(folder, varied):
    requests = [
        request(START, ACT, nodes=["n1", "n2", "n3"]),
        request(START, ACT, id="n3", nodes=["n1", "n2", "n3"], schedule=2),
        request(START, ACT, action="pooled_timer"),
        request(START, ACT, schedule=1),
    ]
    separate = [serve(folder, each).stdout for each in requests]
    assert len(set(separate)) == len(requests)
    assert serve(folder, *requests).stdout == "".join(separate)


def test_the_driver_overrides_a_setting_that_disables_seeding(folder, monkeypatch):
    expected = draws(folder, request(START, ACT))
    monkeypatch.setitem(ENVIRONMENT, "GODEBUG", "randseednop=1")
    assert draws(folder, request(START, ACT)) == expected


@pytest.mark.parametrize(("name", "clock"), [("draw", ""), ("draw_after_restart", "reset")])
def test_a_trace_of_0_5_0_replays(folder, command, monkeypatch, name, clock):
    monkeypatch.setenv("SPLITBRAIN_GO_CLOCK", clock)
    assert command("replay", folder / f"{name}.trace", "--model", folder / "adapter.py") == 0


def go_test(folder, path):
    return run(["go", "test", "-vet=off", "-args", path], folder).stdout


def test_an_exported_run_of_0_5_0_replays(folder):
    assert "one_leader is violated" in go_test(folder, "draw_after_restart.jsonl")


def test_the_clock_of_0_5_0_can_be_turned_off(folder, monkeypatch):
    monkeypatch.setitem(ENVIRONMENT, "SPLITBRAIN_GO_CLOCK", "continue")
    assert "PASS" in go_test(folder, "draw_after_restart.jsonl")


@pytest.mark.parametrize("search", ["hunt", "random"])
def test_a_new_run_replays(folder, check, command, tmp_path, search):
    out = f"--out={tmp_path}/run.trace", f"--out={tmp_path}/run.jsonl"
    assert check("draw_after_restart", *RESTART, *out, search=search, walks=200) == 12
    assert command("replay", tmp_path / "run.trace", "--model", folder / "adapter.py") == 0
    output = go_test(folder, tmp_path / "run.jsonl")
    assert "one_leader is violated" in output
    assert "skipped" not in output

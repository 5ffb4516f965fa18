"""The conditions for exit code 0 in `validate`, `replay`, `sweep` and `lint`."""

import json

import pytest
from attrs import evolve

from splitbrain import Budget, Id
from splitbrain.cli.commands import sweep
from splitbrain.runs.logs.event_log import matches
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.traces.errors import TraceError
from tests.support.cli_samples import write_catalogue, write_model

PASSES = {"node": "n1", "event": "pass_on"}
RECEIVES = {"node": "n2", "event": "Token"}


@pytest.fixture
def validate(command, tmp_path):
    """Validates events on a ring whose token is passed on once, so that no limit is reached."""
    ring = write_model(
        tmp_path,
        ("when=lambda s: s.holds", "when=lambda s: s.holds and s.id.number == 1"),
        ("class Token:\n    pass", "class Token:\n    number: int = 1"),
    )

    def run(events, *options):
        log = tmp_path / "log.jsonl"
        log.write_text("".join(f"{json.dumps(event)}\n" for event in events))
        return command("validate", ring, log, *options)

    return run


def state(node, **fields):
    return {"node": node, "state": fields}


def test_a_log_is_accepted_only_if_its_search_ends(validate):
    events = [PASSES, RECEIVES | {"from": "n1", "message": {"number": 1}}]
    assert validate(events) == 0
    assert validate(events, "--max-states", 2) == 20


@pytest.mark.parametrize(
    "change",
    [
        {"node": "n3"},
        {"from": "n3"},
        {"message": {"number": 2}},
        {"state": {"holds": True, "passed": 1}},
    ],
)
def test_each_part_of_an_event_must_match(validate, change):
    assert validate([RECEIVES | change], "--gaps") == 12


@pytest.mark.ci
@pytest.mark.parametrize(
    "events",
    [
        [PASSES | {"event": "Token"}, RECEIVES | {"event": "pass_on"}],
        [RECEIVES, PASSES],
        [PASSES, RECEIVES, RECEIVES],
        [state("n1", passed=2)],
    ],
)
def test_each_line_must_match_in_its_order(validate, events):
    assert validate(events) == 12


@pytest.mark.ci
def test_a_change_needs_a_line_unless_gaps_are_allowed(validate):
    events = [state("n1", holds=True), state("n2", holds=True)]
    assert validate(events) == 12
    assert validate(events, "--gaps") == 0


def test_an_event_needs_a_line_unless_gaps_are_allowed(command, ring, tmp_path):
    log = tmp_path / "log.jsonl"
    events = [PASSES, RECEIVES, RECEIVES | {"node": "n3"}]
    log.write_text("".join(f"{json.dumps(event)}\n" for event in events))
    assert command("validate", ring, log) == 12
    assert command("validate", ring, log, "--gaps") == 0


@pytest.mark.parametrize(
    ("value", "data"),
    [
        (True, 1),
        (Id("n", 1), "n2"),
        ((1, 2), [1]),
        ((1, 2), [1, 1]),
        (frozenset({1, 2}), [1, 1]),
        (frozenset({Budget(1), Budget(2)}), [{"restarts": 0}, {"restarts": 1}]),
        (Budget(1), {"crashes": 1, "restarts": 1}),
    ],
)
def test_a_logged_value_does_not_match_a_similar_one(value, data):
    assert not matches(value, data)


@pytest.fixture
def store(command, ring, tmp_path):
    def write(name):
        assert command("check", ring, "--set", "keep=true", "--out", tmp_path / name) == 12
        return tmp_path / name

    return write


@pytest.mark.ci
@pytest.mark.parametrize("name", ["run.trace", "run.json"])
def test_a_replay_must_end_in_its_violation(command, store, tmp_path, name):
    file = store(name)
    text = file.read_text(encoding="utf-8")
    file.write_text(text.replace("one_leader", "terms_never_fall"), encoding="utf-8")
    result = command.json("replay", file, "--model", tmp_path / "ring.py")
    assert (result["exit_code"], result["replays"]) == (30, False)


def test_a_replay_must_take_the_steps_after_its_violation(command, ring, store):
    file = store("run.trace")
    file.write_bytes(file.read_bytes() + b"  3  n3 pass_on\n")
    assert command.json("replay", file, "--model", ring)["departs"] == 3


@pytest.mark.ci
@pytest.mark.parametrize("name", ["run.trace", "run.json"])
def test_a_stored_error_must_occur_again(command, ring, tmp_path, name):
    failing = write_model(tmp_path, ("holds=True", "holds=1 / 0"), name="failing.py")
    assert command("check", failing, "--out", tmp_path / name) == 75
    assert command("replay", tmp_path / name, "--model", failing) == 0
    assert command("replay", tmp_path / name, "--model", ring) == 30


@pytest.mark.ci
def test_a_file_that_is_not_written_fails_the_command(command, ring, store, tmp_path, monkeypatch):
    def refuse(*arguments, **options):
        raise TraceError("the disk is full")

    for name in ("replay.render", "validate.render", "sweep.write_whole", "regress.write_whole"):
        monkeypatch.setattr(f"splitbrain.cli.commands.{name}", refuse)
    write_catalogue(tmp_path)
    log = tmp_path / "log.jsonl"
    log.write_text(json.dumps(PASSES))
    for arguments in (
        ("replay", store("run.trace"), "--model", ring, "--out"),
        ("validate", ring, log, "--out"),
        ("sweep", ring, "--over", "rounds=1", "--out"),
        ("regress", "three", "--model", ring, "--junit"),
    ):
        assert command(*arguments, tmp_path / "out.json") != 0
        assert "the disk is full" in command.err


def verdicts(command, ring, *options):
    result = command.json("sweep", ring, *options)
    return result["exit_code"], [point["verdict"] for point in result["points"]]


@pytest.mark.ci
def test_each_point_has_its_own_parameters_and_verdict(command, ring):
    options = ("--over", "start=n1,nobody", "--over", "keep=false,true")
    assert verdicts(command, ring, *options) == (0, ["holds", "violated", "vacuous", "vacuous"])


def test_each_point_has_its_own_faults(command, ring):
    assert verdicts(command, ring, "--over", "duplicates=0..1") == (0, ["holds", "violated"])


def test_one_undetermined_point_fails_a_sweep(command, ring):
    options = ("--over", "rounds=2,1", "--max-states", 10)
    assert verdicts(command, ring, *options) == (20, ["undetermined", "holds"])


def test_an_interrupted_sweep_decides_no_further_point(command, ring, monkeypatch):
    real_check = sweep.check

    def interrupted_check(*arguments):
        report = real_check(*arguments)
        exploration = evolve(report.exploration, stopped=StopReason("interrupted"))
        return evolve(report, exploration=exploration)

    monkeypatch.setattr(sweep, "check", interrupted_check)
    assert verdicts(command, ring, "--over", "rounds=1,2") == (130, ["undetermined"] * 2)


@pytest.mark.parametrize(
    ("change", "code"),
    [(("holds=True", "holds=1 / 0"), 75), (("return (one_leader,)", "return ()"), 2)],
)
def test_a_sweep_needs_a_working_model_and_a_property(command, tmp_path, change, code):
    assert command("sweep", write_model(tmp_path, change), "--over", "rounds=1") == code


@pytest.mark.ci
def test_a_finding_in_any_file_fails_lint(command, ring, tmp_path):
    faulty = write_model(tmp_path, ("    @upon(Token)\n", ""), name="faulty.py")
    assert command.json("lint", ring, faulty, ring)["exit_code"] == 1

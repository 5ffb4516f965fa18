"""Fault models are validated, and an option without effect is refused or reported."""

import re
from pathlib import Path
from typing import Any

import pytest
from attrs import evolve

from splitbrain import Budget, Environment
from splitbrain.catalogue.catalogue import Bug, plan_of_bug, plan_of_scope, read
from splitbrain.errors import ModelError, UsageError
from splitbrain.loading.registry import installed
from splitbrain.loading.scope import without_effect
from tests.support.cli_samples import Command, write_model

# -- words and numbers -----------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (
            {"network": "FIFO"},
            "network: 'FIFO' is not one of bag, set, fifo (did you mean \"fifo\"?)",
        ),
        ({"timing": "synchronus"}, '(did you mean "synchronous"?)'),
        ({"detector": "perfekt"}, '(did you mean "perfect"?)'),
        ({"storage": "writeback"}, '(did you mean "write-back"?)'),
        ({"network": None}, "network: None is not one of bag, set, fifo"),
        ({"cuts": "symmetric"}, "cuts: 'symmetric' is not a tuple of shapes: write cuts=("),
        ({"cuts": ("oneway",)}, "cuts: 'oneway' is not one of symmetric, one-way, intersecting"),
        ({"cuts": ("one-way", "one-way")}, "names a shape twice"),
        ({"cuts": (), "budget": Budget(partitions=1)}, "cuts=() gives them no shape"),
        ({"budget": 1}, "write budget=Budget(crashes=1)"),
        ({"netwrk": "bag"}, "Environment has no 'netwrk' (did you mean \"network\"?)"),
        ({"crashes": 1}, "write budget=Budget(crashes=...)"),
        ({"network": "set", "budget": Budget(drops=1)}, "a set network includes loss"),
        ({"detector": "perfect", "budget": Budget(suspicions=1)}, "choose the detector eventually"),
    ],
)
def test_an_environment_validates_its_options(words: dict[str, Any], message: str) -> None:
    with pytest.raises(ModelError, match=re.escape(message)):
        Environment(**words)


@pytest.mark.parametrize("times", [-1, "1", 1.0, True, None])
def test_a_budget_is_a_number_of_times(times: Any) -> None:
    with pytest.raises(ModelError, match=r"crashes: .* is not a non-negative integer"):
        Budget(crashes=times)


def test_a_budget_rejects_unknown_faults() -> None:
    with pytest.raises(ModelError, match="Budget has no 'crash'"):
        Budget(crash=1)  # type: ignore[call-arg]


def test_an_invalid_option_in_a_model_is_reported_with_its_line(
    command: Command, tmp_path: Path
) -> None:
    imported = ("from splitbrain import ", "from splitbrain import Environment, ")
    declared = '    environment = Environment(network="FIFO")\n    properties = ('
    ring = write_model(tmp_path, imported, ("    properties = (", declared))
    lines = (tmp_path / "ring.py").read_text().splitlines()
    line = 1 + next(i for i, text in enumerate(lines) if "FIFO" in text)
    assert command("check", ring) == 75
    assert f"ring.py:{line}: network: 'FIFO' is not one of" in command.err


# -- options without an effect ----------------------------------------------------------------------


@pytest.mark.parametrize(
    ("args", "message"),
    [
        (["--restarts", 3], "restarts: 3 has no effect: only a crashed node can restart"),
        (["--requests", 5], "requests: 5 has no effect: the model has no handler with @request"),
        (["--detector", "eventually-perfect", "--suspicions", 1], "no handler of Suspect"),
        (["--property", "one_leader", "--all-properties"], "omit one"),
        (["--workers", 2, "--search", "dfs"], "omit --workers"),
        (["--workers", 2, "--engine", "reference"], "omit --workers"),
        (["--nodes", 3, "--nodes", 2], "--nodes is given twice"),
        (["--set", "nodes=3", "--nodes", 3], "nodes is given twice"),
        (["--symmetry", "--no-symmetry"], "--symmetry is given twice"),
        (["--property", "one_leader"] * 2, "--property one_leader is given twice"),
        (["--time-limit", "nan"], "'nan' is not a number of seconds"),
        (["--time-limit", "inf"], "'inf' is not a number of seconds"),
    ],
)
def test_an_option_without_effect_is_refused(
    command: Command, tmp_path: Path, args: list[Any], message: str
) -> None:
    assert command("check", write_model(tmp_path), *args) == 2
    assert message in command.err and command.out == ""


@pytest.mark.release
@pytest.mark.parametrize(
    ("args", "message"),
    [
        (["--storage", "write-back"], "storage: write-back has no effect: it applies only to cr"),
        (["--detector", "perfect"], "the model has no handler of Suspect or Trust"),
    ],
)
def test_a_rule_without_effect_gets_a_warning(command, tmp_path, args, message):
    assert command("check", write_model(tmp_path), *args) == 0
    assert command.err.startswith("warning: ") and message in command.err


@pytest.mark.parametrize(
    ("options", "name", "reason"),
    [
        ({"budget": Budget(crashes={"n1": 1}, restarts={"n2": 1})}, "restarts", "no n2 crashes"),
        ({"budget": Budget(crashes=1, lost_disks=1)}, "lost_disks", "needs a crash and a restart"),
        ({"budget": Budget(damaged_disks=1)}, "damaged_disks", "no handler of DiskDamaged"),
        ({"budget": Budget(expiries=1)}, "expiries", "no handler of Expire"),
        ({"budget": Budget(drifts=1)}, "drifts", "no handler of Drift"),
        ({"budget": Budget(duplicates=1)}, "duplicates", "handles no message"),
        ({"budget": Budget(drops=1)}, "drops", "handles no message"),
        ({}, "links", "handles no message"),
        ({"timing": "synchronous"}, "timing", "the model has none"),
    ],
)
def test_an_option_without_effect_has_a_reason(options, name, reason):
    assert reason in without_effect(Environment(**options), handlers=())[name]


def test_distinct_repeated_options_and_zero_budgets_are_valid(
    command: Command, tmp_path: Path
) -> None:
    ring = write_model(tmp_path)
    args = ["--set", "keep=false", "--set", "rounds=1", "--restarts", 0, "--partitions", 0]
    assert command("check", ring, *args) == 0


@pytest.mark.release
def test_unreached_faults_are_reported(command: Command, tmp_path: Path) -> None:
    """A single process cannot be cut off from another; it can crash and stand still."""
    found = write_model(tmp_path)
    args = ["--nodes", 1, "--partitions", 1, "--crashes", 1, "--restarts", 1, "--pauses", 1]
    assert command("check", found, *args) == 0
    assert "never happened in this scope: cut\n" in command.out
    assert command.json("check", found, *args)["coverage"]["cut"] == 0


@pytest.mark.release
def test_a_declared_fault_without_effect_is_reported(command: Command, tmp_path: Path) -> None:
    file = Path(write_model(tmp_path).partition(":")[0])
    budget = "environment = Environment(budget=Budget(requests=2))"
    text = file.read_text().replace("    def initial(", f"    {budget}\n\n    def initial(", 1)
    file.write_text(f"from splitbrain import Budget, Environment\n{text}")
    assert command("check", file) == 0
    assert "requests of the model's environment has no effect: the model has no ha" in command.out
    idle = command.json("check", file)["without_effect"]
    assert idle == {"requests": "the model has no handler with @request"}


def test_every_catalogued_fault_model_has_an_effect(capsys) -> None:
    """So the commands that `bugs show` prints are accepted."""
    rows = 0
    for model in installed():
        for row in read(model).rows:
            plan_of_bug(model, row) if isinstance(row, Bug) else plan_of_scope(model, row)
            rows += 1
    assert rows > 100 and not capsys.readouterr().err


def test_a_row_whose_fault_model_has_no_effect_is_refused() -> None:
    model = next(m for m in installed() if m.name == "raft")
    bug = next(row for row in read(model).rows if isinstance(row, Bug))
    with pytest.raises(UsageError, match="restarts: 1 has no effect"):
        plan_of_bug(model, evolve(bug, world={"restarts": 1}))


def test_a_gate_implies_a_rollout(command, tmp_path):
    model = write_model(tmp_path)
    command("check", model, "--gate", "started")
    assert "1 rolling restart" in " ".join(command.out.split()) and not command.err
    assert command("check", model, "--gate", "started", "--rollouts", 0) == 2


def test_shapes_of_cuts_imply_a_partition(command, tmp_path):
    model = write_model(tmp_path)
    command("check", model, "--cuts", "one-way")
    assert "a partition may cut one direction of a link" in command.out and not command.err
    assert command("check", model, "--cuts", "one-way", "--partitions", 0) == 2

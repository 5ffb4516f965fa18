"""No command destroys a file of the user."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from splitbrain.traces.formats.files import has_signature
from tests.support.cli_samples import write_catalogue, write_model
from tests.support.places import ROOT
from tests.support.processes import HUNG

NOTES = "my notes\n"
CONSUL = '{"server": true, "bootstrap_expect": 3, "retry_join": ["a", "b", "c"]}'
#: A model that violates two properties with `--set keep=true`.
TWO_PROPERTIES = (
    ("from splitbrain import Id,", "from splitbrain import invariant, Id,"),
    (
        "@frozen\nclass Ring",
        "@invariant()\ndef second(nodes):\n    return sum(n.leads for n in nodes) < 2\n\n\n"
        "@frozen\nclass Ring",
    ),
    ("properties = (one_leader,", "properties = (second, one_leader,"),
    ("return (one_leader,)", "return (one_leader, second)"),
)
BROKEN = ("check", "ring.py", "--set", "keep=true", "--continue")


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    write_model(tmp_path, *TWO_PROPERTIES)
    monkeypatch.chdir(tmp_path)


def notes_at(name):
    Path(name).parent.mkdir(exist_ok=True)
    Path(name).write_text(NOTES)
    return Path(name)


def contents():
    return {file: file.read_bytes() for file in Path().rglob("*") if file.is_file()}


def assert_refused(command, arguments, message):
    before = contents()
    assert command(*arguments.split()) == 2
    assert message in command.err
    assert not command.out
    assert contents() == before


@pytest.mark.parametrize("name", ["run.txt", "run.second.txt", "run.coming-to-rest.txt"])
def test_a_check_that_holds_removes_no_notes(name, command):
    notes = notes_at(name)
    assert command("check", "ring.py", "--out", "run.txt") == 0
    assert notes.read_text() == NOTES
    assert "removed" not in command.err and "earlier run" not in command.err


def test_a_result_replaces_only_the_named_file(command):
    named, beside = notes_at("run.txt"), notes_at("run.second.txt")
    assert command(*BROKEN, "--out", named) == 12
    assert "one_leader is violated" in named.read_text()
    assert beside.read_text() == NOTES
    assert "run.second.txt exists, and splitbrain did not write it" in command.err


@pytest.mark.release
def test_the_files_of_an_earlier_check_are_replaced_and_removed(command):
    for _ in range(2):
        assert command(*BROKEN, "--out", "run.txt") == 12
        assert "error" not in command.err
    assert len([*Path().glob("run.*")]) == 2
    assert command("check", "ring.py", "--out", "run.txt") == 0
    assert not [*Path().glob("run.*")]


@pytest.mark.release
def test_a_deep_check_replaces_only_the_named_file(command):
    deep = ("check", "ring.py", "--deep", "--workers", 1, "--out", "run.trace")
    assert command(*deep) == 12
    files = [notes_at(file) for file in Path().glob("run.*")]
    assert len(files) > 1
    assert command(*deep) == 12
    assert [file.name for file in files if file.read_text() != NOTES] == ["run.trace"]


@pytest.mark.release
@pytest.mark.parametrize(
    "arguments",
    [
        "check ring.py --from run.trace --out run.trace",
        "check ring.py --from run.trace --out folder/../run.trace",
        "check ring.py --from symbolic.trace --out run.trace",
        "check ring.py --from run.trace --out symbolic.trace",
        "check ring.py --from run.trace --out hard.trace",
        "check ring.py --from run.second.trace --out run.trace",
        "check ring.py:Ring --out model.txt",
        "check consul --config consul.json --out consul.json",
        "check consul --config folder --out folder/consul.json",
        "simulate consul --config folder --out folder/consul.json",
        "graph consul --config folder --out folder/consul.json",
        "sweep consul --over crashes=1 --config consul.json --out consul.json",
        "replay run.trace --model ring.py --out hard.trace",
        "validate ring.py consul.json --out consul.json",
        "regress --model ring.py --junit ring.toml",
        "regress --model ring.py --junit ring.py",
    ],
)
def test_an_input_is_refused_as_an_output(arguments, command, tmp_path):
    assert command(*BROKEN, "--out", "run.trace") == 12
    write_catalogue(tmp_path)
    os.mkdir("folder")
    Path("consul.json").write_text(CONSUL)
    shutil.copy("consul.json", "folder")
    os.symlink("run.trace", "symbolic.trace")
    os.symlink("ring.py", "model.txt")
    os.link("run.trace", "hard.trace")
    assert_refused(command, arguments, "also an input")


@pytest.mark.release
def test_the_file_behind_standard_input_is_an_input():
    Path("consul.json").write_text(CONSUL)
    check = [
        sys.executable,
        "-m",
        "splitbrain",
        "check",
        "consul",
        "--config=-",
        "-o",
        "consul.json",
    ]
    with open("consul.json") as file:
        done = subprocess.run(check, stdin=file, capture_output=True, text=True, timeout=HUNG)
    assert done.returncode == 2 and "also an input" in done.stderr


@pytest.mark.parametrize(
    "arguments",
    [
        "graph ring.py --out out.json",
        "simulate ring.py --out out.json",
        "sweep ring.py --over rounds=1 --out out.json",
        "regress three --model ring.py --junit out.json",
    ],
)
def test_a_named_file_is_replaced(arguments, command, tmp_path):
    write_catalogue(tmp_path)
    notes = notes_at("out.json")
    assert command(*arguments.split()) == 0
    assert notes.read_text() != NOTES


@pytest.mark.parametrize(
    ("arguments", "name"),
    [
        ("audit ring.py --out docs", "docs/audit.md"),
        ("audit ring.py --out docs", "docs/audit.json"),
        ("audit ring.py --out docs", "docs/.splitbrain-output"),
        ("regress --model ring.py --out docs", "docs/index.html"),
        ("check ring.py --checkpoint models", "models/checkpoint.0"),
        ("check ring.py --checkpoint models", "models/checkpoint.7"),
    ],
)
def test_a_file_in_a_named_folder_stops_the_command(arguments, name, command, tmp_path):
    write_catalogue(tmp_path)
    notes_at(name)
    assert_refused(command, arguments, f"{name} exists, and splitbrain did not write it")


def test_regress_replaces_only_its_own_diagrams(command, tmp_path):
    write_catalogue(tmp_path)
    regress = "regress RING-1 --model ring.py --out docs"
    for _ in range(2):
        command(*regress.split())
        assert "written: docs/index.html" in command.out
    (picture,) = Path("docs").glob("*.svg")
    notes_at(picture)
    assert_refused(command, regress, f"{picture} exists")


def test_an_audit_replaces_its_own_reports_unless_they_are_edited_or_read(command):
    audit = "audit ring.py --out docs"
    for _ in range(2):
        # As a shell does for `> docs/audit.sarif`.
        notes_at("docs/audit.sarif").write_text("")
        assert command(*audit.split()) == 10
        assert Path("docs/audit.sarif").read_text()
    assert_refused(command, "audit docs/audit.json --out docs", "also an input")
    with open("docs/audit.md", "a") as report:
        report.write(NOTES)
    assert_refused(command, audit, "docs/audit.md exists")


def test_a_search_removes_no_partial_file_of_the_user(command):
    notes = notes_at("models/checkpoint.0.4194999.part")
    assert command("check", "ring.py", "--checkpoint", "models") == 0
    assert notes.read_text() == NOTES


def test_a_new_row_is_not_blessed_over_a_trace_of_the_user(command, tmp_path):
    write_catalogue(tmp_path, ("depth = 2\n", ""))
    notes_at("counterexamples/RING-1.trace")
    assert_refused(command, "bless RING-1 --model ring.py", "splitbrain did not write it")


def test_a_new_model_is_not_written_through_a_link(command):
    os.symlink("elsewhere", "voter.py")
    assert_refused(command, "new voter", "already exists")


@pytest.mark.release
def test_a_proof_replaces_only_its_own_obligations(command):
    pytest.importorskip("z3")
    shutil.copy(ROOT / "examples/majority_vote.py", ".")
    shutil.copy(ROOT / "examples/majority_vote.proof", ".")
    prove = "prove majority_vote.py --proof majority_vote.proof --out"
    assert_refused(command, f"{prove} majority_vote.proof", "also an input")
    notes = notes_at("new.smt2")
    assert_refused(command, f"{prove} new.proof", "new.smt2 exists")
    notes.rename("new.proof")
    assert command(*prove.split(), "new.proof") == 0
    assert Path("new.proof").read_text() != NOTES
    assert has_signature(Path("new.smt2"))

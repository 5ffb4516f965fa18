"""`--json` of every command: one object, as docs/output.schema.json says."""

from pathlib import Path
from typing import Any
from urllib.parse import unquote

import jsonschema
import pytest

from splitbrain.cli.failure import KINDS
from splitbrain.errors import SplitbrainError
from tests.support.cli_samples import Command, write_catalogue, write_model
from tests.support.output_schema import SCHEMA, VALIDATOR
from tests.support.places import ROOT

#: The parts of the schema, by command.
PARTS = {unquote(part["$ref"].rpartition("/")[2]): part for part in SCHEMA["oneOf"]}


def checked(command: Command, *args: Any) -> dict[str, Any]:
    """The object, which is as the schema says."""
    found = command.json(*args)
    name = found.get("command", "failure")
    # Validating against the command's own schema gives a specific error, not "matches none".
    VALIDATOR.evolve(schema={"$defs": VALIDATOR.schema["$defs"], **PARTS[name]}).validate(found)
    return found


def test_the_schema_is_one() -> None:
    jsonschema.Draft202012Validator.check_schema(SCHEMA)


@pytest.mark.release
@pytest.mark.parametrize(
    "options",
    [
        [],
        ["--set", "keep=true", "--all-properties", "--json-trace"],
        ["--max-states", "2", "--engine", "table"],
        ["--search", "random", "--seed", "-1"],
        ["--set", "start=nobody"],
    ],
)
def test_a_check(command: Command, ring: str, options: list[str]) -> None:
    assert checked(command, "check", ring, *options)["command"] == "check"


@pytest.mark.release
@pytest.mark.parametrize("file", ["examples/elasticsearch-unsafe.yml", "{}/one-host.yml"])
def test_a_check_of_files(command: Command, file: str) -> None:
    files = ROOT / "tests/systems/elasticsearch/files"
    found = checked(command, "check", "elasticsearch", "--config", file.format(files))
    assert found["reason"] and found["cases"]


def test_a_counterexample_comes_inline_on_request(command: Command, ring: str) -> None:
    (found,) = checked(command, "check", ring, "--set", "keep=true", "--json-trace")["properties"]
    assert len(found["itf"]["states"]) == found["trace_length"] + 1


def test_descriptions_of_models_and_bugs(command: Command, blessed: str) -> None:
    assert "bully" in [model["name"] for model in checked(command, "models")["models"]]
    shown = checked(command, "show", blessed)
    assert [parameter["name"] for parameter in shown["knobs"]] == [
        "nodes",
        "keep",
        "start",
        "rounds",
    ]
    assert [p["name"] for p in shown["properties"] if p["promised"]] == ["one_leader"]
    bugs = checked(command, "bugs", "--model", blessed)["bugs"]
    assert [bug["name"] for bug in bugs] == ["ring/RING-1"] and bugs == shown["bugs"]
    assert [bug["ids"] for bug in bugs] == [["TICKET-17"]]
    assert checked(command, "bugs", "--model", blessed, "show", "RING-1")["bug"] == bugs[0]


def test_rows_of_a_catalogue(command: Command, blessed: str, tmp_path: Path) -> None:
    write_catalogue(tmp_path, ("\ndistinct = 7", "\ndistinct = 8"))
    found = checked(command, "regress", "--model", blessed, "--jobs", 1)
    assert found["exit_code"] == 30
    assert [row["as_expected"] for row in found["rows"]] == [False, True]
    assert found["rows"][0]["problems"] == ["distinct is 7, expected 8"]


def test_a_model_that_fails_has_a_run_and_an_error(command: Command, tmp_path: Path) -> None:
    ring = write_model(
        tmp_path, ("        return Outcome(evolve(s, holds=True))", "        assert not msg")
    )
    found = checked(command, "check", ring, "--json-trace")
    assert (found["exit_code"], found["error"]["kind"]) == (75, "model")
    assert found["error"]["file"] == str(tmp_path / "ring.py")
    failure = found["properties"][-1]
    assert (failure["kind"], len(failure["itf"]["states"])) == (
        "error",
        failure["trace_length"] + 1,
    )


def test_a_replay(command: Command, blessed: str, tmp_path: Path) -> None:
    stored = tmp_path / "counterexamples" / "RING-1.trace"
    replayed = ("replay", stored, "--model", blessed, "--out", tmp_path / "x.txt")
    found = checked(command, *replayed)
    assert (found["replays"], found["departs"], found["exit_code"]) == (True, None, 0)
    assert found["written"] == [str(tmp_path / "x.txt")]
    write_model(tmp_path, ("evolve(s, holds=True)", "evolve(s, holds=False)"))
    found = checked(command, *replayed)
    assert (found["replays"], found["departs"], found["exit_code"]) == (False, 2, 30)


def test_lint_findings(command: Command, tmp_path: Path) -> None:
    ring = write_model(tmp_path, ("    @upon(Token)\n", ""))
    assert [f["rule"] for f in checked(command, "lint", ring)["findings"]] == ["message", "handler"]


def test_a_state_graph(command: Command, ring: str, tmp_path: Path) -> None:
    found = checked(command, "graph", ring, "--out", tmp_path / "x.json")
    assert (found["states"], found["transitions"]) == (7, 6)


@pytest.mark.parametrize(
    ("args", "kind", "file"),
    [
        (["chek"], "usage", None),
        (["check", "bully", "--nodes", "none"], "usage", None),
        (["check", "no/such.py:Ring"], "usage", "no/such.py"),
        (["check", "elasticsearch", "--config", "{}/bad.yml"], "assumption", "{}/bad.yml:1"),
        (["check", "elasticsearch", "--config", "{}/tab.yml"], "assumption", "{}/tab.yml:2"),
        (["check", "elasticsearch", "--config", "{}/no.yml"], "usage", "{}/no.yml"),
        (["check", "bully", "--symmetry"], "unsound", None),
        (["check", "{}/broken.py:Ring"], "model", "{}/broken.py:1"),
        (["bugs", "--model", "{}/ring.py:Ring"], "catalogue", "{}/ring.toml"),
    ],
)
def test_an_error_is_an_object_too(
    command: Command, ring: str, tmp_path: Path, args: list[str], kind: str, file: str | None
) -> None:
    (tmp_path / "bad.yml").write_text("discovery.zen.minimum_master_nodes: many\n")
    (tmp_path / "tab.yml").write_text("a:\n\tb: 1\n")
    (tmp_path / "broken.py").write_text("class\n")
    write_catalogue(tmp_path, ('story = "Who', 'stroy = "Who'))
    found = checked(command, *(arg.format(tmp_path) for arg in args))
    error = found["error"]
    assert error["kind"] == kind
    place = error["file"] if error["line"] is None else f"{error['file']}:{error['line']}"
    assert place == (file and file.format(tmp_path))
    assert error["file"] is None or error["file"].endswith((".py", ".yml", ".toml"))
    assert error["message"] in command.err


def test_a_fault_of_ours_is_an_object_too(
    command: Command, ring: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("splitbrain.cli.commands.check.check", None)
    assert checked(command, "check", ring)["error"]["kind"] == "fault"


def test_every_error_has_its_kind() -> None:
    def classes(base: type[SplitbrainError]) -> list[type[SplitbrainError]]:
        return [base, *(each for sub in base.__subclasses__() for each in classes(sub))]

    assert {cls.exit_code for cls in classes(SplitbrainError)} <= KINDS.keys()

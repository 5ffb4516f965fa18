"""The examples in the guide for model authors work as printed."""

import linecache
import re
import shutil
import tomllib
from pathlib import Path
from typing import Any

import pytest

from splitbrain import check
from tests.support.cli_samples import Command
from tests.support.places import ROOT

GUIDE = "".join(
    (ROOT / f"docs/authors/{page}.md").read_text(encoding="utf-8")
    for page in ("your-own-model", "python", "model-reference")
)


def blocks(language: str, page: str = GUIDE) -> list[str]:
    """The examples in this language, in order."""
    return re.findall(rf"^```{language}\n(.*?)^```$", page, re.M | re.S)


def run_cell(source, names):
    """Run an example as a notebook does, which keeps the source of each cell."""
    file = f"<cell {hash(source)}>"
    linecache.cache[file] = len(source), None, source.splitlines(keepends=True), file
    exec(compile(source, file, "exec"), names)


@pytest.mark.release
def test_the_examples_in_python_run(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(ROOT)
    names: dict[str, Any] = {}
    for block in blocks("python"):
        run_cell(block, names)
    assert names["one_leader"].about is names["has_leader"]
    with pytest.raises(AssertionError, match="n1 and n3 both lead"):
        names["test_one_leader"]()


def test_the_model_with_roles_needs_its_retry():
    (model,) = [block for block in blocks("python") if "class Retry" in block]
    names = {}
    run_cell(model, names)
    assert check(names["Retry"]()).verdict == "holds"
    assert check(names["Retry"](attempts=1)).verdict == "violated"


def test_the_example_file_is_the_model_of_the_tutorial() -> None:
    example = (ROOT / "examples/tutorial.py").read_text(encoding="utf-8")
    model = "\n\n".join(blocks("python")[:3])
    assert example[example.index("@frozen") :] == model[model.index("@frozen") :]


def fixed_election(further_field: str = "") -> dict[str, Any]:
    """The names in the tutorial's file, after its fix."""
    (diff,) = blocks("diff")
    old, new = (line[1:] for line in diff.splitlines())
    names: dict[str, Any] = {}
    source = "\n".join(blocks("python")[:4]).replace(old, new)
    last_field = "    leads: bool = False\n"
    run_cell(source.replace(last_field, f"{last_field}    {further_field}\n"), names)
    return names


@pytest.mark.release
def test_the_fix_of_the_tutorial_works() -> None:
    fixed_election()["test_one_leader"]()


def test_the_examples_of_properties_apply_to_the_tutorial() -> None:
    names = fixed_election("up: bool = True")
    page = (ROOT / "docs/authors/properties.md").read_text(encoding="utf-8")
    run_cell("\n".join(blocks("python", page)), names)
    expected = dict.fromkeys(("votes_are_final", "one_winner", "no_two_leaders"), "holds")
    expected |= dict.fromkeys(("ends_with_a_leader", "leader_is_possible"), "violated")
    names["Election"].properties = tuple(names[name] for name in expected)
    report = check(names["Election"](), crashes=1, restarts=1, go_on=True)
    assert report.verdicts == expected


@pytest.mark.release
def test_the_catalogue_can_be_blessed(
    capsys: pytest.CaptureFixture[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (catalogue,) = blocks("toml")
    assert {"scope", "bug"} == set(tomllib.loads(catalogue))
    shutil.copy(ROOT / "examples/majority_vote.py", tmp_path / "election.py")
    (tmp_path / "election.toml").write_text(catalogue)
    monkeypatch.chdir(tmp_path)
    command = Command(capsys)
    for name in ("bless", "regress"):
        assert command(name, "--model", "election.py", "--jobs", 1) == 0, command.out + command.err

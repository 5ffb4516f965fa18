"""`splitbrain lint` reports likely mistakes with their lines, and nothing else."""

from pathlib import Path

import pytest

from splitbrain.loading.lint import lint
from splitbrain.loading.registry import installed
from tests.support.cli_samples import MODEL, Command, write_model
from tests.support.places import ROOT

LIMIT = ", limit=lambda self, s: s.passed < self.rounds"
BOUND = ("rounds: int = 1", "rounds: int = bound(1)")
PASS = "        after = Id("
CAPPED = f"        if s.passed >= self.rounds:\n            return ()\n{PASS}"
IMPORT = ("import Id, Outcome,", "import bound, Id, Outcome,")


@pytest.mark.parametrize(
    ("changes", "line", "texts"),
    [
        ([], "", []),
        ([IMPORT, BOUND], "", []),
        (
            [IMPORT, BOUND, (LIMIT, ""), (PASS, CAPPED)],
            "if s.passed >= self.rounds",
            ["pass_on does nothing beyond the bound rounds: if this is a bound"],
        ),
        (
            [(LIMIT, ""), ("when=lambda s: s.holds", "when=lambda s: s.holds and s.passed < 3")],
            "@timeout",
            ["the guard (when) of pass_on bounds the counter passed: "],
        ),
        (
            [("def pass_on(self, s: Node)", "def pass_on(self, s: Token)")],
            "def pass_on",
            ["pass_on handles a Token, but no node has that role: initial returns a Node"],
        ),
        (
            [("    @upon(Token)\n", "")],
            "def token",
            [
                "Token is sent, but has no handler: add a method with @upon(Token)",
                "token looks like a handler, but is never called: write @upon(Message)",
            ],
        ),
    ],
)  # fmt: skip
def test_a_likely_mistake_is_reported_with_its_line(
    command: Command, tmp_path: Path, changes: list[tuple[str, str]], line: str, texts: list[str]
) -> None:
    name = write_model(tmp_path, *changes)
    file = tmp_path / "ring.py"
    # Lint only loads the file, and calls no handler.
    file.write_text(
        file.read_text().replace(
            "        return Outcome(", "        1 / 0\n        return Outcome("
        )
    )
    assert command("lint", file) == (1 if texts else 0)
    found = command.out.splitlines()[:-1]
    assert len(found) == len(texts) and all(t in f for t, f in zip(texts, found, strict=True)), (
        found
    )
    if texts:
        numbers = [n for n, text in enumerate(file.read_text().splitlines(), 1) if line in text]
        assert found[-1].startswith(f"{file}:{numbers[0]}: ")
    assert command("lint", name) == (1 if texts else 0)


def test_a_component_that_no_outcome_has(command: Command, tmp_path: Path) -> None:
    text = (ROOT / "examples/fencing_token.py").read_text()
    (tmp_path / "x.py").write_text(text)
    assert command("lint", tmp_path / "x.py") == 0, command.out
    (tmp_path / "y.py").write_text(text.replace(", zk=zk)", ")"))
    assert command("lint", tmp_path / "y.py") == 1
    assert "lock changes zk but returns it in no outcome: write Outcome(..., zk=zk)" in command.out


def test_a_component_that_no_handler_takes(command: Command, tmp_path: Path) -> None:
    text = (ROOT / "examples/fencing_token.py").read_text()
    unused = (
        "    @shared()\n    def archive(self, id: Id) -> Storage:\n        return Storage(id)\n\n"
    )
    (tmp_path / "x.py").write_text(text.replace("    @shared()\n", f"{unused}    @shared()\n", 1))
    assert command("lint", tmp_path / "x.py") == 1
    assert "no handler takes the component archive" in command.out


def test_installed_models_are_clean() -> None:
    assert not [finding for model in installed() for finding in lint(model.protocol)]


def test_a_file_without_a_model_does_not_pass(command: Command, tmp_path: Path) -> None:
    (tmp_path / "x.py").write_text("")
    assert command("lint", tmp_path / "x.py") == 2 and "contains no model" in command.err
    (tmp_path / "y.py").write_text(MODEL.replace("class Ring", "class Ring(", 1))
    assert command("lint", tmp_path / "y.py") == 75

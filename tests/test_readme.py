"""The README and the other pages match the product."""

import re
import runpy
import shlex
import shutil
import subprocess
from pathlib import Path

import pytest

from splitbrain.catalogue.catalogue import read
from splitbrain.checks.report import EXIT, STUCK, UNREPEATED
from splitbrain.cli.commands.lint import FOUND
from splitbrain.cli.failure import KINDS
from splitbrain.cli.main import READER_GONE
from splitbrain.loading.registry import installed
from tests.support.cli_samples import Command
from tests.support.pages import MANUAL, is_built
from tests.support.places import ROOT
from tests.support.readme import README, first_check, programs
from tests.support.systems import SYSTEMS
from tests.tiers.follow_readme import script
from tests.tiers.markers import marked

INDEX = (ROOT / "docs/contents.md").read_text(encoding="utf-8")
PAGES = [ROOT / "README.md", *MANUAL]
#: A comment that begins with a verdict, and the command under it.
EXAMPLE = re.compile(r"(?m)^# (holds|violated|undetermined): .*\n(splitbrain check (?:.*\\\n)*.*)")
EXAMPLES = [found for page in PAGES for found in EXAMPLE.findall(page.read_text(encoding="utf-8"))]


@pytest.mark.ci
@pytest.mark.parametrize(("verdict", "line"), EXAMPLES)
def test_an_example_has_the_verdict_in_its_comment(
    verdict: str,
    line: str,
    capsys: pytest.CaptureFixture[str],
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    (tmp_path / "examples").symlink_to(ROOT / "examples")
    monkeypatch.chdir(tmp_path)
    words = shlex.split(line.replace("\\\n", ""))
    found = Command(capsys).json(*words[1:])
    assert found["verdict"] == verdict
    # Each allowed fault has occurred, and each requested file is written.
    assert all(
        found["coverage"].get(name)
        for name in ("crash", "restart")
        if re.search(rf"--{name}\w+ [^0]", line)
    )
    assert all(Path(file).exists() for file in re.findall(r"--out (\S+)", line))


@pytest.mark.ci
def test_a_durable_vote_fixes_the_example_with_two_leaders(command, tmp_path):
    model = (ROOT / "examples/two_leaders.py").read_text(encoding="utf-8")
    fixed = model.replace("voted: bool = False", "voted: bool = durable(False)")
    (tmp_path / "fixed.py").write_text(f"from splitbrain import durable\n{fixed}")
    assert command("check", tmp_path / "fixed.py", "--crashes", 1, "--restarts", 1) == 0


@pytest.mark.ci
def test_the_catalogue_is_as_large_as_the_readme_says():
    kinds = [bug.kind for model in installed() if model.catalogue for bug in read(model).bugs]
    failures, reported = map(int, re.findall(r"over (\d+) (?:known|are reported)", README))
    assert len(kinds) > failures and kinds.count("reported-bug") > reported


@pytest.mark.ci
def test_generated_pages_match_the_models() -> None:
    made = runpy.run_path(str(ROOT / "docs" / "make_pages.py"))["made"]
    pages = {page: page.read_text(encoding="utf-8") for page in PAGES}
    assert sum("<!-- made from data" in text for text in pages.values()) >= 4
    for page, text in pages.items():
        assert made(text) == text, f"{page.name}: run python docs/make_pages.py"


@pytest.mark.release
@pytest.mark.parametrize(
    "page", marked(PAGES, ci=["README.md"], soak=["comparison.md"]), ids=lambda page: page.name
)
def test_pages_match_the_output_of_their_commands(page, full_work):
    text = page.read_text(encoding="utf-8")
    assert runpy.run_path(str(ROOT / "docs/make_pages.py"))["made"](text, search=True) == text


@pytest.mark.ci
def test_the_model_of_the_readme_runs_when_pasted_and_its_fix_holds(command, tmp_path):
    model = programs()["election.py"]
    (fix,) = re.findall(r"`(voted: .*?)`", README)
    fixed = "from splitbrain import durable\n" + model.replace("voted: Id | None = None", fix)
    (tmp_path / "election.py").write_text(model)
    (tmp_path / "fixed.py").write_text(fixed)
    faults = ["--crashes", 1, "--restarts", 1]
    assert command("check", tmp_path / "election.py", *faults) == 12
    assert command("check", tmp_path / "fixed.py", *faults) == 0


@pytest.mark.skipif(not shutil.which("sh"), reason="needs a POSIX shell")
@pytest.mark.parametrize(
    ("typed", "code"),
    [
        (["true", "true &&\n(exit 12)  # violated"], 0),
        (["true  # violated", "true"], 1),
        (["(exit 12)  # holds", "true"], 1),
        (["false &&\ntrue", "true"], 1),
        (["true --out missing.svg"], 1),
    ],
)
def test_following_the_readme_stops_at_a_command_that_ends_otherwise(typed, code, tmp_path):
    assert subprocess.run(["sh", "-c", script(typed)], cwd=tmp_path).returncode == code


def test_the_readme_names_every_system():
    assert [system.title for system in SYSTEMS if system.title not in README] == []


@pytest.mark.ci
def test_four_lines_find_a_bug(
    capsys: pytest.CaptureFixture[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    reference = (ROOT / "docs/authors/model-reference.md").read_text(encoding="utf-8")
    page = reference.partition("## Change one rule")[2].partition("\n## ")[0]
    (model,) = re.findall(r"```python\n(.*?)```", page, re.DOTALL)
    (line,) = re.findall(r"^splitbrain (check .*)", page, re.MULTILINE)
    (tmp_path / "any_log.py").write_text(model)
    monkeypatch.chdir(tmp_path)
    (broken,) = Command(capsys).json(*shlex.split(line))["properties"]
    assert (broken["verdict"], broken["trace_length"]) == ("violated", 9)
    assert "After nine steps" in page and (tmp_path / "any-log.svg").exists()


@pytest.mark.ci
def test_a_check_from_python(capsys: pytest.CaptureFixture[str]) -> None:
    page = (ROOT / "docs/authors/python.md").read_text(encoding="utf-8")
    (example,) = re.findall(r"```python\n(.*?)```", page, re.DOTALL)
    exec(example, {})
    assert capsys.readouterr().out.startswith("holds ")


def test_the_page_shows_a_stored_counterexample_as_it_is() -> None:
    page = (ROOT / "docs/reference/counterexample.md").read_text(encoding="utf-8")
    (file,) = re.findall(r"models/\S+\.trace", page)
    assert f"```text\n{(ROOT / file).read_text(encoding='utf-8')}```" in page


def test_every_exit_code_is_in_the_table() -> None:
    page = (ROOT / "docs/reference/command-line.md").read_text(encoding="utf-8")
    told = {int(code) for code in re.findall(r"^\| ([0-9]+) \|", page, re.MULTILINE)}
    assert told == {*EXIT.values(), STUCK, UNREPEATED, FOUND, *KINDS, READER_GONE}


@pytest.mark.ci
def test_links_lead_to_files() -> None:
    for page in (*ROOT.glob("*.md"), *MANUAL):
        for link in re.findall(r"\]\(([^)#]+)", page.read_text(encoding="utf-8")):
            target = page.parent / link
            # The build of the site tests the links to the gallery's pictures.
            is_picture = page.name == "gallery.md" and is_built(target)
            assert "://" in link or is_picture or (target.exists() and not is_built(target)), (
                f"{page.name}: {link}"
            )


def test_ci_runs_the_test_command_of_the_readme() -> None:
    (command,) = [line for line in README.splitlines() if "-m pytest" in line]
    ci = (ROOT / ".ci" / "run").read_text(encoding="utf-8").replace(" --quiet", "")
    assert f"\n{command}\n" in ci


@pytest.mark.ci
@pytest.mark.parametrize(
    ("name", "arguments"),
    [
        ("split-brain.svg", first_check()),
        ("two-leaders.svg", ["check", "examples/tutorial.py", "--deep", "--out=two-leaders.svg"]),
    ],
)
def test_a_picture_matches_the_output_of_its_command(
    name, arguments, command, tmp_path, monkeypatch
):
    picture = ROOT / "docs/images" / name
    (tmp_path / "examples").symlink_to(ROOT / "examples")
    monkeypatch.chdir(tmp_path)
    assert command(*arguments) == 12
    assert command.out.splitlines()[-1].startswith("verdict: violated")
    assert (tmp_path / picture.name).read_bytes() == picture.read_bytes()


def test_commands_in_the_readme_have_no_placeholders() -> None:
    for block in re.findall(r"```sh\n(.*?)```", README, re.DOTALL):
        commands = re.sub(r"(?m)#.*$", "", block)
        assert not re.search(r"\b[A-Z]{4,}\b|<\w+>|\.\.\.", commands), block


def test_the_index_names_every_model() -> None:
    (table,) = re.findall(r"^\| system or algorithm.*?\n\n", INDEX, re.MULTILINE | re.DOTALL)
    assert set(re.findall(r"`([a-z0-9-]+)`", table)) == {model.name for model in installed()}


def test_the_index_and_the_navigation_list_every_page():
    pages = {page.relative_to(ROOT / "docs").as_posix() for page in PAGES[1:]}
    navigation = (ROOT / "mkdocs.yml").read_text(encoding="utf-8")
    assert pages - set(navigation.split()) == set()
    assert pages - set(re.findall(r"\]\(([^)#]+)", INDEX)) == {"contents.md"}

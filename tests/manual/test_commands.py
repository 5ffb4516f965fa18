"""Every splitbrain command in the manual's shell blocks is valid, and ends as its comment says."""

import io
import re
import shlex
import shutil
from itertools import takewhile

import click
import pytest

from splitbrain.cli.main import cli
from tests.manual.inputs import DEPLOYMENTS, FILES, PROGRAMS, STDIN
from tests.support.pages import MANUAL
from tests.support.places import ROOT
from tests.support.systems import write
from tests.tiers.markers import marked

COMMAND = re.compile(r"(?m)^(?:(#.*)\n)?(?:[^#\n]*\|)? *splitbrain ([^#\n]*)(#.*)?")
EXIT = {"holds": {0}, "violated": {12, 13}, "undetermined": {20}}
#: These need servers or other machines, rewrite the catalogue, or never end. They have their own tests.
PARSED_ONLY = {"reproduce", "--cluster", "bless", "explore"}
LONG_SEARCH = {"--checkpoint", "--spill", "--resume"}


def blocks(page, language):
    """The code blocks in a language. An indented block counts as shell."""
    pattern = r"(?m)^```(\w*)\n((?s:.*?))^```$|^\n((?: {4}.*\n)+)"
    found = re.findall(pattern, page.read_text(encoding="utf-8"))
    return [fenced or indented for name, fenced, indented in found if (name or "sh") == language]


def commands(page):
    """Yield the arguments of each command, and the exit codes that its comment allows."""
    for above, line, beside in COMMAND.findall("\n".join(blocks(page, "sh")).replace("\\\n", "")):
        words = takewhile(lambda word: word not in ("|", ">", "&", "&&"), shlex.split(line))
        stated = re.match(rf"# (?:({'|'.join(EXIT)})|exit (\d+))", beside or above)
        codes = (EXIT.get(stated[1]) or {int(stated[2])}) if stated else {0, 12, 13}
        # Absolute paths become relative, so that no command leaves the test's folder.
        yield [word.lstrip("/") for word in words], codes


PAGES = [p for p in sorted([*ROOT.glob("*.md"), *MANUAL]) if any(commands(p))]


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.stem)
def test_commands_and_options_exist(page):
    for words, _ in commands(page):
        command = cli
        while isinstance(command, click.Group) and words and not words[0].startswith("-"):
            command = command.get_command(click.Context(command), words.pop(0))
        known = {name for option in command.params for name in option.opts + option.secondary_opts}
        assert {word.partition("=")[0] for word in words if word.startswith("--")} <= known


@pytest.fixture
def folder(page, tmp_path, monkeypatch):
    """The working directory of a reader of the page."""
    for name in ("examples/", "benchmarks/models/"):
        if name in "".join(blocks(page, "sh")):
            shutil.copytree(ROOT / name, tmp_path / name)
    if system := DEPLOYMENTS.get(page.stem):
        for target in (tmp_path, tmp_path / "deploy"):
            source = ROOT / "tests/systems" / system / "contract/recommended-3"
            shutil.copytree(source, target, dirs_exist_ok=True)
    write(tmp_path, FILES.get(page.stem, {}))
    if program := PROGRAMS.get(page.stem):
        write(tmp_path, {program: "\n\n".join(blocks(page, "python"))})
    monkeypatch.chdir(tmp_path)
    return tmp_path


@pytest.mark.release
@pytest.mark.parametrize("page", marked(PAGES, soak=["README.md"]), ids=lambda page: page.stem)
def test_commands_run_in_order(page, folder, command, monkeypatch):
    for words, codes in commands(page):
        if PARSED_ONLY & {word.partition("=")[0] for word in words}:
            continue
        if LONG_SEARCH & set(words):
            words, codes = [*words, "--max-states", "20000"], {0, 20}
        stdin = io.BytesIO(STDIN.get(page.stem, "").encode())
        monkeypatch.setattr("sys.stdin", io.TextIOWrapper(stdin))
        assert command(*words) in codes, f"{shlex.join(words)}\n{command.out}{command.err}"
        assert all((folder / name).exists() for name in re.findall(r"--out (\S+)", " ".join(words)))

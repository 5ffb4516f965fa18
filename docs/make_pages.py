"""Rewrites the generated parts of the docs: `python docs/make_pages.py [PAGE...]`.

Command output needs searches, so it is rewritten only in the pages that are named.
"""

import io
import re
import runpy
import shlex
import sys
import tomllib
from collections.abc import Iterable, Iterator
from contextlib import chdir, contextmanager, redirect_stdout
from importlib.metadata import entry_points
from inspect import getdoc
from pathlib import Path
from tempfile import TemporaryDirectory
from textwrap import fill
from typing import Any
from unittest.mock import patch

from splitbrain import deep_check
from splitbrain.audit.rules import RULES
from splitbrain.catalogue.catalogue import read
from splitbrain.checks.grades import Grade, result_word
from splitbrain.cli.commands.bugs import bug_facts
from splitbrain.cli.main import run
from splitbrain.configuration.guesses import GUESSES
from splitbrain.configuration.rules.causes import SHARED, SPECIFIC
from splitbrain.deep.faults import FAULTS
from splitbrain.failures.systems import GROUP, installed_systems
from splitbrain.loading.registry import find
from splitbrain.traces.render import render

ROOT = Path(__file__).resolve().parent.parent
PAGES = ROOT / "docs"
TUTORIAL = "election.py"
OVERVIEW_COLUMNS = 4
#: A part of a page that this program writes.
PART = re.compile(r"(<!-- made from data: (\S+) ([^\n]+) -->\n).*?(<!-- end -->)", re.DOTALL)


def table(heads: Iterable[str], rows: Iterable[Iterable[str]]) -> str:
    """Write a table in Markdown."""
    lines = [list(heads), *map(list, rows)]
    lines.insert(1, ["---"] * len(lines[0]))
    cells = ([cell.replace("|", "\\|") for cell in line] for line in lines)
    return "".join(f"| {' | '.join(line)} |\n" for line in cells)


def code(words: str) -> str:
    """Write text as code, nothing as nothing."""
    return f"`{words}`" if words else ""


def fixes() -> dict[str, str]:
    """Read the usual fix of each rule id that has one."""
    systems = tomllib.loads((PAGES / "fixes.toml").read_text(encoding="utf-8"))
    return {f"{name}/{id}": fix for name, ids in systems.items() for id, fix in ids.items()}


def rules(_: str) -> str:
    """Write the shared rule ids, and then those of each system with their fixes."""
    shared = ((code(id), text) for id, text in RULES.items() if id not in SHARED | SPECIFIC)
    sections, usual = {"All systems": table(("rule", "meaning"), shared)}, fixes()
    for system in installed_systems():
        rows = ((code(id), text, usual.get(id, "")) for id, text in system.rules.items())
        sections[system.title] = table(("rule", "meaning", "fix"), rows)
    return "\n".join(f"## {title}\n\n{rows}" for title, rows in sections.items())


def causes(_: str) -> str:
    """Write each cause with the systems that run its rule, or whose own source has its id."""
    systems, rows = {entry.name: entry.load() for entry in entry_points(group=GROUP)}, []
    sources = {
        name: "".join(
            f.read_text("utf-8") for f in (ROOT / "deployments/systems" / name).rglob("*.py")
        )
        for name in sorted(systems)
    }
    for id, meaning in sorted((SHARED | SPECIFIC).items()):
        exempt = ", ".join(systems[name].title for name in sources if id in systems[name].exempt)
        own = ", ".join(systems[name].title for name in sources if f'"{id}"' in sources[name])
        shared = f"all but {exempt}" if exempt else "all"
        rows.append((code(id), meaning, own if own and id in SPECIFIC else shared))
    return table(("rule", "cause", "systems"), rows)


def source(path: str) -> str:
    """Write the last class of a file. `PATH code` begins at its imports; `PATH whole` has all."""
    path, _, extent = path.partition(" ")
    program = "\n" + (ROOT / path).read_text(encoding="utf-8")
    starts = {"": program.rindex("\n@"), "code": program.index("\nfrom "), "whole": 0}
    body = program[starts[extent] :]
    return f"<!-- fmt:off -->\n```python{body}```\n<!-- fmt:on -->\n"


def _bug(name: str) -> dict[str, Any]:
    rows = read(find(name.partition("/")[0]))
    return bug_facts(rows, next(bug for bug in rows.bugs if rows.full_name(bug) == name))


def _diagram(name: str) -> str:
    """The path of a row's or a run's diagram within `docs`."""
    return f"images/{name.rpartition('/')[2]}.svg"


def claim(name: str) -> str:
    """Write a catalogue row for the gallery: a thumbnail that links to its diagram, and its command."""
    bug = _bug(name)
    thumbnail = f"![Counterexample to {bug['property']}](traces/{name}.svg)"
    return (
        f"[{thumbnail}]({_diagram(name)})\n\n"
        f"This run violates `{bug['property']}`.\n\n"
        f"`splitbrain bugs show {name}`\n"
    )


def overview(path: str) -> str:
    """Write a thumbnail for each entry of the gallery, as a link to that entry."""
    page = (PAGES / path).read_text(encoding="utf-8")
    cells = []
    for entry in page.split("\n### ")[1:]:
        heading = entry.partition("\n")[0]
        anchor = re.sub(r"[^\w -]", "", heading).lower().replace(" ", "-")
        # A new claim has only its marker so far.
        name = re.findall(r"(?:data: claim|bugs show) ([\w/-]+)", entry)[0]
        cells.append(f"[![](traces/{name}.svg) {heading}](#{anchor})")
    cells += [""] * (-len(cells) % OVERVIEW_COLUMNS)
    starts = range(0, len(cells), OVERVIEW_COLUMNS)
    rows = (cells[start : start + OVERVIEW_COLUMNS] for start in starts)
    # A table keeps the thumbnails small where the page is shown without site.css.
    grid = table([""] * OVERVIEW_COLUMNS, rows)
    return f'<div class="overview" markdown>\n\n{grid}\n</div>\n'


def diagram(name: str) -> str:
    """Write the command and diagram of a catalogue row."""
    bug = _bug(name)
    return (
        f"```sh\n{bug['check']}  # violated\n```\n\n"
        f"![Counterexample to {bug['property']}](../{_diagram(name)})\n"
    )


def ordinary(name: str) -> str:
    """Write the diagram of a run in `runs.py`."""
    return f"![{getdoc(_runs()[name]).rstrip('.')}](../{_diagram(name)})\n"


def _runs() -> dict[str, Any]:
    return runpy.run_path(str(PAGES / "runs.py"))


def draw(text: str) -> None:
    """Write the diagrams that the generated parts of a page show."""
    for kind, name in (part.group(2, 3) for part in PART.finditer(text)):
        if kind in ("claim", "diagram"):
            trace = _bug(name)["counterexample"]
            output(shlex.join(["replay", trace, "--out", str(PAGES / _diagram(name))]))
        elif kind == "ordinary":
            render(_runs()[name]().trace(), str(PAGES / _diagram(name)))


def guesses(_: str) -> str:
    """Write the ids of the guesses."""
    return table(("guess", "meaning"), ((code(id), text) for id, text in sorted(GUESSES.items())))


@contextmanager
def _tutorial_folder() -> Iterator[None]:
    """Change to a folder with the file that a reader of the tutorial writes."""
    page = (PAGES / "authors/your-own-model.md").read_text(encoding="utf-8")
    with TemporaryDirectory() as folder, chdir(folder):
        Path(TUTORIAL).write_text("\n\n".join(re.findall(r"(?s)```python\n(.*?)```", page)))
        yield


def output(arguments: str) -> str:
    """Write what a command prints. `< FILE` is its input, and `| head -N` keeps the first lines."""
    arguments, _, count = arguments.partition(" | head -")
    arguments, _, file = arguments.partition(" < ")
    stdin = io.TextIOWrapper(io.BytesIO((ROOT / file).read_bytes() if file else b""))
    folder = _tutorial_folder() if TUTORIAL in arguments.split() else chdir(ROOT)
    with folder, patch("sys.stdin", stdin), redirect_stdout(io.StringIO()) as stream:
        exit_code = run(shlex.split(arguments))
    assert exit_code in (0, 12, 13, 20), f"splitbrain {arguments}: exit code {exit_code}"
    lines = stream.getvalue().splitlines()[: int(count) if count else None]
    wrapped = (fill(line, 112, subsequent_indent="    ", break_on_hyphens=False) for line in lines)
    return "\n".join(("```text", *wrapped, "```\n"))


def survival(names: str) -> str:
    """Write the result of each model under each fault, and the reasons for its known limits."""
    reports = {name: deep_check(find(name).build({})) for name in names.split()}
    rows = []
    for fault in FAULTS:
        grades = [report.grades.get(fault.name, "") for report in reports.values()]
        if any(grades):
            rows.append([fault.title, *map(_result_cell, grades)])
    reasons = []
    for name, report in reports.items():
        report.assert_passes()
        limits = dict.fromkeys(violation.limit for violation in report.violations)
        reasons.append(f"- {code(name)}: {' '.join(limits)}\n")
    return table(["fault", *map(code, reports)], rows) + "\n" + "".join(reasons)


def _result_cell(grade: str) -> str:
    if not grade:
        return ""
    word = result_word(Grade(grade))
    return f"**{word}**" if grade == Grade.LIMIT else word


def losses(path: str) -> str:
    """Write when a message can be lost."""
    program = runpy.run_path(str(PAGES / path))
    return table((*program["SETTINGS"], *program["SITUATIONS"]), program["merged_rows"]())


PARTS = {
    part.__name__: part
    for part in (
        rules, claim, output, diagram, ordinary, guesses, causes, source, survival, overview, losses,
    )
}  # fmt: skip


def made(page: str, search: bool = False) -> str:
    """Return a page with its generated parts rewritten; command output only if `search` is set."""

    def part(match: re.Match[str]) -> str:
        name, argument = match[2], match[3]
        if name in ("output", "survival", "losses") and not search:
            return match[0]
        return f"{match[1]}\n{PARTS[name](argument)}\n{match[4]}"

    return PART.sub(part, page)


if __name__ == "__main__":
    for page in (ROOT / "README.md", *sorted(PAGES.rglob("*.md"))):
        if page.stem in sys.argv[1:] or not sys.argv[1:]:
            old = page.read_text(encoding="utf-8")
            new = made(old, search=page.stem in sys.argv[1:])
            draw(new)
            if new != old:
                page.write_text(new, encoding="utf-8")
                print(f"written: {page.relative_to(ROOT)}")

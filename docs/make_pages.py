"""Rewrites the generated parts of the docs: `python docs/make_pages.py [PAGE...]`.

Command output needs searches, so it is rewritten only in the pages that are named.
"""

import io
import re
import runpy
import shlex
import sys
import tomllib
from collections import Counter
from collections.abc import Iterable, Iterator
from contextlib import chdir, contextmanager, redirect_stdout
from importlib import import_module
from importlib.metadata import entry_points
from inspect import cleandoc, getdoc, signature
from itertools import groupby
from pathlib import Path
from tempfile import TemporaryDirectory
from textwrap import fill
from typing import Any
from unittest.mock import patch

import attrs
import click

from splitbrain import Budget, deep_check
from splitbrain.audit.rules import RULES
from splitbrain.catalogue.catalogue import KINDS, read
from splitbrain.checks.combinations import REFUSED, Rule
from splitbrain.checks.combinations import RULES as COMBINATIONS
from splitbrain.checks.grades import Grade, result_word
from splitbrain.cli.commands.bug_search import models_of
from splitbrain.cli.commands.bugs import bug_facts, catalogues
from splitbrain.cli.commands.guides import installed_guides
from splitbrain.cli.main import cli, run
from splitbrain.configuration.guesses import GUESSES
from splitbrain.configuration.rules.assumptions import DENIALS
from splitbrain.configuration.rules.causes import SHARED, SPECIFIC
from splitbrain.configuration.scenarios import DEEP_ROWS
from splitbrain.configuration.schema import SettingSpec
from splitbrain.deep.faults import FAULTS
from splitbrain.failures.systems import GROUP, installed_systems
from splitbrain.loading.registry import Model, find, installed
from splitbrain.properties import views as families
from splitbrain.spec.parameters import value_text
from splitbrain.traces.render import render

ROOT = Path(__file__).resolve().parent.parent
PAGES = ROOT / "docs"
TUTORIAL = "election.py"
TRACKERS = {
    r"([\w.-]+/[\w.-]+)#(\d+)": r"https://github.com/\1/issues/\2",
    r"((?:KAFKA|ZOOKEEPER|CASSANDRA)-\d+)": r"https://issues.apache.org/jira/browse/\1",
    r"(SERVER-\d+)": r"https://jira.mongodb.org/browse/\1",
}
#: The command reference has one row for these options, because the API reference describes each.
BUDGET_FLAGS = [f"--{name.replace('_', '-')}" for name in signature(Budget).parameters]
#: The fewest adjacent options that the command reference names as a range.
MIN_RANGE = 10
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


def bugs(model: Model) -> str:
    """Write the rows of a model's catalogue, grouped by kind."""
    rows = read(model)
    groups: dict[str, list[str]] = {kind: [] for kind in KINDS}
    for bug in rows.bugs:
        item = f"- {code(rows.full_name(bug))}: {bug.title}"
        if references := ", ".join(map(_reference, bug.ids)):
            item += f" ({references})"
        groups.setdefault(bug.kind or "other-bug", []).append(f"{item}\n")
    return "\n".join(
        f"**{kind.replace('-', ' ').capitalize()}s**\n\n{''.join(items)}"
        for kind, items in groups.items()
        if items
    )


def _reference(ticket: str) -> str:
    """Link a ticket whose tracker follows from its name."""
    for pattern, address in TRACKERS.items():
        if match := re.fullmatch(pattern, ticket):
            return f"[{ticket}]({match.expand(address)})"
    return ticket


def catalogue(_: Model) -> str:
    """Write the bugs of all models."""
    with_bugs = (model for model in installed() if model.catalogue is not None)
    return "\n".join(f"## {model.name}\n\n{bugs(model)}" for model in with_bugs)


def views(_: Model) -> str:
    """Write the families of views, each with the fields that it adds to those it is made of."""
    rows = []
    for file in sorted(Path(families.__path__[0]).glob("[a-z]*.py")):
        module = import_module(f"{families.__name__}.{file.stem}")
        for cls in vars(module).values():
            if attrs.has(cls) and cls.__module__ == module.__name__:
                own = (code(f.name) for f in attrs.fields(cls) if not f.inherited)
                bases = (code(base.__name__) for base in cls.__bases__ if base is not object)
                about = (getdoc(cls) or "").split("\n\n")[0].replace("\n", " ")
                rows.append(
                    (code(f"{file.stem}.{cls.__name__}"), *map(", ".join, (own, bases)), about)
                )
    return table(("family", "fields", "inherits from", "description"), rows)


def settings(name: str) -> str:
    """Write the settings of a system that can decide a verdict."""
    schema = entry_points(group=GROUP)[name].load().schema
    deciding = (spec for spec in schema.specs if not spec.ignored)
    rows = [(", ".join(map(code, (s.name, *s.aliases))), _defaults(s)) for s in deciding]
    text = table(("setting", "default"), (row for row in rows if row[1]))
    if others := [names for names, default in rows if not default]:
        text += f"\nFurther settings: {'; '.join(others)}.\n"
    return text


def _defaults(spec: SettingSpec) -> str:
    defaults = {(): spec.default, **(spec.since or {})}
    return "; ".join(
        code(value_text(value)) + (f" from {'.'.join(map(str, since))}" if since else "")
        for since, value in defaults.items()
        if isinstance(value, int | str)
    )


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


def messages(names: str) -> str:
    """Write the error messages of some systems that lead to catalogue rows."""
    rows = []
    for guide in (guide for guide in installed_guides() if guide.name in names.split()):
        own = [(c, bug) for c in models_of(guide.name, catalogues(None)) for bug in c.bugs]
        for message in guide.messages:
            if found := [code(c.full_name(b)) for c, b in own if message.texts[0] in b.messages]:
                rows.append((code(message.texts[0]), message.meaning, ", ".join(found)))
    return table(("message", "meaning", "catalogue rows"), rows)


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


def denials(_: str) -> str:
    """Write each assumption or reason with its cells, and the rules whose warnings have it."""
    rows = []
    declared = dict(DENIALS)
    for system in installed_systems():
        declared.update(system.denials)
    for denial in sorted(dict.fromkeys(declared.values()), key=lambda each: not each.questions):
        cells = ", ".join(denial.questions) or "none"
        others = [row for row in DEEP_ROWS if row not in denial.scenarios]
        if len(others) == 1:
            cells += f", except in {code(others[0])}"
        elif others:
            cells += f" in {', '.join(map(code, denial.scenarios))}"
        rules = ", ".join(code(id) for id in declared if declared[id] == denial)
        rows.append((denial.text, cells, rules))
    return table(("assumption, or why none is affected", "cells", "warnings"), rows)


def combinations(_: str) -> str:
    """Write the planner's rules with their reasons."""

    def effect(rule: Rule) -> str:
        return f"exit {rule.error.exit_code}" if rule.effect is REFUSED else rule.effect

    def names(features: Iterable[str]) -> str:
        return ", ".join(code(name) if name.startswith("--") else name for name in features)

    reasons = ((names(r.subjects), names(r.conditions), effect(r), r.reason) for r in COMBINATIONS)
    return table(("subject", "with", "effect", "because"), reasons)


def source(path: str) -> str:
    """Write the last class of a file. `PATH code` begins at its imports; `PATH whole` has all."""
    path, _, extent = path.partition(" ")
    program = "\n" + (ROOT / path).read_text(encoding="utf-8")
    starts = {"": program.rindex("\n@"), "code": program.index("\nfrom "), "whole": 0}
    body = program[starts[extent] :]
    return f"<!-- fmt:off -->\n```python{body}```\n<!-- fmt:on -->\n"


def start(path: str) -> str:
    """Write the README as the start page. The sidebar replaces its list of pages."""
    page = (ROOT / path).read_text(encoding="utf-8").partition("\n\n## Documentation")[0]
    return re.sub(r'<!-- (made from data.*|end) -->\n\n|(?<=[("])docs/', "", page) + "\n"


def totals(_: str) -> str:
    """Write the number of catalogue rows of each kind."""
    kinds = Counter(bug.kind for m in installed() if m.catalogue for bug in read(m).bugs)
    rows = [(kind.replace("-", " "), str(kinds[kind])) for kind in KINDS]
    return table(("kind", "rows"), [*rows, ("total", str(kinds.total()))])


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


def counterexample(name: str) -> str:
    """Write the story, command and diagram of a catalogue row."""
    return f"{fill(_bug(name)['story'], 120, break_on_hyphens=False)}\n\n{diagram(name)}"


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
        if kind in ("claim", "counterexample", "diagram"):
            trace = _bug(name)["counterexample"]
            output(shlex.join(["replay", trace, "--out", str(PAGES / _diagram(name))]))
        elif kind == "ordinary":
            render(_runs()[name]().trace(), str(PAGES / _diagram(name)))


def guesses(_: str) -> str:
    """Write the ids of the guesses."""
    return table(("guess", "meaning"), ((code(id), text) for id, text in sorted(GUESSES.items())))


def commands(_: str) -> str:
    """Write the usage and options of every command."""
    # Click keeps the help option of a command's first context, so this one needs the real settings.
    context = click.Context(cli, info_name="splitbrain", **cli.context_settings)
    return "\n".join(_commands(context, {}))


def _commands(parent: click.Context, described: dict[tuple[str, str], str]) -> Iterable[str]:
    group = parent.command
    for name in group.list_commands(parent) if isinstance(group, click.Group) else ():
        command = group.get_command(parent, name)
        context = click.Context(command, parent, info_name=name)
        rows, shared = [], {}
        for option in (p for p in command.params if isinstance(p, click.Option) and not p.hidden):
            first = described.setdefault((option.opts[0], option.help), name)
            if first == name:
                rows.append(_option_row(option, context))
            else:
                shared.setdefault(first, []).append(option.opts[0])
        usage = " ".join((context.command_path, *command.collect_usage_pieces(context)))
        # A paragraph that starts with a backspace lists examples, which the guides have too.
        about = re.sub(r"(?s)\x08\n.*?\n\n", "", cleandoc(command.help))
        yield f"## {context.command_path}\n\n{code(usage)}\n\n{about}\n"
        yield from [table(("option", "meaning"), dict.fromkeys(rows))] if rows else ()
        for first, flags in shared.items():
            table_order = [flag for (flag, _), owner in described.items() if owner == first]
            yield f"As for `{first}`: {', '.join(_ranges(flags, table_order))}.\n"
        yield from _commands(context, described)


def _option_row(option: click.Option, context: click.Context) -> tuple[str, str]:
    """Write the usage and meaning of an option. All budgets have the same row."""
    if option.opts[0] in BUDGET_FLAGS:
        link = "[`Budget`](../authors/api-reference.md#budget)"
        meaning = f"Each takes the maximum number in a run; see {link}."
        return ", ".join(map(code, BUDGET_FLAGS)), meaning
    usage, meaning = option.get_help_record(context)
    return code(usage), meaning.replace("[", "(").replace("]", ")")


def _ranges(flags: list[str], table_order: list[str]) -> Iterator[str]:
    """Write the flags, and many that are adjacent in their table as a range."""
    for _, group in groupby(enumerate(flags), lambda pair: table_order.index(pair[1]) - pair[0]):
        adjacent = [code(flag) for _, flag in group]
        if len(adjacent) >= MIN_RANGE:
            yield f"all from {adjacent[0]} to {adjacent[-1]}"
        else:
            yield from adjacent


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


def textbook(path: str) -> str:
    """Write the known results of the textbook's algorithms."""
    rows = []
    for algorithm in tomllib.loads((ROOT / path).read_text(encoding="utf-8"))["algorithm"]:
        heading = f"{code(algorithm['model'])}<br>{algorithm['assumes']}"
        for result in algorithm["results"]:
            # Each option has its own line, because a browser would break a line at a hyphen.
            options = "<br>".join(map(code, re.split(r" (?=--)", result["options"])))
            name = code(result["property"])
            rows.append((heading, name, options, result["verdict"], result["source"]))
            heading = ""
    return table(("model and its assumptions", "property", "options", "verdict", "source"), rows)


MODEL_PARTS = {part.__name__: part for part in (catalogue, views)}
PARTS = {
    part.__name__: part
    for part in (
        settings, rules, totals, claim, commands, output,
        counterexample, diagram, ordinary, guesses, causes, denials,
        messages, combinations, source, start, survival, overview, textbook, losses,
    )
}  # fmt: skip


def made(page: str, search: bool = False) -> str:
    """Return a page with its generated parts rewritten; command output only if `search` is set."""

    def part(match: re.Match[str]) -> str:
        name, argument = match[2], match[3]
        if name in ("output", "survival", "losses") and not search:
            return match[0]
        content = (
            MODEL_PARTS[name](find(argument)) if name in MODEL_PARTS else PARTS[name](argument)
        )
        return f"{match[1]}\n{content}\n{match[4]}"

    return PART.sub(part, page)


if __name__ == "__main__":
    for page in (ROOT / "README.md", *sorted(PAGES.rglob("*.md"))):
        # The start page follows the README.
        if page.stem in ("index", *sys.argv[1:]) or not sys.argv[1:]:
            old = page.read_text(encoding="utf-8")
            new = made(old, search=page.stem in sys.argv[1:])
            draw(new)
            if new != old:
                page.write_text(new, encoding="utf-8")
                print(f"written: {page.relative_to(ROOT)}")

"""Writes the pages that Git does not track: `python docs/make_site.py`, before `zensical build`."""

import re
from collections import Counter
from collections.abc import Iterable, Iterator
from inspect import cleandoc, signature
from itertools import groupby

import click
from make_gallery import write_gallery
from make_pages import PAGES, ROOT, code, table

from splitbrain import Budget
from splitbrain.catalogue.catalogue import KINDS, read
from splitbrain.checks.combinations import REFUSED, Rule
from splitbrain.checks.combinations import RULES as COMBINATIONS
from splitbrain.cli.commands.bug_search import models_of
from splitbrain.cli.commands.bugs import catalogues
from splitbrain.cli.commands.guides import installed_guides
from splitbrain.cli.main import cli
from splitbrain.loading.registry import Model, installed

TRACKERS = {
    r"([\w.-]+/[\w.-]+)#(\d+)": r"https://github.com/\1/issues/\2",
    r"((?:KAFKA|ZOOKEEPER|CASSANDRA)-\d+)": r"https://issues.apache.org/jira/browse/\1",
    r"(SERVER-\d+)": r"https://jira.mongodb.org/browse/\1",
}
#: The command reference has one row for these options, because the API reference describes each.
BUDGET_FLAGS = [f"--{name.replace('_', '-')}" for name in signature(Budget).parameters]
#: The fewest adjacent options that the command reference names as a range.
MIN_RANGE = 10
CATALOGUE = """\
# Catalogue

In each row one rule or setting is wrong, and one property fails. The row's control has the correct
rule, and holds in the same scope. `splitbrain bugs show NAME` describes a row, with its source and
commands. A model's `bugs.toml` may also name documented bugs that have no row, with the reasons.

`splitbrain regress` reports a row "as expected" if its property is violated, its control holds, and the
counts and the stored counterexample are those on record. Otherwise it exits with 30. If a change is
intended, `splitbrain bless NAME` records the new counts.

Not every row was a bug in a real system. The kinds are model-labelled from each row's source:

{totals}
## Rows by model

{rows}
## Rows by error message

`splitbrain bugs MESSAGE` looks up these messages.

{messages}"""
COMMAND_REFERENCE = """\
# Command reference

[The command line](command-line.md) explains verdicts, exit codes and output files.

{commands}
## Combinations of options

Some options exclude each other, or turn off a reduction or a kind of property. The command and
`splitbrain.check()` apply the same rules, except that `check()` ignores `workers` where the command
refuses it. The rules for `--checkpoint` also apply to `--resume`. `--auto-reduce` stands for the
default of a check, which is off where the table refuses that option.

| effect | meaning |
| --- | --- |
| exit 2, exit 22 | The check is refused before it starts. |
| not applied | The search omits the [reduction](../development/reductions.md). |
| own search | These properties get a breadth-first search without symmetry. |
| undetermined | The properties get no verdict. If no other property is left, the exit code is 22. |

{combinations}"""


def start() -> str:
    """Write the README as the start page. The sidebar replaces its list of pages."""
    page = (ROOT / "README.md").read_text(encoding="utf-8").partition("\n\n## Documentation")[0]
    return re.sub(r'<!-- (made from data.*|end) -->\n\n|(?<=[("])docs/', "", page) + "\n"


def totals() -> str:
    """Write the number of catalogue rows of each kind."""
    kinds = Counter(bug.kind for m in installed() if m.catalogue for bug in read(m).bugs)
    rows = [(kind.replace("-", " "), str(kinds[kind])) for kind in KINDS]
    return table(("kind", "rows"), [*rows, ("total", str(kinds.total()))])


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


def catalogue() -> str:
    """Write the bugs of all models."""
    with_bugs = (model for model in installed() if model.catalogue is not None)
    return "\n".join(f"### {model.name}\n\n{bugs(model)}" for model in with_bugs)


def messages() -> str:
    """Write the error messages that lead to catalogue rows."""
    rows = []
    all_catalogues = catalogues(None)
    for guide in installed_guides():
        own = [(c, bug) for c in models_of(guide.name, all_catalogues) for bug in c.bugs]
        for message in guide.messages:
            if found := [code(c.full_name(b)) for c, b in own if message.texts[0] in b.messages]:
                rows.append((code(message.texts[0]), message.meaning, ", ".join(found)))
    return table(("message", "meaning", "catalogue rows"), rows)


def commands() -> str:
    """Write the usage and options of every command."""
    # Click keeps the help option of a command's first context, so this one needs the real settings.
    context = click.Context(cli, info_name="splitbrain", **cli.context_settings)
    return "\n".join(_commands(context, {}))


def _commands(parent: click.Context, described: dict[tuple[str, str], str]) -> Iterable[str]:
    group = parent.command
    for name in group.list_commands(parent) if isinstance(group, click.Group) else ():
        command = group.get_command(parent, name)
        context = click.Context(command, parent, info_name=name)
        rows: list[tuple[str, str]] = []
        shared: dict[str, list[str]] = {}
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


def combinations() -> str:
    """Write the planner's rules with their reasons."""

    def effect(rule: Rule) -> str:
        return f"exit {rule.error.exit_code}" if rule.effect is REFUSED else rule.effect

    def names(features: Iterable[str]) -> str:
        return ", ".join(code(name) if name.startswith("--") else name for name in features)

    reasons = ((names(r.subjects), names(r.conditions), effect(r), r.reason) for r in COMBINATIONS)
    return table(("subject", "with", "effect", "because"), reasons)


def pages() -> dict[str, str]:
    """Return the text of each page, by its path within `docs`."""
    return {
        "index.md": f"---\nhide: [toc]\n---\n\n{start()}",
        "reference/catalogue.md": CATALOGUE.format(
            totals=totals(), rows=catalogue(), messages=messages()
        ),
        "reference/cli-reference.md": COMMAND_REFERENCE.format(
            commands=commands(), combinations=combinations()
        ),
    }


if __name__ == "__main__":
    for path, text in pages().items():
        (PAGES / path).write_text(text, encoding="utf-8")
    write_gallery(PAGES / "traces")

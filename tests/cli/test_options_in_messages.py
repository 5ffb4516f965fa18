"""Every option in a message exists in the command that it names, or else in all that print it."""

from fnmatch import fnmatch

import pytest

from tests.support.advice import Mention, mentions, options_by_command, texts
from tests.support.places import ROOT

OPTIONS = options_by_command()
ANY_OPTION = set().union(*OPTIONS.values())
TABLES = ("audit", "check")
READERS = ("audit", *(name for name, options in OPTIONS.items() if "--config" in options))
SEARCHES = ("check", "sweep")
RUNS = (*SEARCHES, "simulate", "explore", "graph", "validate")
#: The commands that print the messages of a file. The first pattern that matches decides. A file
#: that matches none may be printed by every command, so its advice must name one.
PRINTED_BY = {
    **{f"checker/cli/commands/{name}.py": (name,) for name in OPTIONS},
    "checker/cli/commands/models.py": ("models", "show"),
    "checker/cli/commands/regress.py": ("regress", "bless"),
    "checker/cli/*/audit_*": ("audit",),
    "checker/cli/reports/table_report.py": TABLES,
    "checker/cli/options/compare.py": ("check", "replay"),
    "checker/cli/options/stored_run.py": ("check", "explore"),
    "checker/cli/options/model_options.py": READERS[1:],
    "checker/cli/commands/projects.py": ("new",),
    "checker/cli/options/search_options.py": SEARCHES,
    "checker/cli/*": ("check",),
    "checker/checks/hunt_runner/summary.py": ("check",),
    "checker/checks/long_search.py": ("check",),
    "checker/checks/*": SEARCHES,
    "checker/table/search/checkpoint*": ("check",),
    "checker/table/shards/*": ("check",),
    "checker/table/*": SEARCHES,
    "checker/search/reductions/symmetry.py": (*SEARCHES, "graph"),
    "checker/search/*": SEARCHES,
    "checker/migrations/variants.py": ("replay", "explore"),
    "checker/loading/expressions.py": ("check",),
    "checker/deep/*": ("check",),
    "checker/locks/deepening.py": ("check",),
    "checker/locks/*": RUNS,
    "checker/implementation/subject.py": ("check",),
    "checker/implementation/*": RUNS,
    "checker/spec/*": RUNS,
    "checker/runs/library_log.py": ("check", "replay", "simulate"),
    "checker/runs/graphs/merged_graph.py": ("graph",),
    "checker/runs/saved_findings.py": ("check",),
    "checker/runs/logs/validation.py": ("validate",),
    "models/*": RUNS,
    "traces/wording/comparison_text.py": ("check",),
    "traces/text/trace_text.py": ("check",),
    "deployments/audit/*": ("audit",),
    "deployments/reproduce/*": ("reproduce",),
    "deployments/failures/*": TABLES,
    "deployments/systems/patroni.py": READERS[1:],
    "deployments/*": READERS,
}
#: Tables whose rows say for which commands they are. `test_guessed_names.py` covers them.
GUESSES = ("checker/cli/foreign_options.py",)


def printers(file: str) -> tuple[str, ...]:
    matching = (commands for pattern, commands in PRINTED_BY.items() if fnmatch(file, pattern))
    return next(matching, tuple(OPTIONS))


def lacking(mention: Mention, file: str) -> list[str]:
    """Return the commands that should have an option, and do not."""
    if mention.command:
        commands = [mention.command] if mention.command in OPTIONS else []
    elif mention.option not in ANY_OPTION:
        # The readers, models and drivers also speak of the flags of servers.
        commands = printers(file) if file.startswith(("checker/", "traces/")) else []
    else:
        commands = [] if mention.is_given else printers(file)
    return [command for command in commands if mention.option not in OPTIONS[command]]


def mistakes(text: str, file: str) -> list[str]:
    found = ((mention, lacking(mention, file)) for mention in mentions(text, [*OPTIONS]))
    return [f"{', '.join(commands)} lacks {m.option}" for m, commands in found if commands]


@pytest.mark.parametrize("package", ["checker", "deployments", "models", "properties", "traces"])
def test_every_option_in_a_message_exists(package):
    paths = (path for end in ("py", "toml", "j2") for path in (ROOT / package).rglob(f"*.{end}"))
    files = {path.relative_to(ROOT).as_posix(): path for path in paths}
    found = [
        f"{file}: {mistake}: {text[:200]!r}"
        for file, path in sorted(files.items())
        if file not in GUESSES
        for text in texts(path)
        for mistake in mistakes(text, file)
    ]
    assert not found, "\n".join(found)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("specify --nodes", ["audit lacks --nodes"]),
        (
            "Give the output of quorum.sh describe --status, or use --nodes.",
            ["audit lacks --nodes"],
        ),
        ("Add `etcdctl member list` or --nodes.", ["audit lacks --nodes"]),
        ("Run: splitbrain check etcd --config FILE --jobs 1", ["check lacks --jobs"]),
        ("Use `audit --no-such-option`.", ["audit lacks --no-such-option"]),
        ("--render checks it", ["check lacks --render"]),
        ("Use `audit --render`, or --set nodes=N.", []),
        ("Run redis-cli --cluster create first.", []),
        ("it reads no files: omit --config", []),
    ],
)
def test_the_scan_finds_planted_mistakes(text, expected):
    assert mistakes(text, "deployments/failures/table.py") == expected

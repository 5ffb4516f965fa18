"""An exception in the check of one cluster costs only that cluster."""

import json
from pathlib import Path

import pytest
from attrs import evolve

from splitbrain.audit import checking, rows
from splitbrain.cli.reports.audit_report import REPORTS
from splitbrain.failures import searcher
from tests.failures.ledger import SYSTEM
from tests.support.output_schema import VALIDATOR
from tests.support.systems import write

SECRET = "hunter2\\Zq81x"
FILES = {
    "bad/ledger.yml": f"# Ledger\nmembers: [a, b, c, bad]\nfencing: no\npassword: {SECRET}\n",
    "good/ledger.yml": "members: [d, e, f]\n",
    "lossy/ledger.yml": "members: [g, h, i]\nsync: no\n",
}
#: Functions of the system, for reading, grouping, preparing, the rules and the report.
HOOKS = (
    *("recognise", "special", "references", "membership", "grouping", "is_cluster"),
    *("checks", "facts", "findings", "size", "product"),
)
#: Shared functions, for merging rows, searching and advice.
FUNCTIONS = {"related": rows, "run_job": searcher, "in_safe_order": checking}


def planted(function):
    def fail_for_bad(*arguments):
        text = repr(arguments[0])
        if "'bad'" in text or "bad]" in text or "('fencing', False)" in text:
            raise KeyError(SECRET)
        return function(*arguments) if function else None

    return fail_for_bad


@pytest.fixture
def audit_with(project, command, monkeypatch):
    def run(stage, *options):
        system = evolve(SYSTEM, references=lambda source: ())
        if stage in FUNCTIONS:
            module = FUNCTIONS[stage]
            monkeypatch.setattr(module, stage, planted(getattr(module, stage)))
        else:
            system = evolve(system, **{stage: planted(getattr(system, stage))})
        monkeypatch.setattr("splitbrain.cli.commands.audit.installed_systems", lambda: [system])
        write(project, FILES)
        return command("audit", ".", "--jobs", 1, *options)

    return run


@pytest.mark.release
@pytest.mark.parametrize("stage", [*HOOKS, *FUNCTIONS])
def test_the_other_clusters_are_reported(stage, audit_with, command):
    assert audit_with(stage, "--format", "json") == 70
    data = json.loads(command.out)
    VALIDATOR.validate(data)
    verdicts = {c["file"]: c["verdict"] for c in data["clusters"] if c["cause"] != "failure"}
    assert verdicts == {"good/ledger.yml": "holds", "lossy/ledger.yml": "violated"}
    (failed,) = [e for e in (*data["clusters"], *data["unread"]) if e["cause"] == "failure"]
    assert failed["file"] == "bad/ledger.yml"
    assert "internal error: KeyError in tests.failures.test_isolation" in str(failed)
    assert "Zq81x" not in command.out + command.err


@pytest.mark.release
@pytest.mark.parametrize("stage", [pytest.param("recognise", marks=pytest.mark.ci), "checks"])
def test_every_format_shows_the_error(stage, audit_with, command):
    assert audit_with(stage, "--out", "out", "--fail-on", "never") == 70
    names = ("index.html", *(name for name, _ in REPORTS.values()))
    for report in (command.out, *(Path("out", name).read_text() for name in names)):
        assert "internal error: KeyError" in report
        assert "lossy/ledger.yml" in report
        assert "Zq81x" not in report
    assert Path("out/audit.xml").read_text().count("<failure") == 2


def test_a_list_shows_the_error(audit_with, command):
    assert audit_with("checks", "--list") == 70
    assert "KeyError" in command.out and "good/ledger.yml" in command.out


@pytest.mark.release
def test_a_baseline_does_not_hide_the_error(audit_with):
    entry = 'file = "bad/ledger.yml"\ncluster = ""\nverdict = "no verdict"\nreason = "old"\n'
    Path("accepted.toml").write_text(f"[[accepted]]\n{entry}")
    assert audit_with("checks", "--baseline", "accepted.toml") == 70


@pytest.mark.parametrize("stage", ["recognise", "membership", "checks", "in_safe_order"])
def test_debug_gives_the_traceback(stage, audit_with, command):
    assert audit_with(stage, "--debug") != 0
    assert "Traceback" in command.err and not command.out

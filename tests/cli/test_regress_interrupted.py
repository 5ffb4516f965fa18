"""No output of an interrupted `regress` looks like that of a complete run."""

from pathlib import Path
from xml.etree import ElementTree

import pytest

from splitbrain.catalogue import regression


@pytest.fixture
def arguments(blessed, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    reports = ("--junit", "junit.xml", "--out", "report")
    return "regress", "three", "RING-1", "--model", blessed, "--jobs", 1, *reports


def interrupt_after(rows, monkeypatch, error=KeyboardInterrupt):
    run = regression.run
    results = []

    def interrupted_run(*arguments):
        if len(results) == rows:
            raise error
        results.append(run(*arguments))
        return results[-1]

    monkeypatch.setattr(regression, "run", interrupted_run)


def index():
    return Path("report/index.html").read_text()


def junit_errors():
    return [error.get("message") for error in ElementTree.parse("junit.xml").iter("error")]


@pytest.mark.parametrize(
    ("finished", "error", "exit_code"),
    [(0, KeyboardInterrupt, 130), (1, KeyboardInterrupt, 130), (1, MemoryError, 20)],
)
def test_each_report_counts_the_rows_without_a_result(
    finished, error, exit_code, arguments, command, monkeypatch
):
    interrupt_after(finished, monkeypatch, error)
    assert command(*arguments) == exit_code
    assert f"interrupted: no result for {2 - finished} of 2 rows" in command.out
    assert "This run was interrupted" in index()
    assert f"Rows as expected: {finished} of 2" in index()
    assert index().count("no result") == 2 - finished
    assert junit_errors() == ["no result: the run was interrupted"] * (2 - finished)


def test_the_json_is_an_error(arguments, command, monkeypatch):
    interrupt_after(1, monkeypatch)
    assert command.json(*arguments)["error"]["kind"] == "interrupted"


def test_a_killed_run_leaves_no_earlier_report(arguments, command, monkeypatch):
    assert command(*arguments) == 0
    run = regression.run
    left_behind = []

    def observed_run(*arguments):
        left_behind.append(("interrupted" in index(), len(junit_errors())))
        return run(*arguments)

    monkeypatch.setattr(regression, "run", observed_run)
    assert command(*arguments) == 0
    assert left_behind == [(True, 2), (True, 2)]
    assert "interrupted" not in index() + command.out
    assert junit_errors() == []

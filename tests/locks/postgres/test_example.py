"""The example and the starter, through the command."""

from pathlib import Path

import pytest

from tests.support.places import ROOT

pytestmark = [pytest.mark.release, pytest.mark.usefixtures("installed")]
SMALLEST = ("--nodes=2", "--set", "races=0", "--set", "late_starts=0", "--set", "repeats=1")


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize(
    ("name", "prop", "lines"),
    [
        (
            "Job",
            "taken_over",
            ["[n1.2] connect", "[n1.2] SELECT pg_advisory_unlock(1)", "advisory_lock.py:35"],
        ),
        (
            "AsyncJob",
            "exclusive",
            ["[n1.1] SELECT pg_advisory_unlock_all()", "advisory_lock.py:49"],
        ),
    ],
)
def test_the_bug_of_a_pool_is_shown_and_replays(command, name, prop, lines):
    model = f"{ROOT / 'examples/advisory_lock.py'}:{name}"
    assert command("check", model, "--property", prop, *SMALLEST, "--out", "run.trace") == 12
    assert command("replay", "run.trace", "--model", model, "--out", "run.svg") == 0
    for line in [*lines, "session n1.1 owns advisory lock 1"]:
        assert line in Path("run.svg").read_text(encoding="utf-8")


def test_the_starter_has_only_limits(command):
    assert command("new", "mine", "--store", "postgres") == 2
    assert command("new", "psycopg", "--adapter", "lock", "--store", "postgres") == 2
    assert command("new", "mine", "--adapter", "lock", "--store", "postgres") == 0
    assert command("check", "mine.py", *SMALLEST) == 0
    assert "known limit (lost session)" in command.out
    assert "idle_session_timeout" in command.out

"""Released deep checks keep their verdicts and files. Their scopes, counts and wording may change."""

import json
import shlex

import pytest

from tests.compatibility.frozen import recorded
from tests.tiers.markers import marked

RELEASES = ["8e0d6be5", "1785a50b", "a75c0728"]


@pytest.fixture
def table(release):
    """The output of `check --deep --json --json-trace`, with `--out` for both formats of traces."""
    return recorded(release, "project/deep/table.json")


def key_paths(value, path=""):
    """The path of every key in a JSON value."""
    if isinstance(value, list):
        return {found for item in value for found in key_paths(item, path)}
    if isinstance(value, dict):
        return {
            found
            for key, item in value.items()
            for found in (f"{path}/{key}", *key_paths(item, f"{path}/{key}"))
        }
    return set()


@pytest.mark.release
@pytest.mark.parametrize("release", RELEASES)
def test_the_traces_of_a_stored_table_replay_whole(table, project, command):
    for finding in table["findings"]:
        (project / "embedded.json").write_text(json.dumps(finding["trace"]), encoding="utf-8")
        for file in (*finding["files"], "embedded.json"):
            result = command.json("replay", file, "--model", table["model"])
            assert result["replays"], result["reason"]
            assert result["property"] == finding["property"]
            assert result["steps"] == finding["trace_length"]


@pytest.mark.parametrize("release", RELEASES)
def test_the_commands_of_a_stored_table_repeat_its_findings(table, project, command):
    for finding in table["findings"]:
        _, *arguments = shlex.split(finding["command"])
        assert command(*arguments, "--workers", 1) == 12


@pytest.mark.release
@pytest.mark.parametrize("release", marked(RELEASES, ci=["8e0d6be5"]))
def test_a_new_table_has_the_keys_and_the_violation_of_a_stored_one(table, project, command):
    options = ("--deep", "--workers", 1, "--json-trace", "--out", "new.trace")
    new = command.json("check", table["model"], *options)
    # The changelog's upgrade step for readers of this JSON.
    for finding in new["findings"]:
        finding["scope"].setdefault("links", "auto")
    # The keys inside a trace depend on the run that the search finds.
    promised = {key for key in key_paths(table) if not key.startswith("/findings/trace/")}
    assert promised <= key_paths(new)
    for key in ("deep", "verdict", "exit_code", "checked"):
        assert new[key] == table[key]
    assert new["findings"][0]["property"] == table["findings"][0]["property"]
    assert command("replay", "new.trace", "--model", table["model"]) == 0

"""`splitbrain sweep`."""

import csv
import json
import shlex
from pathlib import Path
from xml.etree import ElementTree

import pytest

SWEEP = "sweep", "ledger", "--property", "majority_is_up", "--requests", "1"
GRID = "--over", "nodes=2..3,5", "--over", "crashes=1,2"
VERDICTS = ["violated", "violated", "holds", "violated", "holds", "holds"]


def test_all_formats_have_the_same_verdicts(project, command):
    assert command(*SWEEP, *GRID, "--out", "g.csv", "--out", "g.svg", "--out", "g.json") == 0
    heading, *rows = (line.split() for line in command.out.splitlines()[:4])
    assert heading == ["nodes", "crashes=1", "crashes=2"]
    assert [verdict for row in rows for verdict in row[1:]] == VERDICTS
    assert [
        r["verdict"] for r in csv.DictReader(Path("g.csv").read_text().splitlines())
    ] == VERDICTS
    texts = [element.text for element in ElementTree.parse("g.svg").iterfind(".//{*}text")]
    assert [text for text in texts if text in VERDICTS] == VERDICTS
    data = json.loads(Path("g.json").read_text())
    assert data == command.json(*SWEEP, *GRID)
    reruns = [command.json(*shlex.split(point["command"])[1:]) for point in data["points"]]
    assert [rerun["verdict"] for rerun in reruns] == VERDICTS


def test_a_rejected_combination_is_invalid_and_a_limit_is_undetermined(project, command):
    data = command.json(*SWEEP, "--over", "crashes=0,1", "--restarts", 1, "--max-states", 2)
    assert [point["verdict"] for point in data["points"]] == ["invalid", "undetermined"]
    assert data["exit_code"] == 20
    command(*SWEEP, "--over", "crashes=0,1", "--restarts", 1, "--max-states", 2)
    assert ["0", "n/a", "(invalid)"] in map(str.split, command.out.splitlines())


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("--over nodes", "NAME=VALUE"),
        ("--over nodes=5..3", "has no value"),
        ("--over nodes=1..999999999999", "more than 10,000 points"),
        ("--over fsinc=true", 'did you mean "fsync"'),
        ("--over nodes=2 --nodes 3", "given twice"),
        ("--over crashes=2 --crashes 1", "given twice"),
        ("--over nodes=2 --out grid.png", "extension"),
    ],
)
def test_usage_errors(arguments, message, project, command):
    assert command(*SWEEP, *arguments.split()) == 2
    assert message in command.err

"""The pages on algorithms name catalogue rows that exist, and their answers are right."""

import re
import runpy
import shlex
import tomllib
from collections import Counter

import pytest

from splitbrain.catalogue.catalogue import read
from splitbrain.loading.registry import installed
from splitbrain.traces.render import render
from tests.support.places import ROOT

PAGES = {page.stem: page.read_text(encoding="utf-8") for page in (ROOT / "docs").rglob("*.md")}
FAMILIES = ("bully", "paxos", "raft", "zab", "atomic-commit")


def test_the_comparison_cites_rows_with_the_verdict_of_their_column():
    catalogues = [read(model) for model in installed() if model.catalogue]
    verdicts = {
        rows.full_name(row): getattr(row, "verdict", "violated")
        for rows in catalogues
        for row in rows.rows
    }
    cited = []
    for table in re.findall(r"(?m)(?:^\|.*\n)+", PAGES["comparison"]):
        heads, *rows = (line.split("|") for line in table.splitlines())
        for head, cell in (pair for row in rows for pair in zip(heads, row, strict=True)):
            expected = "holds" if head.strip() == "holds" else "violated"
            cited += [(name, expected) for name in re.findall(r"`([\w-]+/[\w.-]+)`", cell)]
    assert cited and [(name, verdicts.get(name)) for name, _ in cited] == cited


def test_the_textbook_page_counts_the_published_results():
    text = (ROOT / "examples/textbook/results.toml").read_text(encoding="utf-8")
    results = [row for each in tomllib.loads(text)["algorithm"] for row in each["results"]]
    counts = Counter(row["source"].split()[0] for row in results if row["source"] != "derived")
    stated = re.findall(r"(?m)^\| \[?(\w+)[^|]*\| (\d+) \|", PAGES["textbook"])
    assert {source: int(count) for source, count in stated} == counts
    assert f"reproduce {counts.total()} published results" in PAGES["textbook"]


@pytest.mark.parametrize("page", FAMILIES)
def test_the_diagram_of_an_ordinary_run_is_current(page, tmp_path):
    (name,) = re.findall(r"made from data: ordinary (\w+)", PAGES[page])
    simulation = runpy.run_path(str(ROOT / "docs/runs.py"))[name]()
    simulation.assert_holds()
    render(simulation.trace(), str(tmp_path / "run.svg"))
    (picture,) = (ROOT / "docs").rglob(f"{name}.svg")
    assert (tmp_path / "run.svg").read_bytes() == picture.read_bytes()


@pytest.mark.release
@pytest.mark.parametrize("page", FAMILIES)
def test_the_answers_to_the_exercises(page, command):
    heading, *answers = PAGES[page].rpartition("\n## ")[2].split("<details")
    assert heading.startswith("Exercise") and len(answers) == (1 if page == "bully" else 2)
    for answer in answers:
        checks = re.findall(r"# (\w+)(?:: (.*))?\nsplitbrain (.*)", answer.replace("\\\n", ""))
        assert checks
        for verdict, reason, line in checks:
            (result,) = command.json(*shlex.split(line), "--workers", 1)["properties"]
            assert result["verdict"] == verdict
            assert not reason or reason in result["reason"]

"""The report of `regress --out`."""

import re
from html import unescape
from pathlib import Path

import pytest
from attrs import evolve

from splitbrain.catalogue.catalogue import read
from splitbrain.catalogue.diagrams import MAX_EXPANDED_ROWS, write_diagrams
from splitbrain.catalogue.regression import RowResult
from splitbrain.loading.registry import find
from tests.support import browser as fixtures
from tests.support.cli_samples import write_catalogue, write_model

browser = fixtures.browser
page = fixtures.page
MARKUP = '<script>alert("x")</script>{{7*7}}&amp;'


def bug(system, wrong=(), **changes):
    """A row and its result, without a search."""
    catalogue = read(find(system))
    row = evolve(catalogue.bugs[0], **changes)
    return (catalogue, row), RowResult(catalogue.full_name(row), system, row, 0, wrong=wrong)


def report(folder, *bugs):
    rows, results = zip(*bugs, strict=True)
    write_diagrams(folder, rows, results)
    return (folder / "index.html").read_text(encoding="utf-8")


def text_of(html):
    return " ".join(unescape(re.sub(r"<.*?>", " ", html)).split())


def test_totals_and_unexpected_results_precede_the_systems(tmp_path):
    html = report(tmp_path, bug("bully"), bug("raft"), bug("raft", ("too deep",), name="odd"))
    assert re.findall("<h2>(.*?)</h2>", html) == ["Unexpected results", "bully", "raft"]
    header, unexpected, bully, raft = map(text_of, html.split("<h2>"))
    assert "Rows as expected: 2 of 3. Checked 3 bugs and 0 scopes of 2 models." in header
    assert "totals bad" in html
    assert re.findall(r"\w+/[\w-]+", unexpected) == ["raft/odd"]
    assert "too deep" in unexpected
    assert "not as expected" not in bully
    assert "2 bugs, 0 scopes 1 not as expected" in raft


def test_a_bug_has_its_title_source_and_picture(blessed, command, tmp_path):
    assert command("regress", "--model", blessed, "--jobs", 1, "--out", tmp_path) == 0
    html = (tmp_path / "index.html").read_text(encoding="utf-8")
    assert "totals good" in html
    assert '<img src="ring.RING-1.svg"' in html
    text = text_of(html)
    assert "Two hold the token ring/RING-1 as expected" in text
    assert "Source a made-up ticket, 17" in text
    assert "Violates one_leader in 2 steps Control holds, 7 states" in text
    assert "Scopes ring/three as expected holds, 7 states" in text


def test_a_row_that_could_not_run_claims_no_verdict(tmp_path):
    html = report(tmp_path, bug("raft", ("unknown variant",)))
    assert re.findall("<dt>(.*?)</dt>", html) == ["Source", "Kind"]


def test_markup_stays_text(tmp_path):
    html = report(tmp_path, bug("raft", (MARKUP,), title=MARKUP, source=MARKUP, story=MARKUP))
    assert "<script" not in html
    # The title and the problem are also among the unexpected results.
    assert text_of(html).count(MARKUP) == 6


@pytest.mark.parametrize(
    ("source", "links"),
    [
        (
            "https://a.example/1, (http://b.example/2).",
            ["https://a.example/1", "http://b.example/2"],
        ),
        ("https://a.example/Raft_(algorithm)", ["https://a.example/Raft_(algorithm)"]),
        ('https://a.example/"onclick="x', ["https://a.example/"]),
        ("javascript://alert(1) and raft.go", []),
    ],
)
def test_only_web_addresses_become_links(source, links, tmp_path):
    assert re.findall('href="(.*?)"', report(tmp_path, bug("raft", source=source))) == links


def test_no_file_has_an_absolute_path(command, tmp_path):
    project = tmp_path / "confidential project"
    project.mkdir()
    model = write_model(project)
    write_catalogue(project)
    out = tmp_path / "out"
    assert command("regress", "--model", model, "--jobs", 1, "--out", out) == 30
    texts = {file.name: file.read_text(encoding="utf-8") for file in out.iterdir()}
    assert sorted(texts) == ["index.html", "ring.RING-1.html", "ring.RING-1.svg"]
    assert [name for name, text in texts.items() if "confidential" in text] == []
    assert f"stored at {Path('counterexamples/RING-1.trace')}" in texts["index.html"]


def test_a_problem_loses_the_folders_of_source_files_but_keeps_data(tmp_path):
    html = report(tmp_path, bug("raft", ("/home/ann/lib/tree.py:3: no znode /brokers/ids",)))
    assert ">tree.py:3: no znode /brokers/ids<" in html


@pytest.mark.parametrize(
    ("rows", "other", "expanded"),
    [
        (MAX_EXPANDED_ROWS - 1, "bully", 2),
        (MAX_EXPANDED_ROWS, "bully", 0),
        (MAX_EXPANDED_ROWS, "raft", 1),
    ],
)
def test_only_a_long_report_on_several_systems_is_collapsed(rows, other, expanded, tmp_path):
    html = report(tmp_path, bug(other), *[bug("raft")] * rows)
    assert html.count("<details open>") == expanded


@pytest.mark.release
def test_a_moved_report_works_offline_on_a_phone(blessed, command, page, tmp_path):
    catalogue = tmp_path / "ring.toml"
    catalogue.write_text(catalogue.read_text().replace("made-up", "long" * 50))
    assert command("regress", "--model", blessed, "--jobs", 1, "--out", tmp_path / "out") == 0
    moved = (tmp_path / "out").rename(tmp_path / "moved #1")
    page.set_viewport_size({"width": 360, "height": 700})
    page.goto((moved / "index.html").as_uri())
    page.locator("img").scroll_into_view_if_needed()
    assert (
        page.locator("img").evaluate("image => image.decode().then(() => image.naturalWidth)") > 0
    )
    assert page.evaluate("document.documentElement.scrollWidth") == 360
    page.click("img")
    assert page.url.startswith((moved / "ring.RING-1.html").as_uri())

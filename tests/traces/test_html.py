"""The interactive page of a trace, in a browser."""

import re
import runpy
from xml.etree import ElementTree

import pytest
from attrs import evolve

from splitbrain.traces.naming import rename
from splitbrain.traces.render import render
from tests.support.browser import browser, page  # noqa: F401
from tests.support.places import ROOT
from tests.support.traces_samples import split_brain

MARKUP = "</title></script><img src=x onerror=alert(1)>{{7*7}}\"'&amp;"


@pytest.fixture
def visit(page, tmp_path):  # noqa: F811
    def opened(trace, fragment=""):
        render(trace, tmp_path / "trace.html")
        page.goto((tmp_path / "trace.html").as_uri() + fragment)
        return page

    return opened


def step(tab):
    """The current step, on which the panel, diagram, slider and address must agree."""
    number = int(tab.input_value("#slider"))
    assert tab.locator("h2:visible").inner_text().startswith(f"Step {number}:")
    assert "current" in tab.locator(".row").nth(number).get_attribute("class")
    assert tab.evaluate("location.hash") == f"#step-{number}"
    return number


@pytest.mark.release
def test_stepping(visit):
    tab = visit(split_brain(), "#step-4")
    assert step(tab) == 4
    assert "FOLLOWER → MASTER" in tab.locator(".changed:visible").all_inner_texts()
    assert (
        tab.locator("section:visible li").count() == len(split_brain().steps[4].state.network) > 0
    )
    for key, expected in [("End", 10), ("ArrowRight", 10), ("ArrowLeft", 9), ("Home", 0)]:
        tab.keyboard.press(key)
        assert step(tab) == expected
    tab.fill("#slider", "6")
    tab.press("#slider", "ArrowRight")
    tab.press("#next", "Enter")
    assert step(tab) == 8
    tab.locator(".row").nth(2).click()
    assert step(tab) == 2


@pytest.mark.release
def test_markup_stays_text_in_a_narrow_window(visit):
    trace = evolve(rename(split_brain(), {"n1": MARKUP}), model=MARKUP, reason=f"{MARKUP}\x1b")
    tab = visit(trace, "#step-999")
    tab.set_viewport_size({"width": 360, "height": 700})
    assert tab.evaluate("document.documentElement.scrollWidth") == 360
    assert (tab.locator("img").count(), tab.locator("script").count()) == (0, 1)
    assert MARKUP in tab.title() and MARKUP in tab.text_content("svg")
    assert MARKUP in tab.inner_text("section:visible")
    assert tab.inner_text("header p") == MARKUP + r"\x1b"


@pytest.fixture(scope="module")
def gallery(tmp_path_factory):
    """The pages of the gallery, by model."""
    site = tmp_path_factory.mktemp("site")
    runpy.run_path(str(ROOT / "docs/make_gallery.py"))["write_gallery"](site / "traces")
    links = re.findall(r"\((traces/.*?)\)", (ROOT / "docs/gallery.md").read_text(encoding="utf-8"))
    assert {site / link for link in links} == set(site.glob("traces/*/*"))
    return {file.parent.name: file for file in site.rglob("*.html")}


def test_a_thumbnail_begins_and_ends_with_the_names_of_the_lanes():
    thumbnail = runpy.run_path(str(ROOT / "docs/make_gallery.py"))["thumbnail"]
    svg = ElementTree.fromstring(thumbnail(split_brain()))
    texts = sorted(svg.iterfind("{*}text"), key=lambda text: float(text.get("y")))
    assert [text.text for text in texts[:3] + texts[-3:]] == ["n1", "n2", "n3"] * 2
    height = float(svg.get("height").removesuffix("pt"))
    assert 0 < float(texts[0].get("y")) < 30
    assert height - 30 < float(texts[-1].get("y")) < height


def test_a_cycle_folds_no_message(gallery):
    text = gallery["paxos-election"].read_text(encoding="utf-8")
    assert "flight)" in text and "not delivered: Accept" not in text


@pytest.mark.release
def test_pages_open_at_a_marked_step_and_fit_a_phone(gallery, page):  # noqa: F811
    page.set_viewport_size({"width": 420, "height": 800})
    outside = """all => all.map(each => each.getBoundingClientRect())
        .filter(box => box.left < 0 || box.right > 420.5).length"""
    for file in gallery.values():
        page.goto(file.as_uri())
        assert page.locator(".row.current.marked").count() == 1, file.name
        assert page.evaluate("document.documentElement.scrollWidth") == 420
        page.keyboard.press("0")
        assert page.locator("body *").evaluate_all(outside) == 0, file.name


@pytest.mark.release
def test_four_nodes_share_a_table_and_undelivered_messages_are_folded(gallery, page):  # noqa: F811
    page.goto(gallery["raft-membership"].as_uri() + "#step-12")
    assert page.locator("table:visible").count() == 1
    heads = page.locator("[scope=col]:visible").all_inner_texts()
    assert heads == ["n1 leads", "n2 leads", "n3", "n4"]
    (message,) = page.locator("li:visible").all_inner_texts()
    assert message.startswith("n4 → n2 AppendReply")
    page.click(".folded:visible summary")
    assert page.locator("li:visible").count() > 10
    diagram = page.text_content("svg")
    assert "not delivered: RequestVote to" in diagram and "(in flight)" not in diagram

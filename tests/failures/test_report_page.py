"""`index.html` of an audit, in a browser."""

from pathlib import Path

import pytest

from tests.support import browser as fixtures
from tests.support.systems import write

browser, page = fixtures.browser, fixtures.page
MARKUP = "<img src=x onerror=alert(1)>"


@pytest.fixture
def report(project, command, page):
    write(project, {f"{MARKUP}/ledger.yml": f"{{members: ['{MARKUP}', b, c], sync: no}}\n"})
    assert command("audit", ".", "--jobs", 1, "--out", "out") == 12
    page.set_viewport_size({"width": 360, "height": 640})
    page.goto(Path("out/index.html").absolute().as_uri())
    return page


@pytest.mark.release
def test_the_keyboard_leads_from_a_cell_to_its_line_fix_and_trace(report):
    report.locator("section td a").first.focus()
    report.keyboard.press("Enter")
    finding = report.locator("article:target")
    assert "sync: no" in finding.inner_text() and "set sync to true" in finding.inner_text()
    for key in ("Tab", "Enter", "Tab"):
        report.keyboard.press(key)
    assert finding.locator("img").evaluate("image => image.decode().then(() => image.naturalWidth)")
    report.keyboard.press("Enter")
    report.wait_for_url("**/ledger.html*")


def test_markup_stays_text_and_a_narrow_window_does_not_scroll(report):
    assert MARKUP in report.inner_text("body") and report.locator("img[src=x]").count() == 0
    assert report.evaluate("document.documentElement.scrollWidth") <= 360


@pytest.mark.release
def test_the_summary_counts_verdicts_and_explains_the_scenarios_shown(report):
    assert report.inner_text("h1 + p").startswith("1 violated")
    for key in ("Tab", "Enter"):
        report.keyboard.press(key)
    legend = report.inner_text("body > details")
    assert "any one node stays down" in legend and "power-loss" not in legend
    assert report.evaluate("document.documentElement.scrollWidth") <= 360

"""The interactive page of a trace, in a browser."""

import pytest
from attrs import evolve

from splitbrain.traces.naming import rename
from splitbrain.traces.render import render
from tests.support.browser import browser, page  # noqa: F401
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


@pytest.mark.extended
def test_stepping(visit):
    tab = visit(split_brain(), "#step-4")
    assert step(tab) == 4
    assert "FOLLOWER → MASTER" in tab.locator(".changed:visible td").all_inner_texts()
    assert tab.locator("li:visible").count() == len(split_brain().steps[4].state.network) > 0
    for key, expected in [("End", 10), ("ArrowRight", 10), ("ArrowLeft", 9), ("Home", 0)]:
        tab.keyboard.press(key)
        assert step(tab) == expected
    tab.fill("#slider", "6")
    tab.press("#slider", "ArrowRight")
    tab.press("#next", "Enter")
    assert step(tab) == 8
    tab.locator(".row").nth(2).click()
    assert step(tab) == 2


@pytest.mark.extended
def test_markup_stays_text_in_a_narrow_window(visit):
    trace = evolve(rename(split_brain(), {"n1": MARKUP}), model=MARKUP, reason=f"{MARKUP}\x1b")
    tab = visit(trace, "#step-999")
    tab.set_viewport_size({"width": 360, "height": 700})
    assert tab.evaluate("document.documentElement.scrollWidth") == 360
    assert (tab.locator("img").count(), tab.locator("script").count()) == (0, 1)
    assert MARKUP in tab.title() and MARKUP in tab.text_content("svg")
    assert MARKUP in tab.inner_text("section:visible")
    assert tab.inner_text("header p") == MARKUP + r"\x1b"

"""The page of a trace fits its diagram to the window on request, and zooms."""

from splitbrain import Simulation
from splitbrain.models.raft.model import Raft
from splitbrain.traces.render import render
from tests.support.browser import browser, page  # noqa: F401


def test_six_lanes_fit_on_request_until_the_user_zooms_in(page, tmp_path):  # noqa: F811
    sim = Simulation(Raft(nodes=6, terms=1))
    sim.run_until_quiescent()
    render(sim.trace(), tmp_path / "run.html")
    page.set_viewport_size({"width": 1440, "height": 900})
    page.goto((tmp_path / "run.html").as_uri())

    def clipped():
        return page.evaluate("diagram.scrollWidth - diagram.clientWidth")

    assert clipped() > 0
    page.keyboard.press("0")
    assert clipped() == 0
    page.keyboard.press("+")
    once = clipped()
    page.click("#zoom-in")
    assert 0 < once < clipped()
    page.click("#fit")
    assert clipped() == 0

"""The explorer in Chromium."""

import subprocess
import sys
from contextlib import ExitStack, contextmanager

import pytest

from splitbrain.cli.main import run
from splitbrain.traces.formats import schedule
from tests.support.browser import LOOPBACK_ONLY, launched
from tests.support.places import ROOT

pytest.importorskip("playwright.sync_api")

TWO_LEADERS = [
    "partition: n1 n2 | n3",
    "n2 suspect",
    "n1 suspect",
    "n2 ask_around",
    "n2 nobody_answers",
]
MARKUP = "</script><img src=x onerror=alert(1)>{{7*7}}&amp;"
MODEL = f"""
from attrs import evolve, frozen
from splitbrain import Id, Outcome, Protocol, Send, invariant, timeout, upon

@frozen
class Say:
    text: str

@frozen
class Node:
    id: Id
    heard: str = ""
    count: int = 0

@invariant()
def silent(views):
    '''{MARKUP}'''
    return not any(view.heard for view in views) or {MARKUP!r}

@invariant()
def anything(views):
    '''Always true.'''
    return True

@frozen
class Marked(Protocol):
    name: str = ""
    properties = (silent, anything)

    def initial(self, id):
        return Node(id)

    @timeout()
    def speak(self, s):
        sends = [Send(s.id, Say({MARKUP!r}))]
        return Outcome(evolve(s, count=s.count + 1), sends, note={MARKUP!r})

    @upon(Say)
    def hear(self, s, msg):
        return Outcome(evolve(s, heard=msg.text))
"""


@contextmanager
def serving(*arguments):
    """Run `splitbrain explore`, and yield its address."""
    program = "from splitbrain.cli.main import main; main()"
    command = [sys.executable, "-c", program, "explore", *arguments, "--no-browser"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, encoding="utf-8") as server:
        try:
            url = server.stdout.readline().strip()
            assert url, f"explore: exit code {server.wait()}"
            yield url
        finally:
            server.kill()


@pytest.fixture(scope="module")
def browser():
    with launched(LOOPBACK_ONLY) as chromium:
        yield chromium


@pytest.fixture
def explore(browser):
    """Opens a tab. The test fails on a script error or a request to another address."""
    problems = []
    with ExitStack() as stack:

        def opened(*arguments):
            url = stack.enter_context(serving(*map(str, arguments)))
            tab = browser.new_page(viewport={"width": 1440, "height": 900})
            stack.callback(tab.close)
            tab.set_default_timeout(180_000)
            tab.on("pageerror", lambda error: problems.append(error))
            tab.on(
                "request", lambda r: r.url.startswith(url.split("?")[0]) or problems.append(r.url)
            )
            tab.goto(url)
            return settled(tab)

        yield opened
    assert problems == []


def settled(tab):
    tab.wait_for_selector("body[aria-busy=false]")
    return tab


def leaders(tab):
    return tab.locator("caption:has(.leads)").all_inner_texts()


class Mouse:
    def __init__(self, tab):
        self.tab = tab

    def take(self, label):
        self.tab.locator("#choices").get_by_role("button", name=label).click()
        settled(self.tab)

    def press(self, name):
        self.tab.get_by_text(name, exact=True).click()
        settled(self.tab)


class Keyboard(Mouse):
    def _reach(self, text, key):
        for _ in range(40):
            focused = self.tab.evaluate("document.activeElement.closest('a, button')?.textContent")
            if (focused or "").startswith(text):
                self.tab.keyboard.press("Enter")
                settled(self.tab)
                return
            self.tab.keyboard.press(key)
        raise AssertionError(f"{key} does not reach {text}")

    def take(self, label):
        self._reach(label, "ArrowDown")

    def press(self, name):
        self._reach(name, "Tab")


@pytest.mark.release(ci=1)
@pytest.mark.parametrize("device", [Mouse, Keyboard])
def test_two_leaders_another_branch_a_search_and_its_replay(explore, device, tmp_path, capsys):
    tab = explore("bully", "--set", "votes=off")
    user = device(tab)
    for label in TWO_LEADERS:
        user.take(label)
    assert leaders(tab) == ["n2 leads", "n3 leads"]
    user.press("Undo")
    user.press("Undo")
    assert leaders(tab) == ["n3 leads"] and tab.url.endswith("@3")
    user.take("n3 ping")
    assert tab.inner_text("#position") == "4 of 4"
    user.press("Find a violation from here")
    tab.wait_for_selector("#status:has-text('election_safety is violated after')")
    assert tab.locator("svg .ring").count() == 2
    with tab.expect_download() as download:
        user.press(".trace")
    download.value.save_as(tmp_path / "run.trace")
    assert schedule.read(tmp_path / "run.trace").steps[3].startswith("n3 ping")
    assert run(["replay", str(tmp_path / "run.trace")]) == 0
    assert "confirm the result for election_safety" in capsys.readouterr().out
    user.press("Step 4: n2 ask_around, and 1 more")
    assert tab.inner_text("#position") == "5 of 5"


def test_shortcuts_the_filter_and_the_address(explore):
    tab = explore("bully", "--set", "votes=off")
    tab.keyboard.press("/")
    # Typed without waiting for the page.
    tab.keyboard.type("".join(f"{label}\n" for label in TWO_LEADERS))
    assert leaders(settled(tab)) == ["n2 leads", "n3 leads"]
    for key in "Escape", "q":
        tab.keyboard.press(key)
    assert "quiescent" in settled(tab).inner_text("#status") and leaders(tab) == ["n2 leads"]
    for key in "Home", "ArrowRight", "ArrowRight":
        tab.keyboard.press(key)
    position = settled(tab).inner_text("#position")
    tab.reload()
    assert settled(tab).inner_text("#position") == position and position.startswith("2 of")
    tab.goto(tab.url.split("#")[0] + "#0.77")
    tab.wait_for_selector("#status:has-text('step 1 of the address is not enabled')")


def test_markup_stays_text_and_a_search_can_be_cancelled(explore, tmp_path):
    (tmp_path / "marked.py").write_text(MODEL)
    tab = explore(tmp_path / "marked.py", "--set", f"name={MARKUP}")
    user = Mouse(tab)
    for label in "n1 speak", "n2 speak", "n1 Say":
        user.take(label)
    for part in "#scope", "#choices", "#messages", "#properties", "#processes", "#status":
        assert MARKUP in tab.text_content(part), part
    assert "<img src=x" in tab.text_content("svg")
    assert (tab.locator("img").count(), tab.locator("script").count()) == (0, 1)
    # The other property holds in infinitely many states.
    for _ in range(2):
        user.press("Find a violation from here")
        tab.wait_for_selector(r"#status:text-matches('[1-9][0-9,]* states, depth')")
        user.press("Cancel the search")
        tab.wait_for_selector("#status:has-text('Cancelled after')")
    user.take("n3 speak")
    assert tab.inner_text("#position") == "4 of 4"


def test_a_trace_opens_at_its_end_with_its_claim(explore):
    tab = explore(ROOT / "models/bully/counterexamples/crashed-leader-never-replaced.trace")
    assert tab.inner_text("#position") == "1 of 1"
    assert "unreachable after step 1" in tab.text_content("svg")


def test_a_configuration_names_the_lanes(explore):
    tab = explore("elasticsearch", "--config", ROOT / "examples/elasticsearch-unsafe.yml")
    assert tab.locator("#lanes b").all_text_contents() == ["es-1", "es-2", "es-3"]


def test_a_long_run_loads_as_it_scrolls_and_fits_on_request(explore):
    tab = explore("raft", "--nodes", 6, "--set", "terms=8")
    Mouse(tab).press("Run until quiescent")
    assert tab.locator("text.step:text-is('1')").count() == 0
    tab.evaluate("diagram.scrollTop = 0")
    tab.wait_for_selector("text.step:text-is('1')")
    assert tab.evaluate("diagram.scrollWidth > diagram.clientWidth")
    Mouse(tab).press("Fit")
    assert tab.evaluate("diagram.scrollWidth == diagram.clientWidth")

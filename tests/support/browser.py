"""An offline Chromium for tests of HTML output. They are skipped if it is not installed."""

from contextlib import contextmanager
from shutil import which

import pytest

#: Chromium's arguments for opening local files without any background traffic.
OFFLINE = (
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-gpu",
    "--disable-quic",
    "--disable-sync",
    "--host-resolver-rules=MAP * ~NOTFOUND",
    "--no-first-run",
    "--no-proxy-server",
)
#: The same, for pages that a local server provides.
LOOPBACK_ONLY = tuple(arg.replace("~NOTFOUND", "~NOTFOUND, EXCLUDE 127.0.0.1") for arg in OFFLINE)


@contextmanager
def launched(arguments):
    api = pytest.importorskip("playwright.sync_api")
    program = (
        which("chromium") or which("google-chrome") or pytest.skip("Chromium is not installed")
    )
    with api.sync_playwright() as playwright:
        yield playwright.chromium.launch(executable_path=program, args=arguments)


@pytest.fixture(scope="module")
def browser():
    with launched(OFFLINE) as chromium:
        yield chromium


@pytest.fixture
def page(browser):
    """A tab. The test fails on a script error, a console message or a network request."""
    tab, problems = browser.new_page(offline=True), []
    tab.set_default_timeout(180_000)
    for event in ("pageerror", "console"):
        tab.on(event, lambda problem: problems.append(problem))
    tab.on("request", lambda r: r.url.startswith("file:") or problems.append(r.url))
    yield tab
    tab.close()
    assert problems == []

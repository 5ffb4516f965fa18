"""`python -m benchmarks.audit_page`: how long Chromium takes to open the report of an audit."""

import sys
from pathlib import Path
from shutil import which
from statistics import median
from tempfile import TemporaryDirectory
from time import perf_counter

import click
from playwright.sync_api import Browser, sync_playwright

from benchmarks.chromium import OFFLINE
from benchmarks.running import run
from benchmarks.tools import ROOT

_CLUSTER = ROOT / "examples/infrastructure/search/docker-compose.yml"
_NEXT_FRAME = "new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))"
_ROUNDS = 5
_VIOLATED = 12


@click.command()
def main() -> None:
    """Time reports of 1 and 100 misconfigured clusters, from navigation to the first frame."""
    program = which("chromium") or which("google-chrome")
    if program is None:
        raise click.ClickException("chromium is not on the PATH")
    with TemporaryDirectory() as root, sync_playwright() as playwright:
        pages = {count: _report(Path(root, str(count)), count) for count in (1, 100)}
        browser = playwright.chromium.launch(executable_path=program, args=OFFLINE)
        times = {n: [_open(browser, page, n) for _ in range(_ROUNDS)] for n, page in pages.items()}
    click.echo("| clusters | median s | slowest s | ratio |\n| ---: | ---: | ---: | ---: |")
    for count, seconds in times.items():
        ratio = median(seconds) / median(times[1])
        click.echo(f"| {count} | {median(seconds):.2f} | {max(seconds):.2f} | {ratio:.1f} |")


def _report(folder: Path, count: int) -> Path:
    for number in range(count):
        project = folder / f"shop{number}"
        project.mkdir(parents=True)
        text = _CLUSTER.read_text(encoding="utf-8").replace("search-", f"{project.name}-")
        (project / _CLUSTER.name).write_text(
            text.replace("name: search", f"name: {project.name}"), encoding="utf-8"
        )
    program = "from splitbrain.cli.main import main; main()"
    ran = run([sys.executable, "-c", program, "audit", ".", "--jobs", "1", "--out", "out"], folder)
    if ran.code != _VIOLATED:
        raise click.ClickException(f"audit: exit code {ran.code}\n{ran.err}")
    return folder / "out/index.html"


def _open(browser: Browser, page: Path, count: int) -> float:
    with browser.new_context(offline=True) as context:
        tab = context.new_page()
        start = perf_counter()
        tab.goto(page.as_uri())
        tab.evaluate(_NEXT_FRAME)
        seconds = perf_counter() - start
        if tab.locator("section:has(img)").count() != count:
            raise click.ClickException(f"the report does not show {count} violated clusters")
    return seconds


if __name__ == "__main__":
    main()

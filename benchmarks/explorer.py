"""`python -m benchmarks.explorer`: how long a step takes to appear in the explorer."""

import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from random import Random
from shutil import which
from statistics import median, quantiles

import click
import psutil
from playwright.sync_api import Browser, sync_playwright

from benchmarks.chromium import LOOPBACK_ONLY

STEPS, SAMPLED = 200, 20
#: Milliseconds for which the pointer rests on a step before the click, which lets the page prefetch.
RESTS = 0, 200
#: A scope in which a run can have that many steps.
SCOPE = "raft --nodes 5 --set terms=30 --requests 30 --crashes 3 --restarts 3 --partitions 3"
#: Clicks a step, and waits until its result is painted. Deliveries are preferred, as in `simulate`.
_STEP = """async ([kind, choice, rest]) => {
  const groups = [...document.querySelectorAll("#choices section")];
  const pick = (items, share) => items[Math.floor(share * items.length)];
  const group = kind < 0.8 ? groups[0] : pick(groups, (kind - 0.8) * 5);
  const button = pick(group.querySelectorAll("[data-step]"), choice);
  if (rest) button.dispatchEvent(new PointerEvent("pointerover", { bubbles: true }));
  await new Promise((rested) => setTimeout(rested, rest));
  const start = performance.now();
  button.click();
  await queue;
  await new Promise((painted) => requestAnimationFrame(() => setTimeout(painted)));
  return performance.now() - start;
}"""


@contextmanager
def serving(*arguments: str) -> Iterator[str]:
    """Run `splitbrain explore`, and yield its address."""
    program = "from splitbrain.cli.main import main; main()"
    command = [sys.executable, "-c", program, "explore", *arguments, "--no-browser"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, encoding="utf-8") as server:
        try:
            assert server.stdout is not None
            url = server.stdout.readline().strip()
            if not url:
                raise click.ClickException(f"explore: exit code {server.wait()}")
            yield url
        finally:
            server.kill()


@click.command()
def main() -> None:
    """Click 200 random steps of five-node Raft, and time each from the click to the next frame."""
    program = which("chromium") or which("google-chrome")
    if program is None:
        raise click.ClickException("chromium is not on the PATH")
    click.echo("| pointer rests, ms | steps | median ms | 95th percentile | CPU ms | ratio |")
    click.echo("| ---: | --- | ---: | ---: | ---: | ---: |")
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=program, args=LOOPBACK_ONLY)
        for rest in RESTS:
            times, cpu = _measure(browser, rest)
            for first, last in (0, STEPS), (STEPS - SAMPLED, STEPS):
                part = times[first:last]
                ratio = median(part) / median(times[:SAMPLED])
                high = quantiles(part, n=20, method="inclusive")[-1]
                mean = 1000 * (cpu[last] - cpu[first]) / len(part)
                figures = f"{median(part):.0f} | {high:.0f} | {mean:.0f} | {ratio:.1f}"
                click.echo(f"| {rest} | {first + 1} to {last} | {figures} |")
    click.echo(f"load average: {psutil.getloadavg()[0]:.1f}")


def _measure(browser: Browser, rest: int) -> tuple[list[float], list[float]]:
    """The milliseconds of each step, and the CPU seconds of server and page before each."""
    random = Random(0)
    with serving(*SCOPE.split()) as url:
        server = next(
            child for child in psutil.Process().children() if "explore" in child.cmdline()
        )
        page = browser.new_page(viewport={"width": 1440, "height": 900})
        page.goto(url)
        page.wait_for_selector("[data-step]")
        session = page.context.new_cdp_session(page)
        session.send("Performance.enable", {"timeDomain": "threadTicks"})

        def used() -> float:
            metrics = session.send("Performance.getMetrics")["metrics"]
            in_page = next(each["value"] for each in metrics if each["name"] == "TaskDuration")
            return float(in_page + sum(server.cpu_times()[:2]))

        times, cpu = [], [used()]
        for _ in range(STEPS):
            times.append(page.evaluate(_STEP, [random.random(), random.random(), rest]))
            cpu.append(used())
        if page.inner_text("#position") != f"{STEPS} of {STEPS}":
            raise click.ClickException(f"the run ended early: {page.inner_text('#status')}")
        page.close()
    return times, cpu


if __name__ == "__main__":
    main()

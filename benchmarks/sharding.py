"""`python -m benchmarks.sharding`: the cost of `--spill` and `--cluster` relative to memory."""

import json
import os
import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import nullcontext, suppress
from operator import attrgetter
from tempfile import TemporaryDirectory
from time import sleep
from typing import Any, NamedTuple

import click
import psutil

from benchmarks.isolated_ray import PYTHON, cluster_of, is_isolated, isolated
from benchmarks.running import run
from benchmarks.tools import ROOT

_CHECK = (sys.executable, "-c", "from splitbrain.cli.main import main; main()", "check", "--json")
WORKLOADS = {
    "two-phase": "benchmarks/models/two_phase.py:TwoPhase --nodes 9 --property consistent",
    "election": "benchmarks/models/raft_election.py:RaftElection --nodes 5 --set max_term=3",
}
#: The state limit of a measured search, and of one that ends just after it has moved to Ray.
_MAX_STATES, _START_UP = 20_000_000, 600_000
_ROUNDS = 3
#: Seconds before each run. Memory that a process has just freed is cheaper to use again, and a search
#: on Ray cannot profit from that, because Ray starts first.
_PAUSE = 4


class Cost(NamedTuple):
    """cpu: seconds of all processes. peak: bytes of the first. wire: bytes over the network."""

    cpu: float
    peak: int
    wire: int
    report: dict[str, Any]


#: Runs a workload up to a number of states.
Measure = Callable[[str, int], Cost]


def _cpu_times() -> dict[int, float]:
    times = {}
    for process in psutil.Process().children(recursive=True):
        with suppress(psutil.Error):
            times[process.pid] = sum(process.cpu_times()[:2])
    return times


def _bytes_sent() -> int:
    return sum(counters.bytes_sent for counters in psutil.net_io_counters(pernic=True).values())


def _measure(workload: str, states: int, *options: str) -> Cost:
    """Run a check. Ray's processes are sampled, because their parents do not wait for them."""
    command = [*_CHECK, *WORKLOADS[workload].split(), f"--max-states={states}", *options]
    before, after, sent = _cpu_times(), dict[int, float](), _bytes_sent()
    with ThreadPoolExecutor() as pool:
        future = pool.submit(run, command, ROOT)
        while wait([future], 0.05).not_done:
            after |= _cpu_times() if "--cluster" in options else {}
    ran = future.result()
    report = json.loads(ran.out)
    if report.get("stopped_by", "error") not in (None, "states"):
        raise click.ClickException(f"{workload} {options}: {report.get('stopped')}\n{ran.err}")
    cpu = sum(seconds - before.get(pid, 0) for pid, seconds in after.items()) or ran.cpu
    return Cost(cpu, ran.peak, _bytes_sent() - sent, report)


def _on_embedded(workload: str, states: int) -> Cost:
    return _measure(workload, states, "--workers", "2", "--cluster", "local")


def _on_two_nodes(workload: str, states: int) -> Cost:
    # Each check needs a new cluster: only the first one finds its worker processes already started.
    with cluster_of(1, 1) as cluster:
        return _measure(workload, states, "--workers", "1", "--cluster", cluster.address)


def _print_row(workload: str, mode: str, cost: Cost, memory: Cost, start_up: float = 0) -> None:
    if any(cost.report[key] != memory.report[key] for key in ("distinct", "transitions", "depth")):
        raise click.ClickException(f"{workload}, {mode}: the counts differ from those in memory")
    states = cost.report["distinct"]
    cells = (
        workload, mode, f"{cost.cpu:.1f}", f"{start_up:.1f}" if start_up else "",
        f"{(cost.cpu - start_up) / memory.cpu:.2f}", "" if start_up else str(cost.peak >> 20),
        f"{cost.report['stored_bytes'] / states:.0f}", f"{cost.wire / states:.0f}" if start_up else "",
    )  # fmt: skip
    click.echo(f"| {' | '.join(cells)} |")


def _in_memory(workload: str, states: int) -> Cost:
    return _measure(workload, states, "--workers", "1")


def _on_disk(workload: str, limit: int) -> Cost:
    with TemporaryDirectory() as directory:
        options = "--workers", "1", "--spill", directory, "--max-memory", str(limit)
        return _measure(workload, _MAX_STATES, *options)


def _round(workload: str, clusters: dict[str, Measure]) -> dict[tuple[str, int], Cost]:
    """Run each mode once. The costs are keyed by mode and state limit."""
    costs = {}
    for mode, measure in {"memory": _in_memory, **clusters}.items():
        for states in (_START_UP, _MAX_STATES) if clusters else (_MAX_STATES,):
            sleep(_PAUSE)
            costs[mode, states] = measure(workload, states)
    sleep(_PAUSE)
    costs["disk", _MAX_STATES] = _on_disk(workload, costs["memory", _MAX_STATES].peak // 4)
    return costs


def _compare(workload: str, with_ray: bool) -> None:
    clusters: dict[str, Measure] = {}
    if with_ray:
        clusters = {"Ray, embedded": _on_embedded, "Ray, 2 nodes": _on_two_nodes}
    rounds = [_round(workload, clusters) for _ in range(_ROUNDS)]
    least = {key: min((costs[key] for costs in rounds), key=attrgetter("cpu")) for key in rounds[0]}
    for mode in ("memory", "disk", *clusters):
        is_ray = mode in clusters
        start_up = least[mode, _START_UP].cpu - least["memory", _START_UP].cpu if is_ray else 0
        _print_row(workload, mode, least[mode, _MAX_STATES], least["memory", _MAX_STATES], start_up)


@click.command()
@click.option("--ray", "with_ray", is_flag=True, help="Include Ray, in a network namespace.")
@click.argument("workloads", nargs=-1, type=click.Choice(list(WORKLOADS)))
def main(with_ray: bool, workloads: tuple[str, ...]) -> None:
    """Print a Markdown table. Run `splitbrain warmup` first."""
    if with_ray and not is_isolated():
        os.execvp(PYTHON[0], [*PYTHON, "-m", "benchmarks.sharding", *sys.argv[1:]])
    click.echo(
        "| workload | mode | CPU s | start-up s | ratio | peak MB | stored B/state | wire B/state |\n"
        f"| --- | --- |{' ---: |' * 6}"
    )
    with isolated() if with_ray else nullcontext():
        for workload in workloads or WORKLOADS:
            _compare(workload, with_ray)


if __name__ == "__main__":
    main()

"""First checks of shipped models with their default properties, up to a fixed number of states."""

import json
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from benchmarks.floors import SMALL_CHECK_GAIN, Floor
from benchmarks.measuring import ratio
from benchmarks.report import MB, Grid
from benchmarks.running import Ran, run
from benchmarks.tools import COMMAND, ROOT, ToolError, uncached

FAULTS = "--crashes 1 --restarts 1 --partitions 1 --requests 1"
CHECKS = (
    "raft --nodes 5 --max-states 1000000",
    "raft --nodes 5 --symmetry --max-states 300000",
    f"kraft {FAULTS} --max-states 1000000",
    "eureka --nodes 3 --max-states 150000",
    "zab --nodes 5 --max-states 1000000",
    f"redis-sentinel {FAULTS} --max-states 6000000",
)
#: Searches that take one worker more than ten seconds.
LONG = ("raft --nodes 5 --max-states 20000000", "raft --nodes 5 --symmetry --max-states 4000000")
PROJECTED_CORES = 8
#: A user's model that is so small that fixed costs dominate. Short runs vary, so it has more rounds.
SMALL, SMALL_ROUNDS = "examples/majority_vote.py", 5


def shipped(repeat: int, before: Path | None) -> Grid:
    """One row per check. before: the Python of another version, which runs once."""
    columns = ["splitbrain check ...", "CPU s", "states per CPU s", "peak MB"]
    columns += ["speed-up", "peak MB before", "same counts"] if before else []
    rows = []
    for arguments in CHECKS:
        then = [_check(arguments, before)] if before else []
        now = [_check(arguments) for _ in range(repeat)]
        best = min(now, key=lambda ran: ran.cpu)
        rate = _counts(best)[0] / best.cpu
        row = [f"`{arguments}`", f"{best.cpu:.1f}", f"{rate:,.0f}", f"{best.peak / MB:,.0f}"]
        if then:
            gain = ratio([then[0].cpu] * repeat, [ran.cpu for ran in now])
            row += [str(gain), f"{then[0].peak / MB:,.0f}", str(_counts(best) == _counts(then[0]))]
        rows.append(tuple(row))
    return Grid("Shipped models, one worker", tuple(columns), tuple(rows), ("",) * len(rows))


def small_check(before: Path) -> tuple[Grid, Floor]:
    """The CPU time of a small check, in turn with the version that is installed for `before`."""

    def cpu(python: Path | None) -> float:
        command = [str(python or sys.executable), "-c", COMMAND, "check", SMALL]
        ran = run(uncached(command, python), ROOT)
        if ran.code:
            raise ToolError(f"{command[0]}: check {SMALL}: exit {ran.code}: {ran.err}")
        return ran.cpu

    # The first round may compile bytecode, and is discarded.
    _, *rounds = [(cpu(None), cpu(before)) for _ in range(1 + SMALL_ROUNDS)]
    now, then = zip(*rounds, strict=True)
    gain = ratio(then, now)
    columns = "splitbrain check ...", "CPU s", "earlier version, CPU s", "speed-up"
    row = f"`{SMALL}`", f"{min(now):.2f}", f"{min(then):.2f}", str(gain)
    floor = Floor(SMALL, "CPU time before / now", SMALL_CHECK_GAIN, gain)
    return Grid("A small model", columns, (row,), ("",)), floor


def long_searches(repeat: int, with_bound: bool) -> Grid:
    """The gain from a second worker. Its upper bound is the gain of two independent searches."""
    columns = ["splitbrain check ...", "one worker, s", "two workers, s", "speed-up"]
    columns += [f"projected speed-up on {PROJECTED_CORES} cores"]
    columns += ["speed-up of two separate searches"] if with_bound else []
    rows = []
    for arguments in LONG:
        rounds = []
        paths = []
        for _ in range(repeat):
            rounds.append((_check(arguments), _check(arguments, workers=2)))
            # Those checks have compiled the kernels.
            paths.append(_critical_path(arguments))
        if any(_counts(one) != _counts(two) for one, two in rounds):
            raise ToolError(f"{arguments}: the counts depend on the number of workers")
        ones, twos = ([ran.seconds for ran in runs] for runs in zip(*rounds, strict=True))
        row = [f"`{arguments}`", f"{min(ones):.2f}", f"{min(twos):.2f}", str(ratio(ones, twos))]
        row.append(str(ratio([one.cpu for one, _ in rounds], paths)))
        if with_bound:
            with ThreadPoolExecutor(2) as pool:
                both = max(ran.seconds for ran in pool.map(_check, [arguments] * 2))
            row.append(f"{2 * min(ones) / both:.2f}")
        rows.append(tuple(row))
    return Grid("Two workers on long searches", tuple(columns), tuple(rows), ("",) * len(rows))


def _critical_path(arguments: str) -> float:
    options = [*arguments.split(), f"--workers={PROJECTED_CORES}", "--json", "--no-cache"]
    ran = run([sys.executable, "-m", "benchmarks.critical_path", "check", *options], ROOT)
    if ran.code not in (0, 20):
        raise ToolError(f"{arguments}: exit {ran.code}: {ran.err}")
    return float(json.loads(ran.out.splitlines()[-1])["path"])


def _check(arguments: str, before: Path | None = None, workers: int = 1) -> Ran:
    start = [str(before or sys.executable), "-c", COMMAND]
    run([*start, "warmup"], ROOT)
    command = [*start, "check", *arguments.split(), f"--workers={workers}", "--json"]
    ran = run(uncached(command, before), ROOT)
    if ran.code not in (0, 20):
        raise ToolError(f"{arguments}: exit {ran.code}: {ran.err}")
    return ran


def _counts(ran: Ran) -> tuple[int, int]:
    report = json.loads(ran.out)
    return report["distinct"], report["transitions"]

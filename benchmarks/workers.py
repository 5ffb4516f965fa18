"""The gain from further workers on long searches."""

import json
import sys
from concurrent.futures import ThreadPoolExecutor

from benchmarks.measuring import ratio
from benchmarks.report import Grid
from benchmarks.running import Ran, run
from benchmarks.tools import COMMAND, ROOT, ToolError

#: Searches that take one worker more than ten seconds.
LONG = (
    "raft --nodes 5 --no-reduce --max-states 20000000",
    "raft --nodes 5 --no-reduce --symmetry --max-states 4000000",
)


def long_searches(repeat: int) -> Grid:
    """The gain from a second worker. Its upper bound is the gain of two independent searches."""
    columns = ["splitbrain check ...", "one worker, s", "two workers, s", "speed-up"]
    columns.append("speed-up of two separate searches")
    rows = []
    for arguments in LONG:
        rounds = [(_check(arguments), _check(arguments, workers=2)) for _ in range(repeat)]
        if any(_counts(one) != _counts(two) for one, two in rounds):
            raise ToolError(f"{arguments}: the counts depend on the number of workers")
        ones, twos = ([ran.seconds for ran in runs] for runs in zip(*rounds, strict=True))
        row = [f"`{arguments}`", f"{min(ones):.2f}", f"{min(twos):.2f}", str(ratio(ones, twos))]
        with ThreadPoolExecutor(2) as pool:
            both = max(ran.seconds for ran in pool.map(_check, [arguments] * 2))
        row.append(f"{2 * min(ones) / both:.2f}")
        rows.append(tuple(row))
    return Grid("Two workers on long searches", tuple(columns), tuple(rows), ("",) * len(rows))


def _check(arguments: str, workers: int = 1) -> Ran:
    start = [sys.executable, "-c", COMMAND]
    run([*start, "warmup"], ROOT)
    command = [*start, "check", *arguments.split(), f"--workers={workers}", "--json"]
    ran = run(command, ROOT)
    if ran.code not in (0, 20):
        raise ToolError(f"{arguments}: exit {ran.code}: {ran.err}")
    return ran


def _counts(ran: Ran) -> tuple[int, int]:
    report = json.loads(ran.out)
    return report["distinct"], report["transitions"]

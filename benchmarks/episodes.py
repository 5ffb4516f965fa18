"""The speed of the search by episodes: `python -m benchmarks.episodes [--before PYTHON]`.

It hunts in the repaired twins of the published errors, so that no finding ends a run. The figures are
those of the whole command, which also starts Python and takes some walks. Both cores must be idle.
"""

import argparse
import json
import sys
from statistics import geometric_mean
from typing import NamedTuple

from benchmarks.errata.__main__ import SETS, Row
from benchmarks.running import run


class Speed(NamedTuple):
    """The episodes of one hunt."""

    per_cpu_second: float
    per_second: float


def speed_of(python: str, row: Row, workers: int, seconds: int) -> Speed:
    model = f"{row.file}:{row.repaired}"
    options = ["--search=hunt", f"--time-limit={seconds}", f"--workers={workers}", "--json"]
    ran = run([python, "-m", "splitbrain", "check", model, *row.options, *options], row.file.parent)
    episodes = json.loads(ran.out)["tallies"]["episodes"]
    return Speed(episodes / ran.cpu, episodes / ran.seconds)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--before", metavar="PYTHON", help="compare with its version of splitbrain")
    parser.add_argument("--seconds", type=int, default=20, help="the time limit of each hunt")
    args = parser.parse_args()
    speed_ups = []
    gains = []
    for row in SETS["published"]:
        alone = speed_of(sys.executable, row, 1, args.seconds)
        together = speed_of(sys.executable, row, 2, args.seconds)
        speed_ups.append(together.per_second / alone.per_second)
        line = f"{row.file.name:15} {alone.per_cpu_second:7,.0f} episodes per CPU second"
        line += f"; two workers {speed_ups[-1]:.2f}"
        if args.before:
            before = speed_of(args.before, row, 1, args.seconds)
            gains.append(alone.per_cpu_second / before.per_cpu_second)
            line += f"; over the other version {gains[-1]:.2f}"
        print(line, flush=True)
    print(f"two workers, geometric mean: {geometric_mean(speed_ups):.2f}")
    if gains:
        print(f"over the other version, geometric mean: {geometric_mean(gains):.2f}")


if __name__ == "__main__":
    main()

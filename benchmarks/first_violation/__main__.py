"""The CPU time to the first violation, against Stateright: `python -m benchmarks.first_violation`.

The searches run in turn, each with one worker. A simulation runs once for each seed. The other
searches are deterministic, and run once.
"""

import argparse
import shutil
import sys
from pathlib import Path

from benchmarks.first_violation.measuring import Row, attempt, table
from benchmarks.first_violation.modes import MODES, PlainCheck
from benchmarks.first_violation.problems import PROBLEMS
from benchmarks.report import markdown
from benchmarks.running import Limits
from benchmarks.tools import ToolError


def parse_arguments() -> argparse.Namespace:
    models = [problem.name for problem in PROBLEMS]
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--models", nargs="+", choices=models, default=models)
    parser.add_argument("--modes", nargs="+", choices=[*MODES], default=[*MODES])
    parser.add_argument("--seeds", nargs="+", type=int, default=[0, 1, 2])
    parser.add_argument("--seconds", type=float, default=120, help="the CPU time of each search")
    parser.add_argument("--gigabytes", type=float, default=8, help="its resident memory")
    parser.add_argument(
        "--before",
        type=Path,
        metavar="PYTHON",
        help="also run the version of splitbrain that is installed for this Python",
    )
    args = parser.parse_args()
    if args.modes != ["check"] and not shutil.which("cargo"):
        parser.error("cargo is not installed: install it, or choose --modes check")
    if args.before and not args.before.is_file():
        parser.error(f"--before: there is no file {args.before}")
    return args


def main() -> None:
    args = parse_arguments()
    limits = Limits(args.seconds, int(args.gigabytes * 10**9))
    modes = [MODES[name] for name in args.modes]
    if args.before:
        modes.insert(0, PlainCheck(args.before.absolute()))
    problems = [problem for problem in PROBLEMS if problem.name in args.models]
    rows = []
    for problem in problems:
        for mode in modes:
            if not mode.applies_to(problem):
                continue
            label = f"{problem.name}: {mode.title}"
            seeds = args.seeds if mode.takes_seed else [0]
            attempts = []
            for seed in seeds:
                try:
                    attempts.append(attempt(problem, mode, seed, limits))
                except ToolError as error:
                    sys.exit(f"{label}: {error}")
                print(f"{label}: {attempts[-1]}", file=sys.stderr)
            rows.append(Row(problem, mode, attempts))
    print(markdown(table(rows)))


if __name__ == "__main__":
    main()

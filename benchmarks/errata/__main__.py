"""How soon a check finds the published errors of protocols: `python -m benchmarks.errata hunt long`.

Each run is one `splitbrain check` with one worker, which the system ends after some CPU seconds. The
models give the search no hints. With `--repaired`, their twins are checked, and none may be violated.
"""

import argparse
import os
import resource
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

from splitbrain.checks.report import EXIT, STUCK
from splitbrain.errors import ModelError
from splitbrain.search.monitor import Verdict

EXAMPLES = Path(__file__).parents[2] / "examples" / "errata"
MODELS = Path(__file__).with_name("models")
#: Far more than any limit on CPU time, so that only that one ends a hunt.
NO_TIME_LIMIT = "3600"


class Row(NamedTuple):
    """One error."""

    file: Path
    faulty: str = "Faulty"
    repaired: str = "Repaired"
    options: tuple[str, ...] = ()
    #: Whether the error needs a crash. Otherwise a deep check has none, so it finds no other failure.
    has_crashes: bool = False
    #: Whether it was used while the search by episodes was developed.
    is_tuning: bool = True
    #: The exit code of a check that shows the error.
    exit_code: int = EXIT[Verdict.VIOLATED]

    @property
    def name(self) -> str:
        return f"{self.file.name}:{self.faulty}"


SETS = {
    "published": (
        Row(EXAMPLES / "epaxos.py", "OneBallot", "EPaxos"),
        Row(
            EXAMPLES / "made_live.py", "MadeLive", "CrashVectors", ("--nodes=5",), has_crashes=True
        ),
        Row(EXAMPLES / "membership.py", "Membership", "Barrier", ("--nodes=4", "--set=terms=3")),
    ),
    # The other errors of published protocols in examples/errata.
    "further": (
        Row(EXAMPLES / "epaxos.py", "Compacted", "EPaxos", ("--requests=3",)),
        Row(EXAMPLES / "made_simple.py", "Literal", "Paxos", ("--set=numbers=3",)),
        Row(EXAMPLES / "craq.py", "Craq", "AtLeastClean", exit_code=ModelError.exit_code),
        Row(
            EXAMPLES / "chord.py",
            "Chord",
            "Corrected",
            ("--crashes=1",),
            has_crashes=True,
            exit_code=STUCK,
        ),
    ),
    "long": (
        Row(EXAMPLES / "figure8.py", "CountsEarlierTerms", "Raft"),
        Row(MODELS / "raft.py", "Faulty5", "Repaired5", is_tuning=False),
        Row(MODELS / "viewstamped.py"),
        Row(MODELS / "mongo.py", is_tuning=False),
        Row(MODELS / "zab.py", has_crashes=True),
        Row(MODELS / "kafka.py", is_tuning=False),
        Row(MODELS / "tendermint.py"),
        Row(MODELS / "register.py", has_crashes=True, is_tuning=False),
        Row(MODELS / "multipaxos.py"),
        Row(MODELS / "hotstuff.py", is_tuning=False),
    ),
}


def search_options(search: str, row: Row, seed: int) -> list[str]:
    if search == "hunt":
        return ["--search=hunt", f"--seed={seed}", f"--time-limit={NO_TIME_LIMIT}"]
    if search == "deep":
        crashes = [] if row.has_crashes else ["--crashes=0"]
        return ["--deep", "--partitions=0", "--pauses=0", *crashes]
    return []


def seconds_to_violation(arguments: list[str], cpu_seconds: int, exit_code: int) -> float | None:
    """The CPU time of a check; None unless it ends with this exit code."""
    command = [sys.executable, "-m", "splitbrain", "check", *arguments, "--workers=1"]
    process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    resource.prlimit(process.pid, resource.RLIMIT_CPU, (cpu_seconds, cpu_seconds))
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    if process.returncode == exit_code:
        return usage.ru_utime + usage.ru_stime
    if process.returncode > 0 and process.returncode not in EXIT.values():
        raise RuntimeError(f"{' '.join(command)} exited with {process.returncode}")
    return None


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("search", choices=["hunt", "plain", "deep"])
    parser.add_argument("set", choices=[*SETS])
    parser.add_argument("names", nargs="*", help="only the rows whose names contain one of these")
    parser.add_argument("--seconds", type=int, default=60, help="the CPU time of each run")
    parser.add_argument("--seeds", type=int, nargs="+", default=[0, 1, 2], help="those of a hunt")
    parser.add_argument("--repaired", action="store_true")
    parser.add_argument("--jobs", type=int, default=2)
    args = parser.parse_intermixed_args()
    seeds = args.seeds if args.search == "hunt" else [0]
    rows = [row for row in SETS[args.set] if any(n in row.name for n in args.names or [""])]

    def measure(row: Row, seed: int) -> float | None:
        model = f"{row.file}:{row.repaired if args.repaired else row.faulty}"
        options = [*row.options, *search_options(args.search, row, seed)]
        return seconds_to_violation([model, *options], args.seconds, row.exit_code)

    times: dict[Row, list[float | None]] = {}
    with ThreadPoolExecutor(args.jobs) as pool:
        futures = {row: [pool.submit(measure, row, seed) for seed in seeds] for row in rows}
        for row in rows:
            times[row] = [future.result() for future in futures[row]]
            cells = ["-" if each is None else f"{each:.1f} s" for each in times[row]]
            print(f"{row.name:28}", *(f"{cell:>8}" for cell in cells), flush=True)
    for title, chosen in ("all", rows), ("set aside", [row for row in rows if not row.is_tuning]):
        runs = [each for row in chosen for each in times[row]]
        print(f"{title}: {sum(each is not None for each in runs)} of {len(runs)} are violated")


if __name__ == "__main__":
    main()

"""The share of faults that a default hunt finds on one worker: `python -m benchmarks.recall`.

It needs Go and, for the set-aside faults, Cargo. Never tune the hunt on the set-aside part:
only its totals are printed.

`tuning --library etcd --simulator --seconds 10` compares the hunt with a plain simulator.
"""

import argparse
import json
import sys
from itertools import product
from pathlib import Path
from statistics import median
from typing import Any

from benchmarks.recall.drivers import FOLDERS, build, build_simulator, exit_on_tool_error
from benchmarks.recall.faults import read_faults
from benchmarks.recall.launcher import launch
from benchmarks.recall.simulator import SIMULATED_LIBRARY, simulate_fault
from benchmarks.tools import ROOT

FOLDER = ROOT / "build/recall"


def parse_arguments() -> argparse.Namespace:
    """The command line, with the defaults filled in."""
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("set", choices=["tuning", "set-aside"])
    add("faults", nargs="*", help="names; the default is all")
    add("--library", choices=[*FOLDERS], help="only the faults of this library")
    add("--simulator", action="store_true", help="also run the plain simulator on each fault")
    add("--seeds", type=int, nargs="+", default=[0, 1, 2])
    add("--seconds", type=float, default=60.0, help="CPU seconds of checker and driver")
    add("--python", default=sys.executable, help="the interpreter of the installation to measure")
    add("--checkout", type=Path, default=ROOT, help="the source of the adapters and drivers")
    add("--builds", type=Path, default=FOLDER, help="the folder for the faulty drivers")
    add("--results", type=Path, help="append each run to this file, and skip those that it has")
    add("--list", action="store_true", help="only build the drivers and list the faults")
    args = parser.parse_args()
    if args.simulator and args.library != SIMULATED_LIBRARY:
        parser.error(f"the simulator drives one library; use --library {SIMULATED_LIBRARY}")
    return args


def selected(known: list[str], wanted: list[str]) -> list[str]:
    """The wanted names, or all."""
    if unknown := {*wanted} - {*known}:
        sys.exit(f"not in this set: {', '.join(sorted(unknown))}; --list prints the names")
    return wanted or known


def prepare_jobs(args: argparse.Namespace) -> list[dict[str, Any]]:
    """The arguments of an attempt at each fault. Builds the drivers."""
    faults = read_faults(args.set)
    known = [fault.name for fault in faults if args.library in (None, fault.library)]
    names = selected(known, args.faults)
    chosen = [fault for fault in faults if fault.name in names]
    folders = {
        library: build(library, faults, args.checkout.resolve(), args.builds.resolve())
        for library in {fault.library for fault in chosen}
    }
    return [
        {"name": f.name, "library": f.library, "adapter": str(folders[f.library] / f.adapter)}
        for f in chosen
    ]


def result_of(job: dict[str, Any], python: str, results: Path | None) -> dict[str, Any]:
    """The stored result of a job, or else a new one."""
    key = job | {"python": python}
    if results and results.exists():
        for line in results.read_text().splitlines():
            stored: dict[str, Any] = json.loads(line)
            if key.items() <= stored.items():
                return stored
    outcome = simulate_fault(**job) if "simulator" in job else launch(job, python)
    result = key | outcome
    if results:
        with results.open("a") as file:
            file.write(json.dumps(result) + "\n")
    return result


def describe(result: dict[str, Any]) -> str:
    """One line about a run."""
    verdict = "found" if result["found"] else "missed"
    text = f"{result['name']}, seed {result['seed']}: {verdict}"
    text += f" in {result['cpu_seconds']} s and {result['walks']} walks"
    for finding in result["findings"]:
        text += f"; {finding['property']} ({finding['without_fault']})"
    return text


def main() -> None:
    """Print the number of faults found with each seed, and the median."""
    args = parse_arguments()
    jobs = prepare_jobs(args)
    if args.list:
        for job in jobs:
            print(*job.values())
        return
    jobs_by_tool = {"hunt": jobs}
    if args.simulator:
        simulator = str(build_simulator(read_faults(args.set), args.builds.resolve()))
        jobs_by_tool["simulator"] = [{"name": job["name"], "simulator": simulator} for job in jobs]
    totals = {tool: dict.fromkeys(args.seeds, 0) for tool in jobs_by_tool}
    # The tools take turns, so that a change of load affects both.
    for seed, index, tool in product(totals["hunt"], range(len(jobs)), jobs_by_tool):
        attempt = jobs_by_tool[tool][index] | {"seed": seed, "seconds": args.seconds}
        result = result_of(attempt, args.python, args.results)
        if result["found"]:
            totals[tool][seed] += 1
        if args.set == "tuning":
            print(f"{tool}: {describe(result)}", flush=True)
    for tool, by_seed in totals.items():
        print(f"{tool}: found {median(by_seed.values()):g} of {len(jobs)}; by seed: {by_seed}")


if __name__ == "__main__":
    with exit_on_tool_error():
        main()

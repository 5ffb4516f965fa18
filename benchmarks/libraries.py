"""Steps per CPU second of the default hunt in real code: `python -m benchmarks.libraries`.

The libraries are unmodified. A hunt has one worker, and its time includes the driver and the
shortening of any finding. The plain simulator is shown for comparison; many of its steps are ticks,
which cost little. It needs Go and Cargo.
"""

import argparse
import sys
from collections import defaultdict
from pathlib import Path
from statistics import median
from typing import Any

from benchmarks.recall.drivers import build, build_simulator, exit_on_tool_error
from benchmarks.recall.launcher import launch
from benchmarks.recall.simulator import SIMULATED_LIBRARY, simulate
from benchmarks.tools import ROOT

#: The library of each adapter.
ADAPTERS = {"etcd_store.py": "etcd", "raft_rs.py": "raft-rs", "raft_rs_store.py": "raft-rs"}


def parse_arguments() -> argparse.Namespace:
    """The command line."""
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("--adapters", nargs="+", choices=[*ADAPTERS], default=[*ADAPTERS])
    add("--seeds", type=int, nargs="+", default=[0, 1, 2])
    add("--seconds", type=float, default=20.0, help="CPU seconds for each run")
    add("--baseline", nargs=2, metavar=("PYTHON", "CHECKOUT"), help="another installation")
    add("--builds", type=Path, default=ROOT / "build/recall", help="the folder for the drivers")
    return parser.parse_args()


def measure(adapter: str, args: argparse.Namespace) -> dict[str, float]:
    """The median rate of each tool. They take turns, so that a change of load affects them all."""
    library = ADAPTERS[adapter]
    # A separate folder, so as not to replace the faulty drivers of a running recall benchmark.
    builds = args.builds.resolve() / "unmodified"
    installations = {"hunt": (sys.executable, ROOT)}
    if args.baseline:
        python, checkout = args.baseline
        installations["baseline"] = (python, Path(checkout).resolve())
    hunts = [
        (tool, python, build(library, [], checkout, builds) / adapter)
        for tool, (python, checkout) in installations.items()
    ]
    simulator = build_simulator([], builds) if library == SIMULATED_LIBRARY else None
    rates = defaultdict(list)
    for seed in args.seeds:
        job = {"seed": seed, "seconds": args.seconds}
        results: dict[str, Any] = {}
        for tool, python, path in hunts:
            results[tool] = launch(job | {"adapter": str(path)}, python)
        if simulator:
            results["simulator"] = simulate(str(simulator), **job)
        for tool, result in results.items():
            print(f"{adapter}, seed {seed}, {tool}: {result}", file=sys.stderr)
            rates[tool].append(result["steps"] / result["cpu_seconds"])
    return {tool: median(values) for tool, values in rates.items()}


def describe(adapter: str, rates: dict[str, float]) -> str:
    """One line about an adapter."""
    figures = ", ".join(f"{tool} {rate:,.0f}" for tool, rate in rates.items())
    text = f"{adapter}, steps per CPU second: {figures}"
    if rates.get("baseline"):
        text += f"; hunt / baseline = {rates['hunt'] / rates['baseline']:.1f}"
    return text


def main() -> None:
    """Print the medians, and each run on standard error."""
    args = parse_arguments()
    for adapter in args.adapters:
        print(describe(adapter, measure(adapter, args)), flush=True)


if __name__ == "__main__":
    with exit_on_tool_error():
        main()

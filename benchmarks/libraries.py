"""The speed of walks in real code: `python -m benchmarks.libraries`. It needs Go."""

import json
import sys
from collections.abc import Iterator

from benchmarks.running import run
from benchmarks.tools import ROOT
from splitbrain.properties.standard import RAFT

EXAMPLES = ROOT / "examples/implementations"
#: Runs the command with a time limit in CPU seconds, and prints those of the checker alone.
COMMAND = """
import sys, time
from splitbrain.cli import main
from splitbrain.semantics import watchdog
main.monotonic = watchdog.monotonic = time.process_time
run = main.run
main.run = lambda args: (run(args), print(time.process_time(), file=sys.stderr))[0]
main.main()
"""


def hunt(example: str, options: str) -> tuple[float, int]:
    """The checker's CPU seconds, and the steps of all walks."""
    command = [sys.executable, "-c", COMMAND, "check", example]
    ran = run([*command, "--search=hunt", "--workers=1", "--json", *options.split()], EXAMPLES)
    if ran.code not in (12, 20):
        sys.exit(ran.err)
    found = json.loads(ran.out)
    return float(ran.err.split()[-1]), found["transitions"]


def speed() -> Iterator[str]:
    """Steps per CPU second with etcd's raft, in the hunt's own scope and in the adapter's.

    Naming the properties leaves out the recovery phase.
    """
    safety = " ".join(f"--property {prop.name}" for prop in RAFT)
    small = "--set terms=1 --set beats=0 --crashes 0 --drops 0 --requests 0"
    for name, options in ("the hunt's scope", ""), ("the adapter's scope", small):
        seconds, steps = hunt("etcd_raft/etcd_raft.py", f"--time-limit 20 {safety} {options}")
        yield f"| {name} | {steps / seconds:,.0f} |"


if __name__ == "__main__":
    for line in speed():
        print(line, flush=True)

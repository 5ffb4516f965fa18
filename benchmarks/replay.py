"""CPU seconds of `splitbrain replay` for long runs of etcd's raft: `python -m benchmarks.replay`.

The time is that of the whole command, with its driver and the printed steps. Each run has as many
client requests as a hunt allows, because a longer log makes every view larger. It needs Go.
"""

import sys
from collections.abc import Iterator
from pathlib import Path
from random import Random
from shutil import copytree
from tempfile import TemporaryDirectory

from benchmarks.running import run
from benchmarks.tools import ROOT
from splitbrain.checks.plan import Plan, environment_with
from splitbrain.implementation.subject import HUNT_BUDGETS
from splitbrain.loading.registry import find
from splitbrain.runs.recording import trace_of
from splitbrain.semantics.state import ClusterState, Move
from splitbrain.semantics.system import System
from splitbrain.traces.render import render
from splitbrain.traces.trace import Trace

#: The events that can occur when no message is deliverable, each with its probability.
LOCAL_EVENTS = (
    ("restart", "restart", 0.5),
    ("crash", "crash", 0.02),
    ("timeout", "campaign", 0.02),
    ("request", "propose", 0.5),
    ("timeout", "heartbeat", 1.0),
)
LOSS_PROBABILITY = 0.05
#: The files, each with its number of steps. ITF stores every state, so 1,000 exceed its size limit.
RUNS = (("run.trace", 1_000), ("run.trace", 10_000), ("run.json", 500))


def random_moves(system: System, state: ClusterState, random: Random) -> Iterator[Move]:
    """Enabled moves in a random order, those of messages first. The caller takes the first."""
    for envelope in random.sample(state.flight, len(state.flight)):
        kind = "drop" if random.random() < LOSS_PROBABILITY else "deliver"
        yield from system.moves_of(state, kind, kind, envelope)
    while True:
        for kind, name, probability in LOCAL_EVENTS:
            if random.random() < probability:
                yield from system.moves_of(state, kind, name, random.choice(system.ids))


def random_trace(adapter: Path, step_count: int) -> Trace:
    """A run with elections, writes, crashes and lost messages."""
    model = find(str(adapter))
    protocol = model.build({"terms": step_count, "beats": step_count})
    plan = Plan(model, protocol, environment_with(protocol, HUNT_BUDGETS), ()).for_single_runs()
    system = next(plan.replay_systems())
    random = Random(0)
    start = next(system.initial_states())
    state = start
    moves = []
    for _ in range(step_count):
        action, state = next(random_moves(system, state, random))
        moves.append((action, state))
    return trace_of(plan, system, None, "", ((None, start), *moves))


def replay_seconds(file: Path, adapter: Path) -> float:
    """The CPU time of one replay, which must succeed."""
    command = [sys.executable, "-m", "splitbrain", "replay", str(file), f"--model={adapter}"]
    result = run(command, file.parent)
    if result.code:
        sys.exit(f"{file.name} does not replay:\n{result.out[-1_000:]}{result.err}")
    return result.cpu


def main() -> None:
    """Print one line for each length and format."""
    with TemporaryDirectory() as temporary:
        folder = Path(temporary)
        # The driver imports the harness of a starter.
        for name in ("etcd_raft", "starters"):
            copytree(ROOT / "examples/implementations" / name, folder / name)
        adapter = folder / "etcd_raft/etcd_raft.py"
        for name, step_count in RUNS:
            render(random_trace(adapter, step_count), folder / name)
            seconds = replay_seconds(folder / name, adapter)
            print(f"{name}, {step_count:,} steps: {seconds:.1f} CPU s", flush=True)


if __name__ == "__main__":
    main()

"""`python -m benchmarks.latency --before PYTHON`: start-up, first answer and memory, as ratios.

Each figure is that of this installation over that of another. Both must be regular installations,
not editable ones. They run in turn, each time with no cached results or tables.
"""

import json
import shutil
import sys
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

import click

from benchmarks.measuring import ratio
from benchmarks.running import Ran, run
from benchmarks.sizes import raft, two_phase
from benchmarks.tools import COMMAND, ROOT

Figures = dict[str, float]
#: Takes the Python of an installation.
Measure = Callable[[str], Figures]
Part = Iterator[tuple[str, Measure]]

#: Runs a command, and prints the seconds until a line of its output names the cause of the violation.
_UNTIL_NAMED = """\
import subprocess, sys, time
begun = time.monotonic()
process = subprocess.Popen(sys.argv[1:], stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
print(min(time.monotonic() - begun for line in process.stdout if b"minimum_master_nodes" in line))
sys.exit(process.wait())
"""


def _run(command: Sequence[str], package: Path | None = None) -> Ran:
    """package: run a copy of it that has no compiled kernels."""
    with TemporaryDirectory() as place:
        if package:
            compiled = shutil.ignore_patterns("*.kernel", "*.kernels", "*.seconds")
            shutil.copytree(package, Path(place, package.name), ignore=compiled)
        ran = run(["env", f"XDG_CACHE_HOME={place}/cache", *command], Path(place))
    if ran.code not in (0, 12, 20):
        raise click.ClickException(f"{' '.join(command)}: exit {ran.code}: {ran.err}")
    return ran


def _cpu(arguments: Sequence[str], python: str) -> Figures:
    return {"CPU s": _run([python, "-c", COMMAND, *arguments]).cpu}


def _first_check(python: str, *, is_cold: bool) -> Figures:
    location = _run([python, "-c", "import splitbrain; print(*splitbrain.__path__)"]).out.strip()
    check = ["check", "elasticsearch", f"--config={ROOT}/examples/elasticsearch-unsafe.yml"]
    check += ["--out=split-brain.svg", "--out=split-brain.trace"]
    command = [sys.executable, "-c", _UNTIL_NAMED, python, "-c", COMMAND, *check]
    ran = _run(command, Path(location) if is_cold else None)
    return {"CPU s": ran.cpu, "seconds": ran.seconds, "seconds to the violation": float(ran.out)}


def _workload(arguments: Sequence[str], python: str) -> Figures:
    check = [python, "-c", COMMAND, "check", *arguments, "--engine=table", "--json"]
    one, two = (_run([*check, f"--workers={workers}"]) for workers in (1, 2))
    report = json.loads(one.out)
    return {
        "bytes per state": report["stored_bytes"] / report["distinct"],
        "peak MB": one.peak / 1e6,
        "CPU s, one worker": one.cpu,
        "CPU s, two workers": two.cpu,
    }


def _speed_up(arguments: Sequence[str], python: str) -> Figures:
    check = [python, "-c", COMMAND, "check", *arguments]
    one, two = (_run([*check, f"--workers={workers}"]) for workers in (1, 2))
    return {
        "seconds, one worker": one.seconds,
        "seconds, two workers": two.seconds,
        "speed-up": one.seconds / two.seconds,
    }


def start() -> Part:
    """Commands that spend much of their time on imports."""
    tutorial = "check", f"{ROOT}/examples/tutorial.py"
    yield "`--help`", partial(_cpu, ["--help"])
    yield "the tutorial with `--crashes 0`", partial(_cpu, [*tutorial, "--crashes=0"])
    yield "`regress paxos`", partial(_cpu, ["regress", "paxos"])


def first() -> Part:
    """The README's first check."""
    yield "first check, cold", partial(_first_check, is_cold=True)
    yield "first check, with compiled kernels", partial(_first_check, is_cold=False)


def workloads() -> Part:
    """The workloads on which splitbrain is compared with SPIN."""
    for size in raft(5, 2), two_phase(8), raft(3, 4):
        yield size.title, partial(_workload, [size.model, *size.options])


def workers() -> Part:
    """A long search, with the hunt that accompanies it."""
    arguments = "raft", "--nodes=5", "--max-states=20000000", "--no-reduce"
    yield "`raft --nodes 5`", partial(_speed_up, arguments)


PARTS = {part.__name__: part for part in (start, first, workloads, workers)}


@click.command()
@click.argument("parts", nargs=-1, type=click.Choice(list(PARTS)))
@click.option("--before", required=True, help="The Python of another installation.")
@click.option("--repeat", default=5, type=click.IntRange(min=1), help="The number of rounds.")
def main(parts: tuple[str, ...], before: str, repeat: int) -> None:
    """Print a table with the rows of the given parts, or of all."""
    before = str(Path(before).absolute())
    for python in sys.executable, before:
        _run([python, "-c", COMMAND, "warmup"])
    click.echo("| command | figure | now / before | ratio |\n| --- | --- | ---: | ---: |")
    for part in parts or PARTS:
        for title, measure in PARTS[part]():
            rounds = [(measure(sys.executable), measure(before)) for _ in range(repeat)]
            for name in rounds[0][0]:
                ours = [figures[name] for figures, _ in rounds]
                theirs = [figures[name] for _, figures in rounds]
                medians = f"{median(ours):.2f} / {median(theirs):.2f}"
                click.echo(f"| {title} | {name} | {medians} | {ratio(ours, theirs)} |")


if __name__ == "__main__":
    main()

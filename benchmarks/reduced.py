"""`python -m benchmarks.reduced`: large scopes, the gain of --reduce, liveness, and a first start."""

import os
import shutil
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

import click

import splitbrain
from benchmarks.floors import REDUCED_BESIDE_SPIN
from benchmarks.measuring import ratio
from benchmarks.report import MB
from benchmarks.running import Ran, run
from benchmarks.sizes import MODELS, raft, two_phase
from benchmarks.tools import COMMAND, ROOT, SPIN_DEPTH

Lines = Iterator[tuple[str, ...]]


OPTIONS = "--workers=1", "--json"
#: The runs behind each ratio.
ROUNDS = 3
SYSTEMS = (
    "bully --nodes 5",
    "paxos --nodes 5",
    "multi-paxos --nodes 5 --property agreement",
    "raft --nodes 5",
    "zab --nodes 5",
    "etcd --nodes 5",
    "consul --nodes 5",
    "mongodb --nodes 5",
    "mongodb-pv0-election --nodes 3",
    "redis-sentinel --nodes 5",
    "redis-cluster --nodes 5",
    "kafka --nodes 5",
    "kraft --nodes 5",
    "rocketmq-dledger --nodes 5",
    "elasticsearch --nodes 5 --set minimum_master_nodes=3 --set established=1",
    "elasticsearch-zen2 --nodes 5 --partitions 0",
    "elasticsearch-zen2 --nodes 5 --set established=1",
    "eureka-cluster --nodes 3",
)


def _check(*arguments: str) -> Ran:
    ran = run([sys.executable, "-c", COMMAND, "check", *arguments, *OPTIONS], ROOT)
    if ran.code not in (0, 20):
        raise click.ClickException(f"{' '.join(arguments)}: exit {ran.code}: {ran.err}")
    return ran


def spin() -> Lines:
    """SPIN has no symmetry reduction, and its partial-order reduction finds nothing in these models."""
    yield (
        "workload",
        "splitbrain, CPU s",
        "SPIN, CPU s",
        "SPIN / splitbrain",
        f"at least {REDUCED_BESIDE_SPIN:g}",
    )
    for size in raft(5, 2), raft(4, 3), raft(3, 5), two_phase(9):
        ours = []
        theirs = []
        with TemporaryDirectory() as place:
            verifier = SPIN_DEPTH.prepare(size, Path(place))
            for _ in range(ROUNDS):
                ours.append(_check(size.model, *size.options, "--reduce").cpu)
                ran = run(verifier, Path(place))
                if (found := SPIN_DEPTH.read(ran).distinct) != size.distinct:
                    raise click.ClickException(f"{size.name}: SPIN finds {found} states")
                theirs.append(ran.cpu)
        gain = ratio(theirs, ours)
        outcome = "met" if gain and gain.median >= REDUCED_BESIDE_SPIN else "NOT MET"
        yield size.title, f"{median(ours):.1f}", f"{median(theirs):.1f}", str(gain), outcome


def automatic() -> Lines:
    """Each system with five nodes as typed, or in a smaller scope if that does not finish."""
    yield "`splitbrain check ...`", "seconds", "CPU s", "peak MB"
    for arguments in SYSTEMS:
        ran = _text_check(*arguments.split())
        yield f"`{arguments}`", f"{ran.seconds:.0f}", f"{ran.cpu:.0f}", f"{ran.peak / MB:,.0f}"


def _text_check(*arguments: str) -> Ran:
    """Run a check that must hold, with the text report and the default number of workers."""
    ran = run([sys.executable, "-c", COMMAND, "check", *arguments], ROOT)
    if ran.code:
        raise click.ClickException(f"{' '.join(arguments)}: exit {ran.code}: {ran.err}")
    return ran


def liveness() -> Lines:
    """Two-phase commit with 8 resource managers, in which over 99 % of the states lack the goal."""
    size = two_phase(8)
    plain = []
    fair = []
    for _ in range(ROUNDS):
        plain.append(_check(size.model, *size.options, "--no-reduce"))
        fair.append(
            _check(f"{MODELS / 'fair_two_phase.py'}:FairTwoPhase", "--nodes=8", "--no-reduce")
        )
    yield "CPU time / plain", "further bytes per state"
    cost = ratio([ran.cpu for ran in fair], [ran.cpu for ran in plain])
    yield str(cost), f"{(fair[-1].peak - plain[-1].peak) / size.distinct:.0f}"


def first() -> Lines:
    """The README's check without compiled kernels, then with all of them: medians of `ROUNDS`."""
    yield "run", "seconds", "CPU s"
    rounds = [dict(_new_installation()) for _ in range(ROUNDS)]
    for name in rounds[0]:
        seconds, cpu = zip(*((each[name].seconds, each[name].cpu) for each in rounds), strict=True)
        yield name, f"{median(seconds):.1f}", f"{median(cpu):.1f}"


def _new_installation() -> Iterator[tuple[str, Ran]]:
    with TemporaryDirectory() as place:
        package = Path(splitbrain.__file__).parent
        compiled = shutil.ignore_patterns("*.kernel", "*.kernels", "*.seconds")
        shutil.copytree(package, Path(place, "splitbrain"), ignore=compiled)
        command = ["env", f"XDG_CACHE_HOME={os.devnull}", sys.executable, "-c", COMMAND]
        check = ["check", "elasticsearch", f"--config={ROOT}/examples/elasticsearch-unsafe.yml"]
        check += ["--out=split-brain.svg", "--out=split-brain.trace"]
        for name, words in ("first check", check), ("warmup", ["warmup"]), ("later check", check):
            ran = run([*command, *words], Path(place))
            if ran.code not in (0, 12):
                raise click.ClickException(f"{name}: exit {ran.code}: {ran.err}")
            yield name, ran


PARTS: dict[str, Callable[[], Lines]] = {
    part.__name__: part for part in (automatic, spin, liveness, first)
}


@click.command()
@click.argument("parts", nargs=-1, type=click.Choice(list(PARTS)))
def main(parts: tuple[str, ...]) -> None:
    """Print the tables of the given parts, or of all. `first` needs a regular install."""
    run([sys.executable, "-c", COMMAND, "warmup"], ROOT)
    for part in parts or PARTS:
        for line in PARTS[part]():
            click.echo(f"| {' | '.join(line)} |")
        click.echo()


if __name__ == "__main__":
    main()

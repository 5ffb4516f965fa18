"""`python -m benchmarks.reduced`: the shipped models with five nodes, and a first start."""

import os
import shutil
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

import click

import splitbrain
from benchmarks.report import MB
from benchmarks.running import Ran, run
from benchmarks.tools import COMMAND, ROOT

Lines = Iterator[tuple[str, ...]]


#: The runs behind each median.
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


def first() -> Lines:
    """The README's check without compiled kernels, then with all of them: medians of `ROUNDS`."""
    yield "run", "seconds"
    rounds = [dict(_new_installation()) for _ in range(ROUNDS)]
    for name in rounds[0]:
        yield name, f"{median(each[name].seconds for each in rounds):.1f}"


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


PARTS: dict[str, Callable[[], Lines]] = {part.__name__: part for part in (automatic, first)}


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

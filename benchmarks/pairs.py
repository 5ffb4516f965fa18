"""`python -m benchmarks.pairs`: the CPU time of one check over that of another, with one worker.

`plain` compares a model without hints with its tuned form, and `verification` a check that verifies
its symmetry with one that rests on the catalogue. `five`, `peers` and `defaults` compare this
installation with the one of `--before`.
"""

import sys
from collections.abc import Callable, Iterator, Sequence
from statistics import median
from typing import NamedTuple

import click

from benchmarks.measuring import ratio
from benchmarks.report import MB
from benchmarks.running import Ran, run
from benchmarks.sizes import MODELS, raft, two_phase
from benchmarks.tools import COMMAND, ROOT
from splitbrain.loading.registry import installed

Command = list[str]

EPAXOS = MODELS / "epaxos.py"
#: Starts splitbrain as if a model's code had been edited since its catalogue was blessed.
UNVERIFIED = f"from splitbrain.search import verified; verified.digest = lambda *_: '-'; {COMMAND}"


class Comparison(NamedTuple):
    """A row of the table. The times of each side are added over its pairs of commands."""

    title: str
    pairs: Sequence[tuple[Command, Command]]


def _check(*arguments: str, python: str = sys.executable, start: str = COMMAND) -> Command:
    return [python, "-c", start, "check", *arguments, "--workers=1", "--no-cache"]


def _with_release(before: str | None, *arguments: str) -> tuple[Command, Command]:
    if before is None:
        raise click.UsageError("this part compares two installations: add --before")
    return _check(*arguments), _check(*arguments, python=before)


def plain(before: str | None) -> Iterator[Comparison]:
    """A newcomer's model, against the hints and options that an expert would add."""
    # Without a named fault, the short look at faults would take most of the time.
    no_faults = "--crashes=0"
    scope = "--nodes=5", "--set=ballots=2", "--reduce", no_faults
    pair = _check(f"{EPAXOS}:Symmetric", *scope), _check(f"{EPAXOS}:Annotated", *scope)
    yield Comparison("five nodes, two ballots: without `fields=` / with", [pair])
    model = f"{EPAXOS}:EPaxos"
    pair = _check(model, no_faults), _check(model, no_faults, "--reduce")
    yield Comparison("three nodes, three ballots: no option / `--reduce`", [pair])


def verification(before: str | None) -> Iterator[Comparison]:
    """What a verified scope saves."""
    for name in ("consul", "kraft"):
        pair = _check(name, "--nodes=5", start=UNVERIFIED), _check(name, "--nodes=5")
        yield Comparison(f"`{name} --nodes 5`: verifying / verified", [pair])


def five(before: str | None) -> Iterator[Comparison]:
    """The five-node checks in which Python takes most of the time."""
    for name in ("kafka", "consul", "kraft"):
        yield Comparison(f"`{name} --nodes 5`", [_with_release(before, name, "--nodes=5")])


def peers(before: str | None) -> Iterator[Comparison]:
    """The workloads on which splitbrain is compared with SPIN."""
    for size in raft(5, 2), two_phase(8), raft(3, 4):
        pair = _with_release(before, size.model, *size.options, "--engine=table", "--json")
        yield Comparison(size.title, [pair])


def defaults(before: str | None) -> Iterator[Comparison]:
    """The check of each shipped model, with no option."""
    yield Comparison("all default scopes", [_with_release(before, m.name) for m in installed()])


def measure(comparison: Comparison, rounds: int) -> tuple[str, ...]:
    """The cells of a row. The two sides run in turn, because the speed of a machine varies."""
    first_seconds = []
    second_seconds = []
    peak = 0
    for _ in range(rounds):
        firsts, seconds = zip(*(_run_pair(*pair) for pair in comparison.pairs), strict=True)
        first_seconds.append(sum(ran.cpu for ran in firsts))
        second_seconds.append(sum(ran.cpu for ran in seconds))
        peak = max(peak, *(ran.peak for ran in firsts))
    times = f"{median(first_seconds):.1f} / {median(second_seconds):.1f}"
    return comparison.title, times, str(ratio(first_seconds, second_seconds)), f"{peak / MB:,.0f}"


def _run_pair(first: Command, second: Command) -> tuple[Ran, Ran]:
    pair = run(first, ROOT), run(second, ROOT)
    codes = [ran.code for ran in pair]
    # Times are comparable only if both checks reach the same verdict.
    if set(codes) not in ({0}, {12}, {13}, {21}):
        errors = "".join(ran.err for ran in pair)
        raise click.ClickException(f"{' '.join(first[3:])}: exit codes {codes}: {errors}")
    return pair


PARTS: dict[str, Callable[[str | None], Iterator[Comparison]]] = {
    part.__name__: part for part in (plain, verification, five, peers, defaults)
}


@click.command()
@click.argument("parts", nargs=-1, required=True, type=click.Choice(list(PARTS)))
@click.option("--before", type=click.Path(exists=True), help="The Python of another installation.")
@click.option("--repeat", default=3, type=click.IntRange(min=1), help="The number of rounds.")
def main(parts: tuple[str, ...], before: str | None, repeat: int) -> None:
    """Print a table with the rows of the given parts."""
    comparisons = [each for part in parts for each in PARTS[part](before)]
    for python in filter(None, (sys.executable, before)):
        run([python, "-c", COMMAND, "warmup"], ROOT)
    click.echo("| checks | CPU s | ratio | peak MB of the first |\n| --- | ---: | ---: | ---: |")
    for comparison in comparisons:
        click.echo(f"| {' | '.join(measure(comparison, repeat))} |")


if __name__ == "__main__":
    main()

"""Plants seeded faults one at a time, and runs the tests that evaluate the changed expression.

    python -m benchmarks.mutation -- --tier ci

The faults go into temporary copies of the installed package, so the checkout does not change.
Use a fresh clone, because results that earlier tests have cached hide code from these. To compare two
suites on the same faults, keep the installation and give the other suite as `--checkout`.
"""

from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import click

import splitbrain
from benchmarks.mutation import trials
from benchmarks.mutation.faults import Mutation, draw
from benchmarks.tools import ROOT
from splitbrain.table.native.cache import compile_all


@click.command(help=__doc__)
@click.option("--faults", "count", default=40, type=click.IntRange(min=1), show_default=True)
@click.option("--seed", default=0, show_default=True)
@click.option("--jobs", default=2, type=click.IntRange(min=1), show_default=True)
@click.option(
    "--checkout", default=ROOT, type=click.Path(exists=True, file_okay=False, path_type=Path)
)
@click.argument("pytest_options", nargs=-1)
def main(count: int, seed: int, jobs: int, checkout: Path, pytest_options: tuple[str, ...]) -> None:
    package = Path(splitbrain.__file__).parent
    mutations = draw(package, count, seed)
    # Otherwise each copy would compile the kernels.
    compile_all()
    in_parallel = ["-n", str(jobs), *pytest_options]
    covering, failing = trials.measure_coverage(package, mutations, checkout, in_parallel)
    for case in failing:
        print(f"left out, because it fails without a fault: {case}")

    def plant(mutation: Mutation) -> trials.Fate:
        cases = covering[mutation]
        fate, failed = trials.try_fault(package, mutation, checkout, cases, pytest_options)
        print(f"{fate}: {mutation}\n    {failed or f'{len(cases)} cases reach it'}", flush=True)
        return fate

    with ThreadPoolExecutor(jobs) as pool:
        fates = Counter(pool.map(plant, mutations))
    print(f"of {len(mutations)} faults:", ", ".join(f"{n} {fate}" for fate, n in fates.items()))


if __name__ == "__main__":
    main()

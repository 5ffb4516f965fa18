"""`python -m benchmarks.deployments`: the cost of each failure table. Run `splitbrain warmup` first."""

import sys
from pathlib import Path

import click

from benchmarks.running import Ran, run
from benchmarks.tools import ROOT

_SPLITBRAIN = (sys.executable, "-c", "from splitbrain.cli.main import main; main()")
_MEGABYTE = 2**20


@click.command()
@click.option("--deep", is_flag=True, help="Include the slower scenarios.")
def main(deep: bool) -> None:
    """Fill the table of each recommended deployment with 3 voters, without cached results."""
    click.echo(
        "| deployment | seconds | CPU s | peak MB of one process |\n| --- | ---: | ---: | ---: |"
    )
    for folder in sorted(ROOT.glob("tests/systems/*/contract/recommended-3*")):
        ran = _audit(folder, "--no-cache", *(["--deep"] if deep else []))
        name = folder.parts[-3] + folder.name.removeprefix("recommended-3")
        click.echo(f"| {name} | {ran.seconds:.1f} | {ran.cpu:.1f} | {ran.peak // _MEGABYTE} |")


def _audit(folder: Path, *options: str) -> Ran:
    ran = run([*_SPLITBRAIN, "audit", ".", *options], folder)
    if ran.code:
        raise click.ClickException(f"{folder}: exit code {ran.code}\n{ran.out}{ran.err}")
    return ran


if __name__ == "__main__":
    main()

"""`python -m benchmarks.deployments`: the cost of each failure table. Run `splitbrain warmup` first."""

import sys
from pathlib import Path

import click

from benchmarks.running import Ran, run
from benchmarks.tools import ROOT

_SPLITBRAIN = (sys.executable, "-c", "from splitbrain.cli.main import main; main()")


@click.command()
@click.option("--deep", is_flag=True, help="Include the slower scenarios.")
def main(deep: bool) -> None:
    """Fill the table of each recommended deployment with 3 voters, without cached results."""
    # The workers are children of the fork server, so `ran` lacks their CPU time and memory.
    click.echo("| deployment | seconds |\n| --- | ---: |")
    for folder in sorted(ROOT.glob("tests/systems/*/contract/recommended-3*")):
        ran = _audit(folder, "--no-cache", *(["--deep"] if deep else []))
        name = folder.parts[-3] + folder.name.removeprefix("recommended-3")
        click.echo(f"| {name} | {ran.seconds:.1f} |")


def _audit(folder: Path, *options: str) -> Ran:
    ran = run([*_SPLITBRAIN, "audit", ".", *options], folder)
    if ran.code:
        raise click.ClickException(f"{folder}: exit code {ran.code}\n{ran.out}{ran.err}")
    return ran


if __name__ == "__main__":
    main()

"""`python -m benchmarks.projects`: `audit` on the maintained repositories in projects.toml."""

import subprocess
import sys
import tomllib
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import click

from benchmarks.running import run

_SPLITBRAIN = (sys.executable, "-c", "from splitbrain.cli.main import main; main()")
_FOLDER = click.argument("folder", type=click.Path(file_okay=False, path_type=Path))
_NAMES = click.argument("names", nargs=-1)
_BATCH = click.option("--batch", type=click.Choice(["known", "fresh"]), default="known")


@click.group()
def main() -> None:
    """Each command takes the FOLDER of the checkouts, and optionally the NAMES of repositories."""


@main.command()
@_FOLDER
@_NAMES
@_BATCH
def clone(folder: Path, names: Sequence[str], batch: str) -> None:
    """Check the repositories out."""
    for checkout, entry in _checkouts(folder, names, batch):
        if not checkout.exists():
            address = f"https://github.com/{entry['name']}"
            subprocess.run(["git", "clone", "-qn", address, checkout], check=True)
            subprocess.run(["git", "-C", checkout, "checkout", "-q", entry["commit"]], check=True)


@main.command()
@_FOLDER
@_NAMES
@_BATCH
@click.option("--isolated", is_flag=True, help="Without the settings, and without rendering.")
def reports(folder: Path, names: Sequence[str], batch: str, isolated: bool) -> None:
    """Print the report on each repository, with its lines of splitbrain.toml."""
    for checkout, entry in _checkouts(folder, names, batch):
        file, settings = checkout / "splitbrain.toml", entry.get("settings", "")
        options = ["--isolated"] if isolated else ["--render"] * ("charts =" in settings)
        file.write_text(settings, encoding="utf-8")
        try:
            ran = run([*_SPLITBRAIN, "audit", "--jobs=1", *options], checkout)
        finally:
            file.unlink()
        click.echo(f"## {entry['name']}: exit code {ran.code}\n\n{ran.out}")


def _checkouts(
    folder: Path, names: Sequence[str], batch: str
) -> Iterator[tuple[Path, dict[str, Any]]]:
    for entry in tomllib.loads(Path(__file__).with_suffix(".toml").read_text("utf-8"))[batch]:
        if not names or entry["name"] in names:
            yield folder / entry["name"].replace("/", "+"), entry


if __name__ == "__main__":
    main()

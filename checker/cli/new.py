"""`splitbrain new`: write a small working model or adapter and its test, as a starting point."""

import keyword
import re
import sys
from pathlib import Path

import click

from splitbrain.cli.starters import ADAPTERS, MODEL_STARTER
from splitbrain.errors import UsageError


@click.command()
@click.argument("name")
@click.option(
    "--adapter",
    type=click.Choice(list(ADAPTERS)),
    help="Write an adapter for this kind of real code, instead of a model.",
)
def new(name: str, adapter: str | None) -> int:
    """Write a small model, NAME.py, and its test.

    Both run as generated, as a starting point for your own model.
    """
    name = name.removesuffix(".py").replace("-", "_")
    if not re.fullmatch("[a-z][a-z0-9_]*", name) or keyword.iskeyword(name):
        raise UsageError(f"{name!r} is not a valid module name: use a name such as my_election")
    if adapter and (name in sys.stdlib_module_names or name in ADAPTERS[adapter].imports):
        raise UsageError(f"{name}.py would hide the module {name}: use a name such as my_{name}")
    title = "".join(part.capitalize() for part in name.split("_"))
    starter = ADAPTERS[adapter] if adapter else MODEL_STARTER
    texts = {Path(file.format(name=name)): text for file, text in starter.files.items()}
    for path in texts:
        if path.exists():
            raise UsageError(f"{path} already exists: choose another name")
    for path, text in texts.items():
        try:
            path.write_text(text.format(name=name, title=title), encoding="utf-8")
        except OSError as error:
            raise UsageError(f"{path}: {error.strerror or error}") from error
        click.echo(f"written: {path}")
    click.echo(f"try: {starter.command.format(name=name)}")
    return 0

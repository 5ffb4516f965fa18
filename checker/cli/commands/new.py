"""`splitbrain new`: write a small working model or adapter and its test, as a starting point."""

import keyword
import os
import re
import sys
from collections.abc import Collection, Mapping
from pathlib import Path

import click

from splitbrain.cli.commands.projects import (
    HARNESS,
    PROJECTS,
    harness_files,
    installed_harness,
    project_files,
)
from splitbrain.cli.commands.starters import ADAPTERS, LOCKS, MODEL_STARTER, Starter
from splitbrain.errors import UsageError
from splitbrain.traces.formats.files import require_expendable


@click.command()
@click.argument("name", type=click.Path())
@click.option(
    "--adapter",
    type=click.Choice([*PROJECTS, *ADAPTERS]),
    help="Write an adapter for this kind of real code, instead of a model.",
)
@click.option(
    "--store", type=click.Choice(list(LOCKS)), help="The store of a lock; by default redis."
)
@click.option(
    "--refresh",
    is_flag=True,
    help="Replace the folder `harness` of the project NAME with that of this release.",
)
def new(name: str, adapter: str | None, store: str | None, refresh: bool) -> int:
    """Write a small model or adapter, and its test.

    A model or a lock is the file NAME.py. The adapter for a library is the folder NAME, with a toy
    library and a CI workflow. Checking locks is experimental.
    """
    if store and adapter != "lock":
        raise UsageError("only a lock has a store: add --adapter lock")
    try:
        if refresh:
            _refresh(Path(name), adapter)
        elif adapter in PROJECTS:
            _new_project(name, adapter)
        elif adapter:
            _new_module(name, LOCKS[store] if store else ADAPTERS[adapter])
        else:
            _new_module(name, MODEL_STARTER)
    except OSError as error:
        raise UsageError(f"{error.filename or name}: {error.strerror or error}") from error
    return 0


def _new_project(name: str, kind: str) -> None:
    if not re.fullmatch("[a-z][a-z0-9_-]*", name):
        raise UsageError(f"{name!r} is not a valid project name: use a name such as my-adapter")
    if Path(name).exists():
        raise UsageError(f"{name} already exists: choose another name, or use --refresh")
    _write(project_files(kind, Path(name)))
    click.echo(f"try: splitbrain check {name}/adapter.py --search hunt")


def _refresh(folder: Path, given_kind: str | None) -> None:
    if not folder.is_dir():
        raise UsageError(f"{folder} is not a folder: name the project to refresh")
    if (folder / HARNESS).exists():
        kind, old_files = installed_harness(folder)
        if given_kind not in (None, kind):
            raise UsageError(f"{folder} was written for {kind}, not {given_kind}: omit --adapter")
        _write(harness_files(kind, folder), replaced=old_files)
    elif given_kind:
        _write(harness_files(given_kind, folder))
    else:
        raise UsageError(f"{folder} has no folder {HARNESS}: add --adapter to write one")


def _new_module(name: str, starter: Starter) -> None:
    name = name.removesuffix(".py").replace("-", "_")
    if not re.fullmatch("[a-z][a-z0-9_]*", name) or keyword.iskeyword(name):
        raise UsageError(f"{name!r} is not a valid module name: use a name such as my_election")
    if starter.imports and (name in sys.stdlib_module_names or name in starter.imports):
        raise UsageError(f"{name}.py would hide the module {name}: use a name such as my_{name}")
    title = "".join(part.capitalize() for part in name.split("_"))
    texts = {
        Path(file.format(name=name)): text.format(name=name, title=title)
        for file, text in starter.files.items()
    }
    _write(texts)
    click.echo(f"try: {starter.command.format(name=name)}")


def _write(texts: Mapping[Path, str], replaced: Collection[Path] = ()) -> None:
    """Write new files in place of the replaced ones. No other file is overwritten."""
    for path in texts:
        if os.path.lexists(path) and path not in replaced:
            raise UsageError(f"{path} already exists: choose another name")
    for path in replaced:
        require_expendable(path, is_own=replaced.__contains__)
    for path, text in texts.items():
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
        click.echo(f"written: {path}")
    for path in replaced:
        if path not in texts:
            path.unlink()

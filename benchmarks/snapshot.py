"""`python -m benchmarks.snapshot`: record what the deployment readers conclude, and compare records.

A record has everything that `audit` knows before it searches, and the searches that it would run.
Equal searches give equal verdicts, so a restructuring must leave the record unchanged.

    python -m benchmarks.snapshot clone inputs
    SNAPSHOT_INPUTS=inputs python -m pytest --tier release -p benchmarks.snapshot \\
        tests/systems tests/configuration
    python -m benchmarks.snapshot record inputs/* examples/infrastructure > after.jsonl
    python -m benchmarks.snapshot compare before.jsonl after.jsonl

For `before.jsonl`, run `record` with the Python of an environment that has the other version.
"""

import difflib
import hashlib
import json
import os
import shutil
import subprocess
from collections.abc import Iterator, Mapping, Sequence
from contextlib import chdir
from importlib import import_module
from pathlib import Path
from typing import Any, TextIO

import attrs
import click

from splitbrain.audit.checking import describe, prepare_all
from splitbrain.configuration.system import SystemSpec
from splitbrain.errors import SplitbrainError
from splitbrain.failures.preparation import Check, Prepared
from splitbrain.failures.systems import installed_systems

#: This module imports the class in every release, wherever that defines it.
Inventory = import_module("splitbrain.failures.named").Inventory
#: Lines of `OWNER/NAME COMMIT`.
REPOSITORIES = Path(__file__).with_name("repositories.txt")
#: In a saved input, the arguments with which a test read the folder `tree` beside it.
_ARGUMENTS = "arguments.json"
_MAX_FILES, _MAX_BYTES = 300, 1_000_000


@click.group()
def main() -> None:
    """Record and compare the readers' conclusions."""


@main.command()
@click.argument("folder", type=click.Path(path_type=Path))
def clone(folder: Path) -> None:
    """Put the public repositories of the sample into FOLDER."""
    for name, commit in map(str.split, REPOSITORIES.read_text(encoding="utf-8").splitlines()):
        if not (target := folder / name.replace("/", "+")).exists():
            subprocess.run(
                ["git", "clone", "-qn", f"https://github.com/{name}", target], check=True
            )
            subprocess.run(["git", "-C", target, "checkout", "-q", commit], check=True)


@main.command()
@click.argument("paths", nargs=-1, type=click.Path(exists=True, path_type=Path))
def record(paths: tuple[Path, ...]) -> None:
    """Print a line of JSON for each file or folder."""
    systems = installed_systems()
    for path in paths:
        folder, arguments = path.parent, dict[str, Any](names=[path.name])
        if (path / _ARGUMENTS).is_file():
            folder, arguments = path / "tree", json.loads((path / _ARGUMENTS).read_text("utf-8"))
        with chdir(folder):
            try:
                result = conclusions(systems, **arguments)
            except SplitbrainError as error:
                result = {"error": str(error)}
        click.echo(json.dumps({"input": str(path), **result}, sort_keys=True))


@main.command()
@click.argument("before", type=click.File(encoding="utf-8"))
@click.argument("after", type=click.File(encoding="utf-8"))
def compare(before: TextIO, after: TextIO) -> None:
    """Print the differences between two records, and exit with 1 if there are any."""
    old, new = ({json.loads(line)["input"]: line for line in file} for file in (before, after))
    changed = [name for name in old | new if old.get(name) != new.get(name)]
    for name in changed:
        texts = (json.dumps(json.loads(side.get(name, "{}")), indent=1) for side in (old, new))
        ours, theirs = (text.splitlines() for text in texts)
        click.echo("\n".join(difflib.unified_diff(ours, theirs, name, name, n=1, lineterm="")))
    click.echo(f"{len(changed)} of {len(old | new)} inputs differ")
    raise SystemExit(bool(changed))


def conclusions(
    systems: Sequence[SystemSpec], names: Sequence[str], expected: str = "", **options: Any
) -> dict[str, Any]:
    """Read paths as `audit` does, or as `check --config` does for the system `expected`."""
    system = next((system for system in systems if system.title == expected), None)
    inventory = Inventory(systems, expected=system, **options).read(names)
    rows = [_row(prepared) for prepared in prepare_all(inventory)]
    unread, skipped = _plain(inventory.found.problems), _plain(inventory.skipped)
    return {
        "rows": rows,
        "unread": unread,
        "skipped": skipped,
        "omitted": _plain(inventory.omitted),
    }


def _row(prepared: Prepared) -> dict[str, Any]:
    cluster, row = prepared.target.cluster, describe(prepared)
    keys = "system cluster place version nodes counted wrapping files diagnostics notes"
    return {
        **{key: _plain(getattr(row, key)) for key in keys.split()},
        "members": [f"{node.place} {node.workload.name} {node.fragment}" for node in cluster.nodes],
        "guesses": cluster.guesses,
        "checks": [_check(check) for check in prepared.checks],
    }


def _check(check: Check) -> dict[str, Any]:
    keys = "model place parameters unspecified subject size single assumptions diagnostics hosts"
    cases = [] if check.spec.single else list(check.cases())
    searches = _plain([list(check.rules.scenarios(values)) for values in cases])
    return {
        **{key: _plain(getattr(check.spec, key)) for key in keys.split()},
        "searches": hashlib.sha256(json.dumps(searches).encode()).hexdigest()[:12],
        "fixes": _plain([list(check.rules.fixes(check.spec, values)) for values in cases[:1]]),
    }


def _plain(value: Any) -> Any:
    """Convert to JSON's types. Only fields that are shown count, so that a class may gain others."""
    if hasattr(value, "severity"):
        return f"{value.severity} {value.rule} {value} {' '.join(map(str, value.related))}".strip()
    if attrs.has(type(value)) and not hasattr(value, "line"):
        value = {name: item for name, item in attrs.asdict(value, recurse=False).items() if item}
    if isinstance(value, Mapping):
        return {str(key): _plain(item) for key, item in value.items()}
    if isinstance(value, set | frozenset):
        return sorted(map(str, value))
    return [*map(_plain, value)] if isinstance(value, list | tuple) else str(value)


def pytest_configure() -> None:
    """As a pytest plug-in, save each tree that a test reads in the folder SNAPSHOT_INPUTS."""
    target, read, environ = (
        Path(os.environ["SNAPSHOT_INPUTS"]).resolve(),
        Inventory.read,
        {*os.environ},
    )

    def save_and_read(inventory: Any, names: Sequence[str]) -> Any:
        if names and all(map(os.path.exists, names)) and not inventory.rendering:
            paths = [Path(name).absolute() for name in names]
            root = Path(os.path.commonpath([p if p.is_dir() else p.parent for p in paths]))
            own = {k: v for k, v in inventory.environ.items() if k not in environ}
            arguments = {
                "names": [os.path.relpath(path, root) for path in paths],
                "expected": inventory.expected.title if inventory.expected else "",
                "environ": {k: v for k, v in own.items() if not k.startswith(("PYTEST", "XDG"))},
                "exclude": list(inventory.exclude),
            }
            _save(root, json.dumps(arguments), target)
        return read(inventory, names)

    Inventory.read = save_and_read


def _save(root: Path, arguments: str, target: Path) -> None:
    """Copy a small tree of readable files, under the digest of its content."""
    files, digest = sorted(_files(root)), hashlib.sha256(arguments.encode())
    if len(files) > _MAX_FILES or sum(file.stat().st_size for file in files) > _MAX_BYTES:
        return
    for file in files:
        digest.update(os.fsencode(file.relative_to(root)) + file.read_bytes())
    if not (folder := target / digest.hexdigest()[:12]).exists():
        for file in files:
            (copy := folder / "tree" / file.relative_to(root)).parent.mkdir(
                exist_ok=True, parents=True
            )
            shutil.copyfile(file, copy)
        if files:
            (folder / _ARGUMENTS).write_text(arguments, encoding="utf-8")


def _files(root: Path) -> Iterator[Path]:
    for folder, _, names in os.walk(root):
        paths = (Path(folder, name) for name in names)
        yield from (path for path in paths if os.path.isfile(path) and os.access(path, os.R_OK))


if __name__ == "__main__":
    main()

"""Caches the results of shipped models on disk, keyed by the search and by all source code."""

import os
import pickle
import sys
import time
from contextlib import suppress
from functools import cache
from hashlib import sha256
from importlib import import_module

from splitbrain.failures.jobs import Job, JobResult
from splitbrain.host.ospath import Path
from splitbrain.loading.entry_points import entry_points
from splitbrain.table.native import private_files

#: In an editable install, each of these is a separate folder.
_PACKAGES = (
    "splitbrain",
    "splitbrain.failures",
    "splitbrain.models",
    "splitbrain.properties",
    "splitbrain.reproduce",
    "splitbrain.traces",
)
#: Subpackages that decide which searches run or how they are shown, but not their results.
_IRRELEVANT = {"audit", "cli", "configuration", "systems"}
_LIFETIME = 30 * private_files.DAY
_STARTED = time.time()


def folder() -> Path | None:
    """Return the cache folder, if the user has one."""
    parent = private_files.user_folder()
    return parent / "results" if parent else None


def load(job: Job) -> JobResult | None:
    """Return a cached result. Files that another user could have written are not read."""
    place = folder()
    name = _name(job)
    content = private_files.read(place, name, in_use=True) if place and name else None
    return pickle.loads(content) if content else None


def save(job: Job, result: JobResult) -> None:
    """Cache a result if possible."""
    place = folder()
    name = _name(job)
    if place and name and _edited() < _STARTED and private_files.make_folder(place):
        with suppress(OSError):
            private_files.write(place, name, pickle.dumps(result))
            _prune(place)


def _name(job: Job) -> str:
    entry = entry_points().get(job.model)
    if entry is None or not entry.module.startswith("splitbrain.models."):
        return ""
    return sha256(f"{_fingerprint()} {job!r}".encode()).hexdigest()


@cache
def _sources() -> list[str]:
    # With pathlib, this would take longer than many searches.
    files = set[str]()
    for package in _PACKAGES:
        for place, folders, names in os.walk(import_module(package).__path__[0]):
            folders[:] = {*folders} - {*_IRRELEVANT, "__pycache__"}
            files.update(os.path.join(place, name) for name in names if name.endswith(".py"))
    return sorted(files)


def _edited() -> float:
    try:
        return max(map(os.path.getmtime, _sources()))
    except OSError:
        return time.time()


@cache
def _fingerprint() -> str:
    digest = sha256(sys.version.encode())
    for source in _sources():
        with open(source, "rb", buffering=0) as file:
            digest.update(b"\0" + file.read())
    return digest.hexdigest()


@cache
def _prune(place: Path) -> None:
    for file in place.iterdir():
        if file.stat().st_mtime < _STARTED - _LIFETIME:
            file.unlink()

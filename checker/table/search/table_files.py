"""The on-disk cache of tables, which saves repeating an earlier search's calls to the model.

A file's name is a digest of the model, parameters, fault model, properties, kind of search and sources.
Only shipped models are cached, because the dependencies of arbitrary code are unknown.
"""

import json
import os
import sys
import time
from collections.abc import Sequence
from contextlib import suppress
from functools import cache
from hashlib import sha256
from pathlib import Path

import attrs

from splitbrain.search.request import SearchRequest
from splitbrain.search.sources import is_shipped, model_files
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.table.native import private_files
from splitbrain.table.native.private_files import DAY, PART
from splitbrain.table.search.base import Workspace
from splitbrain.table.tabulate import snapshot
from splitbrain.table.tabulate.properties import PropertyTables
from splitbrain.table.tabulate.snapshot import OutdatedError
from splitbrain.traces.plain import plain

TABLES = ".tables"
#: The minimum growth in `snapshot.size` that justifies writing a file.
LEAST = 1_000
#: The number of leading states whose property results are completed before saving.
FIRST = 1 << 14
#: The size limit of one file, in bytes.
LARGEST = 1 << 26
#: The size limit of all files together, in bytes.
MOST = 1 << 28
#: The lifetime of an unread file, in days.
LAST = 30
_SEPARATOR = b"\0"
#: The parts of the engine that affect the content of tables.
_ROOMS = ("errors.py", "search", "semantics", "spec", "table")


def folder() -> Path | None:
    """The cache folder, if there is one."""
    parent = private_files.user_folder()
    return parent / "tables" if parent else None


class TableFile:
    """The cache file of one search.

    Attributes:
        is_whole: The search ended normally, so no table is half written.
        is_outdated: The file must be ignored.
        is_restored: The search has begun with the tables of the file.
    """

    def __init__(self, name: str) -> None:
        self._name = name
        self._known = 0
        self.is_whole = self.is_outdated = False
        self.is_restored = False

    def restore(self, workspace: Workspace) -> None:
        """Load the file into a fresh search, if it exists."""
        place = None if self.is_outdated else folder()
        content = private_files.read(place, self._name, in_use=True) if place else None
        self.is_restored = content is not None
        self._known = 0
        if content is not None:
            properties = workspace.evaluation.tables
            snapshot.restore(properties, content, workspace.set_layout)
            self._known = snapshot.size(properties)

    def finish(self, workspace: Workspace) -> None:
        """Record that the search ended normally. Its states must still be in memory."""
        self.is_whole = True
        properties = workspace.evaluation.tables
        if self._is_worth_it(properties):
            properties.complete_first(workspace.store.rows, min(workspace.store.size, FIRST))

    def _is_worth_it(self, properties: PropertyTables) -> bool:
        return snapshot.size(properties) >= self._known + LEAST

    def save(self, properties: PropertyTables) -> None:
        """Write the file if the tables have grown enough. Write errors are ignored."""
        place = folder()
        if (
            place is None
            or not self.is_whole
            or not self._is_worth_it(properties)
            or properties.tables.pending
        ):
            return
        with suppress(OSError, MemoryError, OutdatedError):
            content = snapshot.take(properties)
            if len(content) <= LARGEST and private_files.make_folder(place):
                private_files.write(place, self._name, content)
                remove_old(place)


def remove_old(place: Path) -> None:
    """Remove expired files, and the least recently used ones beyond the size limit."""
    files = []
    for file in place.iterdir():
        if file.suffix in (TABLES, PART):
            with suppress(OSError):
                files.append((file.stat().st_mtime, file.stat().st_size, file))
    total = 0
    now = time.time()
    for changed, size, file in sorted(files, reverse=True):
        total += size
        # Another process may still be writing a partial file.
        lasts = DAY if file.suffix == PART else LAST * DAY
        if changed < now - lasts or (total > MOST and file.suffix == TABLES):
            with suppress(OSError):
                file.unlink()


def table_file(
    system: System, properties: Sequence[Property], request: SearchRequest
) -> TableFile | None:
    """The cache file for a search, or None if it cannot be cached."""
    protocol = system.protocol
    model = type(protocol)
    offered = (*protocol.properties, *protocol.promises())
    files = model_files(model)
    if (
        request.symmetry
        or system.dead_messages
        or system.merged_views.inferred
        or system.spread is not None
        or any(prop.is_liveness for prop in properties)
        or request.checkpoints
        or "<" in model.__qualname__
        or not is_shipped(model)
        or any(prop not in offered for prop in properties)
    ):
        return None
    limits = request.limits
    # A decided property is no longer evaluated, so tables depend on the order of the states.
    order = request.search, request.seed, limits.walks, limits.depth
    try:
        parameters = plain(tuple(attrs.asdict(protocol, recurse=False).items()))
        texts = {module: _read(file) for module, file in files.items()}
        # Do not cache results of the loaded code under the digest of a later edit.
        if request.loaded_at and any(
            os.stat(f).st_ctime > request.loaded_at for f in files.values()
        ):
            return None
        # The main script may have patched the model.
        started = getattr(sys.modules["__main__"], "__file__", None)
        script = _read(started) if started else b""
        # attrs generates part of every model's code.
        library = os.stat(sys.modules["attr._make"].__file__ or "")
    except TypeError, OSError:
        return None
    facts = (
        model.__module__, model.__qualname__, json.dumps(parameters), repr(system.environment),
        system.observed, [prop.name for prop in properties], order,
        [prop.excuse.quorum for prop in properties if prop.excuse],
        sys.version, sys.flags.optimize, sys.byteorder, sorted(texts), script,
        library.st_size, library.st_mtime_ns,
    )  # fmt: skip
    told = [repr(facts).encode(), _engine(), *(texts[module] for module in sorted(texts))]
    return TableFile(f"{sha256(_SEPARATOR.join(told)).hexdigest()[:16]}{TABLES}")


@cache
def _engine() -> bytes:
    """The source text of the engine."""
    texts = []
    root = os.path.dirname(os.path.dirname(os.path.dirname(__file__)))
    for room in _ROOMS:
        places = [os.path.join(root, room)]
        for place in places:
            if place.endswith(".py"):
                texts.append(_read(place))
            elif not place.endswith("__pycache__") and os.path.isdir(place):
                places += sorted(entry.path for entry in os.scandir(place))
    return _SEPARATOR.join(texts)


def _read(file: str) -> bytes:
    # pathlib would double the time to read the file.
    with open(file, "rb", buffering=0) as stream:
        return stream.read()

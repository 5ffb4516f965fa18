"""Finds the entry points of installed models."""

import sys
from collections.abc import Mapping
from functools import lru_cache
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from importlib.metadata import EntryPoint

GROUP = "splitbrain.models"


def kebab(name: str) -> str:
    """The displayed name of an installed model. Users may also write underscores."""
    return name.replace("_", "-")


def entry_points() -> Mapping[str, EntryPoint]:
    """The entry points of all installed models, by name."""
    return _entry_points_on(tuple(sys.path))


@lru_cache(maxsize=1)
def _entry_points_on(import_path: tuple[str, ...]) -> Mapping[str, EntryPoint]:
    """Cached, because an audit looks up a model for each of its searches."""
    # Imported late, because the check of a file needs no entry point.
    from importlib import metadata

    entries = {kebab(entry.name): entry for entry in metadata.entry_points(group=GROUP)}
    return dict(sorted(entries.items()))

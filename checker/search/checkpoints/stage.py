"""Lets a checkpoint say which of the searches and passes of a check its states belong to."""

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from time import monotonic
from typing import Any

#: The name of the description that must be the same for a search to resume another.
SEARCH = "search"
#: The name of the description of its job; see `checks/stored_agenda.py`.
AGENDA = "agenda"


class Stage:
    """All searches of a stored check share this. Each replaces the checkpoint of one without a result.

    Each layer above the engine describes its own position as JSON, under a name. A resumed check goes
    straight to that position. No verdict is stored: the resumed search is confirmed like any other.
    """

    def __init__(self) -> None:
        #: The descriptions in the checkpoint, until the check leaves the search that they describe.
        self.stored: Mapping[str, Any] = {}
        self.has_moved_on = False
        self.is_loaded = False
        #: The `time.monotonic` value of the last write, or of the start.
        self.saved_at = monotonic()
        #: Those in which this process has written or loaded a checkpoint.
        self.directories: set[Path] = set()
        #: The subdirectories that it has created.
        self.created: list[Path] = []
        #: Whether each write was at the end of a pass, in case a limit ends what follows it.
        self.is_interim = True
        self._describers: dict[str, Callable[[], Any]] = {}

    def resume(self, stored: Mapping[str, Any]) -> None:
        """Let the next search continue a checkpoint with these descriptions."""
        self.stored = stored
        self.has_moved_on = self.is_loaded = False

    @property
    def is_unread(self) -> bool:
        """Whether the stored search is yet to be loaded. No error may then lead to its replacement."""
        return bool(self.stored) and not self.is_loaded

    @contextmanager
    def describing(self, name: str, describe: Callable[[], Any]) -> Iterator[None]:
        """Add a description to the checkpoints that are written meanwhile."""
        self._describers[name] = describe
        try:
            yield
        finally:
            del self._describers[name]

    def describe(self) -> dict[str, Any]:
        """The descriptions of this moment, which share nothing with the check."""
        return {name: describe() for name, describe in self._describers.items()}

    def move_on(self) -> None:
        """Call this between two searches or passes. The next one starts from its initial states."""
        self.stored = {}
        self.has_moved_on = True

"""The hosts of a sharded search, as its coordinator sees them."""

from collections.abc import Callable, Sequence
from typing import Any, Protocol

from splitbrain.table.shards.expander import TablesSnapshot
from splitbrain.table.shards.host import Host, Settings
from splitbrain.table.shards.storage import Handle, Held


class HostLostError(Exception):
    """A host has died, with its shards and the values that it shared."""


class Fleet(Protocol):
    """Runs methods of `Host` on all hosts."""

    def start(self) -> list[int]:
        """Replace all hosts by empty ones. Returns the number of threads of each."""

    def call(self, method: str, snapshot: TablesSnapshot, arguments: Sequence[Any]) -> list[Any]:
        """Update each host, and call it with its own tuple of arguments. Raises HostLostError.

        A host whose arguments are None is not called, and its result is None.
        """

    def share(self, value: Any) -> Handle:
        """Make a value readable by the hosts."""

    def close(self) -> None:
        """Stop the hosts."""


class LocalFleet:
    """A `Fleet` in this process."""

    def __init__(
        self, settings: Settings, shards: Sequence[int], threads: int, poll: Callable[[], object]
    ) -> None:
        """
        Args:
            shards: Their number on each host.
            poll: See `Host`.
        """
        self._settings = settings
        self._shards = shards
        self._threads = threads
        self._poll = poll
        self._hosts: list[Host] = []

    def start(self) -> list[int]:
        self.close()
        self._hosts = [
            Host(self._settings, self._shards, index, self._threads, poll=self._poll)
            for index in range(len(self._shards))
        ]
        return [self._threads] * len(self._hosts)

    def call(self, method: str, snapshot: TablesSnapshot, arguments: Sequence[Any]) -> list[Any]:
        """Update and call each host in turn."""
        for host in self._hosts:
            host.update(snapshot)
        calls = zip(self._hosts, arguments, strict=True)
        return [None if own is None else getattr(host, method)(*own) for host, own in calls]

    def share(self, value: Any) -> Handle:
        return Held(value)

    def close(self) -> None:
        while self._hosts:
            self._hosts.pop().close()

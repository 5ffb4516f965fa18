"""The argument of a contender's `main`."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from splitbrain.errors import UsageError, did_you_mean
from splitbrain.locks.runtime.process import Process
from splitbrain.locks.runtime.routes import host_of
from splitbrain.locks.units import NEVER, to_ms


class Endpoint:
    """A store, as one contender sees it. Call it to make a client."""

    def __init__(self, process: Process, name: str) -> None:
        self._process = process
        self._name = name
        self._store = process.stores[name]
        #: The address, for a library that makes its own client. Every port leads to the store.
        self.host = host_of(name)
        self.url = f"{self._store.scheme}://{self.host}"

    def __call__(self, **options: Any) -> Any:
        try:
            return self._store.client(self._process, self._name, **options)
        except UsageError as error:
            self._process.refuse(f"cannot make a client of {self._name}: {error}")


class Node:
    """One contender, as `Contenders.main` receives it.

    Each store is an attribute. For a store named `"redis"`, `node.redis()` makes a client. If a
    library makes its own client, give it `node.redis.url` or `node.redis.host`.
    """

    def __init__(self, process: Process) -> None:
        self._process = process
        #: The name of the contender: "n1", "n2" and so on.
        self.name = process.identity.name

    def __getattr__(self, name: str) -> Endpoint:
        stores = self._process.stores
        if name not in stores:
            raise AttributeError(
                f"there is no store {name!r}{did_you_mean(name, [*stores, 'holding'])}"
            )
        return Endpoint(self._process, name)

    @contextmanager
    def holding(self, seconds: float | None = None) -> Iterator[None]:
        """Mark the `with` block in which the contender relies on being the only holder.

        Args:
            seconds: For code that knows its own deadline, the time after which it no longer relies
                on the lock.
        """
        process = self._process
        start_ms = process.now_ms
        end_ms = min(NEVER, start_ms + to_ms(seconds))
        claim = process.claims.enter(end_ms)
        process.mark_path()
        try:
            yield
        except Exception as error:
            # A loop around the lock often catches every error, and would hide that no work is done.
            if process.lacks_name(error, has_called=True):
                process.report(error)
            raise
        finally:
            # Real work takes time. A block of no duration could never overlap another.
            if process.now_ms == start_ms < end_ms:
                process.sleep(0.001)
            process.claims.leave(claim)
